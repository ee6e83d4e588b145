#pragma once
#include "base/env.hpp"
#include "base/limits.hpp"
#include "server/http/api.hpp"
#include "transport/tls_keys.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace weft {

// HTTP/1.1 on the control socket, for the owner of the directory only (mode 0600), and if wanted on TCP. One
// thread of its own; connections, headers, bodies and what a watcher has not taken are bounded by
// base/limits.hpp.
//
//   loopback  other users need an access token, but for the page and the probes. Without one it answers only
//             requests that ask for this machine by a name of its own, and none that a web page of another
//             site sent (server/http/origin.hpp): a browser on the machine is not a way in
//   else      speaks TLS, and each request needs an access token; but for the page, which holds no data
class http_server {
public:
    // A client of the control socket that begins with this byte is a member, and speaks no HTTP.
    static constexpr char link_first_byte = 1;

    struct places {
        std::string control_path; // a file at which nobody listens is replaced; empty for none
        std::string tcp = {};     // "127.0.0.1:7480", "[::]:0"; empty for none
        std::string probe = {};   // the same for probes; any address is allowed
        std::size_t bytes_max = limits::buffer_share(limits::buffer_bytes_max);
        std::function<void(const log_event&)> on_event = {}; // on the server's thread
        std::shared_ptr<tls_keys> keys = nullptr;            // for a port that other machines reach
        bool plain = false;                                  // such a port is allowed without keys
        std::vector<std::string> names = {}; // of the proxies before `tcp`, as --http-name has them
        bool trusts_local_users = false;
        std::uint32_t idle_ms = limits::http_idle_ms_max; // of the connections at `tcp`
        bool threads = true; // if false, work is done only in `run_ready`
    };
    // invalid_argument: no TLS where it is needed, or a path over 107 bytes. io_failed: in use, no right
    [[nodiscard]] static result<std::unique_ptr<http_server>> open(api& routes,
                                                                   const places& where);
    ~http_server();

    [[nodiscard]] std::string tcp_url() const; // with the port really bound; empty without TCP
    [[nodiscard]] std::string probe_url() const;
    // The number of connected clients, without those that probe.
    [[nodiscard]] std::size_t clients() const;
    [[nodiscard]] bool has_supervisors() const; // of 'weft primary run'
    // Posts the task to each thread of the server.
    void on_each_thread(const std::function<void()>& what);
    // For tests without threads: does all pending work in the caller's thread.
    void run_ready();
    // Waits at most `patience` for the answers that are in progress. From now on each connection ends with
    // its answer.
    void finish(std::chrono::milliseconds patience);

    struct state;

private:
    explicit http_server(std::unique_ptr<state> owned);
    std::unique_ptr<state> state_;
};

// invalid_argument if the path is too long for a Unix socket.
[[nodiscard]] result<void> check_socket_path(const std::string& path);

} // namespace weft
