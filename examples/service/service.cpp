// A service that takes orders at its primary, and bills them in a job that runs in one place. All members run
// this program with the same arguments, but for the first five. `./dev demo service` puts it through
// disasters.
//
// usage: example_service NAME REGION DIR HOST PORT ARCHIVE WEFT MEMBER_URL...
//
// Members link at PORT, probes ask at PORT + 1, and clients at PORT + 2. A client sends the name of an order
// as a line, and gets "ok", "moved HOST:PORT" or "wait REASON".
#include <boost/asio.hpp>

#include <chrono>
#include <csignal>
#include <iostream>
#include <string>
#include <thread>
#include <vector>
#include <weft/server.hpp>
#include <weft/weft.hpp>

namespace net = boost::asio;
using namespace std::chrono_literals;

namespace {

std::string take_order(weft::replica& shop, const std::string& order) {
    const weft::primary_status primary = shop.primary();
    if (!primary.here) return primary.url.empty() ? "wait " + primary.why : "moved " + primary.url;
    auto done = shop.set<std::string>("orders").add(order);
    if (done) done = shop.confirm_primary(primary.token); // so every later primary has the order
    return done ? "ok" : "wait " + done.error().detail;
}

// A real job would give the token to its ledger, which refuses those of earlier primaries.
void bill(weft::replica& shop, std::uint64_t token, const std::stop_token& stop) {
    std::cout << "billing with token " << token << '\n';
    for (; !stop.stop_requested(); std::this_thread::sleep_for(100ms)) {
        const auto orders =
            static_cast<std::int64_t>(shop.set<std::string>("orders").size().value());
        auto billed = shop.lww_register<std::int64_t>("billed");
        if (billed.get().value() != orders) billed.set(orders).value();
    }
}

net::awaitable<void> answer(net::ip::tcp::socket client, weft::replica* shop) {
    std::string line;
    const std::size_t end = co_await net::async_read_until(client, net::dynamic_buffer(line, 1'024),
                                                           '\n', net::use_awaitable);
    line = take_order(*shop, line.substr(0, end - 1)) + '\n';
    co_await net::async_write(client, net::buffer(line), net::use_awaitable);
}

net::awaitable<void> accept(net::ip::tcp::acceptor door, weft::replica* shop) {
    for (;;)
        net::co_spawn(door.get_executor(),
                      answer(co_await door.async_accept(net::use_awaitable), shop), net::detached);
}

} // namespace

int main(int count, char** words) try {
    const std::vector<std::string> args(words, words + count);
    if (args.size() < 9) {
        std::cerr
            << "usage: example_service NAME REGION DIR HOST PORT ARCHIVE WEFT MEMBER_URL...\n";
        return 1;
    }
    const std::string& host = args[4];
    const int port = std::stoi(args[5]);
    auto address = [&](int offset) { return host + ':' + std::to_string(port + offset); };
    std::cout << std::unitbuf;
    net::thread_pool clients(1);
    net::io_context signals;
    net::signal_set stops(signals, SIGTERM, SIGINT);

    weft::replica_options options{.name = args[1],
                                  .region = args[2],
                                  .listen = {"tcp://" + address(0)},
                                  .join = {args.begin() + 8, args.end()}};
    options.archive = {.url = args[6], .interval_ms = 1'000};
    options.backups = {.every_ms = 86'400'000, .keep_days = 30};
    options.primary = {.stays_in_region = true};
    options.service_url = address(2);
    auto shop = weft::open_replica(args[3], options).value();

    weft::serve_options serving{.probe = address(1),
                                .dr = {.configured = true, .rto_s = 60, .rpo_s = 10}};
    serving.notifies = true;
    serving.weft_program = args[7];
    serving.actions["announce"] = [](const std::vector<std::string>& text, const std::stop_token&) {
        for (const std::string& word : text) std::cout << "announced " << word << '\n';
        return "the customers know";
    };
    auto admin = weft::serve(shop, serving).value();
    auto job = shop->while_primary([&](std::uint64_t token,
                                       const std::stop_token& stop) { bill(*shop, token, stop); },
                                   {.name = "billing", .fenced = true})
                   .value();

    net::co_spawn(
        clients,
        accept({clients, {net::ip::make_address(host), static_cast<std::uint16_t>(port + 2)}},
               &*shop),
        net::detached);
    std::cout << admin.summary() << '\n';
    stops.async_wait([](const boost::system::error_code&, int) {});
    signals.run();
    admin.stop(); // unready, hand over, finish
    clients.stop();
    clients.join();
} catch (const std::exception& why) {
    std::cerr << why.what() << '\n';
    return 1;
}
