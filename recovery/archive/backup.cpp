#include "recovery/archive/backup.hpp"

#include "clock/time_text.hpp"
#include "recovery/archive/backup_job.hpp"
#include "recovery/archive/full_members.hpp"
#include "recovery/archive/known_archives.hpp"
#include "recovery/archive/parcel_store.hpp"
#include "recovery/archive/plain_store.hpp"
#include "recovery/stores/whole_url.hpp"
#include "replica/api/replica.hpp"
#include "replica/member/engine_port.hpp"

namespace weft {
namespace {

result<void> check_none_in_progress(engine_port& engine) {
    auto now = engine.backup();
    if (!now || !now->under_way) return {};
    return fail(errc::locked,
                "a backup to " + now->place + " is under way; 'weft status' shows how far it is");
}

result<void> check_backup(engine_port& engine, const backup_options& options,
                          bool replaces_archive) {
    if (engine.options().is_partial())
        return fail(only_full_members(engine.options().name, "make backups"));
    if (replaces_archive && !engine.area().empty()) {
        return fail(errc::invalid_argument,
                    "a new archive must begin with a backup of everything; leave out the area");
    }
    if (auto alone = check_none_in_progress(engine); !alone) return alone;
    if (options.name.empty()) return {};
    if (auto good = check_backup_name(options.name); !good) return good;
    if (options.name != "latest" && !parse_time(options.name, engine.wall_ms())) return {};
    return fail(errc::invalid_argument, "'" + options.name +
                                            "' would be taken for a time when it is restored; "
                                            "give another name");
}

// The options that the replica has for that URL, unless others are given.
store_options store_options_at(const engine_options& own, const std::string& url,
                               const store_options& given) {
    if (given != store_options()) return given;
    const std::string whole = without_last_separators(whole_url(url));
    auto is_at = [&](const std::string& other) {
        return without_last_separators(whole_url(other)) == whole;
    };
    if (is_at(own.archive.url)) return own.archive.store;
    return is_at(own.backups.url) ? own.backups.store : given;
}

} // namespace

void begin_backup(const std::shared_ptr<engine_port>& engine, const std::string& url,
                  const backup_options& options, std::function<void(result<backup_status>)> done,
                  bool replaces_archive) {
    if (auto now = engine->backup();
        now && now->under_way && now->scratch) { // a drill must not cost a backup
        auto pause = std::make_shared<std::unique_ptr<timer>>();
        auto again = [=, weak = std::weak_ptr(engine), kept = pause.get()] {
            auto still = weak.lock();
            if (!still || still->closed()) return;
            still->let_go(kept);
            begin_backup(still, url, options, done, replaces_archive);
        };
        *pause = engine->run().make_timer([&run = engine->run(), again] { run.post(again); });
        (*pause)->set(engine->now().after_ms(200));
        return engine->keep(pause);
    }
    if (auto good = check_backup(*engine, options, replaces_archive); !good)
        return done(fail(good.error()));
    const archive_environment& environment = engine->archive();
    const store_options how = store_options_at(engine->member()->options(), url, options.store);
    auto store = environment.open(url, how);
    if (!store) return done(fail(store.error()));
    if (auto safe = check_plain_store(engine->options(), (*store)->place(), how); !safe)
        return done(fail(safe.error()));
    run_backup(
        engine,
        {with_parcels(std::move(*store), damaged_parcels::skipped),
         environment.make_worker(engine->run()), environment.make_worker(engine->run())},
        options, replaces_archive ? backup_role::replaces_archive : backup_role::asked_for,
        [done = std::move(done), weak = std::weak_ptr(engine)](const result<made_backup>& made) {
            auto still = weak.lock(); // a schedule keeps the record by itself
            if (made && !made->status.scratch && still && still->is_common() &&
                still->options().backups.every_ms == 0)
                keep_backups(*still, {.newest_ms = made->status.ended_ms});
            done(made ? result<backup_status>(made->status) : fail(made.error()));
        });
}

void begin_area_backup(const std::shared_ptr<engine_port>& area, const backup_means& means,
                       const backup_options& options,
                       std::function<void(const result<made_backup>&)> done,
                       std::optional<backup_end> end) {
    if (auto alone = check_none_in_progress(*area); !alone) return done(fail(alone.error()));
    run_backup(area, means, options, backup_role::part, std::move(done), std::move(end));
}

namespace {

void post_backup(replica& node, const std::string& url, const backup_options& options,
                 std::function<void(result<backup_status>)> done, bool replaces_archive) {
    engine_port& engine = engine_port::of(node);
    if (engine.closed()) return done(fail(engine.why_closed()));
    done = engine.outward(std::move(done));
    engine.run().post([engine = engine.shared(), url, options, done = std::move(done),
                       replaces_archive] {
        if (engine->closed()) return done(fail(engine->why_closed()));
        // The backup would look whole. One that closes an archive's gap is made all the same.
        if (engine->area().empty() && engine->awaits_data()) {
            return done(fail(errc::not_here_yet,
                             "this member is new, and has not all data of its cluster yet, so "
                             "a backup would lack some. Wait, or back up another member. If the "
                             "member with the data is gone for good, remove it, or start this "
                             "one once with --new-cluster"));
        }
        begin_backup(engine, url, options, done, replaces_archive);
    });
}

} // namespace

void back_up(replica& node, const std::string& url, const backup_options& options,
             std::function<void(result<backup_status>)> done) {
    post_backup(node, url, options, std::move(done), false);
}

void replace_archive(replica& node, const std::string& url, const backup_options& options,
                     std::function<void(result<backup_status>)> done) {
    post_backup(node, url, options, std::move(done), true);
}

result<backup_status> replace_archive(replica& node, const std::string& url,
                                      const backup_options& options) {
    return engine_port::of(node).wait_for<backup_status>(
        [&](auto answer) { replace_archive(node, url, options, std::move(answer)); });
}

result<backup_status> back_up(replica& node, const std::string& url,
                              const backup_options& options) {
    return engine_port::of(node).wait_for<backup_status>(
        [&](auto answer) { back_up(node, url, options, std::move(answer)); });
}

} // namespace weft
