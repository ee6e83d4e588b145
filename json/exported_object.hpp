#pragma once
#include "replica/api/transaction.hpp"
#include "replica/state/conflicts.hpp"

#include <boost/json.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

// An object as 'weft export' writes it and 'weft import' reads it back: with the type of each part, and with
// values that plain JSON does not have. docs/internals/formats.md, "Exported objects".
//
//   {"weft":1,"key":"tags","type":"set<string>","value":["green","red"]}
//   {"weft":1,"key":"user:1","type":"map","fields":[{"field":"name","value":"Ada"}]}
//   {"weft":1,"key":"notes","type":"text",
//    "parts":[{"text":"Read "},{"text":"me","attributes":{"bold":true}}]}
//   {"weft":1,"key":"todo","type":"list",
//    "elements":[{"value":1},{"type":"map","fields":[{"field":"a","value":2}]}]}
namespace weft {

// Exports the object `there`, a child of `around`. Nothing if the replica's rules say that the object is
// absent.
[[nodiscard]] std::optional<boost::json::object> exported(const map_store& around,
                                                          const object& there, type_id type,
                                                          std::string_view key,
                                                          const conflict_index& conflicts);

// Whether a record of a file is an exported object. To be written, it must be parsed with verbatim::values.
[[nodiscard]] bool is_exported(const boost::json::object& record);
// Writes an exported object. Registers, flags and counters get the exported values. Existing fields and
// elements that the export does not name stay.
[[nodiscard]] result<void> write_exported(transaction& to, const std::string& key,
                                          const boost::json::object& from);

// Splits an exported object into parts of about 1 MiB, each with some of its fields or elements. A small
// object gives one part.
[[nodiscard]] std::vector<boost::json::object> parts_of_exported(const boost::json::object& from);
// Appends one line for each part.
void append_exported(std::string& lines, boost::json::object from);

} // namespace weft
