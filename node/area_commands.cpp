#include "node/command_options.hpp"
#include "replica/types/area_status.hpp"
#include "server/config/line_words.hpp"
#include "server/config/size_text.hpp"

#include <CLI/CLI.hpp>

// The commands and options for areas.
namespace weft {
namespace {

std::string wrong_with_area(const std::string& name) {
    auto good = check_area_name(name);
    return good ? std::string() : good.error().detail;
}

std::string wrong_with_area_or_common(const std::string& name) {
    return name.empty() ? std::string() : wrong_with_area(name);
}

// The empty name has a meaning of its own, which CLI11's conversions would lose.
void add_area_option(CLI::App& to, std::string& dir, const char* what,
                     const std::function<void(const std::string&)>& take,
                     bool takes_pattern = false) {
    node_options(to, dir);
    CLI::callback_t read = [take](const CLI::results_t& values) {
        take(values.back());
        return true;
    };
    to.add_option("--area", read, what)
        ->envname("WEFT_AREA")
        ->type_name("AREA")
        ->check([takes_pattern](const std::string& name) {
            bool is_pattern = takes_pattern && name.ends_with('*');
            return wrong_with_area_or_common(name.substr(0, name.size() - (is_pattern ? 1 : 0)));
        });
}

void describe_holding(CLI::App& app, const chosen_command& chosen) {
    auto [hold, taken] = new_command<hold_command>(app, chosen, "hold",
                                                   "take one more area, and wait for its state");
    hold.footer("Example:\n  weft hold site:43\n\nThe node keeps the area over restarts. A full "
                "member holds all areas already.");
    node_options(hold, taken.dir);
    hold.add_option("AREA", taken.areas, "one or more")->required()->check(wrong_with_area);
    auto* no_wait = hold.add_flag("--no-wait", taken.no_wait,
                                  "return at once; the state comes when a full member is linked");
    hold.add_option("--timeout", taken.timeout_s,
                    "how long to wait for the state; by default until it is here")
        ->type_name("SECONDS")
        ->transform(seconds(1e6))
        ->excludes(no_wait);

    auto [release, given_up] = new_command<release_command>(
        app, chosen, "release",
        "stop holding an area: erase the local copy; other members keep theirs");
    release.footer("Example:\n  weft release site:43\n\nThe area is erased once a full member, and "
                   "a majority of the other holders, have "
                   "it on disk.\nA start with --hold for that area takes it again.");
    node_options(release, given_up.dir);
    release.add_flag("--accept-loss", given_up.accept_loss,
                     "on a device: erase its changes that no member has confirmed, too");
    release.add_option("AREA", given_up.areas, "one or more")->required()->check(wrong_with_area);
    release
        .add_option(
            "--timeout", given_up.timeout_s,
            "how long to wait for the other holders; 30 by default. After that the area stays")
        ->type_name("SECONDS")
        ->transform(seconds(1e6));

    auto [pending, asked] = new_command<pending_command>(
        app, chosen, "pending", "say whether all work of this device or member is uploaded");
    pending.footer(
        "Example:\n  weft pending --keys\n  weft pending --wait --timeout 60 && weft stop");
    node_options(pending, asked.dir);
    pending.add_flag("--keys", asked.keys,
                     "also list the keys whose changes or files are not uploaded");
    auto* waits = pending.add_flag("--wait", asked.wait,
                                   "wait until all is uploaded; exit with 2 if it is not");
    pending.add_option("--timeout", asked.timeout_s, "how long to wait; 30 by default")
        ->type_name("SECONDS")
        ->transform(seconds(1e6))
        ->needs(waits);
    pending.add_flag("--json", asked.json, "one JSON object");
}

void describe_removal(CLI::App& area, const chosen_command& chosen) {
    auto [remove, args] = new_command<area_remove_command>(
        area, chosen, "remove", "delete all objects of an area, and remove it at all members");
    remove.footer("Example:\n  weft area remove site:42 --dry-run\n  weft area remove site:42\n\n"
                  "Partial members release the area. What a member has written there meanwhile "
                  "stays, and the area with it.");
    node_options(remove, args.dir);
    remove.add_option("AREA", args.area, "its name")->required()->check(wrong_with_area);
    remove.add_flag("--dry-run", args.dry_run, "list what would be deleted, and remove nothing");
    yes_option(remove, args.yes);
    ack_options(remove, args.ack, args.timeout_s);
}

void describe_move(CLI::App& app, const chosen_command& chosen) {
    CLI::App& area =
        *app.add_subcommand("area", "move objects into another area, or remove an area");
    area.require_subcommand(1);
    describe_removal(area, chosen);
    auto [move, args] = new_command<area_move_command>(
        area, chosen, "move", "move keys out of the common area, or out of --area, into another");
    std::string examples = "Example:\n  weft area move --prefix site:42: --to site:42 --dry-run\n"
                           "  weft area move --prefix site:42: --to site:42 --strip-prefix\n"
                           "  weft area move --key job:7 --area tech:1 --to tech:2";
    area.footer(examples + "\n  weft area remove site:42");
    move.footer(examples +
                "\n\nRun it at a member that holds both areas. A summary comes first. After an "
                "interruption, run it again.\nExit status: 0 all moved, 2 some keys were left.");
    node_and_area(move, args.from.dir, args.from.area);
    auto* prefix =
        move.add_option("--prefix", args.prefix, "the keys with this prefix")->type_name("P");
    auto* all = move.add_flag("--all")->description("all keys")->excludes(prefix);
    auto* keys = move.add_option("--key", args.keys, "this key; may be repeated")
                     ->type_name("KEY")
                     ->expected(1)
                     ->take_all()
                     ->excludes(prefix, all)
                     ->check([](const std::string& key) {
                         return key.empty() ? "a key cannot be empty" : "";
                     });
    move.add_option("--to", args.to, "the area that gets them; '' is the common one")
        ->type_name("AREA")
        ->required()
        ->check(wrong_with_area_or_common);
    move.add_flag("--strip-prefix", args.strip_prefix,
                  "the keys lose the prefix; by default they stay as they are")
        ->needs(prefix);
    move.add_flag("--force", args.force,
                  "wait for no device; late edits that cannot stay go to the audit trail");
    move.add_flag("--if-synced", args.if_synced,
                  "move nothing while a device or member may have unsent edits")
        ->excludes("--force");
    move.add_flag("--dry-run", args.dry_run, "say what would move, and move nothing");
    yes_option(move, args.yes);
    ack_options(move, args.from.ack, args.from.timeout_s);
    move.add_flag("--json", args.json, "one JSON object: what moved, and what was left");
    move.parse_complete_callback([prefix, all, keys] {
        if (prefix->count() + all->count() + keys->count() == 0)
            throw CLI::RequiredError("--key KEY, --prefix P, or --all,");
        if (prefix->count() > 0 && prefix->as<std::string>().empty())
            throw CLI::ValidationError("--prefix is empty; --all takes all keys");
    });
}

} // namespace

void node_and_area(CLI::App& to, std::string& dir, std::string& area) {
    add_area_option(to, dir, "the area; by default, and with '', the common one",
                    [&area](const std::string& name) { area = name; });
}

void node_and_area(CLI::App& to, std::string& dir, std::optional<std::string>& area) {
    add_area_option(to, dir,
                    "only this area; '' is the common one. By default all that the node holds",
                    [&area](const std::string& name) { area = name; });
}

void node_and_areas(CLI::App& to, std::string& dir, std::string& pattern) {
    add_area_option(
        to, dir, "the area, or with 'shop:*' all areas with that prefix; by default the common one",
        [&pattern](const std::string& name) { pattern = name; }, true);
}

void add_hold_option(CLI::App& serve, std::vector<std::string>& into) {
    CLI::callback_t read = [&into](const CLI::results_t& names) {
        into = names;
        return true;
    };
    serve
        .add_option("--hold", read,
                    "be a partial member that holds this area beside the common one; may be "
                    "repeated. '' is the common area alone, and '*' makes a full member again")
        ->type_name("AREA")
        ->take_all()
        ->check([](const std::string& name) {
            return name == "*" ? std::string() : wrong_with_area_or_common(name);
        });
}

void add_line_options(CLI::App& serve, replica_options& into) {
    CLI::callback_t read = [&into](const CLI::results_t& names) {
        into.first = names;
        return true;
    };
    serve
        .add_option("--first", read,
                    "on this node's links, this area's data goes before that of others; may be "
                    "repeated. '' is the common area")
        ->type_name("AREA")
        ->take_all()
        ->check(wrong_with_area_or_common);
    serve
        .add_option("--proxy", into.proxy, "dial members through this HTTP proxy: http://HOST:PORT")
        ->type_name("URL");
    auto add_choice = [&serve](const char* name, auto& to, const auto& words, const char* help) {
        serve
            .add_option_function<std::string>(
                name, [&to, words](const std::string& word) { to = words.at(word); }, help)
            ->check(CLI::IsMember(words).description(""))
            ->type_name("KIND");
    };
    add_choice("--line", into.line, line_words(),
               "metered: this node's links save bytes, in both directions; by default unmetered");
    add_choice("--catch-up", into.catch_up, catch_up_words(),
               "what this node gets when it is behind: log, every change; difference, only the "
               "newest values; by default auto, a difference on metered links");
    auto read_rate = [](std::string& text) -> std::string {
        auto rate = read_rate_bytes_per_s(text);
        if (!rate) return "'" + text + "' is not " + std::string(expected_rate);
        text = std::to_string(*rate);
        return {};
    };
    serve
        .add_option("--rate", into.rate_bytes_per_s,
                    "cap each link at so many bytes a second in each direction, such as 20KB; by "
                    "default 0, for no cap")
        ->transform(CLI::Validator(read_rate, ""))
        ->type_name("SIZE");
}

void describe_areas(CLI::App& app, const chosen_command& chosen) {
    auto [areas, listed] = new_command<areas_command>(
        app, chosen, "areas", "list the areas that the node holds, and who else holds them");
    areas.footer("Example:\n  weft areas\n  weft areas site: --json | jq .name");
    node_options(areas, listed.dir);
    areas.add_option("PREFIX,--prefix", listed.prefix, "only areas whose names have this prefix");
    areas.add_flag("--json", listed.json, "a JSON line for each area");
    describe_holding(app, chosen);
    describe_move(app, chosen);
}

} // namespace weft
