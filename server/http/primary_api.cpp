#include "json/fields.hpp"
#include "json/text.hpp"
#include "replica/api/job_claim.hpp"
#include "server/http/api.hpp"
#include "server/http/archive_json.hpp"
#include "server/http/or_null.hpp"
#include "server/http/primary_json.hpp"

#include <algorithm>
#include <optional>

// The routes of the primary.
namespace weft {
namespace json = boost::json;

http_response api::primary() const { return ok(json_of(node_.primary())); }

// A request with at=primary is for the primary alone. On another member this fails with unreachable, and the
// error's detail is the primary's name.
result<http_request> api::at_primary(const http_request& asked) const {
    auto where = asked.find_parameter("at");
    if (!where) return asked;
    if (*where != "primary")
        return fail(errc::invalid_argument,
                    "the parameter 'at' must be primary, not '" + std::string(*where) + "'");
    primary_status now = node_.primary();
    if (!now.here) return fail(errc::unreachable, now.name);
    http_request out = asked;
    out.query.erase("at");
    return out;
}

http_response api::redirect_to_primary(const http_request& asked, const error& why) const {
    if (why.code != errc::unreachable) return refusal(why);
    if (why.detail.empty())
        return refusal({errc::unreachable, "nobody is the primary now: " + node_.primary().why});
    auto all = node_.cluster();
    std::string url;
    for (const member_status& one : all ? all->members : std::vector<member_status>()) {
        if (one.name == why.detail) url = one.http;
    }
    http_response out = refusal(
        {errc::unreachable, "'" + why.detail + "' is the primary" +
                                (url.empty() ? ", and it serves no HTTP (--http)" : ": " + url)});
    constexpr std::size_t location_bytes_max =
        60'000; // Beast throws where a header is above 64 KiB
    if (url.empty() || url.size() + asked.target.size() > location_bytes_max) return out;
    out.status = 307;
    out.location = url + asked.target;
    return out;
}

void api::change_primary(const http_request& request, const reply_function& reply) {
    auto done = [this, alive = alive_, reply](const result<void>& how) {
        alive->pass([&] { reply(how ? primary() : refusal(how.error())); });
    };
    if (request.method == "DELETE") return node_.disable_primary(done);
    auto asked = read_primary_request(request.body);
    if (!asked) return reply(refusal(asked.error()));
    if (!asked->transfer.empty())
        return node_.transfer_primary(asked->transfer, asked->drain_ms, done);
    primary_status now = node_.primary();
    bool is_first = asked->enable && !(asked->again && now.enabled);
    primary_settings how = is_first ? primary_settings{} : now.settings;
    if (is_first)
        how.stays_in_region = dr_.keeps_primary_in_region(); // unless the request overrides it
    if (asked->settings.is_object()) {
        if (auto read = read_primary_settings(asked->settings, how); !read)
            return reply(refusal(read.error()));
    }
    if (!asked->enable) return node_.change_primary(how, done);
    const bool overrides = is_first && dr_.keeps_primary_in_region() && !how.stays_in_region;
    node_.enable_primary(how, asked->again, [=, this, alive = alive_](const result<void>& enabled) {
        if (!enabled || !overrides) return done(enabled);
        alive->pass([&] { node_.change_primary(how, done); });
    });
}

bool api::is_supervisor(const http_request& request) {
    return request.path == std::vector<std::string>{"v1", "primary", "jobs"};
}

// Sends a line whenever a program may run here, must stop, or may go on for a while without further notice.
// The parameter "job" is the job's name, and "run" is the id of the process that asks.
std::function<void()> api::run_on_primary(const http_request& request,
                                          const std::function<void(std::string line)>& on_line) {
    auto send_line = [on_line](const json::object& what) { on_line(to_text(what) + '\n'); };
    auto stop_ms = [node = &node_] { return node->primary().settings.stop_ms; };
    const std::string name(request.parameter("job"));
    auto end = node_.add_primary_job(
        {[=](std::uint64_t fencing_token) {
             send_line({{"run", fencing_token}, {"stop_ms", stop_ms()}});
         },
         [=](std::int64_t within_ms) { send_line({{"stop", true}, {"stop_ms", within_ms}}); },
         [=](std::int64_t ms) { send_line({{"for_ms", ms}, {"stop_ms", stop_ms()}}); }},
        {.name = name.empty() ? "primary run" : name,
         .fenced = request.parameter("fenced") == "true"});
    std::string process_id(request.parameter("run"));
    if (process_id.empty()) return end;
    return [end = std::move(end), leave = add_job_runner(node_, name, process_id)] {
        leave();
        end();
    };
}

namespace {

template <class Number>
field_reader whole_number(std::string_view name, Number& into) {
    return [name, &into](const json::value& input) -> result<void> {
        boost::system::error_code bad;
        auto number = input.to_number<std::int64_t>(bad);
        if (bad || !input.is_number() || number < 0 || !std::in_range<Number>(number))
            return fail(wrong_field(name, "a whole number"));
        into = static_cast<Number>(number);
        return {};
    };
}

result<job_claim> read_job_request(std::string_view body) {
    job_claim out;
    std::int32_t status = -1;
    auto read = read_fields(body, {{"name", text("name", out.name)},
                                   {"run", text("run", out.runner)},
                                   {"token", whole_number("token", out.fencing_token)},
                                   {"status", whole_number("status", status)},
                                   {"once", flag("once", out.at_most_once)}});
    if (!read) return fail(read.error());
    if (out.runner.size() > limits::name_bytes_max) return fail(wrong_field("run", "a short text"));
    if (status >= 0) out.status = status;
    return out;
}

} // namespace

void api::run_named_job(const http_request& request, const reply_function& reply) {
    auto asked = read_job_request(request.body);
    if (!asked) return reply(refusal(asked.error()));
    claim_named_job(node_, *asked,
                    [reply, now = node_.primary(),
                     wall_ms = node_.wall_ms()](const result<job_verdict>& verdict) {
                        if (!verdict) return reply(refusal(verdict.error()));
                        json::object answer{{"begins", verdict->begins},
                                            {"again", verdict->again},
                                            {"primary", text_or_null(now.name)},
                                            {"why", now.why},
                                            {"job", nullptr}};
                        if (const std::optional<named_job>& job = verdict->job) {
                            answer["job"] = {{"by", job->member},
                                             {"begun", time_or_null(job->begun_ms)},
                                             {"runs", verdict->runs},
                                             {"ended", time_or_null(job->ended_ms)},
                                             {"ended_s_ago",
                                              (wall_ms - std::min(job->ended_ms, wall_ms)) / 1'000},
                                             {"status", job->status}};
                        }
                        reply(ok(answer));
                    });
}

} // namespace weft
