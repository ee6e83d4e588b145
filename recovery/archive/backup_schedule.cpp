#include "recovery/archive/backup_schedule.hpp"

#include "clock/time_text.hpp"
#include "recovery/archive/backup.hpp"
#include "recovery/archive/backup_turn.hpp"
#include "recovery/archive/expiry.hpp"
#include "recovery/archive/member_areas.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>
#include <map>

namespace weft {
namespace {

constexpr std::int64_t look_ms_max = 60'000; // whether one is due
constexpr std::int64_t looks_an_interval = 20;
constexpr std::int64_t looks_between_members = 2; // so each one leaves time to those before it
constexpr std::int64_t a_day_ms = 86'400'000;
constexpr std::int64_t ahead_ms_max = 300'000; // of the clock that dated a backup

class regular_backups : public std::enable_shared_from_this<regular_backups> {
public:
    explicit regular_backups(const std::shared_ptr<driver>& from)
        : engine_(from), plan_(plan_of(from->options())), archive_(from, plan_.url, plan_.store),
          turn_(std::make_shared<backup_turn>(from, plan_.url, plan_.store)) {}

    void begin() {
        auto engine = engine_.lock();
        timer_ = engine->run().make_timer([weak = weak_from_this()] {
            auto self = weak.lock();
            auto still = self ? self->engine_.lock() : nullptr;
            if (still && !still->closed()) ((*self).*self->next_)(*still);
        });
        wait(*engine);
    }

private:
    struct known_backup {
        std::uint64_t made_ms = 0; // by the clock of its member; 0 if it cannot be read
        bool has_state = false;
        std::optional<instant> appeared; // nothing if it was there at the first look
    };
    using known_backups = std::map<std::string, known_backup>;
    using step = void (regular_backups::*)(driver&);

    static backup_schedule plan_of(const replica_options& options) {
        backup_schedule out = options.backups;
        if (out.url.empty()) {
            out.url = options.archive.url;
            out.store = options.archive.store;
        }
        return out;
    }

    [[nodiscard]] std::int64_t look_ms() const {
        return std::clamp(plan_.every_ms / looks_an_interval, std::int64_t{1}, look_ms_max);
    }

    void later(driver& engine, std::int64_t ms, step what) {
        next_ = what;
        timer_->set(engine.now().after_ms(ms));
    }
    void wait(driver& engine) { later(engine, look_ms(), &regular_backups::look); }

    // ---- whether one is due, and who makes it

    void look(driver& /*engine*/) {
        archive_.run<known_backups>(
            [known = known_](repository& archive) { return backups_in(archive.store(), known); },
            *this, &regular_backups::decide);
    }

    static result<known_backups> backups_in(object_store& store, const known_backups& known) {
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
            auto content = store.get(one.name, 0, one.size_bytes);
            bool passing = !content && (content.error().code == errc::unreachable ||
                                        content.error().code == errc::io_failed);
            if (passing) return fail(content.error());
            auto manifest = content ? decode_manifest(*content) : fail(content.error());
            known_backup& fresh = out[one.name];
            if (manifest) fresh = {manifest->made_ms, manifest->state.has_value(), {}};
        }
        return out;
    }

    // The age of the newest backup. If it appeared while this process was watching, its maker's clock is
    // ignored.
    [[nodiscard]] std::int64_t age_ms(driver& engine, bool with_state) const {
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

    void remember(driver& engine, const known_backups& there) {
        std::erase_if(known_, [&](const auto& one) { return !there.contains(one.first); });
        for (const auto& one : there) {
            auto [at, is_new] = known_.insert(one);
            if (is_new && looked_) at->second.appeared = engine.now();
        }
        looked_ = true;
    }

    void decide(driver& engine, const result<known_backups>& there) {
        if (!there) return fail_to_begin(engine, there.error());
        remember(engine, *there);
        bool is_empty = engine.with_core([](core& c) { return c.applied().entries().empty(); }) &&
                        held_areas(engine).empty();
        if (is_empty || age_ms(engine, false) < plan_.every_ms) {
            failure_reported_ = false;
            due_since_.reset();
            turn_->end();
            return wait(engine);
        }
        if (turn_->is_here()) return make(engine);
        if (!due_since_) due_since_ = engine.now();
        std::int64_t before_us_ms = members_before(engine) * looks_between_members * look_ms();
        if (engine.now().ms_since(*due_since_) < before_us_ms) return wait(engine);
        turn_->ask([weak = weak_from_this()](const result<bool>& has_turn) {
            auto self = weak.lock();
            auto still = self ? self->engine_.lock() : nullptr;
            if (!still) return;
            if (!has_turn) return self->fail_to_begin(*still, has_turn.error());
            *has_turn ? self->look(*still) : self->wait(*still);
        });
    }

    // The first member by name begins at once. One that waits for its peers' state is the last.
    [[nodiscard]] static std::int64_t members_before(driver& engine) {
        auto others = other_full_members(engine);
        return engine.with_core([&](core& c) -> std::int64_t {
            if (c.identity().awaits_state) return std::ssize(others) + looks_an_interval;
            return std::lower_bound(others.begin(), others.end(), engine.options().name) -
                   others.begin();
        });
    }

    void fail_to_begin(driver& engine, const error& why) {
        if (!std::exchange(failure_reported_, true))
            warn(engine, "backup.failed", "no backup can be made: " + to_string(why));
        wait(engine);
    }

    void make(driver& engine) {
        auto kind = age_ms(engine, true) >= plan_.full_every_ms ? backup_kind::full
                                                                : backup_kind::incremental;
        begin_backup(engine.shared_from_this(), plan_.url, {.kind = kind, .store = plan_.store},
                     [weak = weak_from_this()](const result<backup_status>& made) {
                         auto self = weak.lock();
                         auto still = self ? self->engine_.lock() : nullptr;
                         if (!still) return;
                         if (made) return self->tidy_up(*still);
                         // While somebody else makes one here, the turn is kept.
                         if (made.error().code != errc::locked) self->turn_->give_up();
                         self->wait(*still);
                     });
    }

    // ---- what is old

    void tidy_up(driver& engine) {
        turn_->end();
        if (plan_.keep_days == 0) return wait(engine);
        engine.mark([weak = weak_from_this()](const time_mark& now) {
            auto self = weak.lock();
            auto still = self ? self->engine_.lock() : nullptr;
            if (!still) return;
            if (!now.clock_doubted) return self->expire_old(*still);
            warn(*still, "backup.not_expired",
                 "old backups stay: most other members contradict this machine's clock, which "
                 "says " +
                     time_text(now.wall_ms));
            self->wait(*still);
        });
    }

    void expire_old(driver& engine) {
        archive_.run<expiry_report>(
            [plan = plan_, now_ms = engine.wall_ms()](repository& archive) {
                return expire(archive.store(), plan.keep_days * std::uint64_t{a_day_ms},
                              plan.keep_full, now_ms, false);
            },
            *this, &regular_backups::expired);
    }

    void expired(driver& engine, const result<expiry_report>& how) {
        std::string why = how ? how->doubt : "old backups stay: " + to_string(how.error());
        if (!why.empty()) warn(engine, "backup.not_expired", why);
        wait(engine);
    }

    static void warn(driver& engine, const char* what, std::string text) {
        engine.environment().events.on({severity::warning, what, std::move(text)});
    }

    std::weak_ptr<driver> engine_;
    backup_schedule plan_;
    archive_worker archive_;
    std::shared_ptr<backup_turn> turn_;
    std::unique_ptr<timer> timer_;
    step next_ = nullptr; // when the timer fires
    known_backups known_;
    bool looked_ = false;
    std::optional<instant> due_since_; // since when a backup is due
    bool failure_reported_ = false;    // since no backup was last due
};

} // namespace

void back_up_regularly(const std::shared_ptr<driver>& engine) {
    if (engine->options().backups.every_ms == 0) return;
    auto work = std::make_shared<regular_backups>(engine);
    work->begin();
    engine->keep(std::move(work));
}

} // namespace weft
