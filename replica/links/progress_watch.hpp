#pragma once
#include "clock/version_vector.hpp"
#include "replica/links/detours.hpp"
#include "replica/step/step_context.hpp"
#include "replica/step/subscription_table.hpp"
#include "replica/types/peer_progress.hpp"
#include "replica/types/subscription.hpp"

#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// One of the two is enough. Without an entry no link is expected. Then the wait ends with `not_held` if the
// member lacks the area.
struct awaited_peer {
    std::optional<peer_id> entry = {};
    std::string member = {};
};

// Owns the callers that wait for a peer, and the subscribers to peer_progress. Costs nothing while there are
// none.
//
// A peer confirms changes by itself only after limits::ack_delay_ms. To spare a waiting caller that delay,
// the peer is asked. A member without a link is asked over a detour.
class progress_watch {
public:
    using callback = std::function<void(result<void>)>;

    // `here` is all that this replica has.
    void wait(const awaited_peer& peer, peer_wait what, const version_vector& here, instant now,
              instant deadline, callback done);
    // Waits until every linked peer has all of `here`. If some of that is newer than the replica's start,
    // peers that are being dialed for the first time count as linked: no peer can have it yet.
    void wait_for_linked(const version_vector& here, instant now, instant deadline, callback done);
    void start(const version_vector& there) { started_with_ = there; }
    [[nodiscard]] subscription_id subscribe(progress_callback callback);
    void unsubscribe(subscription_id id) { subscribers_.erase(id); }

    // At the end of a step.
    void poll(step_context& step, std::map<session_id, session>& sessions, const peer_table& peers,
              detours& relayed, const version_vector& applied);
    [[nodiscard]] instant deadline() const;
    // Ends all waits with this error.
    void cancel(step_context& step, const error& why);

    [[nodiscard]] bool is_watched() const { return !waiting_.empty() || !subscribers_.empty(); }

private:
    struct waiter {
        std::optional<peer_id> peer; // without this and `member`: all that are linked
        peer_wait what{};
        std::optional<version_vector> target; // not known until the peer said what it has
        instant asked;
        instant deadline;
        callback done;
        // When peers are asked next what they have, and how long to wait after that.
        instant next_question = instant::never();
        std::int64_t pause_ms = 1;
        bool sent = false; // all of `target` went to them
        bool awaits_dials = false;
        std::string member = {}; // the peer's name, once it is known
        detour_lease detour = {};

        [[nodiscard]] bool is_for_all() const { return !peer && member.empty(); }
    };
    [[nodiscard]] static const error* add_detour(waiter& one, detours& relayed,
                                                 std::vector<session*>& with);
    static bool reached(waiter& one, const std::vector<session*>& with, const step_context& step,
                        const version_vector& applied);
    static void ask(waiter& one, const std::vector<session*>& with, instant now);

    version_vector started_with_;
    std::list<waiter> waiting_;
    std::map<subscription_id, progress_callback> subscribers_;
    std::map<std::string, peer_progress> notified_;
    // Starts high, so that the ids differ from those of other subscriptions.
    std::uint64_t next_subscriber_ = first_subscription::of_progress;
};

} // namespace weft
