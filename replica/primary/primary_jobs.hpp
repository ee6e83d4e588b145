#pragma once
#include "base/env.hpp"
#include "replica/primary/election_events.hpp"
#include "replica/types/primary_status.hpp"
#include "replica/types/primary_task.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace weft {

// Supervises the primary jobs of a replica: it starts and stops them, starts one again after a failure, and
// notices one that does not stop. A job's callbacks must not call this object. Loop thread only.
class primary_jobs {
public:
    using job_id = std::uint64_t;

    primary_jobs(time_source& time, event_sink& events) : time_(time), events_(events) {}

    // `has_thread`: only a restart of the process can end it against its will.
    job_id add(primary_job what, job_options how = {}, bool has_thread = false);
    [[nodiscard]] job_id next_id() const { return next_; } // what `add` will give
    void ended(job_id which); // the job stopped; it starts again when the role comes back
    void failed(job_id which, const std::string& why); // the job has thrown
    void remove(job_id which);                         // the job has ended, and never starts again

    void allow(std::uint64_t token, jobs_allowed which);
    void forbid(std::int64_t within_ms);
    void renew(std::int64_t ms);
    // Does what is due at `deadline`.
    void tick();
    [[nodiscard]] instant deadline() const;

    [[nodiscard]] jobs_allowed allowed() const { return allowed_; }
    [[nodiscard]] std::size_t running() const;
    [[nodiscard]] std::vector<job_status> status() const;
    // Unfit while a job fails again and again.
    [[nodiscard]] own_fitness verdict() const;

private:
    struct entry {
        primary_job what;
        job_options how;
        bool has_thread = false;
        bool runs = false;
        bool stop_requested = false;
        bool has_overrun = false;
        std::uint32_t failures = 0;
        std::string failure = {};
        instant restart_at = instant::never();
        instant stop_by = instant::never();
        instant forgiven_at = instant::never(); // its failures
    };
    [[nodiscard]] bool may_run(const entry& one) const;
    void start(entry& one);

    time_source& time_;
    event_sink& events_;
    std::map<job_id, entry> jobs_;
    job_id next_ = 1;
    std::uint64_t token_ = 0;
    jobs_allowed allowed_ = jobs_allowed::none;
};

} // namespace weft
