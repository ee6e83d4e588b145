#include "replica/state/token_pause.hpp"

#include "base/reserved_key.hpp"
#include "replica/state/device_text.hpp"

#include <algorithm>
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

std::string lines_covering_tokens(const keyspace& state) {
    version_vector upto;
    if (const object* all = map_of_tokens(state))
        all->for_each_dot([&](dot one) { upto.advance(one.replica, one.counter); });
    std::string out;
    for (const auto& one : upto.entries())
        out += "upto " + to_string(one.replica) + " " + std::to_string(one.counter) + "\n";
    return out;
}

bool pause_covers(std::string_view pause, dot written) {
    const std::string writer = to_string(written.replica) + " ";
    return std::ranges::any_of(values_in_lines(pause, "upto"), [&](const std::string& line) {
        std::uint64_t last = 0;
        if (line.starts_with(writer))
            std::from_chars(line.data() + writer.size(), line.data() + line.size(), last);
        return written.counter <= last;
    });
}

} // namespace weft
