#include "replica/links/watchdog.hpp"

#include "base/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

// A silent session is doubted this long before its time is up.
constexpr std::int64_t doubt_ms = 1'000;
static_assert(doubt_ms < limits::silence_ms_max && doubt_ms < limits::handshake_ms_max);
// A quiet link waits so long for an answer: a radio may have to wake first. After a change of the network,
// any link waits less.
constexpr std::int64_t quiet_answer_ms = 15'000;
constexpr std::int64_t suspect_answer_ms = 3'000;

// When a session that is not open has to end. Our Hello may be the answer to a preface, and then the peer
// needs another round trip.
instant hello_due(const session& s) {
    if (s.runs_program()) return s.opened.after_ms(limits::program_start_ms_max);
    return std::max(s.opened, s.greeting.greeted_at).after_ms(s.beats.timeouts.handshake_ms);
}

} // namespace

watchdog::watchdog(const engine_options& options, step_context& step, history& history,
                   sessions& sessions, interests& interests, session_teardown& session_teardown,
                   lags& lags, heartbeats& heartbeats, const state_giver& giver)
    : options_(options), step_(step), history_(history), sessions_(sessions), interests_(interests),
      teardown_(session_teardown), lags_(lags), heartbeats_(heartbeats), giver_(giver) {}

// A channel of an area may be silent, and its Hello may wait behind frames of other areas. The member's link
// is watched.
instant watchdog::doubted_from(const session& s) const {
    if (!options_.is_common()) return instant::never();
    const std::int64_t silence_ms = s.beats.timeouts.silence_ms;
    if (s.open && s.beats.is_suspect && s.expects_answer()) {
        const std::int64_t slower_ms = silence_ms - limits::silence_ms_max;
        return s.beats.expects_from.after_ms(suspect_answer_ms + slower_ms - doubt_ms);
    }
    if (s.beats.is_prompt) {
        if (s.beats.pinged <= s.beats.answered) return instant::never();
        // What an area has sent is noticed up to one heartbeat later.
        return std::max(s.beats.expects_from.after_ms(silence_ms - limits::heartbeat_ms),
                        s.last_heard.after_ms(silence_ms))
            .after_ms(-doubt_ms);
    }
    if (s.is_quiet())
        return s.expects_answer()
                   ? s.beats.expects_from.after_ms(std::max(quiet_answer_ms, silence_ms) - doubt_ms)
                   : instant::never();
    return s.open ? s.last_heard.after_ms(silence_ms - doubt_ms) : hello_due(s).after_ms(-doubt_ms);
}

// Why a session has to end: no Hello came, or the peer was silent for too long. A process that was suspended
// or busy may find a peer silent only because it has not read its input yet. So the session is checked twice,
// with time to read in between.
std::optional<error> watchdog::why_lost(session& s) const {
    if (step_.now < doubted_from(s)) {
        s.doubted.reset();
        return std::nullopt;
    }
    if (!s.doubted) s.doubted = step_.now;
    if (step_.now.ms_since(*s.doubted) < doubt_ms) return std::nullopt;
    if (!s.open) {
        if (step_.now < hello_due(s)) return std::nullopt;
        if (s.greeting.held) return removal_of_member(s.greeting.held->name);
        return error{errc::link_lost, s.url + ": no Hello within " +
                                          std::to_string(hello_due(s).ms_since(s.opened)) + " ms"};
    }
    std::int64_t silent_ms = step_.now.ms_since(s.last_heard);
    if (!s.beats.is_suspect && silent_ms < s.beats.timeouts.silence_ms) return std::nullopt;
    return error{errc::link_lost,
                 s.name + " (" + s.url + ") was silent for " + std::to_string(silent_ms) + " ms"};
}

void watchdog::tick() {
    std::vector<std::pair<session_id, error>> lost;
    std::vector<std::pair<session_id, std::uint32_t>> taking_nothing; // and for how many ms
    bool refresh = false;
    for (auto& [id, s] : sessions_) {
        if (auto why = why_lost(s)) {
            lost.emplace_back(id, std::move(*why));
            continue;
        }
        if (!s.open) continue;
        if (sessions_.stalled(s)) {
            taking_nothing.emplace_back(id, s.beats.timeouts.stall_ms());
            continue;
        }
        heartbeats_.tick(s);
        lags_.probe(s);
        if (step_.now < s.interest.next_repair) continue;
        s.interest.next_repair = step_.now.after_ms(limits::repair_ms);
        if (giver_.left_behind(s)) {
            lost.emplace_back(id, error{errc::closed,
                                        "our log does not reach back to it any more; it comes back "
                                        "and fetches the state"});
            continue;
        }
        refresh = interests_.check_for_repair(s) || refresh;
    }
    for (const auto& [id, why] : lost) teardown_.drop(id, why, false);
    for (const auto& [id, stall_ms] : taking_nothing) {
        error why{errc::over_limit, "the peer accepted none of the data that was sent for " +
                                        std::to_string(stall_ms / 1000) + " s"};
        step_.ask(close_link{id, notice_message{why.code, why.detail, true}});
        teardown_.forget(id, why);
    }
    if (history_.held().runs() > 0) {
        history_.drop_orphans([this](session_id id) { return sessions_.find(id) == nullptr; },
                              {step_.now.ns - std::int64_t{limits::silence_ms_max} * 1'000'000});
    }
    if (refresh) interests_.refresh();
}

instant watchdog::due() const {
    instant out = instant::never();
    for (const auto& [id, s] : sessions_) {
        if (s.open) {
            out = std::min({out, s.beats.next_heartbeat, sessions_.stalls_at(s)});
            // Only a step learns what the areas have sent.
            if (s.is_quiet() && options_.is_common())
                out = std::min(out, step_.now.after_ms(limits::heartbeat_ms));
            if (interests_.may_need_repair(s) || giver_.left_behind(s))
                out = std::min(out, s.interest.next_repair);
        }
        out = std::min(out, s.doubted ? s.doubted->after_ms(doubt_ms) : doubted_from(s));
    }
    return out;
}

} // namespace weft
