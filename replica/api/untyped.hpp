#pragma once
#include "base/duration.hpp"
#include "replica/api/document_handle.hpp"
#include "replica/api/sequence_handles.hpp"
#include "replica/structs/json_as.hpp"

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

namespace weft {

// The bound of a bounded counter that is made when it is first written.
struct counter_bound {
    std::int64_t limit = 0;
    bool at_most = false; // else at least
};

// What `put` writes into a field of a map: a value, members of a set or all elements of a list, or fields of
// a map below.
struct untyped_field {
    std::string_view name;
    std::variant<value, std::vector<value>, std::vector<untyped_field>> content;
    std::optional<type_id> type = {}; // the one asked for, if any
};

// How untyped_handle::write_record writes.
struct record_writing {
    bool is_current = false;  // the record was read in this transaction
    bool is_document = false; // a new record is a remove_wins_map
    bool may_create = false;  // if the record is not there, `before` has its defaults
};

// A handle on a name whose type is known only at run time. The program's commands, its HTTP interface and
// `import` write through it.
//
//   type    the type given to `as`. Without one: the type of the object that is there, if it takes the write.
//           Where nothing is: a register, a counter, or a set of the members' kind, as the write needs
//   reads   in a transaction they see what it wrote before
//   errors  wrong_type if no object of that name takes the write, which would otherwise silently make a
//           second object beside them. not_found for removing what is not there. Otherwise as for typed
//           handles
class untyped_handle {
public:
    untyped_handle(access_ref access, object_path path)
        : access_(std::move(access)), path_(std::move(path)) {}

    // The same name, for objects of that type only. A remove_wins_map is made by `put` alone, and its fields
    // are written only while it is there.
    [[nodiscard]] untyped_handle as(std::optional<type_id> type) const;
    // The same, but wrong_type if only objects of other types have this name.
    [[nodiscard]] result<untyped_handle> only(type_id type) const;
    // A field of the map of this name.
    [[nodiscard]] untyped_handle field(std::string_view name) const {
        return {access_, path_.child(name)};
    }

    // The object at a position of a list; wrong_type if a value stands there.
    [[nodiscard]] result<untyped_handle> object_at(std::uint64_t at) const;
    // Puts an object of its own into a list, which is made if it is not there. Without a position at the end.
    result<untyped_handle> insert_object(std::optional<std::uint64_t> at, type_kind type) const;

    // Writes a register, or a flag if `content` is true or false. An existing text takes a text, and an
    // existing list takes a JSON array; only the differences are written, also into the objects of the list.
    // A counter takes its present value, and nothing is written. With json_as::maps it writes only a list.
    // Elements that have the field `key_field` are known by it, and others by `id`.
    result<void> set(value content, json_as how = json_as::neighbours,
                     std::string_view key_field = {}) const;
    // Inserts elements into a list, or text into a text; at the end if no position is given. Where nothing
    // is, a list is made. The fields of a new map get the types that its neighbours have.
    result<void> insert(std::optional<std::uint64_t> at, std::span<const value> what,
                        json_as how = json_as::neighbours) const;
    // Replaces the element at a position of a list. A map that resembles `what` is edited instead.
    result<void> replace(std::uint64_t at, const value& what, json_as how = json_as::neighbours,
                         std::string_view key_field = {}) const;
    // As list_handle::move.
    result<void> move(std::uint64_t from, std::uint64_t to) const;
    // Puts a list in the opposite order. Its objects move, and its values are written again.
    result<void> reverse() const;
    // For copies of a list: makes the objects at these positions, given in order, count as moved. The order
    // stays. Structs leave out a moved object that lacks its key, and must do so in the copy, too.
    result<void> mark_as_moved(const std::vector<std::uint32_t>& positions) const;
    // Erases elements of a list, or characters of a text.
    result<void> erase(std::uint64_t at, std::uint64_t count) const;
    // Merges into a text the edits that were made on an earlier version of it, `shown`. Creates the text if
    // it is not there.
    result<void> merge(const std::vector<item_range>& shown,
                       const std::vector<older_edit>& edits) const;
    // Sets a whole text, with its formatting.
    result<void> set_parts(const std::vector<text_part>& wanted) const;
    // `format` and `parts` are those of text_handle.
    result<void> format(std::uint64_t at, std::uint64_t count, std::string_view name,
                        const value& content) const;
    [[nodiscard]] result<std::vector<text_part>> parts() const;
    // `anchor` and `index` are those of the text or list of this name.
    [[nodiscard]] result<text_anchor> anchor(std::uint64_t at, bool behind = true) const;
    [[nodiscard]] result<std::size_t> index(text_anchor anchor) const;
    // Converts the register of this name, or the registers in the map of this name: JSON arrays into lists or
    // sets, strings into texts, or JSON objects and arrays of them into maps and lists of maps. Returns how
    // many were converted.
    result<std::uint64_t> convert(type_kind to) const;
    // Reads the map of this name as a record: `visit` gets its fields, under the replica's lock. False if
    // nothing is there; wrong_type for another type, and for a field that `visit` refuses.
    [[nodiscard]] result<bool>
    read_record(const std::function<void(const stored_fields&)>& visit) const;
    // Writes a record, as write_members does. With `before`, not_found if the record is gone.
    result<void> write_record(const member_tree* before, const member_tree& after,
                              record_writing how) const;
    // The error that write_record would give for the record as a whole: it is gone, is empty, or would
    // replace another type. This error does not fail a transaction.
    [[nodiscard]] result<void> check_record(const member_tree* before, const member_tree& after,
                                            record_writing how) const;
    // These add and remove members of a set. If several sets have this name, the members' kind selects one.
    result<void> add(std::span<const value> members) const;
    // Removes these members of a set.
    result<void> remove_members(std::span<const value> members) const;
    // As add_number, but wrong_type if the result is no integer. With `bound`, a missing counter is created
    // as a bounded one. It starts at 0, or at the bound if 0 is beyond it. wrong_type if the counter exists
    // with another bound.
    result<std::int64_t> increment(std::int64_t by = 1,
                                   std::optional<counter_bound> bound = {}) const;
    // Adds an integer or a fraction to the register or counter of this name, and returns the new value. If
    // the name is new, an integer creates a counter, and a fraction creates a register; but see
    // replica::count_in_registers. A counter takes no fractions.
    result<value> add_number(const value& by) const;
    // As in object_handle.
    result<void> expire_after(std::chrono::milliseconds life) const {
        return expire(*access_, path_, life);
    }
    template <class Rep, class Period>
    result<void> expire_after(std::chrono::duration<Rep, Period> life) const {
        return expire_after(std::chrono::milliseconds(to_ms(life)));
    }
    // Like expire_after, with the moment in Unix milliseconds or as a std::chrono time.
    result<void> expire_at(std::int64_t unix_ms) const { return expire(*access_, path_, unix_ms); }
    template <class Duration>
    result<void> expire_at(std::chrono::sys_time<Duration> moment) const {
        return expire_at(to_ms(moment.time_since_epoch()));
    }
    // Removes the expiry. It wins over concurrent expiries.
    result<void> persist() const { return expire_at(never_ms); }
    // Writes these fields of a map, as `set` and `add` would, but chooses all types in one read. Existing
    // fields and elements that are not named stay. No name may come twice.
    result<void> put(std::vector<untyped_field> fields) const;
    // Inside a transaction: does what `put` does, and gives true, if the key is new and the fields make a
    // flat record. Otherwise it does nothing.
    [[nodiscard]] bool put_if_new(std::span<const untyped_field> fields) const;
    // Removes every object of this name, or only that of the type given to `as`.
    result<void> remove() const;

    // The types of the objects of this name. A read without a type takes the first.
    [[nodiscard]] result<std::vector<type_id>> types() const;
    // The last name of the path: the key, or the field. A temporary gives a copy.
    [[nodiscard]] const std::string& name() const& WEFT_BORROWED { return path_.last(); }
    [[nodiscard]] std::string name() && { return path_.last(); }
    // Calls `visitor` with the state and with the path of this name, for callers that read the state
    // directly.
    result<void> inspect(
        const std::function<void(const state_view&, std::span<const std::string_view>)>& visitor)
        const;
    // Whether it is a map that has a place in a tree of records.
    [[nodiscard]] result<bool> has_place() const;
    // For messages: "'user:42' field 'name'".
    [[nodiscard]] std::string place() const;

private:
    friend class undo_stack;
    [[nodiscard]] result<type_id>
    choose(const store_access& from, std::span<const type_kind> taking, type_id otherwise) const;
    result<value> add_to(const value& by, std::optional<counter_bound> bound, bool whole) const;
    [[nodiscard]] bool counts(const store_access& all, const value& content) const;
    result<std::uint64_t> convert_to_maps() const;
    result<void> edit_only(type_kind kind, const edit_history::edit& how) const;
    [[nodiscard]] result<sequence_handle> text_or_list(bool takes_list) const;
    result<void> change_members(std::span<const value> members, action what) const;
    [[nodiscard]] result<void> check_known(const store_access& all, type_id counter,
                                           std::int64_t by) const;
    result<void> increment_bounded(store_access& all, std::int64_t by,
                                   std::optional<counter_bound> bound) const;
    result<void> not_found(store_access& all, std::optional<type_id> type) const;

    access_ref access_;
    object_path path_;
    std::optional<type_id> asked_; // as it is stored
    bool is_document_ = false;     // a remove_wins_map is asked for
};

inline untyped_handle object_scope::untyped(std::string_view name) const {
    return {access_, below(name)};
}

} // namespace weft
