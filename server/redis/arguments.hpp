#pragma once
#include "base/plain_text.hpp"
#include "crdt/value.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// Converts Redis arguments, which are any bytes, to weft's names, values and numbers, and back.
namespace weft {

// Names in weft are UTF-8. Each byte that is not valid UTF-8 becomes U+007F and two hexadecimal digits; so
// does U+007F itself. The result lies in `raw`, or in `store`.
[[nodiscard]] std::string_view escaped(std::string_view raw, std::string& store);
// Whether `escaped` leaves it as it is.
[[nodiscard]] bool is_plain_text(std::string_view raw);
// The same for a key, field or channel. weft has no empty names, so the empty one becomes U+007F alone. If
// the name begins like weft's own keys, its first byte is escaped, too.
[[nodiscard]] std::string_view escaped_name(std::string_view raw, std::string& store);
[[nodiscard]] std::string_view unescaped(std::string_view name, std::string& store);

// An integer if the bytes are one as Redis writes it; else text, or binary. It borrows `raw`.
[[nodiscard]] value value_for(std::string_view raw);
// What Redis clients read of a value. The result lies in `content`, or in `store`.
[[nodiscard]] std::string_view bytes_of(const value& content, std::string& store);

// Takes integers only as Redis writes them: no '+', no spaces, no zeros in front.
[[nodiscard]] std::optional<std::int64_t> integer_in(std::string_view arg);
// These two also take "inf", but never NaN.
[[nodiscard]] std::optional<long double> long_real_in(std::string_view arg);
[[nodiscard]] std::optional<double> real_in(std::string_view arg);

// The number of a database; nothing if the argument is no such number.
[[nodiscard]] std::optional<int> database_in(std::string_view arg);

// Compares case-insensitively. `lower` must be in lower case.
[[nodiscard]] bool is_keyword(std::string_view arg, std::string_view lower);

// Patterns of KEYS and PSUBSCRIBE: * ? [a-c] [^a], and \ in front of a sign.
//   cost    the product of both lengths, at worst
[[nodiscard]] bool matches_pattern(std::string_view pattern, std::string_view text);
// The prefix that the escaped names of all matches share.
[[nodiscard]] std::string_view beginning_of_pattern(std::string_view pattern);

} // namespace weft
