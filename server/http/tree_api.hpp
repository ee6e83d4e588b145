#pragma once
#include "server/http/api.hpp"
#include "server/http/presence_api.hpp"

// The routes that read trees of records. docs/http.md describes them.
namespace weft {

// GET /v1/tree. The first one for a prefix reads all its nodes.
[[nodiscard]] http_response answer_tree(const replica& area, const http_request& request);
// GET /v1/watch with `tree`.
[[nodiscard]] result<api::watching> watch_tree(replica& area, const http_request& request,
                                               const line_callback& on_line);

} // namespace weft
