#pragma once
#include "server/http/api.hpp"

#include <functional>
#include <string>

// The routes about presence and messages. `area` is the area that the request names.
namespace weft {

// /v1/presence and /v1/presence/NAME, with every method.
[[nodiscard]] http_response answer_presence(replica& area, const http_request& request,
                                            presence_expiries& expiries);
// POST /v1/messages.
[[nodiscard]] http_response answer_publish(replica& area, const http_request& request);

// These two pass a JSON line to `on_line` for each event, until the returned subscription ends.
using line_callback = std::function<void(std::string line)>;
// GET /v1/watch?presence=true.
[[nodiscard]] result<scoped_subscription> watch_presence(replica& area, const http_request& request,
                                                         line_callback on_line);
// GET /v1/messages.
[[nodiscard]] result<scoped_subscription> watch_messages(replica& area, const http_request& request,
                                                         line_callback on_line);

[[nodiscard]] boost::json::object json_of(const presence_status& status);

} // namespace weft
