#pragma once
#include "election/raft.hpp"
#include "election/succession.hpp"
#include "replica/primary/election_context.hpp"
#include "replica/primary/job_lease.hpp"
#include "replica/primary/known_record.hpp"
#include "replica/primary/voter_links.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// Owns what only the leader of the voters keeps: the times of its term, a handover in progress, and its load.
// Decides what the leader proposes: who votes (election/voters.hpp), who is the primary and who succeeds it
// (election/succession.hpp), and what becomes of the members' requests.
class leadership {
public:
    leadership(election_context& context, cluster_view& cluster, raft& own_voter,
               const known_record& record, const voter_links& links, job_lease& jobs)
        : context_(context), cluster_(cluster), raft_(own_voter), record_(record), links_(links),
          jobs_(jobs) {}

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

    // Begins to hand the role over because this replica stops, unless a handover is in progress. False if
    // this replica is not the primary, or no successor is ready.
    [[nodiscard]] bool step_down();
    [[nodiscard]] bool is_handing_over() const { return handover_.has_value(); }

    // The share of its time that the loop was busy between the last reviews, in thousandths.
    [[nodiscard]] std::uint32_t load() const { return load_; }
    [[nodiscard]] instant deadline() const;

private:
    struct handover {
        std::string to;
        std::string why;
        instant drained_by; // by then the jobs of this primary have ended
        bool asked = false; // raft::hand_over was called
        instant give_up_at;
    };

    void measure_load();
    [[nodiscard]] std::vector<successor> successors() const;
    [[nodiscard]] std::vector<std::string> chosen_voters() const;
    void take_requests(primary_record& next);
    void note_runs_on(primary_record& next) const;
    void note_caught_up(primary_record& next);
    void consider_handover(const primary_record& next, const std::vector<successor>& others,
                           const std::vector<voter_id>& in_order);
    void begin_handover(const std::string& to, std::string why, std::int64_t drain_ms);
    void continue_handover(primary_record& next);

    election_context& context_;
    cluster_view& cluster_;
    raft& raft_;
    const known_record& record_;
    const voter_links& links_;
    job_lease& jobs_;

    instant elected_at_;
    instant review_at_ = instant::never();
    // What the linked members had when this voter was elected. Empty once this replica has caught up.
    std::optional<version_vector> catch_up_target_;
    instant catch_up_until_;
    dot old_operation_; // the newest operation of the primary before
    std::optional<handover> handover_;

    std::uint64_t busy_us_ = 0; // the reading at measured_at_
    instant measured_at_;
    std::uint32_t load_ = 0;
};

} // namespace weft
