#pragma once
#include "resolve/resolver.hpp"

namespace weft {

// The same function, which remembers its newest decisions, but no failure. Each read of a register asks its
// resolver again, and a call into another language is slow. It takes about 2 * `generation_bytes`.
[[nodiscard]] resolve_function with_decision_cache(resolve_function ask,
                                                   std::size_t generation_bytes = 4U << 20U);

} // namespace weft
