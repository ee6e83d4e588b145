#pragma once
#include <string>
#include <string_view>

namespace weft {

// Makes a token as its user keeps it: `weft_` and 64 random hexadecimal digits. If `pin` is not empty, `_`
// and the pin follow. A program recognises the cluster's key by that pin (transport/tls_keys.hpp).
[[nodiscard]] std::string new_token(std::string_view pin);
[[nodiscard]] std::string hash_of_token(std::string_view token); // empty if it is none
[[nodiscard]] std::string pin_in_token(std::string_view token);

} // namespace weft
