#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

#include <functional>
#include <vector>

namespace weft {
namespace json = boost::json;
namespace {

// Indentation ends here, or a long chain would take memory and lines of quadratic size.
constexpr std::size_t drawn_levels_max = 40;

struct drawn_node {
    std::size_t depth = 0;
    std::string text;
    bool is_last = true; // of its siblings
};

// Visits the nodes of one part, page by page.
result<void> each_node(client& node, const tree_command& args, std::string_view part,
                       const std::function<void(json::object&)>& visit) {
    const std::string levels = args.levels ? std::to_string(*args.levels) : "";
    for (std::string after;;) {
        std::string target = target_of({"tree"}, {{"part", part},
                                                  {"prefix", args.prefix},
                                                  {"below", args.to.key},
                                                  {"levels", levels},
                                                  {"label", args.label},
                                                  {"after", after}});
        auto page = node.ask("GET", args.prefix.empty() ? target + "&prefix=" : target);
        if (!page) return fail(page.error());
        for (json::value& one : page->at("nodes").as_array()) visit(one.as_object());
        if (page->at("next").is_null()) return {};
        after = page->at("next").as_string();
    }
}

std::string text_of_node(const json::object& one, bool hides_children) {
    std::string out = plain(one.at("key"));
    if (!one.at("label").is_null()) out += "  " + to_text(one.at("label"));
    const auto children = one.at("children").to_number<std::uint64_t>();
    if (hides_children && children > 0) out += "  (+" + std::to_string(children) + ")";
    if (one.at("yielded") == true) out += "  (its last move would close a cycle)";
    return out;
}

void draw_nodes(std::vector<drawn_node> all) {
    std::vector<bool> has_later; // by depth: a sibling follows
    for (auto one = all.rbegin(); one != all.rend(); ++one) {
        has_later.resize(one->depth + 1);
        one->is_last = !has_later.back();
        has_later.back() = true;
    }
    for (const drawn_node& one : all) {
        has_later.resize(one.depth + 1);
        has_later.back() = !one.is_last;
        std::string line;
        for (std::size_t level = 1; level < std::min(one.depth, drawn_levels_max); ++level)
            line += has_later[level] ? "│  " : "   ";
        if (one.depth > 0) line += one.is_last ? "└─ " : "├─ ";
        if (one.depth > drawn_levels_max) line += "[depth " + std::to_string(one.depth) + "] ";
        print_line(line + one.text);
    }
}

int list_tree(client& node, const tree_command& args) {
    bool is_empty = true;
    for (const auto& [part, heading] :
         {std::pair("top", ""), std::pair("trash", "In the trash:"),
          std::pair("orphans", "Orphans, whose parents were deleted:")}) {
        std::vector<drawn_node> all;
        const auto read = each_node(node, args, part, [&, name = part](json::object& one) {
            if (args.json) {
                if (args.to.key.empty()) one["part"] = name;
                return print_content(to_text(one));
            }
            const auto depth = one.at("depth").to_number<std::size_t>();
            all.push_back({depth, text_of_node(one, args.levels == depth + 1)});
        });
        if (!read) return complain(read.error());
        if (!all.empty() && *heading != '\0')
            print_raw(std::string(is_empty ? "" : "\n") + heading);
        is_empty = is_empty && all.empty();
        draw_nodes(std::move(all));
        if (!args.to.key.empty()) return done;
    }
    if (is_empty && !args.json)
        print_error("weft: no record has a key that begins with '" + args.prefix +
                    "'; 'weft tree insert' makes one");
    return done;
}

int purge_tree(client& node, const tree_command& args) {
    const std::string& key = args.to.key;
    const std::string what = key.empty() ? "all nodes in the trash of '" + args.prefix + "'"
                                         : "'" + key + "' and its subtree";
    if (!args.yes && !confirm("Delete " + what + " for good?")) {
        print_error("weft: nothing was purged");
        return data_problem;
    }
    const std::string timeout_ms = ms_parameter(args.to.timeout_s);
    const std::initializer_list<std::pair<std::string_view, std::string_view>> query{
        {"timeout_ms", timeout_ms}, {"prefix", args.prefix}, {"ack", args.to.ack}};
    const std::string target =
        key.empty() ? target_of({"tree"}, query) : target_of({"tree", key}, query);
    const auto answer = node.ask("DELETE", args.prefix.empty() ? target + "&prefix=" : target);
    if (!answer) return complain(answer.error());
    if (args.json) {
        print_content(to_text(*answer));
    } else {
        print_line(counted(answer->at("purged").to_number<std::uint64_t>(), "node") + " purged");
    }
    return done;
}

result<json::object> tree_operation(const tree_command& args) {
    using what = tree_command::what;
    const char* name = args.asked == what::remove    ? "trash"
                       : args.asked == what::restore ? "restore"
                                                     : "place";
    json::object out{{"op", name}, {"prefix", args.prefix}, {"key", args.to.key}};
    if (args.below) out["below"] = *args.below;
    if (args.before) out["before"] = *args.before;
    if (args.after) out["after"] = *args.after;
    if (args.index) out["index"] = *args.index;
    if (args.asked == what::move && !args.at_top && !args.below && !args.before && !args.after)
        return fail(errc::invalid_argument,
                    "say where the node goes: --below KEY, --before KEY, --after KEY or --top");
    if (args.asked != what::insert) return out;
    auto record = parse_json(args.record);
    if (!record || !record->is_object())
        return fail(errc::invalid_argument,
                    R"(RECORD must be a JSON object, such as '{"name":"Arm"}')");
    out["value"] = std::move(*record);
    return out;
}

} // namespace

int run(const tree_command& args) {
    using what = tree_command::what;
    const auto operation = tree_operation(args);
    if (!operation) {
        print_error("weft: " + operation.error().detail);
        return wrong_usage;
    }
    auto node = args.asked == what::list ? client::connect(args.to.dir, args.to.area)
                                         : connect_to_write(args.to);
    if (!node) return complain(node.error());
    if (args.asked == what::list) return list_tree(*node, args);
    if (args.asked == what::purge) return purge_tree(*node, args);
    const auto answer = commit_operations(*node, args.to, {*operation});
    return answer ? done : complain(answer.error());
}

} // namespace weft
