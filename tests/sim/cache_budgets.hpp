#pragma once
#include "base/random.hpp"

#include <cstdlib>
#include <optional>
#include <string>

namespace weft::sim {

// WEFT_CACHE_BYTES gives the replicas of tests that budget, so that any test can run on packed keys.
inline std::optional<std::uint64_t> given_cache_bytes() {
    const char* given = std::getenv("WEFT_CACHE_BYTES");
    return given == nullptr ? std::nullopt : std::optional<std::uint64_t>(std::stoull(given));
}

// Without WEFT_CACHE_BYTES, the hosts of about every third seed get in turn zero, 4 KiB, and no budget.
inline std::optional<std::uint64_t> drawn_cache_bytes(std::uint64_t seed, std::size_t host) {
    random_generator dice(~seed);
    const std::uint64_t turn = (dice.below(3) + host) % 3;
    return given_cache_bytes() || dice.below(3) > 0 || turn == 2 ? given_cache_bytes()
                                                                 : turn * 4'096;
}

} // namespace weft::sim
