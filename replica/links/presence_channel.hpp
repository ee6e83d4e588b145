#pragma once
#include "replica/links/membership.hpp"
#include "replica/links/session_teardown.hpp"
#include "replica/links/sessions.hpp"
#include "replica/presence/earlier_writes.hpp"
#include "replica/presence/messages.hpp"
#include "replica/presence/presence.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Owns what each link was sent of presence and messages. Decides over which links a step or a message is
// passed on, and when a link gets its next frame.
//
//   ways     a member passes news to all its peers, except to those that are also linked with the sender,
//            which serves them itself. For this, each member tells its peers whom it is linked with. So a
//            complete mesh passes nothing on, a tree passes everything on once, and any connected plan
//            reaches everybody
//   credit   a link has only limits::presence_credit_bytes under way. Meanwhile newer steps replace older
//            ones, so a slow link gets fewer steps and has no queue
//   pace     after frames went to many links, the next ones wait a moment. Then one frame has the steps of
//            many members
//   silence  nothing is sent before somebody has entries or publishes
class presence_channel {
public:
    presence_channel(const engine_options& options, step_context& step,
                     const durability& durability, presence& presence, messages& messages,
                     const history& history, const membership& membership, sessions& sessions,
                     session_teardown& session_teardown);

    void on_presence(session& s, const presence_message& incoming);
    // In an area: a channel to that member is about to open, in a link that has been up since `linked_since`.
    void expect(const std::string& member, instant linked_since);
    void tick();
    [[nodiscard]] instant due() const;
    // The replica closes: its entries go at once, and waiting messages are sent without credit.
    void leave();

    // Whether linked holders of the area need a channel for what is here.
    [[nodiscard]] bool wants_links() const {
        return presence_.has_steps() || messages_.has_waiting();
    }
    // Whether closing the area would end something of presence or messages.
    [[nodiscard]] bool is_in_use() const;
    // The records that came, and wait for their senders' earlier writes.
    [[nodiscard]] earlier_writes& waiting() { return waiting_; }
    [[nodiscard]] const earlier_writes& waiting() const { return waiting_; }

private:
    struct peer_link {
        std::uint64_t nonce = 0; // of the peer's process

        presence::cursor steps;
        messages::position next_message = 0;
        messages::position first_message = 0; // the link gets none before this one
        messages::position linked_at = 0;     // the end of the queue when the link came

        // Credit, as presence_message counts it.
        std::uint64_t sent = 0;
        std::uint64_t sent_taken = 0;
        std::uint64_t taken = 0;
        std::uint64_t taken_reported = 0;

        std::vector<std::uint64_t> sent_links; // our peers as this peer knows them; sorted
        bool knows_links = false;              // `sent_links` are all of them
        std::set<std::uint64_t> their_links;
        std::optional<onward_links> onward; // for what comes from this peer; nothing if stale
    };

    void follow_sessions();
    [[nodiscard]] const onward_links& onward_from(session_id id, peer_link& from);
    [[nodiscard]] bool has_news() const;
    void send_all(bool with_credit);
    [[nodiscard]] bool send_frame(session_id id, peer_link& to);
    void write_links(peer_link& to, messages::position from, byte_writer& out) const;

    const engine_options& options_;
    step_context& step_;
    const durability& durability_;
    presence& presence_;
    messages& messages_;
    const membership& membership_;
    sessions& sessions_;
    session_teardown& teardown_;

    earlier_writes waiting_;
    std::map<session_id, peer_link> links_; // of open sessions whose peers know presence
    std::uint64_t followed_news_ = 0;       // membership::news when `links_` was made
    std::map<std::string, instant> expected_since_;

    // The revision of presence and the end of the message queue when all links were last served.
    std::uint64_t sent_revision_;
    messages::position sent_end_ = 0;
    bool some_link_is_behind_ = false; // a link that has credit may lack something older
    instant next_frames_;
};

} // namespace weft
