#pragma once
#include "election/raft.hpp"
#include "replica/primary/election_context.hpp"
#include "replica/primary/known_record.hpp"

#include <cstdint>

namespace weft {

// Owns the times of the jobs that run only on the primary. Decides when they may start, when their lease is
// renewed, and when they must stop. Unless they are fenced, they start only once no job of an earlier primary
// can still run.
class job_lease {
public:
    job_lease(election_context& context, const raft& own_voter, const known_record& record)
        : context_(context), raft_(own_voter), record_(record) {}

    // This voter was elected. `last` is the record that the leader before left.
    void begin_term(const primary_record& last);
    void end_term() { starts_at_ = instant::never(); }

    // With `must_wait`, no job starts: this member is catching up, or hands the role over.
    void allow_or_forbid(bool must_wait);
    // Called once the effects of allow_or_forbid are performed, so that the jobs that it started count.
    void renew_if_due(bool handing_over);
    // Makes the next renewal due at once.
    void renew_soon() { renewed_at_ = {}; }
    void forbid(std::int64_t within_ms);

    // When the jobs of all earlier primaries have ended.
    [[nodiscard]] instant starts_at() const { return starts_at_; }

private:
    [[nodiscard]] bool holds_role() const { return record_.is_primary() && !record_.newest().off; }

    election_context& context_;
    const raft& raft_;
    const known_record& record_;
    instant starts_at_ = instant::never();
    instant renewed_at_;
};

} // namespace weft
