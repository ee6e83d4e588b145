#pragma once
#include "base/env.hpp"
#include "resolve/rules.hpp"

namespace weft {

// Wraps the rules so that each strategy and each check is timed, because a slow one holds up the loop or a
// reader. The core cannot do this, since it reads no clock. A call that takes limits::strategy_ms_slow is
// reported as `conflict.slow_strategy`, also if it throws. Each name is reported at most once in
// limits::strategy_slow_report_ms.
//
//   threads  any; reports are posted to the loop
//   lifetime the environment outlives the result, and its copies
[[nodiscard]] rules watched(const rules& all, env& environment);
[[nodiscard]] strategy watched(const strategy& one, env& environment);

} // namespace weft
