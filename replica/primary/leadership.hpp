#pragma once
#include "election/raft.hpp"
#include "election/succession.hpp"
#include "replica/primary/catch_up.hpp"
#include "replica/primary/election_context.hpp"
#include "replica/primary/handover.hpp"
#include "replica/primary/job_lease.hpp"
#include "replica/primary/known_record.hpp"
#include "replica/primary/voter_links.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// Owns what only the leader of the voters keeps: the times of its term, and its load.
// Decides what the leader proposes: who votes (election/voters.hpp), who is the primary and who succeeds it
// (election/succession.hpp), and what becomes of the members' requests.
class leadership {
public:
    leadership(election_context& context, cluster_view& cluster, raft& own_voter,
               const known_record& record, const voter_links& links, job_lease& jobs,
               catch_up& catching_up, handover& handing_over)
        : context_(context), cluster_(cluster), raft_(own_voter), record_(record), links_(links),
          jobs_(jobs), catch_up_(catching_up), handover_(handing_over) {}

    // Proposes the first record of the term. `initial` stands in for the last record if the group is new.
    void begin_term(const primary_record& initial);
    void end_term();

    // A review checks whether the record or the voters have to change. It is due about once a second.
    [[nodiscard]] bool is_review_due() const;
    // Makes a review due at once.
    void review_soon();
    // Reviews, and returns true if it proposed a change. The links in the cluster view must be fresh. `note`
    // is the runbook's progress that a caller wants recorded, if any.
    [[nodiscard]] bool review(const std::optional<note_called>& note);

    // Begins to hand the role over because this replica stops, unless a handover is in progress. If nobody is
    // next in line and the replica `closes`, it only records that the jobs have ended. False if there is
    // nothing to wait for.
    [[nodiscard]] bool step_down(bool closes);
    void on_answer(const member_awaited& answer);

    // The share of its time that the loop was busy between the last reviews, in thousandths.
    [[nodiscard]] std::uint32_t load() const { return load_; }
    [[nodiscard]] instant deadline() const;

private:
    void measure_load();
    [[nodiscard]] std::vector<successor> successors() const;
    [[nodiscard]] std::vector<std::string> chosen_voters() const;
    [[nodiscard]] std::optional<std::vector<voter>> change_voters(const primary_record& next);
    void take_requests(primary_record& next);
    void note_runs_on(primary_record& next) const;
    void note_caught_up(primary_record& next);
    void take_role(primary_record& next, const new_leader& who);
    void consider_handover(const primary_record& next, const std::vector<successor>& others);

    election_context& context_;
    cluster_view& cluster_;
    raft& raft_;
    const known_record& record_;
    const voter_links& links_;
    job_lease& jobs_;
    catch_up& catch_up_;
    handover& handover_;

    instant elected_at_;
    instant review_at_ = instant::never();
    dot old_operation_; // the newest operation of the primary before

    // The next set of voters, and the wait until it has the changes.
    struct voter_change {
        std::vector<voter> to = {};
        std::uint64_t wait = 0;
        bool is_prepared = false;
    } change_;

    std::uint64_t busy_us_ = 0; // the reading at measured_at_
    instant measured_at_;
    std::uint32_t load_ = 0;
};

} // namespace weft
