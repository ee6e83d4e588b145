#pragma once
#include "replica/types/cache_status.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace weft {

// Counts the keys of one state that the hand has passed as unpackable, for the status.
class staying_keys {
public:
    // A key's staying size changes. 0: it does not count.
    void count(std::string_view key, stay_reason why, std::uint64_t before_bytes,
               std::uint64_t after_bytes);
    // After one of the largest keys has gone, a smaller one takes its place only when it is judged again.
    [[nodiscard]] const unpackable_memory& all() const { return all_; }

private:
    unpackable_memory all_;
};

} // namespace weft
