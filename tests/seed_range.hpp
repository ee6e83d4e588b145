#pragma once
#include "tests/sanitized.hpp"

#include <cstdint>

namespace weft::tests {

// The seeds below `all` that a long test takes in this run. In parts that is a fifth, and another one with
// another tests/seed.
struct seed_range {
    explicit seed_range(std::uint64_t all)
        : size(in_parts ? all / 5 : all), first(this_turn() % (all / size) * size),
          end(first + size) {}

    std::uint64_t size;
    std::uint64_t first;
    std::uint64_t end;
};

} // namespace weft::tests
