#pragma once
#include "election/bootstrap.hpp"
#include "election/raft.hpp"
#include "election/succession.hpp"
#include "election/voters.hpp"
#include "replica/api/primary_status.hpp"
#include "replica/primary/linked_member.hpp"
#include "replica/primary/primary_copy.hpp"
#include "replica/primary/primary_jobs.hpp"
#include "replica/primary/vote_store.hpp"

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

class driver;
class timer;
class core;

// Owns a replica's voter (election/raft.hpp), and runs it beside the core. Gives it the time, the links and
// its vote file, and carries its messages. The vote file is written before an answer is sent. While the voter
// leads, the elector decides who votes, who is the primary and who succeeds it (election/voters.hpp,
// election/succession.hpp). It writes that into the replicated data, for all members (primary_copy). It does
// nothing until somebody enables a primary.
//
// Loop thread only, except where a comment says otherwise.
class elector : public std::enable_shared_from_this<elector> {
public:
    elector(driver& of, std::unique_ptr<vote_store> votes, hard_state on_disk);
    ~elector();

    void start();
    // Stops for good. `cleanly`: a possible successor is asked to take over at once.
    void stop(bool cleanly);
    void take(session_id from, const raft_message& said);
    void look(); // after links, the list of members or the data about the primary may have changed

    using answer = std::function<void(result<void>)>;
    // Founds the group of voters once most members consent, with this replica as the first voter. `again` is
    // for a cluster that has lost most voters of the last group, or most members, for good. Then all linked
    // members have to consent instead.
    void enable(const primary_settings& how, bool again, answer done);
    // Asks the primary for something, whoever that is, and answers when it was done.
    void wish(primary_request what, std::int64_t timeout_ms, answer done);
    // As replica::leave_primary and replica::note_runbook.
    void leave(answer done);
    void note(std::string text, bool runs, answer done);

    [[nodiscard]] primary_jobs& jobs() { return jobs_; }
    // Called before and after a job is added or ends, so that the jobs learn whether they may run.
    void jobs_changed() {
        reign_.renewed = {};
        settle();
    }

    // From any thread.
    [[nodiscard]] primary_status now() const;
    // Returns an id that no other subscription has.
    [[nodiscard]] std::uint64_t subscribe(primary_callback whom);
    void unsubscribe(std::uint64_t id);

private:
    struct waiter { // for a wish
        primary_request what;
        instant until;
        answer whom;
    };
    struct leaving { // the role is being handed over
        std::string to;
        std::string why;
        instant until;      // by then the jobs of this primary have ended
        bool asked = false; // raft::hand_over was called
        instant give_up;
    };

    struct founding { // a primary was enabled here
        consent attempt;
        primary_settings how;
        instant began;
        instant until;
        bool founded = false; // the group exists here, and its record is not in the data yet
        std::string hindered; // why the record could not be written
        answer whom;
    };

    [[nodiscard]] instant clock() const;
    void settle();
    void flush();
    void store(std::uint64_t version, hard_state what);
    void on_stored(std::uint64_t version, const hard_state& what, const result<void>& done);
    void watch_disk();
    [[nodiscard]] bool needs_disk() const;
    void send(raft_message what);
    void announce();

    // Who founds a group: elector_founding.cpp.
    void tend_founding();
    void consent_to_others();
    [[nodiscard]] std::set<std::string> lost_founders(bool founds) const;
    [[nodiscard]] bool may_consent(const consent& to) const;
    void state_consent(const std::optional<consent>& to);
    void found_group();
    void end_founding(const result<void>& how);
    [[nodiscard]] std::string who_lacks(const std::vector<std::string>& silent) const;
    [[nodiscard]] bool consented_to_new_group() const;
    [[nodiscard]] bool is_in_force(const primary_record& one) const;
    [[nodiscard]] instant founding_due() const;

    void read_entry();
    [[nodiscard]] const primary_record& record() const;
    [[nodiscard]] bool is_passive() const;
    [[nodiscard]] bool decide();
    void begin_term();
    [[nodiscard]] bool change_record();
    [[nodiscard]] std::vector<successor> successors() const;
    [[nodiscard]] std::vector<std::string> chosen_voters() const;
    [[nodiscard]] std::vector<voter> voters_here() const;
    [[nodiscard]] bool is_primary() const;
    [[nodiscard]] const linked_member* link_with(const std::string& member) const; // or null
    [[nodiscard]] bool is_linked(const std::string& member) const {
        return link_with(member) != nullptr;
    }
    [[nodiscard]] bool is_wanted_as_voter() const; // by the replicated record
    [[nodiscard]] bool can_be_heard(const primary_record& now) const;
    [[nodiscard]] bool voters_removed(const primary_record& now) const;
    void measure_load();
    void end_term();
    void take_wishes(primary_record& next);
    void hand_over(primary_record& next);
    void begin_leaving(const std::string& to, std::string why, std::int64_t drain_ms);
    void note_runs_on(primary_record& next) const;
    void note_caught_up(primary_record& next);
    void copy_record();
    void answer_wishes();
    void run_jobs();
    void publish();
    void set_timer();
    void report(bool warning, std::string what, std::string text);

    driver& of_;
    std::unique_ptr<vote_store> votes_;
    raft raft_;
    std::unique_ptr<timer> timer_;
    bool stopped_ = false;
    bool settling_ = false;

    // What is known of others.
    std::map<voter_id, std::string> names_;
    std::map<std::string, voter_id> announced_; // linked member -> the id of its voter
    std::set<session_id> announced_to_;         // sessions that were told the id of this voter
    primary_record entry_;                      // the newest entry of the voters' log
    entry_place entry_at_;                      // the place of that entry
    primary_record agreed_;                     // the same for the newest entry that is committed
    entry_place agreed_at_;
    bool status_changed_ = true;
    instant consent_again_at_; // a consent could not be written yet
    instant started_;

    // What was read from the core when it had news last.
    struct {
        std::vector<linked_member> links;
        bool all_linked = true;                         // the plan links every two members
        bool removed = false;                           // this replica was removed from the cluster
        std::map<std::string, eligible_member> members; // all except observers
        primary_record copy;                            // as it is replicated
        std::map<std::string, primary_request> wishes;
        dot last_operation; // of this replica
        version_vector applied;
        weft::consents consents;
        std::vector<std::string> electorate; // the members whose consent counts
    } seen_;

    // How the writing of the vote file goes.
    struct {
        std::optional<instant> storing_since;
        std::int64_t longest_store_ms = 0;
        instant stored_at;
        std::optional<std::pair<std::uint64_t, hard_state>> unstored; // after a failure
        instant retry_at = instant::never();
        log_index asked_at{}; // the log's end when a leader last asked whether the disk works
    } vote_file_;

    // What only a leader keeps.
    struct {
        primary_record founded;
        instant since;
        instant settings_since; // since when the settings are agreed on
        instant next_look = instant::never();
        instant jobs_at = instant::never();
        std::optional<version_vector> target; // what others had when it was elected
        dot old_operation;                    // of the primary before
        instant caught_up_by;
        std::optional<leaving> handover;
        entry_place copied;
        instant copy_again_at;
        instant renewed;
        std::uint64_t busy_us = 0;
        instant busy_at;
        std::uint32_t load = 0;
    } reign_;

    primary_jobs jobs_;
    std::vector<waiter> waiters_;
    std::optional<founding> founding_;
    std::vector<answer> leave_waiters_;
    struct note_under_way {
        std::string text;
        bool runs = false;
        answer whom;
    };
    std::optional<note_under_way> note_;

    mutable std::mutex mutex_;
    primary_status published_;
    std::atomic<std::int64_t> here_until_ns_{0};
    std::map<std::uint64_t, primary_callback> subscribers_;
    std::uint64_t next_subscriber_ = std::uint64_t{1} << 63U;
};

} // namespace weft
