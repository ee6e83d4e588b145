// The routes about areas, and how other routes come to the area that they name.
#include "replica/api/area_move.hpp"
#include "server/http/api.hpp"
#include "server/http/sql_api.hpp"
#include "server/http/status_json.hpp"

#include <algorithm>

namespace weft {
namespace json = boost::json;
namespace {

constexpr std::size_t areas_listed_max = 10'000; // in one answer

http_response one_area(const replica& node, const std::string& name) {
    auto all = node.areas();
    if (!all) return refusal(all.error());
    for (const area_status& one : *all) {
        if (one.name == name) return ok(json_of(one));
    }
    // A partial member says who holds it. A full member holds it, and nobody has written there.
    if (auto opened = node.open_area(name); !opened) return refusal(opened.error());
    area_status empty;
    empty.name = name;
    empty.holders = {node.name()};
    return ok(json_of(empty));
}

} // namespace

result<void> api::enter_area(http_request& request, bool whole) const {
    std::string_view name = request.parameter("area");
    if (name.empty() || !area_pattern_of(request).empty()) return {};
    auto opened = node_.open_area(name);
    if (!opened) return fail(opened.error());
    request.area = std::move(*opened);
    return whole ? request.area->check_synced() : result<void>();
}

result<subscription_id> api::on_end_of(std::string area, std::function<void(error why)> on_end) {
    return node_.on_area([area = std::move(area),
                          on_end = std::move(on_end)](const area_event& now) {
        if (now.name != area) return;
        if (now.state == area_state::released)
            on_end({errc::not_held, "the area '" + area + "' was released"});
        if (now.state == area_state::stopped)
            on_end({errc::aborted, "the area '" + area + "' has stopped: 'weft areas' says why"});
    });
}

http_response api::areas(const http_request& request) const {
    auto most = page_limit(request, areas_listed_max);
    if (!most) return refusal(most.error());
    auto all = node_.areas();
    if (!all) return refusal(all.error());
    std::string_view prefix = request.parameter("prefix");
    std::string_view after = request.parameter("after");
    json::array page;
    json::value next;
    for (const area_status& one : *all) {
        if (!one.name.starts_with(prefix) || one.name <= after) continue;
        if (page.size() == *most) {
            next = page.back().at("name");
            break;
        }
        page.push_back(json_of(one));
    }
    return ok(json::object{{"areas", std::move(page)}, {"next", std::move(next)}});
}

void api::area_at(const http_request& request, const reply_function& reply) const {
    const std::string& name = request.path[2];
    if (auto good = check_area_name(name); !good) return reply(refusal(good.error()));
    auto wait_ms = wait_parameter(request, "wait_ms", 0);
    if (!wait_ms) return reply(refusal(wait_ms.error()));
    if (*wait_ms == 0) return reply(one_area(node_, name));
    node_.when_synced(name, *wait_ms, [&node = node_, name, reply](const result<void>& here) {
        reply(here ? one_area(node, name) : refusal(here.error()));
    });
}

void api::hold(const http_request& request, const reply_function& reply) {
    const std::string& name = request.path[2];
    if (auto good = check_area_name(name); !good) return reply(refusal(good.error()));
    if (auto wait_ms = wait_parameter(request, "wait_ms", 0); !wait_ms) // before anything is taken
        return reply(refusal(wait_ms.error()));
    if (auto held = node_.hold(name); !held) return reply(refusal(held.error()));
    area_at(request, reply);
}

void api::release(const http_request& request, const reply_function& reply) {
    const std::string& name = request.path[2];
    if (auto good = check_area_name(name); !good) return reply(refusal(good.error()));
    auto timeout_ms = wait_parameter(request, "timeout_ms", awaited{}.timeout_ms);
    if (!timeout_ms) return reply(refusal(timeout_ms.error()));
    auto accepts_loss = flag(request, "accept_loss");
    if (!accepts_loss) return reply(refusal(accepts_loss.error()));
    auto then = [name, reply](const result<void>& done) {
        reply(done ? ok(json::object{{"name", name}, {"state", to_string(area_state::released)}})
                   : refusal(done.error()));
    };
    if (*accepts_loss) return node_.discard(name, then);
    node_.release(name, *timeout_ms, then);
}

void api::remove_area(const http_request& request, const reply_function& reply) {
    auto wanted = awaited_by(request);
    if (!wanted) return reply(refusal(wanted.error()));
    const std::string& name = request.path[2];
    auto made = node_.remove_area(name);
    if (!made) return reply(refusal(made.error()));
    made->when(wanted->level, wanted->timeout_ms, [name, reply](const result<void>& safe) {
        reply(safe ? ok(json::object{{"name", name}, {"state", "removed"}})
                   : refusal(safe.error()));
    });
}

// One batch.
void api::move(const http_request& request, const reply_function& reply) {
    auto wanted = awaited_by(request);
    if (!wanted) return reply(refusal(wanted.error()));
    if ((!request.find_parameter("prefix") && !request.find_parameter("key")) ||
        !request.find_parameter("to")) {
        return reply(refusal({errc::invalid_argument,
                              "prefix and to are needed: which keys move, and into which area. "
                              "Empty ones mean all keys, and the common area. key=KEY in place of "
                              "prefix moves one key"}));
    }
    area_move what{std::string(request.parameter("prefix")), std::string(request.parameter("to"))};
    if (auto key = request.find_parameter("key")) what.key = *key;
    what.after = request.parameter("after");
    auto limit = number(request, "limit", what.keys_max);
    if (!limit) return reply(refusal(limit.error()));
    what.keys_max = std::min(*limit, what.keys_max);
    for (auto [name, into] :
         {std::pair("strip_prefix", &what.strip_prefix), std::pair("dry_run", &what.dry_run),
          std::pair("force", &what.force), std::pair("if_synced", &what.if_synced)}) {
        auto parameter = flag(request, name);
        if (!parameter) return reply(refusal(parameter.error()));
        *into = *parameter;
    }
    auto batch = move_to_area(area_of(request), what);
    if (!batch) return reply(refusal(batch.error()));
    json::array left;
    for (const unmoved_key& one : batch->left) {
        left.push_back(json::object{
            {"key", one.key}, {"code", to_string(one.why.code)}, {"detail", one.why.detail}});
    }
    http_response answer =
        ok(json::object{{"keys", batch->keys},
                        {"bytes", batch->bytes},
                        {"left", std::move(left)},
                        {"next", batch->next ? json::value(*batch->next) : json::value()}});
    if (!batch->change) return reply(std::move(answer));
    answer_when_safe(*batch->change, *wanted, std::move(answer), reply);
}

} // namespace weft
