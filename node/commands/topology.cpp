#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/commands/plan_report.hpp"
#include "node/commands/traffic_report.hpp"
#include "node/scenario_file.hpp"
#include "node/terminal.hpp"
#include "server/http/members_json.hpp"
#include "simulator/spread.hpp"
#include "topology/cost.hpp"
#include "topology/picture.hpp"

#include <algorithm>
#include <cmath>
#include <cstdio>

namespace weft {
namespace json = boost::json;
namespace {

std::string ms_text(double time) {
    char out[32];
    std::snprintf(out, sizeof out, time < 100 ? "%.1f ms" : "%.0f ms", time);
    return out;
}

// The time by which a change was at that share of the members.
double share_at(std::vector<double> arrivals, double share) {
    std::sort(arrivals.begin(), arrivals.end());
    auto place =
        static_cast<std::size_t>(std::lround(share * static_cast<double>(arrivals.size() - 1)));
    return arrivals[place];
}

int simulate(scenario what, const plan_report& how) {
    if (!how.from.empty()) what.from = how.from;
    if (what.seconds > 0) return report_traffic(what, how);
    auto came = sim::simulate_spread(what);
    if (!came) return complain(came.error());
    double p50 = share_at(came->arrivals_ms, 0.5);
    double p99 = share_at(came->arrivals_ms, 0.99);
    double most = share_at(came->arrivals_ms, 1);
    auto made = plan(what.members, what.shape, 0); // cannot fail: the simulation made it, too
    plan_cost cost = cost_of(what.members, *made);
    if (!how.svg.empty()) {
        std::string title = describe(what.shape) + ": " + std::to_string(what.members.size()) +
                            " members, a change of " +
                            (what.from.empty() ? what.members.front().name : what.from);
        std::string picture =
            picture_of(what.members, *made, title,
                       {.arrivals = came->arrivals_ms, .unit = "ms", .curve = true},
                       what.shape.kind == plan_kind::regions);
        if (auto saved = write_file(how.svg, picture); !saved) return complain(saved.error());
    }
    if (how.json) {
        json::object arrivals;
        json::object sent;
        for (std::size_t i = 0; i < what.members.size(); ++i) {
            arrivals[what.members[i].name] = came->arrivals_ms[i];
            sent[what.members[i].name] = {{"messages", came->messages_by[i]},
                                          {"bytes", came->bytes_by[i]}};
        }
        json::value recovered;
        if (came->recovered_ms) recovered = *came->recovered_ms;
        print_content(to_text(json::object{{"p50_ms", p50},
                                           {"p99_ms", p99},
                                           {"max_ms", most},
                                           {"hops_mean", cost.hops_mean},
                                           {"hops_max", cost.hops_max},
                                           {"messages", came->messages},
                                           {"bytes", came->bytes},
                                           {"busiest", came->busiest},
                                           {"busiest_bytes", came->busiest_bytes},
                                           {"duplicates", came->duplicates},
                                           {"recovered_ms", std::move(recovered)},
                                           {"arrivals_ms", std::move(arrivals)},
                                           {"sent", std::move(sent)}}));
        return done;
    }
    print_line(describe(what.shape) + " of " + std::to_string(what.members.size()) + " members");
    print_line("a change is at half of them after  " + ms_text(p50));
    print_line("at 99 %, and at all, after         " + ms_text(p99) + ", " + ms_text(most));
    char hops[64];
    std::snprintf(hops, sizeof hops, "%.1f, %u", cost.hops_mean, cost.hops_max);
    print_line("links on its way, mean and most    " + std::string(hops));
    print_line("sent                               " + counted(came->messages, "time") + ", " +
               std::to_string(came->bytes) + " bytes; most by " + came->busiest + ", " +
               std::to_string(came->busiest_bytes) + " bytes");
    print_line("came twice                         " + counted(came->duplicates, "time"));
    if (came->recovered_ms) {
        print_line("once " + what.dies + " was killed, the next change was at all others after " +
                   ms_text(*came->recovered_ms));
    }
    return done;
}

// The members that would be listed if a node that was started with --peer began the list now.
result<std::vector<member>> members_to_be(client& node) {
    auto now = node.ask("GET", target_of({"status"}));
    if (!now) return fail(now.error());
    auto text = [](const json::value& from, const char* field) {
        return json::value_to<std::string>(from.at(field));
    };
    const json::array& listen = now->at("listen").as_array();
    std::vector<member> out{{.name = text(*now, "name"),
                             .url = listen.empty() ? "" : json::value_to<std::string>(listen[0]),
                             .region = text(*now, "region")}};
    for (const json::value& peer : now->at("peers").as_array()) {
        std::string name = text(peer, "name");
        std::string url = text(peer, "url");
        out.push_back({.name = name.empty() ? url : name, .url = url});
    }
    return out;
}

// The members with which this node should have a link, but has none.
std::vector<std::string> unlinked_by_plan(const cluster_status& now,
                                          const std::vector<member>& members) {
    std::vector<std::string> out;
    auto self = std::ranges::find(now.members, member_state::self, &member_status::state);
    if (self == now.members.end()) return out;
    auto made = plan(members, now.shape, 0); // if it fails, a mesh stands in
    for (const member_status& m : now.members) {
        const bool is_unlinked = m.state == member_state::away || m.state == member_state::relayed;
        if (is_unlinked &&
            (made ? made->linked(self->name, m.name) : m.state == member_state::away))
            out.push_back(m.name);
    }
    return out;
}

// Says why the member that a tree names is not its root.
void explain_root(const std::vector<member>& members, const plan_shape& shape,
                  const std::vector<std::string>& waits_for) {
    if (shape.kind != plan_kind::tree || shape.hub.empty()) return;
    const std::string hub = "'" + shape.hub + "'";
    auto named = std::ranges::find(members, shape.hub, &member::name);
    if (shape.root == tree_root::ignored) {
        print_error("the hub " + hub +
                    " is ignored, because a release before 0.6.0 has set this plan. Set the plan "
                    "again with 0.6.0 to make it the root");
    } else if (shape.root == tree_root::waits) {
        print_line("the root " + hub +
                   " waits until these members are upgraded: " + comma_list(waits_for));
    } else if (named != members.end() && named->url.empty()) {
        print_line(hub + " has no URL: until it has one, the cheapest member is the root");
    }
}

void explain_split(const cluster_status& now) {
    if (now.shape.allows_search()) return;
    std::vector<std::string> away;
    for (const member_status& m : now.members) {
        if (m.state == member_state::away && !m.stopped) away.push_back(m.name);
    }
    if (away.empty()) return;
    print_error("no way leads to: " + comma_list(away) +
                ". If they run, set this plan with --search to let members dial other pairs");
}

} // namespace

int run(const scenario_command& args) {
    auto what = read_scenario_file(args.file);
    if (!what) return complain(what.error());
    if (args.simulate) return simulate(*std::move(what), args.how);
    if (auto full = check_hub(what->members, what->shape); !full) return complain(full.error());
    if (auto known = check_names(what->members, what->shape); !known)
        return complain(known.error());
    return report_plans(what->members, what->shape, args.how);
}

int run(const topology_command& args) {
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    auto answer = node->ask("GET", target_of({"members"}));
    auto now = answer ? read_cluster(*answer) : result<cluster_status>(fail(answer.error()));
    if (!now) return complain(now.error());
    if (args.set && !args.dry_run) {
        auto set = node->ask("POST", target_of({"topology"}), to_text(json_of(*args.set)));
        if (!set) return complain(set.error());
        now = read_cluster(*set); // now also lists peers that were only linked
        if (!now) return complain(now.error());
    }
    std::vector<member> members;
    for (const member_status& m : now->members) {
        if (m.state != member_state::removed) members.push_back(m.planned());
    }
    const std::string away = comma_list(unlinked_by_plan(*now, members));
    if (args.set && args.dry_run) {
        if (members.empty()) {
            auto to_be = members_to_be(*node);
            if (!to_be) return complain(to_be.error());
            members = *std::move(to_be);
        }
        if (auto good = check_possible(members, *args.set); !good) return complain(good.error());
    } else if (!args.set && members.empty() && args.how.json) {
        print_raw(R"({"plans":[],"links":[]})");
        return done;
    } else if (!args.set && members.empty()) {
        print_line(
            "no plan: nobody joined yet, so each node links with the peers that it was given. "
            "'weft topology set PLAN' begins a list of members");
        return done;
    }
    const plan_shape& shape = args.set && args.dry_run ? *args.set : now->shape;
    if (!args.how.json) {
        print_line((!args.set      ? "plan: "
                    : args.dry_run ? "nothing was changed. It would be: "
                                   : "the cluster follows: ") +
                   describe(shape));
        if (!away.empty() && !args.set) print_line("not linked, though the plan says so: " + away);
        if (!shape.hub.empty() && !check_names(members, shape))
            print_line("'" + shape.hub +
                       "' is no member any more: the cheapest one takes its place");
        if (!check_hub(members, shape))
            print_line("'" + shape.hub +
                       "' is a partial member now: the cheapest full one takes its place");
        explain_root(members, shape, now->root_waits_for);
        if (!args.set) explain_split(*now);
    }
    if (members.empty()) return done; // they are about to list themselves
    return report_plans(members, shape, args.how);
}

} // namespace weft
