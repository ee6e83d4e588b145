#pragma once
#include "base/random.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/peers.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace weft {

// Decides which missing member is dialed next, although the plan has no link with it. The targets take turns,
// in an order that each process draws, so that a group tries many pairs at once.
//
//   minority   a group with at most half of the full members hurries for 30 s, and for at least one round.
//              Of two groups, one is a minority
//   majority   it dials seldom, so that dead members cost little. It still finds a link that only it can dial
//   metered    dials from or to a metered member begin later, and come once for each keep-alive. After its
//              first round, a metered member dials even less often
class link_search {
public:
    link_search(const engine_options& options, random_generator& random, const step_context& step,
                const membership& membership, const peers& peers)
        : options_(options), random_(random), step_(step), membership_(membership), peers_(peers) {}

    // Follows member_reach::missing and the list of members. Without `is_allowed` nobody is searched for.
    void follow(bool is_allowed);
    // The network has changed, so all targets may be in reach now.
    void hurry();
    [[nodiscard]] instant due() const { return due_; }
    // Whether it searches, and more than half of the full members are reached.
    [[nodiscard]] bool is_in_majority() const { return !targets_.empty() && !is_minority_; }
    // Once `due` has come: the member to dial now, or null.
    [[nodiscard]] const member* take_target();
    // Whether that entry has to stay, because it holds back further dials of the search.
    [[nodiscard]] bool needs(const peer_entry& p) const;

    void check_invariants() const;

private:
    struct target {
        std::uint64_t place = 0; // in this process's order
        bool is_paid = false;    // a metered line is at one end
        instant from;            // when it may be dialed, or dialed again
        std::uint64_t turn = 0;  // of its last dial; 0 if there was none
    };
    using named_target = std::pair<const std::string, target>;

    void start_hurry(std::int64_t after_ms);
    [[nodiscard]] named_target* next_of(bool is_paid);
    [[nodiscard]] bool can_dial(const std::string& name, bool only_refused) const;

    const engine_options& options_;
    random_generator& random_;
    const step_context& step_;
    const membership& membership_;
    const peers& peers_;

    std::map<std::string, target> targets_;
    bool is_minority_ = false;
    std::uint64_t turns_ = 0;
    instant hurries_until_;
    instant next_free_ = instant::never();
    instant next_paid_ = instant::never();
    instant due_ = instant::never(); // the earlier of these two
};

} // namespace weft
