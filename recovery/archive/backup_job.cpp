#include "recovery/archive/backup_job.hpp"

#include "clock/time_text.hpp"
#include "recovery/archive/area_backup_run.hpp"
#include "recovery/archive/attachment_copy.hpp"
#include "recovery/archive/backup_marker.hpp"
#include "recovery/archive/counted_worker.hpp"
#include "recovery/archive/delayed_steps.hpp"
#include "recovery/archive/expiry.hpp"
#include "recovery/archive/part_queue.hpp"
#include "recovery/archive/rule_notes.hpp"
#include "recovery/archive/run_shipper.hpp"
#include "recovery/archive/store_patience.hpp"
#include "recovery/archive/timeline_claim.hpp"
#include "recovery/archive/verify_archive.hpp"
#include "recovery/disk/snapshot.hpp"
#include "replica/member/engine_port.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t state_read_bytes = 1U << 20U; // of a snapshot, on the loop
constexpr std::size_t parts_on_their_way_max = 2;
constexpr std::int64_t store_retry_ms = 5'000;
constexpr std::int64_t poll_again_ms = 20;

struct existing_parts { // of states, by name
    std::set<std::string> there;
    std::set<std::string> expired; // they may go at any time
};
result<existing_parts> parts_in(object_store& store) {
    existing_parts out;
    auto parts = store.list(states_prefix);
    if (!parts) return fail(parts.error());
    for (stored_object& one : *parts) out.there.insert(std::move(one.name));
    auto expired = marked_objects(store);
    if (!expired) return fail(expired.error());
    out.expired = std::move(*expired);
    return out;
}

// Looks whether an object on which the backup relies was marked as expired since it began. Marked objects go
// only after a long wait, so there is time to write the manifest, or to make the backup again.
result<void> check_not_expired(object_store& store, const backup_manifest& manifest) {
    auto now = parts_in(store);
    if (!now) return fail(now.error());
    for (const std::string& name : objects_of(manifest)) {
        bool gone = name.starts_with(states_prefix) && !now->there.contains(name);
        if (gone || now->expired.contains(name))
            return fail(errc::outdated,
                        store.place() + ": " + name +
                            " expired while the backup relied on it; make it again");
    }
    return {};
}

std::vector<origin_state> heads_in(const image_header& header) {
    std::vector<origin_state> out;
    out.reserve(header.origins.size());
    for (const image_origin& o : header.origins) out.push_back({o.id, o.counter, o.last});
    return out;
}

class backup_job : public std::enable_shared_from_this<backup_job> {
public:
    using role = backup_role;
    using callback = std::function<void(const result<made_backup>&)>;

    backup_job(const std::shared_ptr<engine_port>& from, backup_options options, backup_means means,
               callback done, role as, std::optional<backup_end> end)
        : engine_(from), run_(from->run()), options_(std::move(options)), role_(as),
          means_(std::move(means)), worker_(std::make_unique<counted_worker>(
                                        means_.work, [this](int change) { count_call(change); })),
          repository_(std::make_shared<repository>(means_.store, from->area())),
          done_(std::move(done)), is_named_(!options_.name.empty()), end_(std::move(end)) {
        if (options_.scratch) status_before_ = from->backup();
        status_.scratch = options_.scratch;
        status_.under_way = true;
        status_.place = repository_->store().place();
        status_.begun_ms = from->wall_ms();
        status_.kind = to_string(options_.kind);
    }

    ~backup_job() {
        if (!done_ || role_ != role::part) return;
        run_.post([done = std::move(done_)] { done(fail(errc::closed, "the area has stopped")); });
    }
    backup_job(const backup_job&) = delete;
    backup_job& operator=(const backup_job&) = delete;

    void begin() {
        auto engine = engine_.lock();
        delayed_.start(engine->run(), weak_from_this());
        patience_.start(engine->run(), [weak = weak_from_this()] {
            if (auto self = weak.lock()) self->watch_store();
        });
        if (role_ != role::part) {
            if (!engine->area().empty())
                stays_open_ = engine->open_area(engine->area()).value_or(nullptr);
            means_.store->set_wait_callback(patience_.reason_sink());
        }
        publish_status("reading the archive");
        engine->begins_backup();
        using there = std::pair<std::vector<listed_backup>, existing_parts>;
        repository_user who = user_of(*engine, repository_->whole_place());
        who.begins_anew = role_ == role::replaces_archive;
        const rule_note ruled_by = note_of(engine->conflict_rules().rules());
        on_worker<there>(
            [who, ruled_by, is_part = role_ == role::part, claim = claim_of(*engine),
             decides = !archives_here(*engine)](repository& into) -> result<there> {
                if (auto opened = into.open(who); !opened) return fail(opened.error());
                const note_series own{note_series::use::backups, who.member};
                auto noted = is_part ? result<void>()
                                     : put_rule_note(into.whole_store(), own, ruled_by, who.now_ms);
                if (!noted) return fail(noted.error());
                auto backups = into.backups();
                if (!backups) return fail(backups.error());
                if (auto followed = follow_member(into, claim, *backups, decides); !followed)
                    return fail(followed.error());
                auto parts = parts_in(into.store());
                if (!parts) return fail(parts.error());
                return there{std::move(*backups), std::move(*parts)};
            },
            [this](there found) {
                if (auto still = engine_.lock(); still && !options_.scratch)
                    keep_place(*still, *repository_);
                parts_there_ = std::make_shared<const existing_parts>(std::move(found.second));
                choose_base(found.first);
            },
            role_ == role::part);
    }

private:
    // ---- steps

    void choose_base(const std::vector<listed_backup>& all) {
        auto engine = engine_.lock();
        for (const listed_backup& one : all) names_.insert(one.name);
        if (names_.contains(options_.name)) return refuse_name();
        if (options_.kind == backup_kind::full) return take_state();
        for (const listed_backup& one : all) { // the newest is the last
            if (options_.kind == backup_kind::differential && one.what.kind != backup_kind::full)
                continue;
            if (end_ ? one.name != end_->base : !repository_->is_current(one.what.moment)) continue;
            manifest_.base = one.name;
            base_ = one.what.moment.applied;
            base_backup_ = one;
        }
        if (end_ && manifest_.base == end_->base) return go_on_to(end_->moment);
        if (manifest_.base.empty())
            return fall_back_to_full("there is no full backup yet to build on");
        publish_status("copying changes");
        engine->mark([weak = weak_from_this()](const time_mark& mark) {
            auto self = weak.lock();
            if (self) self->go_on_to(mark);
        });
    }

    void go_on_to(const time_mark& moment) {
        if (!moment.vector().covers(vector_of(base_)))
            return fall_back_to_full("this member has not yet all of backup '" + manifest_.base +
                                     "'");
        manifest_.moment = moment;
        ship();
    }

    // ---- changes

    void ship() {
        auto engine = engine_.lock();
        if (!engine) return;
        if (!runs_) runs_ = std::make_shared<run_shipper>(engine, *worker_, repository_, 0, base_);
        runs_->note_older_runs(archives_here(*engine));
        runs_->ship([this](const result<void>& shipped) {
            if (has_healed_since(*engine_.lock(), vector_of(base_)))
                return fall_back_to_full("a fork has healed since backup '" + manifest_.base + "'");
            if (!runs_->forks().empty()) return leave_other_branch(shipped.error());
            if (!shipped) return retry_or_fail(shipped.error(), [this] { ship(); });
            patience_.forget_failures();
            if (!status_.error.empty()) {
                status_.error.clear();
                publish_status("copying changes");
            }
            // What is not durable yet will be soon.
            if (!runs_->covered().covers(manifest_.moment.vector()))
                return later(poll_again_ms, [this] { ship(); });
            name_packs();
        });
    }

    // Where the member archives, archive_check decides whether its branch stays. Anywhere else, whoever makes
    // the backup does.
    bool archives_here(engine_port& engine) const {
        auto archived = engine.member()->archived();
        return archived && archived->status.place == repository_->whole_place();
    }

    // A state needs none of the runs that are there.
    void leave_other_branch(const error& why) {
        auto engine = engine_.lock();
        const std::string note = "the backups before it are of another branch";
        if (archives_here(*engine))
            return manifest_.state ? finish(fail(why)) : fall_back_to_full(note);
        on_worker<std::uint64_t>(
            [claim = claim_of(*engine, runs_->forks())](repository& into) {
                return begin_timeline(into.store(), claim);
            },
            [this, note](std::uint64_t) { fall_back_to_full(note); });
    }

    void name_packs() {
        using packs = std::optional<repository::chosen_packs>;
        on_worker<packs>(
            [after = vector_of(base_), upto = manifest_.moment.vector()](repository& into) {
                return into.packs_between(after, upto);
            },
            [this](packs found) {
                if (!found)
                    return fall_back_to_full("the log does not reach back to backup '" +
                                             manifest_.base + "'");
                manifest_.packs = std::move(found->names);
                status_.stored_bytes += found->bytes;
                status_.stored_bytes -= std::exchange(manifest_.pack_bytes, found->bytes);
                put_manifest();
            });
    }

    void fall_back_to_full(const std::string& why) {
        if (options_.kind != backup_kind::full)
            status_.note = "a full backup was made, and not a " + status_.kind + " one: " + why;
        if (hold_ && !options_.scratch) remove_backup_marker(engine_.lock()->files()); // too old
        release_snapshot();
        parts_.restart();
        has_ended_areas_ = false;
        attachments_.reset();
        status_.kind = to_string(options_.kind = backup_kind::full);
        manifest_ = {};
        base_backup_.reset();
        take_state();
    }

    // ---- a state

    void take_state() {
        publish_status("taking a snapshot");
        auto engine = engine_.lock();
        auto interrupted = read_backup_marker(engine->environment().files);
        const auto& kept = engine->snapshots().kept();
        bool goes_on = interrupted && interrupted->place == status_.place &&
                       interrupted->begun_ms <= engine->wall_ms() && // else a clock was wrong
                       interrupted->begun_ms + backup_marker::use_ms > engine->wall_ms() &&
                       (options_.name.empty() || options_.name == interrupted->name) &&
                       std::find(kept.begin(), kept.end(), interrupted->snapshot) != kept.end();
        if (goes_on) {
            options_.name = interrupted->name;
            status_.note =
                "it goes on with the backup that was interrupted: what was written since " +
                time_text(interrupted->begun_ms) + " is not in it";
            is_resumed_ = true;
            return read_state(interrupted->snapshot);
        }
        engine->mark([weak = weak_from_this()](const time_mark& mark) {
            auto self = weak.lock();
            auto still = self ? self->engine_.lock() : nullptr;
            if (!still) return;
            self->clock_doubted_ = mark.clock_doubted;
            still->take_snapshot([weak](result<snapshot_info> taken) {
                auto later = weak.lock();
                if (!later) return;
                if (!taken) return later->finish(fail(taken.error()));
                later->read_state(*taken);
            });
        });
    }

    void read_state(const snapshot_info& from) {
        auto engine = engine_.lock();
        auto held = engine->hold_log(from.at, "the backup to " + status_.place);
        if (!held) return finish(fail(held.error()));
        hold_ = *held;
        if (from.size_bytes == 0) return back_up_empty_state(*engine);
        std::string name = snapshot_name(from.at);
        auto opened = engine->environment().files.open(name);
        if (!opened) return finish(fail(opened.error()));
        snapshot_ = std::move(*opened);
        source_ = std::make_unique<snapshot_source>(
            *snapshot_, engine->environment().files.place() + "/" + name, from.at);
        auto header = source_->header(engine->options().cluster);
        if (!header) return finish(fail(header.error()));
        status_.all_bytes = from.size_bytes;
        manifest_.moment = moment_of(*header, *engine);
        manifest_.state = std::move(*header);
        manifest_.packed = options_.packed;
        choose_name();
        if (!options_.scratch)
            write_backup_marker(engine->environment().files,
                                {status_.place, options_.name, from, status_.begun_ms});
        publish_status("copying the state");
        read_some();
    }

    // The common area may be empty while other areas are not.
    void back_up_empty_state(engine_port& engine) {
        if (!has_areas(engine))
            return finish(fail(errc::not_found, "this replica holds nothing yet"));
        manifest_.state.emplace().cluster = engine.options().cluster;
        manifest_.moment = {engine.wall_ms(), clock_doubted_, {}, {}, {}};
        put_manifest();
    }

    // The first mark that has all of the state says when that was. A state that came from a peer adds nothing
    // to the log, so marks at the same place of the log can be older.
    time_mark moment_of(const image_header& header, engine_port& engine) {
        time_mark out{engine.wall_ms(), clock_doubted_, header.at, heads_in(header), header.digest};
        const version_vector state = out.vector();
        for (const time_mark& one :
             engine.marks().read(header.at, SIZE_MAX).value_or(std::vector<time_mark>())) {
            if (!one.vector().covers(state)) continue;
            out.wall_ms = one.wall_ms;
            out.clock_doubted = one.clock_doubted;
            break;
        }
        // The common area may rest for weeks while the others change. The name must not say so.
        if (has_areas(engine)) out.wall_ms = std::max(out.wall_ms, status_.begun_ms);
        return out;
    }

    // Reads one piece of the snapshot in each task of the loop.
    void read_some() {
        auto engine = engine_.lock();
        if (!engine || engine->closed()) return;
        for (std::size_t read = 0; source_ && read < state_read_bytes && !parts_.is_full();) {
            auto chunk = source_->next_stored();
            if (!chunk) return finish(fail(chunk.error()));
            if (!*chunk) {
                source_.reset();
                break;
            }
            read += static_cast<std::size_t>((*chunk)->raw_bytes);
            status_.done_bytes += (*chunk)->stored.size();
            parts_.add(std::move(**chunk));
        }
        if (parts_.is_full() || (!source_ && parts_.has_chunks())) send_part();
        if (!source_ && parts_.in_flight() == 0) return put_manifest();
        if (!source_ || parts_.in_flight() >= parts_on_their_way_max)
            return; // it goes on when one has arrived
        engine->run().post([weak = weak_from_this()] {
            if (auto self = weak.lock()) self->read_some();
        });
    }

    // One worker packs a part while another one writes the part before.
    void send_part() {
        std::shared_ptr<packed_part> part = parts_.begin_part();
        auto pack = [part, chunks = parts_.take_chunks(), packed = options_.packed,
                     there = parts_there_] {
            part->packer->clear();
            for (const auto& one : chunks) {
                auto content = decompress(one.packed, one.stored, one.raw_bytes);
                if (!content) {
                    part->failed = content.error();
                    return;
                }
                part->packer->add(*content);
            }
            part->what = part->packer->pack(packed);
            for (std::uint8_t salt = 1; there->expired.contains(name_of(part->what)) && salt != 0;
                 ++salt)
                part->what = part->packer->pack(packed, salt);
        };
        means_.packing->run(pack, [weak = weak_from_this(), part] {
            auto self = weak.lock();
            if (!self || !self->done_) return;
            if (part->failed) return self->finish(fail(*part->failed));
            self->store(part);
        });
    }

    void store(const std::shared_ptr<packed_part>& part) {
        on_worker<bool>(
            [part, there = parts_there_](repository& into) -> result<bool> {
                if (there->there.contains(name_of(part->what))) return false;
                if (auto same = into.check_there(); !same) return fail(same.error());
                return into.store().put(name_of(part->what), part->packer->content());
            },
            [this, part](bool fresh) {
                parts_.on_stored(*part);
                (fresh ? status_.stored_bytes : status_.reused_bytes) += part->what.stored_bytes;
                manifest_.parts.resize(std::max(manifest_.parts.size(), part->at + 1));
                manifest_.parts[part->at] =
                    part->what; // one that was tried again comes behind others
                publish_status("copying the state");
                read_some();
            });
    }

    // ---- the areas

    static bool has_areas(engine_port& engine) {
        return engine.area().empty() && !engine.held_areas().empty();
    }

    void copy_areas() {
        if (area_run_) return area_run_->end_again();
        on_worker<area_backups>(
            [base = base_backup_](repository& into) -> result<area_backups> {
                if (!base) return area_backups{};
                return read_area_backups(into.store(), base->name, base->what);
            },
            [this](area_backups earlier) {
                auto moved = [this, before = status_](const backup_status& sums) {
                    status_.areas = sums.areas;
                    status_.stored_bytes = before.stored_bytes + sums.stored_bytes;
                    status_.reused_bytes = before.reused_bytes + sums.reused_bytes;
                    publish_status(sums.doing);
                };
                auto done = [this](result<area_backups> made, const time_mark& end) {
                    if (!made) return finish(fail(made.error()));
                    areas_ = std::move(*made);
                    end_with_areas(end);
                };
                area_run_ = std::make_shared<area_backup_run>(
                    engine_.lock(), means_, options_, std::move(earlier),
                    area_backup_run::listener{moved, done});
                area_run_->begin();
            });
    }

    // The common area ends at the same moment as the others. So a full backup may name packs, too.
    void end_with_areas(const time_mark& end) {
        has_ended_areas_ = true;
        ending_ = false;
        if (is_resumed_) status_.note = "it goes on with the backup that was interrupted";
        if (std::exchange(manifest_.moment, end).applied == end.applied) return put_manifest();
        if (manifest_.state) base_ = heads_in(*manifest_.state);
        runs_.reset();
        publish_status("copying changes");
        go_on_to(end);
    }

    // ---- attachments

    // False if there are none. Those that are listed now include all that the backup's moment names.
    bool begin_attachments(engine_port& engine) {
        std::vector<std::string> areas = engine.areas_with_attachments();
        std::erase_if(areas, [&](const std::string& one) {
            return !engine.is_common() && one != engine.area();
        });
        if (areas.empty()) return false;
        attachments_ = std::make_shared<attachment_copy>(engine.member(), means_.store, *worker_);
        for (const std::string& one : areas) attachments_->add_all_of(one);
        attachments_->on_stored = [this](std::uint64_t size) {
            status_.stored_bytes += size;
            status_.error.clear();
            patience_.forget_failures();
            publish_status("copying attachments");
        };
        copy_attachments();
        return true;
    }

    void copy_attachments() {
        publish_status("copying attachments");
        attachments_->run([this](const result<void>& copied) {
            if (!done_) return;
            if (!copied) return retry_or_fail(copied.error(), [this] { copy_attachments(); });
            if (std::string lacks = attachments_->lacking(); !lacks.empty())
                status_.note += (status_.note.empty() ? "" : "; ") + lacks;
            ending_ = false;
            put_manifest();
        });
    }

    // ---- the end

    void choose_name() {
        if (!options_.name.empty()) return;
        std::string name =
            time_text(manifest_.moment.wall_ms) +
            (end_ && !manifest_.state ? std::string(closing_part_word) : "-" + status_.kind);
        std::erase(name, ':');
        options_.name = name;
        for (int n = 2; names_.contains(options_.name); ++n)
            options_.name = name + "-" + std::to_string(n);
    }

    void refuse_name() {
        finish(fail(errc::invalid_argument, status_.place + ": there is a backup '" +
                                                options_.name + "' already; give another name"));
    }

    void put_manifest() {
        if (std::exchange(ending_, true)) return;
        auto engine = engine_.lock();
        if (engine->finishing() && has_areas(*engine))
            return finish(fail(errc::closed, "its areas have closed"));
        if (!has_ended_areas_ && has_areas(*engine)) return copy_areas();
        if (!attachments_ && role_ != role::part && !options_.scratch && begin_attachments(*engine))
            return;
        choose_name();
        manifest_.kind = options_.kind;
        manifest_.cluster = engine->options().cluster;
        manifest_.member = engine->options().name;
        manifest_.made_ms = engine->wall_ms();
        on_worker<bool>(
            [name = std::string(backups_prefix) + options_.name,
             list = area_backups_object(options_.name, manifest_), areas = areas_,
             manifest = manifest_](repository& into) -> result<bool> {
                if (auto same = into.check_there(); !same) return fail(same.error());
                if (auto still = check_not_expired(into.store(), manifest); !still)
                    return fail(still.error());
                auto listed = areas.empty() ? true : into.store().put(list, encode(areas));
                if (!listed) return listed;
                bytes content = encode(manifest);
                auto put = into.store().put(name, content);
                if (!put || *put) return put;
                // It may have come there at a try before, whose answer was lost.
                auto there = into.store().get(name, 0, content.size() + 1);
                if (!there) return fail(there.error());
                return *there == content;
            },
            [this](bool fresh) {
                if (fresh && !options_.scratch) remove_backup_marker(engine_.lock()->files());
                if (fresh) return finish(check_none_left_out(options_.name, areas_));
                if (!is_named_) { // another member made one of the same second
                    names_.insert(std::exchange(options_.name, {}));
                    ending_ = false;
                    return put_manifest();
                }
                refuse_name();
            });
    }

    void finish(const result<void>& outcome) {
        auto engine = engine_.lock();
        if (!engine || !done_) return;
        source_.reset();
        release_snapshot();
        status_.under_way = false;
        status_.ended_ms = engine->wall_ms();
        status_.moment_ms = manifest_.moment.wall_ms;
        status_.error = outcome ? "" : to_string(outcome.error());
        publish_status(outcome ? "done" : "failed");
        if (options_.scratch) {
            engine->set_backup(status_before_);
        } else if (role_ != role::part) {
            engine->environment().events.on(
                {outcome ? severity::info : severity::warning,
                 outcome ? "backup.done" : "backup.failed",
                 status_.place + ": " + (outcome ? options_.name : status_.error)});
        }
        engine->let_go(this);
        auto done = std::exchange(done_, {});
        done(outcome ? result<made_backup>({status_, manifest_.moment}) : fail(outcome.error()));
    }

    void release_snapshot() {
        if (auto held = std::exchange(hold_, {})) engine_.lock()->release_log(*held);
    }

    // ---- how work is done

    // Runs `job` on a worker, then `then` with its outcome on the loop. If the store fails, the job is tried
    // again later, but only if `patient` is set: at the first call the URL may be wrong.
    template <class Outcome>
    void on_worker(const std::function<result<Outcome>(repository&)>& job,
                   const std::function<void(Outcome)>& then, bool patient = true) {
        auto outcome = std::make_shared<result<Outcome>>();
        worker_->run([into = repository_, job, outcome] { *outcome = job(*into); },
                     [weak = weak_from_this(), outcome, job, then, patient] {
                         auto self = weak.lock();
                         if (!self || !self->done_ || self->engine_.expired()) return;
                         if (*outcome) {
                             self->patience_.forget_failures();
                             self->status_.error.clear();
                             return then(std::move(**outcome));
                         }
                         if (!patient) return self->finish(fail(outcome->error()));
                         self->retry_or_fail(outcome->error(), [self = self.get(), job, then] {
                             self->on_worker(job, then);
                         });
                     });
    }

    void count_call(int change) {
        auto engine = engine_.lock();
        if (engine && done_) patience_.count_call(change, engine->now());
    }

    // Runs while a call of the store lasts. A call may hang for as long as a remote disk is away.
    void watch_store() {
        auto engine = engine_.lock();
        if (!engine || !done_) return;
        if (patience_.hangs(engine->now())) {
            return finish(
                fail(errc::timed_out, status_.place + ": no answer for " +
                                          std::to_string(store_patience::give_up_ms / 60'000) +
                                          " minutes"));
        }
        if (std::string why = patience_.take_reason(); !why.empty()) publish_trouble(why);
        patience_.poll_again(engine->now());
    }

    void retry_or_fail(const error& why, std::function<void()> what) {
        auto engine = engine_.lock();
        if (!patience_.may_retry(why, engine->now())) return finish(fail(why));
        publish_trouble(to_string(why));
        later(store_retry_ms, std::move(what));
    }

    void publish_trouble(const std::string& why) {
        status_.error = why;
        publish_status("waiting for the store");
    }

    void later(std::int64_t ms, std::function<void()> what) {
        delayed_.add(engine_.lock()->now().after_ms(ms), std::move(what));
    }

    void publish_status(std::string doing) {
        status_.name = options_.name;
        status_.doing = std::move(doing);
        if (auto engine = engine_.lock()) engine->set_backup(status_);
    }

    std::weak_ptr<engine_port> engine_;
    loop& run_;
    std::shared_ptr<replica> stays_open_; // the area
    backup_options options_;
    role role_;
    backup_means means_;
    std::unique_ptr<worker> worker_;
    std::shared_ptr<repository> repository_;
    callback done_;
    delayed_steps delayed_;
    store_patience patience_;
    backup_status status_;
    std::optional<backup_status> status_before_; // of a scratch backup
    backup_manifest manifest_;
    std::shared_ptr<const existing_parts> parts_there_;
    bool is_named_; // the caller chose the name
    std::optional<backup_end> end_;
    std::set<std::string> names_; // of the backups that are there
    bool ending_ = false;
    bool is_resumed_ = false;    // after an interruption
    bool clock_doubted_ = false; // when the snapshot was taken

    std::vector<origin_state> base_; // of the backup that this one builds on
    std::optional<listed_backup> base_backup_;
    std::shared_ptr<run_shipper> runs_;

    std::shared_ptr<area_backup_run> area_run_;
    area_backups areas_;
    bool has_ended_areas_ = false; // at the moment of the manifest

    std::shared_ptr<attachment_copy> attachments_; // from when the moment is known

    std::optional<log_hold> hold_;
    std::unique_ptr<file> snapshot_;
    std::unique_ptr<snapshot_source> source_; // null once all was read
    part_queue parts_;
};

} // namespace

void run_backup(const std::shared_ptr<engine_port>& engine, const backup_means& means,
                const backup_options& options, backup_role as,
                std::function<void(const result<made_backup>&)> done,
                std::optional<backup_end> end) {
    auto job =
        std::make_shared<backup_job>(engine, options, means, std::move(done), as, std::move(end));
    engine->keep(job);
    job->begin();
}

} // namespace weft
