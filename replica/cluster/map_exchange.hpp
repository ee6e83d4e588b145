#pragma once
#include "replica/cluster/map_frame.hpp"
#include "replica/history/durability.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/peer_rules.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/session_teardown.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/event.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"
#include "topology/link_map.hpp"

#include <functional>
#include <map>
#include <unordered_map>
#include <vector>

namespace weft {

// Owns the map of working links, and decides what each neighbour is sent of it. Gives the result to
// `member_reach`. docs/internals/protocol.md, "The map of links", has the rules.
//
//   edge     a partial or metered member. It gets no records, because its links are thin or have a price
//   view     what an edge gets instead: whom its neighbour reaches. Over a metered link it has to ask
//   full     a member whose disk is full passes no changes on. It takes views in the place of records, so no
//            way leads through it, and its neighbours search for each other
//   bridge   an edge that alone joins two parts of the cluster. It takes records and passes them on
class map_exchange {
public:
    map_exchange(const engine_options& options, step_context& step, const durability& durability,
                 membership& membership, peers& peers, sessions& sessions,
                 session_teardown& session_teardown, peer_rules& peer_rules, std::uint64_t nonce);

    // Takes frames of the map, and the notice that a neighbour stops.
    void on_received(const received& got);
    void tick() {
        if (step_.now >= std::min(next_poll_, due())) poll();
    }
    [[nodiscard]] instant due() const {
        const bool has_news =
            is_stale_ || seen_news_ != membership_.news() || seen_question_ != reach_.asked();
        return std::max(next_batch_, has_news ? step_.now : next_timer_);
    }

    // Somebody wants to know whom this member reaches. If a neighbour has to be asked for that, it is, and
    // the result is true. At most one such question is sent for each keep-alive.
    bool ask_if_outdated(instant now);
    // Calls back, through an effect, once the last question is answered, or after limits::map_answer_ms_max.
    void wait_for_answers(instant now, std::function<void(result<void>)> callback);
    void cancel(const error& why);

    [[nodiscard]] const link_map& map() const { return map_; }
    // Grows whenever the map may have changed.
    [[nodiscard]] std::uint64_t revision() const { return revision_; }
    // Whether it has the records of others. An edge usually knows only its own links.
    [[nodiscard]] bool wants_records() const { return wants_records_; }
    // Whom this member is to search for, as its neighbours say. Nothing if its own map shows that.
    [[nodiscard]] std::optional<std::set<std::string>> missing_by_neighbours() const;
    // What the peer has stated about this link; null if nothing has come.
    [[nodiscard]] const stated_link* stated_by_peer(const session& s) const;
    void check_invariants() const;

private:
    // What has passed over one link.
    struct neighbour {
        bool wants_records = false;
        bool needs_bridge = false;
        bool has_listed = false; // the records that it has
        bool has_sent_own = false;
        std::unordered_map<std::uint64_t, std::uint64_t> has; // the number of each record, by nonce
        link_record view;
        std::optional<instant> view_at;
        std::uint64_t question = 0; // that it waits for
        std::uint64_t answered = 0;
        std::vector<std::string> missing;

        bool sent_wants = false;
        bool sent_needs = false;
        bool sent_list = false;
        std::uint64_t sent_own = 0;
        std::uint64_t sent_view = 0;
        std::uint64_t sent_question = 0;
        std::vector<std::string> sent_missing;
        std::set<std::uint64_t> lacked;         // records that it is to send whole
        instant needed_from = instant::never(); // as a bridge
        std::optional<instant> paid_until;      // see may_send
    };

    void on_frame(const session& s, const map_frame& frame);
    void poll();
    void refresh();
    void follow_sessions();
    [[nodiscard]] std::vector<stated_link> own_links();
    [[nodiscard]] const link_record* record_of(const session& s, const neighbour& n) const;
    void forget_and_miss(const map_reach& alive);
    void report(const map_reach& alive);
    [[nodiscard]] std::vector<std::string> behind_partial(const map_reach& working) const;
    void adopt_stops(const map_reach& working);
    void add_view(const session& s, const neighbour& n, member_reach::findings& to);
    void find_bridges();
    void state_view();
    [[nodiscard]] bool may_send(const session& s, const neighbour& n);
    void send(const session& s, neighbour& n, const map_reach& alive);
    void add_records(const session& s, neighbour& n, const map_reach& alive, map_frame& to);
    void add_missing(const session& s, neighbour& n, map_frame& to);
    [[nodiscard]] bool joins_others(const session& s) const;
    void answer_callers();
    [[nodiscard]] bool is_own_edge() const {
        return options_.is_partial() || options_.line == line_kind::metered;
    }
    void wake_at(instant when) { next_timer_ = std::min(next_timer_, when); }

    const engine_options& options_;
    step_context& step_;
    const durability& durability_;
    membership& membership_;
    peers& peers_;
    sessions& sessions_;
    session_teardown& teardown_;
    peer_rules& peer_rules_;
    member_reach& reach_;
    const std::uint64_t nonce_;

    link_map map_;
    link_record view_;
    std::map<session_id, neighbour> neighbours_; // of releases that know the map
    std::map<std::string, std::uint64_t>
        stopped_;               // neighbours that stopped cleanly, with their nonces
    bool has_recalled_ = false; // those that an earlier process knew of
    bool wants_records_ = false;
    bool was_disk_full_ = false;
    std::optional<instant> missing_since_;
    instant next_reminder_; // of missing records
    std::vector<std::pair<instant, std::function<void(result<void>)>>> callers_;

    bool is_stale_ = true;
    std::uint64_t revision_ = 0;
    std::uint64_t seen_news_ = 0;
    std::uint64_t seen_question_ = 0;
    instant next_batch_;
    instant next_poll_;
    instant next_timer_ = instant::never();
};

} // namespace weft
