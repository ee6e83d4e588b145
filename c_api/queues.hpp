#pragma once
#include "base/env.hpp"

#include <functional>
#include <string>

namespace weft::c {

// Puts the events of the replica in `directory` into the queue of weft_log, and says false once that has
// ended. Empty if this process has no such queue.
[[nodiscard]] std::function<bool(const log_event&)> queue_of_log(std::string directory);

} // namespace weft::c
