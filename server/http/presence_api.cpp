#include "server/http/presence_api.hpp"

#include "json/fields.hpp"
#include "json/values.hpp"
#include "server/redis/server_messages.hpp"

namespace weft {
namespace json = boost::json;
namespace {

json::object json_of_present(const member_presence& one) {
    json::object entries;
    for (const auto& [name, content] : one.entries) entries[name] = json_of(content);
    return {{"member", one.member},
            {"entries", std::move(entries)},
            {"local", one.local},
            {"age_ms", one.age_ms}};
}

result<void> put_entry(const replica& area, const http_request& request,
                       presence_expiries& expiries) {
    constexpr std::int64_t life_ms_max = 365 * 86'400'000LL;
    auto parsed = parse_json(request.body, verbatim::values);
    if (!parsed) return fail(parsed.error());
    const json::object* fields = parsed->if_object();
    const json::value* life = fields == nullptr ? nullptr : fields->if_contains("expire_ms");
    if (fields == nullptr || fields->size() != (life == nullptr ? 1U : 2U) ||
        !fields->contains("value")) {
        return fail(
            errc::invalid_argument,
            R"(the body must be an object with one field: {"value":…}; or with "expire_ms", too)");
    }
    if (life != nullptr &&
        (!life->is_int64() || life->get_int64() < 1 || life->get_int64() > life_ms_max))
        return fail(wrong_field("expire_ms", "a whole number of milliseconds, up to a year"));
    auto content = value_of(fields->at("value"));
    if (!content) return fail(content.error());
    std::optional<std::chrono::milliseconds> ends;
    if (life != nullptr) ends.emplace(life->get_int64());
    return expiries.put(area, request.path[2], *content, ends);
}

result<void> change_presence(const replica& area, const http_request& request,
                             presence_expiries& expiries) {
    if (request.path.size() == 2) return area.presence().clear();
    if (request.method == "DELETE") return area.presence().remove(request.path[2]);
    return put_entry(area, request, expiries);
}

} // namespace

http_response answer_presence(replica& area, const http_request& request,
                              presence_expiries& expiries) {
    if (request.method != "GET") {
        auto changed = change_presence(area, request, expiries);
        return changed ? ok(json::object{{"member", area.name()}}) : refusal(changed.error());
    }
    auto all = area.presence().everybody();
    if (!all) return refusal(all.error());
    json::array members;
    for (const member_presence& one : *all) members.push_back(json_of_present(one));
    return ok(json::object{{"members", std::move(members)}});
}

http_response answer_publish(replica& area, const http_request& request) {
    std::optional<std::string> topic;
    std::optional<std::string> content;
    auto read = read_fields(std::string_view(request.body),
                            {{"topic", text("topic", topic)}, {"text", text("text", content)}});
    if (!read) return refusal(read.error());
    if (!topic || !content) {
        return refusal({errc::invalid_argument,
                        R"(a message needs both fields: {"topic":"door","text":"open"})"});
    }
    auto sent = area.publish(*topic, *content);
    return sent ? ok(json::object{{"member", area.name()}}) : refusal(sent.error());
}

result<scoped_subscription> watch_presence(replica& area, const http_request& request,
                                           line_callback on_line) {
    if (!request.by.prefix.empty()) {
        return fail(errc::forbidden, "this access token is for objects whose keys begin with '" +
                                         request.by.prefix + "', and not for presence");
    }
    for (const char* name : {"prefix", "from", "conflicts"}) {
        if (!request.find_parameter(name)) continue;
        return fail(
            errc::invalid_argument,
            std::string(name) +
                " is not supported for presence: a watch of presence begins with all members");
    }
    return area.on_presence([on_line = std::move(on_line)](const presence_event& now) {
        json::object line = json_of_present(now);
        line["gone"] = now.gone();
        on_line(to_text(line) + '\n');
    });
}

result<scoped_subscription> watch_messages(replica& area, const http_request& request,
                                           line_callback on_line) {
    std::string topic(request.find_parameter("topic").value_or("*"));
    return area.on_message(std::move(topic),
                           [on_line = std::move(on_line)](const message_event& one) {
                               if (one.topic == redis_server_topic) return;
                               on_line(to_text(json::object{{"member", one.member},
                                                            {"topic", one.topic},
                                                            {"text", one.text},
                                                            {"local", one.local},
                                                            {"missed", one.missed}}) +
                                       '\n');
                           });
}

json::object json_of(const presence_status& status) {
    return {{"members", status.members},
            {"messages_published", status.messages_published},
            {"messages_received", status.messages_received},
            {"messages_dropped", status.messages_dropped},
            {"older_members", json::array()}};
}

} // namespace weft
