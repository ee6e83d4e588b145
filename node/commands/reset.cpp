#include "base/shell_word.hpp"
#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"
#include "replica/types/devices.hpp"

#include <algorithm>

namespace weft {
namespace json = boost::json;
namespace {

std::uint64_t count_at(const json::value& answer, std::string_view name) {
    return answer.at(name).to_number<std::uint64_t>();
}

std::string text_field(const json::value& answer, std::string_view name) {
    return std::string(string_in(answer.at(name)).value_or(""));
}

std::uint64_t lost_own(const json::value& summary) {
    return count_at(summary, "lost_own_operations");
}

void print_reset(const json::value& summary, const reset_command& args, bool is_plan) {
    std::string what = args.area.empty() ? "the common area" : "area '" + args.area + "'";
    std::string be = is_plan ? " would be " : " ";
    print_line((is_plan ? "would replace " : "replaced ") + what + " here by that of '" +
               text_field(summary, "from") + "'");
    for (const json::value& one : summary.at("void_ids").as_array()) {
        print_line("  void: what '" + text_field(one, "member") + "' wrote after " +
                   text_field(one, "replica_id") + ":" +
                   std::to_string(count_at(one, "last_valid")));
    }
    print_line("  " + counted(count_at(summary, "kept"), "valid change") + be + "kept");
    print_line("  " + counted(count_at(summary, "written_again"), "void change") + be +
               "written again");
    if (std::uint64_t listed = count_at(summary, "listed"); listed > 0) {
        print_line("  " + counted(listed, "void change") + be + "listed: see 'weft void" +
                   (args.area.empty() ? "" : " --area " + word_for_shell(args.area)) + "'");
    }
    if (std::uint64_t own = lost_own(summary); own > 0) {
        print_line(
            "  " + counted(own, "operation") + " of THIS DEVICE" + be +
            "LOST: they are no longer in its log" +
            (is_plan ? ". Save the area with 'weft export', then give --accept-own-loss" : ""));
    }
    if (std::uint64_t lost = count_at(summary, "lost_operations") - lost_own(summary); lost > 0) {
        print_line(
            "  at least " + counted(lost, "operation") + be +
            "LOST: they cannot be listed or written again" +
            (is_plan ? ". Save what matters with 'weft export', then give --accept-loss" : ""));
    }
}

result<json::value> ask_reset(client& node, const reset_command& args, bool dry_run) {
    return node.ask("POST",
                    target_of({"reset"}, {{"from", args.from},
                                          {"dry_run", dry_run ? "true" : ""},
                                          {"accept_loss", args.accept_loss ? "true" : ""},
                                          {"accept_own_loss", args.accept_own_loss ? "true" : ""},
                                          {"write_again", args.write_again ? "true" : ""}}));
}

// Gives how many there are.
result<std::uint64_t> print_void(client& node, bool as_json) {
    std::vector<std::vector<std::string>> rows{{"CHANGE", "MEMBER", "KEYS", "WHY"}};
    std::uint64_t shown = 0;
    for (bool more = true; more;) {
        auto page = node.ask("GET", target_of({"void"}, {{"skip", std::to_string(shown)}}));
        if (!page) return fail(page.error());
        const json::array& changes = page->at("changes").as_array();
        for (const json::value& one : changes) {
            std::vector<std::string> keys;
            for (const json::value& key : one.at("keys").as_array())
                keys.push_back(text_field(key, "key"));
            keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
            if (as_json) print_content(to_text(one));
            rows.push_back({text_field(one, "change"), text_field(one, "origin"),
                            comma_list(keys, 3), text_field(one, "why")});
        }
        shown += changes.size();
        more = !changes.empty() && shown < count_at(*page, "count");
    }
    if (!as_json && shown > 0) print_table(rows, 4);
    return shown;
}

} // namespace

int run(const reset_command& args) {
    auto node = client::connect(args.dir, args.area);
    if (!node) return complain(node.error());
    if (auto status = args.from.empty() ? node->ask("GET", target_of({"status"})) : json::value();
        status && status->is_object() && !is_device_name(text_field(*status, "name"))) {
        print_error("weft: --from is required: it names the member whose history stays");
        return wrong_usage;
    }
    if (!args.dry_run && !args.json && !args.yes) {
        auto plan = ask_reset(*node, args, true);
        if (!plan) return complain(plan.error());
        print_reset(*plan, args, true);
        bool loses = (count_at(*plan, "lost_operations") > lost_own(*plan) && !args.accept_loss) ||
                     (lost_own(*plan) > 0 && !args.accept_own_loss);
        if (loses || !confirm("Go on?")) {
            print_error("weft: nothing was changed");
            return data_problem;
        }
    }
    auto summary = ask_reset(*node, args, args.dry_run);
    if (!summary) return complain(summary.error());
    if (args.json) {
        print_content(to_text(*summary));
    } else {
        print_reset(*summary, args, args.dry_run);
    }
    return !args.dry_run && count_at(*summary, "listed") > 0 ? data_problem : done;
}

int run(const void_command& args) {
    auto node = client::connect(args.dir, args.area);
    if (!node) return complain(node.error());
    bool drops = !args.drop.empty();
    if (!drops && args.retry.empty()) {
        auto count = print_void(*node, args.json);
        if (!count) return complain(count.error());
        if (*count == 0 && !args.json) print_line("no void changes are listed");
        if (!args.area.empty()) return done;
        (void)each_area(*node, "", [](const json::object& one) {
            const json::value* listed = one.if_contains("void_changes");
            if (listed == nullptr || *listed == 0) return;
            print_error("weft: note: there are " + plain(*listed) + " more with" +
                        area_option(plain(one.at("name"))));
        });
        return done;
    }
    if (drops && !args.yes && !args.json && !confirm("Dropped changes are lost for good. Go on?")) {
        print_error("weft: nothing was changed");
        return data_problem;
    }
    auto answer =
        node->ask(drops ? "DELETE" : "POST", target_of({"void", drops ? args.drop : args.retry}));
    if (!answer) return complain(answer.error());
    std::uint64_t count = count_at(*answer, drops ? "dropped" : "written_again");
    if (args.json) {
        print_content(to_text(*answer));
    } else {
        print_line(counted(count, "change") + (drops ? " dropped" : " written again"));
    }
    if (drops || (args.retry != "all" && count > 0)) return done;
    auto left = node->ask("GET", target_of({"void"}, {{"limit", "1"}}));
    if (!left) return complain(left.error());
    if (count_at(*left, "count") == 0) return done;
    print_error("weft: refused again, and still listed: 'weft void' says why");
    return data_problem;
}

} // namespace weft
