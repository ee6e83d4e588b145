#pragma once
#include "base/result.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace weft {

// What a client's request for a WebSocket says.
struct editor_request {
    std::optional<std::string> key; // for y-websocket. Hocuspocus names a document in each message
    std::string area = {};
    std::string token = {};
    std::string needs_token = {}; // why; empty if it needs none
};

[[nodiscard]] result<editor_request> editor_request_of(std::string_view target);

} // namespace weft
