#pragma once
#include "base/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// Orders a node among the children of its parent. Positions compare number by number, and a shorter one comes
// before its continuations.
using child_position = std::vector<std::int64_t>;

// Of the text that a writer makes, beside what it needs to come between two records without places.
inline constexpr std::size_t position_bytes_max = 256;
inline constexpr std::size_t read_position_bytes_max = 8'192; // a longer text is malformed

// Numbers in base 36, with dots between them: "0.3f9k2.-10".
[[nodiscard]] std::string child_position_text(const child_position& position);
// Nothing if the text is malformed.
[[nodiscard]] std::optional<child_position> parse_child_position(std::string_view text);

// One child of a parent.
struct child_node {
    std::string id;
    child_position position;

    // What siblings are ordered by: the position, a zero, and the bytes of the id. So there is room between
    // two siblings with one position, such as records that have never been moved.
    [[nodiscard]] child_position sort_key() const;
};

// The neighbours of a new position. Null stands for the end of the list.
struct child_gap {
    const child_node* left = nullptr;
    const child_node* right = nullptr;
};

// A position in the gap. It ends with a tag of the writer and a number. A writer continues its own series, so
// that the series of two writers do not interleave. Nothing if the position would be too long.
[[nodiscard]] std::optional<child_position> position_between(child_gap gap, replica_id writer);
// `count` ascending positions in the gap, with room between them. None if they would not be short.
[[nodiscard]] std::vector<child_position> positions_between(child_gap gap, replica_id writer,
                                                            std::size_t count);

} // namespace weft
