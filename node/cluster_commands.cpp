#include "base/system/process.hpp"
#include "node/command_options.hpp"

#include <CLI/CLI.hpp>

#include <cstdlib>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace weft {

void dir_option(CLI::App& to, std::string& dir) {
    to.add_option("--dir", dir, "the node's directory")
        ->envname("WEFT_DIR")
        ->type_name("DIR")
        ->required();
}

CLI::Option& node_options(CLI::App& to, std::string& dir, bool also_url) {
    CLI::Option* option =
        to.add_option(also_url ? "--dir,--url" : "--dir", dir,
                      "the node's directory; or https://HOST:PORT, where its --http is reached");
    option->envname("WEFT_DIR")->type_name("DIR")->required();
    // Programs that the command starts reach the same node.
    auto passed_on = [&](const char* flag, const char* name, const char* what) {
        to.add_option_function<std::string>(
              flag, [name](const std::string& file) { set_environment_variable(name, file); }, what)
            ->type_name("FILE");
    };
    passed_on("--token-file", "WEFT_TOKEN_FILE", "for https: the file with the access token");
    passed_on("--tls-ca", "WEFT_TLS_CA", "for https: the CA that signed the node's certificate");
    to.add_flag_callback(
        "--insecure-http", [] { set_environment_variable("WEFT_INSECURE_HTTP", "1"); },
        "send the access token to another machine over http:, which encrypts nothing");
    return *option;
}

void prefix_option(CLI::App& to, std::string& into) {
    to.add_option("PREFIX,--prefix", into, "only keys with this prefix");
}

void describe_topology(CLI::App& app, const chosen_command& chosen) {
    CLI::App& topology =
        *app.add_subcommand("topology", "show or change the plan that links the members");
    topology.footer("Example:\n  weft topology\n  weft topology set star --hub berlin --dry-run\n"
                    "  weft topology plan shops.toml --svg plan.svg\n"
                    "  weft topology simulate shops.toml --svg spread.svg");
    topology.require_subcommand(0, 1);
    auto report = [](CLI::App& to, plan_report& how) {
        to.add_option("--svg", how.svg, "draw the plan into this file")->type_name("PICTURE");
        to.add_option("--from", how.from,
                      "the member whose change the picture shows; the first by default")
            ->type_name("MEMBER");
        to.add_flag("--json", how.json, "one JSON object, also with the links");
    };
    auto shown = std::make_shared<topology_command>();
    node_options(topology, shown->dir).required(false);
    report(topology, shown->how);
    topology.callback([chosen, shown, &topology] {
        if (!topology.get_subcommands().empty()) return;
        if (shown->dir.empty()) throw CLI::RequiredError("--dir");
        chosen([shown] { return command(*shown); });
    });

    auto [plan, scenario] = new_command<scenario_command>(
        topology, chosen, "plan",
        "compare plans for the members of a file: no node is asked, nothing changes");
    plan.add_option("FILE", scenario.file, "members and plan, in TOML: docs/topologies.md")
        ->required();
    report(plan, scenario.how);

    auto [simulate, simulated] = new_command<scenario_command>(
        topology, chosen, "simulate",
        "send changes through the members and lines of a file: real replicas, virtual time");
    simulated.simulate = true;
    simulate
        .add_option("FILE", simulated.file, "members, plan and delays, in TOML: docs/topologies.md")
        ->required();
    report(simulate, simulated.how);

    auto [set, other] = new_command<topology_command>(topology, chosen, "set",
                                                      "have the cluster follow another plan");
    plan_shape& shape = other.set.emplace();
    node_options(set, other.dir);
    auto kind = [](plan_kind& into) {
        return [&into](const std::string& name) { into = parse_plan_kind(name).value_or(into); };
    };
    set.add_option_function<std::string>("PLAN", kind(shape.kind),
                                         "mesh, star, tree, regions or links")
        ->required()
        ->check(CLI::IsMember({"mesh", "star", "tree", "regions", "links"}).description(""));
    set.add_option("--hub", shape.hub,
                   "the middle of a star, or the root of a tree; by default the cheapest member")
        ->type_name("MEMBER");
    set.add_option("--fan-out", shape.fan_out, "tree: children of each member; 8 by default")
        ->type_name("K")
        ->transform(whole(2, 1'000));
    set.add_option("--redundancy", shape.redundancy,
                   "R keeps everybody connected while any R-1 members are dead; 1 by default")
        ->type_name("R")
        ->transform(whole(1, 100));
    auto part = [&, &to = set](const char* name, plan_kind& into, const char* what) {
        to.add_option_function<std::string>(name, kind(into), what)
            ->type_name("PLAN")
            ->check(CLI::IsMember({"mesh", "star", "tree"}).description(""));
    };
    part("--inside", shape.inside, "regions: the plan of each region; mesh by default");
    part("--between", shape.between, "regions: the plan between them; mesh by default");
    set.add_option_function<std::vector<std::string>>(
           "--link",
           [&shape](const std::vector<std::string>& all) {
               for (const std::string& one : all) {
                   std::size_t at = one.find('=');
                   if (at == std::string::npos)
                       throw CLI::ValidationError("--link",
                                                  "'" + one + "' is not A=B: two members");
                   shape.links.push_back({one.substr(0, at), one.substr(at + 1)});
               }
           },
           "links: A=B links these two; may be repeated")
        ->type_name("A=B")
        ->expected(1)
        ->take_all();
    set.add_flag("--search", shape.search,
                 "links: also dial pairs that are not listed, while members are cut off");
    set.add_flag("--dry-run", other.dry_run, "say what it would cost, and change nothing");
    report(set, other.how);
}

void describe_members(CLI::App& app, const chosen_command& chosen) {
    using what = members_command::what;
    auto [members, list] =
        new_command<members_command>(app, chosen, "members", "list the members of the cluster");
    members.footer("Example:\n  weft members --json");
    node_options(members, list.dir);
    members.add_flag("--json", list.json, "one JSON object, also with the plan");
    members.add_flag("--all", list.all, "also those that were removed");
    members.add_flag("--via", list.via, "also in a pipe: through whom each member is reached");

    CLI::App& member = *app.add_subcommand("member", "change or remove a member");
    member.footer("Example:\n  weft member set oslo --region north --cost 10\n"
                  "  weft member remove lima");
    member.require_subcommand(1);
    auto sub = [&](what asked, const char* name,
                   const char* does) -> std::pair<CLI::App&, members_command&> {
        auto [one, to] = new_command<members_command>(member, chosen, name, does);
        to.asked = asked;
        node_options(one, to.dir, asked == what::remove);
        one.add_option("NAME", to.name, "the member")->required();
        return {one, to};
    };
    auto [change, to] = sub(what::change, "set", "change what is listed of a member");
    change.add_option("--advertise,--url", to.settings.url, "where other members reach it")
        ->type_name("URL");
    change.add_option("--region", to.settings.region, "the member's region")->type_name("NAME");
    change
        .add_option("--cost", to.settings.cost,
                    "the cost of its links, relative to others: cheap members carry traffic")
        ->type_name("N")
        ->transform(whole(1, 1'000'000));
    change
        .add_option("--priority", to.settings.priority,
                    "the member with the highest priority is preferred as the primary")
        ->type_name("N")
        ->transform(whole(0, 1'000'000));
    change
        .add_option("--observer", to.settings.observer,
                    "yes: it is never the primary, and has no vote")
        ->type_name("YES|NO");
    change.add_option("--http", to.settings.http, "where programs reach it by HTTP")
        ->type_name("URL");
    change.add_flag("--reset", to.settings.reset,
                    "first clear earlier settings, so that the member's own options apply again");
    (void)sub(
        what::remove, "remove",
        "remove a member for good: nothing is kept for it, and it comes back only as a new one");
}

} // namespace weft
