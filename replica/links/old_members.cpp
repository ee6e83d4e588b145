#include "replica/links/old_members.hpp"

#include <algorithm>

namespace weft {
namespace {

// How long status still shows a peer that was shut out, after it has gone.
constexpr std::int64_t shut_out_shown_ms = 60'000;

error too_old_for_data(const std::string& name) {
    return {
        errc::incompatible,
        "the weft of '" + name +
            "' is too old: it cannot read what this cluster holds. Upgrade weft there, and start "
            "it on the same directory; until then it gets no changes"};
}

} // namespace

old_members::old_members(step_context& step, member_formats& formats, const history& history,
                         membership& membership, peers& peers, sessions& sessions,
                         session_teardown& session_teardown)
    : step_(step), formats_(formats), history_(history), membership_(membership), peers_(peers),
      sessions_(sessions), teardown_(session_teardown) {}

void old_members::learn(session& s, const hello_message& hello) {
    bool news = formats_.learn(hello.formats);
    auto own = std::find_if(hello.formats.begin(), hello.formats.end(),
                            [&](const member_format& f) { return f.member == hello.name; });
    s.greeting.reads = own == hello.formats.end() ? 1 : own->level;
    if (own == hello.formats.end()) {
        news = (is_stray_old_release(s, hello) ? formats_.leave_out(hello.name)
                                               : formats_.meet_silent(hello.name)) ||
               news;
    }
    if (peer_entry* dialed = sessions_.entry_of(s))
        news = !std::exchange(dialed->met, true) || news;
    if (news) formats_changed();
}

void old_members::hear(std::span<const member_format> stated) {
    if (formats_.learn(stated)) formats_changed();
}

// An old release that starts empty was started by mistake if nobody named it as a peer and all other members
// are newer. No format is held back for it. A real upgrade differs: it has other old members.
bool old_members::is_stray_old_release(const session& s, const hello_message& hello) const {
    if (!hello.applied.empty() || history_.applied().empty() || sessions_.is_named_peer(s))
        return false;
    if (membership_.listed().find(hello.name) != nullptr) return false;
    bool may_be_named = std::any_of(peers_.begin(), peers_.end(), [&](const peer_entry& p) {
        return p.configured && (!p.met || p.name == hello.name);
    });
    return !may_be_named && formats_.unable_to_read(types_level).empty();
}

// The news is stored for the next process, and heartbeats tell it to all peers soon. While a hundred members
// start, there is news all the time.
void old_members::formats_changed() {
    membership_.mark(stale::own_entry);
    if (membership_.listed().shape.has_root()) membership_.mark(stale::plan);
    step_.store_identity();
    std::int64_t together_ms =
        std::max<std::int64_t>(100, std::int64_t{10} * static_cast<std::int64_t>(sessions_.size()));
    instant at = std::max(step_.now, next_formats_at_);
    if (at == step_.now) next_formats_at_ = step_.now.after_ms(together_ms);
    for (auto& [id, s] : sessions_) s.beats.next_heartbeat = std::min(s.beats.next_heartbeat, at);
}

bool old_members::leave_out(const std::string& name) {
    if (!formats_.remove(name)) return false;
    formats_changed();
    step_.again();
    return true;
}

bool old_members::reads_our_data(const session& s) {
    if (history_.objects().expiries().had_carried()) return s.greeting.reads >= moments_level;
    if (history_.objects().may_hold_level_4()) return s.greeting.reads >= run_format_3_level;
    return s.greeting.reads >= types_level ||
           formats_.held_level(history_.objects()) <= s.greeting.reads;
}

void old_members::shut_out(session& s) {
    if (std::exchange(s.too_old, true)) return;
    s.state.serving.reset();
    s.blocked = too_old_for_data(s.name);
    if (peer_entry* entry = sessions_.entry_of(s)) {
        entry->blocked = s.blocked;
        entry->too_old = true;
        ++entry->dialing.refusals; // it is dialed less and less often
    }
    step_.report_rate_limited(severity::warning, "member.too_old", s.name, s.blocked->detail);
}

void old_members::tick() {
    bool found =
        formats_.searches() && step_.now.ms_since(step_.started) >= member_formats::search_ms;
    if (found) formats_.end_search();
    found = formats_.let_searches_lapse(step_.now) || found;
    // A release that did not know the newest level took out only the members that were older than itself.
    if (std::exchange(seen_news_, membership_.news()) != membership_.news()) {
        for (const std::string& name : formats_.unable_to_read(format_level))
            found = (membership_.listed().is_gone(name) && formats_.leave_out(name)) || found;
    }
    const keyspace& state = history_.objects();
    if (formats_.leave_out_too_old(state, state.may_hold_level_4()) || found) formats_changed();
    for (peer_entry& p : peers_) {
        bool named = p.configured || p.joins || p.paused;
        bool went = p.too_old && !named && !p.session && !p.dialing.connecting;
        if (went && step_.now.ms_since(p.heard) >= shut_out_shown_ms) p = {};
    }
    std::vector<session_id> done;
    for (const auto& [id, s] : sessions_) {
        if (s.open && s.too_old && history_.applied().covers(s.their_applied)) done.push_back(id);
    }
    for (session_id id : done) teardown_.drop(id, too_old_for_data(sessions_.at(id).name), true);
}

instant old_members::due() const {
    instant out = formats_.next_lapse();
    if (formats_.searches()) out = std::min(out, step_.started.after_ms(member_formats::search_ms));
    for (const auto& [id, s] : sessions_) {
        if (s.open && s.too_old && history_.applied().covers(s.their_applied)) return step_.now;
    }
    return out;
}

} // namespace weft
