#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// The messages between the Redis servers of a cluster. They are weft messages, on a topic that no channel
// has. See docs/internals/protocol.md, "Between Redis servers". Nothing here uses a replica or a client.
namespace weft {

inline constexpr std::string_view redis_server_topic = "\x7Fweft-redis";

// Splits and reassembles Redis messages that are too large for one weft message.
class message_parts {
public:
    struct message {
        std::string channel;
        std::string text;
    };
    [[nodiscard]] static std::vector<std::string> split(std::string_view channel,
                                                        std::string_view text);
    // Returns the message when its last part arrives. A message of which a part was lost is dropped, and
    // `on_loss` is called.
    [[nodiscard]] std::optional<message> take(const std::string& member, std::string_view part,
                                              const std::function<void()>& on_loss);

private:
    struct begun {
        std::size_t parts = 0;
        std::string content;
    };
    std::map<std::string, begun> begun_; // by member
};

// How many subscribers each channel has at the other servers. A server announces each change, and repeats the
// number of its last change while it has subscribers. A server that misses a number asks for everything.
class subscriber_counts {
public:
    using clock = std::chrono::steady_clock;
    using counts = std::map<std::string, std::size_t, std::less<>>; // by channel

    // The notes that announce these counts; 0 ends a channel. With `are_all` they replace all earlier ones.
    [[nodiscard]] std::vector<std::string> announce(const counts& changed, bool are_all);
    [[nodiscard]] std::string repeat() const;
    // Asks one member, or with an empty name all of them.
    [[nodiscard]] static std::string question_for(std::string_view member);

    enum class answer : std::uint8_t { none, ask_it, announce_all };
    [[nodiscard]] answer take(const std::string& member, std::string_view note,
                              std::string_view own_name, clock::time_point now);
    // Forgets the servers that have been silent for long.
    void forget_silent(clock::time_point now);

    [[nodiscard]] std::size_t of(std::string_view channel) const;
    void each_channel(const std::function<void(const std::string&)>& visit) const;

private:
    struct peer_server {
        std::uint64_t number = 0;
        clock::time_point heard;
        counts channels;
    };
    std::uint64_t number_ = 0;                  // of this server's last change
    std::map<std::string, peer_server> others_; // by member
};

} // namespace weft
