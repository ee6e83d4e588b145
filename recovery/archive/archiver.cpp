#include "recovery/archive/archiver.hpp"

#include "base/reserved_key.hpp"
#include "clock/time_text.hpp"
#include "recovery/archive/archive_check.hpp"
#include "recovery/archive/archive_merger.hpp"
#include "recovery/archive/archive_pace.hpp"
#include "recovery/archive/area_archiver.hpp"
#include "recovery/archive/attachment_copy.hpp"
#include "recovery/archive/backup.hpp"
#include "recovery/archive/contacts.hpp"
#include "recovery/archive/gap_backup.hpp"
#include "recovery/archive/known_archives.hpp"
#include "recovery/archive/rule_notes.hpp"
#include "recovery/archive/run_shipper.hpp"
#include "recovery/archive/start_doubt.hpp"
#include "recovery/stores/store_url.hpp"
#include "replica/member/engine_port.hpp"
#include "replica/state/attachment_marks.hpp"
#include "replica/state/catalogue.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

constexpr std::int64_t round_poll_ms = 200;
// Between rounds while the replica closes, and its disk is slow.
constexpr std::int64_t last_round_ms = 10;
constexpr std::uint64_t early_round_bytes = 8U << 20U;
constexpr std::size_t marks_at_once = 10'000;
constexpr std::uint64_t roll_call_rounds = 6; // between two looks at which members archive
// A member that archives writes a mark at least once a minute.
constexpr std::uint64_t unarchived_ms = 3 * idle_mark_ms;
constexpr std::uint64_t near_limit_percent = 80;
constexpr std::int64_t initial_sync_ms =
    10'000; // so long a new member waits for what its peers have

// Decides when the next round is due: at its time, or earlier if the log has grown much.
class round_schedule {
public:
    [[nodiscard]] bool is_due(instant now, std::uint64_t log_bytes) const {
        return now >= next_ || log_bytes >= log_bytes_at_last_round_ + early_round_bytes;
    }
    [[nodiscard]] instant next() const { return next_; }
    void set_next(instant when) { next_ = when; }
    void on_round_ended(std::uint64_t log_bytes) { log_bytes_at_last_round_ = log_bytes; }

private:
    instant next_;
    std::uint64_t log_bytes_at_last_round_ = 0;
};

class archiver : public std::enable_shared_from_this<archiver> {
public:
    archiver(const std::shared_ptr<engine_port>& from, const archive_options& options,
             std::unique_ptr<object_store> store)
        : engine_(from), options_(options), worker_(from->archive().make_worker(from->run())),
          repository_(std::make_shared<repository>(std::move(store))),
          runs_(std::make_shared<run_shipper>(from, *worker_, repository_, options.interval_ms)),
          areas_(from->archive().areas), check_(std::make_shared<archive_check>(from)),
          merger_(std::make_shared<archive_merger>(from)), doubt_(*from), started_(from->now()) {
        repository_->write_through(parcels_);
        areas_->begin(started_, parcels_,
                      [this](const std::string& area, const found_forks& forks) {
                          check_->request_check(area, forks);
                      });
        archived_.status.place = repository_->store().place();
        gap_ = std::make_shared<gap_backup>(from, runs_, archived_.status.place);
        areas_->use(known_archive(from->files(), archived_.status.place));
    }
    ~archiver() { areas_->stop(); }
    archiver(const archiver&) = delete;
    archiver& operator=(const archiver&) = delete;

    void begin() {
        auto engine = engine_.lock();
        timer_ = engine->run().make_timer([weak = weak_from_this()] {
            if (auto self = weak.lock()) self->tick();
        });
        pace_.start(*engine, options_.interval_ms);
        publish_status();
        engine->set_archive_lister([weak = std::weak_ptr(check_)](const std::string& area) {
            if (auto check = weak.lock()) check->list_for(area);
        });
        engine->before_close([weak = weak_from_this()](std::function<void()> over) {
            if (auto self = weak.lock()) self->finish(std::move(over));
        });
        begin_round();
    }

private:
    // The replica closes: brings what is here by now to the archive, and the mark that covers it. A store
    // that fails is not waited for.
    void finish(std::function<void()> over) {
        auto engine = engine_.lock();
        over = [areas = areas_, merger = merger_, over = std::move(over)] {
            areas->end_waits();
            merger->after_overdue(over);
        };
        bool unsealed = engine->position().has_unsealed;
        bool all_there = opened_ && !round_running_ && !unsealed &&
                         archived_.status.error.empty() && last_mark_ == engine->log().end() &&
                         !areas_->waiting() && marks_until_ms_ == UINT64_MAX;
        if (all_there) copy_attachments(engine);
        if (all_there && !copies_attachments()) return over();
        on_finished_ = std::move(over);
        runs_->take_all();
        engine->mark([weak = weak_from_this()](const time_mark& last) {
            auto self = weak.lock();
            if (!self) return;
            self->last_vector_ = last.vector();
            if (self->round_running_) return;
            self->timer_->cancel(); // it would begin a second round while this one runs
            self->begin_round();
        });
    }

    // Whether this round was the last one.
    bool finished(const result<void>& outcome) {
        if (!on_finished_ || !last_vector_) return false;
        if (outcome &&
            (!archived_.upto.covers(*last_vector_) || areas_->waiting() || copies_attachments()))
            return false;
        std::exchange(on_finished_, {})();
        return true;
    }

    // A round is due after the interval, or when much is waiting: the newest runs are still in memory.
    void tick() {
        auto engine = engine_.lock();
        if (!engine || engine->closed()) return;
        if (schedule_.is_due(engine->now(), engine->log_bytes())) {
            // Another member may have begun it at the same time.
            if (!round_running_ && !repository_->settled()) opened_ = false;
            return begin_round();
        }
        timer_->set(std::min(schedule_.next(), engine->now().after_ms(round_poll_ms)));
    }

    void begin_round() {
        auto engine = engine_.lock();
        if (!engine || engine->closed()) return;
        round_running_ = true;
        // The state that has come may name another archive for this place.
        if (opened_unsure_ && !engine->position().awaits_initial_sync) opened_ = false;
        auto rules_now = [](locked_state& now) {
            return std::pair(now.conflict_rules().revision(), now.conflict_rules().version());
        };
        if (engine->with_state(rules_now) != noted_rules_) opened_ = false;
        if (!opened_) return open(*engine);
        auto asked = std::make_shared<result<std::vector<missing_runs>>>();
        auto silent = std::make_shared<std::set<std::string>>(silent_);
        bool calls_roll = ++rounds_ % roll_call_rounds == 0;
        auto list = [into = repository_, asked, silent,
                     others =
                         calls_roll ? engine->other_full_members() : std::vector<std::string>(),
                     since_ms = std::max(engine->wall_ms(), unarchived_ms) - unarchived_ms] {
            auto same = into->check_there();
            *asked = same ? requested_runs(into->store()) : fail(same.error());
            if (!*asked) return;
            for (const std::string& name : others) {
                silent->erase(name);
                if (into->newest_mark_ms(name, since_ms).value_or(1) == 0) silent->insert(name);
            }
        };
        worker_->run(list, [weak = weak_from_this(), asked, silent] {
            auto self = weak.lock();
            if (!self) return;
            if (!*asked) {
                self->opened_ = false; // an operator may replace it
                return self->end_round(fail(asked->error()));
            }
            self->silent_ = std::move(*silent);
            self->copy_again(std::move(**asked));
            self->mark_for_areas();
        });
    }

    void copy_again(std::vector<missing_runs> requests) {
        std::ranges::sort(requests);
        std::vector<missing_runs> asked; // for the first time
        std::ranges::set_difference(requests, last_requests_, std::back_inserter(asked));
        last_requests_ = std::move(requests);
        auto of_areas = std::stable_partition(asked.begin(), asked.end(),
                                              [](const missing_runs& r) { return r.area.empty(); });
        areas_->copy_again({of_areas, asked.end()});
        asked.erase(of_areas, asked.end());
        if (!asked.empty()) runs_->copy_again(std::move(asked));
    }

    // A time can be restored once the common area has a later mark, so changes of areas need one, too.
    void mark_for_areas() {
        auto engine = engine_.lock();
        if (!engine || engine->closed()) return;
        areas_->use(repository_->id());
        if (doubt_.lasts(*engine, started_)) {
            runs_->rescan_archive();
            return end_round({});
        }
        runs_->take_all_of(silent_);
        runs_->scan_before_copying(engine->other_full_members().size() > silent_.size());
        // Without areas a round makes few objects anyway.
        parcels_->gather(engine->uses_areas(), engine->wall_ms());
        if (!areas_->waiting()) return ship();
        engine->mark([weak = weak_from_this(), &run = engine->run()](const time_mark&) {
            run.post([weak] {
                if (auto self = weak.lock()) self->ship();
            });
        });
    }

    // A mark of the common area promises that the archive has all that the areas had at its time.
    void ship_areas() {
        auto engine = engine_.lock();
        if (!engine || engine->closed()) return;
        areas_->run(*engine, [this, begun_ms = engine->wall_ms()](const area_rounds::outcome& how) {
            area_error_ = how.failed;
            marks_until_ms_ = !how.complete ? 0 : areas_->waiting() ? begun_ms : UINT64_MAX;
            send_marks();
        });
    }

    void ship() {
        runs_->ship([this](const result<void>& shipped) {
            if (!shipped) return end_round(shipped);
            copied_ = runs_->covered();
            if (!parcels_->needs_flush()) { // so that the log is not kept longer than it must be
                archived_.upto = copied_;
                publish_status();
            }
            if (runs_->take_jumped()) check_->request_check("");
            if (!runs_->lacking().empty()) {
                gap_->on_gap();
            } else {
                gap_->on_no_gap();
            }
            ship_areas();
        });
    }

    void open(engine_port& engine) {
        repository_user who = user_of(engine, archived_.status.place);
        // An empty replica waits for its peers' state, which shows whether the archive is its cluster's.
        if (!first_open_at_) first_open_at_ = engine.now();
        if (who.awaits_state && engine.now() < first_open_at_->after_ms(initial_sync_ms))
            return timer_->set(engine.now().after_ms(round_poll_ms));
        opened_unsure_ = who.expected == 0 && engine.position().awaits_initial_sync;
        auto kept = engine.marks().read(log_index{}, 1);
        std::uint64_t since = kept && !kept->empty() ? kept->front().wall_ms : engine.wall_ms();
        auto outcome = std::make_shared<result<std::uint64_t>>();
        rule_note ruled_by = note_of(engine.conflict_rules().rules());
        noted_rules_ = {ruled_by.stored.revision, ruled_by.version};
        auto begin = [into = repository_, who, ruled_by = std::move(ruled_by), since, outcome] {
            auto opened = into->open(who);
            *outcome = opened ? into->newest_mark_ms(who.member, since) : fail(opened.error());
            if (!*outcome) return;
            auto noted = put_rule_note(into->whole_store(), {note_series::use::archive, who.member},
                                       ruled_by, who.now_ms, **outcome == 0);
            if (!noted) *outcome = fail(noted.error());
        };
        worker_->run(begin, [weak = weak_from_this(), outcome] {
            auto self = weak.lock();
            if (!self) return;
            if (!*outcome) return self->end_round(fail(outcome->error()));
            self->opened_ = true;
            self->last_mark_ = {};
            self->archived_.status.complete_ms = **outcome;
            self->merger_->note_last_run(**outcome);
            if (auto still = self->engine_.lock(); still && !self->opened_unsure_)
                keep_place(*still, *self->repository_);
            self->begin_round();
        });
    }

    // Archives the marks whose runs are all in the archive. A mark is never there before its runs. This
    // ends the round's parcel.
    void send_marks() {
        auto engine = engine_.lock();
        if (!engine || engine->closed()) return;
        auto batch = std::make_shared<mark_batch>();
        auto read = read_marks(*engine, batch->marks);
        if (!read) return end_round(read);
        if (batch->marks.empty() && engine->now().ms_since(last_marks_sent_at_) >= idle_mark_ms)
            engine->mark([](const time_mark&) {});
        if (batch->marks.empty() && !parcels_->needs_flush()) return confirm(*batch, {});
        batch->member = engine->options().name;
        // A restore need not wait for a member that never archives, while its changes come here.
        batch->others = engine->other_full_members();
        std::erase_if(batch->others, [&](const std::string& name) {
            return silent_.contains(name) && engine->is_linked_with(name);
        });
        auto outcome = std::make_shared<result<void>>();
        auto put = [into = repository_, parcels = parcels_, contacts = contacts_, batch, outcome,
                    noted = noted_contacts(engine->files()), now_ms = engine->wall_ms()] {
            *outcome = contacts->ship(into->store(), batch->member, noted, now_ms);
            if (*outcome && !batch->marks.empty()) *outcome = into->put_marks(*batch);
            if (*outcome) *outcome = parcels->flush(into->store());
        };
        worker_->run(put, [weak = weak_from_this(), batch, outcome, at = engine->now()] {
            if (auto self = weak.lock())
                *outcome ? self->confirm(*batch, at) : self->end_round(*outcome);
        });
    }

    void confirm(const mark_batch& sent, instant at) {
        if (!sent.marks.empty()) {
            last_marks_sent_at_ = at;
            last_mark_ = sent.marks.back().at;
            archived_.status.complete_ms = sent.marks.back().wall_ms;
        }
        archived_.upto = copied_;
        areas_->confirm();
        auto engine = engine_.lock();
        if (!engine || engine->closed()) return;
        check_->tick(*engine, silent_);
        copy_attachments(engine);
        // Of the members that archive, the first one by name merges.
        std::vector<std::string> others = engine->other_full_members();
        bool is_first = std::ranges::all_of(others, [&](const std::string& name) {
            return name > engine->options().name || silent_.contains(name);
        });
        if (is_first) merger_->tick(*engine);
        end_round({});
    }

    // Beside the rounds, with a store and a worker of their own: no change waits for a large file.
    void copy_attachments(const std::shared_ptr<engine_port>& engine) {
        auto whole = engine->take_whole_attachments();
        const std::vector<part_id> stranded = parts_to_look_for(*engine);
        std::vector<std::string> areas;
        if (std::exchange(attachments_.of_repository, repository_->id()) != repository_->id()) {
            attachments_.copy.reset();
            engine->forget_archived_attachments();
            areas = engine->areas_with_attachments();
        }
        if (!attachments_.copy) {
            auto store =
                whole.empty() && areas.empty() && stranded.empty()
                    ? nullptr
                    : engine->archive().open(options_.url, options_.store).value_or(nullptr);
            if (!store) return;
            attachments_.work = engine->archive().make_worker(engine->run());
            attachments_.copy =
                std::make_shared<attachment_copy>(engine, std::move(store), *attachments_.work);
            attachments_.copy->is_of_archive = true;
        }
        for (const std::string& area : areas) attachments_.copy->add_all_of(area);
        attachments_.copy->add(std::move(whole));
        attachments_.copy->bring_back(stranded);
        if (!attachments_.copy->is_running())
            attachments_.copy->run(
                [this](const result<void>& copied) { attachments_.outcome = copied; });
    }

    // Each look lists objects. So it becomes rarer while the same number of parts is missing.
    std::vector<part_id> parts_to_look_for(engine_port& engine) {
        constexpr std::int64_t pause_ms_min = 5'000;
        constexpr std::int64_t pause_ms_max = 600'000;
        auto& own = attachments_;
        if (engine.finishing() || engine.now() < own.next_count) return {};
        own.next_count = engine.now().after_ms(pause_ms_min);
        std::vector<part_id> out = engine.stranded_parts();
        if (std::exchange(own.stranded, out.size()) != out.size()) own.pause_ms = 0;
        if (engine.now().ms_since(own.looked_at) < own.pause_ms) return {};
        own.looked_at = engine.now();
        own.pause_ms = std::clamp(2 * own.pause_ms, pause_ms_min, pause_ms_max);
        return out;
    }

    [[nodiscard]] bool copies_attachments() const {
        return attachments_.copy && attachments_.copy->is_running() && attachments_.outcome;
    }

    // Gives the marks that were not archived yet. Passes over those that were.
    result<void> read_marks(engine_port& engine, std::vector<time_mark>& into) {
        std::uint64_t now_ms = engine.wall_ms();
        std::uint64_t& newest_ms = archived_.status.complete_ms;
        if (newest_ms > now_ms) newest_ms = 0; // of a mark that was made while the clock was ahead
        version_vector applied = engine.position().applied;
        for (std::size_t most = marks_at_once;;) {
            auto kept = engine.marks().read(last_mark_, most);
            if (!kept) return fail(kept.error());
            for (time_mark& mark : *kept) {
                if (!applied.covers(mark.vector())) continue; // of a fork's side that gave way
                if (!copied_.covers(mark.vector())) return {};
                if (mark.wall_ms > marks_until_ms_ && mark.wall_ms <= now_ms) return {};
                if (mark.wall_ms > newest_ms && mark.wall_ms <= now_ms)
                    into.push_back(std::move(mark));
            }
            if (!into.empty() || kept->size() < most) return {};
            if (kept->back().at == last_mark_) most *= 2; // nothing was written for long
            last_mark_ = kept->back().at;
        }
    }

    void end_round(result<void> outcome) {
        auto engine = engine_.lock();
        if (!engine || engine->closed()) return;
        if (auto why = std::exchange(area_error_, {}); why && outcome) outcome = fail(*why);
        if (outcome && !attachments_.outcome && !on_finished_)
            outcome = fail(attachments_.outcome.error().code,
                           "attachments: " + attachments_.outcome.error().detail);
        archive_status& status = archived_.status;
        bool was_failing = !status.error.empty();
        status.error = outcome ? "" : to_string(outcome.error());
        if (outcome) {
            status.failing_since_ms = 0;
            limit_warned_ = false;
            pace_.on_round();
        } else if (status.failing_since_ms == 0) {
            status.failing_since_ms = engine->wall_ms();
        }
        if (!outcome) runs_->rescan_archive();
        if (!outcome && !runs_->forks().empty()) {
            check_->request_check("", runs_->forks());
            check_->tick(*engine, silent_);
        }
        if (was_failing != !outcome) {
            report(*engine, outcome ? severity::info : severity::warning,
                   outcome ? "archive.works_again" : "archive.failed",
                   status.place +
                       (outcome ? ": the archive goes on"
                                : ": " + status.error +
                                      "; writers go on, and the log is kept for the archive"));
        }
        warn_of_limit(*engine);
        check_->describe(status);
        publish_status();
        schedule_.on_round_ended(engine->log_bytes());
        round_running_ = false;
        if (finished(outcome)) return;
        schedule_.set_next(
            engine->now().after_ms(on_finished_ ? last_round_ms : options_.interval_ms));
        tick();
    }

    // Beyond its limit the log is cut, whether the archive has it or not.
    void warn_of_limit(engine_port& engine) {
        std::uint64_t most = engine.options().log_bytes_max;
        if (archived_.status.error.empty() || limit_warned_ ||
            engine.log_bytes() < most / 100 * near_limit_percent)
            return;
        limit_warned_ = true;
        report(engine, severity::warning, "archive.log_limit",
               "the log has " + std::to_string(engine.log_bytes()) + " bytes of at most " +
                   std::to_string(most) + ", and the archive has failed since " +
                   time_text(archived_.status.failing_since_ms) +
                   ". Beyond the limit the oldest runs go, and a full backup closes the gap once "
                   "the archive "
                   "works again; but moments in the gap cannot be restored");
    }

    void publish_status() {
        auto engine = engine_.lock();
        if (!engine) return;
        archived_.status.late_from_ms = pace_.late_from_ms(archived_.status.complete_ms);
        engine->set_archived(archived_);
    }
    static void report(engine_port& engine, severity level, std::string what, std::string text) {
        engine.environment().events.on({level, std::move(what), std::move(text)});
    }

    std::weak_ptr<engine_port> engine_;
    archive_options options_;
    std::unique_ptr<worker> worker_;
    std::shared_ptr<repository> repository_;
    std::shared_ptr<run_shipper> runs_;
    std::shared_ptr<area_rounds> areas_;
    std::shared_ptr<archive_check> check_;
    std::shared_ptr<archive_merger> merger_;
    start_doubt doubt_;
    instant started_;
    archive_pace pace_;

    std::shared_ptr<parcel_writer> parcels_ = std::make_shared<parcel_writer>();
    std::shared_ptr<contact_shipper> contacts_ =
        std::make_shared<contact_shipper>(); // on the worker
    version_vector copied_;        // as archived_.upto, but it may still wait in `parcels_`
    std::set<std::string> silent_; // other full members that have archived nothing lately
    std::uint64_t rounds_ = 0;
    std::optional<error> area_error_;           // of this round
    std::uint64_t marks_until_ms_ = UINT64_MAX; // later marks wait for the areas
    std::unique_ptr<timer> timer_;
    round_schedule schedule_;
    std::pair<std::uint64_t, std::uint64_t> noted_rules_; // revision and version
    bool opened_ = false;
    bool opened_unsure_ = false;           // before the member had its cluster's state
    bool round_running_ = false;           // a round
    std::optional<instant> first_open_at_; // when it first tried to open the archive
    archived_part archived_;
    log_index last_mark_{}; // the log index of the newest archived mark
    instant last_marks_sent_at_;
    std::vector<missing_runs> last_requests_; // the requests that were there last
    bool limit_warned_ = false;               // of the log's limit
    std::shared_ptr<gap_backup> gap_;
    struct {
        std::uint64_t of_repository = 0;
        std::unique_ptr<worker> work;
        std::shared_ptr<attachment_copy> copy; // null until there is one
        result<void> outcome;                  // of its last run
        std::size_t stranded = 0;              // parts, when they were last counted
        instant next_count;
        instant looked_at;
        std::int64_t pause_ms = 0;
    } attachments_;
    // While the replica closes: whom to call at the end, and what the archive must have by then.
    std::function<void()> on_finished_;
    std::optional<version_vector> last_vector_;
};

// Whether the member archives there, or makes its regular backups there.
bool is_configured(engine_port& member, const std::string& place) {
    auto leads_there = [&](const std::string& url, const store_options& how) {
        auto store = url.empty() ? nullptr : member.archive().open(url, how).value_or(nullptr);
        return store && store->place() == place;
    };
    const engine_options& options = member.options();
    return leads_there(options.archive.url, options.archive.store) ||
           (options.backups.every_ms != 0 &&
            leads_there(options.backups.url, options.backups.store));
}

// Notes the archive in the common area, if none is noted for its place, or the one that it has replaced.
// Members that have always had archives of their own under one path do not overwrite each other's note.
void tell_cluster(engine_port& member, repository& used) {
    const std::string place = used.whole_place();
    if (member.position().awaits_initial_sync || !is_configured(member, place)) return;
    std::uint64_t used_before = known_archive(member.files(), place);
    member.with_state([&](locked_state& locked) {
        std::uint64_t noted = cluster_archive(locked.objects(), place);
        bool is_replaced = used_before == 0 || used_before == noted;
        // If the write is refused, as on a full disk, the next start or backup makes it.
        const bool archives = !member.options().archive.url.empty();
        if (noted == 0 || (noted != used.id() && is_replaced) ||
            (noted == used.id() && archives && !has_continuous_archive(locked.objects())))
            (void)keep_cluster_archive(locked, place, used.id(), archives);
    });
}

} // namespace

repository_user user_of(engine_port& any_area, const std::string& place) {
    engine_port& engine = *any_area.member();
    repository_user out;
    out.expected = known_archive(engine.environment().files, place);
    out.fresh_id = engine.environment().random.draw() | 1U;
    out.now_ms = engine.wall_ms();
    out.cluster = engine.options().cluster;
    out.member = engine.options().name;
    replica_identity self = engine.identity();
    out.self = self.id;
    out.awaits_state = self.awaits_state;
    out.known.insert(self.earlier.ids.begin(), self.earlier.ids.end());
    out.known.insert(self.id);
    version_vector applied = engine.position().applied;
    for (const auto& e : applied.entries()) out.known.insert(e.replica);
    for (replica_id peer : engine.peer_ids()) out.known.insert(peer);
    engine.with_state([&](locked_state& locked) {
        out.cluster_ids = list_ids(locked.objects());
        if (out.expected == 0) out.expected = cluster_archive(locked.objects(), place);
        std::array<std::string_view, 2> key{archive_key, restored_field};
        const object* notes = locked.objects().find(key, {type_kind::map});
        if (notes == nullptr) return;
        for (const auto& child : notes->as<map_store>().children())
            out.restored_from.emplace(child.key.name());
    });
    return out;
}

void keep_place(engine_port& engine, repository& used) {
    tell_cluster(*engine.member(), used);
    auto kept = keep_known_archive(engine.member()->files(), used.whole_place(), used.id());
    if (kept) return;
    engine.environment().events.on(
        {severity::warning, "archive.not_noted",
         "this node could not record that it uses the archive " + used.whole_place() +
             ", so its next start would not notice the archive's loss: " +
             to_string(kept.error())});
}

archive_environment archive_environment::real() { return {open_store, make_thread_worker}; }

result<void> archive_continuously(const std::shared_ptr<engine_port>& engine) {
    const archive_options& options = engine->options().archive;
    auto store = engine->archive().open(options.url, options.store);
    if (!store) return fail(store.error());
    auto work = std::make_shared<archiver>(engine, options, std::move(*store));
    work->begin();
    engine->keep(std::move(work));
    return {};
}

} // namespace weft
