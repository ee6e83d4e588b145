#pragma once
#include "election/raft.hpp"
#include "replica/primary/election_context.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace weft {

// Owns the callers of replica::confirm_primary. A caller succeeds after two steps:
//
//   1   a majority of the voters has this member's changes on disk
//   2   a majority answers a heartbeat that was sent after that
//
// Step 2 shows that every later primary is elected after step 1. That primary then catches up with a
// majority, which includes a voter of step 1.
class token_proofs {
public:
    token_proofs(election_context& context, raft& own_voter)
        : context_(context), raft_(own_voter) {}

    // `serves`: this member is the primary now, and has caught up.
    void begin(confirm_called& call, bool serves);
    void on_answer(const member_awaited& answer);
    void answer_due(bool serves);
    void close();
    [[nodiscard]] instant deadline() const;

private:
    struct caller {
        std::uint64_t fencing_token = 0;
        instant until;
        election_callback callback;
        std::uint64_t wait = 0;                        // the number of its await_voters
        std::optional<result<instant>> stored_at = {}; // the end of step 1
    };
    [[nodiscard]] std::optional<result<void>> outcome_of(const caller& one, bool serves) const;

    election_context& context_;
    raft& raft_;
    std::vector<caller> callers_;
};

} // namespace weft
