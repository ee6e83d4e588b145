#pragma once
#include <cstddef>

namespace weft {

// What the SQL queries of a node may take together, so that the system does not end it for lack of memory.
// From any thread; the answer may be a tenth of a second old.
[[nodiscard]] std::size_t memory_for_queries();

// An allocator keeps what a large query has freed, and the next query would lack that memory. So a query's
// thread calls `after_large_query`. If memory is short, that calls the function that the program has set.
void give_back_after_queries(void (*give_back)());
void after_large_query();

} // namespace weft
