#pragma once
#include "replica/api/fields.hpp"

// What calls of `replica` give, and find/ defines.
namespace weft {

template <has_fields Struct>
class collection_handle; // find/collection.hpp
template <has_fields Struct>
class tree_handle; // find/tree.hpp
struct sql_answer; // find/sql.hpp
struct sql_options;

} // namespace weft
