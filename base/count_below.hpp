#pragma once
#include <cstddef>
#include <cstdint>
#include <utility>

namespace weft {

// How many of the sorted `numbers` are less than `limit`. The search has no branch that depends on the
// numbers: the processor could only guess such a branch, and a wrong guess costs more than the rest of the
// search.
[[nodiscard, gnu::always_inline]] inline std::size_t
count_below(const std::uint64_t* numbers, std::size_t count, std::uint64_t limit) {
    const std::uint64_t* from = numbers;
    while (count > 1) {
        std::size_t half = count / 2;
        // By a mask: GCC makes a branch of a conditional expression here.
        from += half & (0 - static_cast<std::size_t>(from[half - 1] < limit));
        count -= half;
    }
    return static_cast<std::size_t>(from - numbers) + (count == 1 && *from < limit ? 1 : 0);
}

// The same, and how many are equal to `limit`.
[[nodiscard, gnu::always_inline]] inline std::pair<std::size_t, std::size_t>
count_below_and_same(const std::uint64_t* numbers, std::size_t count, std::uint64_t limit) {
    std::size_t below = count_below(numbers, count, limit);
    if (below == count || numbers[below] != limit) return {below, 0};
    return {below, limit == UINT64_MAX ? count - below
                                       : count_below(numbers + below, count - below, limit + 1)};
}

} // namespace weft
