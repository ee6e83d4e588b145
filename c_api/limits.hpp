#pragma once
#include <cstddef>

namespace weft::limits {

// The C interface.
inline constexpr std::size_t c_queue_bytes_max = 16U << 20U; // of the events that wait in one queue

} // namespace weft::limits
