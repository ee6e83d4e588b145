#pragma once
#include "base/env.hpp"
#include "c_api/replicas.hpp"

#include <functional>
#include <string>

namespace weft::c {

// Puts the events of the replica in `directory` into the queue of weft_log, and says false once that has
// ended. Empty if this process has no such queue.
[[nodiscard]] std::function<bool(const log_event&)> queue_of_log(std::string directory);

// A queue whose events are made when they are taken. After a change under `prefix`, weft_next calls `make`,
// which gives null if there is nothing to tell.
[[nodiscard]] weft_queue* queue_on_touch(replica_call& call, const std::string& prefix,
                                         std::function<const weft_value*()> make);

} // namespace weft::c
