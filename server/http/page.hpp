#pragma once
#include "server/http/api.hpp"

#include <map>
#include <optional>
#include <string_view>

namespace weft {

// The files of server/http/page, by name. The build makes this function of them.
[[nodiscard]] const std::map<std::string_view, std::string_view>& page_files();

// The web page and its parts: GET / and GET /page.css, for instance.
[[nodiscard]] std::optional<http_response> page_for(const http_request& request);

// The content security policy of the page: a browser may load only what this node serves.
inline constexpr const char* page_policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data: blob:; "
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

} // namespace weft
