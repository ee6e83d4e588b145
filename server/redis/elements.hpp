#pragma once
#include "server/redis/call.hpp"

#include <functional>
#include <optional>
#include <vector>

// What keys, hashes, sets and sorted sets have in common: SCAN, and random selection.
namespace weft {

// A key, a field or a member.
struct redis_element {
    value name;               // as weft has it: escaped, or the element of a set
    const child_entry* entry; // null in a set. That of a key is valid only while it is visited
};

// The elements of a hash, a set or a sorted set, or the keys of a database, in the order of their names.
class redis_elements {
public:
    // `of` is null where the key is not there. `rules` apply if it is a hash.
    explicit redis_elements(const child_entry* of, const conflict_index* rules = nullptr);
    // The keys with that prefix.
    redis_elements(const state_view& state, std::string prefix);

    [[nodiscard]] std::size_t size() const; // of keys: of all objects
    // Visits the elements behind `after`, until `visit` returns false. Keys that have expired still take
    // time: `pass` gets their names, and may end the visit, too.
    void for_each(const std::optional<value>& after,
                  const std::function<bool(const redis_element&)>& visit,
                  const std::function<bool(std::string_view)>& pass = {}) const;
    [[nodiscard]] std::vector<redis_element> all(redis_call& c) const;
    // Sorts elements of a small collection into the order that Redis happens to have, because programs rely
    // on it. A hash is in the order of its writes, a sorted set by score, and a set of integers by value.
    void order_as_redis(std::vector<redis_element>& some) const;
    // A random element, chosen by `chance`; nothing if there is none.
    [[nodiscard]] std::optional<redis_element> any(redis_call& c, std::uint64_t chance) const;
    // Draws `count` different elements, as SRANDMEMBER does. With a negative count they may repeat.
    [[nodiscard]] std::vector<redis_element> draw(redis_call& c, std::int64_t count) const;

private:
    [[nodiscard]] std::span<const std::string_view> path() const { return {&key_, 1}; }
    void for_each_key(std::string_view after,
                      const std::function<bool(const redis_element&)>& visit,
                      const std::function<bool(std::string_view)>& pass) const;

    const map_store* map_ = nullptr;
    const conflict_index* rules_ = nullptr;
    std::string_view key_; // of a hash
    const add_wins_store<value>* set_ = nullptr;
    const keyspace* keys_ = nullptr;
    std::string prefix_;
};

// What clients read of an element's name. The result lies in the name, or in `store`.
[[nodiscard]] std::string_view bytes_of_name(const value& name, std::string& store);
void answer_name(redis_reply_writer& out, const value& name);

// The arguments of SCAN from its cursor on.
struct redis_scan {
    std::optional<value> after;
    std::optional<std::string_view> pattern = {};
    std::size_t count = 10;
    std::optional<std::string_view> type = {}; // of keys only

    [[nodiscard]] static redis_scan of(redis_call& c, std::size_t cursor_at);
    // Gives the next elements that match, and answers the cursor. The array of elements has to follow.
    [[nodiscard]] std::vector<redis_element> next(redis_call& c, const redis_elements& in) const;
};
// HSCAN, SSCAN and ZSCAN. `answer_value` is null for a set.
void scan_key(redis_call& c, redis_type type,
              void (*answer_value)(redis_call&, const child_entry& of, const child_entry& element));

// HRANDFIELD and ZRANDMEMBER. `with` is the keyword that asks for the values.
void draw_with_values(redis_call& c, redis_type type, std::string_view with,
                      void (*answer_value)(redis_call&, const child_entry& of,
                                           const child_entry& element));

} // namespace weft
