#pragma once
#include "base/check.hpp"
#include "base/frame.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

namespace weft {

// A CRC-32C of each block of a growing file. A record of a volume may have megabytes; with these, a small
// read is checked without the rest of its record.
struct block_checksums {
    static constexpr std::size_t block_bytes = 4096;

    std::vector<std::uint32_t> sums; // the last block may be short
    std::uint64_t size = 0;

    void append(byte_view data) {
        while (!data.empty()) {
            const auto used = static_cast<std::size_t>(size % block_bytes);
            const byte_view part = data.first(std::min(data.size(), block_bytes - used));
            if (used == 0) sums.push_back(0);
            sums.back() = crc32c(part, sums.back());
            size += part.size();
            data = data.subspan(part.size());
        }
    }
    // Where the block of that byte begins, and where it ends.
    [[nodiscard]] static std::uint64_t begin_of(std::uint64_t offset) {
        return offset - offset % block_bytes;
    }
    [[nodiscard]] std::uint64_t end_of(std::uint64_t offset) const {
        return std::min(size, begin_of(offset) + block_bytes);
    }
    // The offset of the first wrong or short block from `first` to `end`. `data` was read from there.
    [[nodiscard]] std::optional<std::uint64_t> find_damage(std::uint64_t first, std::uint64_t end,
                                                           byte_view data) const {
        WEFT_CHECK(first % block_bytes == 0 && end <= size);
        for (; first < end; first += block_bytes) {
            const auto length = static_cast<std::size_t>(end_of(first) - first);
            if (data.size() < length || crc32c(data.first(length)) !=
                                            sums.at(static_cast<std::size_t>(first / block_bytes)))
                return first;
            data = data.subspan(length);
        }
        return std::nullopt;
    }
};

} // namespace weft
