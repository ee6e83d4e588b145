#pragma once
#include "base/limits.hpp"
#include "base/system/socket_users.hpp"
#include "server/http/origin.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

namespace weft {

// How many clients of one entrance may watch. The other connections are kept for short requests.
inline constexpr std::size_t watching_max =
    limits::http_connections_max - limits::http_short_connections;

// One place where clients connect. Each entrance counts its own connections, so that clients over TCP cannot
// keep the owner out.
struct entrance {
    const char* option; // the option that opened it; empty for the control socket
    std::atomic<std::size_t> connections = 0;
    std::atomic<std::size_t> watching = 0; // those whose answers have no end
    bool open = false;    // other machines reach it: each request needs an access token
    bool missing = false; // this machine did not have its address at the start
    std::unique_ptr<socket_users> users = nullptr; // on loopback, unless all users are trusted

    std::chrono::milliseconds idle{limits::http_idle_ms_max}; // between two requests

    // Why a client that was just accepted needs an access token; empty if it needs none. The text fits into
    // the reason with which a WebSocket is closed.
    [[nodiscard]] std::string why_token_is_needed(int connected) const;

    // Whether connections take the places that are kept for short requests. Idle ones are closed sooner then.
    [[nodiscard]] bool crowded() const { return connections > watching_max; }
    [[nodiscard]] bool over_tcp() const { return *option != '\0'; }
    [[nodiscard]] asked_by senders() const {
        return !over_tcp() ? asked_by::owner : open ? asked_by::everybody : asked_by::this_machine;
    }
    [[nodiscard]] bool only_probes() const { return option == std::string_view("--probe"); }
};

// Parses HOST:PORT, the value of that entrance's option.
[[nodiscard]] result<boost::asio::ip::tcp::endpoint> endpoint_of(const entrance& at,
                                                                 std::string_view text);
// Listens at `where`, and notes in `at` who can reach it. An address that other machines reach is refused
// unless `may_be_open`. On loopback, other users need an access token unless `trusts_local_users`.
[[nodiscard]] result<std::unique_ptr<boost::asio::ip::tcp::acceptor>>
listen_at(boost::asio::io_context& context, entrance& at, const std::string& where,
          bool may_be_open, bool trusts_local_users);

} // namespace weft
