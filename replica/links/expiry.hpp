#pragma once
#include "replica/history/expiry_reports.hpp"
#include "replica/history/local_changes.hpp"
#include "replica/links/expiry_holds.hpp"
#include "replica/links/sessions.hpp"

#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Decides when this member reports what has expired, and when it removes expired objects. Hiding them is the
// history's part, at every member. docs/internals/decisions/0017-expiry-by-reports.md.
//
//   reports  a holder reports when it has hidden keys, if linked members confirm its clock
//   removal  a key goes once every other holder has reported that it has hidden it. Then nobody can renew it,
//            and every earlier renewal is here. The first full holder by name removes it; the others do so
//            later, in case that one has gone
//   absence  without a holder's report a key stays hidden: for replica_options::expired_wait_ms_max, or until
//            a write needs its memory. Such a removal is an event
//   clocks   where nobody confirms the clock, a jump of it counts only after an hour of the monotonic clock.
//            A start is a jump from the newest stamp in the log, but a lone holder frees memory despite it
class expiry {
public:
    expiry(const engine_options& options, step_context& step, clocks& clocks,
           const member_formats& formats, history& history, const initial_sync& initial_sync,
           local_changes& changes, const membership& membership, const peers& peers,
           const sessions& sessions);

    void start();
    // In the common area: compares the clock with the monotonic one, and with those of linked members.
    void check_clock(std::uint64_t wall_ms, instant now);
    [[nodiscard]] const clock_standing& clock() const { return clock_; }
    // In the common area, where there is no list of members: the members that are known, and are no peers.
    [[nodiscard]] std::vector<std::string> distant_members() const;
    // In an area: what the member's core says. `full` and `partial` are the holders.
    void follow(const clock_standing& clock, std::vector<std::string> full,
                const std::vector<std::string>& partial);

    // The names of the members that hold the area, with this one.
    [[nodiscard]] const std::vector<std::string>& holders() {
        find_holders();
        return holders_;
    }

    void tick();
    [[nodiscard]] instant due() const;
    [[nodiscard]] const expiry_outlook& outlook() const { return outlook_; }
    [[nodiscard]] bool is_removing() const {
        return pass_ || next_permit_ || unconsented_ > 0 ||
               (holds_.has_backlog() && history_.objects().expiries().size() > 0);
    }
    [[nodiscard]] expiry_holds& holds() { return holds_; }
    [[nodiscard]] const expiry_holds& holds() const { return holds_; }

private:
    // Which hidden keys may be removed.
    struct permit {
        std::int64_t upto_ms = 0; // with all holders' consent, if `hidden` covers the key's moments
        version_vector hidden;
        std::int64_t overdue_ms = 0; // without
        // A lone holder after a jump of its clock: also what was given its expiry since the jump.
        std::int64_t since_jump_ms = 0;

        bool operator==(const permit&) const = default;
    };
    struct jump {
        std::int64_t to_ms = 0;
        dot last; // own operation before it
    };
    struct pass { // over the hidden keys
        permit allowed;
        std::optional<expiry_index::due_key> after;
    };

    void check_skew(std::int64_t median_ms, instant now);
    void find_trusted_time();
    void find_holders();
    void poll();
    void report();
    [[nodiscard]] permit find_permit(const expiry_index::due_key& first,
                                     std::vector<std::string>& awaited) const;
    [[nodiscard]] bool may_decide_without(const std::vector<std::string>& awaited) const;
    void plan_removal(permit allowed);
    void remove_some();
    [[nodiscard]] bool free_one();
    void free_for_refused_writes();
    [[nodiscard]] bool is_set_since_jump(std::string_view key) const;
    void update_outlook(std::int64_t first_ms, const std::vector<std::string>& awaited);
    [[nodiscard]] bool has_what_peers_have() const;

    const engine_options& options_;
    step_context& step_;
    clocks& clocks_;
    const member_formats& formats_;
    history& history_;
    const initial_sync& initial_sync_;
    local_changes& changes_;
    const membership& membership_;
    const peers& peers_;
    const sessions& sessions_;

    expiry_holds holds_{history_.objects(), history_.applied(), !options_.is_common()};
    clock_standing clock_;
    std::int64_t known_ms_ = 0;   // the last time that was trusted in full
    std::int64_t trusted_ms_ = 0; // it is at least this late
    std::optional<jump> jump_;    // while `trusted_ms_` is behind the clock

    std::vector<std::string> holders_; // in the order in which they remove
    std::size_t full_holders_ = 0;     // they come first
    instant next_poll_;
    instant next_report_;
    permit last_permit_;
    std::optional<std::pair<instant, permit>> next_permit_; // waits for this member's turn
    std::optional<pass> pass_;
    // Keys that went without all holders' consent, and were not reported.
    std::uint64_t unconsented_ = 0;
    std::set<std::string> freed_; // such keys that `free_one` removed since the last step
    bool is_freeing_ = false;
    instant next_event_;
    expiry_outlook outlook_;
};

} // namespace weft
