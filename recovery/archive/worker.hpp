#pragma once
#include "base/env.hpp"
#include "base/worker.hpp" // IWYU pragma: export

#include <memory>

namespace weft {

// With a thread of its own.
[[nodiscard]] std::unique_ptr<worker> make_thread_worker(loop& answers);

} // namespace weft
