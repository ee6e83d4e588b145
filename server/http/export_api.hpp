#pragma once
#include "server/http/api.hpp"

namespace weft {

// GET /v1/export: the lines of 'weft export', all of one moment. They are made as the client takes them.
[[nodiscard]] http_response answer_export(const replica& area, const http_request& request);

} // namespace weft
