#pragma once
#include "base/check.hpp"
#include "replica/types/memory_budget.hpp"

#include <utility>

namespace weft {

// What one area has counted in the memory_budget of its member.
class memory_share {
public:
    [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
    // `reserved_bytes` are the part of `all_bytes` that is not allocated yet.
    void count(memory_budget& in, std::uint64_t all_bytes, std::uint64_t reserved_bytes) {
        WEFT_CHECK(reserved_bytes <= all_bytes);
        if (reserved_bytes != reserved_bytes_)
            in.count_reserved(std::exchange(reserved_bytes_, reserved_bytes), reserved_bytes);
        if (all_bytes != bytes_) in.count(std::exchange(bytes_, all_bytes), all_bytes);
    }

private:
    std::uint64_t bytes_ = 0;
    std::uint64_t reserved_bytes_ = 0;
};

} // namespace weft
