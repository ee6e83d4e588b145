#include "server/http/entrance.hpp"

#include "transport/name_lookup.hpp"
#include "transport/own_listener.hpp"
#include "transport/sockets.hpp"

#include <algorithm>
#include <charconv>
#include <string>

namespace weft {
namespace net = boost::asio;
using boost::system::error_code;

std::string entrance::why_token_is_needed(int connected) const {
    if (open) return "this address needs an access token; 'weft token create NAME' makes one";
    const socket_user user = users ? users->of_peer(connected) : socket_user::own;
    if (user == socket_user::own) return {};
    return stranger_text(user) + " needs an access token ('weft token create NAME' makes one), or "
                                 "the node needs --trust-local-users";
}

result<net::ip::tcp::endpoint> endpoint_of(const entrance& at, std::string_view text) {
    auto wrong = [&](std::string_view why) {
        return fail(errc::invalid_argument,
                    std::string(at.option) + " " + std::string(text) + ": " + std::string(why) +
                        "; give ADDRESS:PORT, such as 127.0.0.1:7480 or [::1]:7480");
    };
    std::size_t colon = text.rfind(':');
    if (colon == std::string_view::npos) return wrong("no port");
    std::string host(text.substr(0, colon));
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    if (host == "localhost") host = "127.0.0.1";
    unsigned port = 0;
    std::string_view digits = text.substr(colon + 1);
    auto read = std::from_chars(digits.data(), digits.data() + digits.size(), port);
    if (read.ec != std::errc() || read.ptr != digits.data() + digits.size() || port > 65'535) {
        return wrong("not a port");
    }
    error_code failure;
    auto address = net::ip::make_address(host, failure);
    if (failure) { // a name of this machine will do
        constexpr std::uint32_t patience_ms = 5'000;
        auto found = look_up_within(patience_ms, host, static_cast<std::uint16_t>(port), true);
        if (found.at.empty())
            return wrong("not an IP address, nor a name that resolves: " + found.problem);
        auto own = std::find_if(found.at.begin(), found.at.end(),
                                [](const auto& one) { return is_here(one.address()); });
        if (own == found.at.end())
            return wrong("that name leads to " + found.at.front().address().to_string() +
                         ", which this machine does not have");
        return *own;
    }
    if (auto good = check_listen_address(address); !good) return wrong(good.error().detail);
    return net::ip::tcp::endpoint(address, static_cast<std::uint16_t>(port));
}

result<std::unique_ptr<net::ip::tcp::acceptor>> listen_at(net::io_context& context, entrance& at,
                                                          const std::string& where,
                                                          bool may_be_open,
                                                          bool trusts_local_users) {
    auto endpoint = endpoint_of(at, where);
    if (!endpoint) return fail(endpoint.error());
    at.open = !endpoint->address().is_loopback() && !at.only_probes();
    if (at.open && !may_be_open) {
        return fail(
            errc::invalid_argument,
            std::string(at.option) + " " + where +
                " can be reached from other machines, which needs TLS: give --secret FILE "
                "('weft secret new FILE' makes one) or --tls-cert and --tls-key; or, behind "
                "a proxy that does it, --insecure-listen. An application sets "
                "replica_options::tls or serve_options::insecure_listen");
    }
    auto owned = std::make_unique<net::ip::tcp::acceptor>(context);
    auto& made = *owned;
    error_code failure = open_socket(made, endpoint->protocol());
    if (!failure && !allow_rebinding(descriptor_of(made))) failure = last_socket_failure();
    // Connections inherit this. Without it, each piece of a streamed answer waits for the client's ACK.
    if (!failure) made.set_option(net::ip::tcp::no_delay(true), failure);
    if (!failure) made.bind(*endpoint, failure);
    if (failure == boost::system::errc::address_not_available &&
        allow_missing_address(descriptor_of(made), endpoint->protocol().family())) {
        made.bind(*endpoint, failure);
        at.missing = !failure;
    }
    if (!failure) made.listen(net::socket_base::max_listen_connections, failure);
    const std::string named = std::string(at.option) + " " + where;
    if (failure) {
        return fail(errc::io_failed, named + ": " + failure.message() +
                                         remedy_of_unheard(failure.value(), endpoint->port()));
    }
    if (at.open || at.only_probes() || trusts_local_users) return owned;
    auto users = users_of_clients(descriptor_of(made), named);
    if (!users) return fail(users.error());
    at.users = std::move(*users);
    return owned;
}

} // namespace weft
