#include "base/bytes.hpp"
#include "base/path_text.hpp"
#include "base/system/paths.hpp"
#include "base/system/process.hpp"
#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iostream>
#include <iterator>

namespace weft {
namespace json = boost::json;
namespace {

std::string age_of(const json::object& one) {
    auto seconds = one.at("age_ms").to_number<std::uint64_t>() / 1'000;
    if (seconds < 120) return std::to_string(seconds) + " s";
    if (seconds < 7'200) return std::to_string(seconds / 60) + " min";
    if (seconds < 172'800) return std::to_string(seconds / 3'600) + " h";
    return std::to_string(seconds / 86'400) + " d";
}

void print_conflict(const json::object& one) {
    std::string decided = "waits";
    if (!one.at("waits").as_bool()) {
        decided = plain_or_dash(one.at("strategy")) + " gives";
        const json::array& result = one.at("result").as_array();
        for (const json::value& v : result) decided += " " + to_text(v);
        if (result.empty()) decided += " nothing";
    }
    bool clash = one.at("kind") == "type_clash"; // then siblings are types, without a writer
    std::string what = clash ? "" : plain_or_dash(one.at("type")) + " ";
    print_line(conflict_place(one) + "  " + what + plain_or_dash(one.at("kind")) + ", " + decided +
               " for " + age_of(one) + ", id " + plain_or_dash(one.at("id")));
    for (const json::value& why : one.at("failed").as_array())
        print_line("     " + plain_or_dash(why));
    for (const json::value& s : one.at("siblings").as_array()) {
        std::string number = plain_or_dash(s.at("n"));
        print_line((number.size() < 2 ? "   " : "  ") + number + " " +
                   (clash ? plain_or_dash(s.at("value")) : sibling_line(s.as_object())));
    }
    if (const json::value* left_out = one.if_contains("siblings_left_out"))
        print_line("     and " + plain_or_dash(*left_out) + " more");
}

void print_all(const json::array& conflicts, bool as_json) {
    for (const json::value& one : conflicts) {
        if (as_json) {
            print_content(to_text(one));
        } else {
            print_conflict(one.as_object());
        }
    }
}

// Without --area, the list is of the common area alone.
void warn_of_conflicts_in_areas(client& node) {
    std::uint64_t count = 0;
    std::string first;
    (void)each_area(node, "", [&](const json::object& one) {
        const json::value* waiting = one.if_contains("conflicts_waiting");
        if (waiting == nullptr || !waiting->is_number()) return;
        if (count == 0) first = one.at("name").as_string();
        count += waiting->to_number<std::uint64_t>();
    });
    if (count == 0) return;
    print_error("weft: this list is of the common area alone. The other areas have " +
                counted(count, "waiting conflict") + "; see: weft conflicts list" +
                area_option(first));
}

result<std::string> whole_file(const std::string& name) {
    std::string out;
    if (name == "-") {
        out.assign(std::istreambuf_iterator<char>(std::cin), {});
    } else {
        std::ifstream file(native_path(name), std::ios::binary);
        if (!file) return fail(errc::not_found, path_text(name) + ": " + std::strerror(errno));
        out.assign(std::istreambuf_iterator<char>(file), {});
    }
    if (out.ends_with('\n')) out.pop_back();
    if (!is_utf8(out)) {
        return fail(
            errc::invalid_argument,
            (name == "-" ? "standard input" : name) +
                ": it is no UTF-8; bytes are resolved over HTTP, as {\"bytes\": hexadecimal}");
    }
    return out;
}

int resolve(client& node, const conflicts_command& args) {
    json::object body{{"id", args.seen}, {"who", args.who.empty() ? own_user() : args.who}};
    if (args.take > 0) {
        body["take"] = args.take;
    } else if (args.remove) {
        body["remove"] = true;
    } else {
        result<std::string> text = args.value.value_or("");
        if (!args.merge_file.empty()) text = whole_file(args.merge_file);
        if (!text) return complain(text.error());
        auto content = value_from_args(*text, args.to, &args.to.fields);
        if (!content) return complain(content.error());
        body["value"] = std::move(*content);
    }
    if (args.seen.empty()) {
        auto there = node.ask("GET", target_of({"conflicts", args.to.key}));
        if (!there) return complain(there.error());
        const json::array& all = there->at("conflicts").as_array();
        if (all.size() > 1) {
            return complain({errc::invalid_argument, "the key '" + args.to.key + "' has " +
                                                         std::to_string(all.size()) +
                                                         " conflicts; name one with --seen ID"});
        }
        body["id"] = all.front().at("id");
    }
    std::string timeout_ms = ms_parameter(args.to.timeout_s);
    auto answer = node.ask(
        "POST",
        target_of({"conflicts", args.to.key}, {{"ack", args.to.ack}, {"timeout_ms", timeout_ms}}),
        to_text(body));
    return answer ? done : complain(answer.error());
}

} // namespace

std::string sibling_line(const json::object& one) {
    std::string what = "removed";
    if (const json::value* content = one.if_contains("value"))
        what = readable(*content) == plain(*content) ? to_text(*content) : readable(*content);
    std::string by = plain_or_dash(one.at("member"));
    if (!one.at("region").is_null()) by += " (" + plain_or_dash(one.at("region")) + ")";
    return what + "  " + by + "  " + plain_or_dash(one.at("hlc")) + "  " +
           plain_or_dash(one.at("dot"));
}

int run(const conflicts_command& args) {
    using what = conflicts_command::what;
    bool decides =
        args.take > 0 || args.remove || !args.merge_file.empty() || args.value.has_value();
    if (args.asked == what::resolve && !decides) {
        print_error(
            "weft conflicts resolve: one of --take, --value, --merge and --remove is needed");
        return wrong_usage;
    }
    auto node = args.asked == what::resolve ? connect_to_write(args.to)
                                            : client::connect(args.to.dir, args.to.area);
    if (!node) return complain(node.error());
    if (args.asked == what::resolve) return resolve(*node, args);
    if (args.asked == what::watch) {
        return follow(*node,
                      target_of({"watch"}, {{"conflicts", "true"}, {"prefix", args.to.key}}));
    }
    bool show = args.asked == what::show;
    std::uint64_t left = args.limit;
    for (std::string after;;) {
        std::string limit = left > 0 ? std::to_string(left) : "";
        std::string target = show ? target_of({"conflicts", args.to.key}, {{"after", after}})
                                  : target_of({"conflicts"}, {{"prefix", args.to.key},
                                                              {"all", args.all ? "true" : ""},
                                                              {"limit", limit},
                                                              {"after", after}});
        auto answer = node->ask("GET", target);
        if (!answer) return complain(answer.error());
        const json::array& page = answer->at("conflicts").as_array();
        print_all(page, args.json);
        const json::value& next = answer->at("next");
        if (next.is_null()) {
            if (!show && args.to.area.empty()) warn_of_conflicts_in_areas(*node);
            return done;
        }
        if (args.limit > 0) left -= page.size();
        if (args.limit > 0 && left == 0) {
            print_error("weft: there are more; raise --limit, or name a prefix");
            return done;
        }
        after = next.as_string();
    }
}

} // namespace weft
