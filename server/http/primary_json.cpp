#include "server/http/primary_json.hpp"

#include "json/fields.hpp"
#include "server/http/archive_json.hpp"
#include "server/http/or_null.hpp"

#include <algorithm>
#include <cmath>

namespace weft {
namespace json = boost::json;
namespace {

field_reader seconds(std::string_view name, std::int64_t& into_ms) {
    return [name, &into_ms](const json::value& input) -> result<void> {
        boost::system::error_code bad;
        auto number = input.to_number<double>(bad);
        if (bad || !input.is_number() || number < 0 || number > 1e9)
            return fail(wrong_field(name, "a number of seconds"));
        into_ms = std::llround(number * 1'000);
        return {};
    };
}

double seconds_of(std::int64_t ms) { return static_cast<double>(ms) / 1'000; }

} // namespace

json::object json_of(const primary_settings& how) {
    return {{"promote", to_string(how.by)},
            {"failback_s",
             how.failback_ms < 0 ? json::value() : json::value(seconds_of(how.failback_ms))},
            {"stop_s", seconds_of(how.stop_ms)},
            {"heartbeat_s", seconds_of(how.times.heartbeat_ms)},
            {"silence_s", seconds_of(how.times.silence_ms)},
            {"stay_in_region", how.stays_in_region}};
}

json::object json_of(const failover& how) {
    return {{"token", how.token},
            {"from", how.from},
            {"to", how.to},
            {"why", how.why},
            {"missed", time_or_null(how.missed_ms)},
            {"elected", time_or_null(how.elected_ms)},
            {"caught_up", time_or_null(how.caught_up_ms)},
            {"elected_after_ms", how.elected_ms - std::min(how.missed_ms, how.elected_ms)},
            {"caught_up_after_ms",
             how.caught_up_ms == 0
                 ? json::value()
                 : json::value(how.caught_up_ms - std::min(how.missed_ms, how.caught_up_ms))},
            {"missing_operations", how.missing},
            {"missing_from",
             how.missing == 0 ? json::value() : json::value(to_string(how.missing_first))}};
}

json::object json_of(const primary_status& now) {
    json::array voters;
    for (const voter_status& one : now.voters) {
        voters.push_back(json::object{{"name", one.name},
                                      {"self", one.self},
                                      {"linked", one.linked},
                                      {"relayed", one.relayed}});
        if (!one.via.empty()) voters.back().as_object()["via"] = one.via;
    }
    json::array past;
    for (const failover& one : now.past) past.push_back(json_of(one));
    json::array jobs;
    for (const job_status& one : now.jobs)
        jobs.push_back(json::object{
            {"name", one.name}, {"running", one.is_running}, {"fenced", one.is_fenced}});
    json::object out{{"enabled", now.enabled},
                     {"primary", text_or_null(now.name)},
                     {"url", text_or_null(now.url)},
                     {"jobs", std::move(jobs)},
                     {"here", now.here},
                     {"heard", now.heard},
                     {"token", now.token},
                     {"since", time_or_null(now.since_ms)},
                     {"why", now.why},
                     {"voters", std::move(voters)},
                     {"waiting", json::array(now.waiting.begin(), now.waiting.end())},
                     {"settings", json_of(now.settings)},
                     {"failovers", std::move(past)}};
    if (const std::string relay = sole_relay(now); !relay.empty()) out["sole_relay"] = relay;
    return out;
}

result<void> read_primary_settings(const json::value& input, primary_settings& how) {
    auto promote = [&](const json::value& one) -> result<void> {
        const json::string* name = one.if_string();
        auto known = name == nullptr ? std::nullopt : parse_promotion({name->data(), name->size()});
        if (!known) return fail(wrong_field("promote", "priority, lag, load or hand"));
        how.by = *known;
        return {};
    };
    auto failback = [&](const json::value& one) -> result<void> {
        if (!one.is_null()) return seconds("failback_s", how.failback_ms)(one);
        how.failback_ms = -1;
        return {};
    };
    auto read =
        read_fields(input, {{"promote", promote},
                            {"failback_s", failback},
                            {"stop_s", seconds("stop_s", how.stop_ms)},
                            {"heartbeat_s", seconds("heartbeat_s", how.times.heartbeat_ms)},
                            {"silence_s", seconds("silence_s", how.times.silence_ms)},
                            {"stay_in_region", flag("stay_in_region", how.stays_in_region)}});
    return read ? check(how) : read;
}

result<fail_over_options> read_fail_over_request(std::string_view body) {
    fail_over_options out;
    auto read =
        read_fields(body, {{"to_region", text("to_region", out.to_region)},
                           {"to", text("to", out.to)},
                           {"majority_is_lost", flag("majority_is_lost", out.majority_is_lost)},
                           {"timeout_s", seconds("timeout_s", out.timeout_ms)}});
    if (!read) return fail(read.error());
    return out;
}

json::object json_of(const fail_over_report& report) {
    return {{"from", report.from},
            {"to", report.to},
            {"took_ms", report.took_ms},
            {"recovery_ms", report.recovery_ms},
            {"missing_operations", report.missing_operations},
            {"missing_ms", report.missing_ms ? json::value(*report.missing_ms) : json::value()},
            {"away", json::array(report.away.begin(), report.away.end())},
            {"meets_rto", report.meets_rto},
            {"meets_rpo", report.meets_rpo}};
}

result<primary_args> read_primary_request(std::string_view body) {
    primary_args out;
    auto settings = [&](const json::value& input) -> result<void> {
        if (!input.is_object()) return fail(wrong_field("settings", "an object"));
        out.settings = input;
        return {};
    };
    auto read = read_fields(body, {{"enable", flag("enable", out.enable)},
                                   {"again", flag("again", out.again)},
                                   {"transfer", text("transfer", out.transfer)},
                                   {"drain_s", seconds("drain_s", out.drain_ms)},
                                   {"settings", settings}});
    if (!read) return fail(read.error());
    bool one =
        out.enable ? out.transfer.empty() : !out.transfer.empty() != out.settings.is_object();
    if (one) return out;
    return fail(errc::invalid_argument,
                "expected one of these: \"enable\", \"transfer\", or \"settings\" alone");
}

} // namespace weft
