#pragma once
#include "crdt/object.hpp"

#include <span>
#include <string_view>

namespace weft {

// Prefetches the memory that these commands will probably read. Each command is given by its arguments. So
// the commands of a pipeline wait for memory together, and not one by one. It changes nothing.
void prefetch_commands(const map_store& root,
                       std::span<const std::span<const std::string_view>> commands);

} // namespace weft
