#pragma once
#include "server/http/api.hpp"
#include "server/http/server.hpp"
#include "simulator/store.hpp"
#include "tests/sim/cluster.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace weft::fuzz {

// A replica on a simulated machine behind the HTTP server of a node, with real sockets. All of it works in
// one thread, and only while `talk` runs.
class http_node {
public:
    enum class entrance : std::uint8_t { control, http, probe };

    http_node();
    http_node(const http_node&) = delete;
    http_node& operator=(const http_node&) = delete;
    ~http_node();

    // Sends the bytes over a connection of their own, and gives all that is answered.
    std::string talk(entrance by, std::string_view request);

    [[nodiscard]] api& routes() { return *routes_; }
    [[nodiscard]] const std::vector<log_event>& events() const { return events_; } // of the server
    // Whether a request still waits, or much was written.
    [[nodiscard]] bool is_used_up() const { return hangs_ || replica().status()->objects > 200; }

private:
    [[nodiscard]] const weft::replica& replica() const { return *world_.at("a"); }

    sim::cluster world_;
    sim::store_contents store_;
    std::unique_ptr<api>
        routes_; // without health, which waits for the loop: here that is this thread
    std::string place_ = "/tmp/weft-http-XXXXXX";
    std::vector<log_event> events_;
    std::unique_ptr<http_server> server_;
    bool hangs_ = false;
};

} // namespace weft::fuzz
