#pragma once
#include <string>
#include <string_view>

// A sorted set is a map of registers: one for each member, which holds the member's score. The register's
// name is the member behind a mark. No name that people give begins so, so a path tells by a name whether it
// lies in a sorted set or in a map.
namespace weft {

inline constexpr std::string_view member_mark = "\x7F\x1E=";

[[nodiscard]] constexpr bool is_member_name(std::string_view name) {
    return !name.empty() && name.front() == member_mark.front() && name.starts_with(member_mark);
}
[[nodiscard]] inline std::string member_name(std::string_view member) {
    return std::string(member_mark).append(member);
}
// Any other name stays as it is.
[[nodiscard]] constexpr std::string_view member_in(std::string_view name) {
    return is_member_name(name) ? name.substr(member_mark.size()) : name;
}

} // namespace weft
