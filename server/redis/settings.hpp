#pragma once
#include <string>

namespace weft {

// The options of the server for clients of Redis.
struct redis_settings {
    std::string listen = {};      // HOST:PORT or unix:PATH; empty: there is no such server
    std::string area = "redis:0"; // of database 0
    std::string ack = {};         // what OK means; empty: default_ack of the sync policy
};

} // namespace weft
