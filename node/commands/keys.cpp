#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

namespace weft {
namespace json = boost::json;
namespace {

// The values as well: a table of each page, or a JSON line for each object.
int print_values(client& node, const keys_command& args) {
    int status = done;
    for (std::string after;;) {
        auto page =
            node.ask("GET", target_of({"objects"}, {{"prefix", args.prefix}, {"after", after}}));
        if (!page) return complain(page.error());
        std::vector<std::vector<std::string>> table;
        for (const json::value& each : page->at("objects").as_array()) {
            const json::object& one = each.as_object();
            if (const json::value* why = one.if_contains("error")) {
                print_error("weft: " + plain(why->at("detail")));
                status = data_problem;
            } else if (args.json) {
                print_content(to_text(each));
            } else {
                table.push_back({plain(one.at("key")), readable(one.at("value"))});
            }
        }
        if (!table.empty()) print_table(table);
        if (page->at("next").is_null()) return status;
        after = page->at("next").as_string();
    }
}

} // namespace

int run(const keys_command& args) {
    auto node = client::connect(args.dir, args.area);
    if (!node) return complain(node.error());
    warn_if_state_is_awaited(*node, args.area);
    if (args.values || args.json) return print_values(*node, args);
    if (args.count) {
        auto answer =
            node->ask("GET", target_of({"keys"}, {{"prefix", args.prefix}, {"count", "true"}}));
        if (!answer) return complain(answer.error());
        print_content(to_text(answer->at("count")));
        return done;
    }
    for (std::string after;;) {
        auto answer =
            node->ask("GET", target_of({"keys"}, {{"prefix", args.prefix}, {"after", after}}));
        if (!answer) return complain(answer.error());
        for (const auto& key : answer->at("keys").as_array()) print_line(key.as_string());
        if (answer->at("next").is_null()) return done;
        after = answer->at("next").as_string();
    }
}

} // namespace weft
