#include "replica/primary/group_bootstrap.hpp"

#include "base/plain_text.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

// A member that was used before may state nothing for the first 15 s of its links:
// member_registration::writes_from.
constexpr std::int64_t bootstrap_ms = 20'000;
constexpr std::int64_t link_ms = 5'000;        // links that can be made are there by then
constexpr std::int64_t relayed_ms = 1'000;     // for a consent to come through other members
constexpr std::int64_t record_ms = 5'000;      // to write the vote file and the record
constexpr std::int64_t consent_retry_ms = 100; // until a consent can be written
// The number of an attempt and the first term each have a random part below this.
constexpr std::uint64_t bootstrap_spread = 1'000;

} // namespace

void group_bootstrap::stop() {
    if (attempt_) context_.reply_closed(std::exchange(attempt_, std::nullopt)->callback);
}

// ---- the attempt of this replica

void group_bootstrap::enable(enable_called& call) {
    if (auto good = check_may_begin(call); !good)
        return context_.reply(std::move(call.callback), good);
    attempt_ = attempt{{context_.self(), 0, call.again},
                       call.settings,
                       phase::beginning,
                       context_.now(),
                       context_.now().after_ms(bootstrap_ms),
                       {},
                       std::move(call.callback)};
    context_.add(draw_number{});
}

result<void> group_bootstrap::check_may_begin(const enable_called& call) const {
    const primary_record& last = record_.current();
    const std::string& self = context_.self();
    if (auto good = check(call.settings); !good) return good;
    if (context_.options.observes()) {
        return fail(
            errc::invalid_argument,
            "'" + self +
                (context_.options.is_partial() ? "' is a partial member" : "' is an observer") +
                ": enable the primary at another member");
    }
    if (attempt_) return fail(errc::invalid_argument, "that is under way already");
    if (cluster_.is_in_force(last) && !call.again) {
        return fail(errc::invalid_argument,
                    "this cluster has a primary already" +
                        (last.holder.empty() ? "" : ": '" + last.holder + "'") +
                        ". Only if most of its voters are lost for good, begin anew (--again)");
    }
    if (raft_.leads() || raft_.hears_leader(context_.now())) {
        return fail(errc::invalid_argument,
                    "the voters are not lost: they have a leader, which is heard here. 'weft "
                    "primary transfer' moves the role");
    }
    if (!call.possible) return call.possible;
    consents others = call.again ? without_lost(cluster_.consents, lost_initiators(true), true)
                                 : cluster_.consents;
    auto other = next_consent(others, self, cluster_.electorate);
    if (other && other->to != self && (other->again || !call.again)) {
        return fail(errc::outdated,
                    "the primary is being enabled at '" + other->to +
                        "' already. If that member is lost for good, " +
                        (call.again ? "try again once its link is down, or remove it first ('weft "
                                      "member remove')"
                                    : "remove it first ('weft member remove'), or begin anew "
                                      "(--again)"));
    }
    return {};
}

void group_bootstrap::on_drawn(std::uint64_t number) {
    if (!attempt_) return;
    if (attempt_->reached != phase::beginning) return create_group(number % bootstrap_spread);
    // A number that this member never used before.
    attempt_->own.attempt =
        context_.readings.wall_ms * bootstrap_spread + number % bootstrap_spread;
    context_.add(write_consent{attempt_->own});
}

bool group_bootstrap::on_written(const consent_written& written) {
    bool begins = attempt_ && attempt_->reached == phase::beginning;
    if (!written.outcome) {
        if (begins) {
            end(written.outcome);
        } else {
            consent_retry_at_ = context_.now().after_ms(consent_retry_ms);
        }
        return false;
    }
    if (written.what) {
        cluster_.consents[context_.self()] = *written.what;
    } else {
        cluster_.consents.erase(context_.self());
    }
    if (begins) attempt_->reached = phase::collecting;
    return begins;
}

void group_bootstrap::tick(bool vote_file_failed) {
    if (!attempt_) return consent_to_others();
    if (!has_created_group()) return count_consents();
    if (raft_.state().group == 0)
        return give_up(fail(errc::outdated, "another member became the primary meanwhile"));
    if (context_.now() < attempt_->until) return;
    std::string why = vote_file_failed ? "the vote file is not written" : attempt_->obstacle;
    raft_.leave(context_.now());
    give_up(fail(errc::timed_out, "there is no primary yet: " + why));
}

void group_bootstrap::count_consents() {
    const std::string& self = context_.self();
    const primary_record& last = record_.current();
    bool again = attempt_->own.again;
    if (cluster_.is_in_force(last) && !again)
        return give_up(fail(errc::outdated, "'" + last.holder + "' became the primary meanwhile"));
    auto next = next_consent(without_lost(cluster_.consents, lost_initiators(true)), self,
                             cluster_.electorate);
    if (next && next->to != self) {
        return give_up(fail(errc::outdated, "the primary is being enabled at '" + next->to +
                                                "' at the same time: that one goes on"));
    }
    std::vector<std::string> silent = lacking(cluster_.consents, self, cluster_.electorate);
    auto is_there = [this](const std::string& name) {
        return cluster_.is_relayed(name) || cluster_.link_with(name) != nullptr;
    };
    std::vector<std::string>& away = attempt_->away;
    away.clear();
    std::ranges::copy_if(silent, std::back_inserter(away),
                         [&](const std::string& one) { return one != self && !is_there(one); });
    instant now = context_.now();
    bool late = now >= attempt_->until;
    bool agreed = silent.size() * 2 < cluster_.electorate.size();
    if (again) {
        agreed = now >= started_at_.after_ms(link_ms) && away.size() == silent.size();
    } else if (cluster_.all_linked && now >= attempt_->began.after_ms(link_ms)) {
        late = late || away.size() * 2 >= cluster_.electorate.size();
    }
    // Where not all members are linked, the consents of distant ones come a little later.
    bool may_come = !again && !cluster_.all_linked && !away.empty() &&
                    now < attempt_->began.after_ms(relayed_ms);
    if (agreed && may_come) return;
    if (agreed) return context_.add(draw_number{}); // for create_group
    if (!late) return;
    if (again) std::erase_if(silent, [&](const std::string& one) { return !is_there(one); });
    give_up(fail(errc::timed_out, describe_lacking(silent)));
}

// Names the members that did not consent, and what an operator can do about it.
std::string group_bootstrap::describe_lacking(const std::vector<std::string>& silent) const {
    std::string names;
    for (const std::string& name : silent) {
        add_quoted(names, name);
        if (cluster_.link_with(name) == nullptr && !cluster_.is_relayed(name))
            names += " (not linked)";
    }
    if (attempt_->own.again) {
        return "the election is not bootstrapped again: all members that are linked have to "
               "consent, and these did not: " +
               names + ". They may still hear a primary: see 'weft primary' there";
    }
    return "there is no primary: more than half of " + std::to_string(cluster_.electorate.size()) +
           " members have to consent, and these did not: " + names +
           ". Start or link them, or remove who is gone for good ('weft member remove'). "
           "Only if most are lost for good, begin anew (--again)";
}

void group_bootstrap::create_group(std::uint64_t term_offset) {
    const primary_record& last = record_.current();
    // The term must be above every earlier fencing token. With the random offset, two groups that are
    // bootstrapped at once hardly ever get the same number.
    std::uint64_t by_clock = context_.readings.wall_ms + term_offset;
    std::uint64_t term =
        std::max({by_clock, last.token + 1, last.at.term + 1, raft_.state().term + 1});
    initial_record_ = {};
    initial_record_.next = context_.self();
    initial_record_.why = "it was enabled here";
    if (!attempt_->away.empty()) {
        // New members may have joined these, and outnumber the ones that are known here.
        std::string names;
        for (const std::string& name : attempt_->away) add_quoted(names, name);
        std::string warning = "without an answer from " + names +
                              ". If they run cut off from here, do not enable a primary there: "
                              "both sides could have one until they meet";
        initial_record_.why += ", " + warning;
        context_.log(severity::warning, "primary.members_away",
                     "the primary is enabled " + warning);
    }
    initial_record_.settings = attempt_->settings;
    initial_record_.released = last.group == 0;
    initial_record_.runs_on_ms = last.runs_on_ms;
    initial_record_.past = last.past;
    attempt_->reached = phase::created;
    attempt_->until = context_.now().after_ms(record_ms);
    raft_.set_times(attempt_->settings.times);
    raft_.bootstrap(term, context_.self(), context_.now());
}

election_callback group_bootstrap::on_copied(const result<void>& outcome) {
    if (outcome && has_created_group()) return std::exchange(attempt_, std::nullopt)->callback;
    if (!outcome && attempt_) attempt_->obstacle = to_string(outcome.error());
    return nullptr;
}

// Takes this replica's consent to itself back, and gives it to the next attempt of another member.
void group_bootstrap::give_up(result<void> why) {
    cluster_.consents.erase(context_.self());
    auto next = next_consent(cluster_.consents, context_.self(), cluster_.electorate);
    context_.add(write_consent{next && may_consent(*next) ? next : std::nullopt});
    end(std::move(why));
}

void group_bootstrap::end(result<void> outcome) {
    context_.reply(std::exchange(attempt_, std::nullopt)->callback, std::move(outcome));
}

// ---- the attempts of other members

// Whether a new consent is possible: nobody is the primary, as far as is known here.
bool group_bootstrap::may_consent(const consent& to) const {
    return to.again ? !raft_.leads() && !raft_.hears_leader(context_.now())
                    : !cluster_.is_in_force(record_.current());
}

// The initiators that have no link with this replica. If this replica is an initiator, too (`initiates`),
// only those count that it would be linked with if they lived: on a mesh all, otherwise the other voters.
std::set<std::string> group_bootstrap::lost_initiators(bool initiates) const {
    auto votes = [this](const std::string& name) {
        auto one = cluster_.members.find(name);
        return one != cluster_.members.end() && one->second.votes;
    };
    const std::string& self = context_.self();
    std::set<std::string> out;
    for (const auto& [name, stated] : cluster_.consents) {
        bool would_be_linked = cluster_.all_linked || (votes(self) && votes(name));
        if (stated.to == name && name != self && !cluster_.is_linked(name) &&
            (would_be_linked || !initiates))
            out.insert(name);
    }
    return out;
}

void group_bootstrap::consent_to_others() {
    const std::string& self = context_.self();
    auto stated = cluster_.consents.find(self);
    std::optional<consent> now;
    if (stated != cluster_.consents.end()) now = stated->second;
    bool own = now && now->to == self;
    // The last process of this replica created a group, and ended before it wrote the record. The record will
    // be written now.
    if (own && raft_.state().group > cluster_.copy.group) return;
    consents others = without_lost(cluster_.consents, lost_initiators(false));
    if (own) others.erase(self); // of an earlier process, which did not get so far
    std::optional<consent> next = next_consent(others, self, cluster_.electorate);
    if (next && next != now && !may_consent(*next)) next = now && !own ? now : std::nullopt;
    if (next && std::ranges::count(cluster_.electorate, self) == 0) next.reset();
    if (next == now) {
        consent_retry_at_ = {};
    } else if (context_.now() >= consent_retry_at_) {
        context_.add(poll_registration{std::move(next)});
    }
}

void group_bootstrap::on_polled(const registration_polled& polled) {
    if (context_.now() >= polled.writes_from) return context_.add(write_consent{polled.wanted});
    consent_retry_at_ = context_.now().after_ms(consent_retry_ms);
}

bool group_bootstrap::consented_to_new_group() const {
    auto own = cluster_.consents.find(context_.self());
    return own != cluster_.consents.end() && own->second.again &&
           is_in_progress(cluster_.consents, own->second) && !has_created_group();
}

instant group_bootstrap::deadline() const {
    instant now = context_.now();
    if (!attempt_) return consent_retry_at_ > now ? consent_retry_at_ : instant::never();
    if (instant relayed = attempt_->began.after_ms(relayed_ms);
        !cluster_.all_linked && !attempt_->own.again && now < relayed)
        return std::min(relayed, attempt_->until);
    instant linked = (attempt_->own.again ? started_at_ : attempt_->began).after_ms(link_ms);
    return linked > now ? std::min(linked, attempt_->until) : attempt_->until;
}

} // namespace weft
