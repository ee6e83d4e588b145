#pragma once
#include "base/short_vector.hpp"

#include <array>
#include <cstddef>
#include <cstdint>

namespace weft {

// The visible size of some items. `points` counts code points of a text or elements of a list; `units` counts
// the same in UTF-16 units. Differences wrap around, so adding a difference may also subtract.
struct extent {
    std::uint32_t points = 0;
    std::uint32_t units = 0;

    constexpr extent& operator+=(extent other) {
        points += other.points;
        units += other.units;
        return *this;
    }
    constexpr extent operator-(extent other) const {
        return {points - other.points, units - other.units};
    }
    bool operator==(const extent&) const = default;
};

// Small numbers (0, 1, 2 …) in an order that the caller chooses, each with an extent.
//
//   structure  a B+ tree; leaves hold the numbers, and each node holds the extents of what is below it.
//              Until a second number comes there is no node
//   cost       find by position, position of a number, insert, erase, resize: O(log n); neighbours: O(1)
//   invalid    insert and erase move other numbers: keep no `place` across them
class counted_order {
public:
    static constexpr std::uint32_t none = UINT32_MAX; // no number, and no node

    // Where a number stands in the tree.
    struct place {
        std::uint32_t leaf = none; // none: behind the last number
        std::uint32_t slot = 0;

        bool operator==(const place&) const = default;
    };
    // The result of `find`.
    struct found {
        place at;
        std::uint32_t inside = 0; // the rest of the position, inside of the number's extent
    };

    [[nodiscard]] extent total() const; // the sum of all extents
    [[nodiscard]] bool empty() const { return root_ == none; }
    // `first` and `last` are the places at both ends of the order.
    [[nodiscard]] place first() const { return {first_, 0}; }
    [[nodiscard]] place last() const;
    [[nodiscard]] std::uint32_t at(place where) const { // none behind the last
        if (where.leaf == none) return none;
        return nodes_.empty() ? only_ : nodes_[where.leaf].below[where.slot];
    }
    [[nodiscard]] place of(std::uint32_t number) const; // the number must be there
    [[nodiscard]] place next(place where) const;        // behind the last there is none
    [[nodiscard]] place previous(place where) const;    // of the first: behind the last

    // Which number covers a position; `position` is less than the total.
    [[nodiscard]] found find(std::uint32_t position, std::uint32_t extent::* measure) const;
    // The extents of all numbers before this one.
    [[nodiscard]] extent before(place where) const;
    // Whether `a` stands before `b`; both are numbers' places.
    [[nodiscard]] bool precedes(place a, place b) const;

    // Puts a number, which must not be there, in front of `where`.
    void insert(place where, std::uint32_t number, extent size);
    void erase(place where); // `where` must be the place of a number
    // Adds `difference` to the extent of the number at `where`.
    void resize(place where, extent difference) {
        nodes_.empty() ? (void)(only_size_ += difference)
                       : grow(where.leaf, where.slot, difference);
    }

    [[nodiscard]] std::size_t memory_bytes() const; // of the nodes and the index
    void check_invariants() const;

private:
    static constexpr std::uint32_t room = 32;
    struct node {
        std::uint32_t above = none;
        std::uint32_t next = none; // leaves only
        std::uint32_t previous = none;
        std::uint16_t slot = 0; // in the node above
        std::uint8_t count = 0;
        std::uint8_t height = 0;               // 0: a leaf
        std::array<std::uint32_t, room> below; // numbers, or nodes
        std::array<extent, room> sizes;
    };

    std::uint32_t make(std::uint8_t height);
    void put(std::uint32_t into, std::uint32_t slot, std::uint32_t below, extent size);
    void take_out(std::uint32_t from, std::uint32_t slot);
    place split(place where);
    void grow(std::uint32_t from, std::uint32_t slot, extent difference);
    void adopt(std::uint32_t parent, std::uint32_t from_slot);
    [[nodiscard]] extent sum(std::uint32_t of) const;

    short_vector<node> nodes_;
    short_vector<std::uint32_t> leaf_of_; // by number
    std::uint32_t free_ = none;           // an unused node, whose `next` is the next one
    // While there is no node: the one number, at the place {0, 0}.
    std::uint32_t only_ = none;
    extent only_size_;
    std::uint32_t root_ = none;
    std::uint32_t first_ = none; // leaf
    std::uint32_t last_ = none;  // leaf
};

} // namespace weft
