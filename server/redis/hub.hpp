#pragma once
#include "base/random.hpp"
#include "server/redis/channels.hpp"
#include "server/redis/settings.hpp"

#include <array>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace weft {

struct redis_call;

// What all clients of a Redis server share. It knows no sockets.
//
//   threads  the server's own, but for functions that say otherwise
class redis_hub {
public:
    struct threads {
        redis_post own;
        redis_post aside;    // runs reads that take long
        redis_post flushing; // the same for FLUSHDB, so that no read waits for it
        redis_post later;    // the server's own, in some milliseconds
    };
    redis_hub(replica& node, redis_settings settings, threads post_to, std::uint64_t seed);

    // Refuses the command if a failure has stopped the replica. For commands that ask it nothing else.
    void check_failure() const;

    replica& node;
    const redis_settings settings;
    const threads post_to;
    redis_channels channels;
    std::map<std::uint64_t, redis_client*> clients; // by id
    std::uint64_t clients_ever = 0;
    std::uint64_t commands_ever = 0;
    std::uint16_t port = 0;
    const std::chrono::steady_clock::time_point since = std::chrono::steady_clock::now();
    bool in_transaction = false;     // EXEC runs, so commands may use no other area
    std::atomic<bool> stops = false; // work in other threads must end

    [[nodiscard]] std::string area_name(int database) const;
    // Opens the area, and keeps it in memory. Not inside a transaction.
    [[nodiscard]] result<std::shared_ptr<replica>> area(int database);
    // Before the server opens. Fails only if this member does not hold the area of database 0.
    [[nodiscard]] result<void> prepare_area();
    // Whether a command should wait, because the area's state is on its way from another member.
    [[nodiscard]] bool is_arriving(int database);
    // Call it before each write, and not inside a transaction.
    [[nodiscard]] result<void> prepare_write(int database);
    // If the error means that an area was released, the next command opens that area anew.
    void note_failure(const error& why);
    // The databases whose areas this member holds. Not inside a transaction.
    [[nodiscard]] std::vector<int> used_databases() const;

    // Gives the client the rights of that access token. False if the token is not known.
    [[nodiscard]] result<void> admit(redis_client& client, std::string token_hash) const;

    // The letters of the setting notify-keyspace-events.
    [[nodiscard]] std::string event_letters() const;
    void set_event_letters(std::string letters);
    [[nodiscard]] bool notifies_events() const { return notifies_events_; }
    // Sends `keymiss` for each key that a command has read, and not found.
    void notify_misses(redis_call& of);
    // If the channel or pattern is one of keyspace events, its database is followed from now on.
    void note_subscription(std::string_view name);
    // Subscribers at other members get the message after the writes that came before it here.
    [[nodiscard]] result<void> publish(std::string_view channel, std::string_view text);
    // Sends the message once the transaction has ended, unless the transaction fails.
    void publish_later(std::string_view channel, std::string_view text) {
        unpublished_.emplace_back(channel, text);
    }
    // Does what had to wait for the end of the transaction: publishes messages, and starts or ends following
    // databases.
    void after_commands(bool succeeded);

    // These three may be called from any thread. A cursor of SCAN stands for the last name that was answered.
    [[nodiscard]] std::uint64_t new_cursor(value behind);
    [[nodiscard]] std::optional<value> use_cursor(std::uint64_t number);
    [[nodiscard]] std::uint64_t chance();

private:
    struct open_database {
        std::shared_ptr<replica> area;
        std::optional<std::chrono::steady_clock::time_point> awaited_until = std::nullopt;
        bool was_whole = false;
        bool takes_writes = false;
        bool is_asked_for = false; // by a subscription
        std::optional<scoped_subscription> events;
    };
    void follow(int database);
    void notify(int database, std::string_view letters, std::string_view what,
                std::string_view key);
    void notify_change(int database, const change_event& change);

    mutable std::mutex mutex_; // guards the next six
    std::string event_letters_;
    std::map<std::uint64_t, value> cursors_;      // not used yet
    std::map<std::uint64_t, value> used_cursors_; // for clients that ask again
    std::deque<std::uint64_t> used_order_;
    std::uint64_t next_cursor_ = 0;
    random_generator random_;

    bool notifies_events_ = false;
    bool follows_changed_ = false;
    std::vector<std::pair<std::string, std::string>> unpublished_;
    std::array<open_database, redis_bounds::databases> databases_;
};

} // namespace weft
