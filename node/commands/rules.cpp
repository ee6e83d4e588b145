#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"
#include "server/config/config_file.hpp"
#include "server/http/rule_json.hpp"

namespace weft {
namespace json = boost::json;
namespace {

void print_rules_in_force(const json::value& answer) {
    const json::array& all = answer.at("rules").as_array();
    if (answer.at("revision") == 0) {
        print_line(counted(all.size(), "rule") +
                   " of this node's own; 'weft rules set FILE' stores rules for the whole cluster");
    } else {
        print_line("revision " + plain(answer.at("revision")) +
                   ", stored in the cluster: " + counted(all.size(), "rule"));
    }
    for (const json::value& one : all) print_line("  " + plain(one));
    if (answer.at("overrides") == true)
        print_line("note: this node was started with other rules, which do not count");
    for (const json::value& one : answer.at("warnings").as_array())
        print_line("warning: " + plain(one));
}

void print_who_differs(const json::value& answer) {
    const json::value& devices = answer.at("devices_with_other_rules");
    for (const json::value* names : {&answer.at("other_rules"), &devices.at("first")}) {
        for (const json::value& name : names->as_array())
            print_line("warning: '" + plain(name) +
                       "' has other rules, so it may read other values");
    }
    const std::uint64_t unnamed =
        devices.at("count").to_number<std::uint64_t>() - devices.at("first").as_array().size();
    if (unnamed > 0) print_line("warning: the same holds for " + counted(unnamed, "more device"));
}

std::string text_of_reading(const json::value& values) {
    std::string out;
    for (const json::value& one : values.as_array())
        out += (out.empty() ? "" : ", ") + to_text(one);
    return out.empty() ? "absent" : out;
}

void print_rules_preview(const json::value& answer) {
    const auto changed = answer.at("changed").to_number<std::uint64_t>();
    print_line("under revision " + plain(answer.at("revision")) + ", " + counted(changed, "value") +
               " would read differently");
    std::vector<std::vector<std::string>> table{{"AREA", "KEY", "NOW", "THEN"}};
    for (const json::value& one : answer.at("first").as_array()) {
        std::string place = plain(one.at("key"));
        for (const json::value& name : one.at("field").as_array()) place += "/" + plain(name);
        const std::string area = plain(one.at("area"));
        table.push_back({area.empty() ? "-" : area, place, text_of_reading(one.at("now")),
                         text_of_reading(one.at("then"))});
    }
    if (changed > 0) print_table(table, 4);
    if (changed >= table.size())
        print_line("and " + std::to_string(changed + 1 - table.size()) + " more");
    print_line("conflicts that wait for a person: " + plain(answer.at("waiting_now")) + " now, " +
               plain(answer.at("waiting_then")) + " then");
    for (const json::value& name : answer.at("missing_functions").as_array())
        print_line("warning: this node lacks the function '" + plain(name) +
                   "', so it cannot tell what that would decide");
    for (const json::value& name : answer.at("unread_areas").as_array())
        print_line("warning: area '" + plain(name) + "' could not be read, and is left out");
}

} // namespace

int run(const rules_command& args) {
    std::string body;
    if (args.file) {
        const auto text = read_config_text(*args.file);
        const auto fresh = text ? parse_rules_file(*text, *args.file) : fail(text.error());
        if (!fresh) return complain(fresh.error());
        body = to_text(settings_of(*fresh));
    }
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    auto answer = node->ask(args.file ? "POST" : "GET",
                            target_of({"rules"}, {{"dry_run", args.dry_run ? "true" : ""}}), body);
    if (!answer) return complain(answer.error());
    if (args.json) {
        print_content(to_text(*answer));
    } else if (args.dry_run) {
        print_rules_preview(*answer);
    } else {
        print_rules_in_force(*answer);
        if (!args.file) print_who_differs(*answer); // new rules are still on their way
    }
    return done;
}

} // namespace weft
