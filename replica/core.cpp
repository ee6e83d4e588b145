#include "replica/core.hpp"

#include "base/check.hpp"
#include "replica/bundle_facts.hpp"
#include "replica/links/device_sessions.hpp"
#include "replica/status_report.hpp"

#include <algorithm>

namespace weft {

core::core(engine_options options, std::uint64_t seed)
    : basics(std::move(options), seed), data(basics), links(basics, data),
      relayed(basics, data, links),
      level_keeper(basics.options, basics.step, data.history, data.changes, links.sessions,
                   links.session_teardown) {
    if (basics.options.is_common()) {
        common.emplace(basics, data, links);
    } else {
        area.emplace(basics, data, links);
    }
}

void core::start(const replica_identity& who, disk_contents there, instant now) {
    basics.step.now = basics.step.started = now;
    basics.clocks.start(who.clock_behind);
    data.history.start(who, there.log_floor);
    if (!basics.options.archive.url.empty()) data.ids.note_archived();
    if (!there.is_unsent_only_here) data.ids.note_archived_before(applied());
    basics.formats.start(name(), who.formats);
    bool may_lack =
        !links.peers.empty() && !basics.options.new_cluster && !basics.options.is_device();
    data.initial_sync.start(is_area() ? who.awaits_state
                                      : (who.awaits_state || applied().empty()) && may_lack);
    if (!is_area() && who.awaits_state && links.peers.empty() && !basics.options.new_cluster)
        data.initial_sync.put_off();
    data.snapshots.start(there.log_first, std::move(there.snapshots));
    data.transfer.start(there.staged);
    links.peers.start(who.met);
    links.membership.remember_removal(who.removed && !basics.options.rejoin);
    links.progress.start(applied());
    links.expiry.start();
    level_keeper.start(who.is_raised);
    data.changes.count_memory();
    if (there.has_id) data.changes.continue_id();
    if (is_area()) return;
    start_number_ = (now.ns + static_cast<std::int64_t>(basics.step.wall_ms)) | 1;
    data.changes.mark_start(start_number_);
}

// ---- a step

bool core::is_of_device(session_id id) const {
    return links.devices && links.devices->table().find(id) != nullptr;
}

sessions& core::table_of(session_id id) {
    return is_of_device(id) ? links.devices->table() : links.sessions;
}

// Handles an event of a device's session. False for any other event.
template <class What>
bool core::is_for_devices(const What& what) {
    using std::same_as;
    if constexpr (same_as<What, link_up>) {
        if (what.device) links.serve_devices(basics, data).on_link_up(what);
        return what.device != nullptr;
    } else if constexpr (requires { what.session; }) {
        if (!is_of_device(what.session)) return false;
        if constexpr (same_as<What, received>) links.devices->on_received(what);
        if constexpr (same_as<What, link_down>) links.devices->forget(what.session);
        if constexpr (same_as<What, link_drained>) links.devices->on_event_of(what.session);
        if constexpr (same_as<What, log_read>) links.devices->on_log_read(what);
        if constexpr (same_as<What, state_read>) links.devices->on_state_read(what);
        return true;
    } else {
        return false;
    }
}

template <class What>
void core::dispatch(const What& what) {
    using std::same_as;
    if constexpr (same_as<What, received>) {
        // The answer to a ping states what is sealed, and a peer that waits takes that for all that is here.
        if (std::holds_alternative<heartbeat_message>(what.what)) data.history.seal();
    }
    if (is_for_devices(what)) return;
    if constexpr (same_as<What, link_up>) {
        if (what.detour) return relayed.sessions.on_link_up(what);
    }
    if constexpr (same_as<What, received>) {
        if (links.sessions.is_detour(what.session)) return relayed.sessions.on_received(what);
    }
    // clang-format off
    if constexpr (same_as<What, link_up>) links.handshake.on_link_up(what);
    if constexpr (same_as<What, dial_failed>) links.handshake.on_dial_failed(what);
    if constexpr (same_as<What, received>) {
        links.inbox.on_received(what);
        if (common) common->map_exchange.on_received(what);
    }
    if constexpr (same_as<What, link_down>) links.session_teardown.forget(what.session, what.why);
    if constexpr (same_as<What, peer_command>) common->neighbours.on_peer_command(what);
    if constexpr (same_as<What, peer_change>) common->neighbours.on_peer_change(what);
    if constexpr (same_as<What, network_change>) common->neighbours.on_network_change();
    if constexpr (same_as<What, brought_runs>) {
        links.receiver.on_brought(what);
        if (!what.answer_box->refused) learn_from_bundle(*this, what.what);
    }
    if constexpr (same_as<What, log_read>) on_log_read(what);
    if constexpr (same_as<What, disk_state>) on_disk_state(what.full);
    if constexpr (same_as<What, snapshot_verified>) data.snapshots.on_verified(what);
    if constexpr (same_as<What, state_read>) links.giver.on_read(what);
    if constexpr (same_as<What, staging_failed>) data.transfer.on_staging_failed(what);
    if constexpr (same_as<What, state_joined>) links.exchange.blame(data.transfer.on_joined(what));
    // clang-format on
    if constexpr (same_as<What, log_synced>) on_synced(what.durable_end);
    if constexpr (same_as<What, snapshot_written>) {
        if (!data.transfer.fails_with(what)) data.snapshots.on_written(what, fetchers());
    }
    if constexpr (same_as<What, log_cut_found>) {
        data.snapshots.on_log_cut_found(
            what, [this](const version_vector& floor) { return links.holders.behind(floor); });
    }
}

std::vector<effect> core::step(const event& happened, std::vector<effect> spare) {
    WEFT_CHECK(!data.history.own().is_open() && spare.empty());
    basics.step.now = happened.now;
    basics.step.wall_ms = happened.wall_ms;
    basics.clocks.follow_wall_clock();
    links.sender.trim_tail(happened.logged);
    (void)state(); // applies what ended changes left pending
    data.history.see_time(happened.wall_ms);
    data.arbiter.begin_step(data.history.objects());
    if (basics.options.disk) follow_disk(*basics.options.disk);
    if (links.devices) links.devices->begin_step();
    std::visit([this](const auto& what) { dispatch(what); }, happened.what);
    links.receiver.tick();
    if (links.devices) links.devices->take_runs();
    data.history.see_time(happened.wall_ms); // the event may have brought expiries or clock reports

    if (data.history.reserved_changed()) level_keeper.read_level();

    // The parts that write changes of their own come before the run is sealed.
    if (area) {
        area->area_holders.tick();
    } else {
        if (data.history.reserved_changed()) follow_rules(happened.wall_ms);
        common->member_registration.tick();
        if (common->rule_keeper.tick()) follow_rules(happened.wall_ms);
        common->neighbours.follow_list();
        common->old_readers.tick();
        level_keeper.follow(common->old_readers.current());
    }
    level_keeper.raise_if_needed(links.devices.get());
    links.claims.announce_id();
    links.expiry.tick();
    data.copies.tick();
    links.tombstone_collection.tick([this] {
        return tombstone_collection::writing_devices{
            level_keeper.writing_devices(), links.devices ? &links.devices->table() : nullptr};
    });
    // A device leaves that to members, because its grant may have ended. If it fails, other members do it.
    for (const auto& map : data.arbiter.losses().take_fragments()) {
        if (!basics.options.is_device()) (void)data.changes.remove_fragment(happened.wall_ms, map);
    }
    data.history.seal();
    data.arbiter.hand_out_audits(); // before a snapshot that holds their runs

    if (common) {
        links.handshake.tick();
        common->neighbours.tick();
        links.lags.tick();
        common->map_exchange.tick();
        common->absence_checks.tick();
        common->priority_check.tick();
        links.handshake.rules_of_peers().tick();
        links.peers.check_initial_sync();
        links.handshake.greet_newcomers_again();
    }
    links.watchdog.tick();
    links.acks.relay();
    links.exchange.want_state();
    data.snapshots.drop_old(fetchers());
    links.acks.tick();
    links.holders.of_full().tick();
    links.claims.tick();
    const bool takes_state = data.transfer.incoming().has_value();
    links.exchange.tick();
    // A state adds nothing to the log, so no mark would be due.
    if (takes_state && !data.transfer.incoming() && !applied().empty()) data.marks.mark_now();
    if (area) area->area_holders.check_initial_sync();
    links.digests.tick();
    data.indexes.tick();
    basics.subscribers.following().tick(basics.step, data.initial_sync.awaits());
    basics.subscribers.notify_states(basics.step, view());
    level_keeper.stop_old_members();
    links.presence_channel.tick(); // its frames go before runs
    for (auto& [id, s] : links.sessions) {
        links.sender.pump(s);
        links.giver.serve(s);
    }
    if (links.devices) links.devices->tick();

    // Any part above may have asked for a sync.
    data.snapshots.tick();
    data.snapshots.want_log_cut(links.digests.log_needed(), [this](find_log_cut& asked) {
        asked.seen = links.holders.seen_by_all();
        if (basics.options.is_device()) asked.of_others = links.holders.of_others();
    });
    data.marks.tick();
    data.durability.want_sync();
    data.durability.answer_callers(links.membership.knows_members(), links.membership.has_list());
    links.progress.poll(basics.step, links.sessions.all(), links.peers, links.detours, applied());
    if (!relayed.sessions.is_idle()) relayed.sessions.tick();
    return end_step(std::move(spare));
}

instant core::deadline() const {
    instant of_members = area
                             ? area->area_holders.due()
                             : std::min({links.handshake.due(), common->member_registration.due(),
                                         common->neighbours.due(), common->map_exchange.due(),
                                         common->absence_checks.due(), common->priority_check.due(),
                                         common->rule_keeper.due(), common->old_readers.due()});
    if (!relayed.sessions.is_idle()) of_members = std::min(of_members, relayed.sessions.due());
    return std::min({basics.subscribers.due(),
                     data.durability.due(),
                     data.snapshots.due(),
                     data.marks.due(),
                     data.transfer.due(),
                     links.digests.due(),
                     links.acks.due(),
                     links.receiver.due(),
                     links.differences_in.due(),
                     links.differences_out.due(),
                     links.watchdog.due(),
                     links.claims.due(),
                     links.expiry.due(),
                     links.tombstone_collection.due(),
                     links.presence_channel.due(),
                     links.progress.deadline(),
                     data.indexes.due(),
                     data.copies.due(),
                     data.pager.due(),
                     data.arbiter.due(),
                     basics.subscribers.following().due(),
                     links.devices ? links.devices->due() : instant::never(),
                     of_members});
}

void core::cancel_waits(const error& closed) {
    data.durability.cancel({closed.code, closed.detail + "; outcome unknown, not rolled back"});
    data.snapshots.cancel(closed);
    links.digests.cancel(closed);
    relayed.polls.cancel(closed);
    links.progress.cancel(basics.step, closed);
    links.claims.cancel({closed.code, closed.detail + "; nothing was claimed"});
    if (!common) return;
    common->map_exchange.cancel(closed);
    common->absence_checks.cancel(closed);
}

std::vector<effect> core::abandon(const error& why) {
    cancel_waits(why);
    if (basics.step.wants_identity()) basics.step.give_identity({}); // only answers are performed
    return basics.step.end({});
}

std::vector<effect> core::close() {
    WEFT_CHECK(!data.history.own().is_open());
    data.history.seal();
    cancel_waits({errc::closed, "the replica was closed"});
    links.presence_channel.leave();
    links.session_teardown.drop_those([](const session& s) { return s.detour.has_value(); },
                                      {errc::closed, "the replica was closed"}, false);
    data.arbiter.documents().report(basics.step, basics.options.area, true);
    data.arbiter.losses().report(basics.options.area, true);
    for (auto& [id, s] : links.sessions) {
        if (s.open) links.acks.send(s); // a short link may not have sent one yet
        if (!is_area() && s.open)
            links.sessions.send(s, notice_message{errc::closed, std::string(stop_notice), false});
        basics.step.ask(close_link{id});
    }
    links.sessions.clear();
    if (links.devices) links.devices->close();
    data.ids.stop();
    return end_step({});
}

std::vector<effect> core::end_step(std::vector<effect> spare) {
    // Before anybody hears that a state has come.
    if (common && data.history.reserved_changed()) follow_rules(basics.step.wall_ms);
    links.forks.pass_on_verdicts();
    data.arbiter.hand_out_audits();
    basics.subscribers.read_now(view());
    data.pager.tick();
    data.changes.count_memory();
    data.changes.note_log(data.snapshots.is_log_full());
    if (links.membership.remembers_removal() &&
        std::ranges::any_of(links.sessions, [](const auto& e) { return e.second.open; })) {
        links.membership.remember_removal(false); // a member has let this one in
        basics.step.store_identity();
    }
    if (basics.step.wants_identity()) basics.step.give_identity(identity());
    return basics.step.end(std::move(spare));
}

void core::on_log_read(const log_read& read) {
    if (read.for_check) return links.digests.on_log_read(read);
    if (read.session != session_id{}) return links.sender.on_log_read(read);
    links.exchange.blame(data.transfer.on_log_read(read));
}

void core::on_disk_state(bool full) {
    const bool was_stuck = data.durability.is_stuck();
    data.durability.note_disk(full);
    if (full) return data.snapshots.disk_is_full();
    if (!was_stuck) return;
    resume_sessions();
    data.snapshots.disk_has_space();
}

void core::follow_disk(const disk_budget& budget) {
    data.snapshots.follow_disk(budget.is_low());
    const bool was_full = data.durability.disk_full();
    if (!was_full && !budget.is_tight()) return;
    data.durability.note_reserve(budget.is_short());
    if (was_full && !data.durability.disk_full()) resume_sessions();
}

void core::resume_sessions() {
    links.sessions.disk_has_space();
    if (links.devices) links.devices->table().disk_has_space();
}

retention::fetchers core::fetchers() const {
    return [this](log_index at) {
        std::string members = links.holders.fetchers_of(at);
        return members.empty() && links.devices && links.devices->is_fetched(at) ? "devices"
                                                                                 : members;
    };
}

bool core::waits_for_room(session_id drained) const {
    if (!is_of_device(drained)) return links.sessions.waits_for_room();
    const sessions& table = links.devices->table();
    return table.waits_for_room(table.at(drained));
}

void core::on_compared(const compare_log& asked, std::vector<finding> findings,
                       version_vector stamps) {
    if (is_of_device(asked.session))
        return links.devices->on_compared(asked, std::move(findings), std::move(stamps));
    links.forks.on_compared(asked, std::move(findings), std::move(stamps));
}

void core::check_invariants() const {
    links.sessions.check_invariants();
    links.detours.check_invariants();
    if (common) common->rule_keeper.check_invariants();
    if (links.devices) links.devices->check_invariants();
    for (const peer_entry& p : links.peers)
        WEFT_CHECK(!p.session || links.sessions.at(*p.session).peer == links.peers.id_of(p));
}

// ---- calls that need several parts

result<void> core::check(ack_level level) const {
    return data.durability.check(level, links.membership.knows_members());
}

void core::wait(const committed& change, ack_level level, instant until,
                acknowledgements::callback done) {
    data.durability.wait(change, level, links.membership.knows_members(), until, std::move(done));
}

void core::on_synced(log_index durable_end) {
    data.durability.synced(durable_end);
    links.acks.on_synced();
}

void core::adopt_rules(rules fresh, std::uint64_t wall_ms) {
    WEFT_CHECK(!data.history.own().is_open());
    const keyspace& whole = state();
    data.history.seal(); // the open run was decided by the old rules
    basics.options.conflict_rules = std::move(fresh);
    data.arbiter.adopt(whole, data.history.tail().end(), wall_ms);
    data.indexes.follow_list();
    links.handshake.rules_of_peers().on_adopted();
    if (common) common->priority_check.begin();
    basics.step.again();
}

void core::follow_rules(std::uint64_t wall_ms) {
    if (auto chosen = common->rule_keeper.choose()) adopt_rules(std::move(*chosen), wall_ms);
}

result<subscription_id> core::subscribe(subscription_filter filter, change_callback callback,
                                        start_with first) {
    if (first == start_with::state) basics.step.again();
    return basics.subscribers.add(std::move(filter), std::move(callback), first);
}

result<subscription_id> core::subscribe_conflicts(conflict_callback callback) {
    return data.arbiter.subscribe(data.history.objects(), std::move(callback));
}

subscription_id core::subscribe_progress(progress_callback callback) {
    basics.step.again();
    return links.progress.subscribe(std::move(callback));
}

void core::unsubscribe(subscription_id id) {
    basics.subscribers.remove(id);
    basics.presence.unsubscribe(id);
    basics.messages.unsubscribe(id);
    links.progress.unsubscribe(id);
}

void core::wait_for_peer(const awaited_peer& peer, peer_wait what, instant now, instant until,
                         progress_watch::callback done) {
    links.progress.wait(peer, what, data.history.seen(), now, until, std::move(done));
    basics.step.again();
}

void core::wait_for_linked(instant now, instant until, progress_watch::callback done) {
    links.progress.wait_for_linked(data.history.seen(), now, until, std::move(done));
    data.durability.ask_for_sync();
    basics.step.again();
}

replica_identity core::identity() const {
    const retention& kept = data.snapshots.kept();
    replica_identity out{.id = data.ids.id(),
                         .predecessor = data.ids.predecessor(),
                         .base = data.history.base(),
                         .log_first = kept.log_first(),
                         .forked = data.ids.forked(),
                         .earlier = data.ids.rights().earlier(),
                         .formats = basics.formats.stated(),
                         .awaits_state = data.initial_sync.is_lacking(),
                         .clock_behind = basics.clocks.is_behind(),
                         .unsent = data.ids.unsent(),
                         .newest = data.history.newest_stamps(),
                         .removed = links.membership.knows_removal(),
                         .rules_since = data.arbiter.adopted_at(),
                         .rules_version = conflicts().rules().version(),
                         .is_raised = level_keeper.is_raised()};
    for (const snapshot_info& s : kept.snapshots()) out.snapshots.push_back(s.at);
    for (const peer_entry& p : links.peers) {
        if ((p.configured || p.joins) && p.met) out.met.push_back(p.url);
    }
    return out;
}

replica_status core::status(instant now) const {
    replica_status out = status_of(basics, data, links, now);
    if (common) out.rule_warnings = common->rule_keeper.warnings();
    if (level_keeper.blockers()) out.level_held_by = level_keeper.blockers()->names();
    return out;
}

cluster_status core::cluster(instant now) const {
    return cluster_of(basics, data, links, *common, now);
}

} // namespace weft
