#include "node/command_options.hpp"

#include <CLI/CLI.hpp>

#include <memory>
#include <utility>

// The commands and options for live events: changes, presence and messages.
namespace weft {
namespace {

void describe_watch(CLI::App& app, const chosen_command& chosen) {
    auto [watch, args] = new_command<watch_command>(app, chosen, "watch",
                                                    "print changes as they come, a JSON line each");
    watch.footer("Example:\n"
                 "  weft watch user: | jq -c '[.key, .origin]'\n"
                 "  weft watch --from state\n"
                 "  weft watch --presence\n\n"
                 "The last line of a change has its \"position\": with --from another watch "
                 "resumes after it, here or at another member.");
    node_and_area(watch, args.dir, args.area);
    prefix_option(watch, args.prefix);
    auto* from = watch
                     .add_option("--from", args.from,
                                 "where to begin: state (all that there is), now, or a position. "
                                 "Then positions are printed, too")
                     ->type_name("PLACE");
    watch
        .add_flag("--presence", args.presence,
                  "print who is present instead, and then each member whose entries change")
        ->excludes(from)
        ->excludes("--prefix");
}

void describe_presence(CLI::App& app, const chosen_command& chosen) {
    using what = presence_command::what;
    CLI::App& presence = *app.add_subcommand(
        "presence", "show who is present with which entries, or change the node's own entries");
    presence.footer("Example:\n  weft presence put state charging\n"
                    "  weft presence put at --json '[4, 2]'\n  weft presence\n"
                    "  weft presence remove state\n  weft presence clear\n\n"
                    "Entries are not logged. They last while the node runs, and vanish at the "
                    "other members when it has been silent for 10 s.");
    presence.require_subcommand(0, 1);
    auto shown = std::make_shared<presence_command>();
    node_and_area(presence, shown->to.dir, shown->to.area);
    presence.get_option("--dir")->required(false);
    presence.add_flag("--json", shown->json, "one JSON object");
    presence.callback([chosen, shown, &presence] {
        if (presence.get_subcommands().empty()) {
            if (shown->to.dir.empty()) throw CLI::RequiredError("--dir");
            return chosen([shown] { return command(*shown); });
        }
        if (presence.parse_order().empty()) return;
        throw CLI::ValidationError("options go after '" +
                                   presence.get_subcommands().front()->get_name() + "'");
    });
    auto sub = [&](what asked, const char* name,
                   const char* does) -> std::pair<CLI::App&, presence_command&> {
        auto [one, args] = new_command<presence_command>(presence, chosen, name, does);
        args.asked = asked;
        node_and_area(one, args.to.dir, args.to.area);
        if (asked == what::clear) return {one, args};
        one.add_option("NAME", args.name, "the entry's name")
            ->required()
            ->check([](const std::string& text) { return text.empty() ? "it is empty" : ""; });
        return {one, args};
    };
    auto [put, entry] = sub(what::put, "put", "set one entry of the node");
    value_or_file(put, entry.value, entry.to);
    as_string_or_json(put, entry.to);
    expire_option(put, entry.to.expire_ms);
    put.get_option("--expire")
        ->description("the entry ends after so long, unless it is put again: 30s");
    (void)sub(what::remove, "remove", "remove one entry of the node");
    (void)sub(what::clear, "clear", "remove all entries of the node");
}

void describe_messages(CLI::App& app, const chosen_command& chosen) {
    auto [publish, publish_args] = new_command<publish_command>(
        app, chosen, "publish", "send a message to whoever listens now, at any member");
    publish.footer("Example:\n  weft publish door open\n  date | weft publish clock --file -\n\n"
                   "The message is not logged, and nobody confirms it. A member without a link "
                   "misses it.");
    node_and_area(publish, publish_args.to.dir, publish_args.to.area);
    publish.add_option("TOPIC", publish_args.topic, "what the message is about")->required();
    auto* text = publish.add_option("TEXT", publish_args.text, "the message");
    auto* file = publish
                     .add_option("--file", publish_args.to.file,
                                 "read TEXT from that file; - is standard input")
                     ->type_name("FILE")
                     ->excludes(text);
    publish.parse_complete_callback([text, file] {
        if (text->count() + file->count() == 0) throw CLI::RequiredError("TEXT, or --file FILE,");
    });

    auto [listen, listen_args] = new_command<listen_command>(
        app, chosen, "listen", "print messages as they are published, a line each");
    listen.footer("Example:\n  weft listen door\n  weft listen 'robot:*' --json | jq .text");
    node_and_area(listen, listen_args.dir, listen_args.area);
    listen.add_option(
        "TOPIC", listen_args.topic,
        "only this topic; with * at its end, all topics with that prefix. By default all");
    listen.add_flag("--json", listen_args.json, "a JSON line for each message");
}

} // namespace

void describe_watching(CLI::App& app, const chosen_command& chosen) {
    describe_watch(app, chosen);
    describe_presence(app, chosen);
    describe_messages(app, chosen);
}

} // namespace weft
