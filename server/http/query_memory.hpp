#pragma once
#include <cstddef>

namespace weft {

// What the SQL queries of a node may take together, so that the system does not end it for lack of memory.
// From any thread; the answer may be a tenth of a second old.
[[nodiscard]] std::size_t memory_for_queries();

} // namespace weft
