#pragma once
#include "base/result.hpp"
#include "crdt/yjs/item.hpp"

#include <map>
#include <vector>

namespace weft::yjs {

// By client: the clock up to which somebody has all its units.
using state_vector = std::map<std::uint64_t, std::uint64_t>;
[[nodiscard]] result<state_vector> parse_vector(byte_view data);

// What the option `gc` of a Y.Doc chooses.
enum class deleted_content : std::uint8_t { drop, keep };

// A Yjs update or a whole document: items by client and clock, and the deleted ranges. Both may have gaps. It
// never orders the items; crdt/yjs/tree.hpp does that.
class store {
public:
    using item_row = std::map<std::uint64_t, item>;           // by clock; none overlap
    using range_row = std::map<std::uint64_t, std::uint64_t>; // from, to; none touch

    // invalid_argument, with the place.
    [[nodiscard]] static result<store> parse(byte_view update);
    // How many items a store can come to have for this update. It takes no memory for them.
    [[nodiscard]] static std::size_t items_at_most(byte_view update);

    [[nodiscard]] bool empty() const { return items_.empty() && deleted_.empty(); }
    [[nodiscard]] bool has_items() const { return !items_.empty(); }
    [[nodiscard]] bool has_deletions() const { return !deleted_.empty(); }
    // Whether an item builds on one that is missing. Yjs shows neither it, nor later ones of its client.
    [[nodiscard]] bool has_gaps() const;
    // The part of `other` that this store lacks.
    [[nodiscard]] store news_in(store other) const;
    // Of two contents under one id, the first stays. Content replaces what is left of a deleted item.
    void add(store other);
    // Adds only which clocks `other` has, in little memory. The result is for `news_in` and `encode_vector`.
    void add_outline(const store& other);
    // Joins items that continue each other. With `drop` it collects garbage as Yjs does: a deleted item keeps
    // only its place, and one inside a deleted map, array or element only its clocks.
    void compact(deleted_content how);

    // It ends at each client's first gap.
    [[nodiscard]] bytes encode_vector() const;
    // An update with all deletions, and the items that `has` does not cover.
    [[nodiscard]] bytes encode(const state_vector& has = {}) const;
    // The same in several updates of about `piece_bytes`, which take effect together with the last one.
    [[nodiscard]] std::vector<bytes> encode_pieces(const state_vector& has,
                                                   std::size_t piece_bytes) const;
    [[nodiscard]] const std::map<std::uint64_t, item_row>& items() const { return items_; }

private:
    void add_items(std::uint64_t client, const item& whole, const store& unless_in);
    void make_way_for(std::uint64_t client, const item& fuller);
    void collect_children();
    void add_deletions(const store& other);
    void add_range(std::uint64_t client, std::uint64_t from, std::uint64_t to);

    // No row is empty.
    std::map<std::uint64_t, item_row> items_;
    std::map<std::uint64_t, range_row> deleted_;
};

} // namespace weft::yjs
