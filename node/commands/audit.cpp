#include "clock/system_time.hpp"
#include "clock/time_text.hpp"
#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

namespace weft {
namespace json = boost::json;
namespace {

// The given time in Unix milliseconds, as text. Without an offset the time is UTC. A stamp from --json, such
// as "…Z+3", is accepted too; its counter, which orders the changes of one millisecond, is ignored.
result<std::string> parse_time_argument(const std::string& argument) {
    if (argument.empty()) return argument;
    std::size_t stamp = argument.find("Z+");
    std::string text = argument.substr(0, stamp == argument.npos ? stamp : stamp + 1);
    std::uint64_t now_ms = system_time().wall_ms();
    auto time = parse_time(text + "Z", now_ms);
    if (!time) time = parse_time(text, now_ms);
    if (!time) return fail(time.error());
    return std::to_string(*time);
}

// "2026-11-22T22:40:11.123Z  place:1/name  write_write: "a" of berlin, "b" of oslo; priority(oslo) gives "b""
void print_entry(const json::object& entry) {
    bool clash = entry.at("kind") == "type_clash"; // then siblings and result are names of types
    auto shown = [&](const json::value& v) { return clash ? plain(v) : to_text(v); };
    std::string siblings;
    for (const json::value& s : entry.at("siblings").as_array()) {
        const json::value* content = s.as_object().if_contains("value");
        siblings += (siblings.empty() ? "" : ", ") +
                    (content == nullptr ? std::string("removed") : shown(*content));
        if (!s.at("member").is_null()) siblings += " of " + plain(s.at("member"));
    }
    std::string result;
    for (const json::value& v : entry.at("result").as_array())
        result += (result.empty() ? "" : " ") + shown(v);
    if (result.empty()) result = "nothing";
    std::string decided = plain(entry.at("strategy")) + " gives " + result;
    if (entry.at("outcome") == "waits") {
        decided = "waits for a person";
        const json::value* failed = entry.if_contains("failed");
        std::string why = failed == nullptr ? "" : plain_list(*failed, "; ");
        if (!why.empty()) decided += " (" + why + ")";
    }
    if (entry.at("outcome") == "settled") {
        std::string who = "a plain write";
        if (entry.at("strategy") == "state_transfer") who = "a state transfer";
        if (entry.at("strategy") == "new_rules") who = "new rules";
        if (!entry.at("who").is_null()) who = plain(entry.at("who"));
        decided = "settled by " + who + ": " + result;
    }
    std::string at = plain(entry.at("at"));
    print_line(at.substr(0, at.find('+')) + "  " + conflict_place(entry) + "  " +
               plain(entry.at("kind")) + ": " + siblings + "; " + decided);
}

} // namespace

int run(const audit_command& args) {
    auto since = parse_time_argument(args.since);
    auto until = parse_time_argument(args.until);
    for (const auto& time : {since, until}) {
        if (time) continue;
        (void)complain(time.error());
        return wrong_usage;
    }
    auto node = client::connect(args.dir, args.area);
    if (!node) return complain(node.error());
    bool damaged = false;
    for (std::string from;;) {
        auto answer = node->ask("GET", target_of({"audit"}, {{"since", *since},
                                                             {"until", *until},
                                                             {"key", args.key},
                                                             {"prefix", args.prefix},
                                                             {"strategy", args.strategy},
                                                             {"replica", args.replica},
                                                             {"from", from}}));
        if (!answer) return complain(answer.error());
        for (const json::value& entry : answer->at("entries").as_array()) {
            if (args.json) {
                print_content(to_text(entry));
            } else {
                print_entry(entry.as_object());
            }
        }
        for (const json::value& why : answer->at("damaged").as_array()) {
            print_error("weft: " + plain(why));
            damaged = true;
        }
        if (answer->at("next").is_null()) return damaged ? data_problem : done;
        from = to_text(answer->at("next"));
    }
}

} // namespace weft
