#pragma once
#include <string_view>

// A Yjs document is a map. The field yjs.NAME holds one update, and yjs.NAME.0, yjs.NAME.1 and so on hold one
// that is too large for a value. Other fields are the application's.
namespace weft {

inline constexpr std::string_view yjs_field_prefix = "yjs.";
// While a document has this field, it keeps its deleted content.
inline constexpr std::string_view yjs_history_field = "yjs-history";

} // namespace weft
