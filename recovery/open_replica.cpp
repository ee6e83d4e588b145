#include "recovery/open_replica.hpp"

#include "base/system/machine.hpp"
#include "base/system/process.hpp"
#include "base/unreadable_block.hpp"
#include "recovery/archive/area_archiver.hpp"
#include "recovery/archive/backup_schedule.hpp"
#include "recovery/archive/contacts.hpp"
#include "recovery/archive/empty_start.hpp"
#include "recovery/archive/plain_store.hpp"
#include "recovery/archive/restore.hpp"
#include "recovery/archive/revert.hpp"
#include "recovery/cache_budget.hpp"
#include "recovery/disk/afresh_files.hpp"
#include "recovery/disk/audit_log.hpp"
#include "recovery/disk/identity.hpp"
#include "recovery/disk/key_guard.hpp"
#include "recovery/disk/mark_log.hpp"
#include "recovery/disk/snapshot.hpp"
#include "recovery/disk/transfer.hpp"
#include "recovery/disk/vote_file.hpp"
#include "recovery/memory_left.hpp"
#include "recovery/open_area.hpp"
#include "recovery/open_device.hpp"
#include "recovery/paged_start.hpp"
#include "recovery/primary_option.hpp"
#include "recovery/rejoin.hpp"
#include "recovery/replay.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/member/background_check.hpp"
#include "replica/member/member_host.hpp"
#include "replica/member/snapshot_room.hpp"
#include "replica/runtime/area_paging.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/runtime/slow_strategies.hpp"
#include "replica/state/catalogue.hpp"
#include "replica/storage/block_store.hpp"
#include "transport/limits.hpp"

#include <algorithm>

// How a replica opens in a directory, in any environment. durable_replica.cpp gives it the real one.
namespace weft {
namespace {

constexpr std::size_t service_url_bytes_max = 1'024;

result<void> check_line_options(const engine_options& options) {
    if (options.rate_bytes_per_s > 0 && options.rate_bytes_per_s < limits::rate_bytes_per_s_min) {
        return fail(
            errc::invalid_argument,
            "a rate of " + std::to_string(options.rate_bytes_per_s) +
                " bytes a second is too low for a link: give at least 1KB, or 0 for no cap");
    }
    if (options.keep_alive_ms < 1'000 || options.keep_alive_ms > 3'600'000)
        return fail(errc::invalid_argument,
                    "the time between keep-alives (--keep-alive) must be from 1 s to 1 h");
    if (options.first.size() > limits::first_areas_max) {
        return fail(errc::invalid_argument,
                    "at most " + std::to_string(limits::first_areas_max) + " areas can go first");
    }
    for (const std::string& name : options.first) {
        auto good = name.empty() ? result<void>() : check_area_name(name);
        if (!good) return fail(good.error().code, "first '" + name + "': " + good.error().detail);
    }
    return {};
}

// ---- options

result<void> check_name(std::string_view what, std::string_view name, bool may_be_empty) {
    if (name.size() <= limits::name_bytes_max && is_utf8(name) && (may_be_empty || !name.empty()))
        return {};
    return fail(errc::invalid_argument, std::string(what) + " must be 1 to " +
                                            std::to_string(limits::name_bytes_max) +
                                            " bytes of UTF-8");
}

// Limits that the application did not choose become smaller on a small disk.
void fit_disk(engine_options& options, std::uint64_t size) {
    if (size == 0) return;
    if (options.log_bytes_max == limits::log_bytes_max)
        options.log_bytes_max = std::min(options.log_bytes_max, size / limits::disk_per_log);
    if (options.snapshot_log_bytes == limits::snapshot_log_bytes)
        options.snapshot_log_bytes =
            std::min(options.snapshot_log_bytes, size / limits::disk_per_snapshot_log);
}

// Whether a URL names this host and a port that the replica listens on. The host may be given by its name, or
// as 127.0.1.1, which many systems map that name to. Dialing would not reveal this, because nobody need
// listen at that address. If the replica listens at a 127.x address of its own, 127.0.1.1 may be another
// replica on the same port, and counts as a peer.
bool names_this_host(std::string_view url, const std::vector<std::string>& listen) {
    std::string_view rest = url_rest(url);
    std::string_view port = rest.substr(std::min(rest.rfind(':'), rest.size()));
    std::string_view host = rest.substr(0, rest.size() - port.size());
    const std::string name = host_name();
    if (url_scheme(url) == "unix" || url_scheme(url) == "inproc" || port.empty()) return false;
    return std::any_of(listen.begin(), listen.end(), [&](const std::string& own) {
        std::string_view at = url_rest(own);
        bool shares = at.starts_with("127.") && !at.starts_with("127.0.0.1:");
        return url_scheme(own) == url_scheme(url) && at.ends_with(port) &&
               (host == name || (host == "127.0.1.1" && !shares));
    });
}

// A URL of this replica itself is no peer.
void leave_out_self(env& environment, engine_options& options) {
    auto leads_here = [&](const std::string& url) {
        if (!names_this_host(url, options.listen)) return false;
        environment.events.on(
            {severity::info, "peer.self",
             url + " names this host and its port: it counts as no other member"});
        return true;
    };
    std::erase_if(options.peers, leads_here);
    std::erase_if(options.join, leads_here);
}

result<void> check_options(const engine_options& options) {
    if (auto good = check_name("the member's name", options.name, false); !good) return good;
    if (auto good = check_name("the cluster's name", options.cluster, false); !good) return good;
    if (auto good = check_name("the region", options.region, true); !good) return good;
    auto refuse = [](const std::string& what, std::uint64_t least) {
        return fail(errc::invalid_argument, what + "; give " + std::to_string(least) + " or more");
    };
    if (options.buffer_bytes_max < limits::buffer_bytes_min) {
        return refuse("a budget of " + std::to_string(options.buffer_bytes_max) +
                          " bytes for buffers is too small",
                      limits::buffer_bytes_min);
    }
    if (options.audit_age_ms_max < limits::audit_age_ms_min) {
        return refuse("an audit trail of " + std::to_string(options.audit_age_ms_max) +
                          " ms is too short",
                      limits::audit_age_ms_min);
    }
    if (options.audit_bytes_max < limits::audit_bytes_min) {
        return refuse("an audit trail of " + std::to_string(options.audit_bytes_max) +
                          " bytes is too small",
                      limits::audit_bytes_min);
    }
    if (options.ack && options.ack->what == ack_level::kind::replicated &&
        options.ack->members == 0)
        return refuse("`ack` asks for the disks of 0 members", 1);
    if (options.ack_timeout_ms < 1) return refuse("`ack_timeout_ms` is too short", 1);
    if (auto good = check_hold(options); !good) return good;
    if (auto good = check_line_options(options); !good) return good;
    if (auto good = options.primary ? check(*options.primary) : result<void>(); !good) return good;
    if (options.service_url.size() > service_url_bytes_max || !is_utf8(options.service_url))
        return fail(errc::invalid_argument, "`service_url` must be UTF-8, of at most " +
                                                std::to_string(service_url_bytes_max) + " bytes");
    if (options.rejoin && options.join.empty()) {
        return fail(errc::invalid_argument, "--rejoin needs --join URL, the address of a member");
    }
    if (options.backups.every_ms != 0 && options.backups.url.empty() && options.archive.url.empty())
        return fail(
            errc::invalid_argument,
            "scheduled backups need a destination: give the URL of the backups or of an archive");
    return {};
}

// Opens the stores of the archive and of regular backups once, to find out whether their options are right.
result<void> check_stores(replica_home& home, const engine_options& options) {
    auto check = [&](const std::string& url, const store_options& how) -> result<void> {
        if (url.empty()) return {};
        auto store = home.archive.open(url, how);
        if (!store) return fail(store.error());
        return check_plain_store(options, (*store)->place(), how);
    };
    if (options.archive.url.empty() && !options.archive.store.key_file.empty() &&
        options.dir_key_name.empty()) {
        home.doors.events.on(
            {severity::warning, "archive.key_unused",
             "--key-file is the key of an archive, and there is none, so nothing is "
             "encrypted. The directory's key is given with --dir-key"});
    }
    auto good = check(options.archive.url, options.archive.store);
    if (good && options.backups.every_ms != 0)
        good = check(options.backups.url, options.backups.store);
    return good;
}

// The rules that were probably in force at the last stop. The first step lets the rule_keeper choose.
rules rules_for_replay(const rules& given, std::span<const strategy> resolvers,
                       const kept_rules& all) {
    const stored_rules& kept = all.set;
    if (kept.revision == 0 && all.former.members_have_none) return {};
    if (kept.revision == 0 || kept.revision < given.revision()) return given;
    if (kept.version == given.version()) return given.at_revision(kept.revision);
    rule_functions known;
    known.add(resolvers);
    known.add(given);
    const auto decoded = decode_rules(kept.content, known);
    return decoded ? decoded->at_revision(kept.revision) : given;
}

// ---- the directory

// Puts aside damaged snapshots that the start did without.
result<void> leave_out(env& environment, std::span<const damaged_snapshot> damaged,
                       log_index used) {
    for (const damaged_snapshot& one : damaged) {
        auto aside = put_aside(environment.files, snapshot_name(one.at));
        if (!aside) return fail(aside.error());
        environment.events.on(
            {severity::warning, "snapshot.damaged",
             one.why.detail +
                 (one.at > used ? ". An older state and the log after it were read instead"
                                : ". It was not needed") +
                 "; the file is kept as " + *aside +
                 ", and another is written, at the latest with the next change"});
    }
    return {};
}

// The identity in the directory; nothing if there is none, or if it is damaged.
result<std::optional<identity>> find_identity(env& environment, const std::string& cluster) {
    auto stored = load_identity(environment.files);
    if (!stored) {
        if (stored.error().code != errc::log_damaged) return fail(stored.error());
        // A damaged identity is a lost one: the log decides, and a new id is always safe.
        environment.events.on({severity::warning, "identity.damaged", stored.error().detail});
        return std::nullopt;
    }
    if (*stored && (*stored)->cluster != cluster) {
        return fail(errc::wrong_cluster,
                    environment.files.place() + " belongs to cluster '" + (*stored)->cluster +
                        "', not '" + cluster +
                        "'; give its own cluster, or another directory. A restore renames the "
                        "cluster, and an empty `cluster` means the directory's own");
    }
    return stored;
}

// On a LAN the first member needs --new-cluster until a second one has joined.
bool founds_on_lan(const engine_options& options, const core& state) {
    return std::ranges::count(options.join, "lan", url_scheme) > 0 &&
           !read_catalogue(state.data.history.objects()).exists;
}

// Decides who the replica is from now on. `there` is what was replayed.
identity identify(env& environment, const engine_options& options,
                  const std::optional<identity>& known, const directory_facts& facts,
                  std::span<const snapshot_info> snapshots, const replayed_state& there,
                  const engine_place& place, bool& may_be_copy) {
    const core& decisions = *there.start.state;
    const wal& log = *there.log;
    identity now;
    now.cluster = options.cluster;
    now.member = options.name;
    now.region = options.region;
    now.where = facts;
    identity_decision decision = decide_identity(known, now, log.report());
    const std::string far =
        std::to_string(limits::clock_drift_ms_max / 1000) + " s ahead of this machine's clock";
    if (!decisions.basics.clocks.stamped_ahead().empty() && !(known && known->clock_behind)) {
        environment.events.on(
            {severity::warning, "clock.ahead",
             "changes in the log are stamped more than " + far +
                 "; new ones are stamped by that clock. Set the clock if it is wrong"});
    }
    if (decision.keep && known && decisions.basics.clocks.stamped_ahead().at(known->id) > 0) {
        decision = {false,
                    "under the previous replica id, changes are stamped more than " + far +
                        ", so that id could repeat those stamps",
                    true};
    }
    if (known && place.copied) decision = {false, "the member's directory was copied or restored"};
    if (decision.keep && place.cut) decision = {false, "the end of the areas' files was cut", true};
    may_be_copy = !decision.keep && !decision.inherits;

    now.policy = options.sync;
    now.durable = log.durable_position();
    if (log.size_bytes() > 0)
        now.log_first = log.first(); // else its first segment is not there yet
    for (const snapshot_info& one : snapshots) now.snapshots.push_back(one.at);
    now.rules_version = options.conflict_rules.version();
    now.rules_since = rules_since(known, options).value_or(decisions.data.history.tail().end());
    // An id that wrote nothing needs no successor.
    if (known)
        now.predecessor = decisions.applied().at(known->id) > 0 ? known->id : known->predecessor;
    replica_id fresh{environment.random.draw() | 1U}; // never 0
    identity who = settle_identity(known, decision, now, fresh);
    // A device writes nothing by itself, so an area that it has got may be empty.
    if (decisions.applied().empty() && !(known && options.is_device() && !options.is_common()))
        who.awaits_state = !options.peers.empty() || !options.join.empty() || place.expects_state;
    who.unsent = unsent_at_start(who.unsent, who.id, decisions.applied());
    // The snapshot holds a peer's state, and the process died before the identity said so.
    if (!who.base && !log.floor().covers(there.start.floor)) who.base = there.start.at;
    if (options.new_cluster && options.area.empty() && !who.awaits_state && known &&
        !founds_on_lan(options, decisions)) {
        environment.events.on(
            {severity::warning, "cluster.not_new",
             "--new-cluster is given, and the cluster exists. Leave it out: after a lost "
             "disk this member would take itself for the first again"});
    }
    if (!decision.keep) {
        bool lost = !known && log.report().exists;
        environment.events.on({lost ? severity::warning : severity::info, "identity.new",
                               to_string(who.id) + ": " + decision.reason});
    }
    return who;
}

// Stores the identity, then begins the log. On a full disk it first removes what can be spared: the log that
// is kept for other members, then everything before `state_at`, the snapshot that was read. False if there is
// still no space: the replica reads and sends, and its log begins later.
result<bool> begin_log(env& environment, snapshot_store& snapshots, wal& log, log_index state_at,
                       bool is_unread, identity& who) {
    auto begin = [&]() -> result<void> {
        if (auto kept = store_identity(environment.files, who); !kept) return kept;
        return log.start();
    };
    result<void> ready = begin();
    auto is_full = [&] {
        return !ready && ready.error().code == errc::disk_full && log.report().exists;
    };
    log_index oldest = snapshots.kept().empty() ? state_at : snapshots.kept().front().at;
    for (log_index before : {oldest, state_at}) {
        if (!is_full()) break;
        // A start from a checkpoint has not read that snapshot, and this takes its fallback.
        if (is_unread && before == state_at &&
            !read_snapshot(environment.files, state_at, who.cluster, {}))
            break;
        auto went = log.make_room(before);
        if (!went) return went;
        if (!*went) continue;
        who.log_first = log.first();
        // A snapshot that the log does not continue is nothing to fall back on.
        std::vector<snapshot_info> there_are = snapshots.kept();
        for (const snapshot_info& one : there_are) {
            if (one.at >= log.first() || one.at == state_at) continue;
            if (auto removed = snapshots.remove(one.at); !removed) return fail(removed.error());
            std::erase(who.snapshots, one.at);
        }
        ready = begin();
    }
    bool full = is_full();
    if (full) ready = log.settle();
    if (!ready) return fail(ready.error());
    return !full;
}

// Opens the audit trail, and gives it the decisions of the replay that it lacks.
result<std::unique_ptr<audit_log>> open_trail(env& environment, const engine_options& options,
                                              core& decisions, replica_id self) {
    auto trail = audit_log::open(environment, {.age_ms_max = options.audit_age_ms_max,
                                               .bytes_max = options.audit_bytes_max});
    if (!trail) return trail;
    std::vector<audit_entry> replayed = decisions.data.arbiter.take_audits();
    const hlc now = hlc::at_ms(environment.time.wall_ms());
    auto sign = [&](audit_entry& entry) {
        entry.replica = self;
        entry.member = options.name;
        // An entry has the stamp of a change, which may be ahead of our clock. It has none if the state
        // only brought stamps that are far ahead.
        entry.at = entry.at == hlc{} ? now : std::min(entry.at, now);
    };
    std::ranges::for_each(replayed, sign);
    auto for_each_open = [&](const auto& check_and_date) {
        decisions.data.arbiter.date_each([&](audit_entry& entry) {
            entry.run = decisions.data.history.tail().end();
            sign(entry);
            check_and_date(entry);
        });
    };
    auto ended = [&](const audit_entry& last) {
        auto entry = decisions.conflicts().ended_by_rules(decisions.state(), last);
        if (entry) {
            entry->run = decisions.data.history.tail().end();
            sign(*entry);
        }
        return entry;
    };
    if (auto taken = (*trail)->take_replayed_with(replayed, for_each_open,
                                                  decisions.data.arbiter.decides_anew(), ended);
        !taken) {
        environment.events.on({severity::warning, "audit.not_written", to_string(taken.error())});
        decisions.data.arbiter.give_back_audits(std::move(replayed));
    }
    return trail;
}

// Stores the identity of a running replica. If the start found no space for the identity, the log is started
// once the first one is stored.
class kept_identity final : public identity_store {
public:
    // The log outlives this.
    kept_identity(env& environment, wal& log, identity who, bool of_area)
        : files_(environment.files), run_(environment.run), log_(log), who_(std::move(who)),
          of_area_(of_area) {}

    void store_later(const replica_identity& next,
                     std::function<void(result<void>)> done) override {
        // An area_store keeps the order of writes. So no run waits for an identity, and none misses the
        // record that has the other parts of its change.
        if (of_area_) return done(store(next));
        take(next);
        auto finish = [this, done = std::move(done)](const result<void>& stored) {
            done(stored ? begin_log() : stored);
        };
        in_progress_ = store_identity_later(files_, run_, who_, finish);
    }

    result<void> store(const replica_identity& next) override {
        in_progress_.reset();
        take(next);
        auto stored = store_identity(files_, who_);
        return stored ? begin_log() : stored;
    }

    result<void> store_last(const replica_identity& next, bool is_unsent_only_here) override {
        who_.is_unsent_only_here = is_unsent_only_here;
        return store(next);
    }

private:
    void take(const replica_identity& next) {
        who_.id = next.id;
        who_.predecessor = next.predecessor;
        who_.base = next.base;
        who_.forked = next.forked;
        who_.earlier = next.earlier;
        who_.formats = next.formats;
        who_.met = next.met;
        who_.awaits_state = next.awaits_state;
        who_.clock_behind = next.clock_behind;
        who_.unsent = next.unsent;
        who_.newest = next.newest;
        who_.removed = next.removed;
        who_.is_raised = next.is_raised;
        if (next.rules_since) {
            who_.rules_since = *next.rules_since;
            who_.rules_version = next.rules_version;
        }
        who_.log_first = next.log_first;
        who_.snapshots = next.snapshots;
        who_.durable = log_.durable_position();
    }
    result<void> begin_log() { return log_.started() ? result<void>{} : log_.start(); }

    disk& files_;
    loop& run_;
    wal& log_;
    identity who_; // the newest that was to be stored
    bool of_area_;
    std::shared_ptr<void> in_progress_;
};

} // namespace

result<std::shared_ptr<driver>> open_engine(replica_home home, engine_options options,
                                            engine_place place) try {
    env& environment = home.doors;
    auto lock = environment.files.lock();
    if (!lock) return fail(lock.error());
    if (auto whole = check_restored(environment.files); !whole) return fail(whole.error());
    if (options.rejoin) { // the old changes could not be written into another cluster
        if (auto old = find_identity(environment, options.cluster); !old) return fail(old.error());
        if (auto aside = set_aside_member(environment.files); !aside) return fail(aside.error());
    }
    auto facts = environment.files.facts();
    if (!facts) return fail(facts.error());
    auto known = find_identity(environment, options.cluster);
    if (!known) return fail(known.error());
    if (auto settled = settle_afresh(environment.files, *known ? (*known)->base : std::nullopt);
        !settled)
        return fail(settled.error());

    const disk_use use = options.is_common() ? disk_use::snapshot : disk_use::area_snapshot;
    auto snapshots = open_snapshots(environment.files, environment.run, options.disk, use);
    if (!snapshots) return fail(snapshots.error());
    open_blocks(environment, options);
    auto there = replay_with_blocks(environment, (*snapshots)->kept(), options, *known);
    if (!there) return fail(there.error());
    auto& [start, log, missing] = *there;
    for (const std::string& name : missing)
        environment.events.on({severity::warning, "file.missing", name});
    if (!start.damaged.empty()) {
        if (auto left = leave_out(environment, start.damaged, start.at); !left)
            return fail(left.error());
        snapshots = open_snapshots(environment.files, environment.run, options.disk, use);
        if (!snapshots) return fail(snapshots.error());
    }

    bool may_be_copy = false;
    identity who = identify(environment, options, *known, *facts, (*snapshots)->kept(), *there,
                            place, may_be_copy);
    if (*known && (*known)->member != options.name && same_directory((*known)->where, *facts))
        member_formats::uncount(who.formats, (*known)->member); // it was renamed
    // The areas learn of a copy before the identity that is stored next forgets it.
    std::shared_ptr<local_member> opened_member; // only for the common area
    if (options.area.empty()) {
        auto opened = open_member(home, options, start.state->applied(), may_be_copy);
        if (!opened) return fail(opened.error());
        opened_member = std::move(*opened);
        place.all = opened_member->areas().shared_from_this();
        if (options.blocks) // 0.4.0 leaves the blocks of an area that it releases
            warn_of_kept_blocks(options.blocks->folder()->keep_only(place.all->store().names()),
                                environment.events);
        start.state->basics.options.hold = options.hold;
    }
    auto begun = begin_log(environment, **snapshots, *log, start.at,
                           options.blocks && options.blocks->has_checkpoint(), who);
    if (!begun) return fail(begun.error());
    auto transfers = open_transfers(environment.files, environment.run,
                                    options.is_device() ? "" : options.cluster, paging_of(options));
    if (!transfers) return fail(transfers.error());
    core& decisions = *start.state;
    decisions.start({who.id,
                     who.predecessor,
                     who.base,
                     {},
                     {},
                     who.forked,
                     who.earlier,
                     who.formats,
                     who.met,
                     who.awaits_state,
                     who.clock_behind,
                     who.unsent,
                     who.newest,
                     who.removed,
                     {},
                     0,
                     who.is_raised},
                    {log->first(), log->floor(), (*snapshots)->kept(), (*transfers)->staged(),
                     *known && (*known)->id == who.id, *known && (*known)->is_unsent_only_here},
                    environment.time.now());
    if (decisions.common) {
        rule_keeper& keeper = decisions.common->rule_keeper;
        keeper.start(std::move(place.given_rules), place.kept.former);
        if (options.is_device()) keeper.hear(std::move(place.kept.set), place.kept.restored_ms);
    }
    if (!start.damaged.empty() || !missing.empty()) decisions.data.snapshots.replace_lost();

    auto audits = open_trail(environment, options, decisions, who.id);
    if (!audits) return fail(audits.error());
    auto marks = open_marks(environment.files, environment.events, options.cluster, log->end());
    if (!marks) return fail(marks.error());
    auto identities =
        std::make_unique<kept_identity>(environment, *log, who, !options.area.empty());
    bool same_place = *known && same_directory((*known)->where, *facts) && !log->report().put_back;
    auto votes =
        open_votes(environment.files, voter_id{environment.random.draw() | 1U}, same_place);
    if (!votes) return fail(votes.error());
    auto afresh = open_afresh_files(environment, options.cluster, *log, **snapshots, *identities);
    auto calls = opened_member ? std::make_shared<callbacks>(environment.run, options.callbacks)
                               : place.all->member().calls().shared_from_this();
    auto archive = std::make_shared<const archive_environment>(home.archive);
    std::unique_ptr<area_host> host;
    if (opened_member) {
        host = std::make_unique<member_host>(opened_member, home.transports, std::move(archive),
                                             std::move(votes->store), std::move(votes->on_disk));
    } else {
        host = std::make_unique<area_host>(place.all, home.transports, std::move(archive));
        host->member = place.all->member().weak_from_this();
        // The elector draws one number. Every area does, so that a simulation's seed keeps its meaning.
        (void)environment.random.draw();
    }
    auto engine = std::make_shared<driver>(
        std::move(start.state),
        driver_parts{environment, std::move(place.environment_owner), std::move(calls),
                     std::move(*lock), std::move(log), std::move(*snapshots), std::move(*transfers),
                     std::move(*audits), std::move(identities), std::move(*marks),
                     &place.all->store(), !*begun, home.on_fatal},
        std::move(host), make_paging(options), options);
    host_of(*engine).attach(*engine);
    result<void> started;
    const bool is_read = run_replica_task([&] {
        started = host_of(*engine).start_mender(std::move(afresh));
        if (started) started = engine->start();
    });
    if (!is_read || (options.is_common() && (engine->has_failed() || options.failure->is_set())))
        started = fail(engine->why_closed());
    if (!started) {
        (void)engine->close(); // a clean stop: the next attempt goes on under the same id
        return fail(started.error());
    }
    return engine;
} catch (const unreadable_block& why) {
    options.blocks->set_checkpoint(std::nullopt);
    return fail(errc::io_failed, why.error().detail + std::string(unreadable_block::remedy));
}

result<std::unique_ptr<replica>> open_replica(replica_home home,
                                              const replica_options& requested) try {
    env& environment = home.doors;
    engine_options options(requested);
    options.private_schemes = home.transports.private_schemes();
    if (auto keyed = check_keyed(environment.files, options.dir_key); !keyed)
        return fail(keyed.error());
    if (auto settled = settle_device_options(environment.files, options); !settled)
        return fail(settled.error());
    if (auto good = check_options(options); !good) return fail(good.error());
    if (!options.listen_devices.empty() && home.device_transports == nullptr)
        return fail(errc::invalid_argument,
                    "`listen_devices` needs replica_home::device_transports");
    if (!options.ack)
        options.ack = home.writers_can_wait ? default_ack(options.sync) : ack_level::memory();
    if (options.ack->what != ack_level::kind::memory && !home.writers_can_wait)
        return fail(
            errc::invalid_argument,
            "`ack` needs replica_home::writers_can_wait, because a write on the loop's "
            "thread cannot wait; use commit::when there, or simulation_options::blocking_calls");
    if (!options.transports.empty() || !options.proxy.empty())
        return fail(
            errc::invalid_argument,
            "`transports` and `proxy` do not apply to a replica_home: fill its registry instead");
    options.dir_key = {};
    options.dir_key_name = environment.files.key_name();
    for (const std::string& url : options.join) { // the list of members will have no better address
        if (!options.check_public(url)) options.peers.push_back(url);
    }
    options.memory = std::make_shared<memory_budget>(
        options.memory_bytes_max, home.guards_memory ? system_limit_bytes : nullptr);
    options.cache = make_cache(options, home.guards_memory, environment.time);
    engine_place place;
    place.given_rules =
        watched(requested.conflict_rules, environment)
            .at_revision(options.is_device() || options.read_only ? 0 : options.rules_revision);
    if (!options.rejoin) place.kept = read_kept_rules(environment);
    for (strategy& one : options.resolvers) one = watched(one, environment);
    options.conflict_rules = rules_for_replay(place.given_rules, options.resolvers, place.kept);
    const disk_space space = environment.files.space();
    fit_disk(options, space.size);
    if (!options.keep_snapshot_room && read_file(environment.files, snapshot_room_file))
        options.keep_snapshot_room = true;
    options.disk = std::make_shared<disk_budget>(space, options.keep_snapshot_room);
    options.was_checked_lately = was_checked_lately(environment);
    leave_out_self(environment, options);
    if (auto good = check_stores(home, options); !good) return fail(good.error());

    home.archive.areas = options.archive.url.empty() ? nullptr : std::make_shared<area_rounds>();
    auto opened = open_engine(home, options, std::move(place));
    if (!opened) return fail(opened.error());
    std::shared_ptr<driver> engine = std::move(*opened);
    result<void> started;
    run_replica_task([&] {
        started = ties_of(*engine).all->start(engine);
        if (started && !options.cache) erase_blocks_of_areas(environment, *ties_of(*engine).all);
    });
    if (engine->closed()) started = fail(engine->why_closed());
    if (!started) {
        (void)engine->close();
        return fail(started.error());
    }
    write_again_later(engine->environment(), engine->options(), engine);
    std::shared_ptr<engine_port> port = host_of(*engine).port().shared();
    if (home.guards_memory)
        port->keep(
            std::make_shared<memory_left>(environment.run, environment.time, options.memory));
    watch_contacts(port);
    resume_revert(port);
    if (!options.archive.url.empty()) {
        if (auto archiving = archive_continuously(port); !archiving) return fail(archiving.error());
    }
    back_up_regularly(port);
    guard_empty_start(port);
    engine->set_on_failure(options.on_failure);
    auto out = std::make_unique<replica>(std::move(engine));
    enable_primary_by_option(*out);
    return out;
} catch (const unreadable_block& why) {
    return fail(why.error());
}

} // namespace weft
