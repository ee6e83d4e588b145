#include "recovery/archive/backup_schedule.hpp"

#include "clock/time_text.hpp"
#include "recovery/archive/backup.hpp"
#include "recovery/archive/backup_lease.hpp"
#include "recovery/archive/expiry.hpp"
#include "replica/member/engine_port.hpp"

#include <algorithm>
#include <map>

namespace weft {
namespace {

constexpr std::int64_t poll_ms_max = 60'000; // whether one is due
constexpr std::int64_t polls_an_interval = 20;
constexpr std::int64_t polls_between_members = 2; // so each one leaves time to those before it
constexpr std::int64_t a_day_ms = 86'400'000;
constexpr std::int64_t ahead_ms_max = 300'000; // of the clock that dated a backup

class regular_backups : public std::enable_shared_from_this<regular_backups> {
public:
    explicit regular_backups(const std::shared_ptr<engine_port>& from)
        : engine_(from), plan_(plan_of(from->options())), archive_(from, plan_.url, plan_.store),
          lease_(std::make_shared<backup_lease>(from, plan_.url, plan_.store)) {}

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
        std::optional<instant> appeared; // nothing if it was there at the first poll
    };
    using known_backups = std::map<std::string, known_backup>;
    using step = void (regular_backups::*)(engine_port&);

    static backup_schedule plan_of(const replica_options& options) {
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
    void wait(engine_port& engine) { later(engine, poll_ms(), &regular_backups::poll); }

    // ---- whether one is due, and who makes it

    void poll(engine_port& /*engine*/) {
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

    void decide(engine_port& engine, const result<known_backups>& there) {
        if (!there) return fail_to_begin(engine, there.error());
        remember(engine, *there);
        bool is_empty = engine.position().applied.entries().empty() && engine.held_areas().empty();
        if (is_empty || age_ms(engine, false) < plan_.every_ms) {
            failure_reported_ = false;
            due_since_.reset();
            lease_->end();
            return wait(engine);
        }
        if (lease_->is_here()) return make(engine);
        if (!due_since_) due_since_ = engine.now();
        std::int64_t before_us_ms = members_before(engine) * polls_between_members * poll_ms();
        if (engine.now().ms_since(*due_since_) < before_us_ms) return wait(engine);
        lease_->ask([weak = weak_from_this()](const result<bool>& has_lease) {
            auto self = weak.lock();
            auto still = self ? self->engine_.lock() : nullptr;
            if (!still) return;
            if (!has_lease) return self->fail_to_begin(*still, has_lease.error());
            *has_lease ? self->poll(*still) : self->wait(*still);
        });
    }

    // The first member by name begins at once. One that waits for its peers' state is the last.
    [[nodiscard]] static std::int64_t members_before(engine_port& engine) {
        auto others = engine.other_full_members();
        if (engine.identity().awaits_state || engine.awaits_data())
            return std::ssize(others) + polls_an_interval;
        return std::lower_bound(others.begin(), others.end(), engine.options().name) -
               others.begin();
    }

    void fail_to_begin(engine_port& engine, const error& why) {
        if (!std::exchange(failure_reported_, true))
            warn(engine, "backup.failed", "no backup can be made: " + to_string(why));
        wait(engine);
    }

    void make(engine_port& engine) {
        auto kind = age_ms(engine, true) >= plan_.full_every_ms ? backup_kind::full
                                                                : backup_kind::incremental;
        begin_backup(engine.shared(), plan_.url, {.kind = kind, .store = plan_.store},
                     [weak = weak_from_this()](const result<backup_status>& made) {
                         auto self = weak.lock();
                         auto still = self ? self->engine_.lock() : nullptr;
                         if (!still) return;
                         if (made) return self->tidy_up(*still);
                         // While somebody else makes one here, the turn is kept.
                         if (made.error().code != errc::locked) self->lease_->give_up();
                         self->wait(*still);
                     });
    }

    // ---- what is old

    void tidy_up(engine_port& engine) {
        lease_->end();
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

    void expire_old(engine_port& engine) {
        archive_.run<expiry_report>(
            [plan = plan_, now_ms = engine.wall_ms()](repository& archive) {
                return expire(archive.store(), plan.keep_days * std::uint64_t{a_day_ms},
                              plan.keep_full, now_ms, false);
            },
            *this, &regular_backups::expired);
    }

    void expired(engine_port& engine, const result<expiry_report>& how) {
        std::string why = how ? how->doubt : "old backups stay: " + to_string(how.error());
        if (!why.empty()) warn(engine, "backup.not_expired", why);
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
    bool failure_reported_ = false;    // since no backup was last due
};

} // namespace

void back_up_regularly(const std::shared_ptr<engine_port>& engine) {
    if (engine->options().backups.every_ms == 0) return;
    auto work = std::make_shared<regular_backups>(engine);
    work->begin();
    engine->keep(std::move(work));
}

} // namespace weft
