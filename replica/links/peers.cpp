#include "replica/links/peers.hpp"

#include "base/limits.hpp"
#include "replica/history/member_ids.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace weft {
namespace {

// How long a member that was lost twice has to stay before it is trusted; and how often that is doubled.
constexpr std::int64_t probation_ms = 2'000;
constexpr unsigned probations_max = 8;

// Servers lock an account after about five refused logins in ten minutes. These pauses allow three: 20 s,
// 3 min, and then the longest. A program that ends for another reason has usually logged in, too.
std::uint64_t pause_after_logins_ms(const peer_dialing& how) {
    constexpr std::array<std::uint64_t, 4> refused{0, 20'000, 180'000, limits::login_pause_ms_max};
    std::uint64_t ended =
        how.ended_programs == 0 ? 0 : std::uint64_t{500} << std::min(how.ended_programs, 16U);
    return std::max(refused[std::min<std::size_t>(how.refused_logins, refused.size() - 1)],
                    std::min<std::uint64_t>(ended, limits::program_pause_ms_max));
}

} // namespace

peers::peers(const engine_options& options, random_generator& random, step_context& step,
             durability& durability, const history& history, initial_sync& initial_sync,
             membership& membership)
    : options_(options), random_(random), step_(step), durability_(durability), history_(history),
      initial_sync_(initial_sync), membership_(membership) {
    for (bool joins : {false, true}) {
        for (const std::string& url : joins ? options_.join : options_.peers) {
            if (auto given = give(url, joins, step_.now, [](peer_id) { return false; }); !given)
                step_.report(severity::warning, "peer.not_added", given.error().detail);
        }
    }
}

// ---- entries

void peers::start(std::span<const std::string> met) {
    for (peer_entry& entry : *this) {
        entry.dialing.next_dial = entry.plan.should_link_since = step_.now;
        entry.met = std::find(met.begin(), met.end(), entry.url) != met.end();
    }
}

result<void> peers::give(const std::string& url, bool joins, instant now,
                         const used_by_link& uses) {
    if (!options_.check_public(url)) private_urls_.insert(url);
    auto known = std::find_if(
        begin(), end(), [&](const peer_entry& p) { return p.url == url && (joins || !p.joins); });
    if (known != end() && (joins || known->given)) return {};
    if (known == end()) {
        auto free = free_entry(uses);
        if (!free) return fail(errc::over_limit, url + " is one peer too many");
        known = begin() + static_cast<std::ptrdiff_t>(*free);
        known->url = url;
    }
    known->joins = joins;
    known->dialing.dials = true;
    known->dialing.next_dial = now;
    if (joins) return {};
    if (!known->plan.should_link) known->plan.should_link_since = now;
    known->given = known->plan.should_link = true;
    if (known->configured) return {}; // the list has it, too
    known->configured = true;
    known->counted_as = url;
    durability_.of_members().add_member(url);
    return {};
}

std::optional<peer_id> peers::free_entry(const used_by_link& uses) {
    for (const peer_entry& p : *this) {
        if (p.url.empty()) return id_of(p);
    }
    if (size() < std::size_t{2} * limits::peers_max) return id_of(add());
    for (peer_entry& p : *this) {
        peer_id id = id_of(p);
        bool used =
            p.configured || p.joins || p.paused || p.dialing.connecting || p.session || uses(id);
        if (used) continue;
        p = {};
        return id;
    }
    return std::nullopt;
}

void peers::merge(peer_id from, peer_id into) {
    peer_entry& gone = (*this)[from];
    peer_entry& kept = (*this)[into];
    kept.traffic.add(gone.traffic);
    if (gone.fetching_until > kept.fetching_until) {
        kept.fetching = gone.fetching;
        kept.fetching_until = gone.fetching_until;
    }
    kept.digest.compared = std::max(kept.digest.compared, gone.digest.compared);
    kept.paused = kept.paused || gone.paused;
    kept.ever_open = kept.ever_open || gone.ever_open;
    if (gone.given &&
        gone.url != kept.url) { // this URL led to the peer once, and may lead elsewhere now
        gone.name.clear();
        gone.id = {};
        gone.session.reset();
        durability_.of_members().has_at_most(gone.counted_as, {});
    } else {
        kept.given = kept.given || gone.given;
        if (gone.configured) durability_.of_members().remove_member(gone.counted_as);
        gone = {};
    }
}

// Nothing is known of the disk of another replica, or of another incarnation.
void peers::meet(peer_entry& entry, const hello_message& hello) {
    if (!entry.counted_as.empty() && entry.id != hello.id)
        durability_.of_members().has_at_most(entry.counted_as, {});
    entry.durable = {}; // it says so again
    entry.has = vector_of(hello.applied);
    if (entry.has.covers(history_.applied())) entry.lag.lacks_since.reset();
    entry.name = hello.name;
    entry.id = hello.id;
    entry.metered = (hello.features & feature_metered) != 0;
    entry.heard = step_.now;
    entry.dialing.refused_logins = entry.dialing.ended_programs = 0;
    contacts_.erase(hello.name);
}

const last_contact* peers::recalled(const peer_entry& p) const {
    if (p.joins || p.ever_open) return nullptr;
    auto found =
        p.name.empty()
            ? std::ranges::find_if(contacts_, [&](const auto& e) { return e.second.url == p.url; })
            : contacts_.find(p.name);
    return found == contacts_.end() ? nullptr : &found->second;
}

void peers::forget_stops() {
    for (peer_entry& p : *this) {
        const member_way* way = p.stopped ? reach.relayed(p.name) : nullptr;
        if (way != nullptr && way->nonce != p.dialing.idle.nonce) p.stopped = false;
    }
    for (auto& [name, before] : contacts_)
        before.stopped = before.stopped && reach.relayed(name) == nullptr;
}

bool peers::had_all(const peer_entry& p) const {
    if (p.has.covers(history_.applied())) return true;
    const last_contact* before = recalled(p);
    return before != nullptr && before->has.covers(history_.applied());
}

// ---- dialing

void peers::schedule_dial(peer_entry& entry, bool after_failure) {
    entry.dialing.failures = after_failure ? entry.dialing.failures + 1 : 0;
    constexpr std::uint64_t patient_ms_max = 600'000;
    // Health warns of an address that has not answered, so its answer has to be noticed soon.
    bool is_patient =
        entry.dialing.is_patient && (entry.met || entry.dialing.led_here) && !entry.last_error;
    bool is_metered = entry.metered || options_.line == line_kind::metered;
    const auto missing = is_dialed_by_missing
                             ? reach.missing().find(entry.joins ? entry.dialing.led_to : entry.name)
                             : reach.missing().end();
    bool stays_away = missing != reach.missing().end() &&
                      step_.now.ms_since(missing->second) >= limits::search_majority_ms;
    std::uint64_t ceiling =
        std::min<std::uint64_t>(is_patient   ? patient_ms_max
                                : is_metered ? options_.keep_alive_ms
                                : stays_away ? limits::search_majority_ms
                                             : limits::backoff_ms_max,
                                std::uint64_t{limits::backoff_ms_min} << std::min<std::uint32_t>(
                                    std::max(entry.dialing.failures, entry.dialing.refusals), 16));
    // Full jitter above the smallest delay, so that peers of a lost hub do not come back at once.
    constexpr std::int64_t removal_ms = 60'000;
    bool removed =
        membership_.removed_at() && step_.now.ms_since(*membership_.removed_at()) < removal_ms;
    // A removed member dials seldom, and is dialed seldom.
    bool seldom = removed || entry.plan.calls_until != instant{};
    std::uint64_t least = seldom ? 2 * limits::backoff_ms_max : limits::backoff_ms_min;
    std::uint64_t delay =
        std::max(least + random_.below(ceiling), pause_after_logins_ms(entry.dialing));
    if (entry.dialing.replacements > 0) // from 4 s to about 4 minutes
        delay += std::uint64_t{2'000} << std::min(entry.dialing.replacements, 7U);
    entry.dialing.next_dial = step_.now.after_ms(static_cast<std::int64_t>(delay));
}

void peers::begin_dial(peer_entry& p) {
    std::vector<std::string> urls = p.dialing.also;
    urls.insert(urls.begin(), p.url);
    auto is_passed = [&p](const std::string& url) { return p.dialing.passed_over.contains(url); };
    if (std::ranges::all_of(urls, is_passed)) p.dialing.passed_over.clear(); // the list has changed
    std::erase_if(urls, is_passed);
    p.dialing.connecting = true;
    step_.ask(dial{id_of(p), urls.front(), {urls.begin() + 1, urls.end()}});
}

// A stream may open at once although nobody is at its other end, and a private address may lead to another
// machine at each site. Such an address would win every race.
bool peers::dials_other_address(peer_entry& p, const std::string& url, const error& why) {
    auto& passed = p.dialing.passed_over;
    if (p.dialing.also.empty() || p.paused || p.dialing.connecting) return false;
    auto is_left = [&](const std::string& one) { return one != url && !passed.contains(one); };
    if (!p.is_at(url) || !(is_left(p.url) || std::ranges::any_of(p.dialing.also, is_left)))
        return false;
    passed[url] = why.detail.starts_with(url) ? why.detail : url + ": " + why.detail;
    begin_dial(p);
    return true;
}

void peers::cannot_reach(peer_entry& p, error why, bool lacks_scheme) {
    const auto passed = std::exchange(p.dialing.passed_over, {});
    // Addresses that this member cannot dial are no news beside one that it could.
    if (!passed.empty() && why.code == errc::invalid_argument) why = {errc::unreachable, ""};
    for (const auto& [url, reason] : passed)
        why.detail += (why.detail.empty() ? "" : "; ") + reason;
    const bool names_url = !p.dialing.also.empty() || why.detail.starts_with(p.url);
    // Most dials of a search fail. The member is reported as away in any case.
    if (!p.plan.is_searched && (!p.last_error || p.last_error->detail != why.detail))
        step_.report(lacks_scheme && passed.empty() ? severity::info : severity::warning,
                     "peer.unreachable", names_url ? why.detail : p.url + ": " + why.detail);
    p.last_error = why;
    if (why.code == errc::unauthenticated) note_refused_login(p);
    if (p.url.starts_with("tls+exec:")) ++p.dialing.ended_programs; // in the handshake
    note_away(p, true);
    schedule_dial(p, true);
}

void peers::note_refused_login(peer_entry& p) {
    ++p.dialing.refused_logins;
    step_.report(severity::warning, "peer.login_refused",
                 p.url + ": the next try is in " +
                     std::to_string(pause_after_logins_ms(p.dialing) / 1'000) +
                     " s, so that the account is not locked. 'weft link redial' tries at once");
}

void peers::mislead(peer_entry& p, const std::string& url, const std::string& where) {
    p.dialing.connecting = false;
    p.dialing.misleads = true;
    if (p.session) return;
    if (membership_.listed().is_gone(p.name)) {
        // The member was to hear of its removal, but it is not there any more.
        p.plan.calls_until = step_.now;
        p.dialing.dials = false;
        return;
    }
    if (p.dialing.also.empty())
        return cannot_reach(
            p, {errc::unreachable, "it leads to " + where + ", and no longer to '" + p.name +
                                       "'. That member will state its new address"});
    const error why{errc::unreachable,
                    url + ": it leads to " + where + ", and not to '" + p.name + "'"};
    if (!dials_other_address(p, url, why)) cannot_reach(p, why);
}

void peers::note_away(peer_entry& entry, bool away) {
    if (entry.joins) return;
    if (!away) { // see neighbours::trust_again
        unsigned doubled = std::min(entry.plan.losses, probations_max);
        entry.plan.trusted_at = step_.now.after_ms(doubled < 2 ? 0 : probation_ms << (doubled - 2));
    } else if (entry.plan.is_searched) { // no plan depends on it
        membership_.mark(stale::links);
    } else if (!std::exchange(entry.plan.away, true) && membership_.follows_list()) {
        membership_.mark(stale::plan);
    }
}

void peers::check_initial_sync() {
    if (!initial_sync_.polls()) return;
    initial_sync::dialed_peers dialed;
    bool met_one = std::any_of(begin(), end(), [](auto& p) { return p.ever_open; });
    for (const peer_entry& p : *this) { // also a paused one, which may have something
        dialed.unanswered = dialed.unanswered || (p.session && p.may_not_count_us);
        if (!p.dialing.dials || p.dialing.led_here) continue;
        // Each stand-in that is away brings the next ones, until all members that are off were tried.
        if (p.plan.is_stand_in && !p.given && met_one) continue;
        if (p.joins && met_one && (p.met || !history_.applied().empty())) continue;
        dialed.all_linked = dialed.all_linked && p.session;
        dialed.unanswered =
            dialed.unanswered || !met_one || (!p.session && !p.paused && !p.was_tried());
    }
    if (initial_sync_.poll(history_.applied(), dialed)) membership_.mark(stale::own_entry);
}

// If nobody listens at any address, this may as well be the first member of its cluster.
bool peers::state_comes() const {
    if (!options_.is_common()) return initial_sync_.is_on_its_way();
    return initial_sync_.awaits() && std::any_of(begin(), end(), [](const peer_entry& p) {
               bool nobody =
                   !p.ever_open && p.last_error &&
                   (p.last_error->code == errc::unreachable || p.dialing.refused_logins > 0);
               return (p.session && !p.counted_as.empty()) ||
                      (p.dialing.dials && !p.dialing.led_here && !nobody);
           });
}

std::string peers::why_no_state() const {
    if (initial_sync_.is_on_its_way()) return "it is on its way";
    std::string errors;
    for (const peer_entry& p : *this) {
        if (p.last_error) errors += "; " + p.shown_name() + ": " + p.last_error->detail;
    }
    return "no peer has answered" + errors;
}

// ---- questions

result<peer_id> peers::find(std::string_view name_url_or_id) const {
    std::string known;
    std::optional<peer_id> address; // to join by
    for (const peer_entry& p : *this) {
        if (p.url.empty()) continue; // merged into another
        bool same = (!p.name.empty() && p.name == name_url_or_id) || p.is_at(name_url_or_id) ||
                    (p.id != replica_id{} && to_string(p.id) == name_url_or_id);
        if (same && !p.joins) return id_of(p);
        if (same) address = id_of(p);
        if (p.joins && p.met) continue;
        known += (known.empty() ? "" : ", ") + p.shown_name();
    }
    if (address) {
        const std::string& member = (*this)[*address].dialing.led_to;
        return member.empty() ? *address : named(member).value_or(*address);
    }
    return fail(errc::not_found, "no peer '" + std::string(name_url_or_id) +
                                     "'; known: " + (known.empty() ? "none" : known));
}

// A linked peer has told its id. Once the link has ended, that id holds until the history knows better.
result<replica_id> peers::replica_of(std::string_view member) const {
    if (member == options_.name)
        return fail(errc::invalid_argument, "'" + options_.name + "' is this member itself");
    auto is_outdated = [&](replica_id id) {
        return announced_id(history_, member) ||
               std::ranges::any_of(history_.origins(),
                                   [id](const auto& e) { return e.second.who.predecessor == id; });
    };
    std::set<std::string> names;
    for (const peer_entry& p : *this) {
        if (p.id == replica_id{}) continue;
        names.insert(p.name);
        if (p.name == member && (p.session || !is_outdated(p.id))) return p.id;
    }
    std::set<replica_id> ids = newest_ids(history_, member);
    if (membership_.listed().is_gone(member)) ids.clear();
    if (ids.size() == 1) return *ids.begin();
    std::string all;
    auto list = [&all](const std::string& one) { all += (all.empty() ? "" : ", ") + one; };
    if (ids.empty()) {
        for (const std::string& name : other_members()) names.insert(name);
        if (names.contains(std::string(member)) && !membership_.listed().is_gone(member)) {
            return fail(errc::not_found,
                        "member '" + std::string(member) +
                            "' is not linked with this one, and its replica id has not arrived "
                            "yet: try again, or give the id that its own status shows");
        }
        for (const std::string& name : names) list(name);
        return fail(errc::not_found,
                    "no other member '" + std::string(member) +
                        "' is known here; there are: " + (all.empty() ? "none" : all));
    }
    for (replica_id id : ids) list(to_string(id));
    return fail(errc::invalid_argument,
                "member '" + std::string(member) + "' wrote as " + all +
                    ", and is not linked with this one, so its current id is unknown: give the "
                    "replica id that its own status shows");
}

std::vector<std::string> peers::other_members() const {
    std::set<std::string> out;
    for (const listed_member& one : membership_.listed().members) out.insert(one.what.name);
    for (const peer_entry& p : *this) {
        if (p.configured && !p.name.empty() && !membership_.listed().is_gone(p.name))
            out.insert(p.name);
    }
    out.erase(options_.name);
    return {out.begin(), out.end()};
}

bool peers::is_of_other_member(const peer_entry& p, const std::string& name) const {
    return !p.name.empty() && p.name != name &&
           (membership_.listed().find(p.name) != nullptr || membership_.listed().is_gone(p.name));
}

} // namespace weft
