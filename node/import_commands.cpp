// The options of 'weft import'.
#include "node/command_options.hpp"

#include <CLI/CLI.hpp>

namespace weft {

void import_options(CLI::App& lines, import_command& args) {
    node_and_area(lines, args.dir, args.area);
    lines.get_option("--area")->each([&to = args](const std::string&) { to.names_area = true; });
    lines
        .add_option("FILE", args.file,
                    "plain, gzip or Zstd, detected by its content; - is standard input; or a Redis "
                    "as redis://HOST:PORT")
        ->required();
    lines
        .add_option("--encoding", args.encoding,
                    "of the file, such as WINDOWS-1252 or UTF-16; UTF-8 by default")
        ->type_name("NAME");
    lines.add_option("--prefix", args.prefix, "a prefix for every key")->type_name("P");
    lines
        .add_option("--key", args.key_field,
                    "the fields that hold the key; by default id, or _id where there is no other")
        ->type_name("FIELD,...")
        ->join(',');
    lines
        .add_option("--repeated", args.repeated,
                    "what happens to a second record with one key: it is skipped (refuse, the "
                    "default), or written over the first (merge)")
        ->type_name("HOW")
        ->check(CLI::IsMember({"refuse", "merge"}).description(""));
    lines
        .add_option_function<std::string>(
            "--types", [&to = args](const std::string& kind) { to.all_is_text = kind == "text"; },
            "in a table: detect numbers and booleans (found, the default), or keep all as text "
            "(text)")
        ->type_name("KIND")
        ->check(CLI::IsMember({"found", "text"}).description(""));
    auto columns = [&to = lines](const char* name, std::vector<std::string>& of, const char* what) {
        to.add_option(name, of, what)->type_name("COLUMN,...")->expected(1)->take_all();
    };
    columns("--numbers", args.numbers, "columns of numbers, also in quotes and as $1,234.50");
    columns("--comma-numbers", args.comma_numbers, "the same with a decimal comma: 1.234,50 €");
    lines.add_option("--batch", args.batch_lines, "lines in one transaction; 1000 by default")
        ->type_name("N")
        ->transform(whole(1, 100'000));
    lines
        .add_option("--arrays", args.arrays,
                    "what an array becomes: one value (value, the default), a set or a list")
        ->type_name("KIND")
        ->check(CLI::IsMember({"value", "set", "list"}).description(""));
    type_of_records(lines, args.type);
    expire_option(lines, args.expire_ms);
    ack_options(lines, args.ack, args.timeout_s);
    lines.add_flag("--progress", args.progress,
                   "show rate and time left, also if this is no terminal");
    lines.add_flag("--json", args.json, "one JSON object that says what was done");
}

} // namespace weft
