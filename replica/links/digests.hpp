#pragma once
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/links/checks.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/step_context.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// Owns the `checks` that are under way, and `peer_entry::digest`. Finds out whether peers hold the same
// state. Heartbeats tell that where two version vectors happen to be equal; a check finds it out at any time.
class digests final : checked_replica {
public:
    digests(step_context& step, const own_ids& ids, const durability& durability, history& history,
            const peers& peers, sessions& sessions);

    struct compared_peer {
        std::string name;
        replica_id id{};
        result<session_id> over;
        bool other_rules = false;
    };
    // That peer, or all that are linked or should be.
    [[nodiscard]] std::vector<compared_peer> peers_to_compare(std::optional<peer_id> only) const;
    // Compares this state with that of each peer, over a link or a detour. Each comparison is
    // at a version vector that both sides reach, while everything goes on. Calls back, through an effect,
    // when all outcomes are known. A comparison that has not begun by `deadline` is timed_out; one that has
    // begun may take check_ms_max.
    using verify_callback = std::function<void(std::vector<peer_verification>)>;
    void verify(const std::vector<compared_peer>& peers, instant deadline, verify_callback done);
    // Compares the digest in a heartbeat, if the peer's version vector is ours.
    void compare(session& s, const heartbeat_message& beat);
    // When two digests were compared last; before 0 if never.
    [[nodiscard]] instant compared() const { return digest_compared_; }

    // As in `checks`.
    void on_check(session& s, const check_message& incoming) {
        checks_.on_check(for_checks(), s, incoming);
    }
    void on_digests(session& s, const digests_message& incoming) {
        checks_.on_digests(for_checks(), s, incoming);
    }
    void on_log_read(const log_read& read) { checks_.on_log_read(for_checks(), read); }
    void tick() { checks_.tick(for_checks()); }
    [[nodiscard]] instant due() const { return checks_.due(step_.now, history_.tail().end()); }
    [[nodiscard]] log_index log_needed() const { return checks_.log_needed(history_.tail().end()); }
    void end_all(const error& why) { checks_.end_all(for_checks(), why); }
    void forget(session_id id, const error& why) { checks_.forget(step_, id, why); }
    void cancel(const error& why) { checks_.forget_all(step_, why); }

private:
    [[nodiscard]] checks::view for_checks() {
        return {step_, history_.tail(), history_.applied(), history_.floor(), ids_.id(), sessions_,
                *this};
    }
    [[nodiscard]] state_image freeze() override;
    [[nodiscard]] paging pages() const override { return history_.pages(); }
    [[nodiscard]] std::string why_missing(dot operation) const override;
    void note_comparison(session& s, const state_digest& ours, const state_digest& theirs) override;
    void note_keys(session& s, const std::string& keys) override;

    step_context& step_;
    const own_ids& ids_;
    const durability& durability_;
    history& history_;
    const peers& peers_;
    sessions& sessions_;

    checks checks_;
    instant digest_compared_{-1};
};

} // namespace weft
