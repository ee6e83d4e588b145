#pragma once
#include "base/bytes.hpp"
#include "base/result.hpp"
#include "transport/maker.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

// Transports over byte streams of your own: docs/transports.md. weft does framing, checksums, backpressure
// and threads. It neither encrypts such a stream, nor checks who is at its other end.
namespace weft {

// A byte stream in both directions: a stream socket, a serial port, or two pipes. It owns its descriptors.
// weft makes them non-blocking, and puts a terminal into raw mode.
class own_stream {
public:
    // Takes one descriptor for both directions. With -1, errno says why there is no stream.
    explicit own_stream(int descriptor);
    // Takes one descriptor for each direction.
    own_stream(int to_read, int to_write);
    own_stream(own_stream&& other) noexcept;
    own_stream& operator=(own_stream&& other) noexcept;
    ~own_stream();

    // Is released on the loop when the stream has ended, such as the threads that serve it.
    std::shared_ptr<void> keeps;
    // If set, is asked on the loop why the other end has closed the stream. After the code `unauthenticated`,
    // the pauses between dials grow to minutes.
    std::function<std::optional<error>()> why_ended;

private:
    friend class descriptor_stream;
    int read_ = -1;
    int write_ = -1; // -1 if `read_` is both
    int failure_ = 0;
};

// For a line that has no descriptor: your threads move its bytes. Copies share one pipe. One thread may feed
// while another takes.
class byte_pipe {
public:
    byte_pipe();
    // weft's end. Call it once.
    [[nodiscard]] own_stream stream();

    // Gives weft bytes that arrived. Waits while weft is behind. False once the link has ended.
    bool feed(byte_view arrived) const;
    // Waits for bytes to send, and gives how many. 0 once the link has ended; then close your line.
    [[nodiscard]] std::size_t take(std::span<std::byte> into) const;
    // Says that the line has ended. weft reads what was fed, and ends the link.
    void close() const;

private:
    struct ends;
    std::shared_ptr<ends> ends_;
};

// Gives weft a stream that a peer has opened. From any thread, also after the replica has closed.
using stream_handler = std::function<void(own_stream)>;

// How your streams begin. `address` is the URL without its scheme.
struct stream_functions {
    // Opens a stream. It runs on a thread of its own, and may block; closing the replica waits for it. weft
    // calls it again after a failure, and when the stream has ended.
    std::function<result<own_stream>(const std::string& address)> open;
    // Begins to accept streams, without blocking. weft keeps the result while it listens. Leave it out
    // for a line with just two ends, such as a cable: then the side that listens calls `open`, too, and the
    // addresses are private, as in transport::is_private.
    std::function<result<std::shared_ptr<void>>(const std::string& address, stream_handler accept)>
        listen = {};
};

// A transport over your streams:
//
//   options.transports["serial"] = weft::over_streams({[](const std::string& device) {
//       return weft::own_stream(::open(device.c_str(), O_RDWR | O_NOCTTY));
//   }});
[[nodiscard]] transport_maker over_streams(stream_functions how);

// The transport of "exec:ssh gw weft stdio --dir /data". It runs a program, and links over its standard input
// and output. Spaces separate the words, and quotes group them; no shell sees them. It is private.
[[nodiscard]] transport_maker over_programs();

} // namespace weft
