#include "server/serve.hpp"

#include "base/system/process.hpp"
#include "base/unreadable_block.hpp"
#include "node/address_limit.hpp"
#include "node/commands.hpp"
#include "node/live_config.hpp"
#include "node/memory_watch.hpp"
#include "node/runbooks/runbook_runner.hpp"
#include "node/service_state.hpp"
#include "node/terminal.hpp"
#include "recovery/open_replica.hpp"
#include "recovery/opening.hpp"
#include "server/config/config_file.hpp"
#include "server/http/control_port.hpp"
#include "server/http/server.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <mutex>
#include <optional>
#include <thread>

namespace weft {
namespace {

// Gives clients the time that was asked for, or until another signal comes.
void wait_for_clients(const std::function<std::size_t()>& clients, const stop_request& asked) {
    using clock = std::chrono::steady_clock;
    auto end = clock::now() + std::chrono::milliseconds(asked.after_ms);
    bool for_ever = asked.when_idle && asked.after_ms == 0;
    while (for_ever || clock::now() < end) {
        if (asked.when_idle && clients() == 0) return;
        if (await_signal(std::chrono::milliseconds(100)) == process_signal::stop) return;
    }
}

// Waits until the node is to stop. Meanwhile it reloads the configuration on SIGHUP, feeds the service
// manager's watchdog while the node lives, and gives unused memory back.
void wait_for_stop(const service_state& service, const health& how, memory_watch& memory,
                   const std::function<void()>& reload) {
    using clock = std::chrono::steady_clock;
    auto period = service.watchdog().value_or(std::chrono::hours(24));
    auto sign_of_life = clock::now() + period;
    auto next_poll = clock::now();
    for (;;) {
        auto wait =
            std::max(std::min(sign_of_life, next_poll) - clock::now(), clock::duration::zero());
        const process_signal came = await_signal(wait);
        if (came == process_signal::stop) return;
        if (came == process_signal::reload) reload();
        if (clock::now() >= sign_of_life) {
            if (service.watchdog() && how.alive()) service.notify("WATCHDOG=1");
            sign_of_life = clock::now() + period;
        }
        if (clock::now() >= next_poll) next_poll = clock::now() + memory.poll();
    }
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
    service_state service;
    event_log log(args.log);
    std::atomic<bool> needs_rebuild{false};
    auto print_event = [&](const log_event& event) {
        log(event);
        if (event.what == "replica.stopped" && event.text.ends_with(unreadable_block::remedy) &&
            !needs_rebuild.exchange(true))
            signal_own_stop();
    };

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
    options.transports["exec"] = over_programs();
    auto opened = open_replica(args.dir, options, print_event);
    if (!opened) return refuse(opened.error());
    replica& node = **opened;
    runbook_worker runbooks(node, args.dir);
    live_config config(args, node, log);
    std::mutex stop_mutex;
    stop_request asked;
    serve_options serving = serve_options_of(args);
    serving.on_stop = [&](const stop_request& what) {
        {
            std::lock_guard hold(stop_mutex);
            asked = what;
        }
        signal_own_stop();
    };
    serving.on_reload = [&config] { return config.reload(); };
    serving.runbooks = toml_runbooks();
    auto server = serve(node, serving);
    if (!server) return refuse(server.error());
    health& how = server->health();

    std::string listening = comma_list(node.listening());
    std::string places = control;
    std::string probe = server->probe_url();
    std::string editors = server->editors_url();
    for (const std::string& url :
         {server->http_url(), probe.empty() ? "" : "probes on " + probe, server->redis_url(),
          editors.empty() ? "" : "editors on " + editors})
        places += url.empty() ? "" : ", " + url;
    auto status = node.status();
    if (!status) return refuse(status.error());
    if (!status->devices.listening.empty())
        places += ", devices on " + comma_list(status->devices.listening);
    std::string ready =
        one_line("ready: " + node.name() + " (" + to_string(node.id()) + ") of cluster " +
                 status->cluster + ", listening on " + (listening.empty() ? "nothing" : listening) +
                 ", control socket " + places);
    offer_line(standard_output, ready);
    start_notice.reset();
    service.notify("READY=1\nSTATUS=" + ready);

    memory_watch memory(node,
                        [&](const std::function<void()>& what) { server->on_each_thread(what); });
    wait_for_stop(service, how, memory, [&] {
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
    service.notify("STOPPING=1");
    if (needs_rebuild) { // a failure, so that the service manager starts the node again
        std::this_thread::sleep_for(std::chrono::seconds(2)); // clients still get the reason
        server->finish();
        return complain(node.position().error());
    }
    print_event(
        {severity::info, "node.stopping", "it was asked to stop; a signal stops it at once"});
    how.drain("it is stopping");
    stop_request stop_asked;
    {
        std::lock_guard hold(stop_mutex);
        stop_asked = asked;
    }
    auto lives = [&how] { return how.alive().has_value(); };
    {
        more_time stop_notice(service, lives, std::chrono::hours(24 * 365));
        auto clients = [&] { return server->clients(); };
        wait_for_clients(clients, stop_asked);
    }
    // From here on, another signal ends the process without a clean stop.
    release_stop_signals();
    // The remaining steps have time limits of their own.
    more_time stop_notice(service, lives,
                          std::chrono::minutes(5) +
                              std::chrono::milliseconds(node.primary().settings.stop_ms) +
                              std::chrono::milliseconds(options.close_ms_max));
    if (options.close_ms_max == 0) { // such a close does not hand the role over
        std::promise<void> left;
        node.leave_primary([&left](const result<void>&) { left.set_value(); });
        left.get_future().wait();
    }
    server->finish();
    auto closed = node.close();
    return closed ? done : complain(closed.error());
}

} // namespace weft
