#pragma once
#include "replica/state/keyspace.hpp"

namespace weft::paging_tests {

// How many objects of a state lie outside its tree.
inline std::size_t packed_objects(const keyspace& state) {
    return state.objects() - state.resident().live_children();
}

} // namespace weft::paging_tests
