#include "replica/links/sessions.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "replica/links/device_gate.hpp"

#include <algorithm>

namespace weft {
namespace {

// Runs handed to a link before it is drained: enough to keep it busy, too little to be a queue.
constexpr std::size_t link_bytes_max = 4 * limits::batch_bytes_target;
// A silent link ends before another is asked, so that the other goes on with its pieces.
constexpr std::int64_t backlog_lasts_ms = limits::silence_ms_max + limits::heartbeat_ms;

} // namespace

sessions::sessions(const engine_options& options, step_context& step, durability& durability,
                   const history& history, peers& peers)
    : options_(options), step_(step), durability_(durability), history_(history), peers_(peers) {}

std::optional<session> sessions::remove(session_id id) {
    auto gone = (is_detour(id) ? detours_ : all_).extract(id);
    if (gone.empty()) return std::nullopt;
    ++durable_news_;
    session& s = gone.mapped();
    release_undrained(s);
    vector_bytes_ -= s.flow.counted_bytes;
    return std::move(s);
}

session* sessions::find(session_id id) {
    auto found = all_.find(id);
    if (found != all_.end()) return &found->second;
    return is_detour(id) ? &detours_.at(id) : nullptr;
}

std::vector<const session*> sessions::with_detours() const {
    std::vector<const session*> out;
    for (const auto* table : {&all_, &detours_}) {
        for (const auto& [id, s] : *table) out.push_back(&s);
    }
    return out;
}

bool sessions::is_named_peer(const session& s) const { return s.peer && peers_[*s.peer].given; }

peers::used_by_link sessions::used_entries() const {
    return [this](peer_id which) {
        return std::any_of(all_.begin(), all_.end(),
                           [which](const auto& e) { return e.second.peer == which; });
    };
}

void sessions::send_to_device(const session& s, message what) {
    if (auto shown = shown_to_device(std::move(what)))
        step_.ask(send_message{s.id, std::move(*shown)});
}

void sessions::block(session& s, const error& why) {
    s.forked = s.forked || why.code == errc::dot_reused;
    if (s.blocked && s.blocked->detail == why.detail) return;
    s.blocked = why;
    if (peer_entry* entry = entry_of(s)) entry->blocked = why;
    step_.report(severity::error, "session.blocked", s.name + ": " + to_string(why));
    send(s, notice_message{why.code, why.detail, false});
}

void sessions::note_durable(const session& s) {
    ++durable_news_;
    peer_entry* entry = entry_of(s);
    if (entry == nullptr || s.stands_still()) return;
    entry->durable.join(s.their_durable);
    entry->has.join(s.their_durable);
    if (!entry->counted_as.empty())
        durability_.of_members().seen_by(entry->counted_as, s.their_durable);
}

// ---- bytes on their way

std::size_t sessions::room(const session& s) const {
    std::size_t share = limits::buffer_share(options_.buffer_bytes_max);
    std::size_t own = std::clamp(share / std::max<std::size_t>(all_.size(), 1),
                                 limits::batch_bytes_target, link_bytes_max);
    if (!options_.is_common() || s.detour) own = limits::batch_bytes_target; // many share one link
    own = std::min(own, s.state.difference.slice_bytes);
    std::uint64_t limit = s.flow.acked_bytes + limits::credit_bytes;
    if (s.flow.undrained_bytes >= own || sending_bytes_ >= share || s.flow.sent_bytes >= limit)
        return 0;
    return std::min(own - s.flow.undrained_bytes,
                    static_cast<std::size_t>(limit - s.flow.sent_bytes));
}

void sessions::hand_to_link(session& s, std::size_t size) {
    if (!owes(s)) s.flow.moved = step_.now;
    s.flow.undrained_bytes += size;
    sending_bytes_ += size;
}

void sessions::hand_to_link(session& s, const shared_bytes& run) {
    hand_to_link(s, run.view.size());
    if ((s.greeting.features & feature_pieces) == 0 || run.view.size() < limits::batch_bytes_target)
        return;
    s.flow.shared_runs.emplace_back(reinterpret_cast<std::uintptr_t>(run.view.data()),
                                    run.view.size());
    auto& [kept, uses] = shared_runs_[s.flow.shared_runs.back()];
    kept = run;
    if (uses++ > 0) sending_bytes_ -= run.view.size();
}

void sessions::release_undrained(session& s) {
    for (const run_in_memory& run : std::exchange(s.flow.shared_runs, {})) {
        if (--shared_runs_.at(run).second > 0) {
            sending_bytes_ += run.second;
        } else {
            shared_runs_.erase(run);
        }
    }
    sending_bytes_ -= std::exchange(s.flow.undrained_bytes, 0);
}

// Whether the peer has yet to take or confirm something. On a full disk runs are not sent yet.
bool sessions::owes(const session& s) const {
    return !durability_.disk_full() &&
           (s.flow.undrained_bytes > 0 || s.flow.sent_bytes > s.flow.acked_bytes);
}

instant sessions::stalls_at(const session& s) const {
    instant out = owes(s) ? s.flow.moved.after_ms(s.beats.timeouts.stall_ms()) : instant::never();
    if (s.flow.frames_taken < s.flow.frames_bytes)
        out = std::min(out, s.flow.link_moved.after_ms(s.beats.timeouts.stall_ms()));
    return out;
}

bool sessions::stalled(const session& s) const { return step_.now >= stalls_at(s); }

void sessions::disk_has_space() {
    for (auto& [id, s] : all_) s.flow.moved = step_.now;
}

void sessions::count_sent(session_id id, std::size_t frame_bytes, bool owed, instant when) {
    session* s = find(id);
    if (s == nullptr) return;
    if (peer_entry* entry = entry_of(*s)) entry->traffic.bytes_out += frame_bytes;
    if (s->flow.frames_taken == s->flow.frames_bytes) s->flow.link_moved = when;
    s->flow.frames_bytes += frame_bytes;
    // What follows a frame of the peer so soon is taken for an answer itself.
    constexpr std::int64_t answering_ms = 2'500;
    if (owed || when.ms_since(s->last_heard) > answering_ms) s->expect_answer(when);
    if (owed) s->flow.owed_end = s->flow.frames_bytes;
}

void sessions::count_taken(session_id id, std::uint64_t frame_bytes, instant when) {
    session* s = find(id);
    if (s == nullptr || frame_bytes <= s->flow.frames_taken) return;
    s->flow.link_moved = when;
    if (s->flow.frames_taken < s->flow.owed_end) s->flow.moved = when;
    s->flow.frames_taken = frame_bytes;
}

void sessions::count_heard(session_id id, instant when) {
    session* s = find(id);
    if (s == nullptr) return;
    s->last_heard = s->flow.moved = when; // the peer's Ack may be queued behind that frame
}

void sessions::count_came(session_id id, std::size_t frame_bytes, instant when) {
    count_heard(id, when);
    session* s = find(id);
    if (peer_entry* entry = s == nullptr ? nullptr : entry_of(*s))
        entry->traffic.bytes_in += frame_bytes;
}

void sessions::count_line(session_id id, std::optional<instant> confirmed_at,
                          std::optional<instant> peer_backlog_at, bool is_fast) {
    session* s = find(id);
    if (s == nullptr) return;
    if (confirmed_at) {
        s->flow.moved = std::max(s->flow.moved, *confirmed_at);
        s->flow.link_moved = std::max(s->flow.link_moved, *confirmed_at);
    }
    if (!peer_backlog_at) return;
    s->flow.moved = std::max(s->flow.moved, *peer_backlog_at); // its Ack may wait there
    s->flow.backlog_until =
        peer_backlog_at->after_ms(is_fast ? limits::repair_ms : backlog_lasts_ms);
}

void sessions::count_drained(session_id id, instant when) {
    session* s = find(id);
    // Only runs count as progress. Draining other frames shows merely that the peer reads.
    if (s == nullptr || s->flow.undrained_bytes == 0) return;
    s->flow.moved = when;
    if (s->state.serving && s->state.serve_next < s->state.serving->size)
        s->state.last_served_at = when;
    release_undrained(*s);
}

bool sessions::waits_for_room(const session& s) const {
    return s.open && (s.state.serving || s.state.difference.is_given ||
                      s.sending.cursor < history_.tail().end());
}

bool sessions::waits_for_room() const {
    return std::ranges::any_of(all_, [this](const auto& e) { return waits_for_room(e.second); }) ||
           std::ranges::any_of(detours_,
                               [](const auto& e) { return e.second.state.serving.has_value(); });
}

// ---- version vectors

void sessions::count_vectors(session& s) {
    std::size_t bytes_now = s.vector_bytes();
    vector_bytes_ += bytes_now - std::exchange(s.flow.counted_bytes, bytes_now);
}

const session* sessions::over_budget() const {
    if (vector_bytes_ <= limits::buffer_share(options_.buffer_bytes_max)) return nullptr;
    return std::ranges::max(with_detours(), {},
                            [](const session* s) { return s->flow.counted_bytes; });
}

void sessions::check_invariants() const {
    std::size_t undrained = 0;
    std::size_t vectors = 0;
    std::size_t run_uses = 0;
    for (const session* each : with_detours()) {
        const session& s = *each;
        s.check_invariants();
        WEFT_CHECK(s.detour.has_value() == is_detour(s.id));
        WEFT_CHECK(&at(s.id) == each && s.sending.cursor <= history_.tail().end());
        WEFT_CHECK(!s.open || s.device || s.detour || peers_[*s.peer].name == s.name);
        undrained += s.flow.undrained_bytes;
        vectors += s.flow.counted_bytes;
        run_uses += s.flow.shared_runs.size();
    }
    for (const auto& [run, kept] : shared_runs_) {
        undrained -= (kept.second - 1) * run.second;
        run_uses -= kept.second;
    }
    WEFT_CHECK(undrained == sending_bytes_ && vectors == vector_bytes_ && run_uses == 0);
}

} // namespace weft
