#include "clock/duration_text.hpp"
#include "node/command_options.hpp"
#include "server/config/size_text.hpp"
#include "server/http/api.hpp"

#include <CLI/CLI.hpp>

#include <charconv>
#include <cmath>
#include <sstream>

// Options that several commands share.
namespace weft {
namespace {

std::string check_ack(const std::string& text) {
    if (parse_ack(text)) return {};
    return "memory, disk, replicated=K or majority, not '" + text + "'";
}

std::string check_type(const std::string& name) {
    if (parse_type(name)) return {};
    return "no type '" + name +
           "'; there are register, mv_register, counter, grow_counter, bounded_counter, flag, "
           "disable_wins_flag, set, remove_wins_set, grow_set, map, remove_wins_map, "
           "sorted_set, text, list; "
           "sets may name what "
           "they hold: 'set<string>'";
}

// Rewrites the argument as a JSON number. An argument of digits alone must fit an integer of 64 bits.
CLI::Validator whole_or_fraction() {
    auto read = [](std::string& text) -> std::string {
        if (text.find_first_of(".eE,") == text.npos) return whole(INT64_MIN, INT64_MAX)(text);
        const char* begin =
            text.data() + (text.starts_with('+') && !text.starts_with("+-") ? 1 : 0);
        const char* end = text.data() + text.size();
        double number = 0;
        auto done = std::from_chars(begin, end, number);
        if (done.ec != std::errc() || done.ptr != end || !std::isfinite(number))
            return "'" + text + "' is not a number such as 5, -2 or 0.25";
        text = to_string(value(number));
        return {};
    };
    return {read, ""};
}

} // namespace

CLI::App& new_command(CLI::App& of, const std::string& name, const std::string& does,
                      std::function<void()> on_parsed) {
    CLI::App& made = *of.add_subcommand(name, does);
    made.callback(std::move(on_parsed));
    return made;
}

void type_option(CLI::App& to, std::string& type) {
    to.add_option("--type", type,
                  "the type of a new object, or which of several that have this key")
        ->type_name("TYPE")
        ->check(check_type);
}

void key_field_option(CLI::App& to, write_options& how) {
    to.add_option("--key-field", how.key_field,
                  "in a list of maps: the field that tells the elements apart; by default 'id'")
        ->type_name("NAME");
}

void one_key_options(CLI::App& to, write_options& how) {
    node_and_area(to, how.dir, how.area);
    to.add_option("KEY", how.key, "the object's key")->required();
    type_option(to, how.type);
    to.add_flag("--document", how.in_document,
                "refuse unless KEY is a remove_wins_map that is there");
    ack_options(to, how.ack, how.timeout_s);
}

void many_keys_options(CLI::App& to, write_options& how) {
    node_and_area(to, how.dir, how.area);
    type_option(to, how.type);
    ack_options(to, how.ack, how.timeout_s);
}

void yes_option(CLI::App& to, bool& yes) {
    to.add_flag("-y,--yes", yes,
                "do not ask for confirmation; without a terminal nothing is asked anyway");
}

void field_option(CLI::App& to, std::vector<std::string>& fields) {
    to.add_option(
          "--field", fields,
          "a field of the map, or a position in the list, under KEY; repeat it for nested fields")
        ->type_name("NAME")
        ->allow_extra_args(false);
}

void yjs_options(CLI::App& get, get_command& args) {
    auto* yjs = get.add_option("--yjs", args.yjs,
                               "print the content of a document of editors, as text, json or delta")
                    ->type_name("FORM")
                    ->check(CLI::IsMember({"text", "json", "delta"}).description(""))
                    ->excludes("--field", "--type", "--siblings");
    get.add_option("--root", args.root, "with --yjs: only the text, map, array or XML of that name")
        ->type_name("NAME")
        ->needs(yjs);
    get.add_flag("--skip-hidden", args.skip_hidden,
                 "with --yjs: leave out edits that build on missing content, as editors do")
        ->needs(yjs);
}

void amount_and_bound(CLI::App& incr, incr_command& args) {
    incr.add_option("N", args.by, "how much; 1 by default. A register takes fractions, too")
        ->type_name("NUMBER")
        ->transform(whole_or_fraction());
    auto* least =
        incr.add_option("--at-least", args.at_least,
                        "a bounded counter, made if it is not there, that never goes below BOUND")
            ->type_name("BOUND")
            ->transform(whole(INT64_MIN, INT64_MAX));
    incr.add_option("--at-most", args.at_most, "the same, but never above BOUND")
        ->type_name("BOUND")
        ->transform(whole(INT64_MIN, INT64_MAX))
        ->excludes(least);
}

void type_of_records(CLI::App& lines, std::string& type) {
    lines
        .add_option("--type", type,
                    "what a record becomes: a map (the default), or a remove_wins_map")
        ->type_name("TYPE")
        ->check(CLI::IsMember({"map", "remove_wins_map"}).description(""));
}

void as_option(CLI::App& to, std::string& type) {
    to.add_option("--as", type,
                  "make each VALUE an object of its own, whose parts several can change at once: "
                  "map, text, counter …; a map is given as a JSON object")
        ->type_name("TYPE")
        ->check(check_type);
}

void position_options(CLI::App& to, std::optional<std::uint64_t>& at, std::uint64_t& count) {
    CLI::Option* member = to.get_option("MEMBER");
    member->required(false);
    auto* place =
        to.add_option("--at", at, "remove what a list or text holds at position N, counted from 0")
            ->type_name("N")
            ->transform(whole(0, INT64_MAX))
            ->excludes(member);
    to.add_option("--count", count, "how many from there on; 1 by default")
        ->type_name("N")
        ->transform(whole(1, INT64_MAX))
        ->needs(place);
    to.parse_complete_callback([member, place] {
        if (member->count() + place->count() == 0) throw CLI::RequiredError("MEMBER, or --at N,");
    });
}

CLI::Validator seconds(double most) {
    auto read = [most](std::string& text) -> std::string {
        double number = 0;
        auto end = text.data() + text.size();
        auto done = std::from_chars(text.data(), end, number);
        bool is_plain = done.ec == std::errc() && done.ptr == end;
        if (!is_plain) number = read_duration_ms(text).value_or(-1) / 1'000;
        if (!is_plain && number > most)
            return "'" + text + "' is longer than " +
                   std::to_string(static_cast<std::uint64_t>(most)) + " seconds, which is the most";
        if (!(number >= 0 && number <= most)) {
            return "'" + text + "' is not a number of seconds from 0 to " +
                   std::to_string(static_cast<std::uint64_t>(most)) + ", or a time such as " +
                   std::string(duration_examples);
        }
        if (!is_plain) text = to_string(value(number));
        return {};
    };
    return {read, ""};
}

CLI::Validator whole_units(std::int64_t unit_s, std::int64_t most) {
    auto read = [unit_s, most](std::string& text) {
        auto ms = read_duration_ms(text);
        if (ms && text.find_first_not_of("0123456789.") != text.npos && *ms < 1e18)
            text =
                std::to_string(std::llround(std::ceil(*ms / 1'000 / static_cast<double>(unit_s))));
        return whole(0, most)(text);
    };
    return {read, ""};
}

CLI::Validator size_in_bytes() {
    auto read = [](std::string& text) -> std::string {
        auto size = read_size_bytes(text);
        if (!size) return "'" + text + "' is not a size such as " + std::string(size_examples);
        text = std::to_string(*size);
        return {};
    };
    return {read, ""};
}

void cache_option(CLI::App& to, std::optional<std::uint64_t>& cache_bytes, const char* help) {
    auto read = [](std::string& text) -> std::string {
        if (text == "unlimited") {
            text = std::to_string(unlimited_cache);
            return {};
        }
        const std::string problem = size_in_bytes()(text);
        return problem.empty() ? problem : problem + ", nor 'unlimited'";
    };
    to.add_option_function<std::uint64_t>(
          "--cache-bytes", [&cache_bytes](std::uint64_t given) { cache_bytes = given; }, help)
        ->transform(CLI::Validator(read, ""))
        ->type_name("SIZE");
}

void job_cache_option(CLI::App& to, std::optional<std::uint64_t>& cache_bytes) {
    cache_option(to, cache_bytes,
                 "keep the keys beyond so much memory in temporary files; by default half of the "
                 "memory that is left");
}

// CLI11 by itself reads 0100 as octal, and cuts a number beyond the range down. This reads decimal, and
// refuses such a number. CLI11 puts the argument's name before the message.
CLI::Validator whole(std::int64_t least, std::int64_t most) {
    auto read = [least, most](std::string& text) -> std::string {
        std::string_view digits = text;
        if (digits.starts_with('+') && !digits.starts_with("+-")) digits.remove_prefix(1);
        std::int64_t number = 0;
        const char* begin = digits.data();
        const char* end = begin + digits.size();
        auto done = std::from_chars(begin, end, number);
        if (done.ec == std::errc() && done.ptr == end && number >= least && number <= most) {
            text = std::to_string(number);
            return {};
        }
        return "'" + text + "' is not a whole number from " + std::to_string(least) + " to " +
               std::to_string(most);
    };
    return {read, ""};
}

void ack_options(CLI::App& to, std::string& ack, double& timeout_s) {
    to.add_option(
          "--ack", ack,
          "return once the change is this durable: memory, disk (default), replicated=K, majority")
        ->type_name("LEVEL")
        ->check(check_ack);
    to.add_option("--timeout", timeout_s, "how long to wait for it; 30 by default")
        ->type_name("SECONDS")
        ->transform(seconds(1e6));
}

void as_string(CLI::App& to, bool& flag) {
    to.add_flag("--string", flag,
                "take it as text, also if it looks like a number, true, false or null");
}

void value_or_file(CLI::App& to, std::optional<std::string>& value, write_options& how) {
    auto* here = to.add_option("VALUE", value, "a JSON scalar, else text");
    auto* file = to.add_option("--file", how.file, "read VALUE from that file; - is standard input")
                     ->type_name("FILE")
                     ->excludes(here);
    to.parse_complete_callback([here, file, &to, &how] {
        // The whole object stands in the place of the field.
        bool is_whole = to.get_name() == "put" && how.type == "remove_wins_map";
        if (here->count() + file->count() == 0 && !is_whole)
            throw CLI::RequiredError("VALUE, or --file FILE,");
    });
}

// For one value; members of a set are scalars.
void as_string_or_json(CLI::App& to, write_options& how) {
    as_string(to, how.as_string);
    to.add_flag("--json", how.as_json,
                "take it as JSON; an array or object is kept whole, as it is written")
        ->excludes("--string");
}

void keep_own_examples(CLI::App& all) {
    for (CLI::App* of : all.get_subcommands(nullptr)) {
        for (CLI::App* one : of->get_subcommands(nullptr)) {
            if (one->get_footer() != of->get_footer()) continue;
            std::istringstream examples(of->get_footer());
            std::string own;
            for (std::string line; std::getline(examples, line);) {
                if (line.starts_with("  weft " + of->get_name() + " " + one->get_name()))
                    own += "\n" + line;
            }
            one->footer(own.empty() ? own : "Example:" + own);
        }
    }
}

} // namespace weft
