#pragma once
#include "recovery/archive/revert.hpp"
#include "replica/member/engine_port.hpp"

#include <set>

namespace weft {

// invalid_argument unless the request says which keys go back, and to where.
[[nodiscard]] result<void> check_request(const revert_request& r);

// Selects the keys of a request. If it undoes one change, `change` is that one.
[[nodiscard]] key_filter keys_to_revert(const revert_request& r,
                                        const std::shared_ptr<const named_change>& change);
// An error if the request names changes that this state cannot tell.
[[nodiscard]] result<void> check_named_changes(const revert_request& r, const locked_state& locked);

// Each of those keys, and those of rules and copies, begins with one of these.
[[nodiscard]] std::set<std::string, std::less<>>
prefixes_to_read(const revert_request& r, const std::shared_ptr<const named_change>& change);

} // namespace weft
