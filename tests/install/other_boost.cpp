// An application with a version of Boost of its own: it uses Asio beside replicas that listen, dial and sync.
// usage: other_boost DIRECTORY
// clang-format off
#include <utility> // Asio of 1.74 uses it without naming it
// clang-format on
#include <boost/asio.hpp>
#include <boost/version.hpp>

#include <array>
#include <chrono>
#include <cstdio>
#include <string>
#include <thread>
#include <weft/asio.hpp>
#include <weft/weft.hpp>

namespace net = boost::asio;

// What a timer starts: a connected pair of TCP sockets brings one line from one to the other.
static std::string line_through_sockets() {
    net::io_context context;
    net::ip::tcp::acceptor acceptor(context, {net::ip::address_v4::loopback(), 0});
    net::ip::tcp::socket near(context);
    net::ip::tcp::socket far(context);
    net::steady_timer timer(context, std::chrono::milliseconds(5));
    std::array<char, 5> got{};
    timer.async_wait([&](boost::system::error_code) {
        acceptor.async_accept(far, [&](boost::system::error_code) {
            net::async_read(far, net::buffer(got), [](boost::system::error_code, std::size_t) {});
        });
        near.async_connect(acceptor.local_endpoint(), [&](boost::system::error_code) {
            net::async_write(near, net::buffer("hello", 5),
                             [](boost::system::error_code, std::size_t) {});
        });
    });
    context.run();
    return {got.begin(), got.end()};
}

int main(int, char** arguments) {
    const std::string directory = arguments[1];
    if (line_through_sockets() != "hello") return 1;

    auto berlin = weft::open_replica(directory + "/berlin",
                                     {.name = "berlin", .listen = {"tcp://127.0.0.1:0"}});
    if (!berlin) return 2;
    auto oslo =
        weft::open_replica(directory + "/oslo", {.name = "oslo", .peers = (*berlin)->listening()});
    if (!oslo) return 3;

    auto change = (*oslo)->transact([](weft::transaction& t) { t.counter("visits").increment(3); });
    if (!change) return 4;
    net::io_context loop;
    bool is_stored = false;
    auto store = [&]() -> net::awaitable<void> {
        const auto wait = weft::acknowledged(*change, weft::ack_level::majority());
        is_stored = (co_await wait.async(net::use_awaitable)).has_value();
    };
    net::co_spawn(loop, store, net::detached);
    loop.run();
    if (!is_stored) return 4;
    if (line_through_sockets() != "hello") return 5;
    std::printf("Boost %d: %lld\n", BOOST_VERSION,
                static_cast<long long>(*(*berlin)->counter("visits").read()));
}
