#pragma once
#include "transport/arrivals.hpp"
#include "transport/asio_loop.hpp"
#include "transport/link.hpp"
#include "transport/maker.hpp"
#include "transport/tls_keys.hpp"

#include <array>

namespace weft {

// Links over TLS 1.3, on which both sides prove that they belong to the cluster. The loop outlives what is
// made here. Without keys every URL is refused, and the error says how to get some.
//
//   tls://host:port         as tcp://
//   wss://host:port/path    a WebSocket inside TLS, where only HTTP is let through; port 443 may be left out
//   ws://host:port/path     a WebSocket that is not encrypted: for a network of one's own; port 80
[[nodiscard]] std::unique_ptr<transport> make_tls_transport(asio_loop& event_loop,
                                                            std::shared_ptr<arrivals> arriving,
                                                            std::shared_ptr<tls_keys> keys,
                                                            event_sink* events = nullptr);
// The same for wss://.
[[nodiscard]] std::unique_ptr<transport> make_wss_transport(asio_loop& event_loop,
                                                            std::shared_ptr<arrivals> arriving,
                                                            std::shared_ptr<tls_keys> keys,
                                                            event_sink* events = nullptr);
// The same for tls+ws://, which is TLS inside a WebSocket. A web proxy on the way cannot read it.
[[nodiscard]] std::unique_ptr<transport> make_tls_ws_transport(asio_loop& event_loop,
                                                               std::shared_ptr<arrivals> arriving,
                                                               std::shared_ptr<tls_keys> keys,
                                                               event_sink* events = nullptr);
// The same for tls+wss://, which dials a tls+ws:// listener through a web proxy that ends HTTPS.
[[nodiscard]] std::unique_ptr<transport> make_tls_wss_transport(asio_loop& event_loop,
                                                                std::shared_ptr<arrivals> arriving,
                                                                std::shared_ptr<tls_keys> keys,
                                                                event_sink* events = nullptr);
// The schemes above. They are those of links between a member and a device.
inline constexpr std::array tls_schemes = {"tls", "wss", "tls+ws", "tls+wss"};
// One of them for a member's listeners for devices. The member shows the key of `keys`, and asks for none.
[[nodiscard]] std::unique_ptr<transport> make_transport_for_devices(const transport_context& with,
                                                                    std::string scheme,
                                                                    std::shared_ptr<tls_keys> keys);
// One of them for a device. It links only with a member that has the key of `pin`.
[[nodiscard]] std::unique_ptr<transport>
make_transport_of_device(const transport_context& with, std::string scheme, std::string pin);
// A transport for ws://, which needs no keys.
[[nodiscard]] std::unique_ptr<transport> make_ws_transport(asio_loop& event_loop,
                                                           std::shared_ptr<arrivals> arriving,
                                                           event_sink* events = nullptr);

} // namespace weft
