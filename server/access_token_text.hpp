#pragma once
#include <string>
#include <string_view>

namespace weft {

// Makes an access token as its user keeps it: `weft_` and 64 random hexadecimal digits. If `pin` is not
// empty, `_` and the pin follow. A program recognises the cluster's key by that pin (transport/tls_keys.hpp).
[[nodiscard]] std::string new_access_token(std::string_view pin);
[[nodiscard]] std::string
hash_of_access_token(std::string_view bearer_token); // empty if the text is no access token
[[nodiscard]] std::string pin_in_access_token(std::string_view bearer_token);

} // namespace weft
