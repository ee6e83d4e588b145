#pragma once
#include "base/duration.hpp"
#include "crdt/value_types.hpp"
#include "replica/api/fields.hpp" // IWYU pragma: export
#include "replica/api/store_access.hpp"
#include "replica/state/object_path.hpp"
#include "replica/structs/updates.hpp"

#include <chrono>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

// Typed handles on the objects of a replica, a transaction or a frozen state. A handle holds a path. It
// borrows the replica or the transaction, and answers `closed` once that is gone. A frozen state lives as
// long as its handles. Making a handle touches nothing. On a transaction, a write belongs to it; on a
// replica, each write is a transaction of its own, and a read sees the newest state.
//
//   errors  every read: closed. Every write also: over_limit and invalid_argument (key, field, value, depth),
//           over_budget, disk_full. Each handle names the further errors of its type
//   threads any, like the replica
namespace weft {

// Refuses {"a", "b"} where one text is taken. C++ would take them for the beginning and the end of one
// text, and read the memory between them. So functions that take a text have an overload for several,
// which calls this.
template <std::size_t N>
[[nodiscard]] std::string_view one_text(const char* const (& /*several*/)[N]) {
    static_assert(
        N == 1,
        "weft takes one text here, and not several in braces. Several elements go into a set "
        "or a list: set<std::string>(\"tags\").add({\"red\", \"blue\"}). For a part of a text "
        "write std::string(first, last)");
    return {};
}
// The types whose registers and sets accept a text.
template <class T>
concept holds_text = std::same_as<T, std::string> || std::same_as<T, value>;

// As object_handle::expire_at and expire_after.
result<void> expire(store_access& in, const object_path& what, std::int64_t unix_ms);
result<void> expire(store_access& in, const object_path& what, std::chrono::milliseconds life);

// One object: where it is and of which type.
class object_handle {
public:
    // Removes all of the object that this replica has seen. Not for bounded counters.
    result<void> remove() { return change(action::remove); }
    // Whether an object of this name and this type is there, and has not expired.
    [[nodiscard]] result<bool> exists() const;

    // Sets when the key expires. From then on all its objects read as absent, at every member. Later writes
    // keep the expiry. The time is the median of the members' clocks. not_found if the object is absent. Not
    // for fields and bounded counters.
    result<void> expire_after(std::chrono::milliseconds life) {
        return expire(*access_, path_, life);
    }
    template <class Rep, class Period>
    result<void> expire_after(std::chrono::duration<Rep, Period> life) {
        return expire_after(std::chrono::milliseconds(to_ms(life)));
    }
    // Like expire_after, with the moment in Unix milliseconds or as a std::chrono time.
    result<void> expire_at(std::int64_t unix_ms) { return expire(*access_, path_, unix_ms); }
    template <class Duration>
    result<void> expire_at(std::chrono::sys_time<Duration> moment) {
        return expire_at(to_ms(moment.time_since_epoch()));
    }
    result<void> persist() { return expire_at(never_ms); } // wins over concurrent expiries
    // In Unix milliseconds; nothing if the object is not there, or does not expire.
    [[nodiscard]] result<std::optional<std::int64_t>> expires_at() const;

    // The top-level key, also for a handle on a field. A temporary gives a copy.
    [[nodiscard]] const std::string& key() const& WEFT_BORROWED { return path_.key(); }
    [[nodiscard]] std::string key() && { return path_.key(); }
    // The type that this handle reads and writes, whatever is there.
    [[nodiscard]] type_id type() const { return type_; }

protected:
    // For the handles of the single types.
    object_handle(access_ref access, object_path path, type_id type)
        : access_(std::move(access)), path_(std::move(path)), type_(type) {}

    // Writes one operation on this object.
    result<void> change(action what, value argument = {}, std::int64_t amount = 0,
                        std::unique_ptr<operation_extra> extra = nullptr) const;

    // Wraps `content` for `change`. A text is lent, not copied: `change` is done with it when it returns.
    template <class T>
    [[nodiscard]] static value argument(const T& content) {
        if constexpr (std::same_as<T, value>) {
            return content.borrowed();
        } else if constexpr (std::same_as<T, std::string>) {
            return value::lent(value_kind::text, as_bytes(content));
        } else {
            return value_traits<T>::wrap(content);
        }
    }

    // What `visit` makes of the live object, or `absent`.
    template <class T, class Visit>
    [[nodiscard]] result<T> read_or(Visit visit, T absent) const {
        T out = std::move(absent);
        auto done = find([&](const object& there) { out = visit(&there); });
        if (!done) return fail(done.error());
        return out;
    }
    // Calls `visit` with the object if it is live, and else does nothing.
    [[nodiscard]] result<void> find(const std::function<void(const object&)>& visit) const;
    // Reads a register by its conflict rule, if it has one, and otherwise as its type says.
    [[nodiscard]] result<std::vector<value>> read_values() const;
    // The same as one value: of several, the last writer's.
    [[nodiscard]] result<std::optional<value>> read_value() const;
    // All concurrent writes of a register, whatever rules say.
    [[nodiscard]] result<std::vector<sibling>> read_siblings() const;
    // The error for a value of another kind than the caller asked for.
    [[nodiscard]] error other_kind(const value& found) const;

    access_ref access_;
    object_path path_;
    type_id type_;
};

// Last-writer-wins register of a T, or of any `value`. If a rule applies to it (resolve/rules.hpp), a read
// gives the rule's result for the concurrent values. If the rule gives several values, the last writer wins.
template <class T = value>
class register_handle : public object_handle {
    static_assert(check_keepable<T>());

public:
    // Applications get one from object_scope::lww_register.
    register_handle(access_ref access, object_path path)
        : object_handle(std::move(access), std::move(path), {type_kind::lww_register}) {}

    // Writes the value. It replaces all writes that this replica has seen.
    result<void> set(const T& content) { return change(action::write, argument(content)); }
    template <std::size_t N>
        requires(N > 1 && holds_text<T>)
    result<void> set(const char* const (&several)[N]) {
        return set(T(one_text(several)));
    }
    // Adds an integer or a fraction to the number that is there, or to 0. Concurrent increments add up, and a
    // write replaces those that it has seen. wrong_type if it holds no number; over_limit beyond 64 bits.
    result<void> increment(const T& by = T(1))
        requires(std::same_as<T, value> || (std::is_arithmetic_v<T> && !std::same_as<T, bool>))
    {
        return change(action::increment, argument(by));
    }
    // Nothing if it is absent; wrong_type if it holds another kind of value.
    [[nodiscard]] result<std::optional<T>> get() const {
        auto found = read_value();
        if (!found) return fail(found.error());
        if (!*found) return std::optional<T>();
        auto content = value_traits<T>::unwrap(**found);
        if (!content) return fail(other_kind(**found));
        return content;
    }
    // All concurrent writes, in the order of their dots, each with its author and time.
    [[nodiscard]] result<std::vector<sibling>> siblings() const { return read_siblings(); }
};

// Multi-value register: `get` gives every concurrent value, or what a rule makes of them.
template <class T = value>
class mv_register_handle : public object_handle {
    static_assert(check_keepable<T>());

public:
    // Applications get one from object_scope::mv_register.
    mv_register_handle(access_ref access, object_path path)
        : object_handle(std::move(access), std::move(path), {type_kind::mv_register}) {}

    // Replaces all values that this replica has seen. Concurrent writes stay beside it.
    result<void> set(const T& content) { return change(action::write, argument(content)); }
    template <std::size_t N>
        requires(N > 1 && holds_text<T>)
    result<void> set(const char* const (&several)[N]) {
        return set(T(one_text(several)));
    }
    // wrong_type if one of them is of another kind.
    [[nodiscard]] result<std::vector<T>> get() const {
        auto found = read_values();
        if (!found) return fail(found.error());
        std::vector<T> out;
        for (const value& v : *found) {
            auto content = value_traits<T>::unwrap(v);
            if (!content) return fail(other_kind(v));
            out.push_back(std::move(*content));
        }
        return out;
    }
    // All concurrent writes, in the order of their dots, each with its author and time.
    [[nodiscard]] result<std::vector<sibling>> siblings() const { return read_siblings(); }
};

// Counter that goes up and down. Further error: over_limit if this replica's sum would overflow int64.
class counter_handle : public object_handle {
public:
    counter_handle(access_ref access, object_path path, type_kind kind = type_kind::counter)
        : object_handle(std::move(access), std::move(path), {kind}) {}

    // `increment` and `decrement` create the counter if it is absent. `by` may be negative.
    result<void> increment(std::int64_t by = 1) { return change(action::increment, {}, by); }
    result<void> decrement(std::int64_t by = 1);
    // Takes back exactly what is seen here; concurrent increments survive.
    result<void> reset() { return change(action::reset); }
    [[nodiscard]] result<std::int64_t> read() const; // 0 if the counter is absent
};

// Counter that only grows; `increment` of less than 0 is invalid_argument.
class grow_counter_handle : private counter_handle {
public:
    grow_counter_handle(access_ref access, object_path path)
        : counter_handle(std::move(access), std::move(path), type_kind::grow_counter) {}
    using counter_handle::exists;
    using counter_handle::expire_after;
    using counter_handle::expire_at;
    using counter_handle::expires_at;
    using counter_handle::increment;
    using counter_handle::persist;
    using counter_handle::read;
    using counter_handle::remove;
};

// Counter with a bound that no replica can cross. Top-level only, never removed.
class bounded_counter_handle : public object_handle {
public:
    bounded_counter_handle(access_ref access, object_path path)
        : object_handle(std::move(access), std::move(path), {type_kind::bounded_counter}) {}

    // Creates the counter if it is absent; this replica gets all its rights. wrong_type if it exists with
    // another bound.
    result<void> create_at_least(std::int64_t bound, std::int64_t initial);
    // Like create_at_least, for a value that never exceeds `bound`.
    result<void> create_at_most(std::int64_t bound, std::int64_t initial);
    // bound_exceeded if this replica has too few rights; the error says who has some. not_found before the
    // counter was created. That error does not fail a transaction, which may then create the counter.
    result<void> increment(std::int64_t by = 1);
    // Fails as `increment` does.
    result<void> decrement(std::int64_t by = 1);
    // Gives rights of this replica to another one, which can use them once the change has reached it. A
    // member has another id in each area; not_found for an id that this area does not know.
    result<void> transfer(replica_id to, std::int64_t amount);
    // The same for the member of that name. Further errors: as replica::id_of.
    result<void> transfer(std::string_view member, std::int64_t amount);
    [[nodiscard]] result<std::int64_t> read() const;    // not_found before it was created
    [[nodiscard]] result<std::uint64_t> rights() const; // of this replica
    // The rights of each replica, as far as they are known here. This replica is listed under its newest id.
    [[nodiscard]] result<std::map<replica_id, std::uint64_t>> all_rights() const;

    // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method)
    result<void> remove() = delete;

private:
    result<void> create(std::int64_t bound, std::int64_t initial, bool at_most);
    result<void> with_spec(action what, std::int64_t amount, replica_id to);
};

// Flag; `EnableWins` says what a concurrent enable and disable leave.
template <bool EnableWins>
class flag_handle : public object_handle {
public:
    flag_handle(access_ref access, object_path path)
        : object_handle(std::move(access), std::move(path),
                        {EnableWins ? type_kind::enable_wins_flag : type_kind::disable_wins_flag}) {
    }

    // `enable` and `disable` create the flag if it is absent, and replace the writes seen here.
    result<void> enable() { return change(action::enable); }
    result<void> disable() { return change(action::disable); }
    [[nodiscard]] result<bool> enabled() const { // false if never set
        return read_or<bool>(
            [](const object* o) {
                return EnableWins ? any_enabled(o->as<flag_store>())
                                  : all_enabled(o->as<flag_store>());
            },
            false);
    }
};

// Sets. The element type is part of the identity: set<int> and set<string> of one name are two objects.
// A write that would make the second one fails with wrong_type.
template <class E, type_kind Kind>
class set_handle : public object_handle {
    static_assert(check_keepable<E>());

public:
    // Applications get one from object_scope::set, remove_wins_set or grow_set.
    set_handle(access_ref access, object_path path)
        : object_handle(std::move(access), std::move(path), {Kind, element_kind_of<E>()}) {}

    // Creates the set if it is absent.
    result<void> add(const E& element) { return change(action::add, argument(element)); }
    // Adds all elements or none: add({"red", "blue"}). Two pointers in braces are two texts, too. For the
    // characters between two pointers write add(std::string(first, last)).
    result<void> add(std::initializer_list<E> elements) {
        return each(elements, [](set_handle& here, const E& one) { return here.add(one); });
    }
    // Removes one element, or several in one change. `Kind` decides about a concurrent add.
    result<void> remove_element(const E& element)
        requires(Kind != type_kind::grow_set)
    {
        return change(action::remove_element, value_traits<E>::wrap(element));
    }
    result<void> remove_element(std::initializer_list<E> elements)
        requires(Kind != type_kind::grow_set)
    {
        return each(elements,
                    [](set_handle& here, const E& one) { return here.remove_element(one); });
    }
    template <std::size_t N>
        requires(N > 1 && holds_text<E>)
    [[nodiscard]] result<bool> contains(const char* const (&several)[N]) const {
        return contains(E(one_text(several)));
    }
    // False if the set is absent.
    [[nodiscard]] result<bool> contains(const E& element) const {
        value wanted = value_traits<E>::wrap(element);
        return read_or<bool>(
            [&](const object* o) {
                if constexpr (Kind == type_kind::remove_wins_set) {
                    const flag_store* marks = o->as<remove_wins_elements>().marks().find(wanted);
                    return marks != nullptr && all_enabled(*marks);
                } else {
                    return o->as<add_wins_store<value>>().find(wanted) != nullptr;
                }
            },
            false);
    }
    [[nodiscard]] result<std::vector<E>> elements() const { // in order
        std::vector<E> out;
        auto done = find([&](const object& there) {
            auto take = [&](const value& element) {
                if (auto e = value_traits<E>::unwrap(element)) out.push_back(std::move(*e));
            };
            if constexpr (Kind == type_kind::remove_wins_set) {
                for (const auto& e : there.as<remove_wins_elements>().marks()) {
                    if (all_enabled(e.value)) take(e.key);
                }
            } else {
                for (const auto& e : there.as<add_wins_store<value>>()) take(e.key);
            }
        });
        if (!done) return fail(done.error());
        return out;
    }
    [[nodiscard]] result<std::size_t> size() const {
        return read_or<std::size_t>(
            [](const object* o) {
                if constexpr (Kind == type_kind::remove_wins_set) {
                    return o->as<remove_wins_elements>().present();
                } else {
                    return o->as<add_wins_store<value>>().size();
                }
            },
            0);
    }

private:
    template <class Change>
    result<void> each(std::initializer_list<E> elements, Change change_one) {
        return access_->together([&](store_access& all) -> result<void> {
            set_handle here(all, path_);
            for (const E& one : elements) {
                if (auto done = change_one(here, one); !done) return done;
            }
            return {};
        });
    }
};

class map_handle;
class document_handle;   // replica/api/document_handle.hpp
class sorted_set_handle; // replica/api/sorted_set_handle.hpp
class untyped_handle;    // replica/api/untyped.hpp
class text_handle;       // replica/api/sequence_handles.hpp
template <class T>
class list_handle;

// Makes handles for the objects of a replica, a transaction or a map.
class object_scope {
public:
    // A register in which the last writer wins, unless a rule decides.
    template <class T = value>
    [[nodiscard]] register_handle<T> lww_register(std::string_view name) const {
        return {access_, below(name)};
    }
    // A register that shows all concurrent values.
    template <class T = value>
    [[nodiscard]] mv_register_handle<T> mv_register(std::string_view name) const {
        return {access_, below(name)};
    }
    // A counter whose concurrent increments and decrements add up.
    [[nodiscard]] counter_handle counter(std::string_view name) const {
        return {access_, below(name)};
    }
    // A counter that only grows.
    [[nodiscard]] grow_counter_handle grow_counter(std::string_view name) const {
        return {access_, below(name)};
    }
    // A counter that no replica can move across its bound. It cannot be a field of a map.
    [[nodiscard]] bounded_counter_handle bounded_counter(std::string_view name) const {
        return {access_, below(name)};
    }
    // A boolean in which an enable wins over a concurrent disable.
    [[nodiscard]] flag_handle<true> flag(std::string_view name) const {
        return {access_, below(name)};
    }
    // A boolean in which a disable wins over a concurrent enable.
    [[nodiscard]] flag_handle<false> disable_wins_flag(std::string_view name) const {
        return {access_, below(name)};
    }
    // A set in which an add wins over a concurrent remove.
    template <class E = value>
    [[nodiscard]] set_handle<E, type_kind::add_wins_set> set(std::string_view name) const {
        return {access_, below(name)};
    }
    // A set in which a remove wins over a concurrent add.
    template <class E = value>
    [[nodiscard]] set_handle<E, type_kind::remove_wins_set>
    remove_wins_set(std::string_view name) const {
        return {access_, below(name)};
    }
    // A set from which no single element can be removed.
    template <class E = value>
    [[nodiscard]] set_handle<E, type_kind::grow_set> grow_set(std::string_view name) const {
        return {access_, below(name)};
    }
    // A map of objects of any type. A write to a field survives a concurrent remove of the map.
    [[nodiscard]] map_handle map(std::string_view name) const;
    // A map whose remove also takes away concurrent writes.
    [[nodiscard]] document_handle remove_wins_map(std::string_view name) const;
    // Texts in the order of their scores.
    [[nodiscard]] sorted_set_handle sorted_set(std::string_view name) const;
    // A text that many edit at once.
    [[nodiscard]] text_handle text(std::string_view name) const;
    // A list that many edit at once.
    template <class T = value>
    [[nodiscard]] list_handle<T> list(std::string_view name) const;
    // A handle on the object of whatever type is there, for programs that know types only at run time.
    [[nodiscard]] untyped_handle untyped(std::string_view name) const;

    // Applies one operation that the caller has built. It is checked like all others.
    result<void> apply(operation&& op) const { return access_->write(std::move(op)); }
    // Removes every object, or field, of that name, whatever its types (but bounded counters).
    result<void> remove(std::string_view name) const;

    // Refused, with the reason: a name is one text.
    template <class T = value, std::size_t N>
        requires(N > 1)
    auto lww_register(const char* const (&several)[N]) const {
        return lww_register<T>(one_text(several));
    }
    template <class T = value, std::size_t N>
        requires(N > 1)
    auto mv_register(const char* const (&several)[N]) const {
        return mv_register<T>(one_text(several));
    }
    template <class T = value, std::size_t N>
        requires(N > 1)
    auto set(const char* const (&several)[N]) const {
        return set<T>(one_text(several));
    }
    template <class T = value, std::size_t N>
        requires(N > 1)
    auto remove_wins_set(const char* const (&several)[N]) const {
        return remove_wins_set<T>(one_text(several));
    }
    template <class T = value, std::size_t N>
        requires(N > 1)
    auto grow_set(const char* const (&several)[N]) const {
        return grow_set<T>(one_text(several));
    }
    template <class T = value, std::size_t N>
        requires(N > 1)
    auto list(const char* const (&several)[N]) const {
        return list<T>(one_text(several));
    }
    template <std::size_t N>
        requires(N > 1)
    auto counter(const char* const (&several)[N]) const {
        return counter(one_text(several));
    }
    template <std::size_t N>
        requires(N > 1)
    auto grow_counter(const char* const (&several)[N]) const {
        return grow_counter(one_text(several));
    }
    template <std::size_t N>
        requires(N > 1)
    auto bounded_counter(const char* const (&several)[N]) const {
        return bounded_counter(one_text(several));
    }
    template <std::size_t N>
        requires(N > 1)
    auto flag(const char* const (&several)[N]) const {
        return flag(one_text(several));
    }
    template <std::size_t N>
        requires(N > 1)
    auto disable_wins_flag(const char* const (&several)[N]) const {
        return disable_wins_flag(one_text(several));
    }
    template <std::size_t N>
        requires(N > 1)
    auto map(const char* const (&several)[N]) const {
        return map(one_text(several));
    }
    template <std::size_t N>
        requires(N > 1)
    auto text(const char* const (&several)[N]) const {
        return text(one_text(several));
    }
    template <std::size_t N>
        requires(N > 1)
    auto untyped(const char* const (&several)[N]) const {
        return untyped(one_text(several));
    }
    template <std::size_t N>
        requires(N > 1)
    auto remove(const char* const (&several)[N]) const {
        return remove(one_text(several));
    }

protected:
    // The scope of the map at `path`; with an empty path, of the whole keyspace.
    object_scope(access_ref access, object_path path)
        : access_(std::move(access)), path_(std::move(path)) {}

    // The path of the child with that name.
    [[nodiscard]] object_path below(std::string_view name) const { return path_.child(name); }

    access_ref access_;
    object_path path_;
};

// Map from field name to objects of any type; as a scope it gives handles on its fields.
class map_handle : public object_handle, public object_scope {
public:
    map_handle(const access_ref& access, const object_path& path)
        : object_handle(access, path, {type_kind::map}), object_scope(access, path) {}

    using object_handle::remove; // of the map itself
    result<void> remove_field(std::string_view name) { return object_scope::remove(name); }
    template <std::size_t N>
        requires(N > 1)
    result<void> remove_field(const char* const (&several)[N]) { // refused
        return remove_field(one_text(several));
    }

    // Writes one field. It is stored like a member of a struct. An empty optional removes the field.
    result<void> put(std::string_view name, const value& content) {
        return lww_register(name).set(content);
    }
    template <class T>
        requires(!std::convertible_to<const T&, value>)
    result<void> put(std::string_view name, const T& content) {
        static_assert(check_field<T>());
        if constexpr (has_fields<T>) {
            return map(name).put(content);
        } else if constexpr (value_member<T> && !is_optional<T>) {
            return lww_register<T>(name).set(content);
        } else {
            if constexpr (is_optional<T>) {
                if (content) return put(name, *content);
            }
            member_tree tree;
            tree.what = member_tree::form::record;
            struct_codec::describe_field(content, tree.parts.emplace_back());
            tree.parts.back().name = name;
            return put_members(tree);
        }
    }
    // Refused, with the reason: one field has one name, and holds one text.
    template <std::size_t N>
        requires(N > 1)
    result<std::optional<value>> get(const char* const (&several)[N]) const {
        return get(one_text(several));
    }
    template <std::size_t N>
        requires(N > 1)
    result<void> put(std::string_view name, const char* const (&several)[N]) {
        return put(name, value(one_text(several)));
    }
    // Reads one field: get<int>("age"), or without a type any `value`. Nothing if it is absent; wrong_type if
    // it holds another kind of value.
    [[nodiscard]] result<std::optional<value>> get(std::string_view name) const {
        return lww_register(name).get();
    }
    template <class T>
    [[nodiscard]] result<std::optional<T>> get(std::string_view name) const {
        static_assert(check_field<T>());
        if constexpr (has_fields<T>) {
            return map(name).template get<T>();
        } else if constexpr (value_member<T>) {
            return lww_register<T>(name).get();
        } else {
            return struct_codec::read_one<T>(*access_, path_, name);
        }
    }
    // The names of the fields that exist, in order.
    [[nodiscard]] result<std::vector<std::string>> names() const;

    // All members of a struct at once; only those whose value differs are written.
    template <has_fields Struct>
    result<void> put(const Struct& content) {
        return put_members(struct_codec::tree_of(content));
    }
    // Reads the struct, lets `change` edit it, and writes the members that changed, in one transaction.
    // `change` must not write to the replica. If it returns an error, nothing is written. not_found if the
    // map is absent; wrong_type as for `get`.
    template <has_fields Struct, std::invocable<Struct&> Change>
    result<void> update(Change change) {
        return struct_codec::with_struct<Struct>(
            *access_, path_, [&](store_access& all, Struct& content) {
                return struct_codec::change_struct(all, path_, change, content);
            });
    }
    // Makes the compiler warn of a forgotten `&`.
    template <has_fields Struct, std::invocable<Struct&> Change>
        requires struct_codec::takes_copy<Change, Struct>
    [[deprecated("the function takes a copy of the record, so update writes nothing: add an &")]]
    result<void> update(Change change) {
        return update<Struct>([&](Struct& content) { return change(content); });
    }
    // As `update`, but if the map is absent, `change` gets a struct with its defaults. Members that keep
    // their default are not stored, so two replicas that make the struct at once keep both their changes.
    template <has_fields Struct, std::invocable<Struct&> Change>
    result<void> upsert(Change change) {
        return struct_codec::upsert<Struct>(*access_, path_, change,
                                            [](store_access&) { return result<void>(); });
    }
    // Saves a form: writes what differs between the struct as it was read and as it was edited. What others
    // changed meanwhile stays. Further error: outdated if an edited element of a vector is gone, if edited
    // words of a text have changed meanwhile, or if an edited member has, and a rule other than
    // last_writer_wins governs it.
    template <has_fields Struct>
    result<void> update(const Struct& as_read, const Struct& edited) {
        return struct_codec::with_struct<Struct>(
            *access_, path_, [&](store_access& all, const Struct&) {
                member_tree before = struct_codec::tree_of(as_read);
                return write_members(all, path_, &before, struct_codec::tree_of(edited));
            });
    }
    // All members from one state. Nothing if the map is absent; members without a field keep their default;
    // wrong_type if a field holds another kind of value.
    template <has_fields Struct>
    [[nodiscard]] result<std::optional<Struct>> get() const {
        result<std::optional<Struct>> out;
        std::optional<element_fragment> left_out;
        auto done = access_->read_at(path_, [&](const state_view& now) {
            out = struct_codec::read_struct<Struct>(now, path_, &left_out);
        });
        struct_codec::report(*access_, left_out);
        if (!done) return fail(done.error());
        return out;
    }

protected:
    using object_handle::access_;
    using object_handle::path_;

private:
    result<void> put_members(const member_tree& content);
};

inline map_handle object_scope::map(std::string_view name) const { return {access_, below(name)}; }

} // namespace weft
