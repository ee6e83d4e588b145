#include "base/bytes.hpp"
#include "base/limits.hpp"
#include "node/command_options.hpp"

#include <CLI/CLI.hpp>

#include <memory>
#include <string>
#include <utility>
#include <vector>

// The commands and options for the primary.
namespace weft {
namespace {

// How the primary is elected: options of enable and set.
void describe_settings(CLI::App& to, primary_command& args) {
    auto time = [&](const char* name, std::optional<double>& into, const char* what) {
        to.add_option(name, into, what)->type_name("SECONDS")->transform(seconds(31'536'000));
    };
    to.add_option("--promote", args.promote,
                  "how the next primary is chosen: highest priority (default), least lag, least "
                  "load, or manually (hand)")
        ->check(CLI::IsMember({"priority", "lag", "load", "hand"}).description(""))
        ->type_name("BY");
    to.add_option_function<std::string>(
          "--failback",
          [&args](const std::string& text) {
              std::string number = text;
              if (text == "never") {
                  args.failback_s = -1;
              } else if (std::string wrong = seconds(31'536'000)(number); !wrong.empty()) {
                  throw CLI::ValidationError("--failback", wrong + ", nor 'never'");
              } else {
                  args.failback_s = std::stod(number);
              }
          },
          "a member of a higher priority takes the role back after so long; 60 by default")
        ->type_name("SECONDS|never");
    time("--stop", args.stop_s,
         "how long work on the primary has to stop when the role ends; 5 by default");
    time("--heartbeat", args.heartbeat_s,
         "the interval of the primary's heartbeats; 0.05 by default");
    time("--silence", args.silence_s,
         "how long the primary may be silent before it is replaced; 0.5 by default");
    auto stays = [&](const char* name, bool stay, const char* what) {
        return to.add_flag_function(
            name, [&args, stay](std::int64_t) { args.stay_in_region = stay; }, what);
    };
    auto* here = stays("--stay-in-region", true, "the role moves to another region only by hand");
    stays("--leave-region", false,
          "the role may also move to another region automatically; the default unless [dr] is "
          "configured")
        ->excludes(here);
}

std::string check_job_name(const std::string& name) {
    if (!name.empty() && name.size() <= limits::field_bytes_max && is_utf8(name)) return {};
    return name.empty() ? "the job has no name"
                        : "the job's name must be UTF-8 of at most " +
                              std::to_string(limits::field_bytes_max) + " bytes";
}

} // namespace

void add_primary_options(CLI::App& serve, serve_command& into) {
    replica_options& o = into.options;
    serve
        .add_option(
            "--priority", o.priority,
            "the member with the highest priority is preferred as the primary; 100 by default")
        ->type_name("N")
        ->transform(whole(0, 1'000'000));
    serve.add_flag("--observer", o.observer, "never the primary, and without a vote");
    serve.add_flag("--read-only", o.read_only,
                   "refuse local writes; such a member is an observer, too");
    serve
        .add_option("--http-name", into.http_names,
                    "a host name to accept at --http, for a reverse proxy that passes on the Host "
                    "header; may be repeated")
        ->type_name("NAME")
        ->expected(1)
        ->take_all();
    serve
        .add_option("--probe", into.probe,
                    "answer /livez, /readyz, /health, /metrics, /primary, /replica and /read-write "
                    "there, and nothing else; also on addresses that others reach")
        ->type_name("HOST:PORT");
    serve
        .add_option("--redis", into.redis.listen,
                    "run the Redis server at this address, such as 127.0.0.1:6379")
        ->type_name("HOST:PORT");
    serve
        .add_option(
            "--redis-area", into.redis.area,
            "the area of the Redis server's database 0; redis:0 by default, '' is the common one")
        ->type_name("AREA");
    serve
        .add_option(
            "--redis-ack", into.redis.ack,
            "how durable a write is when the Redis server answers OK: memory, disk, replicated=K "
            "or majority. The default is disk, or memory with --sync interval or none")
        ->type_name("LEVEL");
    serve
        .add_option("--editors", into.editors.listen,
                    "serve editors that use Yjs at this address, such as 127.0.0.1:1234")
        ->type_name("HOST:PORT");
    serve.add_flag("--editors-history", into.editors.history,
                   "keep the deleted content of documents, for editors with versions (gc: false)");
    serve
        .add_option("--editors-origin", into.editors.origins,
                    "a site whose pages need no access token at a loopback address of --editors; "
                    "may be repeated")
        ->type_name("URL")
        ->expected(1)
        ->take_all();
}

void describe_health(CLI::App& app, const chosen_command& chosen) {
    auto [health, shown] = new_command<health_command>(
        app, chosen, "health", "show the health of the node and of its links to peers");
    health.footer("Example:\n  weft health --strict || echo somebody should look\n\nExit status: 0 "
                  "it can serve, 2 it cannot, 3 no node reached.");
    node_options(health, shown.dir);
    health.add_flag("--json", shown.json, "one JSON object");
    health.add_flag("--strict", shown.strict, "exit status 2 for warnings, too");

    auto [stop, args] =
        new_command<stop_command>(app, chosen, "stop", "stop the node, without clients noticing");
    stop.footer("Example:\n  weft stop --when-idle --after 60\n\nThe node says that it is not "
                "ready, ends what it is doing, and hands over the role of the primary. An archive "
                "may lack its last 20 seconds; 'weft backup' copies them before.");
    node_options(stop, args.dir);
    stop.add_option("--after", args.after_s,
                    "wait so long first, for load balancers and clients to move away; 0 by default")
        ->type_name("SECONDS")
        ->transform(whole_units(1, 86'400));
    stop.add_flag("--when-idle", args.when_idle,
                  "stop as soon as no client is connected, at the latest after --after");
}

void describe_reload(CLI::App& app, const chosen_command& chosen) {
    auto [reload, args] = new_command<reload_command>(
        app, chosen, "reload", "have the node read its configuration file again");
    reload.footer("Example:\n"
                  "  weft reload\n\n"
                  "Peers and logging change at once; options that need a restart are listed. "
                  "SIGHUP does the same.");
    node_options(reload, args.dir);

    auto [stdio, link] = new_command<stdio_command>(
        app, chosen, "stdio", "be the other end of an exec: link, on standard input and output");
    stdio.footer("Example:\n  weft serve --dir here --peer 'exec:ssh gw weft stdio --dir /data'");
    dir_option(stdio, link.dir);
    auto* opens = stdio.add_flag("--open", link.opens,
                                 "if no node runs there, open or make the replica for this link");
    key_option(stdio, "--dir-key", link.dir_key, "the key of an encrypted directory").needs(opens);
    stdio.add_option("--cluster", link.cluster, "the cluster of a new replica")
        ->type_name("NAME")
        ->needs(opens);
}

void describe_primary(CLI::App& app, const chosen_command& chosen) {
    using what = primary_command::what;
    CLI::App& primary =
        *app.add_subcommand("primary", "show who is the primary, and run programs only there");
    primary.footer("Example:\n  weft primary enable\n  weft primary\n"
                   "  weft primary run -- ./nightly.sh\n  weft primary transfer oslo\n"
                   "  weft primary check \"$WEFT_TOKEN\"");
    primary.require_subcommand(0, 1);
    auto shown = std::make_shared<primary_command>();
    node_options(primary, shown->dir).required(false);
    primary.add_flag("--json", shown->json, "one JSON object");
    primary.callback([chosen, shown, &primary] {
        if (!primary.get_subcommands().empty()) return;
        if (shown->dir.empty()) throw CLI::RequiredError("--dir");
        chosen([shown] { return command(*shown); });
    });
    auto sub = [&](what asked, const char* name,
                   const char* does) -> std::pair<CLI::App&, primary_command&> {
        auto [one, to] = new_command<primary_command>(primary, chosen, name, does);
        to.asked = asked;
        node_options(one, to.dir);
        if (asked != what::is && asked != what::check)
            one.add_flag("--json", to.json, "one JSON object");
        return {one, to};
    };
    auto [enable, enable_args] =
        sub(what::enable, "enable", "have the cluster elect a primary; run it once, at one member");
    describe_settings(enable, enable_args);
    enable.add_flag("--again", enable_args.again,
                    "bootstrap the election again, if most voters are lost for good");
    auto [set, other] = sub(what::set, "set", "change how the primary is elected");
    describe_settings(set, other);
    (void)sub(what::disable, "disable", "stop electing a primary");
    auto [transfer, to] = sub(what::transfer, "transfer", "have another member be the primary");
    transfer.add_option("NAME", to.name, "the member")->required();
    transfer
        .add_option("--drain", to.drain_s,
                    "wait at most so long for work on the primary to stop; 5 by default")
        ->type_name("SECONDS")
        ->transform(seconds(86'400));
    to.drain_s = 5;
    auto [is, is_args] = sub(
        what::is, "is", "ask whether NAME is the primary, or anybody. Exit status: 0 yes, 2 no");
    is.add_option("NAME", is_args.name, "the member");
    auto [check, asked] = sub(what::check, "check",
                              "ask whether a fencing token is out of date. Exit status: 0 no later "
                              "one is known, 2 it is");
    check.add_option("TOKEN", asked.fencing_token, "the fencing token, as in WEFT_TOKEN")
        ->required()
        ->transform(whole(1, INT64_MAX));

    auto [run, args] = new_command<primary_run_command>(
        primary, chosen, "run", "run a program only while this node is the primary");
    run.footer("Example:\n"
               "  weft primary run --job nightly-$(date +%F) -- ./pay.sh\n"
               "  weft primary run -- ./serve-all-day.sh\n\n"
               "WEFT_TOKEN holds the primary's fencing token. When the role ends, the program and "
               "all that it started get SIGTERM, then SIGKILL.\n"
               "With --job, for cron on every member: the primary runs the program, and the others "
               "end with 0 once it has ended. If the primary dies on the way, the next one runs it "
               "again, with WEFT_AGAIN=1.\n"
               "Exit status: the program's own.");
    node_options(run, args.dir);
    run.add_flag("--once", args.once,
                 "end with status 2 when the role ends; else wait for it to come back");
    run.add_flag(
        "--fenced", args.fenced,
        "all that the program writes to checks WEFT_TOKEN, so it starts at once after a failover");
    CLI::Option* job =
        run.add_option("--job", args.job,
                       "run it once in the cluster under that name, which is remembered for a week")
            ->type_name("NAME")
            ->check(check_job_name);
    run.add_option("--wait", args.wait_s,
                   "with --job: end with status 2 if nobody begins it for so long; 3600 by default")
        ->type_name("SECONDS")
        ->transform(seconds(604'800))
        ->needs(job);
}

} // namespace weft
