#pragma once
#include <string>
#include <string_view>

// A sorted set is a map with one register for each member. The register holds the member's score. Its name is
// `member_mark` followed by the member. No name that people give begins with that mark, so a name in a path
// shows whether its parent is a sorted set or a map.
namespace weft {

// What the name of a member's register begins with.
inline constexpr std::string_view member_mark = "\x7F\x1E=";

// Whether a name in a path stands for a member of a sorted set.
[[nodiscard]] constexpr bool is_member_name(std::string_view name) {
    return !name.empty() && name.front() == member_mark.front() && name.starts_with(member_mark);
}
// The name of the register that holds the score of `member`.
[[nodiscard]] inline std::string member_name(std::string_view member) {
    return std::string(member_mark).append(member);
}
// The member that `name` stands for. A name without the mark is returned as it is.
[[nodiscard]] constexpr std::string_view member_in(std::string_view name) {
    return is_member_name(name) ? name.substr(member_mark.size()) : name;
}

} // namespace weft
