#pragma once
#include "health/health.hpp"
#include "recovery/open_replica.hpp"
#include "server/serve_options.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>

namespace weft {

// The running servers of one replica. They have threads of their own, and stop when this object is destroyed.
// Destroy it before the replica, and neither in a callback nor in a transaction. The replica goes on.
class servers {
public:
    // control_path, http_url, probe_url, redis_url and editors_url say where they listen, with the ports
    // really bound. Empty for what was not opened.
    [[nodiscard]] std::string control_path() const;
    [[nodiscard]] std::string http_url() const;
    [[nodiscard]] std::string probe_url() const;
    [[nodiscard]] std::string redis_url() const;
    [[nodiscard]] std::string editors_url() const;

    // What the probes and `weft health` answer from.
    [[nodiscard]] weft::health& health() const;
    // The number of connected clients, without those of the probes' port.
    [[nodiscard]] std::size_t clients() const;
    // One line for people: who this member is, and where it listens.
    [[nodiscard]] std::string summary() const;
    // Ends the service in order. It reports that it is not ready, serves for the time that `asked` gives to
    // load balancers and clients, hands over the role of the primary, and calls `finish`. `hurry` ends that
    // time early. Close or destroy the replica afterwards. Not from `on_stop`, a job or a callback.
    void stop(const stop_request& asked = {}, const std::stop_token& hurry = {});
    // The last step of `stop`: closes the servers for Redis and editors, and waits at most `patience` for
    // HTTP answers.
    void finish(std::chrono::milliseconds patience = std::chrono::seconds(5));
    // Runs `task` soon on the servers' threads, for allocators that keep memory for each thread.
    void on_each_thread(const std::function<void()>& task);

private:
    friend result<servers> serve(replica&, const serve_options&);
    struct parts;
    static void destroy(parts* owned);
    explicit servers(parts* owned) : parts_(owned, destroy) {}

    std::unique_ptr<parts, void (*)(parts*)> parts_;
};

// Gives a replica the servers of a node: the commands of `weft`, the web page, the HTTP API, probes, metrics,
// Redis and Yjs. They use the replica's TLS keys, and report to its events. Link weft-server.
//
//   auto admin = weft::serve(r, {.control_socket = true, .http = "127.0.0.1:7480"});
//
//   invalid_argument  an address that other machines reach, without TLS; a wrong address; a path of the
//                     control socket above 107 bytes; the replica is an area; `dr` keeps the primary in its
//                     region, and replica_options::primary does not
//   io_failed         an address is in use, or the replica has a control socket already
//   not_found         the path by which the replica was opened leads elsewhere now
//   closed
[[nodiscard]] result<servers> serve(replica& of, const serve_options& options = {});
[[nodiscard]] inline result<servers> serve(const durable_replica& of,
                                           const serve_options& options = {}) {
    return serve(*of, options);
}

} // namespace weft
