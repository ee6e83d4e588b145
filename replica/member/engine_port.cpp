#include "replica/member/engine_port.hpp"

#include "replica/areas/area_exposure.hpp"
#include "replica/areas/area_report.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/links/device_sessions.hpp"
#include "replica/member/area_host.hpp"
#include "replica/member/elector.hpp"
#include "replica/member/local_member.hpp"
#include "replica/runtime/driver.hpp"

#include <utility>

namespace weft {
namespace {

bool is_listed_as_partial(const core& c, const std::string& name) {
    const listed_member* listed = c.links.membership.listed().find(name);
    return listed != nullptr && listed->what.partial;
}

} // namespace

replica_id locked_state::self() const { return core_.view().self; }

const keyspace& locked_state::objects() const { return core_.state(); }

const rules& locked_state::conflict_rules() const { return core_.conflicts().rules(); }

version_vector locked_state::seen() const { return core_.data.history.seen(); }

const std::string& locked_state::member_name() const { return core_.name(); }

result<written_change> locked_state::change(const std::function<result<void>()>& write) {
    core::committed made;
    if (auto done = core_.data.changes.make(core_.basics.clocks.read_wall_ms(time_), write, &made);
        !done)
        return fail(done.error());
    return written_change{made.first, made.end, made.stamp};
}

result<void> locked_state::apply(operation&& what) { return core_.apply(std::move(what)); }

bool locked_state::is_full() const { return core_.data.changes.is_full(); }

std::uint64_t locked_state::change_operations() const {
    core::committed made = core_.data.history.own().so_far();
    return made.end - made.first.counter;
}

result<void> locked_state::write_reserved(std::string_view key, std::string_view field,
                                          std::optional<value> content) {
    return core_.data.changes.write_reserved(key, {{std::string(field)}, std::move(content)});
}

result<void> locked_state::write_reserved(std::string_view key, std::string_view inner,
                                          std::string_view field, value content) {
    return core_.data.changes.write_reserved(
        key, {{std::string(inner), std::string(field)}, std::move(content)});
}

// ---- the area and its environment

std::shared_ptr<engine_port> engine_port::shared() { return {driver_.shared_from_this(), this}; }

std::shared_ptr<engine_port> engine_port::member() {
    std::shared_ptr<driver> common = common_driver_of(driver_);
    return common ? host_of(*common).port().shared() : nullptr;
}

const engine_options& engine_port::options() const { return driver_.options(); }

void engine_port::fail_stop(const error& why) { driver_.fatal(why); }

bool engine_port::is_common() const { return driver_.is_common(); }

transport_registry& engine_port::transports() { return host_of(driver_).transports(); }
env& engine_port::environment() { return driver_.environment(); }

const archive_environment& engine_port::archive() const { return host_of(driver_).archive(); }

bool engine_port::finishing() const { return driver_.finishing(); }

bool engine_port::closed() const { return driver_.closed(); }

error engine_port::why_closed() const { return driver_.why_closed(); }

// ---- the life of a job

void engine_port::keep(std::shared_ptr<void> job) { driver_.keep(std::move(job)); }

void engine_port::let_go(const void* job) { driver_.let_go(job); }

void engine_port::before_close(std::function<void(std::function<void()> over)> work) {
    driver_.before_close(std::move(work));
}

void engine_port::set_upkeep(std::function<void(std::shared_ptr<void> hold)> work) {
    driver_.set_upkeep(std::move(work));
}

void engine_port::set_opens_at_start(bool opens) { ties_of(driver_).opens_at_start = opens; }

// ---- calls of the application

std::function<void(std::function<void()>)> engine_port::delivery() {
    return driver_.outward<std::function<void()>>(
        [](const std::function<void()>& task) { task(); });
}

result<loop*> engine_port::may_wait() { return driver_.may_wait(); }

void engine_port::end_events() { driver_.calls().end_events(); }

// ---- the history

history_position engine_port::position() {
    return driver_.with_core([](core& c) {
        const history& kept = c.data.history;
        return history_position{.applied = kept.applied(),
                                .seen = kept.seen(),
                                .floor = kept.floor(),
                                .last_operation = kept.last_operation(),
                                .has_unsealed = !kept.own().is_sealed(),
                                .awaits_initial_sync = c.data.initial_sync.awaits()};
    });
}

replica_identity engine_port::identity() {
    return driver_.with_core([](core& c) { return c.identity(); });
}

std::vector<origin_state> engine_port::heads() {
    return driver_.with_core([](core& c) { return c.data.history.heads(); });
}

std::map<replica_id, origin_member> engine_port::origins() {
    return driver_.with_core([](core& c) {
        std::map<replica_id, origin_member> out;
        for (const auto& [id, origin] : c.data.history.origins())
            out[id] = {origin.who.member, is_listed_as_partial(c, origin.who.member)};
        return out;
    });
}

std::string engine_port::member_of(replica_id origin) {
    return driver_.with_core([&](core& c) { return c.data.history.member_of(origin); });
}

version_vector engine_port::own_operations() {
    return driver_.with_core([](core& c) { return c.data.history.known_of(c.name()); });
}

conflict_index engine_port::conflict_rules() {
    return driver_.with_core([](core& c) { return c.conflicts().of_same_rules(); });
}

void engine_port::lock_state(const std::function<void(locked_state&)>& use) {
    driver_.with_core([&](core& c) {
        locked_state locked(c, environment().time);
        use(locked);
    });
}

result<void> engine_port::wait_for_room() { return driver_.writers().wait_for_room(driver_.run()); }

void engine_port::when_durable(const written_change& change,
                               std::function<void(result<void>)> done) {
    auto waits = driver_.with_open_core([&](core& c) -> result<void> {
        c.wait({change.first, change.end, change.stamp}, ack_level::disk(), instant::never(), done);
        return {};
    });
    if (!waits) done(waits);
}

applied_runs engine_port::apply_runs(bundle_content runs) {
    auto outcome = std::make_shared<brought_runs::answer>();
    driver_.happened(brought_runs{std::move(runs), outcome});
    // They may name a holder that has left the area without knowing of them.
    if (outcome->changes > 0 && !area().empty() && !closed())
        ties_of(driver_).all->links().strike_holders_of(area());
    return {outcome->changes, outcome->refused};
}

void engine_port::check_invariants() {
    driver_.with_core([](core& c) { c.data.history.check_invariants(); });
}

// ---- the log, snapshots and marks

run_log& engine_port::log() { return driver_.log(); }

std::uint64_t engine_port::log_bytes() const { return driver_.log_bytes(); }

snapshot_store& engine_port::snapshots() { return driver_.storage().snapshots(); }

mark_store& engine_port::marks() { return driver_.storage().marks(); }

bool engine_port::visit_recent_runs(log_index first,
                                    const std::function<bool(const recent_run&)>& visit) {
    return driver_.with_core([&](core& c) {
        const log_tail& tail = c.data.history.tail();
        if (!tail.holds_bytes_of(first)) return false;
        for (log_index at = first; at < tail.end(); at = next(at)) {
            const logged_run& one = tail.at(at);
            if (!visit({one.bytes, one.origin, one.first, one.end})) break;
        }
        return true;
    });
}

result<log_hold> engine_port::hold_log(log_index first, std::string why) {
    return driver_.with_core([&](core& c) { return c.data.snapshots.hold(first, std::move(why)); });
}

void engine_port::release_log(log_hold which) {
    driver_.with_core([&](core& c) { c.data.snapshots.release(which); });
}

void engine_port::take_snapshot(std::function<void(result<snapshot_info>)> done) {
    driver_.with_core([&](core& c) { c.data.snapshots.take(std::move(done)); });
}

void engine_port::mark(std::function<void(const time_mark&)> then) {
    driver_.storage().after_next_mark(std::move(then));
    driver_.with_core([](core& c) { c.data.marks.mark_now(); });
}

std::vector<time_mark> engine_port::mark_together(std::span<engine_port* const> areas) {
    driver& common = areas.front()->driver_;
    bool doubted = common.with_core([](core& c) { return c.data.marks.is_clock_doubted(); });
    std::uint64_t now_ms = common.wall_ms();
    std::vector<time_mark> out(areas.size());
    std::function<void(std::size_t)> mark_from = [&](std::size_t at) {
        if (at == areas.size()) return;
        areas[at]->driver_.with_core([&](core& c) {
            mark_from(at + 1);
            history& kept = c.data.history;
            kept.seal();
            out[at] = {now_ms, doubted, kept.tail().end(), kept.heads(), kept.objects().digest()};
            c.data.durability.ask_for_sync();
            c.basics.step.again();
        });
    };
    mark_from(0);
    return out;
}

// ---- what jobs report

void engine_port::set_archived(archived_part what) {
    driver_.with_core([&](core& c) { c.data.marks.is_archived(std::move(what)); });
}

std::optional<std::uint64_t> engine_port::own_list() {
    return driver_.with_core([](core& c) {
        const membership& members = c.links.membership;
        return members.is_listed() ? std::optional(members.listed().id) : std::nullopt;
    });
}

bool engine_port::knows_removal() {
    return driver_.with_core([](core& c) { return c.links.membership.knows_removal(); });
}

void engine_port::set_discovery_warning(std::string text) {
    driver_.with_core([&](core& c) { c.links.peers.discovery_warning = std::move(text); });
}

bool engine_port::awaits_data() {
    return ties_of(driver_).all->circle()->lacks_areas ||
           driver_.with_core([](core& c) { return c.data.initial_sync.is_on_its_way(); });
}

void engine_port::begins_backup() {
    driver_.with_core([](core& c) { c.data.ids.note_archived(); });
}

std::optional<archived_part> engine_port::archived() {
    return driver_.with_core([](core& c) { return c.data.marks.archived(); });
}

bool engine_port::take_archive_listing(const std::string& area,
                                       const std::optional<version_vector>& newest) {
    std::shared_ptr<driver> engine = ties_of(driver_).all->engine_of(area);
    return engine && engine->with_core([&](core& c) {
        c.links.forks.on_archive_listing(newest, now());
        return newest && !c.applied().covers(*newest);
    });
}

void engine_port::adopt(std::unique_ptr<link> accepted) {
    driver_.links().adopt(std::move(accepted), std::nullopt);
}

elector& engine_port::election() { return local_member_of(driver_).election(); }

void engine_port::note_fitness(fitness level, std::string why) {
    local_member_of(driver_).election().note_fitness(elector::judge::health,
                                                     {level, std::move(why)});
}

void engine_port::set_backup(std::optional<backup_status> status) {
    mutex_lock hold(mutex_);
    backup_ = std::move(status);
}

std::optional<backup_status> engine_port::backup() const {
    mutex_lock hold(mutex_);
    return backup_;
}

void engine_port::set_backups(backup_record record) {
    mutex_lock hold(mutex_);
    backups_ = std::move(record);
}

std::optional<backup_record> engine_port::backups() const {
    mutex_lock hold(mutex_);
    return backups_;
}

void engine_port::set_targets(recovery_targets targets) {
    mutex_lock hold(mutex_);
    targets_ = std::move(targets);
}

recovery_targets engine_port::targets() const {
    mutex_lock hold(mutex_);
    return targets_;
}

void engine_port::set_empty_start(bool awaits_archive, bool awaits_restore) {
    ties_of(driver_).all->awaits_restore = awaits_restore;
    awaits_archive_ = awaits_archive;
    driver_.with_core([&](core& c) {
        c.common->member_registration.wait_for_archive(awaits_archive || awaits_restore);
    });
}

std::optional<std::uint64_t>
engine_port::exposed_since(const std::string& area,
                           const std::optional<std::string>& archive_region) {
    return weft::exposed_since(driver_, *ties_of(driver_).all, area, archive_region);
}

// ---- the other members

std::vector<peer_session> engine_port::sessions() {
    return driver_.with_core([](core& c) {
        std::vector<peer_session> out;
        for (const auto& [id, s] : c.links.sessions) {
            if (!s.open) continue;
            out.push_back({s.name, s.caught_up, is_listed_as_partial(c, s.name), s.last_heard,
                           c.basics.clocks.of_members().later_ms(s.name), s.opened});
        }
        return out;
    });
}

std::optional<std::pair<instant, instant>> engine_port::catching_up_after(instant since) {
    const area_links& all = ties_of(driver_).all->links();
    const auto out = all.catching_up_after(since);
    return out || all.known_since() <= since ? out : std::pair(since, all.known_since());
}

version_vector engine_port::brought() {
    return driver_.with_core([](core& c) { return c.links.holders.of_full().brought(); });
}

bool engine_port::is_catching_up(std::int64_t quiet_ms) {
    return driver_.with_core([&](core& c) {
        for (const auto& [id, s] : c.links.sessions) {
            if (s.open && !s.caught_up && s.flow.last_run_at.after_ms(quiet_ms) > c.basics.step.now)
                return true;
            if (s.line_brings_more(c.applied(), c.basics.step.now)) return true;
        }
        return c.data.transfer.incoming().has_value() || c.links.differences_in.is_under_way();
    });
}

bool engine_port::has_open_fork() {
    return driver_.with_core([](core& c) {
        for (const auto& [id, s] : c.links.sessions) {
            if (s.open && s.stands_still()) return true;
        }
        return false;
    });
}

bool engine_port::has_other_members() {
    return driver_.with_core([](core& c) { return !c.links.peers.other_members().empty(); });
}

std::vector<std::string> engine_port::other_holders() {
    std::vector<std::string> out =
        driver_.with_core([](core& c) { return c.links.expiry.holders(); });
    std::erase(out, options().name);
    return out;
}

std::optional<version_vector> engine_port::applied_at_device(const std::string& name) {
    return driver_.with_core([&](core& c) -> std::optional<version_vector> {
        if (!c.links.devices) return std::nullopt;
        for (const auto& [id, s] : c.links.devices->table()) {
            if (s.open && s.name == name) return s.their_applied;
        }
        return std::nullopt;
    });
}

void engine_port::ask_members(std::vector<std::string> members, std::int64_t timeout_ms,
                              const std::function<void(poll_outcome)>& done) {
    if (members.empty()) return done({});
    const auto asked = driver_.with_open_core([&](core& c) -> result<void> {
        c.relayed.polls.ask(std::move(members), detour_purpose::call, now(),
                            now().after_ms(timeout_ms), done);
        return {};
    });
    if (!asked) done({});
}

std::vector<std::string> engine_port::other_full_members() {
    return driver_.with_core([](core& c) {
        std::vector<std::string> out = c.links.peers.other_members();
        std::erase_if(out, [&](const std::string& name) { return is_listed_as_partial(c, name); });
        return out;
    });
}

bool engine_port::is_linked_with(const std::string& name) {
    return driver_.with_core([&](core& c) {
        auto peer = c.links.peers.named(name);
        return peer && c.links.peers[*peer].session.has_value();
    });
}

std::vector<replica_id> engine_port::peer_ids() {
    return driver_.with_core([&](core& c) {
        std::vector<replica_id> out;
        for (const peer_status& peer : c.status(now()).peers) {
            if (peer.id != replica_id{}) out.push_back(peer.id);
        }
        return out;
    });
}

bool engine_port::is_unlisted(const std::string& name) {
    return driver_.with_core([&](core& c) {
        const auto& members = c.links.membership.listed();
        return members.exists && members.find(name) == nullptr;
    });
}

bool engine_port::was_removed(const std::string& name) {
    return driver_.with_core(
        [&](core& c) { return !c.links.membership.listed().removals_of(name).empty(); });
}

// ---- the other areas of this member

bool engine_port::uses_areas() const { return ties_of(driver_).all->in_use(); }

std::vector<std::string> engine_port::held_areas() const { return ties_of(driver_).all->names(); }

result<std::shared_ptr<replica>> engine_port::open_area(const std::string& name) {
    return ties_of(driver_).all->open(name);
}

std::optional<std::uint64_t> engine_port::hash_of_closed_area(const std::string& name) {
    return weft::hash_while_closed(*ties_of(driver_).all, name);
}

bool engine_port::has_unarchived_areas() const {
    return !ties_of(driver_).all->archive().lacks.empty();
}

bool engine_port::area_awaits_state() const { return !is_common() && ties_of(driver_).awaits; }

} // namespace weft
