#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"
#include "replica/types/primary_status.hpp"

#include <chrono>
#include <optional>
#include <thread>

namespace weft {
namespace json = boost::json;
namespace {

std::string names_of(const json::array& voters, bool all) {
    std::string out;
    for (const json::value& one : voters) {
        bool there = one.at("linked").as_bool() || one.at("relayed").as_bool();
        if (!all && there) continue;
        out += (out.empty() ? "" : ", ") + plain(one.at("name")) + (there ? "" : " (away)");
    }
    return out;
}

std::string ms_or_dash(const json::value& ms) { return ms.is_null() ? "-" : plain(ms) + " ms"; }

// What an operator should know before it matters.
std::string weakness(const json::object& now) {
    std::size_t voters = now.at("voters").as_array().size();
    if (voters == 1)
        return "there is only one voter: if it is lost, no primary can be elected. With three "
               "members or more, two others become voters";
    std::string away = names_of(now.at("voters").as_array(), false);
    const json::value* relay = now.if_contains("sole_relay");
    if (away.empty()) return relay != nullptr ? sole_relay_warning(plain(*relay)) : "";
    return away + ": of " + std::to_string(voters) + " voters " + std::to_string(voters / 2 + 1) +
           " are needed";
}

void print_primary(const json::object& now) {
    if (!now.at("enabled").as_bool()) {
        print_line("no primary is wanted in this cluster: every member takes writes. 'weft primary "
                   "enable' has one elected, for work that may happen in one place only");
        return;
    }
    auto line = [](const char* name, const std::string& text) {
        print_line(padded(name, 9) + "  " + text);
    };
    const json::value& name = now.at("primary");
    line("primary",
         name.is_null() ? "nobody" : plain(name) + (now.at("here").as_bool() ? ", here" : ""));
    if (!name.is_null()) line("since", plain_or_dash(now.at("since")));
    line("why", plain(now.at("why")));
    line("token", plain(now.at("token")));
    line("voters", names_of(now.at("voters").as_array(), true));
    std::string waiting = plain_list(now.at("waiting"));
    if (!waiting.empty())
        line("waiting", waiting + ": voters come in pairs, once they are linked and caught up");
    const json::object& how = now.at("settings").as_object();
    line("next",
         "by " + plain(how.at("promote")) +
             (how.at("stay_in_region").as_bool() ? ", in the same region" : "") +
             (how.at("failback_s").is_null() ? "; a higher priority never takes the role back"
                                             : "; a higher priority takes the role back after " +
                                                   plain(how.at("failback_s")) + " s"));
    if (std::string weak = weakness(now); !weak.empty()) line("WARNING", weak);
    const json::array& past = now.at("failovers").as_array();
    if (past.size() < 2 && name.is_null()) return;
    std::vector<std::vector<std::string>> table{
        {"ELECTED", "FROM", "TO", "AFTER", "CAUGHT UP", "MISSING ops", "WHY"}};
    for (const json::value& one : past) {
        table.push_back({plain_or_dash(one.at("elected")),
                         one.at("from").as_string().empty() ? "-" : plain(one.at("from")),
                         plain(one.at("to")), ms_or_dash(one.at("elected_after_ms")),
                         ms_or_dash(one.at("caught_up_after_ms")),
                         plain(one.at("missing_operations")), plain(one.at("why"))});
    }
    print_line("");
    print_table(table, 7);
}

json::object settings_of(const primary_command& args) {
    json::object out;
    if (args.promote) out["promote"] = *args.promote;
    if (args.failback_s)
        out["failback_s"] = *args.failback_s < 0 ? json::value() : *args.failback_s;
    if (args.stop_s) out["stop_s"] = *args.stop_s;
    if (args.heartbeat_s) out["heartbeat_s"] = *args.heartbeat_s;
    if (args.silence_s) out["silence_s"] = *args.silence_s;
    if (args.stay_in_region) out["stay_in_region"] = *args.stay_in_region;
    return out;
}

int check_fencing_token(const json::object& now, std::uint64_t fencing_token) {
    auto newest = now.at("token").to_number<std::uint64_t>();
    if (fencing_token >= newest) {
        print_line("no later fencing token than " + std::to_string(fencing_token) +
                   " is known here");
        return done;
    }
    return complain({errc::stale_token, "fencing token " + std::to_string(fencing_token) +
                                            " is of an earlier primary: the newest known one is " +
                                            std::to_string(newest)});
}

} // namespace

int run(const primary_command& args) {
    using what = primary_command::what;
    json::object settings = settings_of(args);
    if (args.asked == what::set && settings.empty()) {
        print_error("weft primary set: nothing to change; see 'weft primary set --help'");
        return wrong_usage;
    }
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    json::object body;
    if (args.asked == what::enable) body = {{"enable", true}, {"again", args.again}};
    if (args.asked == what::transfer) body = {{"transfer", args.name}, {"drain_s", args.drain_s}};
    if (!settings.empty()) body["settings"] = std::move(settings);
    std::optional<answer_deadline> deadline;
    if (body.empty() && args.asked != what::disable)
        deadline.emplace(*node, std::chrono::seconds(10));
    auto answer = body.empty() ? node->ask(args.asked == what::disable ? "DELETE" : "GET",
                                           target_of({"primary"}))
                               : node->ask("POST", target_of({"primary"}), to_text(body));
    if (!answer) return complain(deadline ? deadline->explain(answer.error()) : answer.error());
    // Others join the first voter within a moment.
    for (int polls = 0; args.asked == what::enable && polls < 40; ++polls) {
        const json::object& begun = answer->as_object();
        std::size_t voters = begun.at("voters").as_array().size();
        if (voters > 1 || (polls > 10 && begun.at("waiting").as_array().size() < 2)) break;
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
        auto later = node->ask("GET", target_of({"primary"}));
        if (!later) break;
        answer = std::move(later);
    }
    const json::object& now = answer->as_object();
    if (args.asked == what::check) return check_fencing_token(now, args.fencing_token);
    if (args.asked == what::is) {
        std::string name = plain_or_dash(now.at("primary"));
        print_line(now.at("primary").is_null() ? "nobody is the primary"
                                               : name + " is the primary");
        bool yes = !now.at("primary").is_null() && (args.name.empty() || args.name == name);
        return yes ? done : data_problem;
    }
    if (args.json) {
        print_content(to_text(*answer));
    } else {
        print_primary(now);
    }
    return done;
}

} // namespace weft
