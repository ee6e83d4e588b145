#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>

namespace weft {

// How a job of the primary is supervised: docs/failover.md.
struct job_options {
    std::string name = "unnamed"; // in events, health and metrics
    // The job promises that all it writes to refuses an old fencing token. So it may run beside the job of an
    // earlier primary, and starts without waiting for that to end.
    bool fenced = false;
    // A job that throws is started again after this time, which doubles with each failure up to a minute.
    std::int64_t restart_ms = 1'000;
};

// How replica::once runs its job.
struct once_options {
    bool fenced = false;              // as in job_options
    bool at_most_once = false;        // a job that was interrupted is not begun again
    std::int64_t wait_ms = 3'600'000; // for some primary to begin the job
    // Called in the job's thread before the job, if an earlier try was interrupted. May be empty.
    std::function<void()> on_again = {};
};

// How the job of replica::once has ended.
struct once_outcome {
    std::string member;        // the primary that ran it
    bool is_this_call = false; // this call ran it
    std::int32_t status = 0;   // 1 if it threw; of `weft primary run`, the program's exit status
};

// A job that runs only while this replica is the primary, and only once no job of an earlier primary can
// still run.
struct primary_job {
    std::function<void(std::uint64_t fencing_token)> start;
    // The job must end within that time: primary_settings::stop_ms, or the time that an operator gave.
    std::function<void(std::int64_t within_ms)> stop;
    // The job may go on for `ms` without another call. Called several times within that span. May be empty.
    std::function<void(std::int64_t ms)> renew = {};
};

// A job of replica::while_primary. The destructor asks the job to stop, and waits until it has; the job then
// never runs again. Do not destroy it on the loop's thread, nor from the job.
class primary_task {
public:
    primary_task(primary_task&&) noexcept;
    primary_task& operator=(primary_task&&) noexcept;
    ~primary_task();

    // The job. It must return soon after `stop` is requested. If it returns earlier, it is finished until
    // this replica becomes the primary again.
    using function = std::function<void(std::uint64_t fencing_token, std::stop_token stop)>;

private:
    friend class replica;
    struct state;
    explicit primary_task(std::shared_ptr<state> owned);
    void end();
    std::shared_ptr<state> state_;
};

} // namespace weft
