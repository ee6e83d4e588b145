#pragma once
#include "clock/hlc.hpp"
#include "clock/version_vector.hpp"
#include "crdt/object.hpp"
#include "resolve/conflict.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// What an operation does to the object at its path. The numbers are part of the run format.
enum class action : std::uint8_t {
    // Registers: argument. Expiry: argument is the moment, a timestamp; a caller may give a lifetime in
    // milliseconds as amount instead.
    write = 1,
    enable = 2, // flags
    disable = 3,
    add = 4,            // sets: argument
    remove_element = 5, // sets: argument
    // For counters: amount, of any sign but never negative for a grow_counter. For a register, a caller gives
    // an amount, or a fraction as argument. In a run, a register's argument is an encoded register_increment.
    increment = 6,
    reset = 7,    // counter: rows. Register: argument is the encoded rows that the next write takes
    create = 8,   // bounded_counter: spec. remove_wins_map: the path ends with creations_field
    transfer = 9, // bounded_counter: spec, amount, to
    remove = 10,  // any type that can be removed: all that was seen at the path and below
    // Registers: a remove that is kept, where a rule of its writer says so. A caller may also retract a whole
    // map: that removes only what was seen, also of a remove_wins_map.
    retract = 11,
    // A person settled a conflict. On a register this is also the write of the argument, which may be absent.
    // On a counter the argument is the number that was chosen, on a map the type that was taken in a clash.
    resolve = 12,
    insert = 13, // texts and lists: argument is an encoded insertion (sequence_edit.hpp)
    erase = 14,  // texts and lists: argument is encoded ranges of items
    forget = 15, // register: the tombstones of the replica `to` (crdt/summed_register.hpp)
};

// What only few operations carry.
struct operation_extra {
    bounded_spec spec;
    replica_id to{};
    counter_store rows;
    std::string who; // resolve: the person who settles the conflict
    // NOLINTNEXTLINE(bugprone-invalid-enum-default-initialization): none without a settlement
    conflict_kind settles{}; // resolve: the kind of that conflict
};

// One operation: where, on what type, what. Borrows its path. Its dot comes from its place in the run.
struct operation {
    std::span<const std::string_view> path; // the key, then fields of maps
    type_id type;                           // of the object at the path
    // NOLINTNEXTLINE(bugprone-invalid-enum-default-initialization): none until it is set
    action what{};
    // The writer takes the key for a remove_wins_map. A caller sets this to have the operation refused if the
    // key is none.
    bool in_document = false;
    value argument; // may be lent, by the run that the operation is read from
    std::int64_t amount = 0;
    std::unique_ptr<operation_extra> extra;
    // If positive, the operation also sets the expiry of its key to this moment. If negative, it carries the
    // moment that its writer saw (crdt/expiry.hpp); the replica decides that, and not the caller.
    std::int64_t moment = 0;
    // A caller sets this to have the operation refused if it would make a set beside one that differs only in
    // its element type.
    bool refuses_twin = false;
};

// Appends the operations that write the fields of a new record, as `writer` makes them. False if it cannot.
using field_lister = std::function<bool(replica_id writer, std::vector<operation>& out)>;

// An operation without an amount or extras. It borrows `path`.
[[nodiscard]] inline operation operation_at(std::span<const std::string_view> path, type_kind kind,
                                            action what, value argument = {}) {
    return {path, {kind}, what, false, std::move(argument), 0, nullptr};
}

// Whether that type knows that action.
[[nodiscard]] bool applies_to(action what, type_kind kind);
[[nodiscard]] std::string_view to_string(action what);
// The type of the object under the operation's key.
[[nodiscard]] inline type_id root_type(std::span<const std::string_view> path, type_id type) {
    return path.size() == 1 ? type : container_of(path[1]);
}
// Whether the path leads to a sorted set, or to one of its members.
[[nodiscard]] inline bool is_of_sorted_set(std::span<const std::string_view> path, type_id type) {
    return path.size() == 1 ? type.kind == type_kind::sorted_set : is_member_name(path[1]);
}
// Whether only run format 3 holds the operation.
[[nodiscard]] inline bool needs_format_3(const operation& op) {
    bool sums = op.what == action::increment || op.what == action::reset;
    return op.in_document || op.moment != 0 || op.type.kind >= type_kind::expiry ||
           op.what == action::forget || (sums && op.type.kind == type_kind::lww_register) ||
           is_of_sorted_set(op.path, op.type);
}
// Whether an object of that type may lie at that path.
[[nodiscard]] bool may_lie_at(type_kind kind, std::span<const std::string_view> path);
// The same as an error, invalid_argument, that says where it may lie.
[[nodiscard]] result<void> check_place(type_kind kind, std::span<const std::string_view> path);
// The moment of a write to an expiry.
[[nodiscard]] inline std::int64_t moment_in(const operation& op) {
    return op.argument.as_time_ms().value_or(never_ms);
}

// An object that a change has written anew, where readers saw none of its type.
struct copied_object {
    std::vector<std::string> path;
    type_id type;
    // If set, only the writer's items from this clock on are the copy, and none of the objects in them.
    std::optional<std::uint64_t> first_clock = {};
    // Of a counter: the origin_of what was copied, or 0 for a number that a person gave. If unset, it is a
    // copy of what was reset in this counter.
    std::optional<std::uint64_t> origin = {};
};

// The member that a replica id belongs to. The first run of each id states it.
struct incarnation {
    std::string member;
    std::string region;
    replica_id predecessor{}; // the directory's last earlier id that wrote; 0 if none

    bool operator==(const incarnation&) const = default;
};

// A change as it is read from a run.
struct change_view {
    std::uint64_t first = 0; // op counters [first, end)
    std::uint64_t end = 0;
    hlc stamp;
    std::vector<version_vector::entry> dependencies; // what grew since the origin's previous change
    std::span<const operation> operations;
};

} // namespace weft
