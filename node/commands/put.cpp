#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

#include <algorithm>

namespace weft {
namespace {

// Whether this put makes a new map whose field is a number. The user probably meant a position in a list.
bool begins_map_at_position(const put_command& args) {
    auto digit = [](char c) { return c >= '0' && c <= '9'; };
    if (!std::all_of(args.field.begin(), args.field.end(), digit)) return false;
    if (!args.to.type.empty() || !args.to.fields.empty()) return false;
    auto node = connect_to_write(args.to);
    if (!node) return false;
    auto there = node->ask("GET", target_of({"objects", args.to.key}));
    return !there && there.error().code == errc::not_found;
}

} // namespace

int run(const put_command& args) {
    if (!args.value && args.to.file.empty()) { // a whole remove_wins_map
        auto fields = value::of_json(args.field);
        if (!fields) {
            return complain({errc::invalid_argument,
                             "'" + args.field + "' is no JSON object, and no VALUE follows it. A " +
                                 "remove_wins_map is put as a whole: '{\"title\": \"Shopping\"}'"});
        }
        return run_operation(args.to, "put", {{"value", verbatim_part(args.field)}});
    }
    std::vector<std::string> place = args.to.fields;
    place.push_back(args.field);
    auto content = value_from_args(args.value, args.to, &place);
    if (!content) return complain(content.error());
    bool surprises = begins_map_at_position(args);
    int status =
        run_operation(args.to, "put", {{"field", args.field}, {"value", std::move(*content)}});
    if (status == done && surprises) {
        print_error("weft: '" + args.to.key + "' is a new map, with the field '" + args.field +
                    "'; 'weft insert' makes a list");
    }
    return status;
}

} // namespace weft
