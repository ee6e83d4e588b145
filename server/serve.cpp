#include "server/serve.hpp"

#include "base/descriptors.hpp"
#include "base/one_line.hpp"
#include "recovery/accept_stream.hpp"
#include "recovery/stores/whole_url.hpp"
#include "replica/member/engine_port.hpp"
#include "server/editors/server.hpp"
#include "server/http/control_port.hpp"
#include "server/http/origin.hpp"
#include "server/http/server.hpp"
#include "server/listen_places.hpp"
#include "server/redis/server.hpp"
#include "server/runbooks/runbook_runner.hpp"
#include "server/service_state.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h> // IWYU pragma: keep (has fmt::join from version 11 on)

#include <optional>
#include <thread>

namespace weft {
namespace {

// Warns of a certificate that expires soon, while there is time to get another one.
own_check certificate_check(const std::shared_ptr<tls_keys>& keys) {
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
own_check address_check(std::vector<std::string> places) {
    auto probe = [places = std::move(places)]() -> result<void> {
        auto missing = missing_places(places, place_names::looked_up);
        if (missing.empty()) return {};
        return fail(errc::unreachable,
                    fmt::format("{}: this machine does not have that address now",
                                fmt::join(missing, ", ")));
    };
    return {.name = "listen", .look = probe};
}

// Takes events on any thread. The replica's sink takes them on the loop.
std::function<void(const log_event&)> events_of(engine_port& port) {
    return [&port](const log_event& event) {
        port.run().post([weak = std::weak_ptr(port.shared()), event] {
            if (auto to = weak.lock()) to->environment().events.on(event);
        });
    };
}

// Calls a function of the application. What that throws is no fault of weft.
result<void> call_hook(engine_port& port, std::string_view name,
                       const std::function<void()>& hook) {
    std::string text = fmt::format("{} of the application threw an exception", name);
    try {
        hook();
        return {};
    } catch (const std::exception& why) {
        text += fmt::format(": {}", why.what());
    } catch (...) {
        text += " that is no std::exception";
    }
    events_of(port)({severity::error, "callback.threw", text + ". The replica goes on"});
    return fail(errc::aborted, text);
}

http_response answer_of(const result<reloaded>& changed) {
    if (!changed) return refusal(changed.error());
    return ok(
        boost::json::object{{"applied", boost::json::value_from(changed->applied)},
                            {"need_restart", boost::json::value_from(changed->need_restart)}});
}

dr_settings with_stores(dr_settings dr, engine_port& port) {
    const engine_options& options = port.options();
    dr.stores = {options.archive, {.url = options.backups.url, .store = options.backups.store}};
    for (const auto& [address, region] : dr.places) {
        if (!options.archive.url.empty() && options.archive.url.find(address) != std::string::npos)
            dr.archive_region = region;
    }
    if (whole_url(options.archive.url).starts_with(whole_url(port.files().place())))
        dr.archive_region = options.region;
    return dr;
}

// The servers find the directory by its path, which somebody may have moved.
result<void> check_unmoved(disk& files) {
    auto own = files.facts();
    if (!own) return fail(own.error());
    auto there = native_folder::open(files.place()).and_then(&native_folder::facts);
    if (there && there->inode == own->inode) return {};
    return fail(errc::not_found,
                files.place() +
                    " is not the replica's directory any more: it was moved or replaced");
}

} // namespace

struct servers::parts {
    explicit parts(replica& of) : node(of), checks(of), routes(of) {}
    [[nodiscard]] result<void> open(const serve_options& options);
    void end_supervised_programs();

    home_process home;
    replica& node;
    weft::health checks;
    api routes;
    std::string control_path;
    std::unique_ptr<http_server> http;
    std::unique_ptr<redis_server> redis;
    std::unique_ptr<editor_server> editors;
    std::optional<runbook_worker> runbooks;
    const service_state* service = nullptr; // if it is notified
    std::jthread watchdog;
    std::optional<more_time> stop_notice;
};

result<void> servers::parts::open(const serve_options& options) {
    engine_port& port = engine_port::of(node);
    const auto& primary = port.options().primary;
    if (primary && !primary->stays_in_region && options.dr.keeps_primary_in_region())
        return fail(errc::invalid_argument,
                    "the settings of the primary let its role leave a region, and those of `dr` do "
                    "not: set `primary_moves` in `dr`, or let the primary stay in its region");
    if (!options.weft_program.empty() && !options.control_socket)
        return fail(
            errc::invalid_argument,
            "`weft_program` reaches this member by its control socket: set `control_socket`");
    if (auto there = options.control_socket ? check_unmoved(port.files()) : result<void>(); !there)
        return there;
    for (own_check one : options.checks) {
        if (one.name == "listen" || one.name == "certificate")
            one.name.insert(0, "own:"); // as health does
        checks.add(std::move(one));
    }
    routes.set_health(checks);
    const dr_settings dr = with_stores(options.dr, port);
    checks.expect({dr.rto_s, dr.rpo_s, dr.archive_region, dr.keeps_primary_in_region()});
    routes.expects(dr);
    if (!options.weft_program.empty() || !options.actions.empty()) {
        const runbook_means means{options.weft_program, options.actions};
        routes.check_runbook = [means](const runbook& book) { return means.check(book); };
        runbooks.emplace(node, port.files().place(), means);
    }
    if (options.on_stop) {
        routes.on_stop = [&port, stop = options.on_stop](const stop_request& what) {
            (void)call_hook(port, "on_stop", [&] { stop(what); }); // the request has its answer
        };
    }
    if (options.on_reload) {
        routes.on_reload = [&port, reload = options.on_reload] {
            result<reloaded> changed;
            auto called = call_hook(port, "on_reload", [&] { changed = reload(); });
            return called ? answer_of(changed) : refusal(called.error());
        };
    }
    routes.on_link = [this](int socket) { accept_stream(node, own_stream(socket), "stdio:"); };

    std::shared_ptr<tls_keys> keys;
    if (port.options().tls.given()) { // without events: the replica's own keys report changed files
        auto loaded = tls_keys::load(port.options().tls, [](const log_event&) {});
        if (!loaded) return fail(loaded.error());
        keys = std::move(*loaded);
        routes.key_pin = [keys] { return keys->pin(); };
        routes.curl_pin = [keys] { return keys->curl_pin(); };
        checks.add(certificate_check(keys));
    }
    if (options.control_socket) control_path = control_path_in(port.files().place());
    const bool trusts_local_users = port.options().trust_local_users;
    auto for_http =
        http_server::open(routes, {control_path, options.http, options.probe,
                                   limits::buffer_share(port.options().buffer_bytes_max),
                                   events_of(port), keys, options.insecure_listen,
                                   options.http_names, trusts_local_users, options.http_idle_ms});
    if (!for_http) return fail(for_http.error());
    http = std::move(*for_http);
    if (!options.editors.listen.empty()) {
        auto for_editors = editor_server::open(node, {options.editors, events_of(port), keys,
                                                      options.insecure_listen, options.http_names,
                                                      trusts_local_users});
        if (!for_editors) return fail(for_editors.error());
        editors = std::move(*for_editors);
    }
    if (options.redis.listen.empty()) return {};
    auto for_redis = redis_server::open(
        node, {options.redis, events_of(port), keys, options.insecure_listen, trusts_local_users});
    if (!for_redis) return fail(for_redis.error());
    redis = std::move(*for_redis);
    return {};
}

// A program of 'weft primary run' counts as ended with its connection. So it is stopped before that.
void servers::parts::end_supervised_programs() {
    if (http && http->has_supervisors()) (void)node.leave_primary();
}

void servers::destroy(parts* owned) {
    if (owned->home.left()) return; // the threads and the socket's file are the parent's
    owned->end_supervised_programs();
    delete owned;
}

result<servers> serve(replica& of, const serve_options& options) {
    if (!of.area_name().empty())
        return fail(errc::invalid_argument, "serve takes the whole replica, and not its area '" +
                                                of.area_name() + "': the servers reach all areas");
    if (engine_port& port = engine_port::of(of); port.closed()) return fail(port.why_closed());
    for (const std::string& name : options.http_names) {
        if (auto good = check_http_name(name); !good) return fail(good.error());
    }
    servers out(new servers::parts(of));
    if (auto opened = out.parts_->open(options); !opened) return fail(opened.error());
    if (!out.http_url().empty()) of.advertise_http(out.http_url());
    std::vector<std::string> places = of.listening();
    places.insert(places.end(),
                  {out.http_url(), out.probe_url(), out.redis_url(), out.editors_url()});
    out.health().add(address_check(std::move(places)));
    if (options.notifies) {
        servers::parts& made = *out.parts_;
        made.service = &service_state::of_process();
        made.service->notify("READY=1\nSTATUS=" + out.summary());
        made.watchdog =
            feed_watchdog(*made.service, [&made] { return made.checks.alive().has_value(); });
    }
    return out;
}

std::string servers::control_path() const { return parts_->control_path; }
std::string servers::http_url() const { return parts_->http->tcp_url(); }
std::string servers::probe_url() const { return parts_->http->probe_url(); }
std::string servers::redis_url() const { return parts_->redis ? parts_->redis->url() : ""; }
std::string servers::editors_url() const { return parts_->editors ? parts_->editors->url() : ""; }
health& servers::health() const { return parts_->checks; }

std::size_t servers::clients() const {
    return parts_->http->clients() + (parts_->redis ? parts_->redis->clients() : 0) +
           (parts_->editors ? parts_->editors->clients() : 0);
}

std::string servers::summary() const {
    const replica& node = parts_->node;
    const replica_status status = node.status().value_or(replica_status());
    const std::vector<std::string> listening = node.listening();
    std::string out =
        fmt::format("ready: {} ({}) of cluster {}, listening on {}", node.name(),
                    to_string(node.id()), status.cluster,
                    listening.empty() ? "nothing" : fmt::format("{}", fmt::join(listening, ", ")));
    for (const auto& [label, place] :
         {std::pair{"control socket ", control_path()},
          {"", http_url()},
          {"probes on ", probe_url()},
          {"", redis_url()},
          {"editors on ", editors_url()},
          {"devices on ", fmt::format("{}", fmt::join(status.devices.listening, ", "))}}) {
        if (!place.empty()) out += fmt::format(", {}{}", label, place);
    }
    return one_line(out);
}

void servers::stop(const stop_request& asked, const std::stop_token& hurry) {
    using namespace std::chrono;
    auto ask_for_time = [&all = *parts_](milliseconds most) {
        if (all.service != nullptr)
            all.stop_notice.emplace(
                *all.service, [&all] { return all.checks.alive().has_value(); }, most);
    };
    if (parts_->service != nullptr) parts_->service->notify("STOPPING=1");
    health().drain("its service stops");
    parts_->watchdog = {}; // the notices below feed it
    ask_for_time(hours(24 * 365));
    const auto end = steady_clock::now() + milliseconds(asked.after_ms);
    const bool has_no_end = asked.when_idle && asked.after_ms == 0;
    while ((has_no_end || steady_clock::now() < end) && !hurry.stop_requested() &&
           !(asked.when_idle && clients() == 0))
        std::this_thread::sleep_for(milliseconds(20));
    // The remaining steps, and the close, have time limits of their own.
    replica& node = parts_->node;
    ask_for_time(minutes(5) + milliseconds(node.primary().settings.stop_ms) +
                 milliseconds(engine_port::of(node).options().close_ms_max));
    (void)node.leave_primary();
    finish();
}

void servers::finish(std::chrono::milliseconds patience) {
    if (parts_->redis) parts_->redis->stop();
    if (parts_->editors) parts_->editors->stop();
    parts_->http->finish(patience);
}

void servers::on_each_thread(const std::function<void()>& task) {
    parts_->http->on_each_thread(task);
    if (parts_->redis) parts_->redis->on_its_thread(task);
    if (parts_->editors) parts_->editors->on_its_thread(task);
}

} // namespace weft
