#pragma once
#include "replica/structs/record_shape.hpp"
#include "tests/records/readers.hpp"

// The orders by a shape, as C and Python read and write them. A shape has no converters, so version 2 keeps
// the price in euros.
namespace weft::records {

[[nodiscard]] const whole_shape& shape_of_version(int version);

// An order as its shape reads it, in the form of `projected`; null if it is absent.
[[nodiscard]] json::value read_shaped(const replica& in, const std::string& key, int version);
// The keys that a query by the shape finds with this name.
[[nodiscard]] std::vector<std::string> find_shaped(const replica& in, const std::string& prefix,
                                                   const std::string& name, int version);
// Both orders are in the form of `projected`. Without `as_read` it is a put.
result<void> write_shaped(replica& in, const std::string& key, int version,
                          const json::value* as_read, const json::value& edited,
                          record_writing how);

} // namespace weft::records
