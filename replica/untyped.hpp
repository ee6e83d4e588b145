#pragma once
#include "replica/document_handle.hpp"
#include "replica/sequence_handles.hpp"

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

// A name whose type is known at run time only: how the program's commands, its HTTP interface and `import`
// write.
//
//   type    the one asked for; else that of the object that is there, if it takes the write; else what the
//           write makes by itself: a register, a counter, a set of the members' kind
//   reads   in a transaction they see what it wrote before
//   errors  wrong_type if only objects that do not take the write are there: it would silently make a
//           second object beside them. not_found for removing what is not there. Else as typed handles
class untyped_handle {
public:
    untyped_handle(access_ref access, object_path path)
        : access_(std::move(access)), path_(std::move(path)) {}

    // The same name, for objects of that type only. A remove_wins_map is made by `put` alone, and its fields
    // are written only while it is there.
    [[nodiscard]] untyped_handle as(std::optional<type_id> type) const;
    // A field of the map of this name.
    [[nodiscard]] untyped_handle field(std::string_view name) const {
        return {access_, path_.child(name)};
    }

    // Of a list: the object that stands at a position; wrong_type where a value does.
    [[nodiscard]] result<untyped_handle> object_at(std::uint64_t at) const;
    // Puts an object of its own into a list, which is made if it is not there. Without a position at the end.
    result<untyped_handle> insert_object(std::optional<std::uint64_t> at, type_kind type) const;

    // Of a register, or, with true or false, of a flag. A text that is there takes text, and a list a JSON
    // array: only what differs is written.
    result<void> set(value content) const;
    // Of a list, or text of a text; where nothing is, a list is made. Without a position at the end.
    result<void> insert(std::optional<std::uint64_t> at, std::span<const value> what) const;
    // Of a list: a value in the place of what stands there.
    result<void> replace(std::uint64_t at, const value& what) const;
    // Elements of a list, or characters of a text.
    result<void> erase(std::uint64_t at, std::uint64_t count) const;
    // Of a text, which is made if it is not there: merges edits of what it showed before.
    result<void> merge(const std::vector<item_range>& shown,
                       const std::vector<older_edit>& edits) const;
    // Of a text: all of it, with its formatting.
    result<void> set_parts(const std::vector<text_part>& wanted) const;
    // Makes a list of each JSON array, or a text of each text, that a register of this name holds, or one in
    // the map of this name. Gives how many there were. To be done at one replica: two would write everything
    // twice.
    result<std::uint64_t> convert(type_kind to) const;
    // Of a set. Where several have this name, the members' kind says which.
    result<void> add(std::span<const value> members) const;
    result<void> remove_members(std::span<const value> members) const;
    // As add_number, where the result is an integer: else wrong_type. With a bound a bounded counter is made
    // where none is: at 0, or at the bound if 0 is beyond it; wrong_type where one is with another bound.
    result<std::int64_t> increment(std::int64_t by = 1,
                                   std::optional<counter_bound> bound = {}) const;
    // Adds an integer or a fraction to the register or counter that is there, and gives its new value. Of a
    // new name an integer makes a counter, and a fraction a register. A counter takes no fractions.
    // See replica::count_in_registers.
    result<value> add_number(const value& by) const;
    // As in object_handle.
    result<void> expire_after(std::chrono::milliseconds life) const {
        return expire(*access_, path_, life);
    }
    result<void> expire_at(std::int64_t unix_ms) const { return expire(*access_, path_, unix_ms); }
    result<void> persist() const { return expire_at(never_ms); }
    // Of a map: all these fields, as `set` and `add` write them, but with one look for all types. Fields and
    // elements that are there and not named stay. No name comes twice.
    result<void> put(std::vector<untyped_field> fields) const;
    // Every object of this name, or the one of the type asked for.
    result<void> remove() const;

    // What is there, in the order by which reads without a type choose: the first.
    [[nodiscard]] result<std::vector<type_id>> types() const;
    [[nodiscard]] const std::string& name() const& WEFT_BORROWED { return path_.last(); }
    [[nodiscard]] std::string name() && { return path_.last(); }
    // For whoever reads by himself: the state, and where this name is in it.
    result<void> look(
        const std::function<void(const state_view&, std::span<const std::string_view>)>& see) const;
    // For messages: "'user:42' field 'name'".
    [[nodiscard]] std::string place() const;

private:
    [[nodiscard]] result<type_id>
    choose(const store_access& from, std::span<const type_kind> taking, type_id otherwise) const;
    result<value> add_to(const value& by, std::optional<counter_bound> bound, bool whole) const;
    result<void> edit_only(type_kind kind, const edit_history::edit& how) const;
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
