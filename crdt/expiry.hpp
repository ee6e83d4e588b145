#pragma once
#include "crdt/dot_store.hpp"

#include <algorithm>
#include <cstdint>

namespace weft {

// The moment of an object that does not expire.
inline constexpr std::int64_t never_ms = INT64_MAX;

// When the objects of one key expire, in Unix milliseconds. Of concurrent moments the latest wins, so
// `never_ms` wins over all others. The store lies beside the key's objects, and readers do not see it as an
// object.
//
//   state   dot -> moment, one dot per concurrent write
//   cost    O(k), k concurrent writes
class expiry_store : public dot_fun<std::int64_t> {
public:
    [[nodiscard]] std::int64_t moment_ms() const {
        std::int64_t out = empty() ? never_ms : 1;
        for (const entry& e : *this) out = std::max(out, e.payload);
        return out;
    }
    [[nodiscard]] static bool live() { return false; }
    [[nodiscard]] static expiry_store decode_from(byte_reader& in) {
        return {dot_fun::decode_from(in)};
    }
};

} // namespace weft
