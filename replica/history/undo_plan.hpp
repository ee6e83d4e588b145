#pragma once
#include "replica/state/conflicts.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// An operation that owns its path.
struct back_step {
    std::vector<std::string> path;
    type_id type;
    action what = action::write;
    value argument;
    std::int64_t amount = 0;
    bool makes_object = false; // it inserts one new object, which is named when the step is made
    bool needs_insertion =
        false;                // it writes into an object that another step puts back into its list
    item_range restores = {}; // the deleted items of which it inserts copies

    // Whether the step has twice the effect if it is made twice.
    [[nodiscard]] bool adds_up() const {
        return what == action::increment || what == action::insert;
    }
    // As an operation, which borrows `views` of the path. Not for the steps of a list.
    [[nodiscard]] operation at(std::span<const std::string_view> views) const;
    // The same for any step, if `self` applies it to `now` next.
    [[nodiscard]] operation at(std::span<const std::string_view> views, const keyspace& now,
                               replica_id self) const;
};

// The operations that restore objects to an earlier state. Whatever was written after the way back began
// stays.
struct undo_plan {
    std::vector<back_step> steps;
    std::uint64_t kept = 0;              // parts that stay because they were written since
    std::vector<std::string> impossible; // objects whose type cannot go back, for people
    bool cancels_increments =
        false; // it takes some back that add up to nothing, and so need no step
};

// What readers saw in a register of the past: nothing if it was absent, and an error if that is not known or
// was no single value.
using past_reader = std::function<result<std::optional<value>>(
    std::span<const std::string_view> path, type_id type, const object& there)>;

// One object at three times; null where it was not there.
struct object_times {
    const object* then = nullptr;  // as it shall look
    const object* begun = nullptr; // as it was when the way back began
    const object* now = nullptr;
    // The maps that hold it then and now. A list and its list_objects find each other there.
    const map_store* around_then = nullptr;
    const map_store* around_now = nullptr;
};

// Adds the way back of one object. `begun_at` is the version vector of `of.begun`, and `conflicts` says what
// readers see. With `only_adds` nothing is removed, and no value is overwritten. Missing fields and members
// of sets come back, and each counter's old value is added to its current one. The same holds for a register
// that increments alone began anew. Without `past`, `of.then` is read by `conflicts`, too.
//
//   cost   O(size of what is there then and now)
void make_undo_plan(const std::vector<std::string>& path, type_id type, const object_times& of,
                    const version_vector& begun_at, const conflict_index& conflicts, undo_plan& out,
                    bool only_adds = false, const past_reader& past = {});

// Adds the steps that give `key` the expiry that it had in `then`. The key's other steps begin at the index
// `first`. An expiry that was set after the way back began stays. Hidden objects are shown before the other
// steps change them.
void add_way_of_expiry(const std::string& key, const keyspace& then, const keyspace& begun,
                       const keyspace& now, std::size_t first, undo_plan& out);

} // namespace weft
