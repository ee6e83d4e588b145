#pragma once
#include "replica/structs/member_tree.hpp"

#include <optional>
#include <string>
#include <vector>

// Compares versions of a member. No state is involved.
namespace weft {

[[nodiscard]] bool is_same_content(const member_tree& one, const member_tree& other);

// Where an element of a list was in an earlier version.
struct element_origin {
    std::size_t at = 0;
    bool moved = false;
};
// For each element of `after`; nothing for a new one. Elements with a key are known by it. Others are known
// by their content, or, if they stay between the same neighbours, by most of their members.
[[nodiscard]] std::vector<std::optional<element_origin>>
match_elements(const std::vector<member_tree>& before, const std::vector<member_tree>& after);

// `base` with the edits of both sides.
[[nodiscard]] std::string merge_texts(std::string_view base, std::string_view ours,
                                      std::string_view theirs);

} // namespace weft
