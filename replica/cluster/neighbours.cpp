#include "replica/cluster/neighbours.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "replica/links/join_addresses.hpp"
#include "topology/link_graph.hpp"
#include "transport/registry.hpp"

#include <algorithm>

namespace weft {
namespace {

// A link that the plan does not have is left after so long. A metered member leaves it sooner, once its
// planned link is up.
constexpr std::int64_t needless_link_ms = 10'000;
constexpr std::int64_t needless_paid_link_ms = 2'000;
constexpr std::int64_t stays_spare_ms = 4 * limits::map_batch_ms;
// The side that the plan does not tell to dial dials this much later.
constexpr std::int64_t late_dial_ms = 500;
// Many members that start together would dial each other all at once, and answer late. So a member with more
// than a few links to make spreads its dials out, and the other side waits longer.
constexpr std::size_t few = 8;
constexpr std::uint64_t spread_ms = 30;         // for each member above these without a link
constexpr std::int64_t late_dial_more_ms = 100; // for each member above these
// While incoming links have not said Hello, this replica waits up to this long for a member that is to dial
// it.
constexpr std::int64_t await_dial_ms_max = 30'000;
// A member that was removed while it was away is dialed for so long, to tell it.
constexpr std::int64_t removal_notice_ms = 86'400'000;

// The other addresses to dial beside an entry's URL. A URL that an operator gave goes first, and must not be
// bypassed: it may stand for a tunnel, or ask for TLS.
std::vector<std::string> addresses_beside(const std::string& url, const listed_member& listed,
                                          bool is_given) {
    if (listed.also().empty() || !listed.is_at(url)) return {};
    std::vector<std::string> out{listed.what.url};
    out.insert(out.end(), listed.also().begin(), listed.also().end());
    std::erase_if(out, [&](const std::string& one) {
        return one == url || (is_given && has_tls(url) && !has_tls(one));
    });
    return out;
}

bool on_probation(const peer_entry& p) { return p.plan.away && p.session; }

} // namespace

neighbours::neighbours(const engine_options& options, random_generator& random, step_context& step,
                       durability& durability, membership& membership, peers& peers,
                       sessions& sessions, detours& detours, interests& interests,
                       const addresses& addresses, session_teardown& session_teardown,
                       const rights_claims& claims, removals& removals,
                       const member_formats& formats, const map_exchange& map)
    : options_(options), random_(random), step_(step), durability_(durability),
      membership_(membership), peers_(peers), sessions_(sessions), detours_(detours),
      interests_(interests), addresses_(addresses), teardown_(session_teardown), claims_(claims),
      removals_(removals), formats_(formats), map_(map),
      search_(options, random, step, membership, peers) {}

void neighbours::follow_list() {
    trust_again();
    if (!membership_.has_list() && std::exchange(counted_news_, formats_.news()) != formats_.news())
        membership_.mark(stale::count);
    const bool is_map_stale = membership_.take(stale::map);
    if (membership_.take(stale::links)) {
        find_links();
        removals_.leave_removed();
        keep_voters_in_touch();
    } else if (is_map_stale) {
        follow_map();
    } else {
        if (!membership_.has_list() && membership_.take(stale::count)) count_members();
        return;
    }
    interests_.refresh();
}

void neighbours::tick() {
    if (!peers_.empty()) {
        leave_links();
        dial_what_is_due();
    }
    if (step_.now >= search_.due()) search();
    if (planned_.failure.empty()) reports_failure_at_ = instant::never();
    if (step_.now < reports_failure_at_) return;
    reports_failure_at_ = instant::never();
    step_.report_rate_limited(severity::warning, "topology.impossible", "", planned_.failure);
}

instant neighbours::due() const {
    if (membership_.is_stale(stale::links) || membership_.is_stale(stale::map)) return step_.now;
    instant out = std::min(reports_failure_at_, search_.due());
    for (const peer_entry& p : peers_) {
        if (p.listed && !p.plan.should_link && p.session && p.plan.leave_at > step_.now)
            out = std::min(out, p.plan.leave_at);
        if (p.dialing.dials && !p.paused && !p.dialing.connecting && !p.session)
            out = std::min(out, p.dialing.next_dial);
        if (on_probation(p)) out = std::min(out, p.plan.trusted_at);
    }
    return out;
}

// ---- the plan

// Decides whom this replica should be linked with. On a mesh, and while it claims rights, that is everybody.
void neighbours::make_plan() {
    planned_ = {};
    if (membership_.listed().find(options_.name) == nullptr) return;
    if (!claims_.in_progress() && !membership_.complete_mesh()) {
        follow_plan(membership_.planned_members());
    } else {
        for (const listed_member& one : membership_.listed().members) {
            planned_.linked.insert(one.what.name);
            if (options_.name < one.what.name) planned_.dialed.insert(one.what.name);
        }
    }
    planned_.linked.erase(options_.name);
}

void neighbours::follow_plan(std::vector<member> members) {
    std::set<std::string>& wanted = planned_.linked;
    std::set<std::string>& dialed = planned_.dialed;
    // Two partial members stay without a link: else the death of the only full member would make a mesh of
    // them all.
    bool links_only_full =
        members[index_by_name(members, options_.name)].partial && has_both_kinds(members);
    auto with_everybody = [&] { // except members that neither side can dial
        for (const member& one : members) {
            if (links_only_full && one.partial) continue;
            auto entry = peers_.named(one.name);
            bool met = entry && (peers_[*entry].session || peers_[*entry].given);
            if (met || !one.url.empty() || addresses_.own().is_dialable()) wanted.insert(one.name);
        }
        dialed = wanted;
    };
    const plan_shape shape = followed_shape(membership_.listed(), formats_);
    for (bool more = true, is_first = true; more; is_first = false) {
        auto made = plan(members, shape, 0);
        if (!made) {
            constexpr std::int64_t failure_lasts_ms = 5'000;
            planned_.failure = "the members cannot be linked as a " +
                               std::string(to_string(shape.kind)) + ": " + made.error().detail +
                               ". They are linked as a mesh";
            reports_failure_at_ =
                std::min(reports_failure_at_, step_.now.after_ms(failure_lasts_ms));
            return with_everybody();
        }
        more = false;
        for (std::string& name : made->neighbours(options_.name)) {
            member& one = members[index_by_name(members, name)];
            auto entry = peers_.named(name);
            bool away = entry && peers_[*entry].plan.away;
            more = more || (away && !one.down);
            one.down = one.down || away;
            bool dials = std::binary_search(made->links().begin(), made->links().end(),
                                            planned_link{options_.name, name});
            if (dials) dialed.insert(name);
            if (!is_first && !wanted.contains(name)) planned_.stand_ins.insert(name);
            wanted.insert(std::move(name));
        }
        planned_.all = std::move(*made);
    }
    // All neighbours are away: this replica looks for a link with every member.
    bool linked = std::any_of(wanted.begin(), wanted.end(), [this](const std::string& name) {
        auto entry = peers_.named(name);
        if (!entry) return true; // it is dialed first
        const peer_entry& p = peers_[*entry];
        return !p.plan.away || on_probation(p);
    });
    if (!linked) with_everybody();
}

std::set<std::string> neighbours::relays() const {
    std::vector<member> members = membership_.planned_members();
    link_graph graph(members, planned_.all);
    std::set<std::string> out;
    for (std::size_t place = 0; place < members.size(); ++place) {
        if (graph.relays(place)) out.insert(members[place].name);
    }
    return out;
}

// ---- the map of links

void neighbours::follow_map() {
    change_ways ways;
    const catalogue& list = membership_.listed();
    const bool is_listed = list.find(options_.name) != nullptr;
    if (is_listed) {
        const std::vector<member> members = membership_.planned_members();
        // Where no search would replace a partial relay, an operator has chosen it.
        const link_survey survey(members, options_.name, map_.map(), !list.shape.allows_search());
        find_spare(survey);
        find_missing(survey);
        ways = find_ways(members, survey);
    } else {
        spare_.clear();
        (void)peers_.reach.note_missing({}, step_.now);
    }
    // A complete mesh dials everybody anyway.
    search_.follow(is_listed && list.shape.allows_search() && !membership_.complete_mesh() &&
                   !options_.stands_in && !membership_.knows_removal());
    peers_.is_dialed_by_missing = search_.is_in_majority() && addresses_.own().is_dialable();
    if (ways == interests_.ways()) return;
    interests_.follow(std::move(ways));
    membership_.note_news(); // areas take the same ways
}

// A link has to stay spare for a while. A new link brings old records back into use until newer ones have
// come. And a metered link may hold back for a keep-alive that another link of the way has been closed.
void neighbours::find_spare(const link_survey& survey) {
    const std::set<std::string> all =
        map_.wants_records() ? survey.spare() : std::set<std::string>();
    std::erase_if(spare_, [&](const auto& e) { return !all.contains(e.first); });
    if (all.empty()) return;
    const std::set<std::string> without_metered =
        options_.line == line_kind::metered ? std::set<std::string>() : survey.spare(false);
    for (const std::string& name : all) {
        spare_link& one = spare_.try_emplace(name, spare_link{step_.now}).first->second;
        one.wait_ms = without_metered.contains(name)
                          ? stays_spare_ms
                          : 2 * static_cast<std::int64_t>(options_.keep_alive_ms);
    }
}

void neighbours::find_missing(const link_survey& survey) {
    std::set<std::string> missing;
    if (!map_.wants_records() || peers_.reach.is_complete()) missing = survey.missing();
    if (const auto told = map_.missing_by_neighbours())
        std::erase_if(missing, [&](const std::string& name) { return !told->contains(name); });
    if (!peers_.reach.note_missing(missing, step_.now)) return;
    membership_.note_news();
    // The search may have kept an entry that it needs no more.
    if (std::ranges::any_of(peers_, [this](const peer_entry& p) { return search_.needs(p); }))
        membership_.mark(stale::links);
}

// A member's changes are asked for on the first link of the shortest way to it: in the map if that has one,
// else in the plan. On a plan without circles each run can come only one way, so every link is asked for all.
change_ways neighbours::find_ways(const std::vector<member>& members,
                                  const link_survey& survey) const {
    const std::vector<planned_link>& planned = planned_.all.links();
    change_ways out{.takes_all = !planned.empty() && planned.size() < members.size()};
    if (!planned.empty() && !out.takes_all) {
        std::vector<planned_link> links;
        for (const planned_link& link : planned) {
            if (link.dialer != options_.name && link.acceptor != options_.name)
                links.push_back(link);
        }
        for (const auto& [id, s] : sessions_) {
            if (s.open) links.push_back({options_.name, s.name});
        }
        out.via = link_graph(members, link_plan(0, std::move(links)))
                      .first_on_ways(members, index_by_name(members, options_.name));
    }
    if (!map_.wants_records()) return out;
    const bool is_mesh = planned.empty();
    std::set<std::string> sparse = survey.not_linked_with_all();
    for (const member& one : members) {
        const member_reach::known_member* known = peers_.reach.find(one.name);
        if (known != nullptr && !known->is_reached &&
            (is_mesh || peers_.reach.is_away(one.name, step_.now)))
            out.via[one.name].clear();
    }
    if (is_mesh && sparse.empty()) return out;
    for (auto& [name, first] : survey.ways(planned_.all)) {
        if (!is_mesh || first != name) out.via[name] = std::move(first);
    }
    if (membership_.complete_mesh()) out.not_linked_with_all = std::move(sparse);
    return out;
}

void neighbours::search() {
    const member* target = search_.take_target();
    peer_entry* p = target != nullptr ? entry_for(*target) : nullptr;
    if (p == nullptr) return;
    membership_.mark(stale::count);
    membership_.mark(stale::links);
    if (p->dialing.dials || p->paused || p->dialing.connecting || p->session)
        return; // the entry was given with that URL
    p->plan.is_searched = true;
    peers_.begin_dial(*p);
}

// ---- the peer table

// The entry of a listed member: one that bears its name, or one that was given with its URL and did not
// answer yet.
peer_entry* neighbours::entry_for(const member& listed) {
    const listed_member* whole = membership_.listed().find(listed.name);
    WEFT_CHECK(whole != nullptr);
    auto first = [this](auto fits) {
        auto found = std::find_if(peers_.begin(), peers_.end(), fits);
        return found == peers_.end() ? nullptr : &*found;
    };
    peer_entry* found = first([&](const peer_entry& p) { return p.name == listed.name; });
    peer_entry* given = first([&](const peer_entry& p) {
        return !listed.url.empty() && whole->is_at(p.url) && !p.joins &&
               (p.name.empty() || (p.given && !peers_.is_of_other_member(p, listed.name)));
    });
    if (found != nullptr && given != nullptr && found != given) { // it came by itself, too
        if (!given->session) given->session = found->session;
        for (auto& [id, s] : sessions_) {
            if (s.peer == peers_.id_of(*found)) s.peer = peers_.id_of(*given);
        }
        peers_.merge(peers_.id_of(*found), peers_.id_of(*given));
    }
    if (given != nullptr) found = given;
    if (found == nullptr) {
        auto fresh = peers_.free_entry(sessions_.used_entries());
        if (!fresh) return nullptr;
        found = &peers_[*fresh];
        found->url = listed.url.empty() ? listed.name : listed.url;
    }
    found->name = listed.name;
    if (!found->session) found->metered = listed.metered;
    found->plan.dialable = !listed.url.empty() || found->given;
    if (!listed.url.empty() && !found->given) found->url = listed.url;
    found->dialing.also = addresses_beside(found->url, *whole, found->given);
    return found;
}

void neighbours::enter_neighbours() {
    membership_.mark(stale::count);
    for (const std::string& name : planned_.linked) {
        const listed_member* one = membership_.listed().find(name);
        if (one == nullptr || entry_for(one->what) != nullptr) continue;
        step_.report_rate_limited(severity::warning, "member.not_linked", name,
                                  "too many members to be linked with all that the plan has");
        return;
    }
}

// Whether the peer is about to be a member: it joins at this replica, or this one at it.
bool neighbours::joins(const peer_entry& p) const {
    const session* s = p.session ? sessions_.find(*p.session) : nullptr;
    return s != nullptr && s->open && (s->greeting.by_join || s->greeting.joins);
}

// Members are counted by name; a peer that was given, and that the list does not have, by its URL.
// Without a list, every member counts that this replica knows of.
void neighbours::count_members() {
    std::set<std::string> known;
    if (!membership_.has_list() && !options_.is_device()) {
        for (std::string& name : formats_.counted()) known.insert(std::move(name));
        membership_.note_news(); // areas count them, too
    }
    std::set<std::string> names{durability::self_member};
    for (const listed_member& one : membership_.listed().members) {
        if (one.what.name == options_.name) continue;
        names.insert(one.what.name);
        if (const auto entry = peers_.named(one.what.name);
            one.what.url.empty() && !(entry && (peers_[*entry].ever_open || peers_[*entry].given)))
            known.insert(one.what.name);
        auto unnamed = std::find_if(peers_.begin(), peers_.end(), [&](const peer_entry& p) {
            return p.given && p.name.empty() && one.is_at(p.url);
        });
        if (unnamed != peers_.end() && !peers_.named(one.what.name)) unnamed->name = one.what.name;
    }
    for (peer_entry& p : peers_) {
        bool gone = !p.name.empty() && membership_.listed().is_gone(p.name);
        p.listed = !p.name.empty() && membership_.listed().find(p.name) != nullptr;
        p.configured = !gone && (p.listed || p.given);
        p.counted_as = p.configured && !p.listed ? p.url : "";
        if (p.listed || (!p.configured && !gone && (known.contains(p.name) || joins(p))))
            p.counted_as = p.name;
        if (p.given) known.erase(p.name);
        if (!p.counted_as.empty()) names.insert(p.counted_as);
        if (!gone) {
            p.plan.calls_until = {};
        } else if (p.plan.calls_until == instant{}) {
            p.plan.calls_until = step_.now.after_ms(p.session ? 1 : removal_notice_ms);
        }
    }
    count_known(known, names);
    durability_.of_members().keep_members(names);
    for (const peer_entry& p : peers_) {
        if (!p.counted_as.empty()) durability_.of_members().seen_by(p.counted_as, p.durable);
    }
}

// Adds the known members that no given peer stands for. A URL without a name is taken for one of them, or a
// member that is off at a start would count twice. If that URL has never answered, it can only be one that
// has not dialed this replica either. With a list, `known` are the listed members without an address.
void neighbours::count_known(const std::set<std::string>& known,
                             std::set<std::string>& names) const {
    auto spare = std::ssize(known);
    auto absent = std::ranges::count_if(
        known, [this](const auto& name) { return !membership_.has_list() && !peers_.named(name); });
    for (const peer_entry& p : peers_) {
        if (!p.configured || !p.name.empty() || spare == 0 || (!p.met && absent <= 0)) continue;
        names.erase(p.url);
        --spare;
        --absent;
    }
    names.insert(known.begin(), known.end());
}

// ---- links

void neighbours::find_links() {
    if (membership_.take(stale::plan)) {
        make_plan();
        enter_neighbours();
    }
    if (membership_.take(stale::count)) count_members();
    follow_map();
    bool planned = membership_.listed().find(options_.name) != nullptr;
    bool alone = std::none_of(sessions_.begin(), sessions_.end(),
                              [](const auto& e) { return e.second.open; });
    auto unlinked = static_cast<std::size_t>(
        std::count_if(peers_.begin(), peers_.end(), [this](const peer_entry& p) {
            return p.listed && !p.session && planned_.linked.contains(p.name);
        }));
    std::size_t many = std::max(unlinked, few) - few;
    std::size_t all = std::max(planned_.linked.size(), few) - few;
    bool leaves_soon = options_.line == line_kind::metered &&
                       std::ranges::any_of(peers_, [this](const peer_entry& p) {
                           return p.session && planned_.linked.contains(p.name);
                       });
    for (peer_entry& p : peers_) {
        if (p.joins) continue;
        bool was_wanted = p.plan.should_link;
        bool did_dial = p.dialing.dials;
        p.plan.should_link = p.listed && planned ? planned_.linked.contains(p.name) : p.configured;
        p.plan.is_stand_in = planned_.stand_ins.contains(p.name);
        p.dialing.dials = p.plan.should_link && (p.plan.dialable || p.given);
        if (p.plan.calls_until != instant{})
            p.dialing.dials = p.plan.dialable && step_.now < p.plan.calls_until;
        if (options_.stands_in) p.dialing.dials = false;
        if (!p.plan.should_link) p.plan.away = false;
        if (p.plan.should_link || (!p.session && !p.dialing.connecting)) p.plan.is_searched = false;
        if (p.plan.should_link && !was_wanted) p.plan.should_link_since = step_.now;
        if (p.dialing.dials && !did_dial) {
            bool waits = p.listed && planned && !planned_.dialed.contains(p.name);
            auto later = static_cast<std::int64_t>(many > 0 ? random_.below(many * spread_ms) : 0);
            if (waits) later += late_dial_ms + static_cast<std::int64_t>(all) * late_dial_more_ms;
            p.dialing.next_dial = std::max(p.dialing.next_dial, step_.now.after_ms(later));
        }
        if (was_wanted && !p.plan.should_link)
            p.plan.leave_at = step_.now.after_ms(needless_link_ms);
        if (leaves_soon && !p.plan.should_link)
            p.plan.leave_at = std::min(p.plan.leave_at, step_.now.after_ms(needless_paid_link_ms));
        bool used = !p.listed || p.plan.should_link || p.given || p.paused ||
                    p.dialing.connecting || search_.needs(p);
        if (!used && !p.session) p = {};
    }
    choose_join_addresses(peers_, membership_.listed(), options_.line, alone, step_.now);
}

// Two voters without a link keep a detour. The one with the lower name opens it.
void neighbours::keep_voters_in_touch() {
    auto before = std::exchange(voters_without_link_, {});
    const listed_member* self = membership_.listed().find(options_.name);
    if (self == nullptr || !self->what.votes) return;
    for (const listed_member& one : membership_.listed().members) {
        const std::string& name = one.what.name;
        if (!one.what.votes || name <= options_.name) continue;
        if (auto entry = peers_.named(name); entry && peers_[*entry].session) continue;
        voters_without_link_[name] =
            before.contains(name) ? before[name] : detours_.need({name, detour_purpose::votes});
    }
}

void neighbours::trust_again() {
    for (peer_entry& p : peers_) {
        if (!on_probation(p) || step_.now < p.plan.trusted_at) continue;
        p.plan.away = false;
        if (membership_.follows_list()) membership_.mark(stale::plan);
    }
}

// Whether this side closes a link that it has not wanted for long enough.
bool neighbours::may_leave(const peer_entry& p, const session& s) const {
    const stated_link* theirs = map_.stated_by_peer(s);
    const bool is_given_up = theirs != nullptr && theirs->is_unwanted;
    const auto spare = spare_.find(p.name);
    return spare != spare_.end() &&
           step_.now.ms_since(spare->second.since) >= spare->second.wait_ms &&
           (s.has(feature_link_map) ? is_given_up : s.dialed);
}

void neighbours::leave_links() {
    std::vector<session_id> needless;
    auto is_listed_partial = [this](const std::string& name) {
        const listed_member* one = membership_.listed().find(name);
        return one != nullptr && one->what.partial;
    };
    for (peer_entry& p : peers_) {
        if (!p.listed || p.plan.should_link || !p.session) continue;
        const session& s = sessions_.at(*p.session);
        // Others may count on a wanted link. They need time to hear that it is wanted no more.
        if (const stated_link* theirs = map_.stated_by_peer(s);
            theirs != nullptr && !theirs->is_unwanted) {
            p.plan.leave_at =
                step_.now.after_ms(p.metered ? needless_paid_link_ms : needless_link_ms);
        }
        if (step_.now < p.plan.leave_at) continue;
        // A member that has become a full one needs a link that lasts, to tell the list.
        bool is_promoted = (s.is_full() && is_listed_partial(p.name)) ||
                           (!options_.is_partial() && is_listed_partial(options_.name));
        // Without any other link, an address to join by would be dialed again at once.
        bool is_last = s.greeting.by_join && std::ranges::none_of(sessions_, [&](const auto& e) {
                           return e.second.open && e.first != s.id;
                       });
        if (is_promoted || is_last) p.plan.leave_at = step_.now.after_ms(needless_link_ms);
        if (!is_promoted && !is_last && may_leave(p, s)) needless.push_back(*p.session);
    }
    for (session_id id : needless)
        teardown_.drop(id, {errc::closed, "the plan has no such link"}, false);
}

void neighbours::dial_what_is_due() {
    // An incoming link that has not said Hello yet may be from the member that is to dial this replica.
    bool some_hello_pending = std::any_of(sessions_.begin(), sessions_.end(), [](const auto& e) {
        return !e.second.open && !e.second.dialed;
    });
    for (peer_entry& p : peers_) {
        if (!p.dialing.dials || p.paused || p.dialing.connecting || p.session ||
            p.dialing.next_dial > step_.now)
            continue;
        bool awaited = p.listed && !p.given && !planned_.dialed.contains(p.name) &&
                       step_.now.ms_since(p.plan.should_link_since) < await_dial_ms_max;
        if (some_hello_pending && awaited) {
            p.dialing.next_dial = step_.now.after_ms(limits::heartbeat_ms);
            continue;
        }
        peers_.begin_dial(p);
    }
}

// ---- what an operator says

void neighbours::on_peer_command(const peer_command& command) {
    peer_entry& p = peers_[command.peer];
    if (p.paused == command.pause) return;
    p.paused = command.pause;
    membership_.mark(stale::links); // an address to join by may be the only way to it
    step_.report(severity::info, command.pause ? "peer.paused" : "peer.resumed", p.shown_name());
    if (!command.pause) {
        p.blocked.reset();
        p.dialing.next_dial = step_.now;
        return;
    }
    teardown_.drop_those(
        [&](const session& s) {
            return s.peer == command.peer || (s.detour && s.detour->end.member == p.name);
        },
        {errc::closed, "paused by an operator"}, true);
}

void neighbours::on_network_change() {
    search_.hurry();
    for (peer_entry& p : peers_) {
        p.dialing.failures = p.dialing.refusals = p.dialing.ended_programs = 0;
        p.dialing.idle = {}; // the new network may have other proxies
        p.dialing.next_dial = step_.now;
    }
    for (auto& [id, s] : sessions_) {
        s.beats.next_heartbeat = step_.now;
        s.beats.is_suspect = true;
    }
}

void neighbours::on_peer_change(const peer_change& asked) {
    membership_.mark(stale::count);
    membership_.mark(stale::links);
    if (!asked.ends) { // it is in the list already
        step_.report(severity::info, "peer.added", asked.url);
        return;
    }
    peer_entry& p = peers_[*asked.ends];
    std::string who = p.shown_name();
    p.given = false;
    if (p.listed) { // the plan says whether it stays linked
        step_.report(severity::info, "peer.removed", who + ": the list of members still has it");
        return;
    }
    teardown_.drop_those([&](const session& s) { return s.peer == asked.ends; },
                         {errc::closed, "it is no peer any more"}, true);
    if (p.configured) durability_.of_members().remove_member(p.counted_as);
    p = {};
    step_.report(severity::info, "peer.removed", who);
}

} // namespace weft
