#include "replica/primary/primary_jobs.hpp"

#include <algorithm>
#include <utility>

namespace weft {

void primary_jobs::start(entry& one) const {
    one.runs = true;
    one.stop_requested = false;
    one.what.start(token_);
}

primary_jobs::job_id primary_jobs::add(primary_job what) {
    job_id id = next_++;
    entry& fresh = jobs_.emplace(id, entry{std::move(what)}).first->second;
    if (allowed()) start(fresh);
    return id;
}

// A job that stopped on request starts again with this replica's next term as the primary. That term may
// have begun already.
void primary_jobs::ended(job_id which) {
    auto found = jobs_.find(which);
    if (found == jobs_.end() || !std::exchange(found->second.runs, false)) return;
    if (allowed() && found->second.stop_requested) start(found->second);
}

void primary_jobs::remove(job_id which) { jobs_.erase(which); }

void primary_jobs::allow(std::uint64_t token) {
    if (token_ == token) return;
    forbid(0);
    token_ = token;
    for (auto& [id, one] : jobs_) {
        if (!one.runs) start(one);
    }
}

void primary_jobs::forbid(std::int64_t within_ms) {
    if (std::exchange(token_, 0) == 0) return;
    for (auto& [id, one] : jobs_) {
        if (one.runs && !std::exchange(one.stop_requested, true)) one.what.stop(within_ms);
    }
}

void primary_jobs::renew(std::int64_t ms) {
    for (auto& [id, one] : jobs_) {
        if (one.runs && one.what.renew) one.what.renew(ms);
    }
}

std::size_t primary_jobs::running() const {
    return static_cast<std::size_t>(
        std::count_if(jobs_.begin(), jobs_.end(), [](const auto& e) { return e.second.runs; }));
}

} // namespace weft
