#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

namespace weft {
namespace json = boost::json;
namespace {

int show_presence(client& node, bool as_json) {
    auto text = node.ask_text("GET", target_of({"presence"}));
    if (!text) return complain(text.error());
    if (as_json) {
        print_content(std::string_view(*text).substr(0, text->size() - 1)); // without its newline
        return done;
    }
    auto answer = parse_json(*text);
    if (!answer) return complain(answer.error());
    std::vector<std::vector<std::string>> table{{"MEMBER", "AGE", "ENTRY", "VALUE"}};
    for (const json::value& one : answer->at("members").as_array()) {
        std::string age = one.at("local") == true ? "self" : plain(one.at("age_ms")) + " ms";
        for (const auto& entry : one.at("entries").as_object())
            table.push_back({plain(one.at("member")), age, entry.key(), readable(entry.value())});
    }
    if (table.size() > 1) {
        print_table(table, 4);
    } else {
        print_line("nobody is present; 'weft presence put NAME VALUE' gives this node an entry");
    }
    return done;
}

result<json::value> put_presence(client& node, const presence_command& args) {
    auto content = value_from_args(args.value, args.to);
    if (!content) return content;
    json::object entry{{"value", std::move(*content)}};
    if (args.to.expire_ms > 0) entry["expire_ms"] = args.to.expire_ms;
    std::string body = to_text(entry);
    if (!is_utf8(body)) {
        return fail(errc::invalid_argument, "the value is not UTF-8: set the terminal to UTF-8, or "
                                            "give its bytes with --file");
    }
    return node.ask("POST", target_of({"presence", args.name}), body);
}

} // namespace

int run(const presence_command& args) {
    using what = presence_command::what;
    auto node = client::connect(args.to.dir, args.to.area);
    if (!node) return complain(node.error());
    result<json::value> answer;
    switch (args.asked) {
        case what::show: return show_presence(*node, args.json);
        case what::put: answer = put_presence(*node, args); break;
        case what::remove: answer = node->ask("DELETE", target_of({"presence", args.name})); break;
        case what::clear: answer = node->ask("DELETE", target_of({"presence"})); break;
    }
    return answer ? done : complain(answer.error());
}

} // namespace weft
