#pragma once
#include <functional>

namespace weft {

// Runs blocking jobs, such as calls of an object store, outside of the loop, one after the other.
class worker {
public:
    // Drops the waiting jobs, and calls no `done` any more. The job in progress runs to its end.
    virtual ~worker() = default;
    // Calls `job` somewhere else, then `done` on the loop. Loop thread only.
    virtual void run(std::function<void()> job, std::function<void()> done) = 0;
};

} // namespace weft
