#include "base/system/process.hpp"
#include "json/fields.hpp"
#include "json/text.hpp"
#include "replica/api/named_job.hpp"
#include "server/http/api.hpp"
#include "server/http/archive_json.hpp"
#include "server/http/or_null.hpp"
#include "server/http/primary_json.hpp"

#include <algorithm>
#include <chrono>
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
    if (is_first && dr_.configured) how.stays_in_region = !dr_.primary_moves;
    if (asked->settings.is_object()) {
        if (auto read = read_primary_settings(asked->settings, how); !read)
            return reply(refusal(read.error()));
    }
    if (asked->enable) return node_.enable_primary(how, asked->again, done);
    node_.change_primary(how, done);
}

bool api::is_supervisor(const http_request& request) {
    return request.path == std::vector<std::string>{"v1", "primary", "jobs"};
}

// Sends a line whenever a program may run here, must stop, or may go on for a while without further notice.
// The parameter "job" is the job's name, and "run" is the id of the process that asks.
std::function<void()> api::run_on_primary(const http_request& request,
                                          const std::function<void(std::string line)>& on_line) {
    auto send_line = [on_line](json::object what) { on_line(to_text(what) + '\n'); };
    auto stop_ms = [node = &node_] { return node->primary().settings.stop_ms; };
    auto end = node_.add_primary_job(
        {[=](std::uint64_t fencing_token) {
             send_line({{"run", fencing_token}, {"stop_ms", stop_ms()}});
         },
         [=](std::int64_t within_ms) { send_line({{"stop", true}, {"stop_ms", within_ms}}); },
         [=](std::int64_t ms) { send_line({{"for_ms", ms}, {"stop_ms", stop_ms()}}); }});
    std::string process_id(request.parameter("run"));
    if (process_id.empty()) return end;
    job_processes_->connected(process_id);
    return [this, end = std::move(end), job = std::string(request.parameter("job")), process_id] {
        job_processes_->disconnected(process_id);
        abandon_job(job, process_id);
        end();
    };
}

// The process is gone, and its program did not come to its end: all members are notified.
void api::abandon_job(const std::string& job, const std::string& process_id) {
    auto there = find_named_job(node_, job);
    primary_status now = node_.primary();
    if (!there || !*there || !now.here) return;
    named_job next = **there;
    if (next.run != process_id || next.ended_ms != 0 || next.token != now.token) return;
    next.token = 0;
    (void)note_named_job(node_, job, next);
}

namespace {

// A request of 'weft primary run --job'. It asks for the job's state, or whether its program may begin. With
// a status it reports that the program has ended.
struct job_request {
    std::string name;
    std::string process_id;
    std::uint64_t fencing_token = 0; // of this primary; 0: the request only reads the state
    std::optional<std::int32_t> status;
    bool once = false; // a job that was interrupted is not begun again
};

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

result<job_request> read_job_request(std::string_view body) {
    job_request out;
    std::int32_t status = -1;
    auto read = read_fields(body, {{"name", text("name", out.name)},
                                   {"run", text("run", out.process_id)},
                                   {"token", whole_number("token", out.fencing_token)},
                                   {"status", whole_number("status", status)},
                                   {"once", flag("once", out.once)}});
    if (!read) return fail(read.error());
    if (out.process_id.size() > limits::name_bytes_max)
        return fail(wrong_field("run", "a short text"));
    if (status >= 0) out.status = status;
    return out;
}

} // namespace

void api::run_named_job(const http_request& request, const reply_function& reply) {
    auto asked = read_job_request(request.body);
    if (!asked) return reply(refusal(asked.error()));
    auto found = find_named_job(node_, asked->name);
    if (!found) return reply(refusal(found.error()));
    const std::optional<named_job>& job = *found;
    primary_status now = node_.primary();
    std::chrono::milliseconds stop(now.settings.stop_ms);
    bool own = job && job->run == asked->process_id;
    bool mine = own && job->token == asked->fencing_token;
    bool ended = job && job->ended_ms != 0;
    // What an earlier primary began has ended before this one may run anything. Fencing token 0: its process
    // is gone.
    bool runs = job && !ended &&
                (job->member != node_.name() ? job->token >= now.token
                                             : (job->token == 0 || job->token >= now.token) &&
                                                   job_processes_->may_run(job->run, stop));
    json::object answer{
        {"begins", false}, {"primary", text_or_null(now.name)}, {"why", now.why}, {"job", nullptr}};
    if (job) {
        std::uint64_t wall_ms = node_.wall_ms();
        answer["job"] = {{"by", job->member},
                         {"begun", time_or_null(job->begun_ms)},
                         {"runs", runs},
                         {"ended", time_or_null(job->ended_ms)},
                         {"ended_s_ago", (wall_ms - std::min(job->ended_ms, wall_ms)) / 1'000},
                         {"status", job->status}};
    }
    named_job next = job.value_or(named_job());
    if (asked->status) {
        if (!mine || ended) return reply(ok(answer));
        next.ended_ms = node_.wall_ms();
        next.status = *asked->status;
    } else {
        bool interrupted = job && !ended && !runs;
        if (asked->fencing_token == 0 || ended || (runs && !own) || (interrupted && asked->once) ||
            !now.here || now.token != asked->fencing_token)
            return reply(ok(answer));
        next.tries += mine ? 0 : 1;
        next.member = node_.name();
        next.token = asked->fencing_token;
        next.run = asked->process_id;
        next.begun_ms = node_.wall_ms();
        answer["begins"] = true;
        answer["again"] = next.tries > 1;
    }
    auto noted = note_named_job(node_, asked->name, next);
    if (!noted) return reply(refusal(noted.error()));
    // The next primary is elected by a majority of the voters, and learns of the job from them.
    auto voters = static_cast<std::uint32_t>(now.voters.size() / 2 + 1);
    constexpr std::int64_t patience_ms = 10'000;
    noted->when(voters > 1 ? ack_level::replicated(voters) : ack_level::disk(), patience_ms,
                [reply, then = ok(answer)](const result<void>& done) {
                    reply(done ? then : refusal(done.error()));
                });
}

} // namespace weft
