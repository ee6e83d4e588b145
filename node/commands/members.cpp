#include "base/system/process.hpp"
#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/commands/plan_report.hpp"
#include "node/terminal.hpp"
#include "server/http/members_json.hpp"

#include <algorithm>

namespace weft {
namespace json = boost::json;
namespace {

std::string heard(const member_status& m) {
    if (m.state == member_state::self) return "";
    return m.heard_ms < 0 ? "-" : std::to_string(m.heard_ms / 1000) + " s ago";
}

std::string role_of(const member_status& m) {
    if (m.partial) return m.relays ? "partial relay" : "partial";
    return m.relays ? "relay" : "leaf";
}

// Why there is no list, as far as this node can tell.
void print_no_list(client& node) {
    std::vector<std::string> unreached;
    if (auto status = node.ask("GET", target_of({"status"}))) {
        for (const json::value& peer : status->at("peers").as_array()) {
            if (plain(peer.at("state")) != "failed") continue;
            const json::value* why = peer.as_object().if_contains("error");
            unreached.push_back(plain(peer.at("url")) +
                                (why == nullptr || why->is_null() ? "" : ": " + plain(*why)));
        }
    }
    if (unreached.empty()) {
        return print_line("no list of members: nobody joined yet ('weft serve --join URL'). "
                          "'weft status' shows the peers of this node");
    }
    print_line("no list of members here: this node has not reached");
    for (const std::string& one : unreached) print_line("  " + one);
}

std::string via_of(const member_status& m) {
    if (m.via.empty()) return "-";
    return m.lag == lag_level::normal ? m.via : m.via + " (behind)";
}

void print(const cluster_status& now, const members_command& args) {
    std::vector<std::vector<std::string>> table{
        {"MEMBER", "STATE", "ROLE", "REGION", "URL", "COST", "HEARD", "LAG ops", "KEPT B", "IDS"}};
    // A script must be able to count on its columns, so only a person gets this one unasked.
    const bool has_ways =
        args.via ||
        (is_terminal(standard_output) &&
         std::ranges::any_of(now.members, [](const member_status& m) { return !m.via.empty(); }));
    if (has_ways) table.front().emplace_back("VIA");
    std::size_t hidden = 0;
    std::map<std::string, std::string> servers;
    for (const member_status& m : now.members) {
        if (m.state == member_state::removed && !args.all) {
            ++hidden;
            continue;
        }
        if (!m.depends_on.empty()) servers[m.name] = m.depends_on;
        bool linked = m.state == member_state::linked;
        auto or_dash = [](const std::string& text) { return text.empty() ? "-" : text; };
        bool removed = m.state == member_state::removed;
        std::string urls = m.url;
        for (const std::string& one : m.other_urls) urls += "," + one;
        table.push_back({m.name, std::string(to_string(m.state)), removed ? "-" : role_of(m),
                         or_dash(m.region), or_dash(urls), removed ? "-" : std::to_string(m.cost),
                         heard(m), linked ? std::to_string(m.lag_ops) : "-",
                         removed ? "-" : std::to_string(m.kept_bytes),
                         std::to_string(m.ids.size())});
        if (has_ways) table.back().push_back(via_of(m));
    }
    print_table(table, {false, false, false, false, false, true, true, true, true, true, false});
    report_sole_servers(servers);
    if (hidden > 0) print_line(counted(hidden, "removed member") + " left out: --all shows all");
}

json::object fields_of(const member_settings& settings) {
    json::object out;
    if (settings.url) out["url"] = *settings.url;
    if (settings.region) out["region"] = *settings.region;
    if (settings.cost) out["cost"] = *settings.cost;
    if (settings.priority) out["priority"] = *settings.priority;
    if (settings.observer) out["observer"] = *settings.observer;
    if (settings.http) out["http"] = *settings.http;
    if (settings.reset) out["reset"] = true;
    return out;
}

} // namespace

int run(const members_command& args) {
    using what = members_command::what;
    if (args.asked == what::change && fields_of(args.settings).empty()) {
        print_error("weft member set: nothing to change: give --region, --cost, --url, --priority, "
                    "--observer or --http");
        return wrong_usage;
    }
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    auto answer = args.asked == what::list ? node->ask("GET", target_of({"members"}))
                  : args.asked == what::change
                      ? node->ask("POST", target_of({"members", args.name}),
                                  to_text(fields_of(args.settings)))
                      : node->ask("DELETE", target_of({"members", args.name}));
    if (!answer) return complain(answer.error());
    if (args.asked == what::remove) {
        print_line("removed " + args.name + " for good");
        return done;
    }
    if (args.json) {
        print_content(to_text(*answer));
        return done;
    }
    auto now = read_cluster(*answer);
    if (!now) return complain(now.error());
    if (now->members.empty()) {
        print_no_list(*node);
    } else {
        print(*now, args);
    }
    return done;
}

} // namespace weft
