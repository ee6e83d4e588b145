#pragma once
#include "server/http/api.hpp"
#include "server/http/presence_api.hpp"

// The routes that find objects: SQL, its tables, and indexes. docs/http.md describes them.
namespace weft {

// The pattern, if the request asks in SQL about several areas; else empty.
[[nodiscard]] std::string_view area_pattern_of(const http_request& request);

// POST /v1/sql and GET /v1/tables. Both may take seconds.
[[nodiscard]] http_response answer_sql(const replica& area, const http_request& request,
                                       const std::stop_token& stop,
                                       std::shared_ptr<sql_limiter> turns);
[[nodiscard]] http_response answer_tables(const replica& area, const http_request& request);
// GET /v1/yjs/KEY
[[nodiscard]] http_response answer_yjs(const replica& area, const http_request& request);

// GET /v1/watch with `sql`. Both functions are called in the watch's own thread. Returns a function that ends
// the watch.
[[nodiscard]] result<std::function<void()>> watch_sql(replica& area, const http_request& request,
                                                      std::shared_ptr<sql_limiter> turns,
                                                      line_callback on_line,
                                                      std::function<void(error why)> on_end);

// POST and DELETE /v1/indexes.
[[nodiscard]] result<commit> change_index(replica& area, const http_request& request);
[[nodiscard]] boost::json::array json_of(const std::vector<index_status>& all);

} // namespace weft
