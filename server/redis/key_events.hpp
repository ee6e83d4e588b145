#pragma once
#include "replica/types/subscription.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace weft {

// A keyspace event, such as "hset" of a key.
struct redis_key_event {
    std::string_view key; // escaped; it lies in the change
    std::string_view what;
    char group; // its letter in notify-keyspace-events
};

// What a change of any member means to a client of Redis.
[[nodiscard]] std::vector<redis_key_event> key_events_of(const change_event& change);

// The letters of notify-keyspace-events in the form that CONFIG GET of Redis shows. Throws for a letter that
// Redis lacks.
[[nodiscard]] std::string event_letters(std::string_view letters);
[[nodiscard]] bool wants_event(std::string_view letters, char group);

} // namespace weft
