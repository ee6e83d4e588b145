#include "health/health.hpp"

#include "base/system/paths.hpp"
#include "election/hard_state.hpp"
#include "health/recovery_point.hpp"
#include "replica/member/engine_port.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <mutex>
#include <optional>
#include <utility>

namespace weft {
namespace {

constexpr std::int64_t health_poll_ms = 1'000;
constexpr std::chrono::milliseconds
    status_patience(200);                // how long callers wait for a fresh status
constexpr std::int64_t stuck_ms = 5'000; // then a loop that runs no task counts as stuck

} // namespace

// What the loop notes for other threads.
struct health::notes {
    std::atomic<std::int64_t> polled_ns = 0;
    std::atomic<bool> asked = false; // the loop is to poll again, and has not yet
    std::mutex lock;
    std::condition_variable fresh;
    replica_status last;
    instant noted; // when `last` was read
    std::string draining;
    std::uint64_t rpo_ms = 0;
    const own_checks* checks = nullptr; // until the health object goes
};

// Runs on the loop, and notes that the loop runs and what the status is. The replica owns it until it
// closes.
struct health::watch : std::enable_shared_from_this<watch> {
    watch(engine_port& on, replica& who, std::shared_ptr<notes> to)
        : engine(on), of(who), into(std::move(to)) {}

    void begin() {
        alarm = engine.run().make_timer([weak = weak_from_this()] {
            if (auto self = weak.lock()) self->poll();
        });
        poll();
    }
    void poll() {
        instant began = engine.now();
        into->polled_ns = began.ns;
        into->asked = false;
        auto status = of.status();
        if (!status) return; // it closes
        const std::uint64_t rpo_ms = measure_rpo();
        {
            std::lock_guard hold(into->lock);
            into->rpo_ms = rpo_ms;
            into->last = std::move(*status);
            into->noted = began;
        }
        into->fresh.notify_all();
        alarm->set(engine.now().after_ms(health_poll_ms));
        judge_fitness();
    }

    // Probes poll at their own pace, so the areas are looked at only once in each period.
    std::uint64_t measure_rpo() {
        const recovery_targets targets = engine.targets();
        if (targets.rpo_s == 0 || !engine.is_common()) return 0;
        if (!exposed) exposed = std::make_shared<recovery_point>(engine, targets.archive_region);
        if (engine.now() >= next_rpo) {
            next_rpo = engine.now().after_ms(health_poll_ms / 2);
            exposed->refresh();
        }
        return exposed->age_ms();
    }

    // A cause that all members share must not move the role, but each member finds it at its own time. So
    // a verdict changes only once every member has had the time to repeat its checks. Until then this member
    // is doubtful: it neither gives the role up, nor is it given the role.
    void judge_fitness() {
        if (!engine.is_common()) return;
        std::unique_lock hold(into->lock);
        if (into->checks == nullptr) return;
        health_facts now;
        if (of.primary().enabled) now.status = into->last;
        std::vector<health_finding> all = findings_of(now);
        for (health_finding& one : into->checks->findings()) all.push_back(std::move(one));
        const auto period = into->checks->longest_period();
        const std::string draining = into->draining;
        hold.unlock();
        const auto failed = std::ranges::find_if(all, &health_finding::makes_unready);
        std::string why;
        if (now.status.areas.stopped > 0) why = "one of its areas has stopped";
        if (failed != all.end()) why = "the check '" + failed->name + "' fails";
        if (std::exchange(was_ready, why.empty()) != why.empty()) changed_at = engine.now();
        if (!draining.empty()) return engine.note_fitness(fitness::unfit, draining);
        const bool is_settled = period && (!changed_at || engine.now().ms_since(*changed_at) >=
                                                              period->count() + 2 * health_poll_ms);
        if (!is_settled) return engine.note_fitness(fitness::doubtful, {});
        engine.note_fitness(why.empty() ? fitness::fit : fitness::unfit, why);
    }

    engine_port& engine;
    replica& of;
    std::shared_ptr<notes> into;
    std::unique_ptr<timer> alarm;
    std::shared_ptr<recovery_point> exposed;
    instant next_rpo;
    bool was_ready = true;
    std::optional<instant> changed_at;
};

health::health(replica& of) : of_(of), notes_(std::make_shared<notes>()) {
    notes_->polled_ns = engine_port::of(of).now().ns;
    notes_->checks = &own_;
    auto fresh = std::make_shared<watch>(engine_port::of(of), of, notes_);
    watch_ = fresh;
    engine_port::of(of).run().post(
        [fresh, engine = std::weak_ptr(engine_port::of(of).shared())]() mutable {
            auto here = engine.lock();
            if (!here || here->closed()) return;
            here->keep(fresh);
            fresh->begin();
        });
}

health::~health() {
    {
        std::lock_guard hold(notes_->lock);
        notes_->checks = nullptr;
    }
    auto still = watch_.lock();
    if (!still) return;
    engine_port& engine = engine_port::of(of_);
    engine.run().post([weak = std::weak_ptr(engine.shared())] {
        if (auto here = weak.lock(); here && here->is_common() && !here->closed())
            here->note_fitness(fitness::fit, {});
    });
    engine.let_go(still.get());
}

void health::poll_again() const {
    if (notes_->asked.exchange(true)) return;
    engine_port::of(of_).run().post([watch = watch_] {
        auto still = watch.lock();
        if (still && still->alarm) still->poll();
    });
}

result<void> health::alive() const {
    if (engine_port::of(of_).closed()) return fail(engine_port::of(of_).why_closed());
    for (const job_status& job : of_.primary().jobs) {
        if (job.is_stuck)
            return fail(errc::timed_out, "the job '" + job.name +
                                             "' does not end, although its time to stop is over");
    }
    std::int64_t still_ms = (engine_port::of(of_).now().ns - notes_->polled_ns) / 1'000'000;
    if (still_ms < stuck_ms) return {};
    if (!notes_->asked) { // the machine may have slept
        std::unique_lock hold(notes_->lock);
        instant asked = engine_port::of(of_).now();
        poll_again();
        if (notes_->fresh.wait_for(hold, status_patience, [&] { return notes_->noted >= asked; }))
            return {};
    }
    return fail(errc::timed_out,
                "the loop has not turned for " + std::to_string(still_ms / 1'000) + " s");
}

health_facts health::facts() const {
    health_facts out;
    {
        std::unique_lock hold(notes_->lock);
        instant asked = engine_port::of(of_).now();
        poll_again();
        notes_->fresh.wait_for(hold, status_patience, [&] { return notes_->noted >= asked; });
        out.status = notes_->last;
        out.draining = notes_->draining;
        out.rpo_ms = notes_->rpo_ms;
    }
    if (!engine_port::of(of_).closed()) {
        out.primary = of_.primary();
    } else { // the status is the last one from before
        for (peer_status& peer : out.status.peers) peer.state = peer_state::failed;
        for (distant_member& one : out.status.distant) one.state = member_state::away;
    }
    out.targets = engine_port::of(of_).targets();
    out.wants_primary = engine_port::of(of_).options().primary.has_value();
    std::error_code unknown;
    auto space = std::filesystem::space(
        native_path(engine_port::of(of_).environment().files.place()), unknown);
    if (!unknown) {
        out.disk_free_bytes = space.available;
        out.disk_bytes = space.capacity;
    }
    return out;
}

health_report health::report() const { return report_of(facts()); }

health_report health::report_of(const health_facts& now) const {
    health_report out;
    auto lives = alive();
    out.findings.push_back({"loop", lives ? health_level::pass : health_level::fail, true,
                            lives ? "the event loop responds" : lives.error().detail, std::nullopt,
                            ""});
    for (health_finding& one : findings_of(now)) out.findings.push_back(std::move(one));
    for (health_finding& one : own_.findings()) {
        while (std::ranges::count(out.findings, one.name, &health_finding::name) > 0)
            one.name.insert(0, "own:");
        out.findings.push_back(std::move(one));
    }
    return out;
}

std::string health::metrics() const {
    health_facts now = facts();
    return metrics_of(now, report_of(now), of_.wall_ms(), alive().has_value());
}

void health::expect(recovery_targets targets) {
    engine_port::of(of_).set_targets(std::move(targets));
}

std::optional<std::uint64_t> health::rpo_ms() const {
    std::lock_guard hold(notes_->lock);
    return engine_port::of(of_).targets().rpo_s == 0 ? std::nullopt : std::optional(notes_->rpo_ms);
}

void health::drain(std::string why) {
    std::lock_guard hold(notes_->lock);
    notes_->draining = std::move(why);
    poll_again();
}

} // namespace weft
