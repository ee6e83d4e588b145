#include "recovery/archive/backup_schedule.hpp"

#include "clock/time_text.hpp"
#include "recovery/archive/backup.hpp"
#include "recovery/archive/backup_lease.hpp"
#include "recovery/archive/expiry.hpp"
#include "recovery/archive/foreign_objects.hpp"
#include "recovery/archive/known_archives.hpp"
#include "recovery/archive/start_doubt.hpp"
#include "recovery/archive/verification_notes.hpp"
#include "replica/member/engine_port.hpp"

#include <algorithm>
#include <atomic>
#include <map>

namespace weft {
namespace {

constexpr std::int64_t poll_ms_max = 60'000; // whether one is due
constexpr std::int64_t polls_an_interval = 20;
constexpr std::int64_t polls_between_members = 2; // so each one leaves time to those before it
constexpr std::int64_t missed_ms_min = 60'000; // by so much a backup is overdue before it is late
constexpr std::int64_t first_start_ms = 2'000;
constexpr std::int64_t watch_intervals = 3; // of the archive, between two looks without a schedule
constexpr std::int64_t close_poll_ms = 50;
constexpr std::int64_t a_day_ms = 86'400'000;
constexpr std::int64_t ahead_ms_max = 300'000; // of the clock that dated a backup

struct known_backup {
    std::uint64_t made_ms = 0; // by the clock of its member; 0 if it cannot be read
    bool has_state = false;
    std::optional<instant> appeared; // nothing if it was there at the first poll
};
using known_backups = std::map<std::string, known_backup>;

result<known_backups> backups_in(object_store& store, const known_backups& known) {
    known_backups out;
    auto names = store.list(backups_prefix);
    bool nothing = !names && names.error().code == errc::not_found;
    if (nothing) return out; // the first one begins the archive
    if (!names) return fail(names.error());
    for (const stored_object& one : *names) {
        auto before = known.find(one.name);
        if (before != known.end()) {
            out.insert(*before);
            continue;
        }
        auto foreign = is_foreign(store, one.name);
        if (!foreign) return fail(foreign.error());
        auto content = *foreign ? bytes() : store.get(one.name, 0, one.size_bytes);
        if (!content && is_transient(content.error())) return fail(content.error());
        auto manifest = content ? decode_manifest(*content) : fail(content.error());
        known_backup& fresh = out[one.name];
        if (manifest) fresh = {manifest->made_ms, manifest->state.has_value(), {}};
    }
    return out;
}

// 0 if there is none whose time can be believed.
std::uint64_t newest_ms_of(const known_backups& all, std::uint64_t now_ms) {
    std::uint64_t out = 0;
    for (const auto& [name, one] : all) {
        if (one.made_ms <= now_ms + ahead_ms_max) out = std::max(out, one.made_ms);
    }
    return out;
}

// Without a schedule, a member learns from the archive of the backups that others make there.
class backup_watch : public std::enable_shared_from_this<backup_watch> {
public:
    explicit backup_watch(const std::shared_ptr<engine_port>& from)
        : archive_(from, from->options().archive.url, from->options().archive.store) {}

    void begin(engine_port& engine) {
        timer_ = engine.run().make_timer([weak = weak_from_this()] {
            if (auto self = weak.lock()) self->poll();
        });
        timer_->set(engine.now().after_ms(first_start_ms));
    }

private:
    void poll() {
        archive_.run<known_backups>(
            [known = known_](repository& archive) { return backups_in(archive.store(), known); },
            *this, &backup_watch::take);
    }

    // The archiver reports an archive that fails.
    void take(engine_port& engine, const result<known_backups>& there) {
        if (there) known_ = *there;
        const std::uint64_t newest_ms = newest_ms_of(known_, engine.wall_ms());
        if (newest_ms > engine.backups().value_or(backup_record()).newest_ms)
            keep_backups(engine, {.newest_ms = newest_ms});
        const std::int64_t interval_ms = engine.options().archive.interval_ms;
        timer_->set(engine.now().after_ms(
            std::clamp(watch_intervals * interval_ms, first_start_ms, poll_ms_max)));
    }

    archive_worker archive_;
    std::unique_ptr<timer> timer_;
    known_backups known_;
};

class regular_backups : public std::enable_shared_from_this<regular_backups> {
public:
    explicit regular_backups(const std::shared_ptr<engine_port>& from)
        : engine_(from), plan_(plan_of(from->options())), archive_(from, plan_.url, plan_.store),
          lease_(std::make_shared<backup_lease>(from, plan_.url, plan_.store)), doubt_(*from),
          started_(from->now()) {}

    void begin() {
        auto engine = engine_.lock();
        timer_ = engine->run().make_timer([weak = weak_from_this()] {
            auto self = weak.lock();
            auto still = self ? self->engine_.lock() : nullptr;
            if (still && !still->closed()) ((*self).*self->next_)(*still);
        });
        engine->set_upkeep([weak = weak_from_this()](std::shared_ptr<void> hold) {
            auto self = weak.lock();
            if (auto still = self ? self->engine_.lock() : nullptr)
                self->finish(*still, std::move(hold));
        });
        record_.newest_ms = known_backup_ms(engine->files());
        auto marks = engine->marks().read(log_index{}, 1);
        data_since_ms_ = marks && !marks->empty() ? marks->front().wall_ms : engine->wall_ms();
        publish(*engine);
        later(*engine, 0, &regular_backups::poll);
    }

private:
    struct listing {
        known_backups backups;
        verification_note verified;
    };
    using step = void (regular_backups::*)(engine_port&);

    static backup_schedule plan_of(const engine_options& options) {
        backup_schedule out = options.backups;
        if (out.url.empty()) {
            out.url = options.archive.url;
            out.store = options.archive.store;
        }
        return out;
    }

    [[nodiscard]] std::int64_t poll_ms() const {
        return std::clamp(plan_.every_ms / polls_an_interval, std::int64_t{1}, poll_ms_max);
    }

    void later(engine_port& engine, std::int64_t ms, step what) {
        next_ = what;
        timer_->set(engine.now().after_ms(ms));
    }
    // Ends each turn.
    void wait(engine_port& engine) {
        is_looking_ = is_working_ = false;
        publish(engine);
        if (!holds_.empty() && !std::exchange(looked_at_close_, true) && wants_backup(engine))
            return poll(engine);
        holds_.clear();
        later(engine, poll_ms(), &regular_backups::poll);
    }

    // The replica closes. A brief run has no other time for a backup that is due, so that gets half of the
    // wait.
    void finish(engine_port& engine, std::shared_ptr<void> hold) {
        if (engine.options().close_ms_max == 0 || (!is_working_ && !wants_backup(engine))) return;
        holds_.push_back(std::move(hold));
        lease_->hurry(engine);
        if (holds_.size() == 1) {
            const instant limit =
                engine.now().after_ms(static_cast<std::int64_t>(engine.options().close_ms_max / 2));
            close_limit_ = engine.run().make_timer([this, &engine, limit] {
                if (*store_fails_ || engine.now() >= limit) return holds_.clear();
                if (!holds_.empty())
                    close_limit_->set(std::min(limit, engine.now().after_ms(close_poll_ms)));
            });
            close_limit_->set(engine.now());
        }
        if (!is_looking_) wait(engine);
    }

    void publish(engine_port& engine) {
        const std::uint64_t now_ms = engine.wall_ms();
        if (is_empty(engine)) data_since_ms_ = now_ms;
        const std::uint64_t newest_ms = newest_ms_of(known_, now_ms);
        if (newest_ms != 0) record_.newest_ms = newest_ms; // a disk that is not mounted looks empty
        std::uint64_t since_ms = record_.newest_ms != 0 ? record_.newest_ms : data_since_ms_;
        if (newest_ms != 0) since_ms = now_ms - static_cast<std::uint64_t>(age_ms(engine, false));
        record_.late_from_ms =
            std::min(since_ms, now_ms) +
            static_cast<std::uint64_t>(plan_.every_ms + std::max(plan_.every_ms, missed_ms_min));
        std::uint64_t verified_ms = record_.verified_ms != 0 ? record_.verified_ms : now_ms;
        for (const auto& [name, one] : known_) {
            if (record_.verified_ms == 0 && one.made_ms != 0)
                verified_ms = std::min(verified_ms, one.made_ms);
        }
        record_.verification_is_late =
            plan_.verify_every_ms != 0 && static_cast<std::int64_t>(now_ms - verified_ms) >
                                              2 * std::max(plan_.verify_every_ms, plan_.every_ms);
        keep_backups(engine, record_);
    }

    // ---- whether one is due, and who makes it

    [[nodiscard]] static bool is_empty(engine_port& engine) {
        return engine.position().applied.entries().empty() && engine.held_areas().empty();
    }

    // For how long a backup has been due. A program that starts once in each interval must find it due,
    // although the last one was made a moment after its start.
    [[nodiscard]] std::int64_t overdue_ms(engine_port& engine) const {
        const std::int64_t age =
            polled_ ? age_ms(engine, false)
                    : static_cast<std::int64_t>(engine.wall_ms() -
                                                std::min(engine.wall_ms(), record_.newest_ms));
        return age - plan_.every_ms + poll_ms() / 2;
    }

    // A store that fails is not waited for.
    [[nodiscard]] bool wants_backup(engine_port& engine) const {
        return record_.error.empty() && !is_empty(engine) && overdue_ms(engine) >= 0;
    }

    void poll(engine_port& /*engine*/) {
        is_looking_ = true;
        timer_->cancel();
        archive_.run<listing>(
            [known = known_, fails = store_fails_,
             verifies = plan_.verify_every_ms != 0](repository& archive) -> result<listing> {
                archive.store().set_wait_callback([fails](const std::string&) { *fails = true; });
                auto backups = backups_in(archive.store(), known);
                archive.store().set_wait_callback({});
                *fails = false;
                if (!backups) return fail(backups.error());
                auto note = verifies && !backups->empty() ? newest_verification(archive.store())
                                                          : verification_note();
                if (!note) return fail(note.error());
                return listing{std::move(*backups), std::move(*note)};
            },
            *this, &regular_backups::decide);
    }

    // The age of the newest backup. If it appeared while this process was watching, its maker's clock is
    // ignored.
    [[nodiscard]] std::int64_t age_ms(engine_port& engine, bool with_state) const {
        auto now_ms = static_cast<std::int64_t>(engine.wall_ms());
        std::int64_t out = now_ms;
        for (const auto& [name, one] : known_) {
            if (one.made_ms == 0 || (with_state && !one.has_state)) continue;
            std::int64_t age = one.appeared ? engine.now().ms_since(*one.appeared)
                                            : now_ms - static_cast<std::int64_t>(one.made_ms);
            if (age >= -ahead_ms_max) out = std::min(out, std::max(age, std::int64_t{0}));
        }
        return out;
    }

    void remember(engine_port& engine, const known_backups& there) {
        std::erase_if(known_, [&](const auto& one) { return !there.contains(one.first); });
        for (const auto& one : there) {
            auto [at, is_new] = known_.insert(one);
            if (is_new && polled_) at->second.appeared = engine.now();
        }
        polled_ = true;
    }

    void decide(engine_port& engine, const result<listing>& there) {
        if (!there) return fail_to_begin(engine, there.error());
        remember(engine, there->backups);
        record_.verified_ms = there->verified.wall_ms;
        record_.damage = there->verified.damage;
        if (is_empty(engine) || overdue_ms(engine) < 0) {
            record_.error.clear();
            due_since_.reset();
            lease_->end();
            return wait(engine);
        }
        publish(engine);
        if (lease_->is_here()) return make(engine);
        if (!due_since_) due_since_ = engine.now();
        if (engine.finishing() || !has_turn(engine)) return wait(engine);
        lease_->ask([weak = weak_from_this()](const result<bool>& has_lease) {
            auto self = weak.lock();
            auto still = self ? self->engine_.lock() : nullptr;
            if (!still) return;
            if (!has_lease) return self->fail_to_begin(*still, has_lease.error());
            *has_lease ? self->poll(*still) : self->wait(*still);
        });
    }

    // The first member by name begins at once, and each one leaves time to those before it. One that waits
    // for its peers' state is the last.
    [[nodiscard]] bool has_turn(engine_port& engine) {
        const auto others = engine.other_full_members();
        const std::int64_t turn_ms = polls_between_members * poll_ms();
        std::int64_t waited_ms = engine.now().ms_since(due_since_.value_or(engine.now()));
        if (engine.identity().awaits_state || engine.awaits_data())
            return waited_ms >= (std::ssize(others) + polls_an_interval) * turn_ms;
        if (!holds_.empty()) return true;
        if (!known_.empty()) waited_ms = std::max(waited_ms, overdue_ms(engine));
        return !doubt_.lasts(engine, started_) &&
               waited_ms >=
                   (std::ranges::lower_bound(others, engine.options().name) - others.begin()) *
                       turn_ms;
    }

    void fail_to_begin(engine_port& engine, const error& why) {
        // Members that start together may just be beginning the repository.
        if (!is_transient(why) && holds_.empty() &&
            engine.now().ms_since(started_) < first_start_ms) {
            is_looking_ = false;
            return later(engine, first_start_ms, &regular_backups::poll);
        }
        if (std::exchange(record_.error, to_string(why)).empty())
            warn(engine, "backup.failed", "no backup can be made: " + record_.error);
        wait(engine);
    }

    void make(engine_port& engine) {
        if (engine.finishing()) return wait(engine); // the areas close
        is_working_ = true;
        auto kind = age_ms(engine, true) >= plan_.full_every_ms ? backup_kind::full
                                                                : backup_kind::incremental;
        begin_backup(engine.shared(), plan_.url, {.kind = kind, .store = plan_.store},
                     [weak = weak_from_this()](const result<backup_status>& made) {
                         auto self = weak.lock();
                         auto still = self ? self->engine_.lock() : nullptr;
                         if (!still) return;
                         if (made) return self->tidy_up(*still, *made);
                         // While somebody else makes one here, the turn is kept.
                         if (made.error().code != errc::locked) {
                             self->lease_->give_up();
                             self->record_.error = to_string(made.error());
                         }
                         self->wait(*still);
                     });
    }

    // ---- what is old

    void tidy_up(engine_port& engine, const backup_status& made) {
        lease_->end();
        known_[std::string(backups_prefix) + made.name] = {
            made.ended_ms, made.kind == to_string(backup_kind::full), engine.now()};
        record_.error.clear();
        due_since_.reset();
        publish(engine);
        if (plan_.keep_days == 0 && plan_.keep_full.value_or(0) == 0) return verify(engine);
        engine.mark([weak = weak_from_this()](const time_mark& now) {
            auto self = weak.lock();
            auto still = self ? self->engine_.lock() : nullptr;
            if (!still) return;
            if (!now.clock_doubted) return self->expire_old(*still);
            warn(*still, "backup.not_expired",
                 "old backups stay: most other members contradict this machine's clock, which "
                 "says " +
                     time_text(now.wall_ms));
            self->verify(*still);
        });
    }

    void expire_old(engine_port& engine) {
        archive_.run<expiry_report>(
            [plan = plan_, now_ms = engine.wall_ms()](repository& archive) {
                std::optional<std::uint64_t> keep_ms;
                if (plan.keep_days != 0) keep_ms = plan.keep_days * std::uint64_t{a_day_ms};
                return expire(archive.store(), keep_ms, plan.keep_full.value_or(1), now_ms, false);
            },
            *this, &regular_backups::expired);
    }

    void expired(engine_port& engine, const result<expiry_report>& how) {
        std::string why = how ? how->doubt : "old backups stay: " + to_string(how.error());
        if (!why.empty()) warn(engine, "backup.not_expired", why);
        verify(engine);
    }

    // ---- whether they can be restored

    // After damage each backup is followed by a verification, so that a repair soon shows.
    void verify(engine_port& engine) {
        const std::uint64_t now_ms = engine.wall_ms();
        const std::int64_t age = std::abs(static_cast<std::int64_t>(now_ms - record_.verified_ms));
        const bool is_due =
            !record_.damage.empty() || age >= plan_.verify_every_ms - plan_.every_ms / 2;
        if (plan_.verify_every_ms == 0 || !is_due) return wait(engine);
        archive_.run<verification_note>(
            [now_ms](repository& archive) { return verify_and_note(archive.store(), now_ms); },
            *this, &regular_backups::verified);
    }

    void verified(engine_port& engine, const result<verification_note>& how) {
        if (!how) {
            warn(engine, "backup.not_verified",
                 "the next backup tries again: " + to_string(how.error()));
            return wait(engine);
        }
        record_.verified_ms = how->wall_ms;
        record_.damage = how->damage;
        if (!how->damage.empty()) warn(engine, "backup.damaged", how->damage);
        wait(engine);
    }

    static void warn(engine_port& engine, const char* what, std::string text) {
        engine.environment().events.on({severity::warning, what, std::move(text)});
    }

    std::weak_ptr<engine_port> engine_;
    backup_schedule plan_;
    archive_worker archive_;
    std::shared_ptr<backup_lease> lease_;
    std::unique_ptr<timer> timer_;
    step next_ = nullptr; // when the timer fires
    known_backups known_;
    bool polled_ = false;
    std::optional<instant> due_since_; // since when a backup is due
    start_doubt doubt_;
    instant started_;
    backup_record record_;
    std::uint64_t data_since_ms_ =
        0;                    // the replica has had something to back up since then, at least
    bool is_looking_ = false; // from a poll to the end of its turn
    bool is_working_ = false; // from the start of a backup to the end of its turn
    std::vector<std::shared_ptr<void>> holds_; // of the close
    std::unique_ptr<timer> close_limit_;
    bool looked_at_close_ = false;
    std::shared_ptr<std::atomic<bool>> store_fails_ =
        std::make_shared<std::atomic<bool>>(); // and is tried again
};

} // namespace

void back_up_regularly(const std::shared_ptr<engine_port>& engine) {
    if (engine->options().backups.every_ms == 0) {
        const std::uint64_t newest_ms = known_backup_ms(engine->files());
        if (newest_ms != 0) engine->set_backups({.newest_ms = newest_ms});
        if (engine->options().archive.url.empty() || engine->options().is_partial()) return;
        auto watch = std::make_shared<backup_watch>(engine);
        watch->begin(*engine);
        return engine->keep(std::move(watch));
    }
    auto work = std::make_shared<regular_backups>(engine);
    work->begin();
    engine->keep(std::move(work));
}

} // namespace weft
