#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"

namespace weft {
namespace json = boost::json;
namespace {

std::string holders_of(const json::object& area) {
    constexpr std::size_t holders_shown = 4;
    std::vector<std::string> names;
    for (const json::value& one : area.at("holders").as_array()) names.push_back(plain(one));
    return comma_list(names, holders_shown);
}

} // namespace

int run(const areas_command& args) {
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    std::vector<std::vector<std::string>> table{
        {"AREA", "STATE", "HOLDERS", "OBJECTS", "ON DISK", "OPS ONLY HERE", "CONFLICTS"}};
    std::vector<std::string> problems;
    auto listed = each_area(*node, args.prefix, [&](const json::object& area) {
        if (args.json) return print_content(to_text(area));
        table.push_back({plain(area.at("name")), plain(area.at("state")), holders_of(area),
                         plain(area.at("objects")),
                         bytes_text(area.at("disk_bytes").to_number<double>()),
                         plain(area.at("only_here")), plain(area.at("conflicts_waiting"))});
        if (!area.at("error").is_null())
            problems.push_back(plain(area.at("name")) + ": " + plain(area.at("error")));
    });
    if (!listed) return complain(listed.error());
    if (args.json) return done;
    if (table.size() > 1) {
        print_table(table, 3);
    } else {
        print_line(args.prefix.empty()
                       ? "the node holds only the common area"
                       : "the node holds no area that begins with '" + args.prefix + "'");
    }
    for (const std::string& line : problems) print_line(line);
    return done;
}

} // namespace weft
