#pragma once
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/session.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

#include <map>
#include <optional>
#include <vector>

namespace weft {

// Owns the sessions with members, or those with devices (device_sessions), and counts the bytes that are on
// their way over each link. Decides how much may be handed to a link, and when a link counts as stalled.
// A loop over this class visits only sessions over links. A part that wants the detours asks for them.
class sessions {
public:
    sessions(const engine_options& options, step_context& step, durability& durability,
             const history& history, peers& peers);

    session& add(session fresh) {
        if (const link_timeouts& its = fresh.beats.timeouts;
            its.handshake_ms > limits::handshake_ms_max)
            slow_handshake_ms_ = std::max(slow_handshake_ms_, its.whole_handshake_ms());
        auto& table = fresh.detour ? detours_ : all_;
        return table.emplace(fresh.id, std::move(fresh)).first->second;
    }
    // Takes a session out. Only `session_teardown` does that.
    [[nodiscard]] std::optional<session> remove(session_id id);
    void clear() {
        all_.clear();
        detours_.clear();
    }

    // Null if the link is gone.
    [[nodiscard]] session* find(session_id id);
    [[nodiscard]] session& at(session_id id) {
        return is_detour(id) ? detours_.at(id) : all_.at(id);
    }
    [[nodiscard]] const session& at(session_id id) const {
        return is_detour(id) ? detours_.at(id) : all_.at(id);
    }
    [[nodiscard]] bool is_detour(session_id id) const {
        return !detours_.empty() && detours_.contains(id);
    }
    [[nodiscard]] std::map<session_id, session>& detours() { return detours_; }
    [[nodiscard]] const std::map<session_id, session>& detours() const { return detours_; }
    // The sessions over links, and then the detours.
    [[nodiscard]] std::vector<const session*> with_detours() const;
    [[nodiscard]] std::map<session_id, session>& all() { return all_; }
    [[nodiscard]] auto begin() { return all_.begin(); }
    [[nodiscard]] auto end() { return all_.end(); }
    [[nodiscard]] auto begin() const { return all_.begin(); }
    [[nodiscard]] auto end() const { return all_.end(); }
    [[nodiscard]] std::size_t size() const { return all_.size(); }
    // Null while it is not known who is there.
    [[nodiscard]] peer_entry* entry_of(const session& s) {
        return s.peer ? &peers_[*s.peer] : nullptr;
    }
    // Whether an operator named the peer of that session.
    [[nodiscard]] bool is_named_peer(const session& s) const;
    [[nodiscard]] bool is_metered(const session& s) const {
        return options_.line == line_kind::metered || s.has(feature_metered);
    }
    // For the calls of `peers` that look for a free entry.
    [[nodiscard]] peers::used_by_link used_entries() const;

    // A device gets only what device_gate.hpp lets out.
    void send(const session& s, message what) {
        if (s.device) return send_to_device(s, std::move(what));
        step_.ask(send_message{s.id, std::move(what)});
    }
    // Something of that peer cannot be applied: reports it, and tells the peer.
    void block(session& s, const error& why);
    // Counts what the peer said is on its disk.
    void note_durable(const session& s);
    // Grows with each such call, and with each session that ends.
    [[nodiscard]] std::uint64_t durable_news() const { return durable_news_; }

    // How many bytes may be handed to the link now: within the link's share of the budget for buffers, and
    // within the peer's credit.
    [[nodiscard]] std::size_t room(const session& s) const;
    void hand_to_link(session& s, std::size_t size);
    // A large run that waits for several thin lines is in memory once, and counts once.
    void hand_to_link(session& s, const shared_bytes& run);
    // Whether the link takes nothing of what was sent, or the peer confirms nothing. A slow link that takes
    // something is not stalled, nor one over which nothing is to be sent.
    [[nodiscard]] bool stalled(const session& s) const;
    // When the link counts as stalled, unless something moves before.
    [[nodiscard]] instant stalls_at(const session& s) const;
    // Runs that waited for space on the disk are sent from now on.
    void disk_has_space();

    // Frames were handed to the session's link. `owed`: they hold something that the peer must confirm.
    void count_sent(session_id id, std::size_t frame_bytes, bool owed, instant when);
    // The link has taken `frame_bytes` of these frames: a peer that takes a large one slowly is not stalled.
    void count_taken(session_id id, std::uint64_t frame_bytes, instant when);
    // A part of a frame arrived: a peer that sends a large one over a slow link is not silent.
    void count_heard(session_id id, instant when);
    // A frame came that is not for this core.
    void count_came(session_id id, std::size_t frame_bytes, instant when);
    // As in paced_line. A session that waits for its turn on a line that moves is not stalled.
    void count_line(session_id id, std::optional<instant> confirmed_at,
                    std::optional<instant> peer_backlog_at, bool is_fast);
    // The session's link has sent everything. If waits_for_room() then, call core::step with `woken`.
    void count_drained(session_id id, instant when);
    [[nodiscard]] bool waits_for_room() const;
    [[nodiscard]] bool waits_for_room(const session& s) const;
    // Handed to all links and not drained yet.
    [[nodiscard]] std::size_t sending_bytes() const { return sending_bytes_; }

    // The version vectors that peers send have a budget, too. Counts those of a session again.
    void count_vectors(session& s);
    // The session whose vectors take most, if all together are over the budget; else null.
    [[nodiscard]] const session* over_budget() const;
    [[nodiscard]] std::size_t vector_bytes() const { return vector_bytes_; }

    // Within this time a living member is linked again after a break, also over the slowest line so far.
    [[nodiscard]] std::int64_t relink_ms() const {
        return limits::withdrawal_ms + slow_handshake_ms_;
    }

    // Of each session, and of the sums over all.
    void check_invariants() const;

private:
    void send_to_device(const session& s, message what);
    [[nodiscard]] bool owes(const session& s) const;
    void release_undrained(session& s);

    const engine_options& options_;
    step_context& step_;
    durability& durability_;
    const history& history_;
    peers& peers_;

    std::map<session_id, session> all_;
    std::map<session_id, session> detours_;
    std::size_t sending_bytes_ = 0;
    std::uint64_t durable_news_ = 0;
    // How often each waits. Until then its memory is kept, so that no other run gets its address.
    std::map<run_in_memory, std::pair<shared_bytes, std::size_t>> shared_runs_;
    std::size_t vector_bytes_ = 0;
    std::int64_t slow_handshake_ms_ = 0;
};

} // namespace weft
