#pragma once
#include "replica/state/object_path.hpp"
#include "replica/structs/member_tree.hpp"

#include <optional>
#include <vector>

namespace weft {

// The marks of replica/state/withdrawn_maps.hpp for emptying an optional struct, which is a member of the map
// at `above`. Nothing if it is withdrawn already. There are none if a rule keeps the removes of a field,
// because that rule decides between a removal and an edit.
[[nodiscard]] std::optional<std::vector<object_path>>
marks_for_emptying(const state_view& now, const object_path& above, const member_tree& member);

} // namespace weft
