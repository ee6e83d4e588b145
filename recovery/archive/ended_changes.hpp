#pragma once
#include "recovery/archive/archive_reader.hpp"
#include "replica/types/reset.hpp"

#include <functional>

namespace weft {

// Visits the changes that only an ended timeline has, and that nobody has dropped. Those that a verdict has
// made void are left out: the members write them again, or list them. Blocks, as the store's calls do.
//
// A run that builds on a fork counts as ended until a mark covers it. It is left out if `applied` has it.
[[nodiscard]] result<void> for_each_ended_change(archive_reader& archive,
                                                 const std::function<void(void_change)>& visit,
                                                 const version_vector& applied = {});

} // namespace weft
