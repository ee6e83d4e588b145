#include "node/command_options.hpp"

#include <CLI/CLI.hpp>

#include <array>
#include <string>
#include <utility>

// The commands and options for conflicts.
namespace weft {
namespace {

constexpr std::int64_t count_max = std::int64_t{1} << 32U;

} // namespace

void describe_rules(CLI::App& app, const chosen_command& chosen) {
    CLI::App& rules = *app.add_subcommand("rules", "show or store the rules that decide conflicts");
    rules.footer("Example:\n  weft rules\n  weft rules set rules.toml --dry-run\n"
                 "  weft rules set rules.toml\n\n"
                 "Stored rules reach all members, devices and backups. They also decide the "
                 "conflicts that are there already.");
    rules.require_subcommand(0, 1);
    auto shown = std::make_shared<rules_command>();
    node_options(rules, shown->dir).required(false);
    rules.add_flag("--json", shown->json, "one JSON object");
    rules.callback([chosen, shown, &rules] {
        if (!rules.get_subcommands().empty()) {
            if (rules.parse_order().empty()) return;
            throw CLI::ValidationError("options go after 'set'");
        }
        if (shown->dir.empty()) throw CLI::RequiredError("--dir");
        chosen([shown] { return command(*shown); });
    });
    auto [set, args] =
        new_command<rules_command>(rules, chosen, "set", "store the next revision of the rules");
    node_options(set, args.dir);
    set.add_option("FILE", args.file.emplace(),
                   "a TOML file of [[rule]] tables; an empty file ends all rules")
        ->required();
    set.add_flag("--dry-run", args.dry_run, "only show which values would read differently");
    set.add_flag("--json", args.json, "one JSON object");
}

void describe_conflicts(CLI::App& app, const chosen_command& chosen) {
    using what = conflicts_command::what;
    CLI::App& conflicts =
        *app.add_subcommand("conflicts", "show and settle what was written concurrently");
    conflicts.footer("Example:\n  weft conflicts list\n  weft conflicts show place:1\n"
                     "  weft conflicts resolve place:1 --take 2");
    conflicts.require_subcommand(1);
    auto sub = [&](what asked, const std::string& name, const std::string& does) {
        auto [one, args] = new_command<conflicts_command>(conflicts, chosen, name, does);
        args.asked = asked;
        node_and_area(one, args.to.dir, args.to.area);
        return std::pair(&one, &args);
    };
    {
        auto [list, args] =
            sub(what::list, "list", "list what waits for a person, in order of keys");
        prefix_option(*list, args->to.key);
        list->add_flag("--all", args->all, "also what a rule has resolved");
        list->add_option("--limit", args->limit, "list at most so many; all by default")
            ->type_name("N")
            ->transform(whole(1, count_max));
        list->add_flag("--json", args->json, "a JSON line for each");
    }
    {
        auto [show, args] =
            sub(what::show, "show", "show the conflicts of a key and of its fields");
        show->add_option("KEY", args->to.key, "the object's key")->required();
        show->add_flag("--json", args->json, "a JSON line for each");
    }
    {
        auto [watch, args] =
            sub(what::watch, "watch", "print what opens, changes and closes, a JSON line each");
        prefix_option(*watch, args->to.key);
    }
    {
        auto [resolve, args] = sub(what::resolve, "resolve", "settle a conflict");
        resolve->add_option("KEY", args->to.key, "the object's key")->required();
        auto* take = resolve->add_option("--take", args->take, "keep sibling N")
                         ->type_name("N")
                         ->transform(whole(1, count_max));
        auto* content =
            resolve->add_option("--value", args->value, "another value: a JSON scalar, else text")
                ->type_name("V");
        auto* merge = resolve
                          ->add_option("--merge", args->merge_file,
                                       "another value, read from a file; - is standard input")
                          ->type_name("FILE");
        auto* remove = resolve->add_flag("--remove", args->remove, "remove it");
        std::array all{take, content, merge, remove};
        for (auto* a : all) {
            for (auto* b : all) {
                if (a != b) a->excludes(b);
            }
        }
        resolve
            ->add_option("--seen", args->seen,
                         "the conflict's id, as list and show print it: if the conflict has "
                         "changed since, nothing is done. Needed where a key has several")
            ->type_name("ID");
        resolve->add_option("--who", args->who, "who decides; the user's name by default")
            ->type_name("NAME");
        as_string_or_json(*resolve, args->to);
        ack_options(*resolve, args->to.ack, args->to.timeout_s);
    }

    auto [audit, args] = new_command<audit_command>(
        app, chosen, "audit", "show what was decided about conflicts, by which rule or person");
    audit.footer("Example:\n  weft audit --since 2h --strategy manual\n"
                 "  weft audit --key place:1 --json");
    node_and_area(audit, args.dir, args.area);
    const std::string times = "a time (2026-11-22T22:40:11Z) or an age (90s, 30m, 2h, 7d)";
    audit.add_option("--since", args.since, times)->type_name("T");
    audit.add_option("--until", args.until, times)->type_name("T");
    audit.add_option("--key", args.key, "only that key")->type_name("K");
    audit.add_option("--prefix", args.prefix, "only keys with this prefix")->type_name("P");
    audit.add_option("--strategy", args.strategy, "last_writer_wins, priority, manual, …")
        ->type_name("S");
    audit
        .add_option("--replica", args.replica,
                    "only conflicts in which that member or replica id wrote")
        ->type_name("R");
    audit.add_flag("--json", args.json, "a JSON line for each entry");
}

} // namespace weft
