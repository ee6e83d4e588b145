#pragma once
#include "transport/stream_upgrade.hpp"

namespace weft {

// Upgrades a connection to a WebSocket, by an HTTP request. A browser lets every page send such a request,
// also to loopback, and names the page in the header Origin. Members send no Origin, so a request that has
// one is refused.
[[nodiscard]] boost::asio::awaitable<result<std::unique_ptr<byte_stream>>>
begin_web_socket(std::unique_ptr<byte_stream> below, std::string dialed);

} // namespace weft
