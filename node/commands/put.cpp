#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

#include <algorithm>

namespace weft {
namespace {

// Whether this put makes a new map whose field is a number. The user probably meant a position in a list.
bool begins_map_at_position(const put_command& given) {
    auto digit = [](char c) { return c >= '0' && c <= '9'; };
    if (!std::all_of(given.field.begin(), given.field.end(), digit)) return false;
    if (!given.to.type.empty() || !given.to.fields.empty()) return false;
    auto node = connect_to_write(given.to);
    if (!node) return false;
    auto there = node->ask("GET", target_of({"objects", given.to.key}));
    return !there && there.error().code == errc::not_found;
}

} // namespace

int run(const put_command& given) {
    if (!given.value && given.to.file.empty()) { // a whole remove_wins_map
        auto fields = value::of_json(given.field);
        if (!fields) {
            return complain({errc::invalid_argument,
                             "'" + given.field +
                                 "' is no JSON object, and no VALUE follows it. A " +
                                 "remove_wins_map is put as a whole: '{\"title\": \"Shopping\"}'"});
        }
        return run_operation(given.to, "put", {{"value", verbatim_part(given.field)}});
    }
    auto content = value_given(given.value, given.to);
    if (!content) return complain(content.error());
    bool surprises = begins_map_at_position(given);
    int status =
        run_operation(given.to, "put", {{"field", given.field}, {"value", std::move(*content)}});
    if (status == done && surprises) {
        say_error("weft: '" + given.to.key + "' is a new map, with the field '" + given.field +
                  "'; 'weft insert' makes a list");
    }
    return status;
}

} // namespace weft
