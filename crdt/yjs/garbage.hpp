#pragma once
#include "crdt/yjs/store.hpp"

#include <functional>
#include <vector>

namespace weft::yjs {

// The first unit of each item that lies inside a deleted type, at any depth. The store may be a part of a
// document: an item whose parent it cannot find is not among them.
[[nodiscard]] std::vector<unit_id>
children_of_deleted(const store& in, const std::function<bool(unit_id)>& is_deleted);

} // namespace weft::yjs
