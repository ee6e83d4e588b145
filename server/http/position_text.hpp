#pragma once
#include "base/result.hpp"
#include "clock/version_vector.hpp"
#include "replica/types/missed_changes.hpp"

#include <string>
#include <string_view>

namespace weft {

// A position in the history, as commands and HTTP write it: "00c0ffee00c0ffee:42,00c0ffee00c0ffef:7". The
// position before all changes is "0".
[[nodiscard]] std::string position_text(const version_vector& seen);
// invalid_argument if the text is no position.
[[nodiscard]] result<version_vector> parse_position(std::string_view text);

// A watch's position also says by which conflict rules the watcher has read, unless there were none.
[[nodiscard]] std::string watch_position_text(const change_position& position);
// Without `next`. Errors as of parse_position.
[[nodiscard]] result<change_position> parse_watch_position(std::string_view text);

} // namespace weft
