#include "crdt/sequence/counted_order.hpp"

#include "base/check.hpp"

#include <algorithm>
#include <vector>

namespace weft {

extent counted_order::sum(std::uint32_t of) const {
    extent out;
    const node& n = nodes_[of];
    for (std::uint32_t i = 0; i < n.count; ++i) out += n.sizes[i];
    return out;
}

extent counted_order::total() const {
    if (empty()) return {};
    return nodes_.empty() ? only_size_ : sum(root_);
}

counted_order::place counted_order::last() const {
    if (empty() || nodes_.empty()) return first();
    return {last_, nodes_[last_].count - 1U};
}

counted_order::place counted_order::of(std::uint32_t number) const {
    if (nodes_.empty()) return first();
    std::uint32_t leaf = leaf_of_[number];
    const auto& all = nodes_[leaf].below;
    std::uint32_t slot = 0;
    while (all[slot] != number) ++slot;
    return {leaf, slot};
}

counted_order::place counted_order::next(place where) const {
    if (nodes_.empty()) return {};
    const node& n = nodes_[where.leaf];
    return where.slot + 1U < n.count ? place{where.leaf, where.slot + 1U} : place{n.next, 0};
}

counted_order::place counted_order::previous(place where) const {
    if (where.leaf == none) return last();
    if (where.slot > 0) return {where.leaf, where.slot - 1U};
    std::uint32_t leaf = nodes_.empty() ? none : nodes_[where.leaf].previous;
    return leaf == none ? place{} : place{leaf, nodes_[leaf].count - 1U};
}

counted_order::found counted_order::find(std::uint32_t position,
                                         std::uint32_t extent::* measure) const {
    if (nodes_.empty()) return {first(), position};
    for (std::uint32_t at = root_;;) {
        const node& n = nodes_[at];
        std::uint32_t slot = 0;
        while (position >= n.sizes[slot].*measure) position -= n.sizes[slot++].*measure;
        if (n.height == 0) return {{at, slot}, position};
        at = n.below[slot];
    }
}

extent counted_order::before(place where) const {
    extent out;
    std::uint32_t at = nodes_.empty() ? none : where.leaf;
    std::uint32_t slot = where.slot;
    while (at != none) {
        const node& n = nodes_[at];
        for (std::uint32_t i = 0; i < slot; ++i) out += n.sizes[i];
        slot = n.slot;
        at = n.above;
    }
    return out;
}

bool counted_order::precedes(place a, place b) const {
    while (a.leaf != b.leaf) { // leaves are equally deep
        a = {nodes_[a.leaf].above, nodes_[a.leaf].slot};
        b = {nodes_[b.leaf].above, nodes_[b.leaf].slot};
    }
    return a.slot < b.slot;
}

std::uint32_t counted_order::make(std::uint8_t height) {
    std::uint32_t out = 0;
    if (free_ == none) {
        out = static_cast<std::uint32_t>(nodes_.size());
        nodes_.push_back({});
    } else {
        out = std::exchange(free_, nodes_[free_].next);
        nodes_[out] = {};
    }
    nodes_[out].height = height;
    return out;
}

// Records `parent` as the parent of its children, from `from_slot` on.
void counted_order::adopt(std::uint32_t parent, std::uint32_t from_slot) {
    const node& n = nodes_[parent];
    for (std::uint32_t i = from_slot; i < n.count; ++i) {
        if (n.height == 0) {
            leaf_of_[n.below[i]] = parent;
        } else {
            nodes_[n.below[i]].above = parent;
            nodes_[n.below[i]].slot = static_cast<std::uint16_t>(i);
        }
    }
}

void counted_order::put(std::uint32_t into, std::uint32_t slot, std::uint32_t below, extent size) {
    node& n = nodes_[into];
    std::copy_backward(n.below.begin() + slot, n.below.begin() + n.count,
                       n.below.begin() + n.count + 1);
    std::copy_backward(n.sizes.begin() + slot, n.sizes.begin() + n.count,
                       n.sizes.begin() + n.count + 1);
    n.below[slot] = below;
    n.sizes[slot] = size;
    ++n.count;
    if (n.height == 0) {
        leaf_of_[below] = into;
    } else {
        adopt(into, slot);
    }
}

// Splits a full node. Gives the new place of `where`.
counted_order::place counted_order::split(place where) {
    std::uint32_t left = where.leaf;
    if (nodes_[left].above == none) {
        std::uint32_t top = make(static_cast<std::uint8_t>(nodes_[left].height + 1U));
        put(top, 0, left, sum(left));
        root_ = top;
    }
    if (nodes_[nodes_[left].above].count == room)
        (void)split({nodes_[left].above, nodes_[left].slot + 1U});
    std::uint32_t right = make(nodes_[left].height);
    node& from = nodes_[left];
    node& to = nodes_[right];
    // What is appended at the very end leaves full nodes behind.
    bool at_end = where.slot == room && left == last_;
    std::uint32_t kept = at_end ? room : room / 2;
    std::copy(from.below.begin() + kept, from.below.end(), to.below.begin());
    std::copy(from.sizes.begin() + kept, from.sizes.end(), to.sizes.begin());
    from.count = static_cast<std::uint8_t>(kept);
    to.count = static_cast<std::uint8_t>(room - kept);
    extent moved = sum(right);
    adopt(right, 0);
    if (from.height == 0) {
        to.previous = left;
        to.next = from.next;
        from.next = right;
        (to.next == none ? last_ : nodes_[to.next].previous) = right;
    }
    nodes_[from.above].sizes[from.slot] += extent{} - moved;
    put(from.above, from.slot + 1U, right, moved);
    return where.slot < kept || (where.slot == kept && !at_end) ? where
                                                                : place{right, where.slot - kept};
}

void counted_order::grow(std::uint32_t from, std::uint32_t slot, extent difference) {
    while (from != none) {
        node& n = nodes_[from];
        n.sizes[slot] += difference;
        slot = n.slot;
        from = n.above;
    }
}

void counted_order::insert(place where, std::uint32_t number, extent size) {
    if (nodes_.empty() && empty()) {
        root_ = first_ = last_ = 0;
        only_ = number;
        only_size_ = size;
        return;
    }
    while (leaf_of_.size() <= number || (nodes_.empty() && leaf_of_.size() <= only_))
        leaf_of_.push_back(none);
    if (nodes_.empty()) put(make(0), 0, only_, only_size_);
    if (empty()) {
        root_ = first_ = last_ = make(0);
        where = {root_, 0};
    } else if (where.leaf == none) {
        where = {last_, nodes_[last_].count};
    }
    if (nodes_[where.leaf].count == room) where = split(where);
    put(where.leaf, where.slot, number, size);
    grow(nodes_[where.leaf].above, nodes_[where.leaf].slot, size);
}

void counted_order::erase(place where) {
    if (nodes_.empty()) return (void)(root_ = first_ = last_ = none);
    const node& leaf = nodes_[where.leaf];
    leaf_of_[leaf.below[where.slot]] = none;
    grow(leaf.above, leaf.slot, extent{} - leaf.sizes[where.slot]);
    take_out(where.leaf, where.slot);
}

void counted_order::take_out(std::uint32_t from, std::uint32_t slot) {
    node& n = nodes_[from];
    std::copy(n.below.begin() + slot + 1, n.below.begin() + n.count, n.below.begin() + slot);
    std::copy(n.sizes.begin() + slot + 1, n.sizes.begin() + n.count, n.sizes.begin() + slot);
    --n.count;
    if (n.height > 0) adopt(from, slot);
    if (n.count > 0) return;
    if (n.height == 0) {
        (n.next == none ? last_ : nodes_[n.next].previous) = n.previous;
        (n.previous == none ? first_ : nodes_[n.previous].next) = n.next;
    }
    n.next = std::exchange(free_, from);
    if (n.above == none) {
        root_ = none;
    } else {
        take_out(n.above, n.slot);
    }
}

std::size_t counted_order::memory_bytes() const {
    return nodes_.heap_bytes() + leaf_of_.heap_bytes();
}

void counted_order::check_invariants() const {
    if (empty() || nodes_.empty()) return;
    std::vector<std::uint32_t> open = {root_};
    std::vector<std::uint32_t> leaves;
    while (!open.empty()) {
        std::uint32_t at = open.back();
        open.pop_back();
        const node& n = nodes_[at];
        WEFT_CHECK(n.count > 0 && n.count <= room);
        if (n.height == 0) leaves.push_back(at);
        for (std::uint32_t i = n.count; i > 0; --i) {
            std::uint32_t below = n.below[i - 1];
            if (n.height == 0) {
                WEFT_CHECK(leaf_of_[below] == at);
                continue;
            }
            WEFT_CHECK(nodes_[below].above == at && nodes_[below].slot == i - 1);
            WEFT_CHECK(nodes_[below].height + 1 == n.height && n.sizes[i - 1] == sum(below));
            open.push_back(below);
        }
    }
    WEFT_CHECK(leaves.front() == first_ && leaves.back() == last_);
    for (std::size_t i = 0; i + 1 < leaves.size(); ++i)
        WEFT_CHECK(nodes_[leaves[i]].next == leaves[i + 1] &&
                   nodes_[leaves[i + 1]].previous == leaves[i]);
}

} // namespace weft
