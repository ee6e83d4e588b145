#pragma once
#include "node/redis/client_state.hpp"
#include "replica/replica.hpp"

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <unordered_set>
#include <vector>

namespace weft {

// Runs a function in the door's thread, soon. From any thread.
using redis_post = std::function<void(std::function<void()>)>;

// Owns who is subscribed to what. A channel is a topic of weft's messages in the common area.
class redis_channels {
public:
    using subscribers = std::map<std::string, std::set<redis_client*>, std::less<>>;

    redis_channels(replica& node, redis_post post);

    void subscribe(redis_client& who, std::string_view name, bool is_pattern);
    void unsubscribe(redis_client& who, const std::string& name, bool is_pattern);
    void unsubscribe_all(redis_client& who);
    [[nodiscard]] const subscribers& of(bool patterns) const {
        return patterns ? patterns_ : channels_;
    }

    // Throws if the channel or the message is too long for weft. Gives how many subscriptions of this door
    // the message reaches.
    [[nodiscard]] std::size_t check(std::string_view channel, std::string_view text) const;
    // Sends the message to all members. Not inside a transaction.
    [[nodiscard]] result<void> publish(std::string_view channel, std::string_view text,
                                       std::span<const replica* const> written);
    // Gives the message to the subscribers of this door alone.
    void deliver(std::string_view channel, std::string_view text);
    // The same from any thread. Drops the message where too many are on their way.
    void deliver_soon(std::string channel, std::string text);

private:
    void take(const message_event& message);
    void update_has_subscribers() { has_subscribers_ = !channels_.empty() || !patterns_.empty(); }

    replica& node_;
    redis_post post_;
    subscribers channels_;
    subscribers patterns_;
    std::atomic<bool> has_subscribers_ = false;
    std::atomic<std::size_t> posted_bytes_ = 0;
    // Hashes of the messages that this door published, and that weft has not told it of yet.
    std::mutex own_mutex_;
    std::unordered_multiset<std::uint64_t> own_messages_;
    scoped_subscription messages_;
};

} // namespace weft
