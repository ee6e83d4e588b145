#include "node/command_options.hpp"

#include <CLI/CLI.hpp>

// The commands that find objects: SQL and indexes.
namespace weft {
namespace {

void describe_sql(CLI::App& app, const chosen_command& chosen) {
    auto [sql, args] = new_command<sql_command>(
        app, chosen, "sql", "ask in SQLite's SQL; keys that begin with task: are the table task");
    sql.footer(
        "Example:\n  weft sql\n"
        "  weft sql \"select country, count(*) from city group by 1 order by 2 desc limit 5\"\n"
        "  weft sql \"select key, title from task where owner = ?\" ada --csv\n"
        "  weft sql --area 'shop:*' \"select area, sum(total) from sale group by area\"\n"
        "  weft sql --watch \"select key, title from task where done = 0 order by due\"\n\n"
        "A table has the columns key, json and the fields of its maps. weft('PREFIX') is a "
        "table of key, type and json. Nothing can be written.");
    node_and_areas(sql, args.dir, args.area);
    auto* query = sql.add_option("QUERY", args.query,
                                 "without one there is a prompt, or standard input is read");
    sql.add_option("VALUE", args.values, "one for each ? of the query");
    as_string(sql, args.as_string);
    auto* csv = sql.add_flag("--csv", args.csv, "comma-separated, with a line of names first");
    auto* sheet =
        sql.add_flag("--spreadsheet", args.spreadsheet,
                     "as --csv, with a ' before each text that would be read as a formula");
    sql.add_flag("--json", args.json, "one JSON object: columns, rows and notes")
        ->excludes(csv, sheet);
    auto* plan = sql.add_flag("--plan", args.plan, "say which keys and indexes it would read");
    sql.add_flag("--watch", args.watch, "print the answer again whenever it changes")
        ->excludes(plan)
        ->needs(query);
}

void describe_index(CLI::App& app, const chosen_command& chosen) {
    using what = index_command::what;
    CLI::App& index =
        *app.add_subcommand("index", "index keys by a field, so that queries on it are quick");
    index.footer("Example:\n  weft index add task: state\n  weft index list\n"
                 "  weft index remove task: state\n\n"
                 "Every member that holds the area keeps the index in memory. Answers are the same "
                 "with and without it.");
    index.require_subcommand(1);
    auto sub = [&](what asked, const char* name, const char* does) {
        auto [one, args] = new_command<index_command>(index, chosen, name, does);
        args.asked = asked;
        node_and_area(one, args.dir, args.area);
        one.add_flag("--json", args.json, "one JSON object: all indexes");
        if (asked == what::list) return;
        one.add_option("PREFIX", args.prefix, "the prefix of the keys, such as task:")->required();
        one.add_option("FIELD", args.field, "the field to index")->required();
    };
    sub(what::add, "add", "add an index, and wait until this node has built it");
    sub(what::list, "list", "show the indexes, with their memory at this node");
    sub(what::remove, "remove", "remove an index at all members");
}

} // namespace

void describe_finding(CLI::App& app, const chosen_command& chosen) {
    describe_sql(app, chosen);
    describe_index(app, chosen);
}

} // namespace weft
