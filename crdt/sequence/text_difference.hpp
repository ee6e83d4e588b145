#pragma once
#include "crdt/value.hpp"

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

namespace weft {

// Bytes or elements [first, end) of the old text or list become [new_first, new_end) of the new one.
struct replacement {
    std::size_t first = 0, end = 0;
    std::size_t new_first = 0, new_end = 0;

    bool operator==(const replacement&) const = default;
};

// The replacements that turn `before` into `after`, in order. None cuts a word (words.hpp). A sentence
// that is mostly rewritten is replaced as a whole.
//
//   cost    O((n + m) * d) for d different tokens, up to 1,000. Texts that differ in more are compared by
//           lines first
//   source  Myers, "An O(ND) Difference Algorithm and Its Variations", 1986
[[nodiscard]] std::vector<replacement> text_difference(std::string_view before,
                                                       std::string_view after);
// The same, to be written: new words take an adjoining space along, so that concurrent ones stay apart.
[[nodiscard]] std::vector<replacement> text_edits(std::string_view before, std::string_view after);
// The difference of two lists.
[[nodiscard]] std::vector<replacement> element_difference(std::span<const value> before,
                                                          std::span<const value> after);

} // namespace weft
