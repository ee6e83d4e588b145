#include "transport/tls.hpp"

#include "base/check.hpp"
#include "transport/stream_upgrade.hpp"
#include "transport/stream_url.hpp"
#include "transport/tls_stream.hpp"
#include "transport/web_socket.hpp"

#include <utility>

namespace weft {
namespace {

namespace net = boost::asio;
using upgraded = result<std::unique_ptr<byte_stream>>;

// How one side of a link shows who it is, and whom it takes.
struct tls_side {
    std::shared_ptr<tls_keys> keys; // of a member
    bool serves_devices = false;    // then the other side shows no key
    std::string pin = {};           // of a device, which has no keys: what the member's key must be
    tls_keys::context of_device = {};
    bool names_host = true;
};

std::unique_ptr<tls_stream> stream_of(const tls_side& side, std::unique_ptr<byte_stream> raw,
                                      const std::string& dialed) {
    tls_keys::context how = side.of_device        ? side.of_device
                            : side.serves_devices ? side.keys->for_clients()
                                                  : side.keys->for_links();
    auto made = std::make_unique<tls_stream>(std::move(raw), std::move(how), !dialed.empty());
    auto to = parse_host_and_port(dialed);
    if (side.of_device) {
        made->expect(to ? to->host : "", side.pin,
                     "it has another key than the invitation names, so it got no token. Either it "
                     "is no listener "
                     "for devices of this cluster, or its --device-key has changed and the device "
                     "needs a new "
                     "invitation");
        return made;
    }
    if (to && side.names_host) made->name_host(to->host);
    if (!dialed.empty()) made->resume(side.keys->ticket_for(dialed));
    return made;
}

net::awaitable<upgraded> begin_tls(std::unique_ptr<byte_stream> raw, std::string dialed,
                                   tls_side side) {
    auto made = stream_of(side, std::move(raw), dialed);
    auto greeted = co_await made->greet(!side.of_device);
    if (!greeted) co_return fail(greeted.error());
    co_return std::unique_ptr<byte_stream>(std::move(made));
}

net::awaitable<upgraded> begin_wss(std::unique_ptr<byte_stream> raw, std::string dialed,
                                   tls_side side) {
    auto secured = co_await begin_tls(std::move(raw), dialed, std::move(side));
    if (!secured) co_return fail(secured.error());
    co_return co_await begin_web_socket(std::move(*secured), std::move(dialed));
}

net::awaitable<upgraded> begin_tls_in_ws(std::unique_ptr<byte_stream> raw, std::string dialed,
                                         tls_side side) {
    auto outer = co_await begin_web_socket(std::move(raw), dialed);
    if (!outer) co_return fail(outer.error());
    co_return co_await begin_tls(std::move(*outer), std::move(dialed), std::move(side));
}

net::awaitable<upgraded> begin_tls_in_wss(std::unique_ptr<byte_stream> raw, std::string dialed,
                                          tls_side side, tls_keys::context authorities) {
    auto https = std::make_unique<tls_stream>(std::move(raw), std::move(authorities), true);
    https->expect(parse_host_and_port(dialed)->host, "");
    https->allow_tls_1_2();
    auto greeted = co_await https->greet(false);
    if (!greeted) {
        co_return fail(errc::unreachable, "the web proxy: " + greeted.error().detail +
                                              ". Its certificate must be for that host, by an "
                                              "authority of the system or of SSL_CERT_FILE");
    }
    co_return co_await begin_tls_in_ws(std::move(https), std::move(dialed), std::move(side));
}

class refusing_transport final : public transport {
public:
    refusing_transport(loop& event_loop, bool is_private)
        : loop_(event_loop), is_private_(is_private) {}

    bool is_private() const override { return is_private_; }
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
    bool is_private_;
    std::shared_ptr<void> alive_ = std::make_shared<char>();
};

std::unique_ptr<transport> secured(const transport_context& with, std::string scheme,
                                   tls_side side) {
    if (!side.keys && !side.of_device) return make_keyless_transport(with.run, false);
    // The system's authorities take long to read, so that waits for the first dial.
    auto upgrade = [scheme, side = std::move(side),
                    authorities = std::make_shared<tls_keys::context>()](
                       std::unique_ptr<byte_stream> raw, std::string dialed) {
        if (scheme == "tls") return begin_tls(std::move(raw), std::move(dialed), side);
        if (scheme == "wss") return begin_wss(std::move(raw), std::move(dialed), side);
        if (scheme == "tls+ws") return begin_tls_in_ws(std::move(raw), std::move(dialed), side);
        if (!*authorities) *authorities = client_context("").value();
        return begin_tls_in_wss(std::move(raw), std::move(dialed), side, *authorities);
    };
    return make_upgraded_transport(with.run, with.arriving, with.events, std::move(scheme),
                                   upgrade);
}

} // namespace

stream_upgrade tls_of_own_streams(std::shared_ptr<tls_keys> keys) {
    return [side = tls_side{.keys = std::move(keys), .names_host = false}](
               std::unique_ptr<byte_stream> raw, std::string dialed) {
        return begin_tls(std::move(raw), std::move(dialed), side);
    };
}

std::unique_ptr<transport> make_keyless_transport(loop& event_loop, bool is_private) {
    return std::make_unique<refusing_transport>(event_loop, is_private);
}

std::unique_ptr<transport> make_tls_transport(asio_loop& event_loop,
                                              std::shared_ptr<arrivals> arriving,
                                              std::shared_ptr<tls_keys> keys, event_sink* events) {
    return secured({event_loop, std::move(arriving), events}, "tls", {std::move(keys)});
}

std::unique_ptr<transport> make_wss_transport(asio_loop& event_loop,
                                              std::shared_ptr<arrivals> arriving,
                                              std::shared_ptr<tls_keys> keys, event_sink* events) {
    return secured({event_loop, std::move(arriving), events}, "wss", {std::move(keys)});
}

std::unique_ptr<transport> make_tls_ws_transport(asio_loop& event_loop,
                                                 std::shared_ptr<arrivals> arriving,
                                                 std::shared_ptr<tls_keys> keys,
                                                 event_sink* events) {
    return secured({event_loop, std::move(arriving), events}, "tls+ws", {std::move(keys)});
}

std::unique_ptr<transport> make_tls_wss_transport(asio_loop& event_loop,
                                                  std::shared_ptr<arrivals> arriving,
                                                  std::shared_ptr<tls_keys> keys,
                                                  event_sink* events) {
    return secured({event_loop, std::move(arriving), events}, "tls+wss", {std::move(keys)});
}

std::unique_ptr<transport> make_transport_for_devices(const transport_context& with,
                                                      std::string scheme,
                                                      std::shared_ptr<tls_keys> keys) {
    return secured(with, std::move(scheme), {std::move(keys), true});
}

std::unique_ptr<transport> make_transport_of_device(const transport_context& with,
                                                    std::string scheme, std::string pin) {
    WEFT_CHECK(!pin.empty()); // without a pin, any server with a certificate would be trusted
    return secured(with, std::move(scheme), {nullptr, false, std::move(pin), pinned_context()});
}

std::unique_ptr<transport>
make_ws_transport(asio_loop& event_loop, std::shared_ptr<arrivals> arriving, event_sink* events) {
    return make_upgraded_transport(event_loop, std::move(arriving), events, "ws", begin_web_socket);
}

} // namespace weft
