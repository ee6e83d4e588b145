#pragma once
#include "replica/types/primary_task.hpp"

#include <cstddef>
#include <cstdint>
#include <map>

namespace weft {

// The primary jobs of a replica, and whether they may run. A job's callbacks must not call this object. Loop
// thread only.
class primary_jobs {
public:
    using job_id = std::uint64_t;

    job_id add(primary_job what);
    void ended(job_id which);  // the job stopped; it starts again when the role comes back
    void remove(job_id which); // the job has ended, and never starts again

    void allow(std::uint64_t token);
    void forbid(std::int64_t within_ms);
    void renew(std::int64_t ms);
    [[nodiscard]] bool allowed() const { return token_ != 0; }
    [[nodiscard]] std::size_t running() const;

private:
    struct entry {
        primary_job what;
        bool runs = false;
        bool stop_requested = false;
    };
    void start(entry& one) const;

    std::map<job_id, entry> jobs_;
    job_id next_ = 1;
    std::uint64_t token_ = 0; // 0: no job may run
};

} // namespace weft
