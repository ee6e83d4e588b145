#include "replica/links/lags.hpp"

#include "base/limits.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

constexpr std::int64_t sample_ms = 1'000;
constexpr std::int64_t silent_ms_min = 3 * std::int64_t{limits::heartbeat_ms};

} // namespace

lags::lags(const engine_options& options, step_context& step, const own_ids& ids,
           const history& history, const membership& membership, peers& peers, sessions& sessions)
    : options_(options), step_(step), ids_(ids), history_(history), membership_(membership),
      peers_(peers), sessions_(sessions) {}

// Just after a link is lost, a way may rest on links with a dead member that others have yet to withdraw.
// In a complete mesh, a common neighbour is asked about the member.
const member_way* lags::unmeasured_way(const peer_entry& p, instant now) const {
    const member_way* way = p.session ? nullptr : peers_.reach.relayed(p.name);
    if (way == nullptr || (p.ever_open && now.ms_since(p.heard) < limits::withdrawal_ms))
        return nullptr;
    return membership_.complete_mesh() && way->hops == 2 ? nullptr : way;
}

std::int64_t lags::lag_ms(const session& s, instant now) const {
    bool lacks = s.lag.probing && !s.their_applied.covers(history_.applied());
    return lacks ? now.ms_since(s.lag.probe_at) : 0;
}

std::int64_t lags::lag_ms(const peer_entry& p, instant now) const {
    if (p.session) {
        const session& s = sessions_.at(*p.session);
        std::int64_t lag = lag_ms(s, now);
        std::int64_t silent =
            options_.is_common() && !s.is_quiet() ? now.ms_since(s.last_heard) : 0;
        return silent >= silent_ms_min ? std::max(lag, silent) : lag;
    }
    if (const member_way* way = unmeasured_way(p, now)) {
        const std::array bounds_ms{std::uint64_t{0}, options_.lag_warning_ms,
                                   options_.lag_critical_ms};
        return static_cast<std::int64_t>(bounds_ms.at(way->lag));
    }
    if (stopped_afar(p)) return 0;
    instant known = std::max({p.plan.should_link_since, p.lag.vouched, p.lag.relayed});
    bool lacks = p.lag.lacks_since && !peers_.had_all(p);
    std::int64_t lag = lacks ? now.ms_since(std::max(*p.lag.lacks_since, known)) : 0;
    return std::max(lag, now.ms_since(std::max(p.heard, known)));
}

// The answer changes only with an acknowledgement or, if the peer had everything, with the next run.
void lags::probe(session& s) {
    bool may_change = std::exchange(s.lag.probe_stale, false) ||
                      (!s.lag.probing && s.lag.probed_end != history_.tail().end());
    if (!may_change) return;
    if (s.lag.probing && s.their_applied.covers(s.lag.probe)) s.lag.probing = false;
    if (!s.lag.probing && !s.their_applied.covers(history_.applied())) {
        s.lag.probing = true;
        s.lag.probe = history_.applied();
        s.lag.probe_at = step_.now;
    }
    s.lag.probed_end = history_.tail().end();
}

// A member without a working link to this replica may still get its changes through others. So a linked peer
// is asked about it: the first one on the way, or the one that answered last, or each in turn. The question
// names the same operation until it is answered, so that constant writes here do not keep it open. One
// message asks about all members; `asked` holds the sessions that got one.
void lags::ask_about_unlinked(peer_entry& p, std::set<session_id>& asked) {
    auto& [callback, upto, at, answered] = p.lag.asked;
    auto next =
        answered ? sessions_.all().lower_bound(callback) : sessions_.all().upper_bound(callback);
    if (const member_way* way = peers_.reach.relayed(p.name)) {
        if (auto via = peers_.named(way->via); via && peers_[*via].session)
            next = sessions_.all().find(*peers_[*via].session);
    }
    if (next == sessions_.end()) next = sessions_.begin();
    if (next == sessions_.end()) return;
    callback = next->first;
    if (std::exchange(answered, false) || at == instant{}) {
        upto = history_.applied().at(ids_.id());
        at = step_.now;
    }
    if (next->second.caught_up && !next->second.is_quiet() && asked.insert(callback).second)
        sessions_.send(next->second, relay_message{{ids_.id()}, {}});
}

void lags::hear_of_unlinked(session_id from, const relay_message::confirmation& one) {
    auto found = peers_.named(one.member);
    if (!found || peers_[*found].session) return;
    peer_entry& p = peers_[*found];
    if (one.counter > 0) p.has.advance(ids_.id(), one.counter);
    if (one.counter < p.lag.asked.upto) return;
    p.lag.vouched = p.lag.asked.at;
    p.lag.asked.callback = from;
    p.lag.asked.answered = true;
}

void lags::tick() {
    std::set<session_id> asked;
    for (peer_entry& p : peers_) {
        bool counts = p.session || (p.configured && p.plan.should_link && !p.paused);
        if (!counts || step_.now < p.lag.next_sample) continue;
        p.lag.next_sample = step_.now.after_ms(sample_ms);
        if (membership_.complete_mesh() && !p.session && p.listed) ask_about_unlinked(p, asked);
        if (const member_way* way = unmeasured_way(p, step_.now); way != nullptr && way->lag == 0)
            p.lag.relayed = step_.now;
        std::int64_t lag = lag_ms(p, step_.now);
        if (auto in_areas = area_lags_ms_.find(p.name); in_areas != area_lags_ms_.end())
            lag = std::max(lag, in_areas->second);
        p.lag.history.add(step_.now, lag);
        for (auto [rate, total] : {std::pair{&p.lag.rates.bytes_in, p.traffic.bytes_in},
                                   {&p.lag.rates.bytes_out, p.traffic.bytes_out},
                                   {&p.lag.rates.changes_in, p.traffic.changes_in},
                                   {&p.lag.rates.changes_out, p.traffic.changes_out}})
            rate->add(step_.now, total);
        judge_lag(p, lag);
    }
    for (peer_entry& p : peers_) {
        if (!p.session && !p.lag.lacks_since && !peers_.had_all(p)) p.lag.lacks_since = step_.now;
    }
}

// Says when a peer gets too far behind, and when it has come back to half of that.
void lags::judge_lag(peer_entry& p, std::int64_t lag) {
    // A metered member is often away, and does not ask its peers about others.
    if (!p.session && (p.metered || options_.line == line_kind::metered)) {
        p.lag.level = lag_level::normal;
        return;
    }
    auto beyond = [lag](std::uint64_t bound_ms, bool already) {
        auto bound = static_cast<std::int64_t>(already ? bound_ms / 2 : bound_ms);
        return bound_ms > 0 && lag >= bound;
    };
    lag_level before = p.lag.level;
    p.lag.level =
        beyond(options_.lag_critical_ms, before == lag_level::critical) ? lag_level::critical
        : beyond(options_.lag_warning_ms, before != lag_level::normal)  ? lag_level::warning
                                                                        : lag_level::normal;
    if (p.lag.level == before) return;
    bool lacks = p.session ? area_lags_ms_.contains(p.name) ||
                                 !sessions_.at(*p.session).their_applied.covers(history_.applied())
                           : !peers_.had_all(p);
    std::string ms = std::to_string(lag) + " ms";
    std::string text = p.shown_name() + (lacks || lag == 0 ? " is " + ms + " behind this replica"
                                                           : " was last heard " + ms + " ago");
    if (const member_way* way = unmeasured_way(p, step_.now)) {
        text = p.shown_name() + (way->lag > 0 ? " is behind on the way" : " is reached") +
               " through '" + way->via + "'";
    }
    step_.report(p.lag.level > before ? severity::warning : severity::info,
                 "lag." + std::string(to_string(p.lag.level)), std::move(text));
}

} // namespace weft
