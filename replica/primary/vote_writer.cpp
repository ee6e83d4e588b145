#include "replica/primary/vote_writer.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace weft {
namespace {

constexpr std::int64_t vote_retry_ms = 500; // after the vote file could not be written
// How often a leader probes its disk while nothing needs the disk. Each probe is a write.
constexpr std::int64_t idle_disk_ms = 60'000;
// A healthy disk under load is often slower than a network.
constexpr std::int64_t disk_silence_ms_min = 1'000;

} // namespace

void vote_writer::store(store_votes what) {
    storing_since_ = context_.now();
    context_.add(std::move(what));
}

bool vote_writer::on_stored(votes_stored& stored) {
    if (!stored.outcome) {
        if (!failed_)
            context_.log(severity::warning, "votes.not_written",
                         "this replica cannot vote for a primary, nor be it: " +
                             to_string(stored.outcome.error()));
        failed_ = store_votes{stored.version, std::move(stored.what)};
        retry_at_ = context_.now().after_ms(vote_retry_ms);
        return false;
    }
    stored_at_ = context_.now();
    constexpr std::int64_t kept_percent = 95;
    longest_store_ms_ =
        std::max(stored_at_.ms_since(*storing_since_), longest_store_ms_ * kept_percent / 100);
    storing_since_.reset();
    failed_.reset();
    retry_at_ = instant::never();
    raft_.stored(stored.version, context_.now());
    return true;
}

void vote_writer::retry_if_due() {
    if (!failed_ || context_.now() < retry_at_) return;
    retry_at_ = instant::never();
    store(*failed_);
}

void vote_writer::watch_disk(const raft_times& times, bool handing_over) {
    if (!raft_.leads() || raft_.followers().empty()) return;
    instant now = context_.now();
    const std::int64_t silence_ms = std::max(times.silence_ms, disk_silence_ms_min);
    std::int64_t patience_ms = std::clamp(3 * longest_store_ms_, silence_ms, 3 * silence_ms);
    if (storing_since_ && now.ms_since(*storing_since_) >= patience_ms) {
        context_.log(severity::warning, "primary.disk_hangs",
                     "the disk has not answered for " +
                         std::to_string(now.ms_since(*storing_since_)) +
                         " ms: another member is to be the primary");
        return raft_.resign(now);
    }
    std::int64_t every_ms = needs_disk(handing_over) ? silence_ms / 2 : idle_disk_ms;
    if (storing_since_ || now.ms_since(stored_at_) < every_ms) return;
    probed_at_ = context_.readings.log_end;
    raft_.probe();
}

// Whether a hanging disk would do harm now: a job or a handover is in progress, or changes wait to be
// durable. Under sync policy `none` changes wait for long, so the disk is probed only once after each change.
bool vote_writer::needs_disk(bool handing_over) const {
    const election_readings& read = context_.readings;
    if (read.jobs_running > 0 || handing_over) return true;
    bool waits = read.durable_end < read.log_end;
    return waits && (context_.options.sync != sync_policy::none || read.log_end != probed_at_);
}

} // namespace weft
