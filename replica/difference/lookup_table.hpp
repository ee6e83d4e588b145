#pragma once
#include "base/codec.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace weft {

// An invertible Bloom lookup table. One side adds its hashes, and the other subtracts its own. What both have
// cancels out, so the table needs only about two cells for each hash that one side lacks.
class lookup_table {
public:
    // Within the bounds of difference/limits.hpp.
    explicit lookup_table(std::size_t cells);

    void add(std::uint64_t hash) { change(hash, 1); }
    void subtract(std::uint64_t hash) { change(hash, UINT32_MAX); }

    struct content {
        std::vector<std::uint64_t> added; // sorted, like the next
        std::vector<std::uint64_t> subtracted;
    };
    // Nothing if the table is too full.
    [[nodiscard]] std::optional<content> list() const;
    // About how many hashes it holds, however full it is.
    [[nodiscard]] double estimate() const;
    [[nodiscard]] std::size_t cells() const { return cells_.size(); }

    static constexpr std::size_t cell_bytes = 16; // about, when encoded
    void encode_to(byte_writer& out) const;
    // Reads a table of this size.
    void decode_from(byte_reader& in);

private:
    static constexpr std::size_t rows = 4; // a hash lies in one cell of each
    struct cell {
        std::uint64_t hashes = 0; // by exclusive or, like the next
        std::uint32_t checks = 0;
        std::uint32_t count = 0; // wraps around
        bool operator==(const cell&) const = default;
    };
    [[nodiscard]] std::size_t place_of(std::uint64_t hash, std::size_t row) const;
    void change(std::uint64_t hash, std::uint32_t by);

    std::vector<cell> cells_;
};

} // namespace weft
