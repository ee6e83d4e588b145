#pragma once
#include "resolve/resolver.hpp"

#include <vector>

namespace weft {

// For the tests of an application: asks a strategy about these siblings in every order. Replicas order
// siblings by replica id, which nobody chooses, so a result that depends on the order is arbitrary. The
// first order is asked twice, which finds a function that keeps state. The siblings' dots are ignored.
//
//   errors  invalid_argument: two orders and their different results, or fewer than two siblings.
//           over_limit: more than limits::checked_siblings_max. The error of the strategy, if it fails
[[nodiscard]] result<void> check_resolver(const strategy& checked,
                                          const std::vector<sibling>& siblings);

} // namespace weft
