#include "server/serve.hpp"

#include "base/system/process.hpp"
#include "node/address_limit.hpp"
#include "node/commands.hpp"
#include "node/live_config.hpp"
#include "node/memory_watch.hpp"
#include "node/terminal.hpp"
#include "recovery/open_replica.hpp"
#include "recovery/opening.hpp"
#include "server/config/config_file.hpp"
#include "server/http/control_port.hpp"
#include "server/http/server.hpp"
#include "server/service_state.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <mutex>
#include <optional>
#include <stop_token>
#include <thread>

namespace weft {
namespace {

// Waits until the node is to stop. Meanwhile it reloads the configuration on SIGHUP, and gives unused memory
// back.
void wait_for_stop(memory_watch& memory, const std::function<void()>& reload) {
    using clock = std::chrono::steady_clock;
    for (auto next_poll = clock::now();;) {
        const process_signal came =
            await_signal(std::max(next_poll - clock::now(), clock::duration::zero()));
        if (came == process_signal::stop) return;
        if (came == process_signal::reload) reload();
        if (clock::now() >= next_poll) next_poll = clock::now() + memory.poll();
    }
}

// During a stop, the second signal ends the wait for clients, and a further one ends the process. A
// supervisor sends the first one as soon as its stop hook has returned, so that one changes nothing.
std::jthread watch_signals(int seen, bool waits_for_clients, std::stop_source hurry) {
    return std::jthread([=](const std::stop_token& over) mutable {
        while (!over.stop_requested()) {
            if (await_signal(std::chrono::milliseconds(10)) != process_signal::stop || ++seen < 2)
                continue;
            if (waits_for_clients && hurry.request_stop()) continue;
            release_stop_signals();
            signal_own_stop();
        }
    });
}

// What to do if a new replica is meant to begin, in spite of --must-exist.
std::string how_to_begin_anew() {
    return std::string("; to begin a new one there, leave out --must-exist") +
           (!environment_variable("WEFT_MUST_EXIST")
                ? ""
                : ", which weft.service gives until you remove /etc/weft/had-data");
}

int refuse(const error& why) {
    int status = complain(why);
    return why.code == errc::invalid_argument ? wrong_usage : status;
}

} // namespace

int run(const serve_command& args) {
    hold_signals();
    allow_descriptors(UINT64_MAX); // each peer and each client takes one
    service_state::hide_from_children();
    const service_state& service = service_state::of_process();
    event_log log(args.log);
    std::atomic<bool> has_failed{false};
    auto print_event = [&](const log_event& event) { log(event); };

    if (auto good = check_directory(args.dir); !good) return refuse(good.error());
    auto completed = completed_options(args.dir, args.options);
    if (!completed) return refuse(completed.error());
    replica_options& options = *completed;
    if (auto good = check_places(args); !good) return refuse(good.error());
    std::string control = control_path_in(args.dir);
    if (auto fits = check_socket_path(control); !fits) return refuse(fits.error());

    // Reading a large log takes a while, so the service manager is asked for more time.
    std::optional<more_time> start_notice;
    start_notice.emplace(service, [] { return true; }, std::chrono::hours(1));
    if (args.must_exist) {
        auto there = check_replica_in(args.dir);
        if (!there) return refuse({there.error().code, there.error().detail + how_to_begin_anew()});
    }
    if (args.repair) {
        auto report = repair_replica(args.dir, options);
        if (!report && report.error().code != errc::not_found) return refuse(report.error());
        if (report && (report->needed || !report->regained.empty())) {
            for (const std::string& line : describe(*report))
                print_event({severity::warning, "repair.done", line});
        }
    }
    if (may_run_out_of_addresses()) {
        print_event({severity::warning, "memory.address_limit",
                     "under 'ulimit -v' or '-d' this program can abort when it is busy, because it "
                     "cannot change its allocator. Limit its memory with a cgroup, or use a "
                     "dynamically linked weft"});
    }
    options.is_dedicated = true;
    options.on_failure = [&](const error&) {
        has_failed = true;
        signal_own_stop();
    };
    options.transports["exec"] = over_programs();
    auto opened = open_replica(args.dir, options, print_event);
    if (!opened) return refuse(opened.error());
    replica& node = **opened;
    live_config config(args, node, log);
    std::mutex stop_mutex;
    std::optional<stop_request> asked;
    std::stop_source hurry;

    serve_options serving = serve_options_of(args);
    serving.on_stop = [&](const stop_request& what) {
        std::lock_guard hold(stop_mutex);
        if (asked && what.after_ms == 0 && !what.when_idle) hurry.request_stop();
        if (asked) return;
        asked = what;
        signal_own_stop();
    };
    serving.on_reload = [&config] { return config.reload(); };
    serving.weft_program = path_of_program();
    serving.notifies = true;
    auto server = serve(node, serving);
    if (!server) return refuse(server.error());
    offer_line(standard_output, server->summary());
    start_notice.reset();

    memory_watch memory(node,
                        [&](const std::function<void()>& what) { server->on_each_thread(what); });
    wait_for_stop(memory, [&] {
        auto now = std::chrono::steady_clock::now().time_since_epoch();
        service.notify("RELOADING=1\nMONOTONIC_USEC=" +
                       std::to_string(now / std::chrono::microseconds(1)));
        auto changed = config.reload();
        std::string text = changed ? "changed:" : changed.error().detail;
        for (const std::string& name : changed ? changed->applied : std::vector<std::string>())
            text += " " + name;
        if (changed && !changed->need_restart.empty()) text += "; needs a restart:";
        for (const std::string& name : changed ? changed->need_restart : std::vector<std::string>())
            text += " " + name;
        log({changed ? severity::info : severity::warning, "config.reloaded", text});
        service.notify("READY=1");
    });
    if (has_failed) { // the exit status is a failure, so that the service manager starts the node again
        service.notify("STOPPING=1");
        std::this_thread::sleep_for(std::chrono::seconds(2)); // clients still get the reason
        server->finish();
        return complain(node.position().error());
    }
    print_event({severity::info, "node.stopping",
                 "it was asked to stop; a second signal stops it at once"});
    std::unique_lock hold(stop_mutex);
    const int signals_seen = asked ? 0 : 1;
    const stop_request how = asked ? *asked : asked.emplace();
    const std::jthread signals =
        watch_signals(signals_seen, how.after_ms > 0 || how.when_idle, hurry);
    hold.unlock();
    server->stop(how, hurry.get_token());
    auto closed = node.close();
    return closed ? done : complain(closed.error());
}

} // namespace weft
