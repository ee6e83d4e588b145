#include "server/http/sql_api.hpp"

#include "base/plain_text.hpp"
#include "find/sql.hpp"
#include "find/yjs.hpp"
#include "json/fields.hpp"
#include "json/values.hpp"
#include "server/http/api.hpp"
#include "server/http/query_memory.hpp"

#include <chrono>
#include <set>

namespace weft {
namespace json = boost::json;
namespace {

// No such answer can be sent. A smaller one is finished, so that its refusal can say how many rows fit.
constexpr std::size_t hopeless_answer_bytes = 2 * limits::http_answer_bytes_max;
constexpr std::chrono::milliseconds large_query_time{10}; // a shorter one cannot fill much memory

result<void> read_parameters(const json::value& input, std::vector<value>& into) {
    if (!input.is_array()) return fail(wrong_field("parameters", "an array of values"));
    for (const json::value& one : input.get_array()) {
        auto content = whole_value_of(one);
        if (!content) return fail(content.error());
        into.push_back(std::move(*content));
    }
    return {};
}

result<std::set<std::string>> tables_of(const replica& area, std::string_view pattern,
                                        std::string_view prefix) {
    std::vector<std::string> names{area.area_name()};
    if (!pattern.empty()) {
        names.clear();
        for (const area_status& one : area.areas().value_or(std::vector<area_status>())) {
            if (one.name.starts_with(pattern.substr(0, pattern.find('*'))))
                names.push_back(one.name);
        }
    }
    std::set<std::string> out;
    for (const std::string& name : names) {
        auto state = area.area(name).freeze();
        if (!state) return fail(state.error());
        for (std::string& one : table_names(*state, prefix)) out.insert(std::move(one));
    }
    return out;
}

result<std::string> line_of(const sql_answer& answer) {
    std::string out = R"({"columns":)" +
                      to_text(json::array(answer.columns.begin(), answer.columns.end())) +
                      R"(,"rows":[)";
    for (const std::vector<value>& row : answer.rows) {
        json::array cells;
        for (const value& one : row) cells.push_back(json_of(one));
        out += (&row == &answer.rows.front() ? "" : ",") + to_text(std::move(cells));
        if (out.size() <= limits::http_answer_bytes_max) continue;
        return fail(errc::over_limit,
                    "the answer has " + std::to_string(answer.rows.size()) + " rows, and only " +
                        std::to_string(&row - answer.rows.data()) + " fit into " +
                        std::to_string(limits::http_answer_bytes_max >> 20U) +
                        " MiB; name fewer columns, or ask page by page: where key > 'LAST' order "
                        "by key limit N. 'weft export' gives whole objects");
    }
    return out + R"(],"notes":)" + to_text(json::array(answer.notes.begin(), answer.notes.end())) +
           "}\n";
}

result<std::string> line_of(const result<sql_answer>& answer) {
    if (!answer) return fail(answer.error());
    return line_of(*answer);
}

} // namespace

std::string_view area_pattern_of(const http_request& request) {
    std::string_view name = request.parameter("area");
    bool asks =
        request.path[1] == "sql" || request.path[1] == "tables" || request.find_parameter("sql");
    return asks && name.find('*') != name.npos ? name : std::string_view();
}

http_response answer_sql(const replica& area, const http_request& request,
                         const std::stop_token& stop, std::shared_ptr<sql_limiter> turns) {
    std::stop_source ends;
    std::stop_callback with_node(stop, [&ends] { ends.request_stop(); });
    std::stop_callback with_client(request.left, [&ends] { ends.request_stop(); });
    sql_options how{.prefix = request.by.prefix,
                    .stop = ends.get_token(),
                    .areas = std::string(area_pattern_of(request)),
                    .turns = std::move(turns),
                    .answer_bytes_max = hopeless_answer_bytes};
    const std::string_view body = without_byte_order_mark(request.body);
    std::string query(body);
    if (std::size_t first = body.find_first_not_of(" \t\r\n");
        first != body.npos && body[first] == '{') {
        query.clear();
        auto read = read_fields(body, {{"query", text("query", query)},
                                       {"plan", flag("plan", how.plan)},
                                       {"parameters", [&](const json::value& all) {
                                            return read_parameters(all, how.parameters);
                                        }}});
        if (!read) return refusal(read.error());
    }
    const auto began = std::chrono::steady_clock::now();
    auto line = line_of(area.sql(query, how));
    if (std::chrono::steady_clock::now() - began > large_query_time) after_large_query();
    return line ? http_response{200, std::move(*line)} : refusal(line.error());
}

http_response answer_yjs(const replica& area, const http_request& request) {
    const std::map<std::string_view, yjs_form> forms{
        {"text", yjs_form::text}, {"json", yjs_form::json}, {"delta", yjs_form::delta}};
    auto form = forms.find(request.find_parameter("as").value_or("json"));
    if (form == forms.end())
        return refusal(
            {errc::invalid_argument, "the parameter 'as' must be text, json or delta, not '" +
                                         std::string(request.parameter("as")) + "'"});
    auto skips = flag(request, "skip_hidden");
    if (!skips) return refusal(skips.error());
    auto content = read_yjs(area, request.path[2], form->second, request.find_parameter("root"),
                            *skips ? yjs_hidden_edits::skip : yjs_hidden_edits::refuse);
    if (!content) return refusal(content.error());
    if (form->second == yjs_form::text) return ok(boost::json::string(*content));
    http_response out = ok(nullptr);
    out.body = std::move(*content) + '\n';
    return out;
}

http_response answer_tables(const replica& area, const http_request& request) {
    auto found = tables_of(area, area_pattern_of(request), request.parameter("prefix"));
    if (!found) return refusal(found.error());
    std::vector<std::string> all(found->begin(), found->end());
    bool more = all.size() > limits::sql_tables_searched;
    if (more) all.resize(limits::sql_tables_searched);
    return ok(json::object{{"tables", json::array(all.begin(), all.end())}, {"more", more}});
}

result<std::function<void()>> watch_sql(replica& area, const http_request& request,
                                        std::shared_ptr<sql_limiter> turns, line_callback on_line,
                                        std::function<void(error why)> on_end) {
    for (const char* name : {"from", "conflicts", "presence"}) {
        if (request.find_parameter(name))
            return fail(errc::invalid_argument,
                        std::string(name) + " is not supported for a watch of sql");
    }
    sql_options how{.prefix = std::string(request.parameter("prefix")),
                    .areas = std::string(area_pattern_of(request)),
                    .turns = std::move(turns),
                    .answer_bytes_max = hopeless_answer_bytes};
    if (auto input = request.find_parameter("parameters")) {
        auto parsed = parse_json(*input);
        if (!parsed) return fail(parsed.error());
        if (auto read = read_parameters(*parsed, how.parameters); !read) return fail(read.error());
    }
    auto made = sql_watch::open(
        area, std::string(request.parameter("sql")), std::move(how),
        [on_line = std::move(on_line), on_end = std::move(on_end)](const result<sql_answer>& now) {
            auto line = line_of(now);
            line ? on_line(std::move(*line)) : on_end(line.error());
        });
    if (!made) return fail(made.error());
    auto kept = std::make_shared<std::optional<sql_watch>>(std::move(*made));
    return [kept] { kept->reset(); };
}

result<commit> change_index(replica& area, const http_request& request) {
    if (!request.find_parameter("field")) {
        return fail(errc::invalid_argument,
                    "an index needs two parameters: ?prefix=task:&field=state");
    }
    std::string_view prefix = request.parameter("prefix");
    std::string_view field = request.parameter("field");
    return request.method == "POST" ? area.add_index(prefix, field)
                                    : area.remove_index(prefix, field);
}

json::array json_of(const std::vector<index_status>& all) {
    json::array out;
    for (const index_status& one : all) {
        out.push_back(json::object{{"prefix", one.prefix},
                                   {"field", one.field},
                                   {"ready", one.ready},
                                   {"finds_field", one.finds_field},
                                   {"entries", one.entries},
                                   {"memory_bytes", one.memory_bytes}});
    }
    return out;
}

} // namespace weft
