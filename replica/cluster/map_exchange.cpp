#include "replica/cluster/map_exchange.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "topology/relay_ways.hpp"

#include <algorithm>

namespace weft {
namespace {

// Lags and blocked links are no events, so they are looked at in the steps that heartbeats cause.
constexpr std::int64_t own_links_poll_ms = 1'000;
// A record is usually missing only because it is on its way.
constexpr std::int64_t remind_ms = 1'000;
constexpr std::int64_t missing_ms_max = 3'000; // then nobody is called away
// An edge notices the death of a member a little later than others do, and is no bridge meanwhile.
constexpr std::int64_t bridge_delay_ms = 2'000;
constexpr std::size_t bridges_each = 2; // for a member that is reached in no other way
constexpr std::int64_t quiet_burst_frames = 8;

bool is_edge(const session& s) { return s.is_partial() || s.has(feature_metered); }

// The side that reads the second Hello may still refuse the link, such as when it is paused.
bool is_accepted(const session& s) { return s.open && (s.greeting.is_accepted || s.blocked); }

bool knows_map(const session& s) { return is_accepted(s) && s.has(feature_link_map); }

} // namespace

map_exchange::map_exchange(const engine_options& options, step_context& step,
                           const durability& durability, membership& membership, peers& peers,
                           sessions& sessions, session_teardown& session_teardown,
                           peer_rules& peer_rules, std::uint64_t nonce)
    : options_(options), step_(step), durability_(durability), membership_(membership),
      peers_(peers), sessions_(sessions), teardown_(session_teardown), peer_rules_(peer_rules),
      reach_(peers.reach), nonce_(nonce), map_(options.name, nonce) {
    if (options_.is_device()) next_poll_ = next_batch_ = instant::never();
}

// ---- what comes

void map_exchange::on_received(const received& got) {
    // A process may live for less than a batch. Unless it is seen, the stop before it excuses its crash.
    if (!stopped_.empty() && std::holds_alternative<interest_message>(got.what)) {
        const session* back = sessions_.find(got.session);
        if (back != nullptr && stopped_.erase(back->name) > 0) {
            is_stale_ = true;
            next_batch_ = step_.now;
        }
    }
    const auto* incoming = std::get_if<link_map_message>(&got.what);
    const auto* notice = std::get_if<notice_message>(&got.what);
    const session* s =
        incoming != nullptr || notice != nullptr ? sessions_.find(got.session) : nullptr;
    if (s == nullptr || !s->open || options_.is_device()) return;
    if (notice != nullptr && is_stop(*notice) && wants_records_)
        stopped_[s->name] = s->greeting.nonce;
    if (incoming == nullptr || !knows_map(*s)) return;
    auto frame = decode_map_frame(incoming->content.view);
    if (!frame) return teardown_.drop(s->id, frame.error(), true);
    on_frame(*s, *frame);
}

void map_exchange::on_frame(const session& s, const map_frame& frame) {
    if (!neighbours_.contains(s.id)) follow_sessions();
    neighbour& n = neighbours_.at(s.id);
    is_stale_ = true;
    n.wants_records = frame.wants_records;
    if (n.wants_records) n.sent_view = 0;
    n.needs_bridge = frame.needs_bridge;
    n.question = std::max(n.question, frame.question);
    n.answered = std::max(n.answered, frame.answer);
    if (frame.rules_version)
        peer_rules_.hear(sessions_.at(s.id), *frame.rules_version, frame.rules_revision);
    if (frame.missing) n.missing = *frame.missing;
    if (frame.lists_all) n.has.clear();
    n.has_listed = n.has_listed || frame.lists_all;
    for (const auto& [nonce, number] : frame.held) {
        if (nonce != nonce_) {
            if (n.has.size() < limits::map_records_max || n.has.contains(nonce))
                n.has[nonce] = number;
        } else if (number == 0) {
            n.sent_own = 0;
        } else if (number > map_.own().number()) { // a virtual machine was rolled back
            map_.own().skip_past(number);
        }
    }
    auto take = [&](const std::string& name, std::uint64_t nonce, const record_update& update) {
        const bool is_gap =
            map_.apply(name, nonce, update, s.greeting.nonce) == link_record::outcome::gap;
        if (update.from == 0) n.lacked.erase(nonce); // the request may have waited for a keep-alive
        if (is_gap && n.lacked.size() < limits::map_records_max) n.lacked.insert(nonce);
        if (map_.records().contains(nonce)) n.has[nonce] = std::max(n.has[nonce], update.number);
    };
    if (frame.own) take(s.name, s.greeting.nonce, *frame.own);
    n.has_sent_own = n.has_sent_own || frame.own;
    for (const map_frame::passed_record& one : frame.passed) take(one.name, one.nonce, one.update);
    if (frame.view && (n.view.apply(*frame.view) == link_record::outcome::gap ||
                       n.view.links().size() > limits::record_links_max))
        return teardown_.drop(s.id, {errc::bad_message, s.name + ": its view does not fit"}, true);
    // An answer without a view says that the last one still holds.
    if (!n.sent_wants && (frame.view || (frame.answer != 0 && n.view_at))) n.view_at = step_.now;
}

// ---- what this member knows

void map_exchange::poll() {
    if (step_.now >= next_poll_) {
        next_poll_ = step_.now.after_ms(own_links_poll_ms);
        is_stale_ =
            map_.own().state(own_links()) || was_disk_full_ != durability_.disk_full() || is_stale_;
    }
    if (step_.now >= due()) refresh();
}

void map_exchange::refresh() {
    is_stale_ = false;
    ++revision_;
    seen_news_ = membership_.news();
    seen_question_ = reach_.asked();
    next_batch_ = step_.now.after_ms(limits::map_batch_ms);
    next_timer_ = instant::never();
    follow_sessions();
    (void)map_.own().state(own_links());
    const map_reach alive = map_.reach(way_over::any_links);
    forget_and_miss(alive);
    report(alive);
    find_bridges();
    state_view();
    for (auto& [id, n] : neighbours_) send(sessions_.at(id), n, alive);
    answer_callers();
    if (membership_.listed().exists) membership_.mark(stale::map);
    if (options_.checks_steps) check_invariants(); // not in each step: it visits every link
}

void map_exchange::follow_sessions() {
    std::erase_if(neighbours_,
                  [this](const auto& e) { return sessions_.find(e.first) == nullptr; });
    std::size_t links = 0;
    bool is_bridge = false;
    for (const auto& [id, s] : sessions_) {
        links += is_accepted(s) ? 1 : 0;
        if (s.open && !is_accepted(s)) wake_at(step_.now.after_ms(limits::map_batch_ms));
        if (!knows_map(s)) continue;
        auto [at, is_new] = neighbours_.try_emplace(id);
        if (is_new) { // both sides take this from the Hellos, so a metered link begins with no frame
            at->second.wants_records = !is_edge(s);
            at->second.sent_wants = s.sent(feature_full) && !s.sent(feature_metered);
        }
        // No other member can tell whether a link between two edges is needed.
        is_bridge = is_bridge || at->second.needs_bridge || is_edge(s);
    }
    was_disk_full_ = durability_.disk_full();
    // In a complete mesh nobody depends on a relay.
    const bool is_dead_end = was_disk_full_ && links > 1 && !membership_.complete_mesh();
    wants_records_ = !is_dead_end && (!is_own_edge() || (is_bridge && links > 1));
}

// Null unless the neighbour keeps its record up to date over this link.
const link_record* map_exchange::record_of(const session& s, const neighbour& n) const {
    return n.has_sent_own ? map_.find(s.name, s.greeting.nonce) : nullptr;
}

const stated_link* map_exchange::stated_by_peer(const session& s) const {
    const auto n = neighbours_.find(s.id);
    const link_record* theirs = n != neighbours_.end() ? record_of(s, n->second) : nullptr;
    return theirs != nullptr ? theirs->link_with(options_.name, nonce_) : nullptr;
}

// As in link_survey.
bool map_exchange::joins_others(const session& s) const {
    return !s.is_partial() ||
           std::ranges::all_of(membership_.listed().members,
                               [](const listed_member& one) { return one.what.partial; });
}

std::optional<std::set<std::string>> map_exchange::missing_by_neighbours() const {
    if (wants_records_) return std::nullopt;
    std::optional<std::set<std::string>> out;
    for (const auto& [id, n] : neighbours_) {
        const session* s = sessions_.find(id);
        // A neighbour that wants no records has no other link.
        if (s == nullptr || !n.wants_records || !joins_others(*s)) continue;
        if (!out) out.emplace();
        out->insert(n.missing.begin(), n.missing.end());
    }
    return out;
}

std::vector<stated_link> map_exchange::own_links() {
    std::map<std::string_view, stated_link> all;
    for (const auto& [id, s] : sessions_) {
        if (!is_accepted(s)) continue;
        const auto n = neighbours_.find(id);
        const bool carries = n != neighbours_.end() && wants_records_ && n->second.wants_records;
        const link_record* theirs = carries ? record_of(s, n->second) : nullptr;
        all[s.name] = {.peer = s.name,
                       .nonce = s.greeting.nonce,
                       .state = s.blocked ? link_state::blocked : link_state::open,
                       .lag = static_cast<std::uint8_t>(peers_[*s.peer].lag.level),
                       .relays = theirs != nullptr && theirs->states_others(),
                       .is_edge = is_edge(s),
                       .is_unwanted = !peers_[*s.peer].plan.should_link,
                       .rules_version = s.greeting.rules_version};
    }
    if (!has_recalled_ && !is_own_edge()) {
        for (const auto& [name, before] : peers_.recalled()) {
            if (before.stopped) stopped_.emplace(name, 0);
        }
        has_recalled_ = !peers_.recalled().empty();
    }
    std::erase_if(stopped_, [&](const auto& e) {
        const member_reach::known_member* one = reach_.find(e.first);
        const bool is_back = one != nullptr && one->is_reached && one->way.nonce != e.second;
        return is_back || membership_.listed().find(e.first) == nullptr;
    });
    for (const auto& [name, nonce] : stopped_) {
        if (all.size() < 2 * limits::peers_max)
            all.try_emplace(name, stated_link{name, nonce, link_state::stopped});
    }
    std::vector<stated_link> out;
    out.reserve(all.size());
    for (auto& [name, link] : all) out.push_back(std::move(link));
    return out;
}

void map_exchange::forget_and_miss(const map_reach& alive) {
    std::set<std::uint64_t> used = alive.relays;
    for (const auto& [id, n] : neighbours_) used.insert(sessions_.at(id).greeting.nonce);
    for (std::uint64_t nonce : map_.forget_unused(used, step_.now.ms_since({}))) {
        for (auto& [id, n] : neighbours_) n.has.erase(nonce);
    }
    for (const auto& [nonce, one] : map_.records()) {
        if (one.unused_since_ms)
            wake_at(instant{}.after_ms(*one.unused_since_ms + limits::map_forget_ms));
    }
    if (alive.missing.empty()) return missing_since_.reset();
    if (!missing_since_) {
        missing_since_ = step_.now;
        next_reminder_ = step_.now.after_ms(remind_ms);
    }
    if (step_.now >=
        next_reminder_) { // a neighbour may believe that a forgotten record is still here
        next_reminder_ = step_.now.after_ms(remind_ms);
        for (auto& [id, n] : neighbours_) {
            if (n.wants_records) n.lacked = alive.missing;
        }
    }
    wake_at(next_reminder_);
}

void map_exchange::report(const map_reach& alive) {
    member_reach::findings found;
    found.working = alive.meets_blocked ? map_.reach(way_over::working_links) : alive;
    found.is_complete = !missing_since_ || step_.now.ms_since(*missing_since_) < missing_ms_max;
    found.is_second_hand = !wants_records_ && !neighbours_.empty();
    for (const auto& [name, way] : alive.members) found.alive.emplace(name, way.via);
    for (const listed_member& one : membership_.listed().members)
        found.listed.insert(one.what.name);
    for (const auto& [id, n] : neighbours_) {
        const session& s = sessions_.at(id);
        if (!wants_records_) add_view(s, n, found);
        // An edge may be about to become a bridge, or may have been one until its neighbour stopped.
        const link_record* theirs = wants_records_ && is_edge(s) ? record_of(s, n) : nullptr;
        if (theirs == nullptr) continue;
        for (const stated_link& link : theirs->links()) {
            if (link.is_linked()) found.alive.emplace(link.peer, s.name);
            if (link.state == link_state::stopped) stopped_.emplace(link.peer, link.nonce);
        }
    }
    found.listed.erase(options_.name);
    found.alive.erase(options_.name);
    if (!options_.is_partial() && wants_records_)
        found.behind_partial = behind_partial(found.working);
    adopt_stops(found.working);
    if (reach_.follow(std::move(found), step_.now)) membership_.note_news();
    peers_.forget_stops();
    wake_at(reach_.next_away(step_.now));
}

// Without a list, only a neighbour is known to be partial, and only a member that is no edge to be full.
std::vector<std::string> map_exchange::behind_partial(const map_reach& working) const {
    const catalogue& list = membership_.listed();
    std::vector<std::string> out;
    for (const auto& [name, way] : working.members) {
        const listed_member* one = way.passes_edge ? list.find(name) : nullptr;
        if (way.passes_edge && (one != nullptr ? !one->what.partial : !way.is_edge))
            out.push_back(name);
    }
    if (out.empty()) return out;
    const auto around = first_relays(
        options_.name, map_.links(way_over::working_links), [&](std::string_view name) {
            const listed_member* one = list.find(name);
            const auto met = peers_.named(std::string(name));
            const bool is_partial =
                one != nullptr ? one->what.partial : met && peers_[*met].is_partial;
            return is_partial ? relay_kind::none : relay_kind::free;
        });
    std::erase_if(out, [&](const std::string& name) { return around.contains(name); });
    return out;
}

// When those that have seen a member stop are gone themselves, relays say it in their place.
void map_exchange::adopt_stops(const map_reach& working) {
    if (is_own_edge() || !map_.own().states_others()) return;
    for (const auto& [name, one] : reach_.members()) {
        if (reach_.has_stopped(name) && !working.stopped.contains(name) &&
            !working.members.contains(name) && membership_.listed().find(name) != nullptr &&
            stopped_.emplace(name, one.way.nonce).second)
            is_stale_ = true;
    }
}

void map_exchange::add_view(const session& s, const neighbour& n, member_reach::findings& to) {
    const instant expires = n.view_at && s.is_quiet()
                                ? n.view_at->after_ms(s.beats.keep_alive_ms + limits::away_ms)
                                : instant::never();
    if (!n.view_at || step_.now >= expires) {
        to.is_second_hand = false;
        if (s.is_quiet()) to.is_complete = false; // over another link the view comes at once
        return;
    }
    wake_at(expires);
    const auto lag_there = static_cast<std::uint8_t>(peers_[*s.peer].lag.level);
    for (const stated_link& one : n.view.links()) {
        if (one.peer == options_.name) continue;
        if (one.is_linked()) to.alive.emplace(one.peer, s.name);
        if (one.state == link_state::lost) to.lost.insert(one.peer);
        if (one.state == link_state::stopped) to.working.stopped.emplace(one.peer, one.nonce);
        if (one.state != link_state::open || s.blocked) continue;
        // A view does not say how far a member is.
        to.working.members.try_emplace(one.peer,
                                       member_way{one.nonce, s.name, UINT32_MAX,
                                                  std::max(one.lag, lag_there), one.rules_version});
    }
}

// An edge is needed as a bridge if it has a link with a member that is not reached without edges. A full edge
// is also needed if its wanted links make the other way spare. Else that way would be closed, and
// found again.
void map_exchange::find_bridges() {
    std::map<way_over, map_reach> without_edges;
    auto is_reached = [&](const std::string& name, way_over links) {
        if (!without_edges.contains(links)) without_edges[links] = map_.reach(links);
        return without_edges[links].members.contains(name);
    };
    // Partial bridges are counted apart, because they cannot stand in for a full one.
    std::map<std::pair<std::string_view, bool>, std::size_t> bridges;
    for (auto& [id, n] : neighbours_) {
        const session& s = sessions_.at(id);
        const link_record* theirs = !is_own_edge() && is_edge(s) ? record_of(s, n) : nullptr;
        bool is_needed = false;
        if (theirs != nullptr) {
            const stated_link* back = theirs->link_with(options_.name, nonce_);
            const bool stays = !s.is_partial() && back != nullptr && !back->is_unwanted;
            for (const stated_link& link : theirs->links()) {
                const way_over others =
                    stays && !link.is_unwanted ? way_over::wanted_links : way_over::no_edges;
                if (link.is_linked() && link.peer != options_.name &&
                    !is_reached(link.peer, others) &&
                    ++bridges[{link.peer, s.is_partial()}] <= bridges_each)
                    is_needed = true;
            }
        }
        n.needed_from = is_needed ? std::min(n.needed_from, step_.now.after_ms(bridge_delay_ms))
                                  : instant::never();
        if (n.needed_from > step_.now) wake_at(n.needed_from);
    }
}

// A member without records passes on no view, or two such members would keep a dead one alive for each other.
void map_exchange::state_view() {
    if (std::ranges::all_of(neighbours_, [](const auto& e) { return e.second.wants_records; }))
        return;
    std::map<std::string_view, stated_link> all;
    if (wants_records_) {
        for (const auto& [name, one] : reach_.members()) {
            const link_state state = one.is_reached              ? link_state::open
                                     : step_.now < one.away_from ? link_state::lost
                                     : one.stopped               ? link_state::stopped
                                                                 : link_state::none;
            if (state == link_state::none) continue;
            all[name] = {.peer = name,
                         .nonce = one.way.nonce,
                         .state = state,
                         .lag = one.is_reached ? one.way.lag : std::uint8_t{0},
                         .rules_version = one.is_reached ? one.way.rules_version : 0};
        }
        for (const auto& [name, via] : reach_.alive())
            all.try_emplace(name, stated_link{name, 0, link_state::blocked});
    }
    std::vector<stated_link> links;
    for (auto& [name, link] : all) {
        if (links.size() < limits::view_members_max) links.push_back(std::move(link));
    }
    if (!view_.state(links) && view_.number() == 0)
        view_.skip_past(0); // an empty view is news, too
}

// ---- what is sent

// A metered link has a frame for each keep-alive, and can save up a few. Each frame moves `paid_until` on.
bool map_exchange::may_send(const session& s, const neighbour& n) {
    if (!n.paid_until) return true;
    const instant next = n.paid_until->after_ms(-(quiet_burst_frames - 1) * s.beats.keep_alive_ms);
    if (step_.now < next) wake_at(next);
    return step_.now >= next;
}

void map_exchange::send(const session& s, neighbour& n, const map_reach& alive) {
    map_frame out{.wants_records = wants_records_, .needs_bridge = step_.now >= n.needed_from};
    const bool asks = !reach_.is_answered(reach_.asked()) && n.sent_question < reach_.asked();
    if (!asks && n.question == 0 && !may_send(s, n)) return;
    if (asks) out.question = n.sent_question = reach_.asked();
    out.answer = std::exchange(n.question, 0);
    // With a single link, a record would tell the neighbour nothing.
    const link_record& own = map_.own();
    if (n.wants_records && (own.states_others() || n.sent_own > 0) && n.sent_own < own.number())
        out.own = own.since(std::exchange(n.sent_own, own.number()));
    if (!n.wants_records && n.sent_view < view_.number() && (out.answer != 0 || !s.is_quiet()))
        out.view = view_.since(std::exchange(n.sent_view, view_.number()));
    add_records(s, n, alive, out);
    add_missing(s, n, out);
    if (peer_rules_.take_news(sessions_.at(s.id))) {
        out.rules_version = options_.conflict_rules.version();
        out.rules_revision = options_.conflict_rules.revision();
    }
    if (out == map_frame{.wants_records = n.sent_wants, .needs_bridge = n.sent_needs}) return;
    n.sent_wants = out.wants_records;
    n.sent_needs = out.needs_bridge;
    if (n.sent_wants) n.view_at.reset();
    if (s.is_quiet() && !asks && out.answer == 0)
        n.paid_until =
            std::max(n.paid_until.value_or(step_.now), step_.now).after_ms(s.beats.keep_alive_ms);
    sessions_.send(s, link_map_message{shared_bytes(encode_map_frame(out))});
}

void map_exchange::add_records(const session& s, neighbour& n, const map_reach& alive,
                               map_frame& to) {
    const bool carries = wants_records_ && n.wants_records;
    to.lists_all = !std::exchange(n.sent_list, carries) && carries;
    if (to.lists_all) {
        for (const auto& [nonce, one] : map_.records()) {
            if (!n.lacked.contains(nonce)) to.held.push_back({nonce, one.record.number()});
        }
    }
    for (std::uint64_t nonce : std::exchange(n.lacked, {})) {
        if (to.held.size() < limits::map_records_max) to.held.push_back({nonce, 0});
    }
    if (!carries || !n.has_listed) return;
    const link_record* reader = record_of(s, n);
    std::size_t size = 0;
    for (std::uint64_t nonce : alive.relays) {
        const link_map::entry& one = map_.records().at(nonce);
        const auto known = n.has.find(nonce);
        const std::uint64_t has = known == n.has.end() ? 0 : known->second;
        if (has >= one.record.number() || nonce == s.greeting.nonce) continue;
        if (reader != nullptr && !map_.serves(nonce, *reader)) continue;
        if (size >= limits::map_batch_bytes) {
            is_stale_ = true; // the rest follows with the next batch
            break;
        }
        to.passed.push_back({one.name, nonce, one.record.since(has)});
        size += encoded_bytes_max(to.passed.back().update);
        n.has[nonce] = one.record.number();
    }
}

// A member without records may be the only one that can dial those who are missing. A quiet link hears only
// of members that it could dial, and that stay away.
void map_exchange::add_missing(const session& s, neighbour& n, map_frame& to) {
    if (n.wants_records) return;
    std::vector<std::string> names;
    if (wants_records_ && joins_others(s) && membership_.listed().shape.allows_search()) {
        for (const auto& [name, since] : reach_.missing()) {
            const listed_member* one = membership_.listed().find(name);
            if (one == nullptr || name == s.name || (s.is_quiet() && one->what.url.empty()))
                continue;
            const instant from = since.after_ms(s.is_quiet() ? limits::metered_search_after_ms : 0);
            if (step_.now < from) {
                wake_at(from);
            } else if (names.size() < limits::view_members_max) {
                names.push_back(name);
            }
        }
    }
    if (names != n.sent_missing) to.missing = n.sent_missing = std::move(names);
}

// ---- questions

bool map_exchange::ask_if_outdated(instant now) {
    if (wants_records_ || options_.is_device()) return false;
    const bool is_outdated = std::ranges::any_of(sessions_, [&](const auto& e) {
        const session& s = e.second;
        if (!s.open || !s.has(feature_link_map) || !s.is_quiet()) return false;
        const auto n = neighbours_.find(s.id);
        return n == neighbours_.end() || !n->second.view_at ||
               now.ms_since(*n->second.view_at) >= s.beats.keep_alive_ms;
    });
    if (is_outdated && reach_.is_answered(reach_.asked())) {
        reach_.ask();
        step_.again();
    }
    return is_outdated;
}

void map_exchange::wait_for_answers(instant now, std::function<void(result<void>)> callback) {
    callers_.emplace_back(now.after_ms(limits::map_answer_ms_max), std::move(callback));
    is_stale_ = true;
    step_.again();
}

void map_exchange::answer_callers() {
    const bool have_all_answered = std::ranges::all_of(sessions_, [this](const auto& e) {
        const auto n = neighbours_.find(e.first);
        if (n != neighbours_.end()) return n->second.answered >= reach_.asked();
        return !e.second.open || !e.second.has(feature_link_map);
    });
    if (have_all_answered) reach_.note_answers();
    for (auto& [deadline, callback] : std::exchange(callers_, {})) {
        if (reach_.is_answered(reach_.asked()) || step_.now >= deadline) {
            step_.ask(answer{std::move(callback), {}});
        } else {
            wake_at(deadline);
            callers_.emplace_back(deadline, std::move(callback));
        }
    }
}

void map_exchange::cancel(const error& why) {
    for (auto& [deadline, callback] : std::exchange(callers_, {}))
        step_.ask(answer{std::move(callback), fail(why)});
}

void map_exchange::check_invariants() const {
    map_.check_invariants();
    view_.check_invariants();
    for (const auto& [id, n] : neighbours_) {
        n.view.check_invariants();
        WEFT_CHECK(n.sent_own <= map_.own().number() && n.sent_view <= view_.number());
        WEFT_CHECK(n.sent_question <= reach_.asked());
    }
}

} // namespace weft
