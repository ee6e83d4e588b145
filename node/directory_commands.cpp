#include "node/command_options.hpp"

#include <CLI/CLI.hpp>

// The commands that rewrite the files of a directory.
namespace weft {
namespace {

void describe_repair(CLI::App& app, const chosen_command& chosen) {
    auto [repair, args] = new_command<repair_command>(
        app, chosen, "repair", "make a damaged directory open again, while nothing runs on it");
    repair.footer("Example:\n  weft repair --dir /var/lib/weft --dry-run\n\n"
                  "What is good is kept, and the rest is put aside, in the same directory.");
    dir_option(repair, args.dir);
    repair.add_option("--cluster", args.cluster, "by default the directory's own")
        ->type_name("NAME");
    key_option(repair, "--dir-key", args.dir_key, "the key of an encrypted directory");
    job_cache_option(repair, args.cache_bytes);
    repair.add_flag("--dry-run", args.dry_run, "say what it would do, and change nothing");
}

void describe_rekey(CLI::App& app, const chosen_command& chosen) {
    auto [rekey, args] = new_command<rekey_command>(
        app, chosen, "rekey",
        "encrypt a directory, change its key or decrypt it, while nothing runs on it");
    rekey.footer(
        "Example:\n"
        "  weft key new dir.key\n"
        "  weft rekey --dir d --to dir.key                 # encrypt\n"
        "  weft rekey --dir d --from dir.key --to new.key  # change the key\n"
        "  weft rekey --dir d --from new.key               # decrypt\n\n"
        "It needs space for a second copy of the files. If it is interrupted, run it again.");
    dir_option(rekey, args.dir);
    key_option(rekey, "--from", args.from, "the key that the directory has; none if it is plain");
    key_option(rekey, "--to", args.to, "the key that it shall have; none to decrypt it");
    rekey.add_flag("--json", args.json, "one JSON object");
}

void describe_compact(CLI::App& app, const chosen_command& chosen) {
    auto [compact, args] = new_command<compact_command>(
        app, chosen, "compact",
        "free the disk space of deleted data now; reverts lose their reach");
    compact.footer("Example:\n  weft compact\n  weft compact --area readings --yes\n\n"
                   "'weft attachments collect' erases the files of deleted attachments.");
    node_and_area(compact, args.dir, args.area);
    yes_option(compact, args.yes);
    compact.add_flag("--json", args.json, "one JSON object");
}

} // namespace

CLI::Option& key_option(CLI::App& to, const char* name, encryption_key& into, const char* what) {
    return *to.add_option_function<std::string>(
                  name, [&into](const std::string& file) { into = file; }, what)
                ->type_name("FILE");
}

void describe_directory(CLI::App& app, const chosen_command& chosen) {
    describe_repair(app, chosen);
    describe_rekey(app, chosen);
    describe_compact(app, chosen);
}

} // namespace weft
