#pragma once
#include "base/env.hpp"
#include "replica/api/replica.hpp"
#include "server/serve_options.hpp"
#include "transport/tls_keys.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace weft {

// The server for editors that use Yjs: docs/editors.md. One thread does all its work.
//
//   loopback  needs an access token only from other users, and from web pages of other sites; with keys it
//             takes TLS, too
//   else      speaks TLS, and needs an access token
//   closing   destroy it before the replica
class editor_server {
public:
    struct places {
        editor_settings settings;
        std::function<void(const log_event&)> on_event; // in the server's thread
        std::shared_ptr<tls_keys> keys;                 // null without TLS
        bool plain = false;                             // other machines may come without TLS
        std::vector<std::string> names = {};            // as serve_options::http_names
        bool trusts_local_users = false;
    };
    // invalid_argument: a wrong setting, or no TLS where it is needed. io_failed: in use, no right
    [[nodiscard]] static result<std::unique_ptr<editor_server>> open(replica& node, places where);
    ~editor_server();

    [[nodiscard]] std::string url() const; // with the port really bound
    [[nodiscard]] std::size_t clients() const;
    // Posts the task to the server's thread.
    void on_its_thread(std::function<void()> what);
    // Writes the updates that it has taken, and closes all connections.
    void stop();

    struct state;

private:
    explicit editor_server(std::unique_ptr<state> owned);
    std::unique_ptr<state> state_;
};

} // namespace weft
