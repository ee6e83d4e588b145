#include "node/http/presence_api.hpp"

#include "json/fields.hpp"
#include "json/values.hpp"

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

result<value> entry_in_body(std::string_view body) {
    auto parsed = parse_json(body, verbatim::values);
    if (!parsed) return fail(parsed.error());
    const json::object* fields = parsed->if_object();
    if (fields == nullptr || fields->size() != 1 || !fields->contains("value"))
        return fail(errc::invalid_argument, R"(the body is an object with one field: {"value":…})");
    return value_of(fields->at("value"));
}

result<void> change_presence(const presence_handle& own, const http_request& request) {
    if (request.path.size() == 2) return own.clear();
    if (request.method == "DELETE") return own.remove(request.path[2]);
    auto content = entry_in_body(request.body);
    if (!content) return fail(content.error());
    return own.put(request.path[2], *content);
}

} // namespace

http_response answer_presence(replica& area, const http_request& request) {
    if (request.method != "GET") {
        auto changed = change_presence(area.presence(), request);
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
                                           line_callback tell) {
    if (!request.by.prefix.empty()) {
        return fail(errc::forbidden, "this token is for objects whose keys begin with '" +
                                         request.by.prefix + "', and not for presence");
    }
    for (const char* name : {"prefix", "from", "conflicts"}) {
        if (!request.given(name)) continue;
        return fail(errc::invalid_argument, std::string(name) + " is not for presence: a watch of "
                                                                "presence begins with all members");
    }
    return area.on_presence([tell = std::move(tell)](const presence_event& now) {
        json::object line = json_of_present(now);
        line["gone"] = now.gone();
        tell(to_text(line) + '\n');
    });
}

result<scoped_subscription> watch_messages(replica& area, const http_request& request,
                                           line_callback tell) {
    std::string topic(request.given("topic").value_or("*"));
    return area.on_message(std::move(topic), [tell = std::move(tell)](const message_event& one) {
        tell(to_text(json::object{{"member", one.member},
                                  {"topic", one.topic},
                                  {"text", one.text},
                                  {"local", one.local},
                                  {"missed", one.missed}}) +
             '\n');
    });
}

json::object json_of(const presence_status& status) {
    return {
        {"members", status.members},
        {"messages_published", status.messages_published},
        {"messages_received", status.messages_received},
        {"messages_dropped", status.messages_dropped},
        {"older_members", json::array(status.older_members.begin(), status.older_members.end())}};
}

} // namespace weft
