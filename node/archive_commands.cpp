#include "base/system/paths.hpp"
#include "node/command_options.hpp"
#include "node/terminal.hpp"

#include <CLI/CLI.hpp>

// The commands and options for archives and backups.
namespace weft {
namespace {

void repository_url(CLI::App& to, std::string& url) {
    to.add_option("URL", url, "a directory, or s3://bucket/prefix")
        ->required()
        ->transform(whole_path());
}

void describe_backup(CLI::App& app, const chosen_command& chosen) {
    auto [backup, args] = new_command<backup_command>(app, chosen, "backup",
                                                      "make a backup, without stopping writes");
    backup_command& to = args;
    backup.footer(
        "Example:\n  weft backup /backups/shop\n  weft backup s3://backups/shop --incremental");
    repository_url(backup, to.url);
    node_options(backup, to.dir);
    auto kind = [&](const char* name, backup_kind which, const char* what) {
        return backup.add_flag_callback(name, [&to, which] { to.options.kind = which; }, what);
    };
    CLI::Option* full = kind("--full", backup_kind::full, "the whole current state; the default");
    CLI::Option* differential = kind("--differential", backup_kind::differential,
                                     "what changed since the last full backup");
    CLI::Option* incremental =
        kind("--incremental", backup_kind::incremental, "what changed since the last backup");
    full->excludes(differential)->excludes(incremental);
    differential->excludes(incremental);
    backup
        .add_option("--name", to.options.name,
                    "the backup's name; by default the time and the kind")
        ->type_name("NAME");
    backup
        .add_option_function<std::string>(
            "--codec",
            [&to](const std::string& name) {
                to.options.packed = parse_codec(name).value_or(to.options.packed);
            },
            "how the state is compressed: none, lz4, zstd (default), gzip")
        ->type_name("CODEC")
        ->check(CLI::IsMember({"none", "lz4", "zstd", "gzip"}).description(""));
    // WEFT_AREA does not count: a backup must not lack areas because of a variable.
    backup.add_option("--area", to.area, "only that area; by default all areas")->type_name("NAME");
    add_store_options(backup, to.options.store);
    backup.add_flag(
        "--new-archive", to.new_archive,
        "the archive that this node had there is gone for good: begin another one in its "
        "place, or take the one that is there now");
    backup.add_flag("--json", to.json, "one JSON object at the end");
}

void describe_backups(CLI::App& app, const chosen_command& chosen) {
    using what = backups_command::what;
    CLI::App& backups = *app.add_subcommand("backups", "list, check, repair and delete backups");
    backups.footer(
        "Example:\n  weft backups list /backups/shop\n  weft backups verify /backups/shop\n"
        "  weft backups expire /backups/shop --keep-days 30 --keep-full 2 --dry-run");
    backups.require_subcommand(1);
    auto add = [&](what asked, const char* name, const char* does,
                   bool json) -> std::pair<CLI::App&, backups_command&> {
        auto [made, to] = new_command<backups_command>(backups, chosen, name, does);
        to.asked = asked;
        repository_url(made, to.url);
        if (asked != what::repair && asked != what::expire)
            made.add_option("--area", to.area, "the backups of that area")->type_name("NAME");
        add_store_options(made, to.store);
        if (json) made.add_flag("--json", to.json, "one JSON object");
        return {made, to};
    };
    add(what::list, "list", "list the backups, and the times that can be restored", true);
    auto [show, shown] =
        add(what::show, "show", "show what a backup holds, and what it needs", true);
    show.add_option("NAME", shown.name, "the backup")->required();
    auto [verify, verified] =
        add(what::verify, "verify",
            "rebuild the states of backups, and compare digests with those of the members", true);
    verify.add_option("NAME", verified.name, "only that backup; else all, and the newest moment");
    verify.add_flag("--fast", verified.fast, "only read every object, and check its checksum");
    job_cache_option(verify, verified.cache_bytes);
    add(what::repair, "repair", "have the members upload the changes that the archive lacks", true);
    auto [timelines, ended] =
        add(what::timelines, "timelines",
            "show where forks have ended a timeline, and the changes that only it has", true);
    timelines
        .add_option("--export", ended.export_to,
                    "write those changes as JSON lines; - is the standard output")
        ->type_name("FILE");
    timelines.add_flag("--drop", ended.drop, "give those changes up, so that they may expire");
    timelines.add_flag("--yes", ended.yes, "drop without asking");
    auto [remove, removed] =
        add(what::remove, "delete", "delete a backup that no other one needs", false);
    remove.add_option("NAME", removed.name, "the backup")->required();
    auto [expire, expired] =
        add(what::expire, "expire",
            "delete old backups and changes, except those that the remaining backups need", true);
    expire
        .add_option("--keep-days", expired.keep_days,
                    "keep what is needed to restore the last D days")
        ->type_name("D")
        ->required()
        ->transform(whole_units(86'400, 36'500));
    expire
        .add_option("--keep-full", expired.keep_full,
                    "keep the newest N full backups, however old; 1 by default")
        ->type_name("N")
        ->transform(whole(1, 1'000'000));
    expire.add_flag("--dry-run", expired.dry_run, "say what would be deleted, and delete nothing");
}

void describe_restore(CLI::App& app, const chosen_command& chosen) {
    auto [restore, args] = new_command<restore_command>(
        app, chosen, "restore", "make a directory for a node from a moment in an archive");
    restore_command& to = args;
    restore.footer("Example:\n  weft restore /backups/shop --dir new --at 2026-11-22T22:40:00Z\n"
                   "  weft restore /backups/shop --dir new --replace oslo");
    repository_url(restore, to.url);
    restore.add_option("--dir", to.dir, "the directory to make: new or empty")
        ->envname("WEFT_DIR")
        ->type_name("DIR")
        ->required();
    restore_options& o = to.options;
    auto* at =
        restore
            .add_option(
                "--at", o.when.at,
                "latest (default); a time, or an age (90s, 30m, 2h, 7d); a version vector; or the "
                "name of a backup")
            ->type_name("MOMENT");
    restore
        .add_option("--before", o.when.before,
                    "just before that change, named like 00c0ffee00c0ffee:42")
        ->type_name("CHANGE")
        ->excludes(at);
    restore.add_option("--prefix", o.prefixes, "only keys with this prefix; may be repeated")
        ->type_name("P")
        ->expected(1)
        ->take_all();
    auto* areas =
        restore
            .add_option("--area", o.areas, "only that area; may be repeated; '' is the common area")
            ->type_name("NAME")
            ->expected(1)
            ->take_all();
    restore.add_option("--without-area", o.without_areas, "leave that area out; may be repeated")
        ->type_name("NAME")
        ->expected(1)
        ->take_all()
        ->excludes(areas);
    restore.add_flag("--without-attachments", o.without_attachments,
                     "restore only the references of attachments");
    restore.add_flag("--keep-tokens", o.keep_tokens,
                     "the restored access tokens work without 'weft token resume'");
    job_cache_option(restore, o.cache_bytes);
    auto* as =
        restore
            .add_option("--as-cluster", o.as_cluster,
                        "the name of the restored cluster; by default derived from the old name")
            ->type_name("NAME");
    restore
        .add_option("--replace", o.replace,
                    "become that lost member of the same cluster, with the latest state")
        ->type_name("MEMBER")
        ->excludes(as);
    restore
        .add_option("--name", o.name,
                    "the name of the member that will run there, if 'weft serve' gets --name, too")
        ->type_name("NAME");
    key_option(restore, "--dir-key", o.dir_key, "encrypt the new directory with the key in FILE");
    add_store_options(restore, o.store);
    restore.add_flag("--dry-run", o.dry_run, "check the restore, and write nothing");
    restore.add_flag("--json", to.json, "one JSON object");
}

void describe_revert(CLI::App& app, const chosen_command& chosen) {
    auto [revert, args] =
        new_command<revert_command>(app, chosen, "revert",
                                    "bring back what was deleted, undo one change, or go back to a "
                                    "moment, without stopping writes");
    revert_command& to = args;
    revert.footer("Example:\n  weft revert --prefix orders: --to 1h --dry-run\n"
                  "  weft revert --prefix orders: --to 1h --deleted\n"
                  "  weft revert --change 00c0ffee00c0ffee:42\n"
                  "  weft revert --prefix orders: --to 2026-11-22T22:40:00Z\n\n"
                  "A summary says first who did what since. If newer objects would go, you are "
                  "asked.");
    revert_request& r = to.what;
    node_and_area(revert, to.dir, to.area);
    auto* keys = revert.add_option("KEY", r.keys, "the keys to revert");
    auto* prefixes =
        revert.add_option("--prefix", r.prefixes, "all keys with this prefix; may be repeated")
            ->type_name("P")
            ->expected(1)
            ->take_all();
    revert.add_flag("--all", r.all, "all keys")->excludes(keys)->excludes(prefixes);
    auto* at =
        revert
            .add_option(
                "--to", r.to.at,
                "a time, or an age (90s, 30m, 2h, 7d); a version vector; or the name of a backup")
            ->type_name("MOMENT");
    revert.add_option("--before", r.to.before, "just before that change, as --dry-run names it")
        ->type_name("CHANGE")
        ->excludes(at);
    revert
        .add_option("--change", r.change,
                    "undo that one change, as --dry-run names it, and keep what was written since")
        ->type_name("CHANGE")
        ->excludes(at)
        ->excludes("--before");
    revert.add_flag("--deleted", r.deleted,
                    "only bring back the objects that were deleted since; what is there stays");
    revert.add_flag("--skip", r.skip,
                    "leave out the objects that cannot go back, such as counters that only grow, "
                    "and name them");
    revert.add_flag("--force", r.force,
                    "go on although a member or device does not answer, or an undo seems to have "
                    "done this already; counters and texts may then count twice");
    yes_option(revert, to.yes);
    revert
        .add_option("--archive", r.archive,
                    "the archive to read if the node's log does not reach back so far; by default "
                    "the node's own")
        ->type_name("URL")
        ->transform(whole_path());
    add_store_options(revert, r.store);
    revert.add_flag("--dry-run", r.dry_run,
                    "say which keys would change, and who changed them since");
    revert
        .add_flag("--forget", to.forget,
                  "forget a revert that a lost member left unfinished, so that another can begin")
        ->excludes(keys)
        ->excludes(prefixes);
    revert.add_flag("--json", to.json, "one JSON object");
}

} // namespace

CLI::Validator whole_path() {
    auto read = [](std::string& text) -> std::string {
        if (!text.empty() && text.find("://") == text.npos) text = absolute_path(text);
        return {};
    };
    return {read, ""};
}

void add_store_options(CLI::App& to, store_options& store) {
    auto path = [&](const char* name, std::string& into, const char* what) {
        return to.add_option(name, into, what)->type_name("FILE")->transform(whole_path());
    };
    path("--key-file,--key", store.key_file,
         "encrypt the archive or backup, with the 64 hexadecimal digits in FILE")
        ->each([](const std::string& file) {
            if (file.empty())
                print_error("weft: --key-file is empty, so the archive is not encrypted");
        });
    to.add_flag("--plain-store", store.plain,
                "allow an archive or backup without a key, although the directory is encrypted");
    to.add_option("--s3-endpoint", store.endpoint,
                  "the S3 service, if it is not Amazon's (or AWS_ENDPOINT_URL); "
                  "https://{bucket}.HOST puts the bucket into the host's name")
        ->type_name("URL");
    to.add_option("--s3-region", store.region, "the bucket's region (or AWS_REGION)")
        ->type_name("NAME");
    path("--s3-credentials", store.credentials_file,
         "a credentials file; by default ~/.aws/credentials");
    path("--s3-ca", store.ca_file,
         "certificates to trust instead of the system's (or AWS_CA_BUNDLE)");
    to.add_flag("--s3-path-style", store.path_style,
                "the bucket's name always goes into the path, and never into the host's");
}

void add_archive_options(CLI::App& serve, archive_options& into) {
    serve
        .add_option(
            "--archive", into.url,
            "copy all changes there: a directory, or s3://bucket/prefix; the same for all members")
        ->type_name("URL")
        ->transform(whole_path());
    serve
        .add_option_function<double>(
            "--archive-interval",
            [&into](double s) { into.interval_ms = static_cast<std::int64_t>(s * 1000); },
            "how often changes are copied there; 10 by default")
        ->type_name("SECONDS")
        ->check(CLI::Range(0.1, 1e6).description(""))
        ->transform(seconds(1e6)); // CLI::Range lets "nan" pass
    add_store_options(serve, into.store);
}

void describe_archive(CLI::App& app, const chosen_command& chosen) {
    describe_backup(app, chosen);
    describe_backups(app, chosen);
    describe_restore(app, chosen);
    describe_revert(app, chosen);
}

} // namespace weft
