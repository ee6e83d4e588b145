#include "replica/primary/primary_jobs.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::int64_t restart_ms_max = 60'000;
constexpr std::int64_t stop_ms_min = 1'000; // before a job counts as overrunning
constexpr std::uint32_t failures_of_unfit = 3;
// A job's failures are forgotten once it has run for so long.
constexpr std::int64_t job_proven_ms = 60'000;
// They are also forgotten once it has not run for so long. Until then its member does not get the role back.
constexpr std::int64_t job_forgiven_ms = 600'000;

} // namespace

bool primary_jobs::may_run(const entry& one) const {
    return allowed_ == jobs_allowed::all || (allowed_ == jobs_allowed::fenced && one.how.fenced);
}

void primary_jobs::start(entry& one) {
    one.runs = true;
    one.stop_requested = false;
    one.restart_at = instant::never();
    if (one.failures > 0) one.forgiven_at = time_.now().after_ms(job_proven_ms);
    one.what.start(token_);
}

primary_jobs::job_id primary_jobs::add(primary_job what, job_options how, bool has_thread) {
    job_id id = next_++;
    entry& fresh =
        jobs_.emplace(id, entry{std::move(what), std::move(how), has_thread}).first->second;
    if (may_run(fresh)) start(fresh);
    return id;
}

// A job that stopped on request starts again with this replica's next term as the primary. That term may
// have begun already.
void primary_jobs::ended(job_id which) {
    auto found = jobs_.find(which);
    if (found == jobs_.end() || !std::exchange(found->second.runs, false)) return;
    entry& one = found->second;
    one.stop_by = instant::never();
    one.has_overrun = false;
    if (may_run(one) && one.stop_requested) start(one);
}

void primary_jobs::failed(job_id which, const std::string& why) {
    auto found = jobs_.find(which);
    if (found == jobs_.end() || !found->second.runs) return;
    entry& one = found->second;
    std::string text = "the job '" + one.how.name + "' threw an exception: " + why;
    if (!one.stop_requested) {
        constexpr std::uint32_t doublings_max = 16;
        const std::int64_t first_ms = std::max<std::int64_t>(one.how.restart_ms, 1);
        const std::int64_t pause_ms =
            std::max(first_ms, std::min(std::min(first_ms, restart_ms_max)
                                            << std::min(one.failures, doublings_max),
                                        restart_ms_max));
        ++one.failures;
        one.failure = why;
        one.restart_at = time_.now().after_ms(pause_ms);
        one.forgiven_at = time_.now().after_ms(job_forgiven_ms);
        text += ". It is started again in " + std::to_string(pause_ms) + " ms";
    }
    events_.on({severity::error, "callback.threw", std::move(text)});
    ended(which);
}

void primary_jobs::remove(job_id which) { jobs_.erase(which); }

void primary_jobs::allow(std::uint64_t token, jobs_allowed which) {
    if (token_ != token) forbid(0);
    token_ = token;
    const jobs_allowed before = std::exchange(allowed_, which);
    for (auto& [id, one] : jobs_) {
        const bool was_allowed =
            before == jobs_allowed::all || (before == jobs_allowed::fenced && one.how.fenced);
        if (!one.runs && !was_allowed && may_run(one)) start(one);
    }
}

void primary_jobs::forbid(std::int64_t within_ms) {
    if (std::exchange(allowed_, jobs_allowed::none) == jobs_allowed::none) return;
    for (auto& [id, one] : jobs_) {
        one.restart_at = instant::never();
        if (one.failures > 0) one.forgiven_at = time_.now().after_ms(job_forgiven_ms);
        if (!one.runs || std::exchange(one.stop_requested, true)) continue;
        one.stop_by = time_.now().after_ms(std::max(within_ms, stop_ms_min));
        one.what.stop(within_ms);
    }
}

void primary_jobs::renew(std::int64_t ms) {
    for (auto& [id, one] : jobs_) {
        if (one.runs && one.what.renew) one.what.renew(ms);
    }
}

void primary_jobs::tick() {
    const instant now = time_.now();
    for (auto& [id, one] : jobs_) {
        if (now >= one.forgiven_at) {
            one.failures = 0;
            one.failure.clear();
            one.forgiven_at = instant::never();
        }
        if (now >= one.restart_at) start(one);
        if (now < one.stop_by) continue;
        one.stop_by = instant::never();
        one.has_overrun = true;
        events_.on({severity::error, "job.overran",
                    "the job '" + one.how.name +
                        "' has not ended in its time to stop, so it may run beside "
                        "that of the next primary. Let it check its stop token more often, or "
                        "raise the time: "
                        "'weft primary set --stop SECONDS'"});
    }
}

instant primary_jobs::deadline() const {
    instant out = instant::never();
    for (const auto& [id, one] : jobs_)
        out = std::min({out, one.restart_at, one.stop_by, one.forgiven_at});
    return out;
}

std::size_t primary_jobs::running() const {
    return static_cast<std::size_t>(
        std::count_if(jobs_.begin(), jobs_.end(), [](const auto& e) { return e.second.runs; }));
}

std::vector<job_status> primary_jobs::status() const {
    std::vector<job_status> out;
    for (const auto& [id, one] : jobs_) {
        auto at = std::ranges::lower_bound(out, one.how.name, {}, &job_status::name);
        if (at == out.end() || at->name != one.how.name)
            at = out.insert(at, {.name = one.how.name, .is_fenced = true});
        at->is_running = at->is_running || one.runs;
        at->is_fenced = at->is_fenced && one.how.fenced;
        at->is_stuck = at->is_stuck || (one.has_overrun && one.has_thread);
        if (one.failures <= at->failures) continue;
        at->failures = one.failures;
        at->failure = one.failure;
    }
    return out;
}

own_fitness primary_jobs::verdict() const {
    own_fitness out;
    for (const auto& [id, one] : jobs_) {
        if (one.failures < failures_of_unfit) continue;
        // A try that is running may succeed, and an operator may have mended the cause meanwhile.
        if (one.restart_at != instant::never())
            return {fitness::unfit, "its job '" + one.how.name + "' fails: " + one.failure};
        out.level = fitness::doubtful;
    }
    return out;
}

} // namespace weft
