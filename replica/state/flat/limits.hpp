#pragma once
#include <cstddef>

namespace weft::limits {

// Flat records. A record beyond one of these limits stays a tree.
inline constexpr std::size_t flat_record_bytes_max = 4'096; // each update copies all of them
inline constexpr std::size_t flat_fields_max = 64;          // of one map
// Of one record. This follows from its bytes, because no cell takes less than 4 of them.
inline constexpr std::size_t flat_cells_max = flat_record_bytes_max / 4;
// Of one area. Dictionaries and devices can bring any number of shapes.
inline constexpr std::size_t flat_shapes_max = 4'096;
inline constexpr std::size_t flat_shapes_bytes_max = 4U << 20U;
// A new record brings a new shape only while shapes take less than this and an eighth of the flat records.
inline constexpr std::size_t flat_shapes_free_bytes = 64U << 10U;

} // namespace weft::limits
