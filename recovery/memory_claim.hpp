#pragma once
#include "base/result.hpp"

#include <cstdint>
#include <memory>
#include <string_view>

namespace weft {

// While it lives, other claims of this process cannot count on the same spare memory.
using memory_claim = std::shared_ptr<const void>;

// For work that takes much memory outside of every budget, because an allocation that fails may end the
// process. A small claim is always granted. over_budget begins with `what`. From any thread.
[[nodiscard]] result<memory_claim> claim_memory(std::uint64_t size_bytes, std::string_view what);

} // namespace weft
