#pragma once
#include "replica/member/election_waits.hpp"
#include "replica/primary/election_events.hpp"
#include "replica/primary/job_runners.hpp"
#include "replica/primary/primary_jobs.hpp"
#include "replica/primary/published_primary.hpp"
#include "replica/state/primary_copy.hpp"
#include "replica/storage/vote_store.hpp"
#include "replica/types/primary_status.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <string>

namespace weft {

class driver;
class election_core;

// Connects the election of a primary (replica/primary/election_core) with a replica's driver. It turns calls,
// messages and its timer into events. It performs the effects on the links, the vote file, the replicated
// data, the jobs and the callbacks. It owns the timer, the vote file, the jobs and the published status, and
// decides nothing.
//
// Loop thread only, except where a comment says otherwise.
class elector : public std::enable_shared_from_this<elector> {
public:
    elector(driver& of, std::unique_ptr<vote_store> votes, hard_state on_disk);
    ~elector();

    void start();
    // Stops for good. `cleanly`: a possible successor is asked to take over at once.
    void stop(bool cleanly);
    void take(session_id from, const raft_message& what);
    // Called after the links, the list of members or the data about the primary may have changed.
    void refresh_cluster();

    using answer = election_callback;
    // Bootstraps the group of voters once most members consent, with this replica as the first voter. `again`
    // is for a cluster that has lost most voters of the last group, or most members, for good. Then all
    // linked members have to consent instead.
    void enable(const primary_settings& how, bool again, answer done);
    // Sends a request to the primary, whichever member that is, and answers when it was done.
    void request(primary_request what, std::int64_t timeout_ms, answer done);
    // As replica::leave_primary. With `closes`, no job starts any more.
    void leave(answer done, bool closes = false);
    // As replica::confirm_primary.
    void confirm(std::uint64_t fencing_token, std::int64_t timeout_ms, answer done);
    void on_area_opened(driver& area) { waits_.on_area_opened(area); }
    void on_area_closes(driver& area);
    // As replica::note_runbook.
    void note(std::string text, bool in_progress, answer done);

    // Who judges this member's fitness. The worst verdict counts.
    enum class judge : std::uint8_t { disk, health, jobs, application };
    void note_fitness(judge by, own_fitness verdict);

    [[nodiscard]] primary_jobs& jobs() { return jobs_; }
    // Called before and after a job is added or ends, so that the jobs learn whether they may run.
    void jobs_changed();

    // These three may be called from any thread.
    [[nodiscard]] job_runners& runners() { return runners_; }
    [[nodiscard]] primary_status now() const;
    [[nodiscard]] subscription_table<primary_callback>& subscribers() {
        return published_.subscribers();
    }

private:
    // Steps the election with the event, and performs the effects.
    void happened(decltype(election_event::what) what);
    [[nodiscard]] election_readings take_readings() const;
    template <class Wait>
    void begin_wait(const Wait& what);
    void follow_jobs();
    [[nodiscard]] bool is_running() const { return timer_ != nullptr; }

    void perform(log_event& what);
    void perform(send_raft& what);
    void perform(store_votes& what);
    void perform(write_request& what);
    void perform(await_member& what);
    void perform(await_voters& what);
    void perform(allow_jobs& what);
    void perform(forbid_jobs& what);
    void perform(renew_jobs& what);
    void perform(publish_lease& what);
    void perform(publish_primary& what);
    void perform(answer_caller& what);
    void perform(set_election_timer& what);
    void perform(resume_election& what);
    void perform(draw_number& what);
    void perform(poll_links& what);
    void perform(poll_operation& what);
    void perform(poll_registration& what);
    void perform(write_consent& what);
    void perform(copy_record& what);
    void perform(submit_request& what);

    driver& of_;
    std::unique_ptr<vote_store> votes_;
    std::unique_ptr<election_core> election_;
    std::unique_ptr<timer> timer_; // from the start until the stop
    primary_jobs jobs_;
    std::unique_ptr<timer> jobs_timer_;
    job_runners runners_;
    election_waits waits_{of_};
    published_primary published_;
    std::map<judge, own_fitness> verdicts_;
};

} // namespace weft
