#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>

namespace weft {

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

    // The job. It must return soon after `stop` is requested.
    using function = std::function<void(std::uint64_t fencing_token, std::stop_token stop)>;

private:
    friend class replica;
    struct state;
    explicit primary_task(std::shared_ptr<state> owned);
    void end();
    std::shared_ptr<state> state_;
};

} // namespace weft
