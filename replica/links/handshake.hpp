#pragma once
#include "base/random.hpp"
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/history/initial_sync.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/links/acks.hpp"
#include "replica/links/addresses.hpp"
#include "replica/links/duplicate_id_detection.hpp"
#include "replica/links/forks.hpp"
#include "replica/links/format_exchange.hpp"
#include "replica/links/hello_verdict.hpp"
#include "replica/links/interests.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/peer_rules.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/removals.hpp"
#include "replica/links/rights_claims.hpp"
#include "replica/links/session_teardown.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/clocks.hpp"
#include "replica/step/event.hpp"
#include "replica/step/formats.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

#include <string>

namespace weft {

// Owns `session::greeting`, the nonce that identifies this process, and the record of replaced peer
// processes. Turns a new link into an open session: says Hello, and acts on the peer's Hello.
// hello_verdict.hpp decides whether a Hello is acceptable.
//
// Machines may have changed addresses since the list of members was written. A URL that leads to another
// member, or back here, is dialed again with a pause, like one at which nobody answers.
class handshake {
public:
    handshake(const engine_options& options, random_generator& random, step_context& step,
              clocks& clocks, const member_formats& formats, const own_ids& ids,
              durability& durability, const history& history, initial_sync& initial_sync,
              membership& membership, peers& peers, sessions& sessions, interests& interests,
              addresses& addresses, session_teardown& session_teardown, acks& acks, forks& forks,
              format_exchange& format_exchange, const rights_claims& claims, removals& removals);

    void on_link_up(const link_up& up);
    void on_dial_failed(const dial_failed& failed);
    void on_hello(session& s, const hello_message& hello);
    void on_preface(session& s, const preface_message& theirs);
    // Greets the dialers that have sent no preface.
    void tick();
    [[nodiscard]] instant due() const;
    // The first message on a link that was dialed only to try a URL.
    void hear_tried(session& s, const message& incoming);
    // A new peer that was told that our state is on its way waits for it, too. Once it is here, such links
    // are closed, so that the next Hello says what there is to wait for.
    void greet_newcomers_again();
    // What later Hellos say besides: feature_offers and feature_is_new.
    void state_features(std::uint64_t features) { stated_features_ = features; }

    [[nodiscard]] hello_message make_hello() const;

    [[nodiscard]] std::uint64_t nonce() const { return nonce_; }
    [[nodiscard]] peer_rules& rules_of_peers() { return peer_rules_; }
    [[nodiscard]] const peer_rules& rules_of_peers() const { return peer_rules_; }

private:
    [[nodiscard]] std::vector<origin_state> stated_heads() const;
    void greet(session& s);
    void refuse(session& s, const error& why);
    void refuse_duplicate_ids(session& s, const hello_message& hello);
    [[nodiscard]] bool settle_other_links(session& s, const hello_message& hello);
    void refuse_second(session& s, const std::string& why);
    void drop_second_url(session& s, const hello_message& hello, const session& other);
    void give_way(session& s, const hello_message& hello, session& stays);
    [[nodiscard]] bool enter(session& s, const hello_message& hello);
    void open(session& s, const hello_message& hello);
    void leave_out(session& s);
    [[nodiscard]] preface_message share_lists(const session& s);
    [[nodiscard]] std::uint32_t rare_pings_ms() const;
    [[nodiscard]] std::int64_t keep_alive_ms(const hello_message& hello) const;
    void agree_on_quiet(session& s, const hello_message& hello);
    [[nodiscard]] bool is_cofounder(const hello_message& hello) const;
    [[nodiscard]] bool begins_list_for(const hello_message& hello) const;
    [[nodiscard]] bool leave_join_address(session& s, const hello_message& hello);
    [[nodiscard]] bool leads_elsewhere(session& s, const hello_message& hello);

    const engine_options& options_;
    step_context& step_;
    clocks& clocks_;
    const member_formats& formats_;
    const own_ids& ids_;
    durability& durability_;
    const history& history_;
    initial_sync& initial_sync_;
    membership& membership_;
    peers& peers_;
    sessions& sessions_;
    interests& interests_;
    addresses& addresses_;
    session_teardown& teardown_;
    peer_rules peer_rules_;
    acks& acks_;
    forks& forks_;
    format_exchange& format_exchange_;
    const rights_claims& claims_;
    removals& removals_;
    bool had_quiet_link_ = false;
    bool said_state_comes_ = false; // some Hello had feature_state_comes
    std::uint64_t stated_features_ = 0;

    std::uint64_t nonce_;
    duplicate_id_detection duplicates_;
};

} // namespace weft
