#pragma once
#include "transport/byte_stream.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <string>

namespace weft {

// Limits the time in which a fresh connection agrees on its layers: a proxy's tunnel, TLS, a WebSocket. Each
// layer takes round trips of its own, so the limit is on the wait for each answer. A second, longer limit
// ends a peer that keeps sending and never finishes. Loop thread only.
class handshake_watch {
public:
    // `on_late` gets the reason, for people. It is not called once this object is destroyed.
    handshake_watch(std::unique_ptr<byte_stream> raw, std::chrono::milliseconds answer_max,
                    std::function<void(byte_stream&, const std::string&)> on_late);

    // The stream to build the layers on. Call it once.
    [[nodiscard]] std::unique_ptr<byte_stream> stream() { return std::move(stream_); }
    // Closes that stream, unless a layer has destroyed it.
    void close() const;

private:
    struct progress;
    class watched_stream;
    static void wait(const std::shared_ptr<progress>& of);

    std::shared_ptr<progress> progress_;
    std::unique_ptr<byte_stream> stream_;
};

} // namespace weft
