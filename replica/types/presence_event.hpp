#pragma once
#include "base/result.hpp"
#include "crdt/value.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

// What applications see of presence and messages: docs/presence.md.
namespace weft {

// The entries of one member, by name.
using presence_entries = std::map<std::string, value, std::less<>>;

// All entries of one member. A member without entries is not present.
struct member_presence {
    std::string member;
    presence_entries entries;
    bool local = false; // the member is this replica
    // The time since the member last sent its entries. Time spent inside links is not counted.
    std::int64_t age_ms = 0;

    // Whether the member has left, or has cleared its entries.
    [[nodiscard]] bool gone() const { return entries.empty(); }
    // The entry of that name, if there is one and it is a T.
    template <class T>
    [[nodiscard]] std::optional<T> get(std::string_view name) const {
        auto found = entries.find(name);
        if (found == entries.end()) return std::nullopt;
        return value_traits<T>::unwrap(found->second);
    }
};

// The entries of a member have changed. The event has all of them; it has none if the member is gone.
using presence_event = member_presence;
// The callback of replica::on_presence.
using presence_callback = std::function<void(const presence_event&)>;

// A message of replica::publish, as a subscriber gets it.
struct message_event {
    std::string member; // who published the message
    std::string topic;
    std::string text;
    bool local = false; // this replica published it
    // Messages that were dropped right before this one, because the callback was too slow for them.
    std::uint64_t missed = 0;
};
// The callback of replica::on_message.
using message_callback = std::function<void(const message_event&)>;

// An error if `replica::publish` would refuse this topic or text.
[[nodiscard]] result<void> check_published(std::string_view topic, std::string_view text);

} // namespace weft
