#include "recovery/archive/area_archiver.hpp"

#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/known_archives.hpp"
#include "recovery/archive/parcel_store.hpp"
#include "recovery/archive/run_shipper.hpp"
#include "recovery/archive/start_doubt.hpp"
#include "recovery/disk/envelope.hpp"
#include "recovery/disk/numbered_file.hpp"
#include "replica/areas/area_summary.hpp"
#include "replica/member/engine_port.hpp"
#include "replica/state/vector_codec.hpp"
#include "replica/storage/small_file.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t archive_lanes = 4;
constexpr std::int64_t durable_poll_ms = 10;
constexpr int durable_polls_max = 100; // then the area waits for the next round

constexpr std::string_view archived_file = "archived.weft";
constexpr std::string_view archived_magic = "weft-ad\n";

// What a repository has of an area, as the area's directory notes it. Without the note the repository is
// asked.
struct archived_note {
    std::uint64_t repository_id = 0;
    version_vector upto; // its runs are there, and a mark
    log_index at{};      // of that mark
    std::uint64_t wall_ms = 0;
};

archived_note read_archived_note(disk& files, const std::string& url) {
    auto content = read_file(files, archived_file);
    if (!content) return {};
    auto opened = unwrap(archived_magic, *content);
    if (!opened || opened->version != 1) return {};
    byte_reader in(opened->body);
    bool same_place = in.text(opened->body.size()) == url;
    archived_note out{in.u64(), decode_vector(in), log_index{in.varint()}, in.u64()};
    return same_place && in.good() ? out : archived_note{};
}

void write_archived_note(disk& files, const std::string& url, const archived_note& what) {
    byte_writer out;
    out.text(url);
    out.u64(what.repository_id);
    encode_vector(out, what.upto);
    out.varint(static_cast<std::uint64_t>(what.at));
    out.u64(what.wall_ms);
    (void)write_whole(files, archived_file, wrap(archived_magic, 1, out.view()));
}

// Such an error stays until an operator acts, and says nothing about other areas.
bool is_lasting(errc code) {
    return code == errc::wrong_cluster || code == errc::log_damaged || code == errc::incompatible ||
           code == errc::invalid_argument;
}

} // namespace

// Copies one open area to its repository when a round asks for that.
class area_archiver : public std::enable_shared_from_this<area_archiver> {
public:
    area_archiver(const std::shared_ptr<engine_port>& from, std::size_t lane)
        : engine_(from), run_(from->run()), area_(from->area()), lane_(lane),
          url_(from->options().archive.url), archived_(read_archived_note(from->files(), url_)),
          copied_(archived_), doubt_(*from) {}
    ~area_archiver() {
        if (done_) run_.post([done = std::move(done_)] { done(false); });
    }
    area_archiver(const area_archiver&) = delete;
    area_archiver& operator=(const area_archiver&) = delete;

    [[nodiscard]] const std::string& area() const { return area_; }
    [[nodiscard]] std::size_t lane() const { return lane_; }

    // 0: the repository is not known yet.
    void use(std::uint64_t repository_id) {
        if (repository_id != 0 && archived_.repository_id != repository_id) {
            copied_ = archived_ = {repository_id, {}};
            opened_ = false;
        }
        publish_status();
    }
    void copy_again(const missing_runs& which) {
        asked_.push_back(which);
        opened_ = false; // its repository may be lost as well
    }
    [[nodiscard]] bool take_jumped() { return runs_ && runs_->take_jumped(); }
    [[nodiscard]] found_forks forks() const { return runs_ ? runs_->forks() : found_forks(); }

    [[nodiscard]] bool is_doubted(instant started) {
        bool lasts = doubt_.lasts(*engine_.lock(), started);
        if (lasts && runs_) runs_->rescan_archive();
        return lasts;
    }

    [[nodiscard]] bool waiting() {
        auto engine = engine_.lock();
        if (!engine || engine->closed()) return false;
        if (!asked_.empty()) return true;
        history_position here = engine->position();
        return here.has_unsealed || !copied_.upto.covers(here.applied);
    }

    // The area finishes. It calls `over` when the archive has all of it.
    void before_close(std::function<void()> over) {
        on_finished_ = std::move(over);
        if (!waiting() && archived_.upto == copied_.upto) end_wait();
    }
    void confirm() {
        auto engine = engine_.lock();
        if (engine && !engine->closed() && archived_.upto != copied_.upto) {
            archived_ = copied_;
            write_archived_note(engine->files(), url_, archived_);
            publish_status();
        }
        if (on_finished_ && !waiting()) end_wait();
    }
    void end_wait() {
        if (on_finished_) std::exchange(on_finished_, {})();
    }

    // Notes what this round is to copy. All areas do so at once, and share one sync.
    void mark() {
        goal_.reset();
        engine_.lock()->mark([weak = weak_from_this()](const time_mark& now) {
            if (auto self = weak.lock()) self->goal_ = now;
        });
    }

    // `done` gets false if the area has not been copied, and nothing has failed. It is called once, also if
    // the area closes.
    void copy(const backup_means& means, const std::shared_ptr<parcel_writer>& parcels,
              bool others_archive, std::function<void(const result<bool>&)> done) {
        done_ = std::move(done);
        auto engine = engine_.lock();
        if (!engine || engine->closed()) return finish(false);
        disk_waits_ = 0;
        backed_up_.reset();
        if (!repository_) {
            means_ = means;
            repository_ = std::make_shared<repository>(means.store, area_);
            runs_ = std::make_shared<run_shipper>(engine, *means_.work, repository_, 0);
            repository_->write_through(parcels);
        }
        runs_->scan_before_copying(others_archive);
        if (opened_) return ship();
        on_worker([who = user_of(*engine, repository_->whole_place())](
                      repository& into) { return into.open(who); },
                  [this] {
                      opened_ = true;
                      runs_->rescan_archive();
                      ship();
                  });
    }

private:
    void ship() {
        if (!asked_.empty()) runs_->copy_again(asked_);
        runs_->ship([this](const result<void>& shipped) {
            if (!shipped) return finish(fail(shipped.error()));
            asked_.clear();
            // A gap that is newer than the goal is left to the next round.
            if (goal_ && backed_up_ && backed_up_->covers(goal_->vector())) return send_marks();
            if (!runs_->lacking().empty()) return close_gap();
            if (goal_ && runs_->covered().covers(goal_->vector())) return send_marks();
            wait_for_disk();
        });
    }

    void wait_for_disk() {
        if (++disk_waits_ > durable_polls_max) return finish(false);
        if (!timer_) {
            timer_ = run_.make_timer([weak = weak_from_this()] {
                if (auto self = weak.lock()) self->ship();
            });
        }
        timer_->set(engine_.lock()->now().after_ms(durable_poll_ms));
    }

    // The area came here as a state, or its log was cut. Members do not take turns as for the common area: if
    // two of them close the same gap, that costs one small backup.
    void close_gap() {
        runs_->rescan_archive();
        if (std::exchange(backed_up_, version_vector())) return finish(false);
        begin_area_backup(engine_.lock(), means_, {.kind = backup_kind::full},
                          [weak = weak_from_this()](const result<made_backup>& made) {
                              auto self = weak.lock();
                              if (!self) return;
                              if (made) self->backed_up_ = made->moment.vector();
                              if (made) return self->ship();
                              if (made.error().code == errc::locked) return self->finish(false);
                              self->finish(fail(made.error()));
                          });
    }

    // Each state is marked once, with the first time at which the area had it.
    void send_marks() {
        auto engine = engine_.lock();
        auto kept = engine->marks().read(std::min(copied_.at, goal_->at), SIZE_MAX);
        if (!kept) return finish(fail(kept.error()));
        kept->push_back(*goal_); // also if it could not be written
        auto batch = std::make_shared<mark_batch>();
        batch->member = engine->options().name;
        version_vector goal = goal_->vector();
        version_vector marked = copied_.upto;
        for (time_mark& one : *kept) {
            version_vector then = one.vector();
            if (marked.covers(then) || !goal.covers(then) || one.wall_ms > goal_->wall_ms) continue;
            marked = std::move(then);
            batch->marks.push_back(std::move(one));
        }
        if (batch->marks.empty()) return finish(true);
        on_worker([batch](repository& into) { return into.put_marks(*batch); },
                  [this] {
                      copied_ = {copied_.repository_id, goal_->vector(), goal_->at, goal_->wall_ms};
                      finish(true);
                  });
    }

    void on_worker(std::function<result<void>(repository&)> job, std::function<void()> then) {
        auto outcome = std::make_shared<result<void>>();
        means_.work->run(
            [into = repository_, job = std::move(job), outcome] { *outcome = job(*into); },
            [weak = weak_from_this(), outcome, then = std::move(then)] {
                auto self = weak.lock();
                if (!self || self->engine_.expired()) return;
                if (!*outcome) return self->finish(fail(outcome->error()));
                then();
            });
    }

    void finish(const result<bool>& copied) {
        auto engine = engine_.lock();
        error_ = copied ? "" : to_string(copied.error());
        if (copied) {
            failing_since_ms_ = 0;
        } else {
            opened_ = false;
            if (failing_since_ms_ == 0 && engine) failing_since_ms_ = engine->wall_ms();
        }
        if (runs_ && !runs_->lacking().empty()) runs_->rescan_archive();
        publish_status();
        if (done_) std::exchange(done_, {})(copied ? copied : fail(in_area(area_, copied.error())));
    }

    // The area stays open, and keeps its log, until this covers what it has applied.
    void publish_status() {
        auto engine = engine_.lock();
        if (!engine || engine->closed()) return;
        archived_part now{archived_.upto, {url_, archived_.wall_ms, {}, error_, failing_since_ms_}};
        engine->set_archived(std::move(now));
    }

    std::weak_ptr<engine_port> engine_;
    loop& run_;
    std::string area_;
    std::size_t lane_;
    std::string url_;
    archived_note archived_;
    archived_note copied_; // it may still wait in the parcel_writer
    start_doubt doubt_;
    std::string error_;
    std::uint64_t failing_since_ms_ = 0;
    std::vector<missing_runs> asked_; // by a repair
    std::function<void()> on_finished_;

    // From the first change on.
    backup_means means_;
    std::shared_ptr<repository> repository_;
    std::shared_ptr<run_shipper> runs_;
    bool opened_ = false; // the repository

    // Of one round.
    std::optional<time_mark> goal_;
    std::function<void(const result<bool>&)> done_;
    std::unique_ptr<timer> timer_;
    int disk_waits_ = 0;
    std::optional<version_vector> backed_up_; // to close a gap
};

void area_rounds::add(const std::shared_ptr<engine_port>& area) {
    if (areas_.size() >= tidy_at_) {
        std::erase_if(areas_, [](const auto& one) { return one.expired(); });
        tidy_at_ = 2 * areas_.size() + 1;
    }
    auto work = std::make_shared<area_archiver>(area, added_++ % archive_lanes);
    work->use(repository_id_);
    areas_.push_back(work);
    area->before_close(
        [rounds = weak_from_this(), weak = std::weak_ptr(work)](std::function<void()> over) {
            auto self = rounds.lock();
            auto one = weak.lock();
            if (!self || !one || self->ended_) return over();
            one->before_close(std::move(over));
        });
    area->keep(std::move(work));
}

void area_rounds::use(std::uint64_t repository_id) {
    if (std::exchange(repository_id_, repository_id) == repository_id) return;
    for (const auto& weak : areas_) {
        if (auto one = weak.lock()) one->use(repository_id);
    }
}

bool area_rounds::waiting() {
    return !asked_.empty() || std::any_of(areas_.begin(), areas_.end(), [](const auto& weak) {
        auto one = weak.lock();
        return one && one->waiting();
    });
}

void area_rounds::confirm() {
    for (const auto& weak : std::vector(areas_)) { // one may close, and the member with it
        auto one = weak.lock();
        if (one && (one->take_jumped() || !one->forks().empty())) check_(one->area(), one->forks());
        if (one) one->confirm();
    }
}

void area_rounds::copy_again(const std::vector<missing_runs>& which) {
    asked_.insert(asked_.end(), which.begin(), which.end());
}

result<void> area_rounds::make_lanes(engine_port& member) {
    const archive_options& options = member.options().archive;
    while (lanes_.size() < archive_lanes) {
        auto store = member.archive().open(options.url, options.store);
        if (!store) return fail(store.error());
        std::shared_ptr<worker> work = member.archive().make_worker(member.run());
        lanes_.push_back(
            {{with_parcels(std::move(*store), damaged_parcels::skipped), work, work}, {}});
    }
    return {};
}

void area_rounds::open_asked(engine_port& member) {
    if (asked_.empty()) return;
    std::vector<std::string> held = member.held_areas();
    for (const missing_runs& gap : std::exchange(asked_, {})) {
        if (!std::binary_search(held.begin(), held.end(), gap.area)) continue;
        auto area = member.open_area(gap.area);
        if (!area) continue;
        opened_.push_back(std::move(*area));
        for (const auto& weak : areas_) {
            if (auto one = weak.lock(); one && one->area() == gap.area) one->copy_again(gap);
        }
    }
}

void area_rounds::run(engine_port& member, std::function<void(const outcome&)> done) {
    open_asked(member);
    outcome_ = {.complete = !member.has_unarchived_areas(), .failed = {}};
    std::vector<std::shared_ptr<area_archiver>> changed;
    for (const auto& weak : areas_) {
        if (auto one = weak.lock(); one && one->waiting()) changed.push_back(std::move(one));
    }
    if (std::erase_if(changed, [this](const auto& one) { return one->is_doubted(started_); }) > 0)
        outcome_.complete = false;
    if (changed.empty()) return done(outcome_);
    if (auto made = make_lanes(member); !made) return done({false, made.error()});
    for (const auto& one : changed) {
        one->mark();
        lanes_[one->lane()].waiting.push_back(one);
    }
    others_archive_ = !member.other_full_members().empty();
    done_ = std::move(done);
    busy_ = lanes_.size();
    for (std::size_t i = 0; i < archive_lanes; ++i) go_on(i);
}

void area_rounds::go_on(std::size_t in_lane) {
    if (lanes_.empty()) return;
    lane& here = lanes_[in_lane];
    while (!here.waiting.empty()) {
        auto next = here.waiting.front().lock();
        here.waiting.pop_front();
        if (!next) continue;
        return next->copy(here.means, parcels_, others_archive_,
                          [weak = weak_from_this(), in_lane](const result<bool>& how) {
                              if (auto self = weak.lock()) self->ended(in_lane, how);
                          });
    }
    if (--busy_ > 0) return;
    opened_.clear();
    std::exchange(done_, {})(outcome_);
}

void area_rounds::ended(std::size_t in_lane, const result<bool>& copied) {
    if (lanes_.empty()) return;
    if (!copied && !outcome_.failed) outcome_.failed = copied.error();
    bool store_fails = !copied && !is_lasting(copied.error().code);
    if (store_fails || (copied && !*copied)) outcome_.complete = false;
    if (store_fails && copied.error().code != errc::dot_reused) {
        lanes_[in_lane].waiting.clear();
        // The next round begins with other areas, in case the error is this area's alone.
        std::rotate(areas_.begin(), areas_.begin() + std::ssize(areas_) / 2, areas_.end());
    }
    go_on(in_lane);
}

void area_rounds::end_waits() {
    ended_ = true;
    for (const auto& weak : areas_) {
        if (auto one = weak.lock()) one->end_wait();
    }
}

void area_rounds::stop() {
    lanes_.clear();
    check_ = [](const std::string&, const found_forks&) {};
    opened_.clear();
    done_ = nullptr;
}

} // namespace weft
