#pragma once
#include "replica/state/state_image.hpp"

namespace weft::paging_tests {

// How many objects of a state lie outside its tree.
inline std::size_t packed_objects(const keyspace& state) {
    return state.objects() - state.resident().live_children();
}

// As part_loader, but all keys become trees.
inline auto tree_loader(keyspace& into) {
    return [&into](image_part&& part) {
        into.load(part.path, part.type, std::move(part.fragment));
        return result<void>();
    };
}

} // namespace weft::paging_tests
