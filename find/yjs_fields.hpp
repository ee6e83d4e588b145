#pragma once
#include "crdt/yjs/store.hpp"
#include "find/yjs.hpp"

#include <map>
#include <string>
#include <vector>

// A Yjs document is a map. The field yjs.NAME holds one update, and yjs.NAME.0, yjs.NAME.1 and so on hold one
// that is too large for a value. Other fields are the application's.
namespace weft {

class keyspace;
class value;

inline constexpr std::string_view yjs_field_prefix = "yjs.";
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

    [[nodiscard]] bytes joined() const;
};
// By yjs_update_name. wrong_type if the key holds something, and no map.
[[nodiscard]] result<std::map<std::string_view, yjs_fields>> yjs_updates_at(const keyspace& state,
                                                                            std::string_view key);

// Invalid updates are passed over.
[[nodiscard]] yjs::store yjs_store_of(const std::vector<bytes>& updates);
// As read_yjs.
[[nodiscard]] result<std::string> yjs_content(const std::vector<bytes>& updates, yjs_form form,
                                              std::optional<std::string_view> root);

} // namespace weft
