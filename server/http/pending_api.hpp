#pragma once
#include "server/http/api.hpp"

// The routes about work that is not uploaded, and about the progress of a peer.
namespace weft {

[[nodiscard]] boost::json::object json_of(const pending_status& status);
// GET /v1/pending, and /v1/pending/keys. The second one may take long.
void answer_pending(const replica& area, const http_request& request,
                    const api::reply_function& reply);
// "has_all" or "gave_all".
[[nodiscard]] result<peer_wait> parse_peer_wait(std::string_view until);
// GET /v1/link/PEER.
void answer_peer_wait(replica& area, const http_request& request, const api::reply_function& reply);

} // namespace weft
