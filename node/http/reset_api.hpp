#pragma once
#include "node/http/api.hpp"

#include <functional>

// The routes about forks: docs/http.md. Both reply once, perhaps later and from another thread.
namespace weft {

// POST /v1/reset.
void answer_reset(replica& area, const http_request& request,
                  const std::function<void(http_response)>& reply);
// GET, POST and DELETE /v1/void.
void answer_void(replica& area, const http_request& request,
                 const std::function<void(http_response)>& reply);

} // namespace weft
