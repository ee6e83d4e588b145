#pragma once
#include "include/weft/weft.h"
#include "resolve/resolver.hpp"

#include <vector>

namespace weft::c {

// The resolvers of weft_open_with_resolvers.
[[nodiscard]] std::vector<strategy> strategies_of(const weft_resolver* all, std::size_t count);
// Whether this thread is inside a resolver's function.
[[nodiscard]] bool is_in_resolver();

} // namespace weft::c
