#include "replica/cluster/member_registration.hpp"

#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "base/shell_word.hpp"
#include "replica/state/device_list.hpp"

#include <algorithm>
#include <map>

namespace weft {
namespace {

// Two processes with one replica id keep closing each other's links. A link that lives so long shows that
// this replica's id is its own.
constexpr std::int64_t alone_ms = 3 * std::int64_t{limits::backoff_ms_max};

// A second list would change the cluster's id, and a second election would replace its primary.
result<void> check_no_list_elsewhere(const membership& membership, const peers& all) {
    const auto unmet = std::find_if(all.begin(), all.end(), [](const peer_entry& p) {
        return p.configured && !p.listed && !p.met;
    });
    if (membership.listed().exists || unmet == all.end()) return {};
    return fail(errc::unreachable,
                "the peer " + unmet->url +
                    " has never answered, and may have a list of members, a primary and stored "
                    "rules. Start that peer, or start this replica without it (--peer)");
}

} // namespace

member_registration::member_registration(const engine_options& options, random_generator& random,
                                         step_context& step, const own_ids& ids,
                                         const durability& durability, history& history,
                                         const initial_sync& initial_sync, local_changes& changes,
                                         membership& membership, const peers& peers,
                                         const sessions& sessions, addresses& addresses,
                                         const member_formats& formats)
    : options_(options), random_(random), step_(step), ids_(ids), durability_(durability),
      history_(history), initial_sync_(initial_sync), changes_(changes), membership_(membership),
      peers_(peers), sessions_(sessions), addresses_(addresses), formats_(formats) {}

void member_registration::is_served_at(std::string url) {
    own_http_ = std::move(url);
    membership_.mark(stale::own_entry);
    step_.again();
}

void member_registration::wait_for_archive(bool waits) {
    if (!std::exchange(waits_for_archive_, waits) || waits) return;
    membership_.mark(stale::own_entry);
    step_.again();
}

void member_registration::tick() {
    if (history_.reserved_changed()) read_list();
    if (step_.now >= enlists_at_ && membership_.take(stale::own_entry) && enlist()) read_list();
}

instant member_registration::due() const {
    if (history_.reserved_changed()) return step_.now;
    bool enlists = membership_.is_stale(stale::own_entry) && membership_.follows_list();
    return enlists ? std::max(step_.now, enlists_at_) : instant::never();
}

void member_registration::read_list() {
    history_.take_reserved_change();
    membership_.read_list();
    addresses_.recall();
}

// The directory may be a copy of one that is in use, and such a copy must not write. Two processes with one
// replica id keep closing each other's links, so a long-lived link shows that there is no second one. A
// replica that has written for a caller since its start need not wait: one more write does no more harm.
instant member_registration::writes_from() const {
    if (initial_sync_.awaits() || durability_.disk_full() || waits_for_archive_)
        return instant::never();
    if (peers_.empty()) return {};
    instant since = instant::never(); // when the oldest link opened
    for (const auto& [id, s] : sessions_) {
        if (s.caught_up) since = std::min(since, s.opened);
    }
    // A directory that was put back from a copy first learns from peers what it has lost.
    if (since == instant::never()) return since;
    bool may_be_copy = history_.wrote_only_before();
    return since.after_ms(may_be_copy ? alone_ms : 0);
}

bool member_registration::has_readers() const {
    return !options_.archive.url.empty() || !options_.backups.url.empty() ||
           !formats_.counted().empty() || !devices_in(history_.objects(), {.limit = 1}).empty();
}

// Writes what the list lacks of this replica, and of members that cannot do so yet. True if it did.
bool member_registration::enlist() {
    if (!membership_.follows_list() || initial_sync_.awaits() || durability_.disk_full())
        return false;
    if (!membership_.listed().exists && !membership_.begins_list())
        return false; // a joining member waits for the list
    instant from = writes_from();
    if (from == instant::never() || membership_.was_removed(options_.name, ids_.id(), ids_.past()))
        return false;
    std::vector<catalogue_write> writes = missing_entries(false);
    if (writes.empty()) return false;
    if (step_.now < from) {
        membership_.mark(stale::own_entry);
        enlists_at_ = from;
        return false;
    }
    if (auto first = check_no_list_elsewhere(membership_, peers_); !first) {
        step_.report_rate_limited(severity::warning, "member.not_listed", options_.name,
                                  first.error().detail);
        return false;
    }
    auto written = changes_.make(step_.wall_ms, [&] { return write_catalogue(writes); });
    return written.has_value();
}

// What the list has to be told of this replica; nothing if it has that.
std::vector<catalogue_write> member_registration::own_entry() {
    const listed_member* own = membership_.listed().find(options_.name);
    if (own != nullptr && options_.stands_in) return {};
    member_settings known = own == nullptr ? member_settings{} : own->stated;
    std::vector<std::string> also = addresses_.own().all();
    member_settings states{also.empty() ? "" : also.front(), options_.region};
    if (!also.empty()) also.erase(also.begin());
    // These are stated only where they differ from the default, or were stated before.
    if (known.priority || options_.priority != default_priority)
        states.priority = options_.priority;
    if (known.observer || options_.observes()) states.observer = options_.observes();
    if (known.partial || options_.is_partial()) states.partial = options_.is_partial();
    bool is_metered = options_.line == line_kind::metered;
    if (known.metered || is_metered) states.metered = is_metered;
    if (known.http || !own_http_.empty()) states.http = addresses_.own().beside(own_http_);
    const bool has_new_service = (own == nullptr ? "" : own->service_url) != options_.service_url;
    if (own != nullptr && !has_new_service && known.url == states.url &&
        known.region == states.region && known.priority == states.priority &&
        known.observer == states.observer && known.http == states.http &&
        known.partial == states.partial && known.metered == states.metered &&
        own->stated_also == also)
        return {};
    std::vector<catalogue_write> writes = writes_of(options_.name, states, true);
    if (!also.empty()) writes.push_back(write_of_also(options_.name, also));
    if (has_new_service) writes.push_back(write_of_service(options_.name, options_.service_url));
    if (own == nullptr) {
        if (membership_.listed().is_gone(options_.name))
            writes.push_back(return_of(options_.name, ids_.id()));
        replace_old_name(writes);
    }
    return writes;
}

// Whether that is a linked member that the list does not have yet.
bool member_registration::lacks(const session& s) const {
    return s.caught_up && membership_.listed().find(s.name) == nullptr &&
           !membership_.listed().is_gone(s.name);
}

// A member that has written before does not enter itself at once: see writes_from. Meanwhile the members
// linked with it enter it, with what its Hello stated. A new list gets all members that have counted so far,
// also those that are off. Each corrects its entry when it has the list.
std::vector<catalogue_write> member_registration::missing_entries(bool by_command) {
    if (membership_.is_removed()) return {};
    std::vector<catalogue_write> out = own_entry();
    std::map<std::string, member_settings> entered;
    if (!membership_.listed().exists && (options_.join.empty() || !history_.applied().empty())) {
        for (const std::string& name : formats_.counted()) {
            const auto met = peers_.named(name);
            entered[name] = {.url = "", .region = "", .partial = met && peers_[*met].is_partial};
        }
    }
    for (const auto& [id, s] : sessions_) {
        const bool has_counted = s.open && entered.erase(s.name) > 0 && !s.greeting.joins;
        const bool was_used = s.greeting.their_start.at(s.their_id) > 0;
        if (has_counted || (lacks(s) && (by_command || was_used)))
            entered[s.name] = s.greeting.states;
    }
    for (auto& [name, states] : entered) {
        if (states.partial == true) {
            states.observer = true;
        } else {
            states.partial.reset();
        }
        for (catalogue_write& one : writes_of(name, states, true)) out.push_back(std::move(one));
    }
    return out;
}

// A member that was renamed takes over its old entry, with what an operator has set there. But its directory
// may be a copy that is to be another member, while the old one lives on: then the old entry stays.
void member_registration::replace_old_name(std::vector<catalogue_write>& writes) {
    auto before = history_.origins().find(ids_.predecessor());
    if (before == history_.origins().end() || before->second.who.member == options_.name) return;
    const listed_member* old = membership_.listed().find(before->second.who.member);
    if (old == nullptr) return;
    const std::string& name = old->what.name;
    if (!ids_.rights().spends(ids_.predecessor())) {
        step_.report_rate_limited(
            severity::warning, "member.renamed", options_.name,
            "the list of members still has '" + name +
                "', the earlier name of this directory: if no member of that name "
                "lives, 'weft member remove " +
                word_for_shell(name) + "' takes it out");
        return;
    }
    plan_shape shape = membership_.listed().shape;
    auto rename = [&](std::string& part) {
        if (part == name) part = options_.name;
    };
    rename(shape.hub);
    for (planned_link& link : shape.links) {
        rename(link.dialer);
        rename(link.acceptor);
    }
    for (auto& more :
         {removal_of(name, history_.known_of(name)), writes_of(options_.name, old->set, false),
          shape == membership_.listed().shape ? std::vector<catalogue_write>() : writes_of(shape)})
        writes.insert(writes.end(), more.begin(), more.end());
}

std::vector<member> member_registration::members_to_be() const {
    std::vector<member> out = membership_.planned_members();
    const std::vector<std::string> urls = addresses_.own().all();
    if (!membership_.is_removed() && membership_.listed().find(options_.name) == nullptr)
        out.push_back({.name = options_.name,
                       .url = urls.empty() ? "" : urls.front(),
                       .region = options_.region,
                       .partial = options_.is_partial()});
    for (const auto& [id, s] : sessions_) {
        if (lacks(s))
            out.push_back({.name = s.name,
                           .url = *s.greeting.states.url,
                           .region = *s.greeting.states.region,
                           .partial = s.greeting.states.partial == true});
    }
    std::sort(out.begin(), out.end(),
              [](const member& x, const member& y) { return x.name < y.name; });
    return out;
}

result<void> member_registration::check_joined() const {
    if (initial_sync_.awaits()) {
        return fail(
            errc::outdated,
            "this replica started empty and awaits the state of its peers, which may have a "
            "list of members and a primary. Try again when its status says that it awaits "
            "no state");
    }
    if (waits_for_archive_ && !membership_.listed().exists)
        return fail(errc::outdated, "this replica started empty, and its archive may have its "
                                    "cluster's data: see 'weft health'");
    bool alone = std::none_of(sessions_.begin(), sessions_.end(),
                              [](const auto& e) { return e.second.caught_up; });
    if (membership_.listed().exists || options_.join.empty() || options_.new_cluster || !alone)
        return check_no_list_elsewhere(membership_, peers_);
    return fail(errc::unreachable,
                "this replica has not joined its cluster yet: no member answers at " +
                    options_.join.front() + ". 'weft status' says why");
}

result<void> member_registration::write_catalogue(std::span<const catalogue_write> writes) {
    if (auto joined = check_joined(); !joined) return joined;
    if (membership_.listed().id == 0 && read_catalogue(history_.state()).id == 0) {
        auto id = write_of_id(random_.next() | 1U);
        if (auto done = changes_.write_reserved(reserved_prefix, id); !done) return done;
    }
    for (const catalogue_write& one : writes) {
        if (auto done = changes_.write_reserved(reserved_prefix, one); !done) return done;
    }
    return {};
}

} // namespace weft
