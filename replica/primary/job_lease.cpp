#include "replica/primary/job_lease.hpp"

namespace weft {
namespace {

// The most by which the clocks of two machines drift apart during a lease.
constexpr std::int64_t clocks_apart_percent = 5;

} // namespace

// A job of the last primary may still run until its lease has ended and its time to stop is over.
void job_lease::begin_term(const primary_record& last) {
    std::int64_t wait_ms = last.runs_on_ms * (100 + clocks_apart_percent) / 100;
    starts_at_ = last.released ? context_.now() : context_.now().after_ms(wait_ms);
}

void job_lease::allow_or_forbid(bool must_wait) {
    const primary_record& newest = record_.newest();
    if (!holds_role()) return forbid(newest.settings.stop_ms);
    if (must_wait || newest.released || !raft_.committed()) return;
    const jobs_allowed which =
        context_.now() < starts_at_ ? jobs_allowed::fenced : jobs_allowed::all;
    if (context_.readings.jobs >= which) return;
    context_.add(allow_jobs{newest.token, which});
    renew_soon();
}

void job_lease::renew_if_due(bool handing_over) {
    const election_readings& read = context_.readings;
    if (!holds_role() || !(handing_over || read.jobs != jobs_allowed::none)) return;
    std::int64_t every_ms = record_.newest().settings.times.silence_ms / 4;
    if (read.jobs_running == 0 || read.now < renewed_at_.after_ms(every_ms)) return;
    renewed_at_ = read.now;
    context_.add(renew_jobs{raft_.lease_end()});
}

void job_lease::forbid(std::int64_t within_ms) {
    if (context_.readings.jobs != jobs_allowed::none) context_.add(forbid_jobs{within_ms});
}

} // namespace weft
