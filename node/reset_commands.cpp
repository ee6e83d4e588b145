#include "node/command_options.hpp"

#include <CLI/CLI.hpp>

// The commands and options for forks, and about a member's earlier replica ids.
namespace weft {
namespace {

void describe_claim(CLI::App& app, const chosen_command& chosen) {
    auto [claim, args] = new_command<claim_command>(
        app, chosen, "claim",
        "take over the rights on bounded counters that this member's earlier replica ids had");
    claim.footer(
        "Example:\n  weft claim\n  weft claim --gone oslo\n\nAfter the member's directory was "
        "copied, "
        "moved to another machine or restored, or was lost. Only for the one copy that lives "
        "on: nothing may start again from another copy, nor under the name of a member that is "
        "gone.");
    node_and_area(claim, args.dir, args.area);
    claim
        .add_option("--gone", args.gone,
                    "a member that never comes back: take over its rights, too")
        ->type_name("NAME");
}

} // namespace

void describe_reset(CLI::App& app, const chosen_command& chosen) {
    describe_claim(app, chosen);
    auto [reset, args] = new_command<reset_command>(
        app, chosen, "reset",
        "take another member's state of an area, after a fork or where two states differ");
    reset.footer("Example:\n"
                 "  weft reset --from office --area site:42 --dry-run\n"
                 "  weft reset --from office\n\n"
                 "Run it at the member whose history is to be replaced. A summary comes first. "
                 "Reads and writes go on. Changes that only this member has are kept, or written "
                 "again; other members on its side of a fork follow by themselves.\n"
                 "On a device it gives up the changes that the member lacks, and lists them.\n"
                 "Exit status: 0 done, 2 not done, or some changes stay listed: see 'weft void'.");
    node_and_area(reset, args.dir, args.area);
    reset.add_option("--from", args.from, "the member whose history stays; a device needs none")
        ->type_name("MEMBER");
    reset.add_flag(
        "--write-again", args.write_again,
        "on a device: write its changes that the member lacks again, instead of listing them");
    reset.add_flag("--dry-run", args.dry_run, "say what would happen, and change nothing");
    reset.add_flag("--accept-loss", args.accept_loss,
                   "go on even if operations would be lost that cannot be listed or written again");
    reset.add_flag(
        "--accept-own-loss", args.accept_own_loss,
        "on a device: go on even if its own changes would be lost; export the area first");
    yes_option(reset, args.yes);
    reset.add_flag("--json", args.json, "one JSON object: what became of the changes");

    auto [listing, listed] = new_command<void_command>(
        app, chosen, "void", "list, retry or drop changes that a reset could not write again");
    listing.footer(
        "Example:\n  weft void --area site:42\n  weft void --json > void.jsonl\n  weft "
        "void --retry 9c1f0a7be2d3c455:17\n  weft void --drop all\n\nExit status: 0 done, "
        "2 a change was refused again.");
    node_and_area(listing, listed.dir, listed.area);
    auto* retry = listing.add_option("--retry", listed.retry, "write this change again, or all")
                      ->type_name("CHANGE");
    listing.add_option("--drop", listed.drop, "forget this change for good, or all")
        ->type_name("CHANGE")
        ->excludes(retry);
    yes_option(listing, listed.yes);
    listing.add_flag("--json", listed.json, "a JSON line for each change, with all that it wrote");
}

} // namespace weft
