#include "replica/state/token_pause.hpp"

#include "base/reserved_key.hpp"
#include "replica/state/device_text.hpp"

#include <array>
#include <charconv>

namespace weft {
namespace {

const object* map_of_tokens(const keyspace& state) {
    return state.find(std::array{access_key, access_tokens_field}, {type_kind::map});
}

} // namespace

std::size_t count_access_tokens(const keyspace& state) {
    const object* all = map_of_tokens(state);
    return all == nullptr ? 0 : all->as<map_store>().live_children();
}

std::string lines_covering_tokens(const keyspace& state, bool replaces) {
    version_vector upto;
    if (const object* all = map_of_tokens(state))
        all->for_each_dot([&](dot one) { upto.advance(one.replica, one.counter); });
    std::string out(replaces ? line_of_replacement : "");
    for (const auto& one : upto.entries())
        out += "upto " + to_string(one.replica) + " " + std::to_string(one.counter) + "\n";
    return out;
}

version_vector tokens_of_pause(std::string_view pause) {
    version_vector out;
    for (const std::string& line : values_in_lines(pause, "upto")) {
        const std::size_t space = line.find(' ');
        const auto writer = parse_replica_id(line.substr(0, space));
        if (!writer || space == line.npos) continue;
        std::uint64_t last = 0;
        std::from_chars(line.data() + space + 1, line.data() + line.size(), last);
        out.advance(*writer, last);
    }
    return out;
}

} // namespace weft
