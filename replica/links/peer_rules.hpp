#pragma once
#include "replica/links/membership.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/session_teardown.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

#include <map>
#include <set>
#include <string>

namespace weft {

// Knows which members have other conflict rules than this replica, and sees to it that peers learn of a
// change here. It compares versions of rules, and refuses nothing.
//
//   linked    the Hello has the version. A frame of the map of links corrects it. A peer that takes no such
//             frames loses its link when the rules change here, and so gets a new Hello
//   relayed   the map of links has the version of each member that is reached
//   bundles   the version that came with a member's last bundle counts until that member is reached
//   areas     a channel's Hello may be old, so an area is told what the common area knows
class peer_rules {
public:
    peer_rules(const engine_options& options, step_context& step, membership& membership,
               const peers& peers, sessions& sessions, session_teardown& teardown);

    // Whether the peer of that open session has other rules.
    [[nodiscard]] bool differs(const session& s) const;
    [[nodiscard]] std::set<std::string> linked_others() const;
    // The linked ones, the relayed ones, and those that send bundles.
    [[nodiscard]] std::set<std::string> others() const;

    // The peer has these rules now.
    void hear(session& s, std::uint64_t version, std::uint64_t revision);
    void hear_by_bundle(const std::string& member, std::uint64_t version);
    // In an area: what linked_others gives in the common area.
    void follow_member(std::set<std::string> linked) { told_by_member_ = std::move(linked); }

    void on_adopted();
    // Whether the peer has been told another version than the one here. It counts as told then.
    [[nodiscard]] bool take_news(session& s) const;
    // In the common area.
    void tick() {
        if (has_adopted_ || !by_bundle_.empty()) drop_outdated();
    }

private:
    [[nodiscard]] std::uint64_t own() const { return options_.conflict_rules.version(); }
    void drop_outdated();

    const engine_options& options_;
    step_context& step_;
    membership& membership_;
    const peers& peers_;
    sessions& sessions_;
    session_teardown& teardown_;

    std::map<std::string, std::uint64_t> by_bundle_;
    std::set<std::string> told_by_member_;
    bool has_adopted_ = false; // since the start
};

} // namespace weft
