#include "transport/tls.hpp"

#include "transport/stream_upgrade.hpp"
#include "transport/stream_url.hpp"
#include "transport/tls_stream.hpp"
#include "transport/web_socket.hpp"

#include <utility>

namespace weft {
namespace {

namespace net = boost::asio;
using upgraded = result<std::unique_ptr<byte_stream>>;

net::awaitable<upgraded> begin_tls(std::unique_ptr<byte_stream> raw, std::string dialed,
                                   std::shared_ptr<tls_keys> keys) {
    auto made = std::make_unique<tls_stream>(std::move(raw), keys->for_links(), !dialed.empty());
    if (auto to = parse_host_and_port(dialed); to) made->name_host(to->host);
    if (!dialed.empty()) made->resume(keys->ticket_for(dialed));
    auto greeted = co_await made->greet(true);
    if (!greeted) co_return fail(greeted.error());
    co_return std::unique_ptr<byte_stream>(std::move(made));
}

net::awaitable<upgraded> begin_wss(std::unique_ptr<byte_stream> raw, std::string dialed,
                                   std::shared_ptr<tls_keys> keys) {
    auto secured = co_await begin_tls(std::move(raw), dialed, std::move(keys));
    if (!secured) co_return fail(secured.error());
    co_return co_await begin_web_socket(std::move(*secured), std::move(dialed));
}

net::awaitable<upgraded> begin_tls_in_ws(std::unique_ptr<byte_stream> raw, std::string dialed,
                                         std::shared_ptr<tls_keys> keys) {
    auto outer = co_await begin_web_socket(std::move(raw), dialed);
    if (!outer) co_return fail(outer.error());
    co_return co_await begin_tls(std::move(*outer), std::move(dialed), std::move(keys));
}

net::awaitable<upgraded> begin_tls_in_wss(std::unique_ptr<byte_stream> raw, std::string dialed,
                                          std::shared_ptr<tls_keys> keys,
                                          tls_keys::context authorities) {
    auto https = std::make_unique<tls_stream>(std::move(raw), std::move(authorities), true);
    https->expect(parse_host_and_port(dialed)->host, "");
    https->allow_tls_1_2();
    auto greeted = co_await https->greet(false);
    if (!greeted) {
        co_return fail(errc::unreachable, "the web proxy: " + greeted.error().detail +
                                              ". Its certificate must be for that host, by an "
                                              "authority of the system or of SSL_CERT_FILE");
    }
    co_return co_await begin_tls_in_ws(std::move(https), std::move(dialed), std::move(keys));
}

// Stands in for the schemes with TLS on a member without keys, and refuses every URL.
class refusing_transport final : public transport {
public:
    explicit refusing_transport(loop& event_loop) : loop_(event_loop) {}

    result<void> check(std::string_view url) const override { return fail(why(url)); }
    result<std::unique_ptr<listener>>
    listen(std::string_view url, std::function<void(std::unique_ptr<link>)> /*on_link*/) override {
        return fail(why(url));
    }
    void dial(std::string_view url, std::uint32_t /*timeout_ms*/,
              std::function<void(result<std::unique_ptr<link>>)> done) override {
        loop_.post(
            [alive = std::weak_ptr<void>(alive_), done = std::move(done), refusal = why(url)] {
                if (!alive.expired()) done(fail(refusal));
            });
    }

private:
    [[nodiscard]] static error why(std::string_view url) {
        return {errc::invalid_argument,
                std::string(url) +
                    ": this member has no secret and no certificate. 'weft secret new "
                    "FILE' makes a secret; give it to every member with --secret FILE"};
    }

    loop& loop_;
    std::shared_ptr<void> alive_ = std::make_shared<char>();
};

template <class Begin>
std::unique_ptr<transport> with_keys(asio_loop& event_loop, std::shared_ptr<arrivals> arriving,
                                     std::shared_ptr<tls_keys> keys, event_sink* events,
                                     std::string scheme, Begin begin) {
    if (!keys) return std::make_unique<refusing_transport>(event_loop);
    auto upgrade = [keys = std::move(keys), begin](std::unique_ptr<byte_stream> raw,
                                                   std::string dialed) {
        return begin(std::move(raw), std::move(dialed), keys);
    };
    return make_upgraded_transport(event_loop, std::move(arriving), events, std::move(scheme),
                                   upgrade);
}

} // namespace

std::unique_ptr<transport> make_tls_transport(asio_loop& event_loop,
                                              std::shared_ptr<arrivals> arriving,
                                              std::shared_ptr<tls_keys> keys, event_sink* events) {
    return with_keys(event_loop, std::move(arriving), std::move(keys), events, "tls", begin_tls);
}

std::unique_ptr<transport> make_wss_transport(asio_loop& event_loop,
                                              std::shared_ptr<arrivals> arriving,
                                              std::shared_ptr<tls_keys> keys, event_sink* events) {
    return with_keys(event_loop, std::move(arriving), std::move(keys), events, "wss", begin_wss);
}

std::unique_ptr<transport> make_tls_ws_transport(asio_loop& event_loop,
                                                 std::shared_ptr<arrivals> arriving,
                                                 std::shared_ptr<tls_keys> keys,
                                                 event_sink* events) {
    return with_keys(event_loop, std::move(arriving), std::move(keys), events, "tls+ws",
                     begin_tls_in_ws);
}

std::unique_ptr<transport> make_tls_wss_transport(asio_loop& event_loop,
                                                  std::shared_ptr<arrivals> arriving,
                                                  std::shared_ptr<tls_keys> keys,
                                                  event_sink* events) {
    // The system's authorities take long to read, so that waits for the first dial.
    auto begin = [authorities = std::make_shared<tls_keys::context>()](auto raw, std::string dialed,
                                                                       auto own) {
        if (!*authorities) *authorities = client_context("").value();
        return begin_tls_in_wss(std::move(raw), std::move(dialed), std::move(own), *authorities);
    };
    return with_keys(event_loop, std::move(arriving), std::move(keys), events, "tls+wss", begin);
}

std::unique_ptr<transport>
make_ws_transport(asio_loop& event_loop, std::shared_ptr<arrivals> arriving, event_sink* events) {
    return make_upgraded_transport(event_loop, std::move(arriving), events, "ws", begin_web_socket);
}

} // namespace weft
