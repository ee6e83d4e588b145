#include "base/plain_text.hpp"
#include "replica/core.hpp"
#include "replica/primary/elector.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

// How a group of voters begins. A member that is asked to enable a primary founds the group once most members
// consent (election/bootstrap.hpp). It is the primary once the group's record is in the data. If a step takes
// too long, the caller is told the obstacle, and the attempt is undone.
namespace weft {
namespace {

// A member that was used before may state nothing for the first 15 s of its links:
// member_registration::writes_from.
constexpr std::int64_t founding_ms = 20'000;
constexpr std::int64_t link_ms = 5'000;        // links that can be made are there by then
constexpr std::int64_t record_ms = 5'000;      // to write the vote file and the record
constexpr std::int64_t consent_again_ms = 100; // until a consent can be written

} // namespace

bool elector::is_in_force(const primary_record& one) const {
    return one.group != 0 && !one.off && !voters_removed(one);
}

void elector::enable(const primary_settings& how, bool again, answer done) {
    if (stopped_) return done(fail(errc::closed, "the replica is closed"));
    look();
    const primary_record& last = record();
    const std::string& self = of_.options().name;
    if (auto good = check(how); !good) return done(good);
    if (of_.options().observes()) {
        return done(
            fail(errc::invalid_argument,
                 "'" + self +
                     (of_.options().is_partial() ? "' is a partial member" : "' is an observer") +
                     ": enable the primary at another member"));
    }
    if (founding_) return done(fail(errc::invalid_argument, "that is under way already"));
    if (is_in_force(last) && !again) {
        return done(
            fail(errc::invalid_argument,
                 "this cluster has a primary already" +
                     (last.holder.empty() ? "" : ": '" + last.holder + "'") +
                     ". Only if most of its voters are lost for good, begin anew (--again)"));
    }
    if (raft_.leads() || raft_.hears_leader(clock())) {
        return done(fail(errc::invalid_argument,
                         "the voters are not lost: they have a leader, which is heard here. 'weft "
                         "primary transfer' moves the role"));
    }
    auto possible =
        of_.with_core([](core& c) { return c.common->election_state.check_may_found(); });
    if (!possible) return done(possible);
    consents others =
        again ? without_lost(seen_.consents, lost_founders(true), true) : seen_.consents;
    auto other = next_consent(others, self, seen_.electorate);
    if (other && other->to != self && (other->again || !again)) {
        return done(fail(errc::outdated,
                         "the primary is being enabled at '" + other->to +
                             "' already. If that member is lost for good, " +
                             (again ? "try again once its link is down, or remove it first ('weft "
                                      "member remove')"
                                    : "remove it first ('weft member remove'), or begin anew "
                                      "(--again)")));
    }
    // A number that this member never used before.
    constexpr std::uint64_t apart = 1'000;
    std::uint64_t attempt = of_.wall_ms() * apart + of_.environment().random.draw() % apart;
    founding_ =
        founding{{self, attempt, again}, how, clock(), clock().after_ms(founding_ms), false, {},
                 std::move(done)};
    auto stated = of_.with_core([&](core& c) {
        return c.common->election_state.state_consent(founding_->attempt, of_.wall_ms());
    });
    if (!stated) return std::exchange(founding_, std::nullopt)->whom(stated);
    seen_.consents[self] = founding_->attempt;
    settle();
}

void elector::tend_founding() {
    if (!founding_) return consent_to_others();
    const std::string& self = of_.options().name;
    const consent& own = founding_->attempt;
    if (founding_->founded) {
        if (raft_.state().group == 0)
            return end_founding(
                fail(errc::outdated, "another member became the primary meanwhile"));
        if (clock() < founding_->until) return;
        std::string why =
            vote_file_.unstored ? "the vote file is not written" : founding_->hindered;
        raft_.leave(clock());
        return end_founding(fail(errc::timed_out, "there is no primary yet: " + why));
    }
    if (is_in_force(record()) && !own.again) {
        return end_founding(
            fail(errc::outdated, "'" + record().holder + "' became the primary meanwhile"));
    }
    auto next =
        next_consent(without_lost(seen_.consents, lost_founders(true)), self, seen_.electorate);
    if (next && next->to != self) {
        return end_founding(fail(errc::outdated, "the primary is being enabled at '" + next->to +
                                                     "' at the same time: that one goes on"));
    }
    std::vector<std::string> silent = lacking(seen_.consents, self, seen_.electorate);
    auto is_there = [this](const std::string& name) {
        return std::any_of(seen_.links.begin(), seen_.links.end(), [&](const linked_member& one) {
            return one.name == name && one.consents;
        });
    };
    auto away = std::count_if(silent.begin(), silent.end(), [&](const std::string& one) {
        return one != self && !is_there(one);
    });
    bool late = clock() >= founding_->until;
    bool agreed = silent.size() * 2 < seen_.electorate.size();
    if (own.again) {
        agreed = clock() >= started_.after_ms(link_ms) &&
                 static_cast<std::size_t>(away) == silent.size();
    } else if (seen_.all_linked && clock() >= founding_->began.after_ms(link_ms)) {
        late = late || static_cast<std::size_t>(away) * 2 >= seen_.electorate.size();
    }
    if (agreed) return found_group();
    if (!late) return;
    if (own.again) std::erase_if(silent, [&](const std::string& one) { return !is_there(one); });
    end_founding(fail(errc::timed_out, who_lacks(silent)));
}

// What an operator can do where members do not consent.
std::string elector::who_lacks(const std::vector<std::string>& silent) const {
    std::string names;
    for (const std::string& name : silent) {
        const linked_member* link = link_with(name);
        add_quoted(names, name);
        if (link == nullptr) {
            names += " (not linked)";
        } else if (!link->consents) {
            names += " (of an older release)";
        }
    }
    if (founding_->attempt.again) {
        return "nothing begins anew: all members that are linked have to consent, and these did "
               "not: " +
               names + ". They may still hear a primary: see 'weft primary' there";
    }
    return "there is no primary: more than half of " + std::to_string(seen_.electorate.size()) +
           " members have to consent, and these did not: " + names +
           ". Start, link or upgrade them, or remove who is gone for good ('weft member remove'). "
           "Only if most are lost for good, begin anew (--again)";
}

void elector::end_founding(const result<void>& how) {
    founding was = std::move(*founding_);
    founding_.reset();
    seen_.consents.erase(of_.options().name);
    auto next = next_consent(seen_.consents, of_.options().name, seen_.electorate);
    state_consent(next && may_consent(*next) ? next : std::nullopt);
    was.whom(how);
}

void elector::found_group() {
    const primary_record last = record();
    const std::string& self = of_.options().name;
    // The term must be above every earlier token. A random number below `apart` is added, so that two groups
    // that are founded at once hardly ever get the same number.
    constexpr std::uint64_t apart = 1'000;
    std::uint64_t term = std::max({of_.wall_ms() + of_.environment().random.draw() % apart,
                                   last.token + 1, last.at.term + 1, raft_.state().term + 1});
    reign_.founded = {};
    reign_.founded.next = self;
    reign_.founded.why = "it was enabled here";
    reign_.founded.settings = founding_->how;
    reign_.founded.released = last.group == 0;
    reign_.founded.runs_on_ms = last.runs_on_ms;
    reign_.founded.past = last.past;
    founding_->founded = true;
    founding_->until = clock().after_ms(record_ms);
    raft_.set_times(founding_->how.times);
    raft_.found(term, self, clock());
}

// ---- the other members

// Whether a new consent is possible: nobody is the primary, as far as is known here.
bool elector::may_consent(const consent& to) const {
    return to.again ? !raft_.leads() && !raft_.hears_leader(clock()) : !is_in_force(record());
}

// The founders that have no link with this replica. If this replica is founding, too (`founds`), only those
// count that it would be linked with if they lived: on a mesh all, otherwise the other voters.
std::set<std::string> elector::lost_founders(bool founds) const {
    auto votes = [this](const std::string& name) {
        auto one = seen_.members.find(name);
        return one != seen_.members.end() && one->second.votes;
    };
    const std::string& self = of_.options().name;
    std::set<std::string> out;
    for (const auto& [name, given] : seen_.consents) {
        bool would_be_linked = seen_.all_linked || (votes(self) && votes(name));
        if (given.to == name && name != self && !is_linked(name) && (would_be_linked || !founds))
            out.insert(name);
    }
    return out;
}

void elector::consent_to_others() {
    const std::string& self = of_.options().name;
    auto stated = seen_.consents.find(self);
    std::optional<consent> now;
    if (stated != seen_.consents.end()) now = stated->second;
    bool own = now && now->to == self;
    // The last process of this replica founded a group, and ended before it wrote the record. The record will
    // be written now.
    if (own && raft_.state().group > seen_.copy.group) return;
    consents others = without_lost(seen_.consents, lost_founders(false));
    if (own) others.erase(self); // of an earlier process, which did not get so far
    std::optional<consent> next = next_consent(others, self, seen_.electorate);
    if (next && next != now && !may_consent(*next)) next = now && !own ? now : std::nullopt;
    if (next &&
        std::find(seen_.electorate.begin(), seen_.electorate.end(), self) == seen_.electorate.end())
        next.reset();
    if (next == now) {
        consent_again_at_ = {};
    } else if (clock() >= consent_again_at_) {
        instant from;
        of_.on_loop([&] { from = of_.unlocked_core().common->member_registration.writes_from(); });
        if (clock() >= from) return state_consent(next);
        consent_again_at_ = clock().after_ms(consent_again_ms);
    }
}

void elector::state_consent(const std::optional<consent>& to) {
    auto done = of_.with_core(
        [&](core& c) { return c.common->election_state.state_consent(to, of_.wall_ms()); });
    if (!done) {
        consent_again_at_ = clock().after_ms(consent_again_ms);
        return;
    }
    if (to) {
        seen_.consents[of_.options().name] = *to;
    } else {
        seen_.consents.erase(of_.options().name);
    }
}

// Whether this replica has consented to a founder that begins anew. Then it takes no part in the last group,
// which could otherwise elect a second primary.
bool elector::consented_to_new_group() const {
    auto own = seen_.consents.find(of_.options().name);
    return own != seen_.consents.end() && own->second.again &&
           is_under_way(seen_.consents, own->second) && !(founding_ && founding_->founded);
}

instant elector::founding_due() const {
    if (!founding_) return consent_again_at_ > clock() ? consent_again_at_ : instant::never();
    instant linked = (founding_->attempt.again ? started_ : founding_->began).after_ms(link_ms);
    return linked > clock() ? std::min(linked, founding_->until) : founding_->until;
}

} // namespace weft
