#pragma once
#include "base/env.hpp"
#include "base/random.hpp"

#include <deque>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

// Time, chance and the loop of a simulated world: one thread, one queue, one seed.
namespace weft {

// All events that will happen, in the order of their virtual time. Events of one time happen in the order in
// which they were asked for. Nothing here waits: the time jumps to the next event.
class sim_timeline {
public:
    // Names one event, for `cancel`.
    struct place {
        std::uint64_t number = 0;
        std::size_t slot = 0;
    };

    // The virtual time.
    [[nodiscard]] instant now() const { return now_; }
    // `task` runs at `when`, or now if that has passed.
    place at(instant when, std::function<void()> task);
    // Cancels an event. Does nothing if it ran already.
    void cancel(place which);

    // Runs the next event. False if there is none.
    bool run_one();
    // Runs all events until `when`, and moves the time there.
    void run_until(instant when);
    // Lets the running event continue at `when`. If no other event is due until then, time moves on, and the
    // result is true. Otherwise the result is false, and the caller must schedule a new event with `at`.
    bool pass_to(instant when);
    // Runs `task` at once, as an event.
    void run_now(const std::function<void()>& task);
    // Whether an event is running.
    [[nodiscard]] bool is_in_event() const { return is_in_event_; }

private:
    struct due {
        instant when;
        place where;
    };
    struct waiting {
        std::uint64_t number = 0; // 0: nothing waits here
        std::function<void()> task;
    };
    static bool later(const due& a, const due& b) {
        return std::pair(a.when, a.where.number) > std::pair(b.when, b.where.number);
    }
    bool find_next(); // leaves the next event at the top; false if there is none

    instant now_;
    instant until_;         // what run_until runs to
    std::vector<due> heap_; // the next one first; cancelled ones are dropped when they come first
    std::vector<waiting> tasks_;
    std::vector<std::size_t> free_; // of tasks_
    std::uint64_t next_ = 1;
    bool is_in_event_ = false;
};

// The clocks of one simulated machine.
class sim_time final : public time_source {
public:
    // Both clocks run with the timeline; the monotonic one starts at `boot_ns`, the wall clock is
    // off by `skew_ms` and gains `drift_ppm` microseconds a second since the timeline began.
    sim_time(const sim_timeline& all, std::int64_t boot_ns, std::int64_t skew_ms,
             std::int64_t drift_ppm = 0)
        : all_(all), boot_ns_(boot_ns), skew_ms_(skew_ms), drift_ppm_(drift_ppm) {}

    // The monotonic clock.
    instant now() override { return {all_.now().ns + boot_ns_}; }
    // The wall clock, in Unix milliseconds.
    std::uint64_t wall_ms() override;
    // The time of the timeline.
    std::int64_t since_boot_ms() override { return all_.now().ms_since({}); }
    // Sets by how much the wall clock is off. It jumps.
    void set_skew_ms(std::int64_t skew_ms) { skew_ms_ = skew_ms; }
    // The time of the timeline when this clock shows `local`.
    [[nodiscard]] instant on_timeline(instant local) const;

private:
    const sim_timeline& all_;
    std::int64_t boot_ns_;
    std::int64_t skew_ms_;
    std::int64_t drift_ppm_;
};

// A random_source that a seed determines.
class sim_random final : public random_source {
public:
    // Draws from that generator.
    explicit sim_random(random_generator from) : from_(from) {}
    // The next number.
    std::uint64_t draw() override { return from_.next(); }

private:
    random_generator from_;
};

// The loop of one simulated process. Its tasks run in order. Each one takes a moment, so time goes on even if
// tasks post tasks for ever.
class sim_loop final : public loop {
public:
    // Both outlive it, and it outlives its timers.
    sim_loop(sim_timeline& all, sim_time& time) : all_(all), time_(time) {}
    // Drops the tasks that have not run.
    ~sim_loop() override;

    // As loop::post.
    void post(std::function<void()> task) override;
    // As loop::make_timer.
    std::unique_ptr<timer> make_timer(std::function<void()> task) override;
    // Always true: a simulation has one thread.
    bool in_loop_thread() const override { return true; }
    // Calls at once.
    void call_application(std::function<void()> what) override { all_.run_now(what); }

    // Lets calls block between the events of the timeline, whenever `is_possible` agrees.
    void allow_blocking(std::function<bool()> is_possible) { may_block_ = std::move(is_possible); }
    // As loop::can_run_for_caller.
    bool can_run_for_caller() const override;
    // Runs the whole timeline. The loop must outlive the call.
    void run_for_caller(const std::function<bool()>& is_answered) override;

    // Simulates a process that gets no processor. No task runs until `resume`; then all run in order.
    void pause() { paused_ = true; }
    // Ends a pause.
    void resume();
    // Whether the loop is paused.
    [[nodiscard]] bool paused() const { return paused_; }

private:
    class one_timer;
    void schedule();
    void run_one();

    sim_timeline& all_;
    sim_time& time_;
    std::deque<std::function<void()>> tasks_;
    bool scheduled_ = false;
    sim_timeline::place next_task_at_;
    bool paused_ = false;
    std::function<bool()> may_block_;
    bool has_blocked_caller_ = false;
};

} // namespace weft
