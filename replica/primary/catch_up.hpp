#pragma once
#include "election/raft.hpp"
#include "replica/primary/cluster_view.hpp"
#include "replica/primary/election_context.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace weft {

// Owns a new primary's wait for the changes of the other members, in all areas. Decides whom it asks, and
// when it may serve. Members are asked after the election, so the answers cover all that was acknowledged
// before it.
//
//   voters   a majority of them must have given all, however long that takes
//   others   are awaited while those who have not given all could be a majority of some area's holders, and
//            only if they answer. A partial or metered member is awaited for one lease at most
//   the old  primary is awaited if it has handed the role over, so that all its writes are here
class catch_up {
public:
    catch_up(election_context& context, const cluster_view& cluster, const raft& own_voter)
        : context_(context), cluster_(cluster), raft_(own_voter) {}

    // `predecessor` is the primary before this one; empty if there was none.
    void begin(std::string predecessor, bool has_handed_over, const raft_times& times);
    void end() { is_pending_ = false; }
    void on_answer(const member_awaited& answer);
    // Asks the members that have come into reach, and ends the wait if nobody is awaited any more.
    void advance();

    [[nodiscard]] bool is_pending() const { return is_pending_; }
    // Whether it has lasted so long that another voter should try.
    [[nodiscard]] bool is_overdue() const;
    // While it is pending: what this member waits for, for people.
    [[nodiscard]] const std::string& why() const { return why_; }

private:
    struct asked_member {
        std::uint64_t wait = 0; // the number of the last await_member
        instant asked_at;
        instant ask_again_at = instant::never();
        bool gave_all = false;
    };

    void ask(const std::string& name);
    [[nodiscard]] bool gave_all(const std::string& name) const;
    [[nodiscard]] bool may_lack_acknowledged() const;
    [[nodiscard]] bool is_worth_waiting(const std::string& name, const asked_member& one) const;
    [[nodiscard]] std::vector<std::string> awaited() const;

    election_context& context_;
    const cluster_view& cluster_;
    const raft& raft_;

    bool is_pending_ = false;
    bool has_warned_ = false;
    instant begun_;
    std::int64_t lease_ms_ = 0;
    std::string predecessor_;
    bool has_handed_over_ = false;
    std::map<std::string, asked_member> asked_;
    std::string why_;
};

} // namespace weft
