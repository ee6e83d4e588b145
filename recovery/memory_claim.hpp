#pragma once
#include "base/result.hpp"

#include <cstdint>
#include <memory>
#include <string_view>

namespace weft {

// While it lives, other claims cannot count on the same spare memory. It stays in its thread.
using memory_claim = std::shared_ptr<const void>;

// For work that takes much memory outside of every budget, because an allocation that fails may end the
// process. A small claim is always granted. Errors begin with `what`.
//
//   over_budget   it does not fit now, while other threads have claims
//   over_limit    it does not fit
[[nodiscard]] result<memory_claim> claim_memory(std::uint64_t size_bytes, std::string_view what);

} // namespace weft
