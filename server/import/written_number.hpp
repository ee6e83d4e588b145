#pragma once
#include <optional>
#include <string>
#include <string_view>

namespace weft {

// Converts a number as people write it into JSON: "1.234,50" with a decimal comma is 1234.50, and "$12" is
// 12. Thousands may be separated by blanks, by apostrophes, or by whichever of comma and point is not
// `decimal`. A currency may stand beside the number. A negative number may have its minus at the end, or
// brackets around it. Gives nothing for other text, and for text that begins like a code: 007, +49.
//
// `by_blanks`: an ASCII space separates thousands, too. A telephone number then also reads as a number.
[[nodiscard]] std::optional<std::string> written_number(std::string_view text, char decimal,
                                                        bool by_blanks);

} // namespace weft
