#pragma once
#include "base/result.hpp"

namespace weft {

// Thrown when packed keys cannot be read from the disk. The replica has stopped by then. Calls that return a
// `result` give this error instead; loops over a frozen state cannot. A `loop` or `worker` of your own must
// catch it from its tasks, and go on with the next task.
class unreadable_block : public tl::bad_expected_access<weft::error> {
public:
    using bad_expected_access::bad_expected_access;

    // Ends the text of each such error.
    static constexpr std::string_view remedy =
        ". Start the replica again: it rebuilds its blocks from the snapshot and the log";
};

// Runs a task that belongs to a replica. False if an unreadable block has ended it.
template <class Task>
bool run_replica_task(Task&& task) {
    try {
        std::forward<Task>(task)();
        return true;
    } catch (const unreadable_block&) {
        return false;
    }
}

} // namespace weft
