#include "node/command_options.hpp"

#include <CLI/CLI.hpp>

// The commands for trees of records.
namespace weft {
namespace {

// A script's variable that is not set must not stand for the top, or for the whole trash.
std::string refuse_empty_key(const std::string& key) {
    return key.empty() ? "the key is empty" : "";
}

void target_options(CLI::App& to, tree_command& args) {
    auto* parent = to.add_option("--below", args.below, "the new parent")
                       ->type_name("KEY")
                       ->check(refuse_empty_key);
    auto* top = to.add_flag("--top", args.at_top, "no parent")->excludes(parent);
    auto* index = to.add_option("--index", args.index,
                                "the index among the children, from 0; by default the end")
                      ->transform(whole(0, INT64_MAX));
    auto* next = to.add_option("--before", args.before, "the sibling that follows it")
                     ->type_name("KEY")
                     ->excludes(parent, top, index);
    to.add_option("--after", args.after, "the sibling in front of it")
        ->type_name("KEY")
        ->excludes(parent, top, index, next);
}

} // namespace

void describe_trees(CLI::App& app, const chosen_command& chosen) {
    using what = tree_command::what;
    CLI::App& tree = *app.add_subcommand("tree", "draw and rearrange a tree of records");
    tree.footer(
        "Example:\n  weft tree insert part: part:arm '{\"name\":\"Arm\"}' --below part:body\n"
        "  weft tree list part:\n  weft tree move part: part:hand --after part:arm\n"
        "  weft tree remove part: part:arm\n  weft tree restore part: part:arm\n"
        "  weft tree purge part: part:arm\n\n"
        "The nodes are the records whose keys begin with PREFIX, and each KEY is a whole key. For "
        "the "
        "links between members, see 'weft topology'.");
    tree.require_subcommand(1);
    auto sub = [&](what asked, const char* name, const char* does, const char* of_key) {
        auto made = new_command<tree_command>(tree, chosen, name, does);
        auto& [one, args] = made;
        args.asked = asked;
        node_and_area(one, args.to.dir, args.to.area);
        one.add_option("PREFIX", args.prefix, "the prefix of the keys, such as part:")->required();
        one.add_option("KEY", args.to.key, of_key)
            ->required(asked != what::list && asked != what::purge)
            ->check(refuse_empty_key);
        if (asked != what::list) ack_options(one, args.to.ack, args.to.timeout_s);
        return made;
    };
    auto [list, listed] = sub(what::list, "list", "draw the tree, its trash and its orphans",
                              "draw only what is below this node");
    list.add_option("--levels", listed.levels, "draw only so many levels")
        ->transform(whole(1, INT64_MAX));
    list.add_option("--label", listed.label,
                    "the field to show; by default name, title, label or text")
        ->type_name("FIELD");
    list.add_flag("--json", listed.json, "one JSON line for each node");

    auto [insert, inserted] =
        sub(what::insert, "insert", "create a node, by default as the last one at the top",
            "the new node");
    insert.add_option("RECORD", inserted.record, "its fields, as a JSON object");
    target_options(insert, inserted);
    auto [move, moved] = sub(what::move, "move", "give a node another parent or index",
                             "the node; its subtree goes with it");
    target_options(move, moved);
    sub(what::remove, "remove", "move a node to the trash, with its subtree", "the node");
    sub(what::restore, "restore", "move a node from the trash back to where it was",
        "the node, or an orphan");
    auto [purge, purged] = sub(what::purge, "purge", "delete nodes of the trash for good",
                               "the node; without one, all of the trash");
    yes_option(purge, purged.yes);
    purge.add_flag("--json", purged.json, "one JSON object: how many were purged");
}

} // namespace weft
