#include "node/command_options.hpp"

#include <CLI/CLI.hpp>

#include <cmath>
#include <utility>

// The commands and options for disasters.
namespace weft {

void describe_dr(CLI::App& app, const chosen_command& chosen) {
    using what = dr_command::what;
    CLI::App& dr = *app.add_subcommand(
        "dr", "show what a disaster would cost; work through runbooks and drills");
    dr.footer("Example:\n  weft dr status\n  weft dr fail-over --to-region south\n  weft dr list\n"
              "  weft dr drill lose-region --lose north --set to=rome\n"
              "  weft dr run lose-region --set to=rome");
    dr.require_subcommand(1);
    auto sub = [&](what asked, const char* name,
                   const char* does) -> std::pair<CLI::App&, dr_command&> {
        auto [one, to] = new_command<dr_command>(dr, chosen, name, does);
        to.asked = asked;
        if (asked != what::list && asked != what::show) node_options(one, to.dir);
        return {one, to};
    };
    auto book = [](CLI::App& of, dr_command& to) {
        of.add_option("RUNBOOK", to.book, "one that comes with weft ('weft dr list'), or a file")
            ->required();
    };
    auto variables = [](CLI::App& of, dr_command& to) {
        of.add_option_function<std::vector<std::string>>(
              "--set",
              [&to](const std::vector<std::string>& all) {
                  for (const std::string& one : all) {
                      std::size_t at = one.find('=');
                      if (at == std::string::npos)
                          throw CLI::ValidationError("--set", "'" + one + "' is not NAME=VALUE");
                      to.variables[one.substr(0, at)] = one.substr(at + 1);
                  }
              },
              "the value of a variable of the runbook; may be repeated")
            ->type_name("NAME=VALUE")
            ->expected(1)
            ->take_all();
    };
    auto [status, shown] =
        sub(what::status, "status", "show what the loss of each region would cost now");
    status.add_flag("--json", shown.json, "one JSON object");
    auto [move, where] =
        sub(what::fail_over, "fail-over",
            "move the primary to a region, and report the time it took and what is missing");
    move.add_option("--to-region", where.target.to_region, "the region; by default any")
        ->type_name("REGION");
    move.add_option("--to", where.target.to, "the member; by default the best voter there")
        ->type_name("NAME");
    move.add_flag("--majority-is-lost", where.target.majority_is_lost,
                  "most voters are gone for good, so those that are left may begin anew");
    move.add_option_function<double>(
            "--timeout",
            [&to = where](double s) { to.target.timeout_ms = std::llround(s * 1'000); },
            "give up after so long; 60 by default")
        ->type_name("SECONDS")
        ->transform(seconds(86'400));
    move.add_flag("--json", where.json, "one JSON object");
    (void)sub(what::list, "list", "list the runbooks that come with weft");
    auto [show, text] = sub(what::show, "show", "print a runbook, to change it");
    book(show, text);
    auto [run, asked] =
        sub(what::run, "run", "have the primary work through a runbook; a later primary goes on");
    book(run, asked);
    variables(run, asked);
    run.add_flag("--dry-run", asked.dry_run, "say what it would do");
    run.add_flag("--here", asked.here, "run it in this command, also if there is a primary");
    key_option(run, "--dir-key", asked.dir_key,
               "the key of the directories that it restores or repairs");
    add_store_options(run, asked.store);
    run.add_flag("--json", asked.json, "one JSON object");
    auto [drill, played] =
        sub(what::drill, "drill",
            "simulate the loss of a region on a copy of the data, and run a runbook there");
    drill.footer(
        "Example:\n"
        "  weft dr drill lose-region --lose north --set to=rome\n\n"
        "The copy runs inside this command, as a cluster of its own. The runbook's weft commands\n"
        "act on the copy, or are left out; they may read the real archive. Checks that call your\n"
        "programs or URLs do run.\n"
        "Exit status: 0 work goes on within the targets of [dr], 2 it does not.");
    book(drill, played);
    variables(drill, played);
    drill
        .add_option("--lose", played.lose,
                    "the region; 'all' for every member, 'none' for no member")
        ->type_name("REGION")
        ->required();
    drill
        .add_option("--report", played.report,
                    "write the report there, too: FILE.txt and FILE.json")
        ->type_name("FILE");
    drill.add_flag("--keep", played.keep,
                   "leave the copy, to look at it; 'weft dr clean' removes it");
    key_option(
        drill, "--dir-key", played.dir_key,
        "encrypt the copy with this key; an encrypted node's copy gets a random key by default");
    add_store_options(drill, played.store);
    drill.add_flag("--json", played.json, "one JSON object");
    (void)sub(what::clean, "clean", "remove what drills left behind");
}

} // namespace weft
