#include "replica/api/replica.hpp"

#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "replica/api/caller_acknowledges.hpp"
#include "replica/api/job_thread.hpp"
#include "replica/api/link_progress.hpp"
#include "replica/api/member_loop.hpp"
#include "replica/api/relayed_members.hpp"
#include "replica/api/subscribing.hpp"
#include "replica/areas/area_report.hpp"
#include "replica/areas/area_waits.hpp"
#include "replica/core.hpp"
#include "replica/links/limits.hpp"
#include "replica/member/area_host.hpp"
#include "replica/member/elector.hpp"
#include "replica/member/local_member.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/runtime/waited_for.hpp"
#include "replica/state/device_list.hpp"

#include <algorithm>
#include <new>
#include <optional>
#include <utility>

namespace weft {
namespace {

// The refusal of member-wide subscriptions at an area: a subscription must be ended where it was made.
error refusal_at_area() {
    return {errc::invalid_argument, "this subscription covers the whole member: subscribe at the "
                                    "replica, not at one of its areas"};
}

// How long a change that may read waits for the first state. A program that opens a replica beside a running
// peer, and creates a bounded counter at once, is then not refused.
std::int64_t initial_sync_wait_ms(driver& engine, const core& c) {
    constexpr std::int64_t after_start_ms = 2'000;
    if (c.is_area() || engine.run().in_loop_thread() || !c.links.peers.state_comes()) return 0;
    return after_start_ms - engine.now().ms_since(c.basics.step.started);
}

void wait_for_initial_sync(driver& engine, std::int64_t most_ms) {
    (void)waited_for<result<void>>([&](std::function<void(result<void>)> done) {
        engine.post_while_open(std::move(done), [most_ms](const auto& self, const auto& answer) {
            when_no_state_comes(*ties_of(*self).all, most_ms, answer);
        });
    });
}

} // namespace

replica::replica(std::shared_ptr<driver> engine)
    : object_scope(*this, {}), driver_(std::move(engine)) {
    access_ = access_ref(*this, life_);
}

replica::~replica() {
    if (!owns_ && !driver_->left_by_fork()) return;
    if (driver_->left_by_fork()) {
        // Its files, sockets and threads belong to the parent: nothing of it may be destroyed.
        new (std::nothrow) std::shared_ptr<driver>(std::move(driver_));
        return;
    }
    // A destructor that cannot wait does not wait for peers either. What the replica borrows, and what
    // subscribers use, may be gone soon.
    if (driver_->run().in_loop_thread()) {
        (void)driver_->close();
        driver_->calls().end_events();
    } else if (driver_->run().in_application_call()) {
        driver_->calls().end_events();
        driver_->run().post([engine = driver_] { (void)engine->close(); });
    } else {
        (void)close();
    }
}

result<void> replica::may_write() {
    if (driver_->inside()) return fail(refuse_inside("a transaction"));
    if (auto takes = driver_->takes_writes(); !takes) return takes;
    if (ties_of(*driver_).all->in_use()) {
        if (auto alone = check_alone(); !alone) return alone;
    }
    if (area_set& all = *ties_of(*driver_).all; all.view().is_removed()) [[unlikely]] {
        auto member = check_member();
        if (!member && all.view().may_warn_of_removal(driver_->now()))
            driver_->environment().events.on(
                {severity::warning, "member.removed_writes", member.error().detail});
    }
    return driver_->writers().wait_for_room(driver_->run());
}

// `waited_for` is as in transact_erased.
commit replica::commit_of(dot first, std::uint64_t end, hlc stamp, bool waited_for) const {
    commit out;
    if (waited_for) out.driver_ = driver_;
    if (waited_for && !driver_->is_common()) out.keeps_ = driver_;
    out.first_ = first;
    out.end_ = end;
    out.stamp_ = stamp;
    return out;
}

result<commit> replica::transact_erased(const std::function<result<void>(transaction&)>& change,
                                        bool waited_for) {
    if (auto may = may_write(); !may) return fail(may.error());

    const bool is_acknowledged = driver_->options().ack->what != ack_level::kind::memory &&
                                 !caller_acknowledges::is_active();
    left_inside left;
    std::int64_t wait_ms = 0;
    auto outcome = driver_->with_core_behind([&](core& c) -> result<commit> {
        if (auto takes = driver_->takes_writes(); !takes) return fail(takes.error());
        if (c.data.initial_sync.awaits() && waited_for) [[unlikely]] {
            wait_ms = initial_sync_wait_ms(*driver_, c);
            if (wait_ms > 0) return commit();
        }
        if (auto possible = check_own_level(c); !possible) return fail(possible.error());
        driver::entering inside(*driver_);
        if (auto begun = c.begin_change(driver_->wall_ms()); !begun) return fail(begun.error());
        struct roll_back {
            core* open;
            ~roll_back() {
                if (open != nullptr) open->roll_back_change();
            }
        } unless_committed{&c};
        transaction t(c, change_life_);
        t.has_areas_ = ties_of(*driver_).all->in_use();
        driver_->leave_in(left);
        result<void> done = change(t);
        if (driver_->left_by_fork() || driver_->has_failed())
            return fail(driver_->why_closed()); // by `change`
        if (t.failure()) return fail(*t.failure());
        if (!done) return fail(done.error());
        if (left.refused) return fail(*left.refused);
        if (auto whole = c.data.changes.check_end(); !whole) return fail(whole.error());
        core::committed made = c.end_change(true);
        unless_committed.open = nullptr;
        if (t.observer_ != nullptr) [[unlikely]]
            t.observer_->on_commit();
        return commit_of(made.first, made.end, made.stamp, waited_for || is_acknowledged);
    });
    if (wait_ms > 0) [[unlikely]] {
        wait_for_initial_sync(*driver_, wait_ms);
        outcome = transact_erased(change, waited_for);
    } else if (is_acknowledged) {
        outcome = acknowledged(std::move(outcome));
    }
    return outcome;
}

bool& caller_acknowledges::flag() {
    thread_local bool is_set = false;
    return is_set;
}

// A level that can never be reached refuses the write, so that the error does not follow a change.
result<void> replica::check_own_level(const core& locked) const {
    const ack_level level = *driver_->options().ack;
    if (level.what != ack_level::kind::replicated || caller_acknowledges::is_active() ||
        (driver_->run().in_loop_thread() && !driver_->run().can_run_for_caller()))
        return {};
    return locked.check(level);
}

// On the loop only weft itself writes, and its services take the level from each request.
result<commit> replica::acknowledged(result<commit> made) const {
    const engine_options& options = driver_->options();
    if (!made || options.ack->what == ack_level::kind::memory || caller_acknowledges::is_active())
        return made;
    auto is_on_loop = driver_->with_open_core(
        [this](core&) -> result<bool> { return driver_->run().in_loop_thread(); });
    if (is_on_loop && *is_on_loop && !driver_->run().can_run_for_caller()) return made;
    auto reached = made->wait(*options.ack, options.ack_timeout_ms);
    return reached ? made : fail(reached.error());
}

// The error for a write by a thread that is inside a transaction or a read of this replica.
error replica::refuse_inside(const std::string& what) {
    bool in_transaction = driver_->unlocked_core().data.history.own().is_open();
    return driver_->refuse_inside(
        {errc::nested_transaction,
         what + (in_transaction
                     ? " through the replica inside its own transaction: use the transaction that "
                       "is open, as in t.counter(\"n\"), not r.counter(\"n\")"
                     : " inside a read of the replica: write after it")});
}

result<void> replica::write(operation&& op) {
    if (driver_->inside())
        return fail(refuse_inside("a write to " + to_string(op.type) + " " + shown(op.path)));
    auto done = transact_erased([&](transaction& t) { return t.apply(std::move(op)); },
                                op.type.kind == type_kind::bounded_counter);
    if (!done) return fail(done.error());
    return {};
}

result<void> replica::together(const std::function<result<void>(store_access&)>& what) {
    auto done = transact_erased([&](transaction& t) { return t.together(what); }, false);
    if (!done) return fail(done.error());
    return {};
}

void replica::prefer_throughput() { driver_->pacer().prefer_throughput(); }

result<commit> replica::count_in_registers() {
    return transact_erased([&](transaction&) -> result<void> {
        core& open = driver_->unlocked_core();
        if (open.state().find({&registers_key, 1}, {type_kind::lww_register}) != nullptr) return {};
        return open.data.changes.write_reserved(registers_key, {{}, value(true)});
    });
}

result<void> replica::check(ack_level level) const {
    return driver_->with_open_core([&](core& c) { return c.check(level); });
}

result<void> replica::read(const std::function<void(const state_view&)>& visitor) const {
    if (driver_->inside()) {
        visitor(driver_->unlocked_core().view());
        return {};
    }
    if (auto alone = check_alone(); !alone) return alone;
    left_inside left;
    return driver_->with_core([&](core& c) -> result<void> {
        if (driver_->closed()) return fail(driver_->why_closed());
        driver_->see_time();
        driver::entering inside(*driver_);
        driver_->leave_in(left);
        const state_view now = c.view();
        const read_scope pins(now.objects);
        visitor(now);
        if (left.refused) return fail(*left.refused);
        return {};
    });
}

result<void> replica::read_object(std::string_view key,
                                  const std::function<void(const state_view&)>& visitor) const try {
    const area_ties& ties = ties_of(*driver_);
    if (ties.all && ties.all->in_use()) {
        if (auto alone = check_alone(); !alone) return alone;
    }
    core& all = driver_->unlocked_core();
    if (auto inside = all.basics.readers.enter(key, [this] { return driver_->inside(); })) {
        const expiry_index& due = all.data.history.objects().expiries();
        if (due.size() == 0 || due.is_current(all.basics.clocks.shared_ms(driver_->wall_ms()))) {
            // Even an idle read_scope would add a percent to each read.
            if (!all.data.history.objects().is_paged()) [[likely]] {
                visitor(all.view_inside());
                return {};
            }
            const read_scope pins(all.data.history.objects());
            visitor(all.view_inside());
            return {};
        }
    }
    return read(visitor);
} catch (const unreadable_block& why) {
    return fail(why.error());
}

result<void> replica::read(const std::function<void(const keyspace&)>& visitor) const {
    if (auto whole = check_synced(); !whole) return whole;
    return read([&](const state_view& now) { visitor(now.objects); });
}

result<subscription_id> replica::subscribe_key(std::string key, change_callback callback,
                                               start_with first) {
    if (auto held = driver_->is_common() ? check_synced() : result<void>(); !held)
        return fail(held.error());
    return subscribe(std::move(callback), [&](core& c, change_callback pass) {
        return c.subscribe({std::move(key), false}, std::move(pass), first);
    });
}

result<subscription_id> replica::subscribe_prefix(std::string prefix, change_callback callback,
                                                  start_with first) {
    if (auto held = driver_->is_common() ? check_synced() : result<void>(); !held)
        return fail(held.error());
    return subscribe(std::move(callback), [&](core& c, change_callback pass) {
        return c.subscribe({std::move(prefix), true}, std::move(pass), first);
    });
}

result<change_position> replica::position() const {
    return driver_->with_open_core(
        [](core& c) -> result<change_position> { return c.data.history.newest_position(); });
}

void replica::changes_since(change_position since, std::string prefix,
                            std::function<void(result<missed_changes>)> done) const {
    driver_->post_while_open(
        std::move(done),
        [since = std::move(since), wanted = subscription_filter{std::move(prefix), true}](
            const auto& self, const auto& answer) { answer(read_missed(*self, since, wanted)); });
}

result<subscription_id> replica::subscribe_conflicts(conflict_callback callback) {
    return subscribe(std::move(callback), [](core& c, conflict_callback pass) {
        return c.subscribe_conflicts(std::move(pass));
    });
}

result<subscription_id> replica::on_area(area_callback callback) {
    if (!driver_->is_common()) return fail(refusal_at_area());
    return subscribe(std::move(callback),
                     [&](core&, area_callback pass) -> result<subscription_id> {
                         return ties_of(*driver_).all->subscribers().add(std::move(pass));
                     });
}

result<subscription_id> replica::on_waiting(waiting_callback callback) {
    if (!driver_->is_common()) return fail(refusal_at_area());
    if (!driver_->options().is_device())
        return fail(errc::invalid_argument,
                    "this is no device, and the changes of a member never wait");
    return subscribe(
        std::move(callback), [&](core&, waiting_callback pass) -> result<subscription_id> {
            return local_member_of(*driver_).device()->waits().subscribe(std::move(pass));
        });
}

result<subscription_id> replica::on_primary_change(primary_callback callback) {
    if (!driver_->is_common()) return fail(refusal_at_area());
    return subscribe(
        std::move(callback), [&](core&, primary_callback pass) -> result<subscription_id> {
            return local_member_of(*driver_).election().subscribers().add(
                newest_only<primary_status>(
                    *driver_, std::move(pass), [](const primary_status&) { return std::string(); },
                    [](primary_status& waiting, const primary_status& fresh) { waiting = fresh; }));
        });
}

result<std::vector<open_conflict>> replica::conflicts(std::string_view prefix, bool all) const {
    if (driver_->is_common() && driver_->options().is_device()) {
        if (auto held = check_synced(); !held) return fail(held.error());
    }
    std::vector<open_conflict> out;
    auto done = read([&](const state_view& now) {
        now.conflicts.for_each({{std::string(prefix)}, before_all_types}, !all,
                               [&](const conflict_index::place& where, const open_conflict& one) {
                                   if (!where.path.front().starts_with(prefix)) return false;
                                   out.push_back(conflict_index::shown(now.objects, one));
                                   return true;
                               });
    });
    if (!done) return fail(done.error());
    return out;
}

result<commit> replica::resolve(const conflict& seen, const resolution& how) {
    return transact_erased([&](transaction& t) { return t.resolve(seen, how); });
}

void replica::audit(audit_query asked, std::function<void(result<audit_page>)> done) {
    driver_->storage().find_audits(std::move(asked), driver_->outward(std::move(done)));
}

result<audit_page> replica::audit(audit_query asked) {
    return blocking_call<audit_page>(
        *driver_, [&](auto answer) { audit(std::move(asked), std::move(answer)); });
}

void replica::unsubscribe(subscription_id id) {
    if (driver_->left_by_fork()) return;
    auto end = [&](core& c) {
        // The gate is taken while the subscription keeps it alive. To find it gone afterwards would not
        // order the writes of the last call before those of the caller.
        auto found = driver_->gates().find(id);
        auto calls = found == driver_->gates().end() ? nullptr : found->second.lock();
        end_subscription(*driver_, c, id);
        if (calls) calls->end();
        return calls;
    };
    bool inside = driver_->inside();
    auto calls = inside ? end(driver_->unlocked_core()) : driver_->with_core(end);
    // Callbacks run on the loop. On the loop's thread, either the caller is that callback, or none is
    // running.
    if (!calls || driver_->run().in_loop_thread()) return;
    if (!inside) {
        calls->wait();
    } else if (left_inside* left = driver_->left()) {
        left->ended.push_back(std::move(calls));
    }
}

result<snapshot_info> replica::snapshot() {
    return blocking_call<snapshot_info>(*driver_,
                                        [&](auto answer) { snapshot(std::move(answer)); });
}

namespace {

// Has the member's common area check, for a claim in `area`, that those members are not reached.
rights_claims::absence_check absence_check_of(std::weak_ptr<driver> area,
                                              std::weak_ptr<driver> member,
                                              std::vector<std::string> gone, instant deadline) {
    return [area = std::move(area), member = std::move(member), gone = std::move(gone),
            deadline](std::uint64_t number) {
        auto answer = [area, number](const result<void>& outcome) {
            auto claiming = area.lock();
            if (!claiming) return;
            (void)claiming->with_open_core([&](core& c) -> result<void> {
                c.links.claims.on_absence(number, outcome);
                return {};
            });
        };
        auto common = member.lock();
        if (!common) return answer(fail(errc::closed, "the replica is closed"));
        auto begun = common->with_open_core([&](core& c) -> result<void> {
            if (!c.common) return fail(errc::closed, "the member of this area is closed");
            c.common->absence_checks.begin(gone, common->now(), deadline, answer);
            return {};
        });
        if (!begun) answer(begun);
    };
}

} // namespace

result<void> replica::claim_rights(const std::vector<std::string>& gone) {
    return blocking_call<void>(*driver_,
                               [&](auto answer) { claim_rights(gone, std::move(answer)); });
}

void replica::claim_rights(std::vector<std::string> gone, std::function<void(result<void>)> done) {
    once_linked(*this, [gone = std::move(gone),
                        done = driver_->outward(std::move(done))](replica& linked) {
        driver& engine = driver_of(linked);
        // Slow links have to open again, and the check of who is gone waits as long afterwards.
        const auto slow_ms = linked.member()->with_open_core([](core& c) -> result<std::int64_t> {
            return c.links.sessions.relink_ms() - limits::withdrawal_ms;
        });
        const instant deadline =
            engine.now().after_ms(limits::check_ms_max + 3 * slow_ms.value_or(0));
        auto asked = engine.with_open_core([&](core& c) -> result<void> {
            c.links.claims.claim(gone, deadline, done,
                                 absence_check_of(linked.driver_, linked.member(), gone, deadline));
            return {};
        });
        if (!asked) done(asked);
    });
}

void replica::snapshot(std::function<void(result<snapshot_info>)> done) {
    done = driver_->outward(std::move(done));
    auto asked = driver_->with_open_core([&](core& c) -> result<void> {
        c.data.snapshots.take(std::move(done));
        return {};
    });
    if (!asked) done(fail(asked.error()));
}

result<peer_id> replica::peer_of(std::string_view name_url_or_id) const {
    if (driver_->inside()) {
        return fail(driver_->refuse_inside(
            {errc::nested_transaction,
             "peers cannot be used inside a transaction: do it outside of the transaction"}));
    }
    return driver_->with_open_core([&](core& c) { return c.links.peers.find(name_url_or_id); });
}

result<void> replica::command(std::string_view peer, bool pause) {
    if (auto common = member(); common != driver_) return view_of(common)->command(peer, pause);
    auto found = peer_of(peer);
    if (!found) return fail(found.error());
    driver_->post(peer_command{*found, pause});
    return {};
}

result<void> replica::pause_peer(std::string_view peer) { return command(peer, true); }

result<void> replica::resume_peer(std::string_view peer) { return command(peer, false); }

result<void> replica::add_peer(const std::string& url) {
    if (auto common = member(); common != driver_) return view_of(common)->add_peer(url);
    if (driver_->closed()) return fail(driver_->why_closed());
    if (auto good = check_peer(url); !good) return good;
    if (driver_->inside()) {
        return fail(driver_->refuse_inside(
            {errc::nested_transaction,
             "peers cannot be added inside a transaction: add them outside of the transaction"}));
    }
    auto given = driver_->with_core(
        [&](core& c) { return c.common->neighbours.give_peer(url, driver_->now()); });
    if (given) driver_->post(peer_change{url});
    return given;
}

result<void> replica::check_peer(const std::string& url) const {
    return host_of(*driver_).transports().check(url);
}

result<void> replica::remove_peer(std::string_view peer) {
    if (auto common = member(); common != driver_) return view_of(common)->remove_peer(peer);
    auto found = peer_of(peer);
    if (!found) return fail(found.error());
    driver_->post(peer_change{{}, *found});
    return {};
}

result<subscription_id> replica::on_peer_progress(progress_callback callback) {
    // A peer that had everything for a moment is reported so, even if it lacks something again.
    auto add = [](peer_progress& waiting, const peer_progress& fresh) {
        waiting.has_all = waiting.has_all || fresh.has_all;
        waiting.gave_all = waiting.gave_all || fresh.gave_all;
    };
    return subscribe(
        std::move(callback), [&](core& c, progress_callback pass) -> result<subscription_id> {
            auto tell = newest_only<peer_progress>(
                *driver_, std::move(pass), [](const peer_progress& one) { return one.peer; }, add);
            if (!driver_->is_common()) return c.subscribe_progress(std::move(tell));
            return local_member_of(*driver_).watch_of_pending().subscribe_progress(c,
                                                                                   std::move(tell));
        });
}

void replica::make_bundle(version_vector since,
                          std::function<void(result<bundle_content>)> done) const {
    driver_->post_while_open(
        std::move(done), [since = std::move(since)](const auto& self, const auto& answer) {
            weft::make_bundle(self, since, limits::bundle_bytes_target, answer);
        });
}

void replica::take_bundle(bytes data, std::function<void(result<bundle_outcome>)> done) {
    driver_->post_while_open(std::move(done), [data = shared_bytes(std::move(data))](
                                                  const auto& self, const auto& answer) {
        answer(self->bundles().take(data));
    });
}

result<version_vector> replica::known_to(std::string_view member) const {
    const std::optional<std::string> name = member_named(*driver_, member);
    if (name) {
        const poll_outcome asked =
            ask_members(*driver_, relayed_among(*driver_, {*name}), detour_purpose::background,
                        limits::detour_report_ms_max);
        if (const auto given = asked.answers.find(*name);
            given != asked.answers.end() && given->second)
            return given->second->applied;
    }
    return driver_->with_open_core([&](core& c) -> result<version_vector> {
        auto out = c.links.holders.known_to(member);
        // Nothing is known of a holder that is neither a peer nor reached.
        const bool is_holder = name && std::ranges::count(c.links.expiry.holders(), *name) > 0;
        return out || !is_holder ? out : c.links.holders.known_to(*name).value_or(version_vector());
    });
}

result<replica_id> replica::id_of(std::string_view member) const {
    return driver_->with_open_core([&](core& c) { return c.links.peers.replica_of(member); });
}

result<replica_status> replica::status() const {
    auto status_of = [&](core& c) { return c.status(driver_->now()); };
    if (driver_->inside()) {
        core& open = driver_->unlocked_core();
        (void)open.state(); // with all that the transaction wrote
        return status_of(open);
    }
    auto out = driver_->with_core([&](core& c) -> result<replica_status> {
        if (driver_->closed()) return fail(driver_->why_closed());
        driver_->see_time();
        replica_status now = status_of(c);
        now.damage = driver_->storage().problem();
        return now;
    });
    if (out) {
        out->log_bytes = driver_->log_bytes();
        std::uint64_t other_parts = 0;
        for (const held_log& part : out->log_held) other_parts += part.bytes;
        if (!out->log_held.empty() && out->log_held.back().bytes == 0)
            out->log_held.back().bytes = out->log_bytes - std::min(out->log_bytes, other_parts);
        out->writers_waiting = driver_->writers().writers_waiting();
        if (driver_->is_common() && driver::entered_area() == nullptr) {
            out->areas = totals_of(*ties_of(*driver_).all, out->areas.reaches_only_partial);
            out->attachments = local_member_of(*driver_).attachments().traffic();
            out->links = progress_of_links(*driver_, out->attachments);
            add_lags_in_areas(*driver_, *out);
            out->usage = driver_->links().table().usage();
            area_set& all = *ties_of(*driver_).all;
            out->disk = disk_status_of(all, *driver_);
            out->disk.compacted_areas = local_member_of(all).compaction_progress().done;
            out->disk.areas_to_compact = local_member_of(all).compaction_progress().all;
            if (const device_door* door = local_member_of(all).door())
                out->devices = door->totals();
            driver_->with_core([&](core& c) {
                out->devices.enrolled = count_devices(c.state());
                out->devices.paused = pauses_devices(c);
            });
            if (local_member_of(all).device() != nullptr)
                out->device = local_member_of(all).device()->status_of_device(*driver_);
        }
        out->areas.void_changes += driver_
                                       ->with_open_core([](core& c) -> result<std::uint64_t> {
                                           return c.links.forks.void_changes();
                                       })
                                       .value_or(0);
        out->audit_bytes = driver_->storage().audits().size_bytes();
        out->backup = host_of(*driver_).port().backup();
        out->backups = host_of(*driver_).port().backups();
        auto judge = [now_ms = driver_->wall_ms()](auto& copies) {
            if (copies) copies->late = copies->late_from_ms != 0 && now_ms >= copies->late_from_ms;
        };
        out->awaits_archive = host_of(*driver_).port().awaits_archive();
        out->awaits_restore = host_of(*driver_).awaits_restore();
        out->awaits_state = out->awaits_state || out->awaits_restore;
        judge(out->archive);
        judge(out->backups);
        out->arriving_bytes = host_of(*driver_).transports().arriving()->bytes();
        out->snapshot_bytes_written = driver_->storage().snapshots().in_progress_bytes();
    }
    return out;
}

std::vector<std::string> replica::listening() const {
    const std::shared_ptr<driver> common = member();
    return common->is_common() ? local_member_of(*common).network().listening()
                               : std::vector<std::string>();
}

std::uint64_t replica::wall_ms() const { return driver_->wall_ms(); }

const std::string& replica::name() const { return driver_->options().name; }

bool replica::read_only() const { return driver_->options().read_only; }

replica_id replica::id() const {
    if (driver_->inside()) return driver_->unlocked_core().identity().id;
    return driver_->with_core([](core& c) { return c.identity().id; });
}

result<void> replica::close() {
    if (auto common = member(); common != driver_) return view_of(common)->close();
    if (!driver_->is_common()) return {}; // the member is gone
    if (driver_->left_by_fork()) return fail(driver_->why_closed());
    if (driver_->inside())
        return fail(driver_->refuse_inside(
            {errc::nested_transaction, "the replica cannot be closed inside a transaction: close "
                                       "outside of the transaction"}));
    if (driver_->run().in_loop_thread()) return driver_->close();
    if (driver_->run().in_application_call()) { // the close waits for this call
        close_then([](const result<void>&) {});
        return {};
    }
    instant last =
        driver_->now().after_ms(static_cast<std::int64_t>(driver_->options().close_ms_max));
    const bool has_ended = driver_->ended();
    result<void> outcome = driver_->options().failure->outcome();
    // After a damaged block, a close is the first step of the remedy that the calls have named.
    const bool is_remedy = !outcome && outcome.error().detail.ends_with(unreadable_block::remedy);
    if (!has_ended) {
        outcome = waited_for<result<void>>([&](auto answer) {
            const bool is_job = member_of_job_thread() == driver_.get();
            driver_->run().post([engine = driver_, is_job, answer = std::move(answer)] {
                // A handover would wait for the job that is waiting here.
                if (is_job && !engine->closed()) local_member_of(*engine).election().stop(true);
                engine->finish(answer);
            });
        });
    }
    driver_->wait_for_callbacks(last);
    return is_remedy ? result<void>() : outcome;
}

void replica::close_then(std::function<void(result<void>)> done) {
    if (auto common = member(); common != driver_)
        return view_of(common)->close_then(std::move(done));
    if (!driver_->is_common()) return done({}); // the member is gone
    if (driver_->left_by_fork()) return done(fail(driver_->why_closed()));
    driver_->run().post([engine = driver_, done = std::move(done)] {
        engine->finish([calls = &engine->calls(), done](const result<void>& outcome) {
            calls->add([done, outcome] { done(outcome); });
        });
    });
}

} // namespace weft
