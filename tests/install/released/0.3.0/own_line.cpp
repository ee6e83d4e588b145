// Two replicas sync over a line of the application's own. The line here is a radio that carries packets of 20
// bytes; a pair of sockets stands in for it.
#include <array>
#include <cstdio>
#include <filesystem>
#include <poll.h>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>
#include <weft/weft.hpp>

namespace {

using packet = std::array<std::byte, 20>;

// What the maker of a radio might give you.
struct radio {
    int air;

    void send(weft::byte_view data) const {
        pollfd ready{air, POLLOUT, 0};
        if (::poll(&ready, 1, 2'000) > 0) ::send(air, data.data(), data.size(), MSG_NOSIGNAL);
    }
    // Waits a moment for a packet.
    weft::byte_view receive(packet& into) const {
        pollfd ready{air, POLLIN, 0};
        ssize_t size = ::poll(&ready, 1, 50) > 0 ? ::recv(air, into.data(), into.size(), 0) : 0;
        return {into.data(), size > 0 ? static_cast<std::size_t>(size) : 0};
    }
};

// The whole transport. For a line with a file descriptor it would be `return weft::own_stream(descriptor)`.
weft::transport_maker over_radio(radio device) {
    return weft::over_streams({[device](const std::string& /*channel*/) {
        weft::byte_pipe pipe;
        auto threads = std::make_shared<std::array<std::jthread, 2>>();
        threads->front() = std::jthread([=](const std::stop_token& stop) {
            packet out;
            while (std::size_t size = pipe.take(out)) {
                if (!stop.stop_requested()) device.send({out.data(), size});
            }
            pipe.close();
        });
        threads->back() = std::jthread([=](const std::stop_token& stop) {
            packet in;
            while (!stop.stop_requested() && pipe.feed(device.receive(in))) continue;
        });
        weft::own_stream stream = pipe.stream();
        stream.keeps = threads;
        return stream;
    }});
}

weft::result<void> run(const std::filesystem::path& place, radio ashore, radio afloat) {
    auto shore = weft::open_replica(
        place / "shore",
        {.name = "shore", .listen = {"radio:16"}, .transports = {{"radio", over_radio(ashore)}}});
    if (!shore) return weft::fail(shore.error());
    auto buoy = weft::open_replica(
        place / "buoy",
        {.name = "buoy", .peers = {"radio:16"}, .transports = {{"radio", over_radio(afloat)}}});
    if (!buoy) return weft::fail(buoy.error());

    auto wrote =
        (*buoy)->transact([](weft::transaction& t) { return t.counter("waves").increment(7); });
    if (!wrote) return weft::fail(wrote.error());
    if (auto there = wrote->wait(weft::ack_level::replicated(2)); !there) return there;
    std::printf("the shore counts %lld waves\n",
                static_cast<long long>((*shore)->counter("waves").read().value_or(0)));
    return {};
}

} // namespace

int main() {
    std::array<int, 2> air{};
    if (::socketpair(AF_UNIX, SOCK_SEQPACKET, 0, air.data()) != 0) return 1;
    auto place = std::filesystem::temp_directory_path() / ("weft-line-" + std::to_string(getpid()));
    auto done = run(place, {air[0]}, {air[1]});
    if (!done) std::fprintf(stderr, "%s\n", weft::to_string(done.error()).c_str());
    std::filesystem::remove_all(place);
    return done ? 0 : 1;
}
