#pragma once
#include "replica/state/conflicts.hpp"

#include <boost/json.hpp>

#include <string>
#include <string_view>

// Conflicts and their resolutions as JSON, for the HTTP interface.
namespace weft {

// The id of a conflict, 16 hex digits. Other siblings or other rules give another id.
[[nodiscard]] std::string id_of(const open_conflict& one, std::uint64_t rules_version);

// `now_ms` gives the conflict's age. At most limits::siblings_max siblings are listed. If the values of one
// conflict together exceed limits::http_keys_bytes_max, large ones are given by their hash.
[[nodiscard]] boost::json::object json_of(const open_conflict& one, std::uint64_t rules_version,
                                          std::uint64_t now_ms);
// About how many bytes the JSON of that conflict has.
[[nodiscard]] std::size_t text_bytes(const open_conflict& one);
[[nodiscard]] boost::json::object json_of(const sibling& one);
[[nodiscard]] boost::json::object json_of(const audit_entry& entry);

// Where a page of conflicts ends: a JSON array of key, fields and type. parse_place reads what to_text
// writes.
[[nodiscard]] std::string to_text(const conflict_index::place& where);
[[nodiscard]] result<conflict_index::place> parse_place(std::string_view text);

// The line for a watcher of conflicts, with its newline.
[[nodiscard]] std::string watch_line(const conflict_event& event, std::uint64_t rules_version);

} // namespace weft
