#pragma once
#include "server/http/api.hpp"

#include <boost/json/object.hpp>

#include <functional>

// The routes about forks: docs/http.md. Both reply once, perhaps later and from another thread.
namespace weft {

// The change's effect on each key has the same form as in a watch.
[[nodiscard]] boost::json::object json_of_void(const void_change& change);

// POST /v1/reset.
void answer_reset(replica& area, const http_request& request,
                  const std::function<void(http_response)>& reply);
// GET, POST and DELETE /v1/void.
void answer_void(replica& area, const http_request& request,
                 const std::function<void(http_response)>& reply);

} // namespace weft
