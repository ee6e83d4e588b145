#include "transport/http_proxy.hpp"

#include "base/base64.hpp"
#include "transport/stream_upgrade.hpp"

#include <boost/url/parse.hpp>

namespace weft {
namespace net = boost::asio;
namespace {

// A proxy should answer a wrong password with 407. tinyproxy answers 401.
error refusal_of_proxy(const std::string& status, bool has_credentials) {
    std::string what = "the proxy answers CONNECT with status " + status;
    if (status != "407" && status != "401")
        return {errc::unreachable, what + ": it must allow that host and port, and reach them"};
    if (!has_credentials)
        return {errc::unauthenticated,
                what + ": give it a user and a password, as http://USER:PASSWORD@HOST:PORT"};
    return {errc::unauthenticated,
            what + ": it refuses the user and password that were given. Correct them; weft "
                   "sends them by Basic authentication only"};
}

} // namespace

result<http_proxy> http_proxy::parse(std::string_view url) {
    auto parts = boost::urls::parse_uri(url);
    if (!parts || parts->scheme() != "http" || parts->host().empty() ||
        (parts->has_port() && parts->port_number() == 0)) {
        return fail(errc::invalid_argument,
                    "the proxy must be http://HOST:PORT or http://USER:PASSWORD@HOST:PORT, "
                    "with special characters written as %40");
    }
    http_proxy out{
        {parts->host_address(), parts->has_port() ? parts->port_number() : std::uint16_t{80}}, {}};
    if (parts->has_userinfo())
        out.credentials = encode_base64(as_bytes(parts->user() + ':' + parts->password()));
    return out;
}

net::awaitable<result<std::unique_ptr<byte_stream>>> begin_tunnel(std::unique_ptr<byte_stream> raw,
                                                                  std::string dialed,
                                                                  std::string credentials,
                                                                  stream_upgrade inside) {
    constexpr std::size_t answer_bytes_max = 16U << 10U;
    host_and_port to = *parse_host_and_port(dialed);
    if (std::ranges::any_of(to.host, [](unsigned char one) { return one <= ' '; }))
        co_return fail(errc::unreachable, "the host's name has white space");
    std::string target = host_header(to.host, to.port, 0);
    std::string text = "CONNECT " + target + " HTTP/1.1\r\nHost: " + target + "\r\n";
    if (!credentials.empty()) text += "Proxy-Authorization: Basic " + credentials + "\r\n";
    for (text += "\r\n"; !text.empty();) {
        byte_stream::buffers rest{net::buffer(text)};
        auto [failure, size] = co_await raw->write_some(rest);
        if (failure) co_return fail(errc::unreachable, "the proxy: " + failure.message());
        text.erase(0, size);
    }
    // Any number of interim answers (1xx) may come before the real one: RFC 9110, 15.2.
    std::string status = "1";
    for (std::size_t left = answer_bytes_max; status.starts_with('1');) {
        text.clear();
        // Byte by byte, because what follows the header is the peer's.
        while (!text.ends_with("\n\r\n") && !text.ends_with("\n\n")) {
            char next = 0;
            byte_stream::error_code failure;
            if (raw->read(net::buffer(&next, 1), failure) == 1) text += next;
            if (would_block(failure)) std::tie(failure) = co_await raw->readable();
            if (failure || text.size() > left)
                co_return fail(errc::unreachable,
                               "the proxy did not answer CONNECT as an HTTP proxy does");
        }
        left -= text.size();
        status = text.starts_with("HTTP/1.") && text.size() > 12 ? text.substr(9, 3) : "?";
    }
    if (!status.starts_with('2')) co_return fail(refusal_of_proxy(status, !credentials.empty()));
    if (!inside) co_return std::move(raw);
    co_return co_await inside(std::move(raw), std::move(dialed));
}

} // namespace weft
