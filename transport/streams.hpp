#pragma once
#include "base/bytes.hpp"
#include "base/result.hpp"
#include "base/tls_files.hpp"
#include "transport/maker.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

// Transports over byte streams of your own: docs/transports.md. weft does framing, checksums, backpressure
// and threads. With the scheme "tls+NAME" it also encrypts the stream, and checks who is at its other end.
namespace weft {

class port_end;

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
    friend class port_stream;
    friend class stream_port;
    std::shared_ptr<port_end> port_; // in place of descriptors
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

// For a line that your own event loop serves. It needs no thread and no descriptor, and `feed` and `take`
// never wait. Copies share one port, and any thread may use it.
class stream_port {
public:
    // weft calls `on_ready` when `take` has bytes, when `feed` has room again, and when the link has ended.
    // It runs on weft's loop, or where a stream is destroyed that weft has not used. So it must neither block
    // nor call the replica: let it wake your loop, or feed and take.
    explicit stream_port(std::function<void(const stream_port&)> on_ready);
    // weft's end. Call it once.
    [[nodiscard]] own_stream stream();

    // Gives weft bytes that arrived, and says how many it took. Offer the rest again after `on_ready`.
    [[nodiscard]] std::size_t feed(byte_view arrived) const;
    // Takes bytes to send, and says how many. After 0, wait for `on_ready`. If you stop earlier because your
    // line is full, go on when it has room.
    [[nodiscard]] std::size_t take(std::span<std::byte> into) const;
    // Whether the link has ended, and nothing is left to take. Then close your line, and this port.
    [[nodiscard]] bool has_ended() const;
    // Says that the line has ended. weft reads what was fed, and ends the link. `on_ready` is not called
    // afterwards, so this waits for a call that is running: do not hold a lock that `on_ready` takes. Inside
    // the `on_ready` of any port, it does not wait.
    void close() const;

private:
    friend class port_end;
    friend class port_stream;
    struct state;
    explicit stream_port(std::shared_ptr<state> shared) : state_(std::move(shared)) {}
    std::shared_ptr<state> state_;
};

// Gives weft a stream that a peer has opened. From any thread, also after the replica has closed.
using stream_handler = std::function<void(own_stream)>;

// How your streams begin. `address` is the URL without its scheme.
struct stream_functions {
    // Opens a stream. It runs on a thread of its own, and may block; closing the replica waits for it. weft
    // calls it again after a failure, and when the stream has ended.
    std::function<result<own_stream>(const std::string& address)> open = {};
    // Begins to accept streams, without blocking. weft keeps the result while it listens. Leave it out
    // for a line with just two ends, such as a cable: then the side that listens calls `open`, too, and the
    // addresses are private, as in transport::is_private.
    std::function<result<std::shared_ptr<void>>(const std::string& address, stream_handler accept)>
        listen = {};
};

// Gives weft the stream that it has asked for, or the reason why there is none. Call it once, from any
// thread, also after the replica has closed.
using stream_reply = std::function<void(result<own_stream>)>;

// More about your streams.
struct stream_options {
    // In place of stream_functions::open, and without its thread. It runs on weft's loop, and must not block.
    // If a dial times out, the next dial of that address waits for the same `done`. So call it also after a
    // failure, or destroy it.
    std::function<void(const std::string& address, stream_reply done)> open_async = {};
    // For a slow line: how long opening it may take, and each answer until the session is open.
    // Less than limits::handshake_ms_max has no effect.
    std::uint32_t handshake_ms = 0;
    // For a slow line: how long it may be silent before the link counts as lost. Less than
    // limits::silence_ms_max has no effect.
    std::uint32_t silence_ms = 0;
};

// A transport over your streams:
//
//   options.transports["serial"] = weft::over_streams({[](const std::string& device) {
//       return weft::own_stream(::open(device.c_str(), O_RDWR | O_NOCTTY));
//   }});
[[nodiscard]] transport_maker over_streams(stream_functions how);
// The same, for streams that open without a thread, or are slow.
[[nodiscard]] transport_maker over_streams(stream_functions how, stream_options more);

// A transport of over_streams under weft's TLS, for check_transport. A replica does not need it: it has
// "tls+NAME" for each such transport. The maker throws std::runtime_error if the files cannot be used, or if
// `plain` makes another kind of transport.
[[nodiscard]] transport_maker under_tls(transport_maker plain, tls_files keys);

// The transport of "exec:ssh gw weft stdio --dir /data". It runs a program, and links over its standard input
// and output. Spaces separate the words, and quotes group them; no shell sees them. It is private.
[[nodiscard]] transport_maker over_programs();

} // namespace weft
