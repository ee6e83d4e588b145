#pragma once
#include "base/result.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

// The URLs of transports over sockets.
namespace weft {

struct host_and_port {
    std::string host; // without brackets
    std::uint16_t port = 0;
    std::string path = "/"; // of ws: and wss:
};

// scheme://host:port, with brackets around an IPv6 address. ws: and wss: may leave out the port, 80 and 443,
// and have a path.
[[nodiscard]] std::string url_of(std::string_view scheme, const std::string& host,
                                 std::uint16_t port);
[[nodiscard]] result<host_and_port> parse_host_and_port(std::string_view url);

// What a client of HTTP says in the header Host. The port is left out where it is `usual_port`, that of the
// scheme. `host` has no brackets.
[[nodiscard]] std::string host_header(std::string_view host, std::uint16_t port,
                                      std::uint16_t usual_port);
// What a client of TLS says as the server's name (RFC 6066, 3): without a dot at the end. Empty for an
// address, which is no name.
[[nodiscard]] std::string tls_server_name(std::string_view host);

inline constexpr std::size_t unix_path_bytes_max = 107; // of sockaddr_un
// Gives the path of unix:path.
[[nodiscard]] result<std::string> parse_unix(std::string_view url);

} // namespace weft
