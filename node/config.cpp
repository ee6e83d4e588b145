#include "node/config.hpp"

#include "base/known_names.hpp"
#include "base/system/process.hpp"
#include "node/command_options.hpp"
#include "node/escaped_arguments.hpp"
#include "node/terminal.hpp"
#include "server/config/config_file.hpp"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <initializer_list>
#include <map>
#include <set>
#include <string_view>

namespace weft {
namespace {

const char* const overview =
    R"(Data replicated across many machines: 'weft serve' runs a node, the other commands talk to it.

Which node: --dir DIR or WEFT_DIR names its directory; --url https://HOST:PORT and --token-file reach another
machine's. Which area: --area NAME or WEFT_AREA; without both, the common area.

Exit status: 0 done, 1 usage, 2 the data or the node refuses, 3 no node reached.

Example:
  weft serve --dir a --listen tcp://127.0.0.1:7411 --peer tcp://127.0.0.1:7412 &
  export WEFT_DIR=a
  weft incr visits
  weft get visits)";

// Describes one command after the other and remembers which one was given.
class command_line {
public:
    command_line() : app_(overview, "weft") {
        app_.require_subcommand(1);
        app_.allow_windows_style_options(false); // a key may begin with a slash
        app_.set_help_flag("-h,--help", "this help");
        app_.set_version_flag("--version", "weft " WEFT_VERSION, "the version");
        describe_serve();
        describe_reading();
        describe_writing();
        auto chosen = [this](std::function<command()> make) { make_ = std::move(make); };
        describe_directory(app_, chosen);
        describe_finding(app_, chosen);
        describe_trees(app_, chosen);
        describe_watching(app_, chosen);
        describe_areas(app_, chosen);
        describe_reset(app_, chosen);
        describe_conflicts(app_, chosen);
        describe_rules(app_, chosen);
        describe_topology(app_, chosen);
        describe_members(app_, chosen);
        describe_archive(app_, chosen);
        describe_primary(app_, chosen);
        describe_health(app_, chosen);
        describe_dr(app_, chosen);
        describe_access(app_, chosen);
        describe_devices(app_, chosen);
        describe_attachments(app_, chosen);
        describe_reload(app_, chosen);
        describe_bundles(app_, chosen);
        describe_texts(app_, chosen);
        describe_expiry(app_, chosen);
        describe_import();
        describe_completion();
        group_commands();
        keep_own_examples(app_);
        unescape_options(app_);
    }

    std::variant<command, int> parse(int count, const char* const* argv) {
        auto dashes = std::find(argv, argv + count, std::string_view("--"));
        args_after_dashes_ =
            static_cast<std::size_t>(std::max<std::ptrdiff_t>(argv + count - dashes - 1, 0));
        if (auto configured = read_config(count, argv); !configured) {
            print_error("weft serve: " + configured.error().detail);
            return 1;
        }
        try {
            std::vector<std::string> last_first;
            for (int at = count - 1; at > 0; --at) last_first.push_back(escape_argument(argv[at]));
            app_.parse(last_first);
        } catch (const CLI::Success& help) {
            return app_.exit(help);
        } catch (const CLI::ParseError& wrong) {
            std::string where = "weft";
            for (const CLI::App* one = &app_; !one->get_subcommands().empty();) {
                one = one->get_subcommands().front();
                where += " " + one->get_name();
            }
            std::string problem = wrong.what();
            std::erase(problem, argument_escape);
            if (problem == "--dir is required")
                problem += ": the node's directory, which WEFT_DIR can name for all commands";
            if (count > 1 && argv[1][0] == '-') {
                problem += "; options go after the command";
            } else if (count > 1 && app_.get_subcommands().empty()) {
                std::vector<std::string> all;
                for (const CLI::App* one : app_.get_subcommands(nullptr))
                    all.push_back(one->get_name());
                problem = unknown_name("command", argv[1], {all.begin(), all.end()});
            } else if (dynamic_cast<const CLI::ExtrasError*>(&wrong) != nullptr) {
                problem = unknown_option({argv + 2, argv + count}).value_or(problem);
            }
            print_error(where + ": " + problem);
            print_error("see '" + where + " --help'");
            return 1;
        }
        return make_();
    }

private:
    // What to say of the first option that the command does not have.
    [[nodiscard]] std::optional<std::string>
    unknown_option(const std::vector<std::string_view>& argv) const {
        const CLI::App* chosen = &app_;
        while (!chosen->get_subcommands().empty()) chosen = chosen->get_subcommands().front();
        std::vector<std::string> all;
        for (const CLI::Option* option : chosen->get_options()) {
            for (const std::string& name : option->get_lnames()) all.push_back("--" + name);
        }
        for (std::string_view arg : argv) {
            if (arg == "--") break;
            arg = arg.substr(0, arg.find('='));
            if (!arg.starts_with("--") || std::find(all.begin(), all.end(), arg) != all.end())
                continue;
            return unknown_name("option", arg, {all.begin(), all.end()});
        }
        return std::nullopt;
    }

    // The configuration file comes first, so that the command line overrides it.
    result<void> read_config(int count, const char* const* argv) {
        constexpr std::string_view option = "--config";
        if (count < 2 || argv[1] != std::string_view("serve")) return {};
        for (int i = 2; i < count; ++i) {
            std::string_view arg = argv[i];
            if (arg == option && i + 1 < count) return read_config_file(argv[i + 1], *serve_);
            if (arg.starts_with("--config="))
                return read_config_file(std::string(arg.substr(option.size() + 1)), *serve_);
        }
        return {};
    }
    // A command whose options fill a `Command`.
    template <class Command>
    std::pair<CLI::App&, Command&> add(const std::string& name, const std::string& what,
                                       const std::string& example) {
        auto args = std::make_shared<Command>();
        CLI::App* one = app_.add_subcommand(name, what);
        one->footer("Example:\n" + example);
        one->callback([this, args] {
            if constexpr (requires { args->members; }) {
                take_rest(*app_.get_subcommands().front(), args->members);
            }
            make_ = [args] { return command(*args); };
        });
        return {*one, *args};
    }
    // An argument with one or more values. CLI11 would split "[a,b]" if this were a list option. So the
    // option takes only the first value, and take_rest collects those that CLI11 leaves over.
    static void members(CLI::App& to, std::vector<std::string>& into, const char* name = "MEMBER",
                        const char* what = "one or more: JSON scalars, else text") {
        to.add_option_function<std::string>(
              name, [&into](const std::string& first) { into.push_back(first); }, what)
            ->required();
        to.allow_extras();
    }
    void take_rest(const CLI::App& from, std::vector<std::string>& into) const {
        std::vector<std::string> rest = from.remaining();
        std::erase(rest, "--");
        for (std::size_t at = 0; at < rest.size(); ++at) {
            const std::string& arg = rest[at];
            bool literal = at + args_after_dashes_ >= rest.size() || arg.size() < 2;
            bool option = !literal && arg[0] == '-' && (arg[1] < '0' || arg[1] > '9');
            if (option) throw CLI::ExtrasError(from.get_name(), {arg});
            into.push_back(unescape_argument(arg));
        }
    }
    void describe_serve();
    void describe_reading();
    void describe_writing();
    void describe_import();
    void describe_completion();
    void group_commands();
    [[nodiscard]] std::string completion_script() const;

    CLI::App app_;
    std::function<command()> make_;
    serve_command* serve_ = nullptr; // lives in app_
    std::size_t args_after_dashes_ = 0;
};

void command_line::describe_serve() {
    auto [serve, args] = add<serve_command>("serve", "run a node until it is stopped",
                                            "  weft serve --dir /var/lib/weft --listen "
                                            "tcp://127.0.0.1:7411 --peer tcp://127.0.0.1:7412");
    serve_ = &args;
    dir_option(serve, args.dir);
    serve
        .add_option("--config", args.config_file,
                    "these options and more, in TOML; the command line overrides the file")
        ->type_name("FILE");
    replica_options& o = args.options;
    serve
        .add_option(
            "--name", o.name,
            "this member's name; by default the directory's own, else made of host and directory")
        ->type_name("NAME");
    o.cluster.clear();
    serve
        .add_option("--cluster", o.cluster,
                    "the cluster's name; others are refused. By default the directory's own")
        ->type_name("NAME");
    serve.add_option("--region", o.region, "this member's region; free text")->type_name("NAME");
    auto urls = [&serve](const char* name, std::vector<std::string>& into, const char* what) {
        serve.add_option(name, into, what)->type_name("URL")->expected(1)->take_all();
    };
    urls("--listen", o.listen,
         "tls://HOST:PORT, wss://HOST:PORT, tcp://HOST:PORT or unix:/PATH; may be repeated");
    urls("--join", o.join,
         "the URL of any member of a cluster: this replica joins it, and learns all others. "
         "lan: finds members in the local network. May be repeated");
    serve
        .add_option("--advertise", o.advertise,
                    "the URL at which other members reach this one; by default that of --listen, "
                    "or for 0.0.0.0 and [::] the address that peers see")
        ->type_name("URL");
    urls("--advertise-also", o.advertise_also,
         "a further URL at which other members reach this one, such as in another "
         "network. They try all, in this order. May be repeated");
    serve.add_flag(
        "--new-cluster", o.new_cluster,
        "at the first start of a cluster's first member that has --join or --peer: do not "
        "wait for the state of others");
    serve.add_flag("--rejoin", o.rejoin,
                   "with --join: rejoin as a new member after a removal, and replay the changes "
                   "that only this directory has");
    urls("--peer", o.peers, "a member's URL, or exec:PROGRAM; may be repeated");
    serve
        .add_option_function<std::string>(
            "--sync",
            [&o](const std::string& name) { o.sync = parse_sync_policy(name).value_or(o.sync); },
            "when the log is made durable: commit (default), interval, none")
        ->type_name("POLICY")
        ->check(CLI::IsMember({"commit", "interval", "none"}).description(""));
    serve
        .add_option_function<std::string>(
            "--codec",
            [&o](const std::string& name) { o.packed = parse_codec(name).value_or(o.packed); },
            "how this node's own changes are compressed: none, lz4 (default), zstd, gzip")
        ->type_name("CODEC")
        ->check(CLI::IsMember({"none", "lz4", "zstd", "gzip"}).description(""));
    serve
        .add_option("--http", args.http,
                    "serve HTTP and the web page there; port 0 takes a free one. Where other "
                    "machines reach that address, it needs TLS, and each request an access token")
        ->type_name("HOST:PORT");
    serve
        .add_option(
            "--snapshot-log-bytes", o.snapshot_log_bytes,
            "write a snapshot whenever the log grew by so much; 0 for never, 128MB by default")
        ->transform(size_in_bytes())
        ->type_name("SIZE");
    auto time = [&, &to = serve](const char* name, std::uint64_t& ms, const char* what) {
        to.add_option_function<double>(
              name, [&ms](double s) { ms = static_cast<std::uint64_t>(s * 1000); }, what)
            ->type_name("SECONDS")
            ->transform(seconds(1e8));
    };
    time("--snapshot-interval", o.snapshot_interval_ms,
         "write a snapshot of the common area after so long, if it changed; 0 for never, 3600 by "
         "default");
    time("--keep-alive", o.keep_alive_ms, "ping so often: 50 if metered, 25 on other devices");
    time("--lag-warning", o.lag_warning_ms,
         "log an event when a peer is so far behind; 0 for never, 10 by default");
    time("--lag-critical", o.lag_critical_ms,
         "log a second event when a peer is so far behind; 0 for never, 60 by default");
    time("--stop-wait", o.close_ms_max,
         "a stop waits at most so long until linked members and the archive have the last changes; "
         "5 by default");
    auto size = [&serve](const char* name, auto& into, const char* help) {
        serve
            .add_option_function<std::uint64_t>(
                name, [&into](std::uint64_t given) { into = given; }, help)
            ->transform(size_in_bytes())
            ->type_name("SIZE");
    };
    size("--log-bytes-max", o.log_bytes_max,
         "keep the log for members that are away until it is so large; 1GB by default");
    serve.add_flag_function(
        "--keep-snapshot-room,!--no-keep-snapshot-room",
        [&keeps = o.keep_snapshot_room](std::int64_t count) { keeps = count > 0; },
        "refuse writes that add data as soon as a snapshot would not fit on the disk; "
        "by default from the first moment when one fits");
    cache_option(
        serve, o.cache_bytes,
        "keep the keys beyond so much memory in files, or none with 'unlimited'; by default "
        "half of the system's memory, but 'unlimited' with --memory-bytes-max");
    size("--state-bytes-max", o.state_bytes_max,
         "refuse writes that add to an area once its objects, also those in files, would take so "
         "much memory; 256GB by default");
    size("--memory-bytes-max", o.memory_bytes_max,
         "the same for what all areas keep in memory; by default what the system has left");
    time("--expired-wait", o.expired_wait_ms_max,
         "keep expired objects hidden so long while a holder of their area is away; 30 days by "
         "default");
    size("--buffer-bytes-max", o.buffer_bytes_max,
         "memory for buffers, in addition to the state; 352MB by default, at least 160MB");
    key_option(serve, "--dir-key", o.dir_key,
               "encrypt the directory with the 64 hexadecimal digits in FILE; see 'weft rekey'");
    add_hold_option(serve, o.hold);
    add_attachment_options(serve, o);
    add_line_options(serve, o);
    add_device_options(serve, o);
    add_archive_options(serve, o.archive);
    add_primary_options(serve, args);
    add_tls_options(serve, o.tls);
    add_log_options(serve, args.log);
    serve.add_flag("--insecure-listen", args.options.insecure_listen,
                   "allow --listen and --http on addresses that others reach, without TLS");
    serve.add_flag("--trust-local-users", o.trust_local_users,
                   "on loopback, let every user of this machine do everything without a login");
    serve.add_flag("--must-exist", args.must_exist,
                   "refuse a directory that holds no replica, instead of creating one: its disk "
                   "may not be mounted");
    serve.add_flag("--repair", args.repair,
                   "if the directory is damaged, do first what 'weft repair' does");
}

void command_line::describe_reading() {
    {
        auto [link, unused] = add<link_command>("link", "pause, resume or redial links with peers",
                                                "  weft link pause oslo");
        link.require_subcommand(1);
        for (auto [action, what] :
             {std::pair("pause",
                        "stop replication with PEER, until 'resume' or a restart of the node"),
              std::pair("resume", "resume replication with PEER"),
              std::pair("redial", "the network has changed: check all links, and dial at once")}) {
            auto args = std::make_shared<link_command>(link_command{{}, {}, action});
            CLI::App* one = link.add_subcommand(action, what);
            node_options(*one, args->dir);
            if (args->action != "redial")
                one->add_option("PEER", args->peer, "its name, URL or replica id")->required();
            one->callback([this, args] { make_ = [args] { return command(*args); }; });
        }
        link.callback({});
    }
    {
        auto [status, args] = add<status_command>("status", "show the node and its peers",
                                                  "  weft status --json | jq .peers[].state");
        node_and_area(status, args.dir, args.area);
        status.add_flag("--json", args.json, "one JSON object");
    }
    {
        auto [snapshot, args] = add<snapshot_command>(
            "snapshot", "write the state to disk now, so that the next start is quick",
            "  weft snapshot");
        node_and_area(snapshot, args.dir, args.area);
    }
    {
        auto [verify, args] = add<verify_command>(
            "verify", "compare the whole state with that of each peer, without stopping writes",
            "  weft verify\n  weft verify --peer oslo --json\n\n"
            "Exit status: 0 all are equal, 2 one differs, 3 one could not be compared.");
        node_and_area(verify, args.dir, args.area);
        verify.add_option("--peer", args.peer, "only this one: its name, URL or replica id")
            ->type_name("NAME");
        verify.add_flag("--linked", args.only_linked,
                        "leave out members that have no link with this node");
        verify.add_flag("--json", args.json, "one JSON object");
    }
    {
        auto [get, args] = add<get_command>("get", "print an object", "  weft get user:42 --json");
        node_and_area(get, args.dir, args.area);
        get.add_option("KEY", args.key, "the object's key")->required();
        field_option(get, args.fields);
        type_option(get, args.type);
        get.add_flag("--siblings", args.siblings,
                     "print all that was written concurrently to a register, or to those in a map, "
                     "by whom and when");
        yjs_options(get, args);
        get.add_flag("--json", args.json, "one JSON object");
    }
    {
        auto [keys, args] =
            add<keys_command>("keys", "list keys, in order", "  weft keys user: --count");
        node_and_area(keys, args.dir, args.area);
        prefix_option(keys, args.prefix);
        auto* count = keys.add_flag("--count", args.count, "print how many there are");
        keys.add_flag("--values", args.values, "print the values, too")->excludes(count);
        keys.add_flag("--json", args.json, "a JSON line for each object: key, type and value")
            ->excludes(count);
    }
    {
        auto [objects, args] = add<export_command>(
            "export", "print every object with its type, a JSON line each, for 'weft import'",
            "  weft export > all.jsonl\n  weft export user: | gzip > users.jsonl.gz");
        node_and_area(objects, args.dir, args.area);
        prefix_option(objects, args.prefix);
    }
}

void command_line::describe_writing() {
    {
        auto [set, args] =
            add<set_command>("set", "write a register or a flag",
                             "  weft set greeting hello\n  weft set zip 01234 --string\n"
                             "  weft set place --json '[59.91, 10.75]'\n"
                             "  weft set notes --file notes.txt\n"
                             "  weft set maintenance true --type flag");
        one_key_options(set, args.to);
        field_option(set, args.to.fields);
        value_or_file(set, args.value, args.to);
        as_string_or_json(set, args.to);
        key_field_option(set, args.to);
        expire_option(set, args.to.expire_ms);
    }
    {
        auto [incr, args] =
            add<incr_command>("incr", "add to a counter or a number, and print its value",
                              "  weft incr visits\n  weft incr visits -5\n"
                              "  weft incr stock 100 --at-least 0");
        one_key_options(incr, args.to);
        field_option(incr, args.to.fields);
        amount_and_bound(incr, args);
        expire_option(incr, args.to.expire_ms);
    }
    {
        auto [transfer, args] =
            add<transfer_command>("transfer", "give rights on a bounded counter to another member",
                                  "  weft transfer stock 20 oslo");
        one_key_options(transfer, args.to);
        transfer.add_option("N", args.amount, "how many of this member's rights to give")
            ->required()
            ->transform(whole(1, INT64_MAX));
        transfer.add_option("MEMBER", args.member, "its name or replica id")->required();
    }
    {
        auto [add_members, args] =
            add<add_command>("add", "add members to a set", "  weft add tags red green");
        one_key_options(add_members, args.to);
        field_option(add_members, args.to.fields);
        members(add_members, args.members);
        as_string(add_members, args.to.as_string);
        expire_option(add_members, args.to.expire_ms);
    }
    {
        auto [remove, args] =
            add<remove_command>("remove", "remove members of a set, or elements of a list",
                                "  weft remove tags red\n  weft remove shopping --at 2");
        one_key_options(remove, args.to);
        field_option(remove, args.to.fields);
        members(remove, args.members);
        as_string(remove, args.to.as_string);
        position_options(remove, args.at, args.count);
    }
    {
        auto [insert, args] = add<insert_command>(
            "insert", "insert elements into a list, or text into a text",
            "  weft insert shopping bread milk\n  weft insert shopping eggs --at 0\n"
            "  weft insert todo --as map '{\"title\": \"Read\", \"done\": false}'\n"
            "  weft put todo done true --field 0");
        one_key_options(insert, args.to);
        field_option(insert, args.to.fields);
        members(insert, args.members, "VALUE");
        as_string_or_json(insert, args.to);
        insert
            .add_option("--at", args.at,
                        "in front of position N, counted from 0; at the end by default")
            ->type_name("N")
            ->transform(whole(0, INT64_MAX));
        as_option(insert, args.as);
        expire_option(insert, args.to.expire_ms);
    }
    {
        auto [put, args] = add<put_command>(
            "put", "write one field of a map, or element of a list",
            "  weft put user:42 name Ada\n  weft put shopping 0 butter\n"
            "  weft put note:7 '{\"title\": \"Shopping\"}' --type remove_wins_map");
        one_key_options(put, args.to);
        field_option(put, args.to.fields);
        put.add_option("FIELD", args.field, "the field's name, or the position in a list")
            ->required();
        value_or_file(put, args.value, args.to);
        as_string_or_json(put, args.to);
        key_field_option(put, args.to);
        expire_option(put, args.to.expire_ms);
    }
    {
        auto [erase, args] = add<delete_command>(
            "delete", "delete objects",
            "  weft delete tags\n  weft delete cart:17 cart:18 cart:42\n"
            "  weft delete --prefix cart: --dry-run\n  weft delete user:42 --field address");
        many_keys_options(erase, args.to);
        members(erase, args.members, "KEY", "one or more");
        CLI::Option* key = erase.get_option("KEY")->required(false);
        field_option(erase, args.to.fields);
        auto* prefix = erase
                           .add_option("--prefix", args.prefix,
                                       "all keys with this prefix, 1,000 in each change")
                           ->type_name("P")
                           ->excludes(key);
        auto* all = erase.add_flag_callback(
                             "--all", [&to = args] { to.prefix = ""; }, "all keys")
                        ->excludes(key)
                        ->excludes(prefix);
        erase.add_flag("--dry-run", args.dry_run, "list what would be deleted, and delete nothing");
        yes_option(erase, args.yes);
        erase.add_flag("--json", args.json, "one JSON object: how many were deleted");
        erase.parse_complete_callback([key, prefix, all] {
            if (key->count() + prefix->count() + all->count() == 0)
                throw CLI::RequiredError("KEY, or --prefix P,");
            if (prefix->count() > 0 && prefix->as<std::string>().empty())
                throw CLI::ValidationError("--prefix is empty; --all takes all keys");
        });
    }
}

void command_line::describe_import() {
    auto [lines, args] =
        add<import_command>("import", "make a map of every record of a file: JSON, CSV or TSV",
                            "  weft import cities.jsonl.gz --prefix city: --key id\n"
                            "  weft import people.csv --numbers salary\n"
                            "  bzcat dump.bz2 | weft import -\n"
                            "  weft import redis://127.0.0.1:6379");
    import_options(lines, args);
}

void command_line::describe_completion() {
    auto [completion, args] = add<completion_command>("completion", "print completions for bash",
                                                      "  source <(weft completion bash)");
    completion.add_option_function<std::string>(
                  "SHELL", [](const std::string&) {}, "bash")
        ->required()
        ->check(CLI::IsMember({"bash"}));
    command_line* self = this;
    completion.callback([self] {
        self->make_ = [self] { return command(completion_command{self->completion_script()}); };
    });
}

void command_line::group_commands() {
    auto group = [this](const char* name, std::initializer_list<const char*> commands) {
        for (const char* one : commands) app_.get_subcommand(one)->group(name);
    };
    group("Node", {"serve", "status", "health", "verify", "link", "snapshot", "compact", "reload",
                   "stop", "repair", "rekey", "stdio", "completion"});
    group("Read", {"get", "keys", "sql", "index", "watch", "export"});
    group("Write", {"set", "incr", "transfer", "claim", "add", "remove", "insert", "put", "edit",
                    "convert", "expire", "persist", "delete", "import", "tree"});
    group("Presence and messages", {"presence", "publish", "listen"});
    group("Attachments", {"attach", "attachment", "attachments"});
    group("Areas", {"areas", "hold", "release", "area"});
    group("Devices", {"devices", "device", "pending"});
    group("Conflicts", {"conflicts", "rules", "audit"});
    group("Cluster", {"members", "member", "topology", "primary", "secret", "key", "token",
                      "bundle", "apply"});
    group("Archive and recovery",
          {"backup", "backups", "restore", "revert", "reset", "void", "dr"});
}

std::string command_line::completion_script() const {
    auto argv = [this](const CLI::App* of) {
        std::set<std::string> out;
        auto add_options = [&out](const CLI::App* from) {
            for (const CLI::Option* option : from->get_options()) {
                for (const std::string& name : option->get_lnames()) out.insert("--" + name);
            }
        };
        add_options(of);
        for (const CLI::App* sub : of->get_subcommands(nullptr)) {
            out.insert(sub->get_name());
            if (of != &app_) add_options(sub); // link pause --dir
        }
        std::string text;
        for (const std::string& arg : out) text += arg + " ";
        return text;
    };
    std::string cases;
    for (const CLI::App* one : app_.get_subcommands(nullptr)) {
        std::string also = one->get_name() == "completion" ? "bash " : "";
        cases += "        " + one->get_name() + ") words='" + also + argv(one) + "' ;;\n";
    }
    return R"(# bash completion for weft; made by 'weft completion bash'
_weft() {
    local current=${COMP_WORDS[COMP_CWORD]} words
    case ${COMP_WORDS[COMP_CWORD-1]} in
        --dir) mapfile -t COMPREPLY < <(compgen -d -- "$current"); return ;;
        --area) return ;;
        --sync) words='commit interval none' ;;
        --ack) words='memory disk majority replicated=' ;;
        --arrays) words='value set list' ;;
        import) mapfile -t COMPREPLY < <(compgen -f -- "$current"); return ;;
        *) case ${COMP_WORDS[1]} in
)" + cases +
           "        *) words='" + argv(&app_) + R"(' ;;
        esac ;;
    esac
    ((COMP_CWORD == 1)) && words=')" +
           argv(&app_) + R"('
    mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
}
complete -F _weft weft)";
}

} // namespace

std::variant<command, int> parse_command_line(int count, const char* const* argv) {
    // Options that name the node may also stand before the command. They then set the environment variables.
    std::vector<const char*> all(argv, argv + count);
    const std::map<std::string_view, const char*> places = {{"--dir", "WEFT_DIR"},
                                                            {"--url", "WEFT_DIR"},
                                                            {"--token-file", "WEFT_TOKEN_FILE"},
                                                            {"--tls-ca", "WEFT_TLS_CA"}};
    if (all.size() > 1 && all[1] == std::string_view("help")) {
        all.erase(all.begin() + 1);
        all.push_back("--help");
    }
    std::vector<const char*> area;
    while (all.size() > 2) {
        std::string_view arg = all[1];
        if (arg == "--insecure-http") {
            set_environment_variable("WEFT_INSECURE_HTTP", "1");
            all.erase(all.begin() + 1);
            continue;
        }
        if (arg.substr(0, arg.find('=')) == "--area") { // goes to the command, which may refuse it
            auto behind = all.begin() + (arg == "--area" ? 3 : 2);
            area.insert(area.end(), all.begin() + 1, behind);
            all.erase(all.begin() + 1, behind);
            continue;
        }
        auto place = places.find(arg.substr(0, arg.find('=')));
        if (place == places.end()) break;
        bool joined = place->first != arg;
        set_environment_variable(place->second, joined ? all[1] + place->first.size() + 1 : all[2]);
        all.erase(all.begin() + 1, all.begin() + (joined ? 2 : 3));
    }
    all.insert(std::find(all.begin(), all.end(), std::string_view("--")), area.begin(), area.end());
    argv = all.data();
    // What stands behind -- belongs to the program that 'weft primary run' runs.
    const char* const* end = argv + all.size();
    auto dashes = std::find(argv, end, std::string_view("--"));
    bool runs = all.size() > 2 && argv[1] == std::string_view("primary") &&
                argv[2] == std::string_view("run") && dashes != end;
    auto args = command_line().parse(static_cast<int>((runs ? dashes : end) - argv), argv);
    auto* chosen = std::get_if<command>(&args);
    if (auto* to = chosen == nullptr ? nullptr : std::get_if<primary_run_command>(chosen);
        to && runs)
        to->program.assign(dashes + 1, end);
    return args;
}

} // namespace weft
