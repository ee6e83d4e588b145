#pragma once
#include "base/env.hpp"
#include "transport/arrivals.hpp"
#include "transport/asio_loop.hpp"
#include "transport/byte_stream.hpp"
#include "transport/link.hpp"

#include <functional>
#include <memory>
#include <string>

namespace weft {

// What both sides do with a fresh connection before frames go over it: they agree on TLS, on a WebSocket, or
// on a WebSocket inside TLS. `dialed` is the URL; it is empty on the side that accepted. The error says why
// this side or the other one refused.
using stream_upgrade = std::function<boost::asio::awaitable<result<std::unique_ptr<byte_stream>>>(
    std::unique_ptr<byte_stream> raw, std::string dialed)>;

// Asks the HTTP proxy at the other end for a tunnel to `dialed`, and goes on with `inside`, if that is set.
[[nodiscard]] boost::asio::awaitable<result<std::unique_ptr<byte_stream>>>
begin_tunnel(std::unique_ptr<byte_stream> raw, std::string dialed, std::string credentials,
             stream_upgrade inside);

// TLS between members over an own stream, whose URL names no host.
[[nodiscard]] stream_upgrade tls_of_own_streams(std::shared_ptr<tls_keys> keys);
// Stands in for a scheme with TLS on a member without keys, and refuses every URL.
[[nodiscard]] std::unique_ptr<transport> make_keyless_transport(loop& event_loop, bool is_private);

// Links over TCP with such a beginning, for the URLs scheme://host:port.
[[nodiscard]] std::unique_ptr<transport>
make_upgraded_transport(asio_loop& event_loop, std::shared_ptr<arrivals> arriving,
                        event_sink* events, std::string scheme, stream_upgrade upgrade);

} // namespace weft
