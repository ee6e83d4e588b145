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
// by their content, or, if they stay between the same neighbours, by most of their members. But a row whose
// name changes is a new one; `renamed` gets the positions that those had in `before`.
[[nodiscard]] std::vector<std::optional<element_origin>>
match_elements(const std::vector<member_tree>& before, const std::vector<member_tree>& after,
               std::vector<std::size_t>* renamed = nullptr);

// Whether match_elements takes `edited` for `element` if the rest of the list stays, whatever that holds.
[[nodiscard]] bool is_surely_same_element(const member_tree& element, const member_tree& edited);

// `base` with the edits of both sides; an edit that both have made counts once. Nothing if they have changed
// the same words in different ways.
[[nodiscard]] std::optional<std::string> merge_texts(std::string_view base, std::string_view ours,
                                                     std::string_view theirs);

// The JSON array `stored`, with the insertions and removals that turn `base` into the content of `ours`.
[[nodiscard]] std::vector<value> merge_elements(const value& base, const member_tree& ours,
                                                const value& stored);

} // namespace weft
