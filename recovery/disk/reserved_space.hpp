#pragma once
#include "base/env.hpp"

#include <cstdint>
#include <span>

namespace weft {

// Whether these last bytes of a log's file are reserved space, in which nothing was written. They are not
// zeros: zeros are what a torn or damaged write leaves, and must be cut as such.
[[nodiscard]] bool is_reserved_space(byte_view tail);

// Writes at the end of a log's file. A sync is quicker if the file keeps its size, because the file system
// has nothing of its own to record. So while the writes are small, the file is kept longer than its content.
class reserved_space {
public:
    // It reserves at most a fourth of `segment_bytes` at once. With 0 it only appends.
    explicit reserved_space(std::uint64_t segment_bytes);

    // Writes `parts` behind the `end` bytes of content. After an error the caller must call `cut`.
    [[nodiscard]] result<void> write(file& to, std::uint64_t end, std::span<const byte_view> parts);
    // Cuts the file to its content.
    [[nodiscard]] result<void> cut(file& of, std::uint64_t end);
    // The same, only if space is reserved. Call it before the log goes on in another file, and at its close.
    [[nodiscard]] result<void> give_back(file& of, std::uint64_t end) {
        return left_bytes_ == 0 ? result<void>() : cut(of, end);
    }
    // The log goes on in another file, and the last one is gone.
    void forget() { left_bytes_ = 0; }

private:
    std::uint64_t step_bytes_;
    std::uint64_t left_bytes_ = 0;
    std::uint64_t small_writes_ = 0; // in a row
    bytes joined_;
};

} // namespace weft
