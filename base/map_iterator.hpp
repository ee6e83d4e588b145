#pragma once
#include "base/map_timer.hpp"

#include <array>
#include <cstddef>

namespace weft {

// Walks the entries of an ordered_map in order. It holds the way from the root to its leaf, because leaves
// are shared between copies of a map and so cannot point to their neighbours.
template <class Map>
class map_iterator {
public:
    using value_type = typename Map::entry;
    using reference = const value_type&;
    using difference_type = std::ptrdiff_t;

    map_iterator() = default;

    reference operator*() const { return Map::template items<value_type>(nodes_[0])[at_[0]]; }
    const value_type* operator->() const { return &**this; }
    // The timer of this entry. It is unset if the entry has none.
    [[nodiscard]] map_timer timer() const {
        return nodes_[0]->timed ? Map::template timers<value_type>(nodes_[0])[at_[0]] : map_timer();
    }
    map_iterator& operator++() {
        ++at_[0];
        settle();
        return *this;
    }
    map_iterator operator++(int) {
        auto before = *this;
        ++*this;
        return before;
    }
    bool operator==(const map_iterator& other) const {
        return nodes_[0] == other.nodes_[0] && (nodes_[0] == nullptr || at_[0] == other.at_[0]);
    }

private:
    friend Map;
    friend map_timers<Map>;
    using node = typename Map::node;
    using path = typename Map::path;

    map_iterator(const node* root, const path& at) : at_(at) {
        if (root == nullptr) return;
        height_ = root->height;
        nodes_[height_] = root;
        descend(height_);
        settle();
    }
    void descend(std::size_t from) {
        for (std::size_t h = from; h > 0; --h)
            nodes_[h - 1] = Map::template items<typename Map::fence>(nodes_[h])[at_[h]].below.get();
    }
    void settle() { // behind the last entry of a leaf is the first of the next
        std::size_t h = 0;
        while (at_[h] == nodes_[h]->count) {
            if (h == height_) {
                *this = {};
                return;
            }
            at_[h++] = 0;
            ++at_[h];
        }
        descend(h);
    }

    std::array<const node*, Map::height_max + 1> nodes_{};
    path at_{};
    std::size_t height_ = 0;
};

} // namespace weft
