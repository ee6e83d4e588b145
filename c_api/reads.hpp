#pragma once
#include "c_api/values.hpp"
#include "replica/state/shown_objects.hpp"

namespace weft::c {

// What weft_get gives of `field`, a child of `around`. `path` ends with its name. Nothing if it is absent.
[[nodiscard]] std::optional<weft_value> content_of(value_tree& tree, const map_store& around,
                                                   const child_entry& field,
                                                   std::span<const std::string_view> path,
                                                   const conflict_index& rules);

} // namespace weft::c
