#pragma once
#include "base/env.hpp"
#include "base/part_checksums.hpp"
#include "transport/arrivals.hpp"
#include "transport/byte_stream.hpp"
#include "transport/link.hpp"
#include "transport/stream_handshakes.hpp"

#include <cstddef>
#include <exception>
#include <memory>
#include <string>

namespace weft {

// What the links of a transport have in common.
struct stream_links {
    static constexpr std::size_t read_bytes = 256U << 10U;

    std::shared_ptr<arrivals> arriving;
    event_sink* events = nullptr; // may be null
    handshake_queue handshakes = {};
    bytes scratch = bytes(read_bytes); // all links read into it, so idle ones need no buffer
    part_checksums checksums = {};
};

// A link over a connection. It holds `slot` as long as the connection lives, so a listener can count its
// connections.
[[nodiscard]] std::unique_ptr<link> make_stream_link(std::unique_ptr<byte_stream> over,
                                                     std::string peer,
                                                     std::shared_ptr<stream_links> shared,
                                                     std::shared_ptr<void> slot,
                                                     link_timeouts timeouts = {});

// What co_spawn calls at the end of a coroutine. Nobody waits for the coroutine, so an exception of a handler
// leaves the loop's run().
void rethrow(const std::exception_ptr& thrown);

} // namespace weft
