#pragma once
#include "replica/types/access.hpp"
#include "server/redis/bounds.hpp"
#include "server/redis/reply_writer.hpp"
#include "server/redis/watched_key.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// The end of each NOAUTH error.
inline constexpr std::string_view how_to_log_in =
    "The password is an access token, which 'weft token create NAME' makes. On loopback, other "
    "users need "
    "none if the node has --trust-local-users.";

// What commands know of one client of the Redis server, and may change.
struct redis_client {
    std::uint64_t id = 0;
    std::string address = {};
    std::string name = {};
    std::string library = {};
    std::string library_version = {};
    std::chrono::steady_clock::time_point since = std::chrono::steady_clock::now();
    int database = 0;
    redis_reply_writer out = {};
    // Called when bytes were added to `out` between the client's commands, or when the client is to be
    // closed.
    std::function<void()> wake = [] {};
    bool leaves = false; // close it once its answers are sent

    bool needs_access_token = false; // it is of another machine, or of another user
    std::string token_hash = {};
    access_role role = access_role::operate;
    std::string prefix = {};
    [[nodiscard]] bool is_admitted() const { return !needs_access_token || !token_hash.empty(); }

    // From MULTI to EXEC.
    struct queue {
        std::vector<std::vector<std::string>> commands;
        std::size_t bytes = 0;
        bool is_spoiled = false;
    };
    std::optional<queue> queued = {};
    // By database and key: what the objects held at WATCH.
    std::map<std::pair<int, std::string>, watched_key> watched = {};

    std::set<std::string, std::less<>> channels = {};
    std::set<std::string, std::less<>> patterns = {};
    [[nodiscard]] std::size_t subscriptions() const { return channels.size() + patterns.size(); }
};

} // namespace weft
