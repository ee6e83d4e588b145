#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"

#include <algorithm>
#include <thread>

namespace weft {
namespace json = boost::json;
namespace {

void print_indexes(const json::array& all) {
    if (all.empty()) return print_line("no indexes; 'weft index add PREFIX FIELD' makes one");
    std::vector<std::vector<std::string>> table{{"PREFIX", "FIELD", "STATE", "KEYS", "MEMORY"}};
    for (const json::value& one : all) {
        table.push_back({plain(one.at("prefix")), plain(one.at("field")),
                         one.at("ready") == true ? "ready" : "being built",
                         plain(one.at("entries")),
                         bytes_text(one.at("memory_bytes").to_number<double>())});
    }
    print_table(table, 3);
}

// The list of indexes, once the one that was added is ready.
result<json::value> list_when_built(client& node, const index_command& args) {
    progress_line progress = progress_line::for_terminal();
    for (;;) {
        auto list = node.ask("GET", target_of({"indexes"}));
        if (!list || args.asked != index_command::what::add) return list;
        const json::array& all = list->at("indexes").as_array();
        const auto* own = std::ranges::find_if(all, [&](const json::value& one) {
            return plain(one.at("prefix")) == args.prefix && plain(one.at("field")) == args.field;
        });
        if (own == all.end()) return list;
        if (own->at("ready") == true) {
            progress.clear();
            if (own->at("finds_field") == false)
                print_error("weft: note: no map whose key begins with '" + args.prefix +
                            "' has a field '" + args.field + "' yet");
            return list;
        }
        if (progress.due())
            progress.show("building the index: " + plain(own->at("entries")) + " keys");
        std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
}

} // namespace

int run(const index_command& args) {
    using what = index_command::what;
    auto node = client::connect(args.dir, args.area);
    if (!node) return complain(node.error());
    if (args.asked != what::list) {
        auto changed =
            node->ask(args.asked == what::add ? "POST" : "DELETE",
                      target_of({"indexes"}, {{"prefix", args.prefix}, {"field", args.field}}));
        if (!changed) return complain(changed.error());
    }
    auto list = list_when_built(*node, args);
    if (!list) return complain(list.error());
    if (args.json) {
        print_content(to_text(*list));
    } else if (args.asked != what::remove) {
        print_indexes(list->at("indexes").as_array());
    }
    return done;
}

} // namespace weft
