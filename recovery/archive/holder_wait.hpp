#pragma once
#include "replica/member/engine_port.hpp"

#include <functional>
#include <memory>
#include <set>

namespace weft {

// Waits until the other holders of an area, and the devices among `writers` that may still write there, have
// the operation `own`, and until all that they had by then is here. `done` is called on the loop, unless the
// area closes. After some seconds it gets `unreachable`, with the names of the rest.
void wait_for_holders(const std::shared_ptr<engine_port>& area, const std::set<replica_id>& writers,
                      dot own, std::function<void(const result<void>&)> done);

} // namespace weft
