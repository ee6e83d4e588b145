#include "server/http/page.hpp"

namespace weft {

std::optional<http_response> page_for(const http_request& request) {
    if (request.method != "GET" || request.path.size() > 1) return std::nullopt;
    std::string_view name = request.path.empty() || request.path[0].empty()
                                ? std::string_view("index.html")
                                : std::string_view(request.path[0]);
    auto found = page_files().find(name);
    if (found == page_files().end()) return std::nullopt;
    const char* type = name.ends_with(".html")  ? "text/html; charset=utf-8"
                       : name.ends_with(".css") ? "text/css; charset=utf-8"
                       : name.ends_with(".svg") ? "image/svg+xml"
                                                : "text/javascript; charset=utf-8";
    return http_response{200, std::string(found->second), type};
}

} // namespace weft
