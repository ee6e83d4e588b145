#pragma once
#include "base/result.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// Reads the documents that editors write through the Yjs server: docs/editors.md.
namespace weft {

class replica;

// What read_yjs makes of a document.
enum class yjs_form : std::uint8_t {
    text, // the characters of texts and of XML, with a line break behind each element
    json, // maps and arrays as such, a text as a string, an XML element as {"name","attributes","children"}
    delta, // the same, but each text is an array of {"insert","attributes"}, with its formats and embeds
};

// What read_yjs does about edits that build on content which is not here. Editors do not show those either.
enum class yjs_hidden_edits : std::uint8_t { refuse, skip };

// The content of the document under `key`. `root` is the name that the editor gives to getText, getMap,
// getArray or getXmlFragment. Without it, JSON is an object with all roots, and text is that of all roots
// that have some. The whole document is read for each call, while writers go on.
//
//   not_found    there is no such document, or nobody has written into that root
//   wrong_type   the key holds something else, or text is asked of a map or an array
//   outdated     it has hidden edits; with `skip`, only if it has nothing else
//   over_limit   it is nested more than 200 deep, the answer would exceed 64 MiB, or memory is too small
//   over_budget  other documents take the spare memory now
[[nodiscard]] result<std::string> read_yjs(const replica& area, std::string_view key,
                                           yjs_form form = yjs_form::text,
                                           std::optional<std::string_view> root = {},
                                           yjs_hidden_edits hidden = yjs_hidden_edits::refuse);

} // namespace weft
