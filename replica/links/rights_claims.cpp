#include "replica/links/rights_claims.hpp"

#include "base/limits.hpp"
#include "base/plain_text.hpp"
#include "base/reserved_key.hpp"
#include "replica/history/member_ids.hpp"

namespace weft {

rights_claims::rights_claims(const engine_options& options, step_context& step, own_ids& ids,
                             const durability& durability, history& history,
                             const initial_sync& initial_sync, local_changes& changes,
                             membership& membership, const peers& peers, const sessions& sessions,
                             detours& detours, expiry& expiry, session_teardown& session_teardown)
    : options_(options), step_(step), ids_(ids), durability_(durability), history_(history),
      initial_sync_(initial_sync), changes_(changes), membership_(membership), peers_(peers),
      sessions_(sessions), detours_(detours), expiry_(expiry), teardown_(session_teardown) {}

void rights_claims::claim(std::vector<std::string> gone, instant deadline,
                          std::function<void(result<void>)> callback, absence_check check_absence) {
    step_.again();
    if (claim_) {
        step_.ask(
            answer{std::move(callback), fail(errc::over_limit, "another claim is under way")});
        return;
    }
    claim_ = rights_claim{};
    claim_->gone = std::move(gone);
    claim_->deadline = deadline;
    claim_->callback = std::move(callback);
    claim_->first_check = checks_ + 1;
    if (claim_->gone.empty() || !check_absence) return;
    claim_->check_absence = std::move(check_absence);
    begin_check();
}

std::uint64_t rights_claims::begin_check() {
    auto begin = [check = claim_->check_absence, number = ++checks_](const result<void>&) {
        check(number);
    };
    step_.ask(answer{std::move(begin), {}});
    return checks_;
}

void rights_claims::on_absence(std::uint64_t number, result<void> outcome) {
    if (!claim_ || number < claim_->first_check) return;
    step_.again();
    if (number == claim_->final_check) claim_->is_absence_known = true;
    if (!outcome && (number == claim_->final_check || outcome.error().code != errc::timed_out))
        claim_->refused = std::move(outcome).error();
}

// A member that answers late may be the one that a member which is called gone is linked with.
bool rights_claims::awaits_final_check(bool have_all_answered) {
    if (!claim_->check_absence) return false;
    if (!have_all_answered) {
        claim_->final_check = 0;
        claim_->is_absence_known = false;
    } else if (claim_->final_check == 0) {
        claim_->final_check = begin_check();
    }
    return have_all_answered && !claim_->is_absence_known;
}

std::vector<replica_id> rights_claims::claimed_ids() const {
    if (!claim_) return {};
    return {claim_->ids.begin(), claim_->ids.end()};
}

void rights_claims::cancel(const error& why) {
    if (!claim_) return;
    step_.ask(answer{std::move(claim_->callback), fail(why)});
    claim_.reset();
}

void rights_claims::tick() {
    if (claim_ && step_.now >= claim_->relinked_at) claim_->relinked_at = instant::never();
    if (!claim_) return;
    bool late = step_.now >= claim_->deadline;
    result<void> outcome;
    if (!claim_->announced) {
        // A replica that started empty learns from the state of its peers which ids and counters there are.
        if (initial_sync_.awaits() && !late) return;
        outcome =
            initial_sync_.awaits()
                ? fail(errc::timed_out, "nothing was claimed: this replica started empty and still "
                                        "awaits the state of its peers. Link it with one of them")
                : announce_claim();
    }
    if (outcome && claim_->refused) outcome = fail(*claim_->refused);
    std::string waits = outcome ? claim_waits_for() : std::string();
    if (outcome && !late && awaits_final_check(waits.empty())) return;
    if (outcome && waits.empty() && claim_->check_absence && !claim_->is_absence_known)
        waits = "members to say whom they are linked with";
    if (!waits.empty() && !late) return;
    if (outcome && waits.empty()) outcome = check_gone(claim_->gone);
    if (!waits.empty()) {
        outcome = fail(
            errc::timed_out,
            "nothing was claimed: it waits for " + waits +
                ". Start them, or repair the way to them. Name only those that are gone for good: "
                "'weft claim --gone NAME'");
    } else if (outcome) {
        outcome = check_spent();
        // An id that never wrote may have been another member's, which spent its rights and forgot
        // that with its disk.
        if (!outcome && outcome.error().code == errc::bound_exceeded && drop_ids_that_never_wrote())
            outcome = check_spent();
    }
    if (outcome) {
        ids_.claim(history_.objects(), claimed_ids());
        step_.report(severity::info, "rights.claimed",
                     "the rights on bounded counters of " + std::to_string(claim_->ids.size()) +
                         " earlier replica ids can be spent here");
    }
    step_.ask(answer{std::move(claim_->callback), std::move(outcome)});
    claim_.reset();
    membership_.mark(stale::plan);
}

result<void> rights_claims::check_gone(std::span<const std::string> gone) const {
    for (const std::string& name : gone) {
        bool linked = std::any_of(sessions_.begin(), sessions_.end(), [&](const auto& e) {
            return e.second.open && e.second.name == name;
        });
        if (linked || name == options_.name)
            return fail(errc::invalid_argument, "member '" + name + "' is not gone: it is here");
        bool known = peers_.find(name).has_value() || membership_.listed().find(name) != nullptr ||
                     std::ranges::count(expiry_.holders(), name) > 0 ||
                     std::any_of(history_.origins().begin(), history_.origins().end(),
                                 [&](const auto& e) { return e.second.who.member == name; });
        if (!known) return fail(errc::not_found, "there was never a member '" + name + "'");
    }
    return {};
}

// Finds out which ids the claim is for, and has all links tell of it.
result<void> rights_claims::announce_claim() {
    if (auto good = check_gone(claim_->gone); !good) return good;
    if (!membership_.has_list() && !has_written()) {
        if (auto written = write_id(); !written) return written;
    }
    claim_->ids.insert(ids_.rights().earlier().ids.begin(), ids_.rights().earlier().ids.end());
    for (const auto& [id, known] : history_.origins()) {
        const std::string& member = known.who.member;
        bool ours = member == options_.name || claim_->is_gone(member);
        if (ours && id != ids_.id()) claim_->ids.insert(id);
    }
    // Also claim ids that were sent rights and never wrote. If their directory is lost, nobody may remember
    // whose ids they were.
    for_each_bounded(history_.objects(),
                     [this](std::string_view, const bounded_store::instance& one) {
                         for (const auto& [id, rights] : one.balances()) {
                             if (id != ids_.id() && !history_.origins().contains(id))
                                 claim_->ids.insert(id);
                         }
                     });
    claim_->announced = true;
    claim_->relinked_at = step_.now.after_ms(sessions_.relink_ms());
    claim_->poll.emplace(detours_, detour_purpose::call, step_.now);
    membership_.mark(stale::plan); // everybody is to be linked
    teardown_.drop_all({errc::closed, "this replica claims rights"});
    return {};
}

// Which member with a session spends the rights of an id, or may claim them; empty if none.
std::string_view rights_claims::holder_of(replica_id which) const {
    auto known = history_.origins().find(which);
    std::string_view by_name;
    for (const session* each : sessions_.with_detours()) {
        const session& s = *each;
        if (!s.open) continue;
        for (const auto* held : {&s.greeting.rights, &s.greeting.claims}) {
            if (std::binary_search(held->begin(), held->end(), which)) return s.name;
        }
        if (which == s.their_id) return s.name;
        if (known != history_.origins().end() && known->second.who.member == s.name)
            by_name = s.name;
    }
    return by_name;
}

// The members that must answer, and have not.
std::vector<std::string> rights_claims::silent_members() {
    std::set<std::string_view> silent;
    for (const auto& [id, known] : history_.origins()) silent.insert(known.who.member);
    for (const peer_entry& p : peers_) {
        if (p.configured && !claim_->is_gone(p.url)) silent.insert(p.shown_name());
    }
    // An id that was only sent rights, and never wrote, may be that of somebody whom this replica has met.
    for (const peer_entry& p : peers_) {
        if (claim_->ids.contains(p.id) && !claim_->is_gone(p.url)) silent.insert(p.name);
    }
    // A holder may have claimed rights without ever writing.
    std::set<std::string_view> only_listed;
    for (const listed_member& one : membership_.listed().members) {
        if (!claim_->is_gone(one.what.url) && !peers_.named(one.what.name) &&
            silent.insert(one.what.name).second)
            only_listed.insert(one.what.name);
    }
    std::set<std::string_view> unlisted;
    for (const std::string& name : expiry_.holders()) {
        if (membership_.listed().find(name) == nullptr && !peers_.named(name) &&
            silent.insert(name).second)
            unlisted.insert(name);
    }
    for (const removal& gone : membership_.listed().removals) {
        if (membership_.listed().is_gone(gone.member)) silent.erase(gone.member);
    }
    silent.erase("");
    silent.erase(options_.name);
    for (const std::string& name : claim_->gone) silent.erase(name);
    holder_poll& poll = *claim_->poll;
    std::vector<std::string> out = poll.unanswered(
        {silent.begin(), silent.end()}, [](const session& s) { return s.sending.wanted; });
    std::erase_if(out, [&](const std::string& name) {
        // Without a list nobody can be removed, so a member that has left must not block every claim.
        if (unlisted.contains(name) && claim_->relinked_at == instant::never() &&
            poll.is_refused_as(name, errc::unreachable))
            return true;
        return (only_listed.contains(name) || unlisted.contains(name)) &&
               poll.is_refused_as(name, errc::not_held);
    });
    return out;
}

// What the claim waits for: first members that did not answer, then changes that are missing here. Empty if
// nothing. Once all members answered, the ids whose rights others hold are taken out of the claim.
std::string rights_claims::claim_waits_for() {
    std::string names;
    for (const std::string& name : silent_members()) {
        add_quoted(names, name);
        const error* why = claim_->poll->refusal(name);
        if (why != nullptr && why->detail != no_way_to(name).detail)
            names += " (" + why->detail + ")";
    }
    if (!names.empty()) return "members that are not linked to this one: " + names;
    std::erase_if(claim_->ids, [this](replica_id id) {
        return !ids_.rights().spends(id) && !holder_of(id).empty();
    });
    for (const session* each : sessions_.with_detours()) {
        const session& s = *each;
        for (replica_id old : claim_->ids) {
            if (s.open && s.their_applied.at(old) > history_.applied().at(old))
                return "changes of replica id " + to_string(old) + " that '" + s.name + "' has";
        }
    }
    return membership_.has_list() ? std::string() : unknown_claimer();
}

// Claimers must know of each other. A change of an unknown id may be that of an earlier claimer.
std::string rights_claims::unknown_claimer() {
    const version_vector own = history_.known_of(options_.name);
    for (const session* each : sessions_.with_detours()) {
        session* s =
            each->open ? detours_.session_with({each->name, detour_purpose::call}) : nullptr;
        if (s != each) continue;
        for (const auto& e : s->their_applied.entries()) {
            if (!history_.origins().contains(e.replica))
                return "changes of replica id " + to_string(e.replica) + " that '" + s->name +
                       "' has";
        }
        if (std::ranges::any_of(own.entries(),
                                [s](const auto& e) { return s->their_durable.at(e.replica) > 0; }))
            continue;
        if (s->detour) // it acknowledges only when it is asked
            s->beats.next_heartbeat = s->beats.pinged.after_ms(limits::ack_delay_ms);
        return "'" + s->name + "' to have a change of this member on its disk";
    }
    return {};
}

// Refuses the claim if it is not known what was spent. A sign of that is a member that spent more than it
// held: it once claimed rights that look free now, and forgot its claim with its disk.
result<void> rights_claims::check_spent() const {
    for (replica_id id : claim_->ids) {
        auto forked = [id](const session* s) { return s->fork.origins.contains(id); };
        if (id != ids_.forked() && std::ranges::none_of(sessions_.with_detours(), forked)) continue;
        return fail(errc::dot_reused, "replica id " + to_string(id) +
                                          " has two histories, so what was spent is not known: see "
                                          "the events session.blocked and identity.forked");
    }
    result<void> out;
    for_each_bounded(
        history_.objects(), [&](std::string_view key, const bounded_store::instance& one) {
            std::map<std::string_view, std::int64_t> left;
            for (const auto& [id, rights] : one.balances()) {
                if (id != ids_.id() && !claim_->ids.contains(id)) left[holder_of(id)] += rights;
            }
            std::int64_t held_by_nobody = std::exchange(left[{}], 0);
            for (const auto& [member, rights] : left) {
                if (rights >= 0 || !out) continue;
                held_by_nobody += rights; // some of those were this member's once
                if (held_by_nobody >= 0) continue;
                out = fail(errc::bound_exceeded,
                           "member '" + std::string(member) + "' spent " + std::to_string(-rights) +
                               " rights on '" + std::string(key) +
                               "' of ids that are claimed here; claim them there");
            }
        });
    return out;
}

// Leaves out the ids that never wrote, but for those that this replica had. False if there were none.
bool rights_claims::drop_ids_that_never_wrote() {
    const std::vector<replica_id>& own = ids_.rights().earlier().ids;
    return std::erase_if(claim_->ids, [&](replica_id id) {
               return !history_.origins().contains(id) &&
                      std::find(own.begin(), own.end(), id) == own.end();
           }) > 0;
}

// ---- the own id

// Two live members with one name would answer each other for ever, so a process announces an id once.
void rights_claims::announce_id() {
    if (options_.read_only || options_.is_device() || durability_.disk_full() ||
        announced_ == ids_.id())
        return;
    if (was_sent_rights() || is_misnamed()) (void)write_id();
}

result<void> rights_claims::write_id() {
    announced_ = ids_.id();
    step_.again();
    return changes_.make(step_.wall_ms, [this] {
        return changes_.write_reserved(member_ids_key, announcement_of(options_.name));
    });
}

// The rights of a member that never wrote would look like those of a lost id.
bool rights_claims::was_sent_rights() {
    if (!history_.take_rights_came() || has_written()) return false;
    bool out = false;
    for_each_bounded(history_.objects(), [&](std::string_view, const bounded_store::instance& one) {
        out = out || one.rights_of(ids_.rights().spendable()) > 0;
    });
    return out;
}

// Whether a member without a link would send this member's rights to a wrong id, or to none. Without a list,
// a member that never wrote stays silent: once it has written, each claim waits for it.
bool rights_claims::is_misnamed() {
    // A directory that was put back from a copy must hear its peers before it writes.
    if (initial_sync_.awaits() ||
        std::ranges::none_of(sessions_, [](const auto& e) { return e.second.caught_up; }))
        return false;
    const std::tuple now(ids_.id(), history_.origins().size(), membership_.has_list());
    if (std::exchange(judged_, now) != now) {
        const std::set<replica_id> ids = newest_ids(history_, options_.name);
        is_unknown_ = (membership_.has_list() || has_written()) &&
                      (ids.size() != 1 || !ids_.rights().spends(*ids.begin()));
    }
    if (!is_unknown_ || options_.stands_in || membership_.knows_removal()) return false;
    // A removal names the ids that have written. Any other id would enter the list again.
    if (membership_.listed().exists && membership_.is_listed() && has_written()) return true;
    if (!has_counters_ && history_.take_counters_came())
        for_each_bounded(history_.objects(), [this](auto&&...) { has_counters_ = true; });
    return has_counters_;
}

} // namespace weft
