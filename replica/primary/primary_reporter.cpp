#include "replica/primary/primary_reporter.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace weft {

void primary_reporter::publish_if_changed() {
    bool here = record_.is_primary() && !catch_up_.is_pending();
    if (record_.is_primary() && !here && catch_up_.why() != published_.why) outdated_ = true;
    instant lease_end = here ? raft_.lease_end() : instant{};
    if (std::exchange(published_lease_end_, lease_end) != lease_end)
        context_.add(publish_lease{lease_end});
    bool heard = here || raft_.hears_leader(context_.now());
    if (!outdated_ && here == published_.here && heard == published_.heard) return;
    outdated_ = false;
    primary_status fresh = make_status(here, heard);
    bool notifies = fresh.name != published_.name || fresh.token != published_.token ||
                    fresh.here != published_.here || fresh.enabled != published_.enabled;
    if (const std::string relay = sole_relay(fresh);
        !relay.empty() && warned_relays_.insert(relay).second)
        context_.log(severity::warning, "primary.one_relay", sole_relay_warning(relay));
    context_.add(publish_primary{fresh, describe_change(fresh), notifies});
    published_ = std::move(fresh);
}

primary_status primary_reporter::make_status(bool here, bool heard) const {
    const primary_record& current = record_.current();
    primary_status out;
    out.enabled = current.group != 0 && !current.off;
    out.here = here;
    out.heard = heard;
    out.token = current.token;
    out.since_ms = current.since_ms;
    out.settings = current.settings;
    out.past = current.past;
    out.elections = current.elections;
    out.runbook = current.runbook;
    out.runbook_runs = current.runbook_runs;
    name_primary(out);
    if (auto url = cluster_.service_urls.find(out.name); url != cluster_.service_urls.end())
        out.url = url->second;
    list_voters(out);
    return out;
}

void primary_reporter::name_primary(primary_status& status) const {
    const primary_record& current = record_.current();
    status.why = current.why;
    if (status.enabled) status.name = current.holder;
    if (cluster_.voters_removed(current)) {
        status.name.clear();
        status.why = "the members that elected were removed: 'weft primary enable' begins anew";
    } else if (status.enabled && !status.heard && raft_.state().newest.voters.empty() &&
               std::ranges::count(cluster_.copy.voting, context_.self()) > 0) {
        status.name.clear();
        status.why =
            "this voter's directory is new or a copy, and it hears no primary. If that is so "
            "for most voters, run 'weft primary enable --again'";
    } else if (record_.is_primary() && !status.here) {
        status.name.clear();
        status.why = catch_up_.why();
    } else if (status.name == context_.self() && !status.here) {
        status.name.clear();
        status.why =
            "'" + context_.self() + "' was elected last, and most voters do not confirm it";
    } else if (!status.name.empty() && !status.heard && !would_hear_of_successor()) {
        status.why = "'" + status.name + "' is not heard any more, nor most of the voters";
        status.name.clear();
    }
}

void primary_reporter::list_voters(primary_status& status) const {
    std::vector<voter> voters = raft_.state().newest.voters;
    // The log of a former voter stands still.
    if (cluster_.copy.at > raft_.state().newest.at && !cluster_.wants_as_voter(context_.self()))
        voters.clear();
    for (const voter& one : voters) {
        bool self = one.id == raft_.state().self;
        status.voters.push_back({one.member, self, self || cluster_.is_linked(one.member)});
    }
    std::sort(status.voters.begin(), status.voters.end(),
              [](const voter_status& x, const voter_status& y) { return x.name < y.name; });
    if (voters.empty()) { // this replica is no voter
        for (const std::string& name : cluster_.copy.voting)
            status.voters.push_back({name, false, cluster_.is_linked(name)});
    }
    bool votes = std::ranges::any_of(status.voters, &voter_status::self);
    for (voter_status& one : status.voters) {
        one.relayed = !one.linked && !votes && cluster_.may_be_relayed(one.name) &&
                      (cluster_.is_relayed(one.name) || !cluster_.planned.contains(one.name));
        if (const linked_member* link = cluster_.link_with(one.name)) one.via = link->via;
    }
    for (const std::string& name : record_.current().wanted) {
        if (std::ranges::count(status.voters, name, &voter_status::name) == 0)
            status.waiting.push_back(name);
    }
}

// Whether this replica would hear of another primary: it is linked with the present one, or with most of the
// voters, or hears of them through other members.
bool primary_reporter::would_hear_of_successor() const {
    bool votes = raft_.votes() && cluster_.wants_as_voter(context_.self());
    auto hears_of = [&](const std::string& one) {
        return cluster_.is_linked(one) || (!votes && cluster_.may_be_relayed(one));
    };
    if (hears_of(record_.current().holder)) return true;
    const std::vector<std::string>& voting = cluster_.copy.voting;
    auto there = std::count_if(voting.begin(), voting.end(), [&](const std::string& one) {
        return one == context_.self() || hears_of(one);
    });
    return static_cast<std::size_t>(there) > voting.size() / 2;
}

std::optional<log_event> primary_reporter::describe_change(const primary_status& fresh) const {
    if (fresh.here == published_.here) return std::nullopt;
    if (!fresh.here)
        return log_event{severity::warning, "primary.lost", "this replica is the primary no more"};
    const failover* how = fresh.past.empty() ? nullptr : &fresh.past.front();
    return log_event{severity::info, "primary.elected",
                     "this replica is the primary, with fencing token " +
                         std::to_string(fresh.token) + ": " + fresh.why +
                         (how != nullptr && how->missed_ms < how->elected_ms
                              ? " for " + std::to_string(how->elected_ms - how->missed_ms) + " ms"
                              : "")};
}

} // namespace weft
