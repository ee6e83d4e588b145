#pragma once
#include "base/ids.hpp"

#include <compare>
#include <cstdint>

namespace weft {

// Who wrote an item of a text or list. 53 bits, so that JavaScript can hold the number exactly.
enum class author_id : std::uint64_t {};
// The greatest author: 2^53 - 1.
inline constexpr std::uint64_t author_id_max = (std::uint64_t{1} << 53U) - 1;

// The author under which a replica writes: the low 53 bits of its id.
[[nodiscard]] constexpr author_id author_of(replica_id replica) {
    return author_id{static_cast<std::uint64_t>(replica) & author_id_max};
}

// The name of one item of a text or list. The clock is the number of items that the author wrote into the
// same text or list before.
struct item_id {
    author_id author{};
    std::uint64_t clock = 0;

    auto operator<=>(const item_id&) const = default;
};
// Stands for the beginning or the end, where there is no item.
inline constexpr item_id no_item{author_id{UINT64_MAX}, 0};

// Items of one author: clocks [first, end).
struct item_range {
    author_id author{};
    std::uint64_t first = 0;
    std::uint64_t end = 0;

    auto operator<=>(const item_range&) const = default;
};

} // namespace weft
