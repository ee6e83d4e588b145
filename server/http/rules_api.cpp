// GET and POST /v1/rules: docs/http.md.
#include "base/limits.hpp"
#include "json/values.hpp"
#include "replica/api/rules_in_force.hpp"
#include "server/http/api.hpp"
#include "server/http/device_json.hpp"
#include "server/http/rule_json.hpp"

namespace weft {
namespace json = boost::json;
namespace {

json::array json_of_texts(const std::vector<std::string>& all) {
    json::array out(all.begin(), all.end());
    return out;
}

result<json::object> describe_rules(replica& node) {
    auto found = rules_of(node);
    if (!found) return fail(found.error());
    auto status = node.status();
    if (!status) return fail(status.error());
    json::array words;
    for (const rule& one : found->all.all()) words.emplace_back(to_string(one));
    return json::object{{"revision", found->all.revision()},
                        {"version", to_hex(found->all.version())},
                        {"rules", std::move(words)},
                        {"settings", settings_of(found->all)},
                        {"overrides", found->overrides},
                        {"missing_functions", json_of_texts(found->all.missing_functions())},
                        {"warnings", json_of_texts(found->warnings)},
                        {"other_rules", json_of_texts(status->other_rules)},
                        {"devices_with_other_rules", json_of(status->devices.other_rules)}};
}

json::object describe_preview(const rules_preview& preview) {
    auto values = [](const std::vector<value>& all) {
        json::array out;
        for (const value& one : all) out.push_back(json_of(audited(one).content));
        return out;
    };
    json::array first;
    for (const changed_reading& one : preview.first) {
        first.push_back(json::object{{"area", one.area},
                                     {"key", one.path.front()},
                                     {"field", json::array(one.path.begin() + 1, one.path.end())},
                                     {"now", values(one.now)},
                                     {"then", values(one.then)}});
    }
    return {{"revision", preview.revision},
            {"changed", preview.changed},
            {"first", std::move(first)},
            {"waiting_now", preview.waiting_now},
            {"waiting_then", preview.waiting_then},
            {"missing_functions", json_of_texts(preview.missing_functions)},
            {"unread_areas", json_of_texts(preview.unread_areas)}};
}

} // namespace

void api::answer_rules(const http_request& request, const reply_function& reply) {
    std::optional<commit> made;
    if (request.method == "POST") {
        auto is_dry = flag(request, "dry_run");
        if (!is_dry) return reply(refusal(is_dry.error()));
        // Stored rules are one value, and their JSON is hardly four times as long.
        if (constexpr std::size_t most = 4 * limits::value_bytes_max; request.body.size() > most) {
            return reply(
                refusal({errc::over_limit, "rules of " + std::to_string(request.body.size()) +
                                               " bytes, limit " + std::to_string(most)}));
        }
        const auto body = parse_json(request.body);
        auto fresh = body ? rules_from_settings(*body) : fail(body.error());
        if (!fresh) return reply(refusal(fresh.error()));
        if (*is_dry) {
            auto preview = preview_rules(node_, *fresh);
            return reply(preview ? ok(describe_preview(*preview)) : refusal(preview.error()));
        }
        auto stored = set_rules(node_, *fresh);
        if (!stored) return reply(refusal(stored.error()));
        made = *stored;
    }
    auto now = describe_rules(node_);
    if (!now) return reply(refusal(now.error()));
    if (!made) return reply(ok(*now));
    acknowledge(request, made, {ack_level::disk()}, ok(*now), reply);
}

} // namespace weft
