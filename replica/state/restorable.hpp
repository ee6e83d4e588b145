#pragma once
#include "replica/state/conflicts.hpp"

namespace weft {

// An error if an undo could not bring back the object at `replaced`, once that is overwritten or removed. An
// undo writes one value into a register, so each conflict must be decided, and this replica must know how.
[[nodiscard]] result<void>
check_restorable(const state_view& now, std::span<const std::string_view> replaced, type_id type);

} // namespace weft
