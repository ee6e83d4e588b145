// replica::once.
#include "base/thrown_text.hpp"
#include "replica/api/job_claim.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/runtime/waited_for.hpp"

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <utility>

namespace weft {
namespace {

constexpr std::chrono::milliseconds once_poll(100);

// One call of replica::once. The caller's thread follows the job's record. The thread of a primary job claims
// and runs the job.
class once_call {
public:
    once_call(replica& at, const std::string& name, const primary_task::function& job,
              const once_options& how)
        : at_(at), job_(job), how_(how), claim_{name, draw_id(driver_of(at)), 0, how.at_most_once} {
    }

    result<once_outcome> run() {
        const std::function<void()> leave = add_job_runner(at_, claim_.name, claim_.runner);
        result<once_outcome> out = [&]() -> result<once_outcome> {
            auto task = at_.while_primary(
                [this](std::uint64_t token, const std::stop_token& stop) { work(token, stop); },
                {.name = claim_.name, .fenced = how_.fenced});
            return task ? follow() : fail(task.error());
        }();
        leave();
        return out;
    }

private:
    // The source of chance belongs to the loop.
    static std::string draw_id(driver& engine) {
        const auto drawn = waited_for<result<std::uint64_t>>([&](const auto& answer) {
            engine.run().post([&engine, answer] { answer(engine.environment().random.draw()); });
        });
        return std::to_string(drawn.value_or(0));
    }

    result<job_verdict> ask(std::uint64_t token, std::optional<std::int32_t> status = {}) {
        job_claim asked = claim_;
        asked.fencing_token = token;
        asked.status = status;
        return blocking_call<job_verdict>(
            driver_of(at_), [&](const auto& answer) { claim_named_job(at_, asked, answer); });
    }

    void work(std::uint64_t token, const std::stop_token& stop) {
        result<job_verdict> verdict = ask(token);
        for (; !verdict || !verdict->begins; verdict = ask(token)) {
            std::unique_lock hold(lock_);
            changed_.wait_for(hold, stop, 5 * once_poll, [] { return false; });
            if (stop.stop_requested()) return;
        }
        if (stop.stop_requested()) return;
        set(true, std::nullopt);
        const std::optional<std::string> thrown = thrown_by([&] {
            if (verdict->again && how_.on_again) how_.on_again();
            job_(token, stop);
        });
        if (stop.stop_requested()) return set(false, std::nullopt);
        const std::int32_t status = thrown ? 1 : 0;
        const auto noted = ask(token, status);
        if (thrown)
            report(severity::error, "callback.threw",
                   "the job '" + claim_.name + "' threw an exception: " + *thrown +
                       ". It counts as done");
        if (!noted) {
            report(severity::warning, "job.end_unconfirmed",
                   "the job '" + claim_.name + "' has ended, and the others may not know: " +
                       noted.error().detail + ". Another primary may run it again");
        }
        set(false, once_outcome{at_.name(), true, status});
    }

    void set(bool runs_here, std::optional<once_outcome> outcome) {
        const std::lock_guard hold(lock_);
        runs_here_ = runs_here;
        outcome_ = std::move(outcome);
        changed_.notify_all();
    }

    void report(severity level, std::string what, std::string text) {
        driver_of(at_).run().post([engine = driver_of(at_).shared_from_this(),
                                   event = log_event{level, std::move(what), std::move(text)}] {
            engine->environment().events.on(event);
        });
    }

    result<once_outcome> follow() {
        for (instant waits_since = driver_of(at_).now();;) {
            const result<job_verdict> now = ask(0);
            std::unique_lock hold(lock_);
            changed_.wait(hold, [this] { return !runs_here_; });
            if (outcome_) return *outcome_;
            if (!now) return fail(now.error());
            if (now->job && now->job->ended_ms != 0)
                return once_outcome{now->job->member, false, now->job->status};
            if (now->runs) {
                waits_since = driver_of(at_).now();
            } else if (now->job && how_.at_most_once) {
                return fail(errc::aborted, "the job '" + claim_.name + "' was begun by '" +
                                               now->job->member + "', and did not come to its end");
            } else if (driver_of(at_).now().ms_since(waits_since) >= how_.wait_ms) {
                const primary_status primary = at_.primary();
                return fail(errc::timed_out,
                            "nobody has run the job '" + claim_.name + "'. " +
                                (primary.name.empty()
                                     ? "Nobody is the primary: " + primary.why
                                     : "'" + primary.name +
                                           "' is the primary: it has to ask for that job, too"));
            }
            changed_.wait_for(hold, once_poll);
        }
    }

    replica& at_;
    const primary_task::function& job_;
    const once_options& how_;
    const job_claim claim_;

    std::mutex lock_;
    std::condition_variable_any changed_;
    bool runs_here_ = false;
    std::optional<once_outcome> outcome_;
};

} // namespace

result<once_outcome> replica::once(const std::string& name, const primary_task::function& job,
                                   const once_options& how) {
    if (auto good = check_job_name(name); !good) return fail(good.error());
    if (member()->closed()) return fail(member()->why_closed());
    const result<loop*> to_run = member()->may_wait();
    if (!to_run) return fail(to_run.error());
    if (*to_run != nullptr)
        return fail(errc::invalid_argument,
                    "this job needs a thread, and a simulation has only one");
    if (!primary().enabled)
        return fail(errc::not_found, "this cluster elects no primary, which would run '" + name +
                                         "': call enable_primary once, at one member");
    return once_call(*view_of(member()), name, job, how).run();
}

} // namespace weft
