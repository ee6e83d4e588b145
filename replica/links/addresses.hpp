#pragma once
#include "replica/links/membership.hpp"
#include "replica/links/own_address.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

#include <optional>
#include <string>

namespace weft {

// Owns the URL at which other members reach this replica, and helps other members to find theirs.
//
// A member that does not know its own address asks a linked member (own_address.hpp). The asked member tries
// the URL that the other one stated, and then the address from which the link came. It waits for the Hello
// there, says nothing, and closes.
class addresses {
public:
    addresses(const engine_options& options, step_context& step, membership& membership,
              const peers& peers, sessions& sessions);

    // Before the first step.
    void is_reached_at(own_address where) { own_address_ = std::move(where); }
    [[nodiscard]] const own_address& own() const { return own_address_; }
    // Called after the list of members was read. The list may hold the address that this replica stated in an
    // earlier run.
    void recall();
    // Asks that peer, if this replica does not know its address and the peer may know it.
    void ask(session& s);
    void on_address(session& s, const address_message& incoming);
    // The first URL of `p.tries` was tried. Without an error, it leads to that peer.
    void on_tried(peer_entry& p, const std::optional<error>& why);
    // An open session ended.
    void lost_link(const std::string& url);

private:
    void report_no_address(const std::string& why);
    void try_next(peer_entry& p);

    const engine_options& options_;
    step_context& step_;
    membership& membership_;
    const peers& peers_;
    sessions& sessions_;

    own_address own_address_;
};

} // namespace weft
