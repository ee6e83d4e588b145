#include "crdt/yjs/garbage.hpp"

#include <algorithm>
#include <utility>

namespace weft::yjs {
namespace {

struct traced_item {
    std::uint64_t client = 0;
    const item* what = nullptr;
    bool is_visited = false; // also while its ancestors are, so that a cycle ends
    bool is_garbage = false;
};

traced_item* item_with(std::vector<traced_item>& sorted, unit_id unit) {
    auto at = std::ranges::upper_bound(
        sorted, std::pair(unit.client, unit.clock), {},
        [](const traced_item& one) { return std::pair(one.client, one.what->end()); });
    return at != sorted.end() && at->client == unit.client && at->what->clock <= unit.clock
               ? &*at
               : nullptr;
}

} // namespace

// Only an item without neighbours names its parent. The others have that of their neighbours, and such chains
// are as long as a document, so the search keeps its own stack.
std::vector<unit_id> children_of_deleted(const store& in,
                                         const std::function<bool(unit_id)>& is_deleted) {
    std::vector<traced_item> all;
    for (const auto& [client, row] : in.items()) {
        for (const auto& [clock, one] : row) all.push_back({client, &one});
    }
    std::vector<unit_id> out;
    std::vector<traced_item*> path;
    for (traced_item& first : all) {
        if (!first.is_visited) path.push_back(&first);
        while (!path.empty()) {
            traced_item& last = *path.back();
            const std::optional<unit_id> parent = item_home(*last.what).parent;
            last.is_visited = true;
            last.is_garbage =
                last.what->kind == content::collected || (parent && is_deleted(*parent));
            traced_item* unvisited = nullptr;
            for (const auto& unit : {parent, last.what->left, last.what->right}) {
                traced_item* named = unit ? item_with(all, *unit) : nullptr;
                if (named == nullptr) continue;
                if (!named->is_visited) unvisited = named;
                last.is_garbage = last.is_garbage || named->is_garbage;
            }
            unvisited == nullptr || last.is_garbage ? path.pop_back() : path.push_back(unvisited);
        }
        if (first.is_garbage) out.push_back({first.client, first.what->clock});
    }
    return out;
}

} // namespace weft::yjs
