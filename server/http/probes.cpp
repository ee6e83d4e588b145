#include "json/text.hpp"
#include "server/http/api.hpp"
#include "server/http/archive_json.hpp"

#include <algorithm>
#include <array>

// How the node is, for load balancers, supervisors and people. docs/health.md
namespace weft {
namespace json = boost::json;
namespace {

constexpr std::array probe_paths = {"livez",   "readyz",  "health",    "metrics",
                                    "primary", "replica", "read-write"};

std::vector<std::string> names_in(std::string_view list) {
    std::vector<std::string> out;
    while (!list.empty()) {
        std::size_t end = std::min(list.find(','), list.size());
        if (end > 0) out.emplace_back(list.substr(0, end));
        list.remove_prefix(std::min(end + 1, list.size()));
    }
    return out;
}

http_response probe_answer(bool good, std::string body) {
    return {good ? 200U : 503U, std::move(body), "text/plain; charset=utf-8"};
}

// A line for each check that keeps the node from being ready; with `all`, for every check. [-] fails, [!]
// warns.
std::string lines_of(const health_report& report, const std::vector<std::string>& without,
                     bool all) {
    std::string out;
    for (const health_finding& one : report.findings) {
        bool left_out = std::find(without.begin(), without.end(), one.name) != without.end();
        bool bad = one.own && one.level == health_level::fail && !left_out;
        if (!bad && !all) continue;
        out += (bad                                           ? "[-] "
                : one.level == health_level::pass || left_out ? "[+] "
                                                              : "[!] ") +
               one.name + ": " + (left_out ? "left out" : one.text) + "\n";
    }
    return out;
}

} // namespace

json::object json_of(const health_report& report, const std::string& name, std::uint64_t now_ms) {
    json::object checks;
    for (const health_finding& one : report.findings) {
        json::object found{{"status", to_string(one.level)},
                           {"output", one.text},
                           {"componentType", one.own ? "node" : "other"},
                           {"time", time_or_null(now_ms)}};
        if (one.observed) found["observedValue"] = *one.observed;
        if (!one.unit.empty()) found["observedUnit"] = one.unit;
        if (!one.group.empty()) found["group"] = one.group;
        checks[one.name] = json::array{std::move(found)};
    }
    return {{"status", to_string(report.level())},
            {"ready", report.ready()},
            {"serviceId", name},
            {"checks", std::move(checks)}};
}

bool api::is_probe(const http_request& request) {
    return request.path.size() == 1 &&
           std::find(probe_paths.begin(), probe_paths.end(), request.path[0]) != probe_paths.end();
}

http_response api::probe(const http_request& request) const {
    bool asks = request.method == "GET" || request.method == "OPTIONS";
    if (health_ == nullptr || !is_probe(request) || !asks) {
        return refusal(404, {errc::not_found, "there are GET /livez, /readyz, /health, /metrics, "
                                              "/primary, /replica and /read-write"});
    }
    const std::string& path = request.path[0];
    if (path != "livez" && !request.by.prefix.empty()) {
        return refusal(
            {errc::forbidden, "this access token is for objects whose keys begin with '" +
                                  request.by.prefix + "', and for nothing else"});
    }
    auto verbose = flag(request, "verbose");
    if (!verbose) return refusal(verbose.error());
    std::vector<std::string> without = names_in(request.parameter("exclude"));
    if (path == "livez") {
        auto lives = health_->alive();
        std::string body = lives ? "alive\n" : lives.error().detail + "\n";
        return probe_answer(lives.has_value(),
                            (*verbose ? "[" + std::string(lives ? "+" : "-") + "] loop: " : "") +
                                body);
    }
    if (path == "metrics")
        return {200, health_->metrics(), "text/plain; version=0.0.4; charset=utf-8"};
    const health_report report = health_->report();
    bool ready = report.ready(without);
    if (path == "readyz") {
        std::string body = lines_of(report, without, *verbose);
        return probe_answer(ready, body + (ready ? "ready\n" : "not ready\n"));
    }
    if (path == "health") {
        return {report.level() == health_level::fail ? 503U : 200U,
                to_text(json_of(report, node_.name(), node_.wall_ms())) + '\n',
                "application/health+json"};
    }
    const std::string but = ready ? "\n" : ", but is not ready: see /readyz\n";
    primary_status primary = node_.primary();
    if (path == "primary" || path == "replica")
        return probe_answer(ready && primary.here == (path == "primary"),
                            (primary.here ? "it is the primary" : "it is not the primary") + but);
    bool writes = ready && !node_.read_only();
    return probe_answer(writes,
                        (node_.read_only() ? "it takes no writes" : "it takes writes") + but);
}

http_response api::health_now() const {
    if (health_ == nullptr)
        return refusal({errc::not_found, "this node does not report its health"});
    return ok(json_of(health_->report(), node_.name(), node_.wall_ms()));
}

void api::stop(const http_request& request, const reply_function& reply) {
    auto after_s = number<std::int64_t>(request, "after_s", 0);
    if (!after_s) return reply(refusal(after_s.error()));
    constexpr std::int64_t after_s_max = 1'000'000'000;
    if (*after_s > after_s_max)
        return reply(
            refusal({errc::over_limit, "after_s must be at most " + std::to_string(after_s_max)}));
    auto when_idle = flag(request, "when_idle");
    if (!when_idle) return reply(refusal(when_idle.error()));
    if (!on_stop)
        return reply(refusal(
            {errc::not_found, "this node cannot be stopped over HTTP: it stops with its program"}));
    reply(ok(json::object{{"stopping", true}}));
    on_stop({*after_s * 1'000, *when_idle});
}

} // namespace weft
