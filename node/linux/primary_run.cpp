#include "clock/boot_clock.hpp"
#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/linux/guarded_program.hpp"
#include "node/terminal.hpp"

#include <chrono>
#include <cmath>
#include <csignal>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <thread>
#include <unistd.h>
#include <utility>

// The program runs beside the node, not inside it. So it also ends when the node is killed, or hangs.
namespace weft {
namespace json = boost::json;
namespace {

// How long a program may run before the node has sent its first deadline.
constexpr std::chrono::seconds first_permit(2);
constexpr std::chrono::milliseconds retry_pause(500);

// Whether the node permits the program to run. `listen` follows the node in a thread of its own, and raises
// SIGUSR1 whenever there is news.
class permission {
public:
    explicit permission(result<client> node) {
        if (node) node_ = std::make_shared<client>(std::move(*node));
    }

    struct state {
        std::uint64_t fencing_token = 0; // 0: nothing may run
        boot_clock::time_point until;
        std::chrono::milliseconds stop{0};   // the time to end once `until` has passed
        std::chrono::milliseconds within{0}; // the time to end after a request to stop
        std::optional<error> refusal = {};   // the node does not take the request
    };
    [[nodiscard]] state now() {
        std::lock_guard hold(lock_);
        return now_;
    }
    // Null while there is no connection.
    [[nodiscard]] std::shared_ptr<client> node() {
        std::lock_guard hold(lock_);
        return node_;
    }
    // The program has ended: the node is asked anew.
    void ended() {
        std::lock_guard hold(lock_);
        now_ = {};
        if (node_) node_->interrupt();
    }
    void listen(const std::string& directory, const std::string& target) {
        for (;;) {
            const std::shared_ptr<client> node = this->node();
            result<void> heard;
            if (node)
                heard = node->stream(target, [this](std::string_view line) {
                    take(line);
                    return true;
                });
            {
                std::lock_guard hold(lock_);
                if (!heard && heard.error().code == errc::invalid_argument)
                    now_.refusal = heard.error();
                now_.fencing_token = 0;
                node_.reset();
            }
            wake_main_thread();
            std::this_thread::sleep_for(node ? std::chrono::milliseconds(0) : retry_pause);
            auto fresh = client::connect(directory);
            std::lock_guard hold(lock_);
            if (fresh) node_ = std::make_shared<client>(std::move(*fresh));
        }
    }

private:
    void take(std::string_view line) {
        auto message = parse_json(line);
        const json::object* what = message ? message->if_object() : nullptr;
        if (what == nullptr) return;
        {
            std::lock_guard hold(lock_);
            if (const json::value* fencing_token = what->if_contains("run")) {
                now_ = {fencing_token->to_number<std::uint64_t>(), boot_clock::now() + first_permit,
                        stop_of(*what), stop_of(*what)};
            } else if (const json::value* ms = what->if_contains("for_ms")) {
                now_.until =
                    boot_clock::now() + std::chrono::milliseconds(ms->to_number<std::int64_t>());
                now_.stop = stop_of(*what);
                if (now_.fencing_token != 0) now_.within = now_.stop;
            } else {
                now_.fencing_token = 0;
                now_.within = stop_of(*what);
            }
        }
        wake_main_thread();
    }
    static std::chrono::milliseconds stop_of(const json::object& message) {
        return std::chrono::milliseconds(message.at("stop_ms").to_number<std::int64_t>());
    }
    static void wake_main_thread() { ::kill(::getpid(), SIGUSR1); }

    std::mutex lock_;
    std::shared_ptr<client> node_;
    state now_;
};

// A job that runs once in the cluster, however many members were asked to run it. The node keeps its state.
class cluster_job {
public:
    explicit cluster_job(const primary_run_command& args) : args_(args) {
        std::random_device chance;
        id_ = std::to_string((std::uint64_t{chance()} << 32U) | chance());
    }

    [[nodiscard]] const std::string& id() const { return id_; }

    struct decision {
        bool begins = false; // start the program now
        bool again = false;  // somebody began it before, and it did not come to its end
        std::optional<int> ends_with_status; // there is nothing to do: exit with this status
    };
    // Asks the node what to do. `fencing_token` is the primary's fencing token while this node is the
    // primary, and 0 otherwise.
    decision next(std::uint64_t fencing_token) {
        if (boot_clock::now() < next_poll_ && fencing_token == asked_fencing_token_) return {};
        asked_fencing_token_ = fencing_token;
        next_poll_ =
            boot_clock::now() + (fencing_token == 0 ? std::chrono::seconds(1) : retry_pause);
        auto answer = ask(
            {{"name", args_.job}, {"run", id_}, {"token", fencing_token}, {"once", args_.once}});
        if (!answer) {
            if (answer.error().code == errc::invalid_argument) {
                print_error("weft: the node at " + args_.dir +
                            " is of a release that knows no --job: restart it with this one");
                return {.ends_with_status = data_problem};
            }
            return waited_too_long() ? decision{.ends_with_status = complain(answer.error())}
                                     : decision{};
        }
        const json::object* job = answer->at("job").if_object();
        if (answer->at("begins").as_bool()) return {true, answer->at("again").as_bool(), {}};
        if (job != nullptr && !job->at("ended").is_null()) {
            report_end(*job);
            return {.ends_with_status = done};
        }
        std::string begun = job == nullptr
                                ? ""
                                : "'" + args_.job + "' was begun at " + plain(job->at("begun")) +
                                      " by '" + plain(job->at("by")) + "'";
        if (job != nullptr && job->at("runs").as_bool()) {
            waits_since_ = boot_clock::now();
            if (waits_since_ < began_ + std::chrono::hours(24)) return {};
            print_error("weft: " + begun + ", and has not ended for a day");
            return {.ends_with_status = data_problem};
        }
        if (job != nullptr && args_.once) {
            print_error("weft: " + begun + ", and did not come to its end");
            return {.ends_with_status = data_problem};
        }
        if (!waited_too_long()) return {};
        const json::value& primary = answer->at("primary");
        print_error(
            "weft: " +
            (job == nullptr ? "nobody has begun '" + args_.job + "'"
                            : begun + ", did not come to its end, and nobody began it again") +
            " for " + std::to_string(std::llround(args_.wait_s)) + " s. " +
            (primary.is_null() ? "Nobody is the primary: " + plain(answer->at("why"))
                               : "'" + plain(primary) +
                                     "' is the primary: the same command has to run there, too"));
        return {.ends_with_status = data_problem};
    }
    void ended(std::uint64_t fencing_token, int status) {
        auto noted =
            ask({{"name", args_.job}, {"run", id_}, {"token", fencing_token}, {"status", status}});
        if (noted) return;
        print_error("weft: '" + args_.job + "' has ended, and the others may not know: " +
                    noted.error().detail + ". If this node is lost now, another one runs it again");
    }

private:
    result<json::value> ask(const json::object& what) {
        if (!node_) {
            auto fresh = client::connect(args_.dir);
            if (!fresh) return fail(fresh.error());
            node_.emplace(std::move(*fresh));
        }
        result<json::value> answer = fail(errc::unreachable, "");
        {
            answer_deadline some(*node_, std::chrono::seconds(15));
            answer = node_->ask("POST", target_of({"primary", "jobs"}), to_text(what));
            if (!answer) answer = fail(some.explain(answer.error()));
        }
        if (!answer) node_.reset();
        return answer;
    }
    [[nodiscard]] bool waited_too_long() const {
        return boot_clock::now() - waits_since_ >= std::chrono::duration<double>(args_.wait_s);
    }
    // Cron mails a command's output, so this prints only what somebody should know.
    void report_end(const json::object& job) const {
        std::string when = "weft: '" + args_.job + "' ran already, at " + plain(job.at("begun")) +
                           " by '" + plain(job.at("by")) + "', and ended with status " +
                           plain(job.at("status"));
        auto age = std::chrono::seconds(job.at("ended_s_ago").to_number<std::int64_t>());
        if (age - (boot_clock::now() - began_) > std::chrono::hours(1)) {
            print_error(when +
                        ". A name is remembered for a week: to run it again, give it another "
                        "one, as in --job nightly-$(date +%F)");
        } else if (::isatty(STDERR_FILENO) == 1) {
            print_error(when);
        }
    }

    const primary_run_command& args_;
    std::string id_;
    std::optional<client> node_;
    boot_clock::time_point began_ = boot_clock::now();
    boot_clock::time_point waits_since_ = began_; // for somebody to begin it
    boot_clock::time_point next_poll_;
    std::uint64_t asked_fencing_token_ = 0;
};

} // namespace

int run(const primary_run_command& args) {
    if (args.program.empty()) {
        print_error("weft primary run: which program? Give it after --, as in 'weft primary run -- "
                    "./pay.sh'");
        return wrong_usage;
    }
    sigset_t awaited;
    sigset_t before;
    sigemptyset(&awaited);
    for (int one : {SIGCHLD, SIGUSR1}) sigaddset(&awaited, one);
    for (int one :
         {SIGTERM, SIGINT, SIGHUP}) { // one that is blocked would come although it is ignored
        struct sigaction now{};
        if (::sigaction(one, nullptr, &now) != 0 || now.sa_handler != SIG_IGN)
            sigaddset(&awaited, one);
    }
    ::pthread_sigmask(SIG_BLOCK, &awaited, &before);
    guarded_program program(args.program, before);
    auto node = client::connect(args.dir);
    if (!node) {
        int status = complain(node.error());
        std::error_code ignored;
        if (args.once || !args.job.empty() || !std::filesystem::is_directory(args.dir, ignored))
            return status;
        print_error("weft: waiting for that node to start");
    } else if (auto now = node->ask("GET", target_of({"primary"})); !now) {
        int status = complain(now.error());
        if (args.once || !args.job.empty()) return status;
        print_error("weft: waiting for that node to start");
    } else if (!now->at("enabled").as_bool()) {
        if (!args.job.empty()) {
            print_error("weft: this cluster elects no primary, which would run '" + args.job +
                        "': run 'weft primary enable' once, at one member");
            return data_problem;
        }
        print_error(
            "weft: waiting: this cluster elects no primary until you run 'weft primary enable'");
    }
    auto allowed = std::make_shared<permission>(std::move(node));
    std::optional<cluster_job> job;
    if (!args.job.empty()) job.emplace(args);
    std::string target =
        job ? target_of({"primary", "jobs"}, {{"job", args.job}, {"run", job->id()}})
            : target_of({"primary", "jobs"});
    if (args.fenced) target += job ? "&fenced=true" : "?fenced=true";
    std::thread([allowed, dir = args.dir, target] { allowed->listen(dir, target); }).detach();

    // The fencing token that the program was started with; 0 while it does not run.
    std::uint64_t running_fencing_token = 0;
    boot_clock::time_point permitted_until;
    bool stop_requested = false;
    bool leaving = false;
    for (;;) {
        permission::state now = allowed->now();
        bool may_run = now.fencing_token != 0 && boot_clock::now() < now.until && !leaving;
        if (running_fencing_token != 0) {
            if (std::exchange(permitted_until, now.until) != now.until)
                program.permit(now.until, now.stop);
            if ((!may_run || now.fencing_token != running_fencing_token) &&
                !std::exchange(stop_requested, true))
                program.stop(now.within);
            if (const auto end = program.ended()) {
                stop_requested =
                    stop_requested || end->has_lapsed; // as while this process was stopped
                std::uint64_t ran = std::exchange(running_fencing_token, 0);
                if (job && !stop_requested) job->ended(ran, end->status);
                if (!stop_requested || leaving) return end->status;
                print_error("weft: this node is the primary no more, and the program has ended");
                if (args.once) return data_problem;
                allowed->ended();
                continue;
            }
        } else if (now.refusal) {
            print_error(
                "weft: the node at " + args.dir +
                " refuses this command, and may be of an older release: " + now.refusal->detail);
            return data_problem;
        } else if (leaving) {
            if (!job) return done;
            print_error("weft: stopped while it waited for '" + args.job +
                        "', which may not have run");
            return data_problem;
        } else {
            cluster_job::decision decision;
            decision.begins = may_run;
            if (job) {
                decision = job->next(may_run ? now.fencing_token : 0);
                if (decision.ends_with_status) return *decision.ends_with_status;
                // The answer may have taken a while.
                std::uint64_t asked = now.fencing_token;
                now = allowed->now();
                may_run = now.fencing_token == asked && boot_clock::now() < now.until;
            }
            if (const auto link = allowed->node(); decision.begins && may_run && link) {
                running_fencing_token = now.fencing_token;
                stop_requested = false;
                program.start(running_fencing_token, now.until, now.stop, decision.again,
                              link->socket());
            }
        }
        // Waits for news, but only briefly, because the node may fall silent. Then takes all pending signals:
        // SIGUSR1 comes first, and would hide a SIGTERM behind it.
        timespec wait{0, 100'000'000};
        for (int signal = 0; (signal = ::sigtimedwait(&awaited, nullptr, &wait)) > 0; wait = {})
            leaving = leaving || signal == SIGTERM || signal == SIGINT || signal == SIGHUP;
    }
}

} // namespace weft
