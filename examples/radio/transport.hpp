#pragma once
#include "examples/radio/modem.hpp"

#include <array>
#include <weft/weft.hpp>

// Joins a connection of the radio with weft. `pump` moves what it can, in the radio's event loop.
inline weft::own_stream stream_of(radio::modem& modem,
                                  const std::shared_ptr<radio::channel>& line) {
    auto pump = [line](const weft::stream_port& port) {
        std::array<std::byte, radio::packet_bytes> packet{};
        for (std::size_t size = 0; line->can_send() && (size = port.take(packet)) > 0;)
            line->send({packet.data(), size});
        line->consume(port.feed(line->received()));
        if (!port.has_ended() && !line->has_ended()) return;
        port.close();
        line->close();
    };
    weft::stream_port port([&modem, pump](const auto& ready) { modem.post([=] { pump(ready); }); });
    line->on_event = [pump, port] { pump(port); };
    return port.stream();
}

inline weft::transport_maker over_radio(radio::modem& modem) {
    auto dial = [&modem](const std::string& station, const weft::stream_reply& done) {
        auto on_line = [&modem, done](const std::shared_ptr<radio::channel>& line) {
            if (!line) return done(weft::fail(weft::errc::unreachable, "nobody answers"));
            done(stream_of(modem, line));
        };
        modem.post([&modem, station, on_line] { modem.connect(station, on_line); });
    };
    auto listen = [&modem](const std::string& station, const weft::stream_handler& accept) {
        auto on_call = [&modem, accept](const auto& line) { accept(stream_of(modem, line)); };
        modem.post([&modem, station, on_call] { modem.listen(station, on_call); });
        return std::shared_ptr<void>(); // or an object whose destructor stops listening
    };
    return weft::over_streams({.listen = listen}, {.open_async = dial, .silence_ms = 20'000});
}
