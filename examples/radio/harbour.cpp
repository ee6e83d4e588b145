// A buoy joins a harbour by radio, and an office joins it by TCP. Both links have weft's TLS. The transport
// for the radio is in transport.hpp.
#include "examples/radio/transport.hpp"
#include "transport/tls_keys.hpp" // installed as <weft/transport/tls_keys.hpp>

#include <cstdio>
#include <exception>
#include <filesystem>
#include <fstream>
#include <random>
#include <thread>
#include <weft/weft.hpp>

namespace {

void run(const std::filesystem::path& place, radio::modem& modem) {
    const weft::tls_files keys{.secret = (place / "secret").string()};
    std::ofstream(keys.secret) << weft::new_tls_secret();
    std::filesystem::permissions(keys.secret, std::filesystem::perms::owner_read |
                                                  std::filesystem::perms::owner_write);
    auto open = [&](const std::string& name, weft::replica_options options) {
        options.name = name;
        options.tls = keys;
        return weft::open_replica((place / name).string(), options).value();
    };

    const auto harbour = open("harbour", {.listen = {"tls://127.0.0.1:0", "tls+radio:16"},
                                          .transports = {{"radio", over_radio(modem)}},
                                          .advertise_also = {"tls+radio:16"}});
    const auto office = open("office", {.join = {harbour->listening().front()}});
    const auto buoy =
        open("buoy", {.join = {"tls+radio:16"}, .transports = {{"radio", over_radio(modem)}}});

    buoy->wait_until_synced("").value();
    buoy->transact([](weft::transaction& t) { return t.counter("waves").increment(7); })
        .value()
        .wait(weft::ack_level::replicated(2))
        .value();
    office->wait_for_peer(harbour->listening().front(), weft::peer_wait::until_it_gave_all).value();
    std::printf("the office counts %lld waves\n",
                static_cast<long long>(office->counter("waves").read().value()));
}

} // namespace

int main() {
    const auto place = std::filesystem::temp_directory_path() /
                       ("weft-radio-" + std::to_string(std::random_device()()));
    std::filesystem::create_directory(place);
    radio::air air; // it and the modem outlive the replicas
    radio::modem modem(air);
    std::thread event_loop([&air] { air.run(); });
    int status = 0;
    try {
        run(place, modem);
    } catch (const std::exception& why) {
        std::fprintf(stderr, "%s\n", why.what());
        status = 1;
    }
    air.stop();
    event_loop.join();
    std::filesystem::remove_all(place);
    return status;
}
