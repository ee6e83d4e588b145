#pragma once
#include "election/raft.hpp"
#include "replica/primary/election_context.hpp"

#include <cstdint>
#include <optional>

namespace weft {

// Owns the progress of the writes to the vote file. Decides when a failed write is tried again, when a leader
// probes its disk, and when it resigns because the disk hangs.
class vote_writer {
public:
    vote_writer(election_context& context, raft& own_voter) : context_(context), raft_(own_voter) {}

    void store(store_votes what);
    // Passes a success on to the voter, and returns true. After a failure the write is due again at
    // retry_at().
    [[nodiscard]] bool on_stored(votes_stored& stored);
    void retry_if_due();
    // A leader whose disk hangs gives up its role, though its network may work.
    void watch_disk(const raft_times& times, bool handing_over);

    [[nodiscard]] bool has_failed() const { return failed_.has_value(); }
    [[nodiscard]] instant retry_at() const { return retry_at_; }

private:
    [[nodiscard]] bool needs_disk(bool handing_over) const;

    election_context& context_;
    raft& raft_;
    std::optional<instant> storing_since_;
    std::int64_t longest_store_ms_ = 0; // old writes count less and less
    instant stored_at_;
    std::optional<store_votes> failed_; // the write that failed, until it succeeds
    instant retry_at_ = instant::never();
    log_index probed_at_{}; // the log's end when a leader last probed the disk
};

} // namespace weft
