#pragma once
#include "replica/state/content_hash.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/shown_objects.hpp"
#include "replica/trees/stored_places.hpp"
#include "replica/undo/recorded_step.hpp"

#include <optional>
#include <span>
#include <string_view>

// How a step reads the state, both when it is recorded and when it is undone.
namespace weft {

// Of a register, a flag or a counter; with `element`, whether a set has that. Else value::absent().
[[nodiscard]] inline value shown_value(const state_view& now,
                                       std::span<const std::string_view> path, type_id type,
                                       const std::optional<value>& element = {}) {
    const object* there = find_shown(now, path, type);
    if (there == nullptr) return value::absent();
    if (element) return set_has_element(there, *element) ? value(true) : value::absent();
    if (is_plain_counter(type.kind)) return there->as<counter_store>().read();
    if (!is_register(type.kind)) return flag_is_on(*there, type.kind);
    return one_value_in(*there, path, type, now.conflicts).value_or(value::absent());
}

// How many names of a path lead through objects that readers see.
[[nodiscard]] inline std::size_t shown_depth(const state_view& now,
                                             std::span<const std::string_view> path, type_id type) {
    for (std::size_t depth = 0; depth < path.size(); ++depth) {
        type_id here = type_at(path, type, depth);
        if (here.kind == type_kind::list_objects) here = {type_kind::list};
        if (find_shown(now, path.first(depth + 1), here) == nullptr) return depth;
    }
    return path.size();
}

// As in content_hash.hpp, with the places that the object has.
[[nodiscard]] inline object_summary summary_of(const state_view& now,
                                               std::span<const std::string_view> path, type_id type,
                                               const object& there) {
    const bool is_record = type.kind == type_kind::map && path.size() == 1;
    return summary_of(now, path, type, there,
                      is_record ? places_in(&there, path[0], now.conflicts) : value());
}

} // namespace weft
