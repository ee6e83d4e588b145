#pragma once
#include "crdt/register.hpp"
#include "crdt/tree/child_position.hpp"
#include "crdt/value.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// Where a node of a tree of records stands: docs/internals/formats.md. A node's *id* is its key without the
// tree's prefix.
namespace weft {

// The field of a record that holds its places.
inline constexpr std::string_view place_field = "_place";

// The two parents that are no nodes. Ids are UTF-8, which lacks these bytes.
inline constexpr std::string_view tree_top = "\xFE";
inline constexpr std::string_view tree_trash = "\xFF";

inline constexpr std::size_t places_max = 3; // the newest place, and two former ones
inline constexpr std::int64_t place_rank_max = std::int64_t{1} << 50U;

// A node without a place has this default.
struct node_place {
    std::string parent{tree_top}; // an id, tree_top or tree_trash
    child_position position{0};
    std::int64_t rank = 0; // of the moves that form a cycle, the one with the highest rank yields

    // Whether a node stands at the same spot in both.
    [[nodiscard]] bool is_same_spot(const node_place& other) const {
        return parent == other.parent && position == other.position;
    }
    bool operator==(const node_place&) const = default;
};

// The content of place_field: a string. `places` are at most places_max, the newest first. A quiet write
// is one that settles or renumbers a node: its text ends with a blank.
[[nodiscard]] value encode_places(std::span<const node_place> places, bool is_quiet = false);
// Reads a string or a JSON array. Anything malformed has no places.
[[nodiscard]] std::vector<node_place> decode_places(const value& stored);
// Whether a quiet write has stored these places.
[[nodiscard]] bool is_quiet_place(const value& stored);
// Of the concurrent writes of place_field, the one that counts without a conflict rule. It is the last one,
// except that a quiet write gives way to a higher rank, and to a person's write of the same rank.
[[nodiscard]] const register_store<value>::entry*
standing_place(const register_store<value>& writes);

} // namespace weft
