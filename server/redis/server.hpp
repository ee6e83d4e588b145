#pragma once
#include "base/env.hpp"
#include "replica/api/replica.hpp"
#include "server/redis/settings.hpp"
#include "transport/tls_keys.hpp"

#include <functional>
#include <memory>
#include <string>

namespace weft {

// The server for clients of Redis: docs/redis.md. One thread reads, runs and answers; server/redis/bounds.hpp
// bounds what clients can take.
//
//   loopback  needs an access token only from other users; with keys it takes TLS, too
//   else      speaks TLS, and takes nothing before AUTH
//   closing   destroy it before the replica
class redis_server {
public:
    struct places {
        redis_settings settings;
        std::function<void(const log_event&)> on_event; // in the server's thread
        std::shared_ptr<tls_keys> keys;                 // null without TLS
        bool plain = false;                             // other machines may come without TLS
        bool trusts_local_users = false;
    };
    // invalid_argument: a wrong setting, or no TLS where it is needed. io_failed: in use, no right
    [[nodiscard]] static result<std::unique_ptr<redis_server>> open(replica& node, places where);
    ~redis_server();

    [[nodiscard]] std::string url() const; // with the port really bound
    [[nodiscard]] std::size_t clients() const;
    // Posts the task to the server's thread.
    void on_its_thread(std::function<void()> what);
    // No command runs once this has returned.
    void stop();

    struct state;

private:
    explicit redis_server(std::unique_ptr<state> owned);
    std::unique_ptr<state> state_;
};

} // namespace weft
