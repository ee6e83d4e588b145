#pragma once
#include "crdt/object.hpp"

#include <functional>
#include <string_view>

namespace weft {

class block_source;
class flat_tables;

// Selects fields of a map by their names.
using field_filter = std::function<bool(std::string_view name)>;

// What searches have to know of a packed key. A block has the marks of all its keys.
inline constexpr std::uint8_t mark_siblings = 1; // a register has concurrent writes
// An mv_register has, which is a conflict without a rule.
inline constexpr std::uint8_t mark_mv_siblings = 2;
inline constexpr std::uint8_t mark_hidden = 4; // it is a document that a move has emptied
inline constexpr std::uint8_t mark_flat = 8;   // its `parts` are a flat record

// All objects and moments of one cold key. It borrows its bytes.
struct packed_key {
    std::string_view key;
    byte_view parts = {}; // as a state image has them; empty if the key is gone
    std::int64_t moment_ms = never_ms;
    std::uint64_t state_bytes = 0; // when it was hot
    // Of a record, for each field but the last: the size of its parts, as a varint. Then a 0.
    byte_view field_sizes = {};
    const block_source* source = nullptr; // of a key that was read; it rejects a malformed one
    std::uint8_t marks = 0;
    const flat_tables* tables = nullptr; // needed to read the content of a flat record

    // Whether it is a flat record, in memory or in a block.
    [[nodiscard]] bool is_flat() const { return (marks & mark_flat) != 0; }
    // Whether it was read from a block.
    [[nodiscard]] bool lies_in_block() const { return source != nullptr; }
    // Whether its only object is a map that readers see.
    [[nodiscard]] bool is_record() const { return is_flat() || !field_sizes.empty(); }
    // Whether readers do not see it, as with a document that was moved away.
    [[nodiscard]] bool is_hidden() const { return (marks & mark_hidden) != 0; }
    // When it has to be unpacked, because it expires.
    [[nodiscard]] std::int64_t due_ms() const { return is_hidden() ? never_ms : moment_ms; }
    // Adds its objects to the root of a keyspace, and gives its moments.
    expiry_store decode(map_store& root) const;
    // The map of a record, with only the wanted fields.
    [[nodiscard]] object decode_fields(const field_filter& wanted) const;
};

} // namespace weft
