#include "recovery/archive/revert.hpp"

#include "base/reserved_key.hpp"
#include "recovery/archive/area_moments.hpp"
#include "recovery/archive/attachment_return.hpp"
#include "recovery/archive/concurrent_changes.hpp"
#include "recovery/archive/delayed_steps.hpp"
#include "recovery/archive/holder_wait.hpp"
#include "recovery/archive/key_steps.hpp"
#include "recovery/archive/local_moment.hpp"
#include "recovery/archive/local_past.hpp"
#include "recovery/archive/past_values.hpp"
#include "recovery/archive/revert_deeds.hpp"
#include "recovery/archive/revert_history.hpp"
#include "recovery/archive/revert_keys.hpp"
#include "recovery/archive/revert_obstacles.hpp"
#include "recovery/archive/revert_planner.hpp"
#include "recovery/archive/revert_record.hpp"
#include "recovery/archive/revert_request.hpp"
#include "recovery/archive/running_revert.hpp"
#include "replica/api/replica.hpp"
#include "replica/history/undo_plan.hpp"
#include "replica/member/engine_port.hpp"
#include "replica/state/state_release.hpp"
#include "replica/storage/block_store.hpp"

#include <algorithm>
#include <set>

namespace weft {
namespace {

constexpr std::size_t compared_at_once = 1'000; // keys, in one task of the loop
constexpr std::size_t steps_at_once = 200;      // in one change
constexpr std::uint64_t operations_at_once = 2'000;
constexpr std::size_t step_bytes_at_once = 64U << 10U;
constexpr std::int64_t pause_ms = 1;          // between two changes
constexpr std::int64_t log_room_wait_ms = 10; // before looking for room in the log again

class revert_job : public std::enable_shared_from_this<revert_job> {
public:
    revert_job(const std::shared_ptr<engine_port>& from, revert_request request,
               std::function<void(result<revert_report>)> done)
        : engine_(from), request_(std::move(request)),
          worker_(from->archive().make_worker(from->run())), done_(std::move(done)),
          started_at_(from->now()), is_alone_(from.get(), request_.dry_run) {}

    void begin() {
        auto engine = engine_.lock();
        set_up(*engine);
        if (!request_.change.empty()) {
            request_.to = {.at = {}, .before = request_.change};
            request_.all = request_.keys.empty() && request_.prefixes.empty();
        }
        if (engine->options().is_device())
            return finish(
                fail(errc::forbidden, "a device cannot revert: run the same command at a member"));
        if (engine->area_awaits_state())
            return finish(fail(errc::not_here_yet,
                               "the state of area '" + engine->area() + "' is not here yet"));
        if (auto claimed = claim(*engine); !claimed) return finish(fail(claimed.error()));
        // The log has concurrent changes that an archive may lack.
        if (!request_.archive.empty() && request_.change.empty())
            return build_from_archive({errc::not_found, ""});
        search_ = std::make_shared<local_moment>(engine, request_.to, filter());
        search_->find([this](result<moment> there) {
            if (there) report_.late_devices = search_->misdated().above(there->upto).size();
            if (there) return build_locally(std::move(*there));
            if (there.error().code != errc::not_found) return finish(fail(there.error()));
            build_from_archive(there.error());
        });
    }

    // After an interruption.
    void go_on(const revert_record& record) {
        auto engine = engine_.lock();
        set_up(*engine);
        record_ = record;
        request_.keys = record.keys;
        request_.prefixes = record.prefixes;
        request_.all = record.all;
        request_.skip = record.skips;
        resumes_ = true;
        build_locally(moment{record.to, {}});
    }

private:
    // Records that this revert begins, so that no other one does. Keeps the present state, to tell later
    // writes apart: those stay.
    result<void> claim(engine_port& engine) {
        const std::string& self = engine.options().name;
        auto before = engine.with_state(
            [](locked_state& locked) { return read_revert_record(locked.objects()); });
        const std::string lost =
            before && engine.member()->is_unlisted(before->member) ? before->member : "";
        return engine.with_state([&](locked_state& locked) -> result<void> {
            begun_ = locked.objects();
            record_.begun = locked.seen();
            record_.deleted = request_.deleted;
            record_.skips = request_.skip;
            if (auto named = check_named_changes(request_, locked); !named) return named;
            if (auto since = parse_vector(request_.since); since && *since != locked.seen())
                record_.since = std::move(*since);
            if (request_.dry_run) return {};
            if (!is_alone_) return fail(errc::locked, "another revert is under way here");
            if (auto free = check_no_other_revert(locked, lost); !free) return free;
            record_.member = self;
            record_.keys = request_.keys;
            record_.prefixes = request_.prefixes;
            record_.all = request_.all;
            return change(locked, [&] { return write_revert_record(locked, record_); });
        });
    }

    // Remembers the change, to wait for it at the end.
    result<void> change(locked_state& locked, const std::function<result<void>()>& write) {
        auto made = locked.change(write);
        if (!made) return fail(made.error());
        last_change_ = *made;
        return {};
    }

    // ---- the past

    using take_objects = void (revert_job::*)(keyspace);

    void build_locally(moment when) {
        to_ = std::move(when);
        if (!to_.change || request_.change.empty()) return build(to_.upto, &revert_job::take_then);
        concurrent_ = std::make_unique<concurrent_changes>(to_);
        read_log(&revert_job::note_concurrent, &revert_job::build_without_change);
    }
    void note_concurrent(const std::string& /*member*/, replica_id origin,
                         const change_view& change) {
        if (record_.begun.covers({origin, change.first})) concurrent_->note(origin, change);
    }
    void build_without_change() {
        to_.upto = concurrent_->upto().value_or(to_.upto);
        note_unread(concurrent_->unread(record_.begun));
        take_change(*to_.change);
        build(to_.upto, &revert_job::take_then);
    }
    void note_unread(const std::vector<replica_id>& origins) {
        std::set<std::string> names;
        for (const replica_id one : origins) names.insert(engine_.lock()->member_of(one));
        report_.unread_writers.assign(names.begin(), names.end());
    }
    // What comes behind the change stays, and only its keys are looked at.
    void take_change(const named_change& undone) {
        if (request_.change.empty()) return;
        record_.since = undone.after;
        record_.since.join(to_.upto);
        // A concurrent deletion leaves the key in neither state.
        if (record_.since != undone.after && std::ranges::any_of(undone.keys, filter()))
            obstacles_.note_wanted_key();
        record_.undone = undone.last;
        report_.other_areas = undone.parts - 1;
    }

    // Gives the wanted objects as they were at that vector.
    void build(const version_vector& upto, take_objects take) {
        auto found = [this, upto, take](result<std::shared_ptr<past>> built) {
            if (!built && built.error().code == errc::not_found)
                return build_from_archive(built.error(), moment{upto, {}}, take);
            if (!built) return finish(fail(built.error()));
            (this->*take)((*built)->take_image().objects);
        };
        past_ = std::make_shared<local_past>(engine_.lock(), *worker_, upto, to_.marks.empty(),
                                             with_rules(), prefixes_to_read(request_, to_.change));
        past_->build(found);
    }

    result<std::shared_ptr<object_store>> open_archive(engine_port& engine,
                                                       const std::string& why) const {
        const archive_options& own = engine.options().archive;
        if (!request_.archive.empty())
            return engine.archive().open(request_.archive, request_.store);
        if (!own.url.empty()) return engine.archive().open(own.url, own.store);
        return fail(errc::not_found,
                    why + "; if an archive reaches back further, give it with --archive URL");
    }

    // A moment that is not known yet is looked for there.
    void build_from_archive(const error& why_not_here, const moment& known = {},
                            take_objects take = &revert_job::take_then) {
        auto engine = engine_.lock();
        auto store = open_archive(*engine, why_not_here.detail);
        if (!store) return finish(fail(store.error()));
        auto found = std::make_shared<result<archived_past>>();
        auto build = [from = *store, found, to = request_.to, known, now = engine->wall_ms(),
                      wanted = with_rules(), area = engine->area(), here = record_.begun,
                      is_undone = !request_.change.empty(), pages = paging_of(engine->options())] {
            *found = read_past(*from, area, to, known, now, wanted, pages);
            if (*found && is_undone && (*found)->when.change)
                *found =
                    add_concurrent_changes(*from, area, std::move(**found), here, wanted, pages);
        };
        bool finds = known.upto.empty();
        worker_->run(build, [weak = weak_from_this(), found, finds, take, why_not_here] {
            auto self = weak.lock();
            if (!self || !self->done_) return;
            if (!*found) {
                error why = found->error();
                if (why.code == errc::not_found && !why_not_here.detail.empty())
                    why.detail = why_not_here.detail + ". Also, " + why.detail;
                return self->finish(fail(std::move(why)));
            }
            if (finds) self->to_ = std::move((*found)->when);
            if (finds) self->note_unread((*found)->unread);
            if (finds && self->to_.change) self->take_change(*self->to_.change);
            ((*self).*take)(std::move((*found)->objects));
        });
    }

    [[nodiscard]] key_filter filter() const { return keys_to_revert(request_, to_.change); }
    [[nodiscard]] key_filter with_rules() const {
        return
            [is = filter()](auto key) { return key == rules_key || key == copies_key || is(key); };
    }

    // ---- what differs

    void take_then(keyspace objects) {
        then_ = std::move(objects);
        then_copies_ = copy_index(then_);
        if (!resumes_ && record_.since.empty()) return read_earlier_reverts();
        // The state in which it began says what was written since.
        build(record_.begun_at(), &revert_job::take_begun);
    }
    void take_begun(keyspace objects) {
        begun_ = std::move(objects);
        read_earlier_reverts();
    }

    // What an earlier revert brought back must not count twice. The log says what that was, and the archive
    // for the changes that the log lacks.
    void read_earlier_reverts() {
        earlier_.rivals = {filter(), record_};
        if (!record_.deleted && !undoes()) return compare();
        auto engine = engine_.lock();
        version_vector floor = engine->log().floor();
        floor.join(engine->position().floor);
        earlier_.noted = to_.upto;
        auto store =
            earlier_.noted.covers(floor) ? nullptr : open_archive(*engine, "").value_or(nullptr);
        auto found = std::make_shared<earlier_reverts>(earlier_);
        auto then = [weak = weak_from_this(), found, floor] {
            auto self = weak.lock();
            if (!self || !self->done_) return;
            self->earlier_ = std::move(*found);
            self->earlier_.is_complete = self->earlier_.noted.covers(floor);
            self->read_log(&revert_job::note_history, &revert_job::compare);
        };
        if (!store) return then();
        auto read = [store, found, floor, area = engine->area(), record = record_] {
            auto note = [&](replica_id origin, const change_view& change) {
                if (record.begun.covers({origin, change.first}))
                    found->history.note(change, record.undone);
                found->rivals.note(origin, change);
            };
            auto reached = read_changes(*store, area, found->noted, floor, note);
            if (reached) found->noted = std::move(*reached);
        };
        worker_->run(read, then);
    }
    void note_history(const std::string& /*member*/, replica_id origin, const change_view& change) {
        // What this revert wrote before it was interrupted is not of an earlier one.
        dot first{origin, change.first};
        if (record_.begun.covers(first) && !earlier_.noted.covers(first))
            earlier_.history.note(change, record_.undone);
    }
    [[nodiscard]] bool undoes() const { return record_.undone.counter != 0; }

    // Two states that stay as they are, so without the lock.
    void compare() {
        auto engine = engine_.lock();
        rules_ = engine->conflict_rules();
        wanted_ = filter();
        past_values_ = reader_of_past(*engine, to_, then_);
        attachments_ = std::make_shared<attachment_return>(engine, *worker_, report_);
        compare_some("");
    }

    // All keys of both from `first` on, in their order, some of them in each task of the loop.
    void compare_some(const std::string& first) {
        auto engine = engine_.lock();
        if (!engine || engine->closed()) return;
        std::vector<std::string> keys;
        std::ranges::set_union(then_.keys_from(first, compared_at_once),
                               begun_.keys_from(first, compared_at_once), std::back_inserter(keys));
        keys.resize(std::min(keys.size(), compared_at_once));
        undo_plan out;
        for (const std::string& key : keys) {
            if (wanted_(key)) compare_key(key, out);
        }
        obstacles_.note_impossible(out.impossible);
        if (keys.size() < compared_at_once) return compared();
        soon([this, next = keys.back() + '\0'] { compare_some(next); }); // the next possible key
    }

    void compare_key(const std::string& key, undo_plan& out) {
        const read_scope then_pins(then_);
        const read_scope begun_pins(begun_);
        obstacles_.note_wanted_key();
        out.steps.clear();
        out.cancels_increments = false;
        planner().preview(key, *engine_.lock(), out);
        if (!out.steps.empty()) note_key(key);
        bool has_expired = !out.steps.empty() && undoes() && is_there(then_, key) &&
                           begun_.moment_of(key) <= started_ms_ &&
                           then_.moment_of(key) > started_ms_;
        if (has_expired) obstacles_.note_expired(key);
        if (std::ranges::any_of(out.steps, &back_step::adds_up)) note_counted(key);
        if (out.cancels_increments) counted_.insert(key);
        report_.operations += out.steps.size();
        if (request_.dry_run) return;
        if (!out.steps.empty()) {
            attachments_->want(then_, key);
        } else if (!request_.archive.empty() && !is_reserved(key)) {
            attachments_->want(begun_, key); // a revert without it may have brought only references
        }
    }

    void note_key(const std::string& key) {
        using way = reverted_key::way;
        keys_.insert(keys_.end(), key);
        way what = !is_there(then_, key)    ? way::goes
                   : !is_there(begun_, key) ? way::returns
                                            : way::changes;
        if (what == way::returns && then_.moment_of(key) <= started_ms_) what = way::expired;
        auto outlives = [&](locked_state& now) {
            return has_writes_beyond(now.objects(), begun_, key);
        };
        if (what == way::goes && undoes() && engine_.lock()->with_state(outlives))
            what = way::changes;
        report_.expired += what == way::expired ? 1 : 0;
        report_.returning += what == way::returns ? 1 : 0;
        report_.going += what == way::goes ? 1 : 0;
        if (request_.dry_run && report_.list.size() < limits::reverted_keys_listed_max)
            report_.list.push_back({.key = key, .what = what});
    }
    void note_counted(const std::string& key) {
        counted_.insert(counted_.end(), key);
        if (!earlier_.is_complete && (undoes() || is_there(begun_, key)))
            obstacles_.note_doubted(key);
    }

    bool is_removed(const std::string& key) { // and not only hidden
        return engine_.lock()->with_state(
            [&](locked_state& locked) { return stored_objects_at(locked.objects(), key).empty(); });
    }

    void compared() {
        report_.keys = keys_.size();
        if (!keys_.empty() && !undoes())
            report_.unseen_operations = to_.upto.operations_beyond(record_.begun);
        auto possible =
            obstacles_.check(request_, [this](const std::string& key) { return is_removed(key); });
        if (!possible) return finish(fail(possible.error()));

        if (request_.dry_run) return find_writers();
        if (keys_.empty() || counted_.empty() || resumes_ || request_.force) return begin_writing();
        read_log(&revert_job::note_rival, &revert_job::wait_for_others);
    }

    // ---- steps that add up: nobody else may make them, too

    void note_rival(const std::string& /*member*/, replica_id origin, const change_view& change) {
        earlier_.rivals.note(origin, change);
    }
    void wait_for_others() {
        auto then = [weak = weak_from_this()](const result<void>& heard) {
            const auto self = weak.lock();
            if (!self || !self->done_) return;
            if (!heard) return self->finish(fail(heard.error()));
            self->read_log(&revert_job::note_rival, &revert_job::check_rivals);
        };
        wait_for_holders(engine_.lock(), earlier_.rivals.writers_of(counted_),
                         last_change_.value().first, then);
    }
    void check_rivals() {
        auto alone = engine_.lock()->with_state([&](locked_state& locked) {
            return check_only_revert(locked, record_, rules_.rules());
        });
        if (alone)
            alone = earlier_.rivals.check(counted_, [this](const std::string& key, undo_plan& out) {
                const read_scope then_pins(then_);
                const read_scope begun_pins(begun_);
                planner().plan(key, begun_, out);
            });
        alone ? begin_writing() : finish(fail(alone.error()));
    }

    void begin_writing() {
        report_.operations = 0;
        next_ = resumes_ ? keys_.upper_bound(record_.done) : keys_.begin();
        auto engine = engine_.lock();
        attachments_->run(
            !request_.archive.empty(),
            [&] {
                return open_archive(
                    *engine,
                    "it was collected, and comes back by itself only if another member archives");
            },
            [this] { keys_.empty() ? clean_up() : write_some(); });
    }

    revert_planner planner() const {
        return {then_,  then_copies_, begun_,      record_.begun_at(), earlier_.history,
                rules_, past_values_, started_ms_, undoes(),           record_.deleted};
    }

    // ---- who changed it since

    void find_writers() {
        report_.to = to_string(to_.upto);
        report_.since = to_string(record_.begun_at());
        read_log(&revert_job::note_deeds, &revert_job::finish_plan);
    }
    void finish_plan() {
        report_.deeds = deeds_.take();
        finish(std::move(report_));
    }

    // Gives each change behind the moment, as far as the log has it, to `take`, and then goes on with `then`.
    using take_change_of = void (revert_job::*)(const std::string& member, replica_id,
                                                const change_view&);
    using next_step = void (revert_job::*)();
    void read_log(take_change_of take, next_step then) {
        read_some(engine_.lock()->log().seek(to_.upto), take, then);
    }
    void read_some(log_index at, take_change_of take, next_step then) {
        auto engine = engine_.lock();
        if (!engine || engine->closed()) return;
        if (at >= engine->log().end()) return (this->*then)();
        const auto reached =
            read_logged_changes(*engine, at, to_.upto, arrivals_, std::bind_front(take, this));
        if (!reached) return finish(fail(reached.error()));
        soon([this, at = *reached, take, then] { read_some(at, take, then); });
    }

    void note_deeds(const std::string& member, replica_id origin, const change_view& change) {
        deeds_.note(member, origin, change,
                    [this](std::string_view key) { return keys_.find(key) != keys_.end(); });
        note_writer(report_.list, member, origin, change);
    }

    // ---- the way back

    // Some keys in one change, with the note how far it has come: so an interruption repeats nothing.
    void write_some() {
        auto engine = engine_.lock();
        if (!engine || engine->closed()) return;
        if (!engine->wait_for_room()) return later(log_room_wait_ms, [this] { write_some(); });
        const revert_progress before{record_.to, steps_.is_done() ? record_.done : completed_,
                                     keys_begun_, report_.kept};
        has_left_out_ = false;
        auto written = engine->with_state([&](locked_state& locked) {
            return change(locked, [&] { return write_change(locked); });
        });
        if (has_left_out_) {
            go_back_to(before);
        } else if (!written) {
            return finish(fail(written.error()));
        }
        if (next_ != keys_.end() || !steps_.is_done())
            return later(pause_ms, [this] { write_some(); }); // callers come between
        clean_up();
    }

    // A change with a step that failed was rolled back. Its keys are done again, as after an interruption.
    void go_back_to(const revert_progress& before) {
        record_.to = before.to;
        record_.done = completed_ = before.completed;
        keys_begun_ = before.keys_begun;
        report_.kept = before.kept;
        next_ = keys_.upper_bound(completed_);
        steps_ = {};
    }

    result<void> write_change(locked_state& locked) {
        if (auto may = check_may_go_on(locked, record_, rules_.rules()); !may) {
            return fail(may.error().code, may.error().detail + "; of " +
                                              std::to_string(report_.keys) + " keys " +
                                              std::to_string(keys_begun_) + " were reverted");
        }
        if (record_.to.empty()) {
            record_.to = to_.upto;
            auto written = write_revert_record(locked, record_);
            if (written && !counted_.empty())
                written = write_counting_revert(locked, *counted_.begin());
            if (written && !record_.deleted) written = write_revert_window(locked, record_);
            if (!written) return written;
        }
        std::size_t written = 0;
        std::size_t bytes = 0;
        std::optional<back_step> last;
        // A step that removes a map takes an operation for each counter and text in it.
        while (written < steps_at_once && bytes < step_bytes_at_once &&
               locked.change_operations() < operations_at_once && !locked.is_full()) {
            if (steps_.is_done()) {
                steps_ = {};
                completed_ = record_.done;
                if (next_ == keys_.end()) break;
                record_.done = *next_++;
                ++keys_begun_;
                const read_scope then_pins(then_);
                const read_scope begun_pins(begun_);
                undo_plan plan;
                planner().plan(record_.done, locked.objects(), plan);
                obstacles_.drop_left_out(plan);
                report_.kept += plan.kept;
                steps_ = key_steps(std::move(plan));
                continue;
            }
            std::span<const back_step> some = steps_.take();
            for (const back_step& step : some) {
                const std::vector<std::string_view> path = path_views(step.path);
                auto done = locked.apply(step.at(path, locked.objects(), locked.self()));
                if (done = unless_skipped(step, done); !done) return done;
                ++written;
                bytes += step.argument.content_bytes();
            }
            if (request_.skip) last = some.back();
        }
        if (steps_.is_done()) completed_ = next_ == keys_.end() ? behind_all_keys : record_.done;
        // A key that is begun is done again after an interruption, and none before it.
        auto noted_progress =
            completed_.empty() ? result<void>{} : write_revert_progress(locked, completed_);
        if (last && !has_left_out_)
            noted_progress = unless_skipped(*last, noted_progress); // it left no room
        if (has_left_out_) return fail(errc::aborted, "a step is left out");
        report_.operations += written;
        return noted_progress;
    }

    result<void> unless_skipped(const back_step& step, result<void> done) {
        if (done || !revert_obstacles::is_of_one_object(done.error())) return done;
        if (!request_.skip)
            return fail(done.error().code, done.error().detail + "; --skip leaves that object out");
        obstacles_.leave_out(step, done.error());
        has_left_out_ = true;
        return {};
    }

    void clean_up() {
        auto engine = engine_.lock();
        if (auto ended = forget(*engine); !ended) return finish(fail(ended.error()));
        if (!last_change_) return finish(std::move(report_));
        engine->when_durable(*last_change_, [weak = weak_from_this()](const result<void>& durable) {
            auto self = weak.lock();
            if (!self) return;
            self->finish(durable ? result<revert_report>(std::move(self->report_))
                                 : fail(durable.error()));
        });
    }

    // Lets others begin.
    result<void> forget(engine_port& engine) {
        if (record_.member.empty()) return {};
        return engine.with_state([&](locked_state& locked) -> result<void> {
            auto noted = read_revert_record(locked.objects());
            bool is_ours =
                noted && noted->member == record_.member && noted->begun == record_.begun;
            record_.member.clear();
            if (!is_ours) return {};
            return change(locked, [&] { return remove_revert_record(locked); });
        });
    }

    // ---- how it goes on

    void finish(result<revert_report> outcome) {
        auto engine = engine_.lock();
        if (!engine || !done_) return;
        if (!outcome) (void)forget(*engine);
        if (is_alone_) engine->set_opens_at_start(false);
        if (outcome) {
            obstacles_.name_skipped(*outcome);
            outcome->took_ms = engine->now().ms_since(started_at_);
            const time_mark* mark = to_.widest();
            outcome->moment_ms = mark == nullptr ? 0 : mark->wall_ms;
        }
        release_later(engine->run(), std::move(then_));
        release_later(engine->run(), std::move(begun_));
        engine->let_go(this);
        std::exchange(done_, {})(std::move(outcome));
    }

    void set_up(engine_port& engine) {
        started_ms_ = static_cast<std::int64_t>(engine.wall_ms());
        if (!engine.is_common()) stays_open_ = engine.open_area(engine.area()).value_or(nullptr);
        if (is_alone_) engine.set_opens_at_start(true);
        delayed_.start(engine.run(), weak_from_this());
    }
    void later(std::int64_t ms, std::function<void()> what) {
        delayed_.add(engine_.lock()->now().after_ms(ms), std::move(what));
    }
    void soon(std::function<void()> what) { // links and callers come first
        engine_.lock()->run().post([weak = weak_from_this(), what = std::move(what)] {
            if (weak.lock()) what();
        });
    }

    std::weak_ptr<engine_port> engine_;
    std::shared_ptr<replica> stays_open_; // the area
    revert_request request_;
    std::unique_ptr<concurrent_changes> concurrent_;
    std::unique_ptr<worker> worker_;
    std::function<void(result<revert_report>)> done_;
    instant started_at_;
    delayed_steps delayed_;
    revert_report report_;

    running_revert is_alone_; // of this replica
    moment to_;
    std::shared_ptr<local_moment> search_;
    std::shared_ptr<local_past> past_;
    std::shared_ptr<attachment_return> attachments_;
    std::int64_t started_ms_ = 0; // of this process's part of the revert
    keyspace then_;
    copy_index then_copies_;
    keyspace begun_;                          // at record_.begun
    std::set<std::string, std::less<>> keys_; // that looked otherwise
    std::set<std::string, std::less<>>::iterator next_;
    deed_list deeds_; // that led to it
    arrival_times arrivals_;
    earlier_reverts earlier_;
    std::set<std::string, std::less<>> counted_; // the keys whose steps add up
    revert_obstacles obstacles_;

    key_filter wanted_;
    past_reader past_values_;
    conflict_index rules_; // with what a reader sees

    bool resumes_ = false;
    revert_record record_;         // `member` is empty before the first change
    key_steps steps_;              // of the key that was planned last
    std::uint64_t keys_begun_ = 0; // keys that are done, or begun
    std::string completed_;        // the last key of which nothing is left
    bool has_left_out_ = false;    // a step of the open change
    std::optional<written_change> last_change_;
};

void begin_revert(const std::shared_ptr<engine_port>& engine, const revert_request& request,
                  std::function<void(result<revert_report>)> done) {
    auto job = std::make_shared<revert_job>(engine, request, std::move(done));
    engine->keep(job);
    job->begin();
}

} // namespace

void revert(replica& node, const revert_request& request,
            std::function<void(result<revert_report>)> done) {
    engine_port& engine = engine_port::of(node);
    if (engine.closed()) return done(fail(engine.why_closed()));
    if (auto good = check_request(request); !good) return done(fail(good.error()));
    done = engine.outward(std::move(done));
    engine.run().post([engine = engine.shared(), request, done = std::move(done)] {
        if (engine->closed()) return done(fail(engine->why_closed()));
        begin_revert(engine, request, done);
    });
}

result<revert_report> revert(replica& node, const revert_request& request) {
    return engine_port::of(node).wait_for<revert_report>(
        [&](auto answer) { revert(node, request, std::move(answer)); });
}

void resume_revert(const std::shared_ptr<engine_port>& engine) {
    auto record = engine->with_state(
        [](locked_state& locked) { return read_revert_record(locked.objects()); });
    if (!record || record->member != engine->options().name) return;
    if (record->to.empty()) { // nothing was written; the next one may begin
        (void)engine->with_state(
            [&](locked_state& locked) { return forget_revert_record(locked); });
        return;
    }
    auto report_outcome = [events =
                               &engine->environment().events](const result<revert_report>& done) {
        events->on(
            {done ? severity::info : severity::warning, done ? "revert.done" : "revert.failed",
             done ? "the revert that was interrupted has ended: " + std::to_string(done->keys) +
                        " keys"
                  : "the revert that was interrupted does not go on: " + to_string(done.error())});
    };
    auto job = std::make_shared<revert_job>(engine, revert_request{}, report_outcome);
    engine->keep(job);
    if (engine->is_common()) return job->go_on(*record);
    engine->set_opens_at_start(true);
    engine->run().post([weak = std::weak_ptr(job), record] { // the area is still being opened
        if (auto still = weak.lock()) still->go_on(*record);
    });
}

} // namespace weft
