#pragma once
#include "base/codec.hpp"
#include "crdt/sequence/sequence.hpp"

#include <optional>
#include <span>
#include <vector>

// The encoding of one operation on a text or list: docs/internals/formats.md, "Edits of texts and lists". The
// bytes hold neither the author nor the clock of the first item, because the reader knows both.
namespace weft {

// An insertion as it is decoded.
struct insertion {
    item_run run; // `first` is not set
    // The run continues behind the author's newest item, in the same gap. `after` and `before` are not set.
    bool goes_on = false;
    std::vector<value> values; // what `run.values` shows
};

// How many of these values one operation takes: a mark, or elements of some 64 KB.
[[nodiscard]] std::size_t values_at_once(item_kind kind, std::span<const value> all);
// Whether a run goes on behind its author's newest item.
[[nodiscard]] bool goes_on(const sequence& in, const item_run& run);
// Appends a run. With `goes_on` its neighbours are left out.
void encode_insertion(byte_writer& out, const item_run& run, bool goes_on);
// Reads what encode_insertion appends. `author` wrote the operation.
[[nodiscard]] insertion decode_insertion(byte_reader& in, author_id author);
// Whether that encoded insertion is of a mark. O(1).
[[nodiscard]] bool inserts_mark(byte_view edit);
// The run to insert: with its clock, and with its gap if it goes on.
[[nodiscard]] item_run placed(const insertion& what, const sequence& in, author_id author);

// Appends the items that a deletion by `author` names, in the form that decode_ranges reads.
void encode_ranges(byte_writer& out, std::span<const item_range> ranges, author_id author);
[[nodiscard]] std::vector<item_range> decode_ranges(byte_reader& in, author_id author);

} // namespace weft
