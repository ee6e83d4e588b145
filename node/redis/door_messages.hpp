#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// What the Redis doors of a cluster tell each other in weft's messages, on a topic that no channel has.
// docs/internals/protocol.md, "Between Redis doors". Nothing here knows a replica or a client.
namespace weft {

inline constexpr std::string_view redis_server_topic = "\x7Fweft-redis";

// Messages of Redis that are too large for one of weft's.
class message_parts {
public:
    struct message {
        std::string channel;
        std::string text;
    };
    [[nodiscard]] static std::vector<std::string> split(std::string_view channel,
                                                        std::string_view text);
    // Gives the message with its last part. A message of which a part was lost is dropped, and `on_loss` is
    // called.
    [[nodiscard]] std::optional<message> take(const std::string& member, std::string_view part,
                                              const std::function<void()>& on_loss);

private:
    struct begun {
        std::size_t parts = 0;
        std::string content;
    };
    std::map<std::string, begun> begun_; // by member
};

// How many subscribers each channel has at the other doors. A door tells each change, and repeats the number
// of its last change while it has subscribers. A door that misses a number asks for everything.
class subscriber_counts {
public:
    using clock = std::chrono::steady_clock;
    using counts = std::map<std::string, std::size_t, std::less<>>; // by channel

    // The notes that tell these counts; 0 ends a channel. With `are_all` they replace all earlier ones.
    [[nodiscard]] std::vector<std::string> tell(const counts& changed, bool are_all);
    [[nodiscard]] std::string repeat() const;
    // Asks one member, or with an empty name all of them.
    [[nodiscard]] static std::string question_for(std::string_view member);

    enum class answer : std::uint8_t { none, ask_it, tell_all };
    [[nodiscard]] answer take(const std::string& member, std::string_view note,
                              std::string_view own_name, clock::time_point now);
    // Forgets the doors that have been silent for long.
    void forget_silent(clock::time_point now);

    [[nodiscard]] std::size_t of(std::string_view channel) const;
    void each_channel(const std::function<void(const std::string&)>& visit) const;

private:
    struct door {
        std::uint64_t number = 0;
        clock::time_point heard;
        counts channels;
    };
    std::uint64_t number_ = 0;           // of this door's last change
    std::map<std::string, door> others_; // by member
};

} // namespace weft
