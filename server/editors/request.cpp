#include "server/editors/request.hpp"

#include "base/bytes.hpp"
#include "base/plain_text.hpp"
#include "server/http/request.hpp"

#include <utility>

namespace weft {
namespace {

// The size of the %XX with which `text` begins, if they are one character of UTF-8; else 0.
std::size_t escaped_character_size(std::string_view text) {
    for (std::string decoded; decoded.size() < 4 && text.size() >= 3 && text[0] == '%';
         text.remove_prefix(3)) {
        auto one = parse_hex_bytes(lower_case(text.substr(1, 2)));
        if (!one) break;
        decoded += as_text(*one);
        if (is_utf8(decoded)) return 3 * decoded.size();
    }
    return 0;
}

// y-websocket appends a name to its URL as it is, and browsers escape less than a URL needs. A name ends at a
// question mark, as at other servers, but the parameters behind a second one still count.
std::string as_strict_url(std::string_view target) {
    constexpr std::string_view unsafe = R"("#%<>[\]^`{|})";
    std::string out;
    for (bool in_query = false; !target.empty();) {
        const char first = target.front();
        const std::size_t escaped = escaped_character_size(target);
        if (escaped > 0) {
            out += target.substr(0, escaped);
        } else if (first == '?') {
            out += std::exchange(in_query, true) ? '&' : '?';
        } else if (first <= ' ' || first > '~' || unsafe.find(first) != unsafe.npos) {
            out += '%' + to_hex(as_bytes(target.substr(0, 1)));
        } else {
            out += first;
        }
        target.remove_prefix(escaped > 0 ? escaped : 1);
    }
    return out;
}

} // namespace

result<editor_request> editor_request_of(std::string_view target) {
    auto asked = taken_apart({"GET", as_strict_url(target), {}});
    if (!asked) return fail(asked.error());
    const std::vector<std::string>& path = asked->path;
    editor_request out{
        {}, std::string(asked->parameter("area")), std::string(asked->parameter("token"))};
    if (!path.empty() && path[0] == "hocuspocus" &&
        (path.size() == 1 || (path.size() == 2 && path[1].empty())))
        return out;
    if (path.size() < 2 || path[0] != "yjs")
        return fail(errc::invalid_argument, "editors connect here by WebSocket: y-websocket to "
                                            "/yjs, and Hocuspocus to /hocuspocus");
    out.key = path[1];
    for (std::size_t i = 2; i < path.size(); ++i) *out.key += "/" + path[i];
    return out;
}

} // namespace weft
