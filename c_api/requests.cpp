// weft_sql, weft_ask, and the calls that stand for one request each.
#include "base/error_names.hpp"
#include "c_api/calls.hpp"
#include "c_api/replicas.hpp"
#include "c_api/transactions.hpp"
#include "c_api/values.hpp"
#include "json/values.hpp"
#include "server/config/config_file.hpp"
#include "server/http/pending_api.hpp"
#include "server/http/routes.hpp"
#include "server/http/rule_json.hpp"

#include <algorithm>
#include <future>
#include <utility>

namespace weft::c {
namespace {

[[noreturn]] void throw_refusal(const http_response& answer) {
    boost::json::value body = must(parse_json(answer.body));
    const boost::json::value& why = body.at("error");
    throw error{errc_named(why.at("code").as_string()), std::string(why.at("detail").as_string())};
}

// Takes one step of a request, and waits for its answer.
template <class Step>
http_response answer_to(const replica_call& call, bool locks, const Step& step) {
    auto promised = std::make_shared<std::promise<http_response>>();
    std::future<http_response> coming = promised->get_future();
    {
        std::unique_lock hold(call.open->mutex, std::defer_lock);
        if (locks) hold.lock();
        step([promised = std::move(promised)](http_response made) {
            promised->set_value(std::move(made));
        });
    }
    return coming.get();
}

// The routes of attachments take and give their bodies piece by piece.
http_response whole_answer(const replica_call& call, http_request request) {
    constexpr std::size_t piece_bytes = 1U << 20U;
    const route* to = route_of(request);
    std::string upload =
        to != nullptr && to->method == "PUT" ? std::exchange(request.body, {}) : "";
    request.content.length = upload.size();
    http_response out =
        answer_to(call, !api::reads_long(request), [&](const api::reply_function& reply) {
            call.open->routes.answer(request, reply);
        });
    auto take = out.take;
    for (std::size_t at = 0; take && out.status == 100;
         at = std::min(at + piece_bytes, upload.size()))
        out = answer_to(call, true, [&](const api::reply_function& reply) {
            take(upload.substr(at, piece_bytes), reply);
        });
    while (out.more && out.body.size() < out.length) {
        http_response next = answer_to(call, false, out.more);
        if (next.status != 200) return next;
        out.body += next.body;
    }
    return out;
}

// The rules are those of the whole replica, also at the handle of an area.
void ask_about_rules(weft_replica* replica, const char* toml, bool dry_run,
                     const weft_value** out) {
    replica_call call(replica);
    http_request request = call.request(toml == nullptr ? "GET" : "POST", {"rules"}, {});
    request.query.clear();
    if (dry_run) request.query.emplace("dry_run", "true");
    if (toml != nullptr)
        request.body = to_text(settings_of(must(parse_rules_file(toml, "the rules"))));
    const http_response answer = whole_answer(call, std::move(request));
    if (answer.status != 200) throw_refusal(answer);
    if (out != nullptr) *out = hand_out_json(answer.body);
}

} // namespace

extern "C" weft_code weft_rules(weft_replica* replica, const weft_value** out) {
    return guarded([&] { ask_about_rules(replica, nullptr, false, given(out, "out")); });
}

extern "C" weft_code weft_set_rules(weft_replica* replica, const char* toml, int dry_run,
                                    const weft_value** out) {
    return guarded([&] { ask_about_rules(replica, given(toml, "the rules"), dry_run != 0, out); });
}

extern "C" weft_code weft_sql(weft_replica* replica, const char* query,
                              const weft_value* parameters, size_t count, const weft_value** out) {
    return guarded([&] {
        replica_call call(replica);
        given(out, "out");
        sql_options how{.stop = call.open->queries.get_token()};
        for (std::size_t at = 0; at < count; ++at)
            how.parameters.push_back(lent_value(given(parameters, "parameters")[at]));
        sql_answer found = must(call.area().sql(given(query, "the query"), how));
        *out = hand_out_value([&](value_tree& tree) {
            auto words = [&](const std::string& one) { return tree.text(one); };
            auto cell = [&](const value& one) { return tree.scalar(one); };
            auto row = [&](const std::vector<value>& one) { return tree.array(one, cell); };
            std::array parts{std::pair("columns", tree.array(found.columns, words)),
                             std::pair("rows", tree.array(found.rows, row)),
                             std::pair("notes", tree.array(found.notes, words))};
            return tree.fields(parts, [](const char*, const weft_value& part) { return part; });
        });
    });
}

extern "C" weft_code weft_ask(weft_replica* replica, const char* method, weft_names path,
                              weft_names parameters, weft_value body, const weft_value** out) {
    return guarded([&] {
        replica_call call(replica);
        http_request request =
            call.request(given(method, "the method"), texts_of(path), parameters);
        if (api::is_watch(request)) misuse("this answer has no end: use weft_watch");
        request.body = data_of(body);
        http_response answer = whole_answer(call, std::move(request));
        if (answer.status != 200) throw_refusal(answer);
        if (out == nullptr) return;
        *out = answer.type == "application/json" ? hand_out_json(answer.body)
                                                 : hand_out_value([&](value_tree& tree) {
                                                       return tree.text(answer.body, WEFT_BYTES);
                                                   });
    });
}

extern "C" weft_code weft_pending(weft_replica* replica, const weft_value** out) {
    return guarded([&] {
        given(out, "out");
        replica_call call(replica);
        *out = hand_out_json(boost::json::serialize(json_of(must(call.area().pending()))));
    });
}

extern "C" weft_code weft_wait_until_uploaded(weft_replica* replica, int64_t timeout_ms) {
    return guarded([&] {
        replica_call call(replica);
        must(call.area().wait_until_uploaded(wait_ms(timeout_ms)));
    });
}

extern "C" weft_code weft_wait_for_peer(weft_replica* replica, const char* peer, const char* until,
                                        int64_t timeout_ms) {
    return guarded([&] {
        replica_call call(replica);
        must(call.area().wait_for_peer(given(peer, "the peer"),
                                       must(parse_peer_wait(given(until, "until"))),
                                       wait_ms(timeout_ms)));
    });
}

} // namespace weft::c
