#include "base/limits.hpp"
#include "base/offer_line.hpp"
#include "node/commands.hpp"
#include "node/drill/fence.hpp"
#include "node/http/api.hpp"
#include "node/http/server.hpp"
#include "node/listen_places.hpp"
#include "node/live_config.hpp"
#include "node/memory_watch.hpp"
#include "node/redis/server.hpp"
#include "node/runbooks/runbook_runner.hpp"
#include "node/service_state.hpp"
#include "node/terminal.hpp"
#include "recovery/open_replica.hpp"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <functional>
#include <future>
#include <mutex>
#include <optional>
#include <sys/resource.h>
#include <unistd.h>

namespace weft {
namespace {

// Raises the limit of open files as far as the system allows. Each peer and each client takes one.
void allow_open_files() {
    rlimit files{};
    if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return;
    files.rlim_cur = files.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &files); // else it refuses connections earlier
}

// Gives clients the time that was asked for. False if another signal came.
bool wait_for_clients(const std::function<std::size_t()>& clients, const stop_request& asked,
                      const sigset_t& stops) {
    using clock = std::chrono::steady_clock;
    auto end = clock::now() + std::chrono::milliseconds(asked.after_ms);
    bool for_ever = asked.when_idle && asked.after_ms == 0;
    while (for_ever || clock::now() < end) {
        if (asked.when_idle && clients() == 0) return true;
        timespec moment{0, 100'000'000};
        if (::sigtimedwait(&stops, nullptr, &moment) > 0) return false;
    }
    return true;
}

// Waits until the node is to stop. Meanwhile it reloads the configuration on SIGHUP, feeds the service
// manager's watchdog while the node lives, and gives unused memory back.
void wait_for_stop(const sigset_t& signals, const service_state& service, const health& how,
                   memory_watch& memory, const std::function<void()>& reload) {
    using clock = std::chrono::steady_clock;
    auto period = service.watchdog().value_or(std::chrono::hours(24));
    auto sign_of_life = clock::now() + period;
    auto next_poll = clock::now();
    for (;;) {
        auto wait =
            std::max(std::min(sign_of_life, next_poll) - clock::now(), clock::duration::zero());
        timespec most{std::chrono::duration_cast<std::chrono::seconds>(wait).count(),
                      wait % std::chrono::seconds(1) / std::chrono::nanoseconds(1)};
        int signal = ::sigtimedwait(&signals, nullptr, &most);
        if (signal == SIGHUP) {
            reload();
        } else if (signal > 0) {
            return;
        }
        if (clock::now() >= sign_of_life) {
            if (service.watchdog() && how.alive()) service.notify("WATCHDOG=1");
            sign_of_life = clock::now() + period;
        }
        if (clock::now() >= next_poll) next_poll = clock::now() + memory.poll();
    }
}

// Warns of a certificate that expires soon, while there is time to get another one.
own_check check_of(const std::shared_ptr<tls_keys>& keys) {
    auto probe = [keys]() -> result<void> {
        auto ends_ms = keys->ends_ms();
        auto now = std::chrono::duration_cast<std::chrono::milliseconds>(
            std::chrono::system_clock::now().time_since_epoch());
        constexpr std::int64_t one_day_ms = 86'400'000;
        std::int64_t left = ends_ms.value_or(INT64_MAX) - now.count();
        if (left > 14 * one_day_ms) return {};
        return fail(errc::outdated, left < 0 ? "this member's certificate has expired: --tls-cert"
                                             : "this member's certificate expires in " +
                                                   std::to_string(left / one_day_ms) +
                                                   " days: --tls-cert");
    };
    return {"certificate", "tls", probe, std::chrono::hours(1), std::chrono::seconds(5), false};
}

// A wrong --listen would look healthy otherwise: the node waits for its address.
own_check check_of(std::vector<std::string> places) {
    auto probe = [places = std::move(places)]() -> result<void> {
        auto missing = missing_places(places, place_names::looked_up);
        if (missing.empty()) return {};
        return fail(errc::unreachable,
                    comma_list(missing) + ": this machine does not have that address now");
    };
    return {.name = "listen", .look = probe};
}

// What to do if a new replica is meant to begin, in spite of --must-exist.
std::string how_to_begin_anew() {
    return std::string("; to begin a new one there, leave out --must-exist") +
           (std::getenv("WEFT_MUST_EXIST") == nullptr
                ? ""
                : ", which weft.service gives until you remove /etc/weft/had-data");
}

int refuse(const error& why) {
    int status = complain(why);
    return why.code == errc::invalid_argument ? wrong_usage : status;
}

} // namespace

int run(const serve_command& args) {
    // Blocks these signals before any thread starts, so that only this thread takes them.
    sigset_t stops;
    sigemptyset(&stops);
    sigaddset(&stops, SIGTERM);
    sigaddset(&stops, SIGINT);
    sigset_t signals = stops;
    sigaddset(&signals, SIGHUP); // also comes when the terminal is closed; the node goes on
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    allow_open_files();
    service_state service;
    event_log log(args.log);
    auto print_event = [&log](const log_event& event) { log(event); };

    if (auto good = check_directory(args.dir); !good) return refuse(good.error());
    replica_options options = args.options;
    options.cluster = cluster_name_or_default(options.cluster, args.dir);
    if (options.name.empty()) options.name = member_name_in(args.dir);
    if (options.name.empty()) options.name = default_member_name(args.dir);
    if (auto good = check_places(args); !good) return refuse(good.error());
    std::string control = args.dir + "/control.sock";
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
    options.transports["exec"] = over_programs();
    auto opened = open_replica(args.dir, options, print_event);
    if (!opened) return refuse(opened.error());
    replica& node = **opened;
    health how(node);
    api routes(node);
    routes.set_health(how);
    dr_settings dr = args.dr;
    dr.stores = {options.archive, {.url = options.backups.url, .store = options.backups.store}};
    dr.archive_is_inside = whole_url(options.archive.url).starts_with(whole_url(args.dir));
    routes.expects(std::move(dr));
    for (const configured_check& one : args.checks) how.add(check_of(one));
    runbook_worker runbooks(node, args.dir);
    live_config config(args, node, log);
    routes.on_reload = [&config] {
        auto changed = config.reload();
        if (!changed) return refusal(changed.error());
        boost::json::object out;
        for (auto [name, all] : {std::pair("applied", &changed->applied),
                                 std::pair("need_restart", &changed->need_restart)})
            out[name] = boost::json::array(all->begin(), all->end());
        return ok(out);
    };
    routes.on_link = [&opened](int socket) { opened->accept(own_stream(socket), "stdio:"); };
    std::mutex stop_mutex;
    stop_request asked;
    routes.on_stop = [&](const stop_request& what) {
        {
            std::lock_guard hold(stop_mutex);
            asked = what;
        }
        ::kill(::getpid(), SIGTERM);
    };
    std::shared_ptr<tls_keys> keys;
    if (options.tls.given()) { // without events: the replica's own keys report changed files
        auto loaded = tls_keys::load(options.tls, [](const log_event&) {});
        if (!loaded) return refuse(loaded.error());
        keys = std::move(*loaded);
        routes.key_pin = [keys] { return keys->pin(); };
        routes.curl_pin = [keys] { return keys->curl_pin(); };
        how.add(check_of(keys));
    }
    auto server = http_server::open(
        routes, {control, args.http, args.probe, limits::buffer_share(options.buffer_bytes_max),
                 print_event, keys, args.insecure_listen, args.http_names});
    if (!server) return refuse(server.error());
    std::unique_ptr<redis_server> redis;
    if (!args.redis.listen.empty()) {
        auto started =
            redis_server::open(node, {args.redis, print_event, keys, args.insecure_listen});
        if (!started) return refuse(started.error());
        redis = std::move(*started);
    }

    std::vector<std::string> places = node.listening();
    std::string listening = comma_list(places);
    std::string http = (*server)->tcp_url();
    if (!http.empty()) node.advertise_http(http);
    places.push_back(http);
    if (std::string probe = (*server)->probe_url(); !probe.empty()) {
        http += (http.empty() ? "" : ", ") + ("probes on " + probe);
        places.push_back(probe);
    }
    if (redis) {
        http += (http.empty() ? "" : ", ") + redis->url();
        places.push_back(redis->url());
    }
    how.add(check_of(std::move(places)));
    std::string ready =
        one_line("ready: " + options.name + " (" + to_string(node.id()) + ") of cluster " +
                 options.cluster + ", listening on " + (listening.empty() ? "nothing" : listening) +
                 ", control socket " + control + (http.empty() ? "" : ", ") + http);
    offer_line(STDOUT_FILENO, ready);
    start_notice.reset();
    service.notify("READY=1\nSTATUS=" + ready);

    memory_watch memory(node, [&](const std::function<void()>& what) {
        (*server)->on_each_thread(what);
        if (redis) redis->on_its_thread(what);
    });
    wait_for_stop(signals, service, how, memory, [&] {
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
    print_event(
        {severity::info, "node.stopping", "it was asked to stop; a signal stops it at once"});
    how.drain("it is stopping");
    stop_request stop_asked;
    {
        std::lock_guard hold(stop_mutex);
        stop_asked = asked;
    }
    auto lives = [&how] { return how.alive().has_value(); };
    bool hurry = false;
    {
        more_time stop_notice(service, lives, std::chrono::hours(24 * 365));
        auto clients = [&] { return (*server)->clients() + (redis ? redis->clients() : 0); };
        hurry = !wait_for_clients(clients, stop_asked, stops);
    }
    // From here on, another signal ends the process without a clean stop.
    std::signal(SIGTERM, SIG_DFL);
    std::signal(SIGINT, SIG_DFL);
    pthread_sigmask(SIG_UNBLOCK, &stops, nullptr);
    // The remaining steps have time limits of their own.
    more_time stop_notice(service, lives,
                          std::chrono::minutes(5) +
                              std::chrono::milliseconds(node.primary().settings.stop_ms) +
                              std::chrono::milliseconds(options.close_ms_max));
    if (!hurry) {
        std::promise<void> left;
        node.leave_primary([&left](const result<void>&) { left.set_value(); });
        left.get_future().wait();
    }
    if (redis) redis->stop();
    (*server)->finish(std::chrono::seconds(5));
    auto closed = node.close();
    server->reset();
    return closed ? done : complain(closed.error());
}

} // namespace weft
