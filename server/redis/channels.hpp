#pragma once
#include "replica/api/replica.hpp"
#include "server/redis/client_state.hpp"
#include "server/redis/server_messages.hpp"

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <unordered_set>
#include <vector>

namespace weft {

// Runs a function in the server's thread, soon. From any thread.
using redis_post = std::function<void(std::function<void()>)>;

// Owns the subscriptions. A channel is a topic of weft's messages in the common area.
class redis_channels {
public:
    using subscribers = std::map<std::string, std::set<redis_client*>, std::less<>>;

    // `later` runs a function in the server's thread, in some milliseconds.
    redis_channels(replica& node, redis_post post, redis_post later);
    // Notifies the other servers that this one has no subscribers any more.
    void leave();
    // Call it every redis_bounds::access_token_check_s seconds.
    void tick();

    void subscribe(redis_client& client, std::string_view name, bool is_pattern);
    void unsubscribe(redis_client& client, const std::string& name, bool is_pattern);
    void unsubscribe_all(redis_client& client);
    [[nodiscard]] const subscribers& of(bool patterns) const {
        return patterns ? patterns_ : channels_;
    }
    [[nodiscard]] const subscriber_counts& elsewhere() const { return elsewhere_; }

    // Throws if the channel or the message is too long for weft. Gives how many subscriptions of this server
    // the message reaches.
    [[nodiscard]] std::size_t check(std::string_view channel, std::string_view text) const;
    // Whether earlier messages still wait for the links. Publishers should wait then.
    [[nodiscard]] bool is_held_up() const { return !unsent_.empty(); }
    // Sends the message to all members, behind the changes in `written`. Not inside a transaction.
    [[nodiscard]] result<void> publish(std::string_view channel, std::string_view text,
                                       std::span<const replica* const> written);
    // Gives the message to the subscribers of this server alone.
    void deliver(std::string_view channel, std::string_view text);
    // The same from any thread. Where too many are on their way, the subscribers are closed instead.
    void deliver_soon(std::string channel, std::string text);
    // Closes the subscribers that may have missed a message on a channel with that prefix. From any
    // thread.
    void close_subscribers_soon(std::string beginning);

private:
    struct outgoing {
        std::string topic;
        std::string text;
        std::set<std::string> written = {}; // the areas whose changes it follows
    };
    [[nodiscard]] result<void> send(outgoing what, std::span<const replica* const> written = {});
    [[nodiscard]] result<void> send_now(const outgoing& what,
                                        std::span<const replica* const> written);
    void send_unsent();
    void send_notes(std::vector<std::string> all);
    void note_count(std::string_view channel);
    void take_note(const std::string& member, const std::string& note);
    void post_counted(std::size_t size, std::function<void()> what);
    void take(const message_event& message);
    void update_has_subscribers() { has_subscribers_ = !channels_.empty() || !patterns_.empty(); }

    replica& node_;
    redis_post post_;
    redis_post later_;
    std::deque<outgoing> unsent_; // no link had room for them
    message_parts parts_;
    subscriber_counts elsewhere_;
    subscriber_counts::counts unannounced_; // to the other servers
    std::atomic<bool> closes_all_soon_ = false;
    subscribers channels_;
    subscribers patterns_;
    std::atomic<bool> has_subscribers_ = false;
    std::atomic<std::size_t> posted_bytes_ = 0;
    // Hashes of the messages that this server published, and that weft has not delivered back to it yet.
    std::mutex own_mutex_;
    std::unordered_multiset<std::uint64_t> own_messages_;
    scoped_subscription messages_;
};

} // namespace weft
