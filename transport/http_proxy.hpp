#pragma once
#include "transport/link.hpp"
#include "transport/stream_url.hpp"

#include <string>

namespace weft {

// An HTTP proxy that opens tunnels by CONNECT.
struct http_proxy {
    host_and_port at;
    std::string credentials; // in Base64; empty if there are none

    // From http://[USER:PASSWORD@]HOST:PORT. No error shows the password.
    [[nodiscard]] static result<http_proxy> parse(std::string_view url);
};

// Makes a transport over TCP dial through the proxy. Other transports stay as they are.
void dial_through(transport& how, const http_proxy& proxy);

} // namespace weft
