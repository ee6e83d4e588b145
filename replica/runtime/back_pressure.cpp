#include "replica/runtime/back_pressure.hpp"

#include "base/before_wait.hpp"
#include "base/limits.hpp"

namespace weft {

result<void> back_pressure::wait_for_room(loop& run) {
    if (has_room(limits::unlogged_bytes_max)) return {};
    if (run.in_loop_thread()) {
        if (run.can_run_for_caller())
            run.run_for_caller([this] { return has_room(limits::unlogged_bytes_max); });
        if (has_room(limits::unlogged_on_loop_bytes_max)) return {};
        return fail(errc::over_budget,
                    "callbacks on the event loop have filled the buffer of unlogged writes; return "
                    "from them, and go on in a later callback");
    }
    announce_wait();
    mutex_lock hold(mutex_);
    ++waiting_;
    while (!has_room(limits::unlogged_bytes_max)) hold.wait(room_);
    --waiting_;
    return {};
}

void back_pressure::wake_writers() {
    if (waiting_ == 0) return;
    mutex_lock hold(mutex_); // a writer that saw no room is waiting by now
    room_.notify_all();
}

} // namespace weft
