#include "node/command_options.hpp"

#include <CLI/CLI.hpp>

// The commands and options for attachments.
namespace weft {

void add_attachment_options(CLI::App& serve, replica_options& into) {
    serve.add_flag(
        "--attachments-on-demand", into.attachments_on_demand,
        "a partial member or a device fetches an attachment only when somebody reads it");
    serve
        .add_option("--attachment-cache-bytes", into.attachment_cache_bytes,
                    "with --attachments-on-demand: beyond this, drop files that a full member "
                    "keeps; no limit by default")
        ->transform(size_in_bytes())
        ->type_name("SIZE");
}

void describe_attachments(CLI::App& app, const chosen_command& chosen) {
    constexpr std::int64_t kept_max = 1'000;
    auto [attach, fresh] = new_command<attach_command>(
        app, chosen, "attach", "store a file of up to 4 GiB, and write a reference to it");
    attach.footer("Example:\n  weft attach note:1 photo holiday.jpg --area user:7\n"
                  "  tar c logs | weft attach report:9 logs - --kept 1\n\n"
                  "The reference is printed. The bytes travel behind all changes.");
    node_and_area(attach, fresh.to.dir, fresh.to.area);
    attach.add_option("KEY", fresh.to.key, "the object's key")->required();
    attach
        .add_option(
            "FIELD_AND_FILE", fresh.words,
            "the field that gets the reference, if not the key itself; then the file, or - for "
            "standard input")
        ->required();
    attach
        .add_option("--type", fresh.to.type,
                    "the media type; by default the file's extension decides")
        ->type_name("TYPE/SUBTYPE");
    attach
        .add_option("--kept", fresh.kept,
                    "wait until so many other full members have the bytes, at most for --timeout")
        ->type_name("N")
        ->transform(whole(0, kept_max));
    field_option(attach, fresh.to.fields);
    attach.add_flag("--document", fresh.to.in_document,
                    "refuse unless KEY is a remove_wins_map that is there");
    ack_options(attach, fresh.to.ack, fresh.to.timeout_s);
    attach.add_flag("--json", fresh.json, "one JSON object");

    CLI::App& one = *app.add_subcommand("attachment", "read an attachment");
    one.require_subcommand(1);
    one.footer("Example:\n  weft attachment get note:1 photo --area user:7 --output copy.jpg");
    auto [get, asked] = new_command<attachment_get_command>(
        one, chosen, "get",
        "write an attachment into a file; waits for bytes that are not here yet");
    node_and_area(get, asked.dir, asked.area);
    get.add_option("KEY_AND_FIELD", asked.words, "the key, and the field that holds the reference");
    get.add_option("--sha256", asked.sha256,
                   "the attachment whose hash begins so, in place of a field")
        ->type_name("HASH");
    get.add_option("-o,--output", asked.output, "the file; by default standard output")
        ->type_name("FILE");
    get.add_option("--timeout", asked.timeout_s,
                   "give up when no byte has come for so long; 30 by default")
        ->type_name("SECONDS")
        ->transform(seconds(1e6));
    get.add_flag("--json", asked.json, "with --output: describe the attachment as one JSON object");

    auto [list, shown] = new_command<attachments_command>(
        app, chosen, "attachments", "what is here, what is wanted, and what only this member has");
    list.footer("Example:\n  weft attachments\n  weft attachments --area user:7\n\n"
                "With --area, each attachment is listed. The common area is --area ''.");
    node_and_area(list, shown.dir, shown.area);
    list.add_flag("--json", shown.json, "one JSON object on each line");
    constexpr double ten_years_s = 3.2e8;
    CLI::App& collect =
        *list.add_subcommand("collect", "free what no value has named for a week, at all holders");
    collect.fallthrough()->parse_complete_callback([&to = shown] { to.collects = true; });
    collect.footer("Example:\n  weft attachments collect --dry-run\n  weft attachments collect "
                   "--area user:7 --unused 0\n\n"
                   "A run notes what is unused, and a run a week later frees what still is. So run "
                   "it daily, at one "
                   "member.\nIt takes --dir, --area and --json as 'weft attachments' does.");
    collect
        .add_option("--unused", shown.unused_s,
                    "free what has been unused for so long, in place of 7d; 0 for at once")
        ->type_name("TIME")
        ->transform(seconds(ten_years_s));
    collect.add_flag("--dry-run", shown.dry_run, "say what would be freed; note and free nothing");
}

} // namespace weft
