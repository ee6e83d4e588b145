#include "server/http/position_text.hpp"

#include "base/ids.hpp"

#include <algorithm>
#include <charconv>

namespace weft {
namespace {

constexpr std::string_view before_all = "0";
// The version of the rules is written as the counter of this id. Older releases take that for changes that
// they lack, and so accept the position.
constexpr replica_id id_of_rules{UINT64_MAX};

} // namespace

std::string position_text(const version_vector& seen) {
    if (seen.empty()) return std::string(before_all);
    std::string out;
    for (const auto& e : seen.entries())
        out += (out.empty() ? "" : ",") + to_string(e.replica) + ":" + std::to_string(e.counter);
    return out;
}

std::string watch_position_text(const change_position& position) {
    version_vector all = position.seen;
    if (position.rules_version.value_or(0) != 0) all.advance(id_of_rules, *position.rules_version);
    return position_text(all);
}

result<version_vector> parse_position(std::string_view text) {
    auto whole = parse_watch_position(text);
    if (!whole) return fail(whole.error());
    return std::move(whole->seen);
}

result<change_position> parse_watch_position(std::string_view text) {
    change_position out{.seen = {}, .rules_version = 0};
    if (text == before_all) return out;
    for (std::string_view rest = text; !rest.empty();) {
        std::string_view one = rest.substr(0, rest.find(','));
        rest.remove_prefix(std::min(one.size() + 1, rest.size()));
        auto id = parse_replica_id(one.substr(0, one.find(':')));
        std::string_view digits = one.substr(std::min(one.find(':'), one.size() - 1) + 1);
        std::uint64_t counter = 0;
        auto read = std::from_chars(digits.data(), digits.data() + digits.size(), counter);
        bool whole = read.ec == std::errc() && read.ptr == digits.data() + digits.size();
        if (!id || !whole || text.ends_with(',')) {
            return fail(errc::invalid_argument,
                        "expected a \"position\" that a watch returned, not '" + std::string(text) +
                            "'");
        }
        if (*id == id_of_rules) {
            out.rules_version = counter;
        } else {
            out.seen.advance(*id, counter);
        }
    }
    return out;
}

} // namespace weft
