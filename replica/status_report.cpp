#include "replica/status_report.hpp"

#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "replica/links/join_addresses.hpp"
#include "replica/state/area_level.hpp"
#include "replica/state/paging/key_cache.hpp" // IWYU pragma: keep
#include "replica/storage/block_store.hpp"
#include "topology/cost.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace weft {
namespace {

// Whoever answers at such a peer's address is not just away, whatever its line was.
bool is_refused(const peer_entry& p) {
    constexpr std::array refusals{errc::wrong_cluster, errc::duplicate_replica, errc::incompatible,
                                  errc::dot_reused,    errc::unauthenticated,   errc::forbidden};
    return !p.session && p.last_error && std::ranges::count(refusals, p.last_error->code) > 0;
}

// What a member without a link is taken to have. Other members vouch for it only about this replica's own
// changes. It gets all other changes from the members that wrote them.
version_vector confirmed_unlinked(const peer_entry& p, const last_contact* before,
                                  const version_vector& here, replica_id own) {
    version_vector out = p.has;
    if (before != nullptr) out.join(before->has);
    if (p.lag.vouched <= p.heard) return out;
    for (const auto& one : here.entries()) {
        if (one.replica != own) out.advance(one.replica, one.counter);
    }
    return out;
}

// Of a peer that has not linked since the start. It gets some time to dial before it counts as away.
void add_last_contact(peer_status& peer, const peer_entry& p, const last_contact& before,
                      instant now) {
    constexpr std::int64_t returns_ms = 2 * std::int64_t{limits::backoff_ms_max};
    if (p.lag.vouched == instant{} && p.lag.relayed == instant{})
        peer.lag_ms = std::max(peer.lag_ms, now.ms_since(before.heard));
    peer.stopped = before.stopped && !p.blocked && !p.paused && !is_refused(p);
    if (!before.stopped && now.ms_since(p.plan.should_link_since) < returns_ms) return;
    peer.state = peer_state::failed;
    if (peer.error.empty())
        peer.error = to_string({errc::unreachable, "it has not linked since this member started"});
}

peer_status status_of(const peer_entry& p, const history_parts& data, const link_parts& links,
                      instant now) {
    peer_status peer;
    peer.name = p.name;
    peer.id = p.id;
    peer.url = p.url;
    peer.configured = p.configured;
    peer.bytes_in = p.traffic.bytes_in;
    peer.bytes_out = p.traffic.bytes_out;
    peer.changes_in = p.traffic.changes_in;
    peer.changes_out = p.traffic.changes_out;
    peer.duplicate_runs = p.traffic.duplicate_runs;
    peer.digest_compared_ms = p.digest.compared.ns < 0 ? -1 : now.ms_since(p.digest.compared);
    peer.digest_mismatch = p.digest.mismatch;
    peer.digest_mismatch_keys = p.digest.mismatch_keys;
    const last_contact* before = links.peers.recalled(p);
    missing_part lacks = data.history.lacked_by(
        p.session ? links.sessions.at(*p.session).their_applied
                  : confirmed_unlinked(p, before, data.history.applied(), data.ids.id()));
    peer.lag_ms = links.lags.lag_ms(p, now);
    peer.lag_ops = lacks.operations;
    peer.lag_changes = lacks.changes;
    peer.lag_bytes = lacks.bytes;
    if (links.lags.unmeasured_way(p, now) != nullptr || links.lags.stopped_afar(p))
        peer.lag_ops = peer.lag_changes = peer.lag_bytes = 0;
    peer.lag = p.lag.level;
    peer.lag_minute = p.lag.history.over(lag_history::span::minute, now);
    peer.lag_hour = p.lag.history.over(lag_history::span::hour, now);
    peer.lag_day = p.lag.history.over(lag_history::span::day, now);
    peer.rates = {p.lag.rates.bytes_in.per_s(), p.lag.rates.bytes_out.per_s(),
                  p.lag.rates.changes_in.per_s(), p.lag.rates.changes_out.per_s()};
    if (p.session) {
        // The driver asks nothing of a closed core, so the session is there.
        const session& s = links.sessions.at(*p.session);
        peer.other_rules = s.open && links.handshake.rules_of_peers().differs(s);
        if (s.greeting.by_join || (s.dialed && !p.dialing.also.empty())) peer.url = s.url;
        peer.rtt_us = s.beats.rtt_us;
        peer.silent_ms = now.ms_since(s.last_heard);
        if (s.is_quiet())
            peer.silent_ms = s.expects_answer() ? now.ms_since(s.beats.expects_from) : 0;
        auto packed = static_cast<double>(s.flow.sent_bytes + s.flow.taken_bytes);
        if (packed > 0) peer.compression = 1 + static_cast<double>(s.flow.saved_bytes) / packed;
        if (s.state.serving && s.state.serve_next < s.state.serving->size) {
            peer.state_bytes_sent = s.state.serve_next;
            peer.state_bytes_total = s.state.serving->size;
        }
        peer.state = s.caught_up ? peer_state::active : peer_state::catching_up;
    } else {
        peer.state = p.was_tried() ? peer_state::failed : peer_state::initializing;
        if (p.last_error) peer.error = to_string(*p.last_error);
        peer.stopped = p.stopped && !p.blocked && !p.paused;
        if (before != nullptr) add_last_contact(peer, p, *before, now);
        const bool ran_afar = !p.ever_open || std::max(p.lag.relayed, p.lag.vouched) > p.heard;
        if (ran_afar && links.peers.reach.has_stopped(p.name) && !p.blocked && !p.paused &&
            !is_refused(p))
            peer.stopped = true;
    }
    if (p.blocked) {
        peer.state = peer_state::blocked;
        peer.error = to_string(*p.blocked);
    }
    if (p.paused && !p.blocked) peer.state = peer_state::paused;
    return peer;
}

// Of a listed member without a link. `planned` is its entry if the plan has that link; else null.
distant_member distant_of(const member& one, const peer_entry* planned, const member_reach& reach,
                          instant now) {
    distant_member out{.name = one.name, .state = member_state::relayed, .metered = one.metered};
    const member_reach::known_member* known = reach.find(one.name);
    if (const member_way* way = reach.relayed(one.name)) {
        out.via = way->via;
        out.lag = static_cast<lag_level>(way->lag);
        return out;
    }
    // A broken way is often replaced at once, so a relayed member keeps its state for a moment. One that was
    // linked until then does not.
    const bool was_linked = planned != nullptr && planned->ever_open &&
                            now.ms_since(planned->heard) <
                                limits::withdrawal_ms + limits::away_ms + limits::heartbeat_ms;
    if (known != nullptr && known->way.hops > 1 && now < known->away_from && !was_linked &&
        reach.is_complete()) {
        out.via = known->way.via;
    } else if (planned != nullptr || reach.is_away(one.name, now)) {
        out.state = member_state::away;
        out.stopped = reach.has_stopped(one.name) || (planned != nullptr && planned->stopped);
    }
    return out;
}

std::vector<distant_member> distant_members(const replica_status& status, const basic_parts& basics,
                                            const link_parts& links, instant now) {
    std::set<std::string_view> shown{status.name};
    for (const peer_status& peer : status.peers) {
        const bool is_linked =
            peer.state == peer_state::active || peer.state == peer_state::catching_up;
        if (is_linked || links.peers.reach.relayed(peer.name) == nullptr) shown.insert(peer.name);
    }
    std::vector<distant_member> out;
    for (const listed_member& one : links.membership.listed().members) {
        if (shown.contains(one.what.name)) continue;
        distant_member found = distant_of(one.what, nullptr, links.peers.reach, now);
        found.metered = found.metered || basics.options.line == line_kind::metered;
        if (found.state == member_state::away || !found.via.empty())
            out.push_back(std::move(found));
    }
    return out;
}

std::map<std::string, std::string> sole_servers_in(const catalogue& all) {
    auto is_partial = [](const listed_member& one) { return one.what.partial; };
    if (std::none_of(all.members.begin(), all.members.end(), is_partial)) return {};
    std::vector<member> members;
    for (const listed_member& one : all.members) members.push_back(one.what);
    auto made = plan(members, all.shape, 0);
    if (!made) return {};
    return sole_servers(members, *made);
}

void add_state(member_status& m, const member& listed, const history_parts& data,
               const link_parts& links, instant now) {
    const auto found = links.peers.named(listed.name);
    const peer_entry* p = found ? &links.peers[*found] : nullptr;
    const peer_entry* planned = p != nullptr && p->plan.should_link ? p : nullptr;
    if (planned != nullptr)
        m.kept_bytes =
            data.history.lacked_by(data.durability.of_members().seen_by(p->counted_as)).bytes;
    if (p != nullptr && p->session) {
        const session& s = links.sessions.at(*p->session);
        m.state = member_state::linked;
        m.heard_ms = now.ms_since(s.last_heard);
        m.lag_ops = data.history.applied().operations_beyond(s.their_applied);
        return;
    }
    distant_member distant = distant_of(listed, planned, links.peers.reach, now);
    m.state = distant.state;
    m.via = std::move(distant.via);
    m.lag = distant.lag;
    m.stopped = distant.stopped;
    if (planned == nullptr) return;
    if (p->ever_open) m.heard_ms = now.ms_since(p->heard);
    if (const last_contact* before = links.peers.recalled(*p))
        m.heard_ms = now.ms_since(before->heard);
}

presence_status presence_of(const basic_parts& basics) {
    const messages::totals& counted = basics.messages.counted();
    return {basics.presence.members(), counted.published, counted.received, counted.dropped};
}

} // namespace

std::uint64_t users_objects(const keyspace& state) {
    const auto& keys = state.resident().children();
    std::uint64_t out = state.objects();
    for (auto at = keys.lower_bound(child_ref{reserved_prefix, before_all_types});
         at != keys.end() && is_reserved(at->key.name()); ++at)
        out -= at->value.live() ? 1 : 0;
    return out;
}

replica_status status_of(const basic_parts& basics, const history_parts& data,
                         const link_parts& links, instant now) {
    replica_status out;
    out.name = basics.options.name;
    out.id = data.ids.id();
    out.predecessor = data.ids.predecessor();
    out.cluster = basics.options.cluster;
    out.region = basics.options.region;
    out.sync = basics.options.sync;
    out.area = basics.options.area;
    out.objects = users_objects(data.history.objects());
    out.expired_objects = data.history.objects().expiries().hidden_objects();
    if (out.expired_objects > 0) out.expiry_waits = links.expiry.outlook().why;
    if (const memory_budget* all = basics.options.memory.get()) {
        out.memory_bytes = all->shown_bytes();
        out.memory_bytes_max = all->shown_limit_bytes();
    }
    if (basics.options.cache) {
        cache_status& cache = out.cache.emplace(basics.options.cache->status());
        if (basics.options.blocks) cache.disk_bytes = basics.options.blocks->folder()->disk_bytes();
    }
    out.vector = data.history.applied();
    out.durable = data.durability.durable();
    out.digest = data.history.objects().digest();
    out.state_bytes = data.history.state_bytes();
    out.state_bytes_max = basics.options.state_bytes_max;
    out.log_first = static_cast<std::uint64_t>(data.snapshots.kept().log_first());
    out.log_runs = static_cast<std::uint64_t>(data.history.tail().end()) - out.log_first;
    out.snapshots = data.snapshots.kept().held_snapshots(
        [&](log_index at) { return links.holders.fetchers_of(at); });
    out.snapshot_under_way = data.snapshots.in_progress();
    out.log_bytes_since_snapshot = data.snapshots.bytes_since();
    out.log_bytes_max = basics.options.log_bytes_max;
    out.log_held = data.snapshots.kept().held_log_parts(
        data.history.tail().end(),
        [&](const version_vector& floor) { return links.holders.behind(floor); });
    out.floor = data.history.floor();
    out.only_here = links.holders.only_here();
    auto reaches = [&](bool full) {
        return std::ranges::any_of(links.sessions, [&](const auto& e) {
            return e.second.open && e.second.is_full() == full;
        });
    };
    out.areas.reaches_only_partial =
        basics.options.is_partial() && reaches(false) && !reaches(true);
    if (data.marks.archived()) {
        out.archive = data.marks.archived()->status;
        out.archive->waiting = data.history.lacked_by(data.marks.archived()->upto);
    }
    out.transfer = links.differences_in.status();
    if (const auto& incoming = data.transfer.incoming()) {
        out.transfer = transfer_status{incoming->peer, incoming->at, incoming->staged,
                                       incoming->what.snapshot.size};
    }
    out.held_back_runs = data.history.held().runs();
    out.held_back_bytes = data.history.held().bytes();
    out.unclaimed_counters = data.ids.unclaimed_counters();
    out.known_ids =
        data.history.origins().size() + (data.history.origins().contains(data.ids.id()) ? 0 : 1);
    out.known_ids_max = limits::vector_entries_max;
    out.buffer_bytes_max = basics.options.buffer_bytes_max;
    out.log_tail_bytes = data.history.tail().size_bytes();
    out.sending_bytes = links.sessions.sending_bytes();
    out.vector_bytes = links.sessions.vector_bytes();
    out.digest_compared_ms =
        links.digests.compared().ns < 0 ? -1 : now.ms_since(links.digests.compared());
    for (const peer_entry& p : links.peers)
        out.digest_mismatch = out.digest_mismatch || p.digest.mismatch;
    out.awaits_state = data.initial_sync.awaits();
    out.format_level = level_of_area(data.history.objects());
    out.dir_key_name = basics.options.dir_key_name;
    const disk_budget* disk = basics.options.disk.get();
    out.disk_full = data.durability.disk_full() || (disk != nullptr && disk->is_short());
    out.conflicts = data.arbiter.conflicts().size();
    out.conflicts_waiting = data.arbiter.conflicts().waiting();
    out.conflicts_failing = data.arbiter.conflicts().failing();
    out.conflicts_out_of_bounds = data.arbiter.conflicts().out_of_bounds();
    out.rules = data.arbiter.conflicts().rules().all().size();
    out.rules_version = data.arbiter.conflicts().rules().version();
    out.rules_revision = data.arbiter.conflicts().rules().revision();
    const std::set<std::string> other_rules = links.handshake.rules_of_peers().others();
    out.other_rules.assign(other_rules.begin(), other_rules.end());
    basics.clocks.describe(out, now);
    out.indexes = data.indexes.status();
    out.presence = presence_of(basics);
    out.join_warnings =
        join_warnings(links.peers, links.membership, basics.options, out.awaits_state);
    if (!links.peers.discovery_warning.empty())
        out.join_warnings.push_back(links.peers.discovery_warning);
    for (const peer_entry& p : links.peers) {
        // Merged into a configured entry, or an address to join by that is not needed now.
        bool is_awaited = p.joins && p.dialing.dials && !p.dialing.is_patient &&
                          !p.dialing.led_here && (p.last_error || !p.met);
        if (p.name.empty() && !p.configured && !is_awaited) continue;
        if (p.listed && !p.plan.should_link && !p.session) continue; // linked through others
        if (!out.area.empty() && !p.session && !p.blocked)
            continue; // a channel is there only when needed
        if (p.metered && !is_refused(p)) out.metered_peers.push_back(p.name);
        out.peers.push_back(status_of(p, data, links, now));
    }
    out.behind_partial = links.peers.reach.behind_partial();
    if (basics.options.is_common()) out.distant = distant_members(out, basics, links, now);
    return out;
}

cluster_status cluster_of(const basic_parts& basics, const history_parts& data,
                          const link_parts& links, const common_parts& common, instant now) {
    const catalogue all =
        read_catalogue(data.history.objects()); // also what no step has looked at yet
    cluster_status out{all.id, followed_shape(all, basics.formats), {}};
    out.root_waits_for = root_waits_for(all, basics.formats);
    out.open_links = common.map_exchange.map().open_links();
    out.knows_links = common.map_exchange.wants_records();
    out.knows_reach = links.peers.reach.is_complete();
    std::map<std::string_view, std::vector<replica_id>> ids;
    for (const auto& [id, known] : data.history.origins()) ids[known.who.member].push_back(id);
    const std::set<std::string> relaying = common.neighbours.relays();
    const std::map<std::string, std::string> servers = sole_servers_in(all);
    for (const listed_member& one : all.members) {
        const std::string& name = one.what.name;
        member_status m;
        m.name = name;
        m.url = one.what.url;
        m.other_urls.assign(one.also().begin(), one.also().end());
        m.region = one.what.region;
        m.cost = one.what.cost;
        m.priority = one.priority;
        m.observer = one.observer;
        m.votes = one.what.votes;
        m.http = one.http;
        m.ids = ids[name];
        m.relays = relaying.contains(name);
        m.partial = one.what.partial;
        m.metered = one.what.metered;
        if (auto server = servers.find(name); server != servers.end())
            m.depends_on = server->second;
        if (one.what.name == basics.options.name) {
            m.state = member_state::self;
        } else {
            add_state(m, one.what, data, links, now);
        }
        out.members.push_back(std::move(m));
    }
    for (auto one = all.removals.begin(); one != all.removals.end(); ++one) {
        bool is_listed = one != all.removals.begin() && std::prev(one)->member == one->member;
        if (is_listed || !all.is_gone(one->member)) continue;
        member_status& gone = out.members.emplace_back();
        gone.name = one->member;
        gone.state = member_state::removed;
        gone.ids = ids[one->member];
    }
    std::sort(out.members.begin(), out.members.end(),
              [](const member_status& x, const member_status& y) { return x.name < y.name; });
    return out;
}

} // namespace weft
