#pragma once
#include "crdt/value.hpp"

#include <cstddef>
#include <cstdint>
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

enum class text_grain : std::uint8_t {
    sentences, // neighbouring words are replaced together, and a sentence that is mostly rewritten as a whole
    words, // only the words that differ
};

// The replacements that turn `before` into `after`, in order. None cuts a word (words.hpp).
//
//   cost    O((n + m) * d) for d different tokens, up to 1,000. Texts that differ in more are compared by
//           lines first
//   source  Myers, "An O(ND) Difference Algorithm and Its Variations", 1986
[[nodiscard]] std::vector<replacement> text_difference(std::string_view before,
                                                       std::string_view after,
                                                       text_grain grain = text_grain::sentences);
// The same, to be written, so that concurrent edits merge well:
//
// - A word that only loses surplus letters keeps the others, so two equal corrections give one word.
// - A sentence that is mostly rewritten is replaced as a whole, unless its format changes inside of it.
// - Without formats, new words take an adjoining space along, so that concurrent ones stay apart.
//
// `part_starts` is empty for a plain text. Else it has the bytes of `before` at which a format or an embedded
// value begins or ends, in order.
[[nodiscard]] std::vector<replacement> text_edits(std::string_view before, std::string_view after,
                                                  std::span<const std::size_t> part_starts = {});
// Whether `after` is `before` with a corrected spelling, or with a few words more or less. Numbers must stay.
[[nodiscard]] bool is_correction(std::string_view before, std::string_view after);
// The difference of two lists.
[[nodiscard]] std::vector<replacement> element_difference(std::span<const value> before,
                                                          std::span<const value> after);

} // namespace weft
