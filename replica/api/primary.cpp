#include "base/limits.hpp"
#include "base/system/threads.hpp"
#include "base/thread_safety.hpp"
#include "base/thrown_text.hpp"
#include "replica/api/job_thread.hpp"
#include "replica/api/replica.hpp"
#include "replica/member/area_host.hpp"
#include "replica/member/elector.hpp"
#include "replica/member/engine_port.hpp"
#include "replica/member/local_member.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/runtime/waited_for.hpp"

#include <algorithm>
#include <atomic>
#include <future>
#include <thread>
#include <utility>

// The primary of the cluster, as an application sees it.
namespace weft {

namespace {

// Calls `then` on the loop, and tells the elector that its jobs changed. Does nothing if the replica is
// closed.
void post_to_elector(const std::weak_ptr<driver>& weak, std::function<void(elector&)> then) {
    auto engine = weak.lock();
    if (!engine || engine->closed()) return;
    engine->run().post([weak, then = std::move(then)] {
        auto here = weak.lock();
        if (!here || here->closed()) return;
        then(local_member_of(*here).election());
        local_member_of(*here).election().jobs_changed();
    });
}

} // namespace

struct primary_task::state : std::enable_shared_from_this<state> {
    state(std::weak_ptr<driver> of, function what) : engine(std::move(of)), job(std::move(what)) {}

    // On the loop, as is `stop`.
    void start(std::uint64_t token) {
        mutex_lock hold(lock);
        if (over) return;
        thread =
            start_thread<std::jthread>([self = shared_from_this(), token,
                                        of = engine.lock().get()](const std::stop_token& stop) {
                self->signals.apply_to_this_thread();
                member_of_job_thread() = of;
                const auto thrown = thrown_by([&] { self->job(token, stop); });
                post_to_elector(self->engine, [id = self->id, thrown](elector& all) {
                    thrown ? all.jobs().failed(id, *thrown) : all.jobs().ended(id);
                });
            });
    }
    void stop() {
        mutex_lock hold(lock);
        thread.request_stop();
    }

    std::weak_ptr<driver> engine;
    function job;
    // Of the caller of while_primary. The programs that a job starts inherit it, and must be able to stop.
    signal_mask signals = signal_mask::of_this_thread();
    primary_jobs::job_id id = 0;
    checked_mutex lock;
    std::jthread thread WEFT_GUARDED_BY(lock);
    bool over WEFT_GUARDED_BY(lock) = false;
};

primary_task::primary_task(std::shared_ptr<state> owned) : state_(std::move(owned)) {}
primary_task::primary_task(primary_task&&) noexcept = default;

primary_task& primary_task::operator=(primary_task&& other) noexcept {
    if (this == &other) return *this;
    end();
    state_ = std::move(other.state_);
    return *this;
}

primary_task::~primary_task() { end(); }

void primary_task::end() {
    if (!state_) return;
    std::jthread last;
    {
        mutex_lock hold(state_->lock);
        state_->over = true;
        last = std::move(state_->thread);
    }
    // The job must have ended here before it may run elsewhere.
    last.request_stop();
    if (last.joinable()) last.join();
    post_to_elector(state_->engine, [id = state_->id](elector& all) { all.jobs().remove(id); });
    state_.reset();
}

result<primary_task> replica::while_primary(primary_task::function job, job_options how) {
    if (member()->closed()) return fail(member()->why_closed());
    const result<loop*> to_run = member()->may_wait();
    if (!to_run) return fail(to_run.error());
    if (*to_run != nullptr)
        return fail(
            errc::invalid_argument,
            "this job needs a thread, and a simulation has only one: pass callbacks instead");
    auto kept = std::make_shared<primary_task::state>(member(), std::move(job));
    std::promise<void> added;
    member()->run().post([&] {
        local_member_of(*member()).election().jobs_changed();
        primary_jobs& jobs = local_member_of(*member()).election().jobs();
        kept->id = jobs.next_id(); // the job may start and end before `add` returns
        jobs.add({[weak = std::weak_ptr(kept)](std::uint64_t token) {
                      if (auto self = weak.lock()) self->start(token);
                  },
                  [weak = std::weak_ptr(kept)](std::int64_t) {
                      if (auto self = weak.lock()) self->stop();
                  }},
                 std::move(how), true);
        local_member_of(*member()).election().jobs_changed();
        added.set_value();
    });
    added.get_future().wait();
    return primary_task(std::move(kept));
}

namespace {

// Calls the callbacks of a job through the queue of all callbacks, so the application may be told late.
//
//   times    count from the moment when the replica decided, so a late call is given less time
//   a start  that is still queued when the role ends is dropped, and so is its stop. The job has ended then
class queued_job : public std::enable_shared_from_this<queued_job> {
public:
    // `unstarted` is called if a start is dropped, or throws; then with the text of the exception.
    queued_job(const std::shared_ptr<driver>& engine, primary_job what,
               std::function<void(std::optional<std::string>)> unstarted)
        : engine_(engine), what_(std::move(what)), unstarted_(std::move(unstarted)) {}

    // For primary_jobs.
    [[nodiscard]] primary_job callbacks() {
        primary_job out;
        out.start = [self = shared_from_this()](std::uint64_t token) { self->start(token); };
        out.stop = [self = shared_from_this()](std::int64_t ms) { self->stop(ms); };
        if (what_.renew)
            out.renew = [self = shared_from_this()](std::int64_t ms) { self->renew(ms); };
        return out;
    }

    // From any thread: it is started no more.
    void end() { ended_ = true; }

private:
    enum class stage : std::uint8_t { asked, begun, dropped };
    struct turn { // from one start to its stop
        std::atomic<stage> now{stage::asked};
        std::atomic<std::int64_t> renewed_until{0}; // a renewal that is still queued; 0: none
    };

    void start(std::uint64_t token) {
        turn_ = std::make_shared<turn>();
        deliver([self = shared_from_this(), token, of = turn_] {
            auto expected = stage::asked;
            if (self->ended_) return;
            if (!of->now.compare_exchange_strong(expected, stage::begun)) return;
            if (auto thrown = thrown_by([&] { self->what_.start(token); }))
                self->unstarted_(std::move(thrown));
        });
    }
    void stop(std::int64_t ms) {
        auto expected = stage::asked;
        if (turn_->now.compare_exchange_strong(expected, stage::dropped)) return unstarted_({});
        deliver([self = shared_from_this(), end = end_of(ms)] {
            self->what_.stop(self->left_ms(end));
        });
    }
    void renew(std::int64_t ms) {
        if (turn_->renewed_until.exchange(end_of(ms)) != 0) return;
        deliver([self = shared_from_this(), of = turn_] {
            std::int64_t left = self->left_ms(of->renewed_until.exchange(0));
            if (left > 0 && of->now == stage::begun) self->what_.renew(left);
        });
    }

    void deliver(std::function<void()> what) const {
        if (auto here = engine_.lock())
            here->outward<bool>([what = std::move(what)](bool) { what(); })(true);
    }
    [[nodiscard]] std::int64_t left_ms(std::int64_t end_ns) const {
        auto here = engine_.lock();
        return here ? std::max<std::int64_t>((end_ns - here->now().ns + 999'999) / 1'000'000, 0)
                    : 0;
    }
    [[nodiscard]] std::int64_t end_of(std::int64_t ms) const {
        auto here = engine_.lock();
        return here ? here->now().after_ms(ms).ns : 0;
    }

    std::weak_ptr<driver> engine_;
    primary_job what_;
    std::function<void(std::optional<std::string>)> unstarted_;
    std::shared_ptr<turn> turn_; // the newest; on the loop
    std::atomic<bool> ended_{false};
};

} // namespace

std::function<void()> replica::add_primary_job(primary_job what, job_options how) {
    auto id = std::make_shared<primary_jobs::job_id>(0); // the loop's
    auto on_loop = [weak = std::weak_ptr(member())](std::function<void(elector&)> then) {
        post_to_elector(weak, [then = std::move(then)](elector& all) {
            all.jobs_changed();
            then(all);
        });
    };
    auto queued = std::make_shared<queued_job>(
        member(), std::move(what), [id, on_loop](const std::optional<std::string>& thrown) {
            on_loop([id, thrown](elector& all) {
                thrown ? all.jobs().failed(*id, *thrown) : all.jobs().ended(*id);
            });
        });
    on_loop([id, queued, how = std::move(how)](elector& all) {
        *id = all.jobs().add(queued->callbacks(), how);
    });
    return [id, on_loop, weak = std::weak_ptr(queued)] { // the job's functions may hold this one
        if (auto job = weak.lock()) job->end();
        on_loop([id](elector& all) { all.jobs().remove(*id); });
    };
}

primary_status replica::primary() const {
    std::shared_ptr<driver> common = member();
    if (common->left_by_fork() || !common->is_common()) return {};
    primary_status out = local_member_of(*common).election().now();
    if (out.here && common->finishing()) {
        out.here = false;
        out.name.clear();
        out.url.clear();
    }
    return out;
}

result<void> replica::check_fencing_token(std::uint64_t token) const {
    if (member()->closed()) return fail(member()->why_closed());
    std::uint64_t newest = primary().token;
    if (token >= newest) return {};
    return fail(errc::stale_token, "fencing token " + std::to_string(token) +
                                       " is of an earlier primary: the newest known one is " +
                                       std::to_string(newest));
}

result<void> replica::confirm_primary(std::uint64_t token, std::int64_t timeout_ms) {
    return blocking_call<void>(
        *member(), [&](auto answer) { confirm_primary(token, timeout_ms, std::move(answer)); });
}

void replica::confirm_primary(std::uint64_t token, std::int64_t timeout_ms,
                              std::function<void(result<void>)> done) {
    ask_primary(
        [=](elector& all, elector::answer to) { all.confirm(token, timeout_ms, std::move(to)); },
        std::move(done));
}

void replica::ask_primary(const std::function<void(elector&, elector::answer)>& what,
                          std::function<void(result<void>)> done) {
    member()->post_while_open(std::move(done), [what](const auto& here, const auto& answer) {
        what(local_member_of(*here).election(), answer);
    });
}

result<void> replica::enable_primary(const primary_settings& how, bool again) {
    return blocking_call<void>(*member(),
                               [&](auto answer) { enable_primary(how, again, std::move(answer)); });
}

result<void> replica::change_primary(const primary_settings& how) {
    return blocking_call<void>(*member(),
                               [&](auto answer) { change_primary(how, std::move(answer)); });
}

result<void> replica::disable_primary() {
    return blocking_call<void>(*member(), [&](auto answer) { disable_primary(std::move(answer)); });
}

result<void> replica::transfer_primary(std::string to, std::int64_t drain_ms) {
    return blocking_call<void>(*member(), [&](auto answer) {
        transfer_primary(std::move(to), drain_ms, std::move(answer));
    });
}

result<void> replica::leave_primary() {
    return blocking_call<void>(*member(), [&](auto answer) { leave_primary(std::move(answer)); });
}

void replica::enable_primary(const primary_settings& how, bool again,
                             std::function<void(result<void>)> done) {
    primary_settings used = how;
    if (!primary().enabled && host_of(*member()).port().targets().keeps_primary_in_region)
        used.stays_in_region = true;
    ask_primary([=](elector& all, elector::answer to) { all.enable(used, again, std::move(to)); },
                std::move(done));
}

void replica::change_primary(const primary_settings& how, std::function<void(result<void>)> done) {
    primary_request request;
    request.settings = how;
    request_primary(std::move(request), std::move(done));
}

void replica::disable_primary(std::function<void(result<void>)> done) {
    primary_request request;
    request.off = true;
    request_primary(std::move(request), std::move(done));
}

void replica::transfer_primary(std::string to, std::int64_t drain_ms,
                               std::function<void(result<void>)> done) {
    primary_request request;
    request.to = std::move(to);
    request.drain_ms = drain_ms;
    request_primary(std::move(request), std::move(done));
}

void replica::run_runbook(std::string text, std::function<void(result<void>)> done) {
    primary_status now = primary();
    if (now.runbook_runs)
        return done(fail(errc::locked, "another runbook is under way: wait until it has ended"));
    if (text.size() > limits::runbook_bytes_max / 2) {
        return done(fail(errc::over_limit, "the runbook is too large: it may have at most " +
                                               std::to_string(limits::runbook_bytes_max / 2) +
                                               " bytes"));
    }
    primary_request request;
    request.runbook = std::move(text);
    request_primary(std::move(request), std::move(done));
}

void replica::note_runbook(std::string text, bool runs, std::function<void(result<void>)> done) {
    ask_primary([text = std::move(text),
                 runs](elector& all, elector::answer to) { all.note(text, runs, std::move(to)); },
                std::move(done));
}

void replica::leave_primary(std::function<void(result<void>)> done) {
    ask_primary([](elector& all, elector::answer to) { all.leave(std::move(to)); },
                std::move(done));
}

void replica::set_fit_for_primary(bool is_fit, std::string why) {
    post_to_elector(member(), [is_fit, why = std::move(why)](elector& all) {
        all.note_fitness(elector::judge::application,
                         is_fit ? own_fitness{} : own_fitness{fitness::unfit, why});
    });
}

void replica::request_primary(primary_request what, std::function<void(result<void>)> done) {
    constexpr std::int64_t patience_ms = 20'000; // more than the phases of a handover may take
    ask_primary(
        [what = std::move(what)](elector& all, elector::answer to) {
            all.request(what, what.drain_ms + patience_ms, std::move(to));
        },
        std::move(done));
}

} // namespace weft
