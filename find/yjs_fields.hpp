#pragma once
#include "clock/dot.hpp"
#include "clock/hlc.hpp"
#include "crdt/yjs/field_names.hpp"
#include "crdt/yjs/store.hpp"
#include "find/yjs.hpp"
#include "recovery/memory_claim.hpp"

#include <map>
#include <span>
#include <string>
#include <vector>

// Reads the fields in which a Yjs document is stored.
namespace weft {

class keyspace;
class value;

inline constexpr std::string_view yjs_gaps_text =
    "it has edits that build on content which was deleted, reverted or moved while they were made. "
    "They "
    "show again once an export with that content is imported into this key";
// yjs.NAME for a field of an update, else empty.
[[nodiscard]] std::string_view yjs_update_name(std::string_view field);

// `weft put --file` stores an update as a text if it happens to be UTF-8. Empty for other kinds of values.
[[nodiscard]] byte_view yjs_bytes_in(const value& content);

// One update in a state. It is valid until that state changes.
struct yjs_fields {
    std::vector<std::string_view> names;
    std::vector<byte_view> parts;
    std::uint64_t written = 0; // another number once a field is written again
    dot last_write = {};
    hlc stamp = {}; // of that write

    [[nodiscard]] bytes joined() const;
};
// By yjs_update_name. wrong_type if the key holds something, and no map.
[[nodiscard]] result<std::map<std::string_view, yjs_fields>> yjs_updates_at(const keyspace& state,
                                                                            std::string_view key);

[[nodiscard]] bool has_yjs_history(const keyspace& state, std::string_view key);

// What is made of updates. Either can take a hundred times their size.
enum class yjs_work : std::uint8_t { store, tree };
[[nodiscard]] result<memory_claim> claim_yjs_memory(std::span<const byte_view> updates,
                                                    yjs_work work);
[[nodiscard]] result<memory_claim> claim_yjs_memory(const std::vector<bytes>& updates,
                                                    yjs_work work);

// Invalid updates are passed over.
[[nodiscard]] yjs::store yjs_store_of(const std::vector<bytes>& updates);
// As read_yjs.
[[nodiscard]] result<std::string> yjs_content(const std::vector<bytes>& updates, yjs_form form,
                                              std::optional<std::string_view> root,
                                              yjs_hidden_edits hidden);

} // namespace weft
