#include "base/limits.hpp"
#include "base/thread_safety.hpp"
#include "replica/api/named_job.hpp"
#include "replica/core.hpp"
#include "replica/member/elector.hpp"
#include "replica/member/local_member.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/object_content.hpp"

#include <algorithm>
#include <array>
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
        thread = std::jthread([self = shared_from_this(), token](const std::stop_token& stop) {
            self->job(token, stop);
            post_to_elector(self->engine, [id = self->id](elector& all) { all.jobs().ended(id); });
        });
    }
    void stop() {
        mutex_lock hold(lock);
        thread.request_stop();
    }

    std::weak_ptr<driver> engine;
    function job;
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

result<primary_task> replica::while_primary(primary_task::function job) {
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
        kept->id = local_member_of(*member()).election().jobs().add(
            {[weak = std::weak_ptr(kept)](std::uint64_t token) {
                 if (auto self = weak.lock()) self->start(token);
             },
             [weak = std::weak_ptr(kept)](std::int64_t) {
                 if (auto self = weak.lock()) self->stop();
             }});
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
    // `unstarted` is called on the loop.
    queued_job(const std::shared_ptr<driver>& engine, primary_job what,
               std::function<void()> unstarted)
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
            if (of->now.compare_exchange_strong(expected, stage::begun)) self->what_.start(token);
        });
    }
    void stop(std::int64_t ms) {
        auto expected = stage::asked;
        if (turn_->now.compare_exchange_strong(expected, stage::dropped)) return unstarted_();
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
    std::function<void()> unstarted_;
    std::shared_ptr<turn> turn_; // the newest; on the loop
    std::atomic<bool> ended_{false};
};

} // namespace

std::function<void()> replica::add_primary_job(primary_job what) {
    auto id = std::make_shared<primary_jobs::job_id>(0); // the loop's
    auto on_loop = [weak = std::weak_ptr(member())](std::function<void(elector&)> then) {
        post_to_elector(weak, [then = std::move(then)](elector& all) {
            all.jobs_changed();
            then(all);
        });
    };
    auto queued = std::make_shared<queued_job>(member(), std::move(what), [id, on_loop] {
        on_loop([id](elector& all) { all.jobs().ended(*id); });
    });
    on_loop([id, queued](elector& all) { *id = all.jobs().add(queued->callbacks()); });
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

void replica::ask_primary(const std::function<void(elector&, elector::answer)>& what,
                          std::function<void(result<void>)> done) {
    member()->post_while_open(std::move(done), [what](const auto& here, const auto& answer) {
        what(local_member_of(*here).election(), answer);
    });
}

void replica::enable_primary(const primary_settings& how, bool again,
                             std::function<void(result<void>)> done) {
    ask_primary([=](elector& all, elector::answer to) { all.enable(how, again, std::move(to)); },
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

// Named jobs are registers of the map `jobs_key`, in its field `names`.
namespace {

constexpr std::string_view jobs_key{"\0weft-jobs", 10};
constexpr const char* names_field = "names";

const map_store* all_named_jobs(const keyspace& state) {
    std::array<std::string_view, 2> path = {jobs_key, names_field};
    const object* there = state.find(path, {type_kind::map});
    return there == nullptr ? nullptr : &there->as<map_store>();
}

bytes encode_named_job(const named_job& what) {
    byte_writer out;
    out.text(what.member);
    out.u64(what.token);
    out.text(what.run);
    out.varint(what.tries);
    out.u64(what.begun_ms);
    out.u64(what.ended_ms);
    out.u64(static_cast<std::uint32_t>(what.status));
    return out.take();
}

// Later releases may add fields at the end.
std::optional<named_job> read_named_job(const object& from) {
    auto content = newest_bytes_in(&from);
    if (!content) return std::nullopt;
    byte_reader in(*content);
    named_job out;
    out.member = in.text(limits::name_bytes_max);
    out.token = in.u64();
    out.run = in.text(limits::name_bytes_max);
    out.tries = static_cast<std::uint32_t>(in.varint());
    out.begun_ms = in.u64();
    out.ended_ms = in.u64();
    out.status = static_cast<std::int32_t>(static_cast<std::uint32_t>(in.u64()));
    if (!in.good()) return std::nullopt;
    return out;
}

// The names that make room for one more.
std::vector<std::string> outdated_jobs(const keyspace& state, std::uint64_t now_ms) {
    std::vector<std::pair<std::uint64_t, std::string>> all;
    const map_store* there = all_named_jobs(state);
    if (there == nullptr) return {};
    for (const auto& one : there->children()) {
        if (!one.value.live()) continue;
        auto job = read_named_job(one.value);
        if (job)
            all.emplace_back(std::max(job->begun_ms, job->ended_ms), std::string(one.key.name()));
    }
    std::sort(all.begin(), all.end());
    std::vector<std::string> out;
    for (auto& [at_ms, name] : all) {
        bool is_old = at_ms + job_name_ms_max < now_ms;
        if (!is_old && all.size() - out.size() < job_names_max) break;
        out.push_back(std::move(name));
    }
    return out;
}

} // namespace

result<std::optional<named_job>> find_named_job(const replica& at, const std::string& name) {
    std::optional<named_job> out;
    auto looked = at.read([&](const keyspace& state) {
        const map_store* all = all_named_jobs(state);
        const object* there =
            all == nullptr ? nullptr : all->find({name, {type_kind::lww_register}});
        if (there != nullptr && there->live()) out = read_named_job(*there);
    });
    if (!looked) return fail(looked.error());
    return out;
}

result<commit> note_named_job(replica& at, const std::string& name, const named_job& what) {
    if (name.empty() || name.size() > limits::field_bytes_max || !is_utf8(name))
        return fail(errc::invalid_argument, "the name of a job must be text of 1 to " +
                                                std::to_string(limits::field_bytes_max) + " bytes");
    return at.transact([&](transaction&) -> result<void> {
        core& open = at.engine().unlocked_core();
        if (!open.common)
            return fail(errc::invalid_argument,
                        "jobs are noted in the common area, not in another one");
        for (const std::string& old : outdated_jobs(open.state(), at.wall_ms())) {
            if (old == name) continue;
            auto done =
                open.data.changes.write_reserved(jobs_key, {{names_field, old}, std::nullopt});
            if (!done) return done;
        }
        return open.data.changes.write_reserved(
            jobs_key, {{names_field, name}, value::of_bytes(encode_named_job(what))});
    });
}

} // namespace weft
