#pragma once
#include <functional>
#include <memory>

namespace weft {

class arrivals;
class asio_loop;
class event_sink;
class transport;

// What a replica gives to each of its transports. All of it outlives the transport.
struct transport_context {
    asio_loop& run;
    std::shared_ptr<arrivals> arriving; // the memory budget of all links
    event_sink* events = nullptr;       // may be null
};

// Makes a transport, for replica_options::transports. It is called once, before the loop runs.
using transport_maker = std::function<std::unique_ptr<transport>(const transport_context&)>;

} // namespace weft
