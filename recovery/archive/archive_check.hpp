#pragma once
#include "recovery/archive/archive_survey.hpp"
#include "recovery/archive/archive_worker.hpp"

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace weft {

class engine_port;

class replica;

// Compares a member with its archive, one area at a time, and mends what differs.
//
//   runs are missing there   all members are asked for them. If none has them, a full backup makes the
//                            later moments whole, and the status names the hole
//   the archive has more     and no peer brings it, as after a lost disk: the runs are applied here. The
//                            status names what the archive has only as a state, or behind a hole
//   another branch           a verdict begins a new timeline at once, with a full backup. Without one, the
//                            member's branch stays if no link settles the fork for a while, and no member
//                            archives the other one. The status names what only the ended timeline has
//   when                     all areas at the start and once a day, the common one once an hour, and any area
//                            whose log has not had all of its runs. A closed area that equals its newest
//                            mark stays closed
//
// Works beside the rounds of the archive, and counts time in their intervals. Loop thread only.
class archive_check : public std::enable_shared_from_this<archive_check> {
public:
    explicit archive_check(const std::shared_ptr<engine_port>& member);

    // The empty name is the common area.
    void request_check(const std::string& area, const found_forks& forks = {});
    // Tells that open area what the archive has of it, and has the rest fetched.
    void list_for(const std::string& area);
    // After each round that succeeded, or found a fork. `silent` members have archived nothing lately.
    void tick(engine_port& member, const std::set<std::string>& silent);
    // Fills in `missing`, `gaps` and `only_there`.
    void describe(archive_status& out) const;

private:
    struct inquiry { // into one area, until all is well there
        instant due;
        int checks = 0;
        std::vector<missing_runs> asked; // of the members
        instant answered;                // by then they have answered
        bool backed_up = false;
        // Holes that no member fills, and that a backup bridges. While they are all, the area stays closed.
        std::vector<missing_runs> bridged;
        version_vector awaited; // what the archive had at the last check
        std::optional<instant> lacks_since;
        // Set if the findings wait for an operator. While the closed area has this hash, it is not opened.
        std::optional<std::uint64_t> rests_at;
        found_forks forks; // that keep the area from being archived
        std::optional<instant> forked_since;
        std::uint64_t timeline = 0; // its number at the last check
    };
    struct findings {
        std::vector<std::string> missing;
        std::vector<std::string> gaps;
        std::vector<std::string> only_there;
        std::string ended; // as in archive_survey
    };
    using names = std::vector<std::string>;

    void take_listing(engine_port& member, const result<version_vector>& newest);
    void take_areas(engine_port& member, const result<names>& archived);
    void send_request(engine_port& member);
    void take_request(engine_port& member, const result<void>& sent);
    void go_on(engine_port& member);
    void take_survey(engine_port& member, const result<archive_survey>& found);
    void settle_fork(engine_port& member, engine_port& area, const archive_survey& found);
    void take_timeline(engine_port& member, const result<std::uint64_t>& number);
    void judge_holes(engine_port& member, engine_port& area, const archive_survey& found);
    [[nodiscard]] bool begin_fetching(engine_port& member, engine_port& area,
                                      const archive_survey& found);
    void back_up(engine_port& member, engine_port& area);
    void fetch();
    void take_runs(engine_port& member, const result<std::vector<shared_bytes>>& runs);
    void end_fetching(engine_port& member, const std::string& why_not_all);
    void let_rest(engine_port& member);
    void end_check(engine_port& member, bool again);
    [[nodiscard]] engine_port& area_of(engine_port& member) const;

    archive_worker archive_;
    std::int64_t interval_ms_;
    std::int64_t answer_ms_; // so long members may take to answer a request
    instant next_common_;
    instant next_all_;
    std::map<std::string, inquiry> open_;      // by area
    std::map<std::string, findings> findings_; // by area; only of those that have some
    std::vector<missing_runs> wanted_;         // for the next request
    std::set<replica_id> reported_removed_; // ids of removed members of which the archive has more
    std::deque<std::string> listed_;        // areas, in the order of their jobs
    std::set<std::string> silent_;
    instant request_ends_; // an earlier process may have left one

    // Of the check that is in progress.
    bool busy_ = false;
    std::string area_;
    std::shared_ptr<replica> kept_; // the area, unless it is the common one or stays closed
    std::shared_ptr<run_order> fetching_;
    std::uint64_t fetched_changes_ = 0;
};

} // namespace weft
