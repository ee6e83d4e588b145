#pragma once
#include "replica/history/log_tail.hpp"
#include "replica/links/sessions.hpp"
#include "replica/links/state_check.hpp"
#include "replica/step/event.hpp"
#include "replica/step/step_context.hpp"

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace weft {

// What a check asks of the replica that it belongs to.
class checked_replica {
public:
    // A copy of the state, with nothing open or unsealed.
    [[nodiscard]] virtual state_image freeze() = 0;
    // Where that copy may pack keys.
    [[nodiscard]] virtual paging pages() const { return {}; }
    // Why an operation that the peer has did not come here, for people.
    [[nodiscard]] virtual std::string why_missing(dot operation) const = 0;
    // Two digests at one version vector, here and at the peer.
    virtual void note_comparison(session& s, const state_digest& ours,
                                 const state_digest& theirs) = 0;
    // The two states differ in these keys.
    virtual void note_keys(session& s, const std::string& keys) = 0;

protected:
    ~checked_replica() = default;
};

// Checks: two replicas compare their states at one version vector, while everybody writes. Each session has
// one at a time. checks.cpp says how a check goes.
class checks {
public:
    // The replica, for one call.
    struct view {
        step_context& step;
        const log_tail& log;
        const version_vector& applied;
        const version_vector& floor;
        replica_id self{};
        weft::sessions& sessions;
        checked_replica& replica;
    };

    // Calls back, through an effect, when the states were compared. timed_out if that has not begun by
    // `deadline`.
    void want(step_context& step, session_id with, instant deadline, comparison_callback callback);
    // Heartbeats say that the two states differ: asks for a check that finds the keys.
    void want_keys(session_id with) { by_session_[with].wanted = true; }

    void on_check(const view& here, session& s, const check_message& incoming);
    void on_digests(const view& here, session& s, const digests_message& digests);
    void on_log_read(const view& here, const log_read& read);
    // Begins the checks that wait, and advances the running ones by a slice.
    void tick(const view& here);
    [[nodiscard]] instant due(instant now, log_index log_end) const;
    // The copies that are under way need the log from this run on.
    [[nodiscard]] log_index log_needed(log_index log_end) const;

    // Ends all running checks, and tells the peers why.
    void end_all(const view& here, const error& why);
    // The link is gone.
    void forget(step_context& step, session_id id, const error& why);
    void forget_all(step_context& step, const error& why);

private:
    struct of_session {
        std::unique_ptr<state_check> running;
        // The callers that wait for the next check, each with its deadline.
        std::vector<std::pair<instant, comparison_callback>> waiting;
        instant turn_by;    // the last deadline of the callers of `running`
        instant not_before; // the peer was busy
        unsigned refusals = 0;
        bool wanted = false; // by want_keys: a check is due though nobody waits for it
    };

    [[nodiscard]] static std::optional<error> cannot_check(const view& here, const session& s);
    [[nodiscard]] std::size_t in_progress() const;
    [[nodiscard]] state_check* find(session_id id) const;
    [[nodiscard]] state_check& freeze(const view& here, const session& s, std::uint64_t number);
    void begin_check(const view& here, const session& s, of_session& its);
    void wait_for_turn(const view& here, const session& s);
    void meet(const view& here, session& s, state_check& its, const version_vector& theirs);
    void end_check(const view& here, const session& s, const error& why, bool tell);
    void finish_check(const view& here, const session& s, const result<comparison>& outcome);
    void advance_check(const view& here, session& s, state_check& its, std::size_t sharing);
    void on_counted(const view& here, session& s, state_check& its);
    void compare(const view& here, session& s, state_check& its);
    void found_keys(const view& here, session& s, const std::string& keys);

    std::map<session_id, of_session> by_session_;
    std::uint64_t newest_number_ = 0;
    instant next_slice_;
};

} // namespace weft
