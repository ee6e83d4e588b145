#pragma once
#include "find/query.hpp"
#include "replica/state/index_cursor.hpp"

#include <functional>
#include <string_view>

namespace weft {

// What an object says about those behind it in an index.
enum class walk_on : std::uint8_t {
    next_key,
    next_rank, // no later key of its rank belongs to the result
    stop,      // nor does one of a later rank
};

// Offers the keys with a prefix that an index has. It gives up after so many steps, because reading objects
// one by one costs several times as much as a scan.
class index_walk {
public:
    using taker = std::function<walk_on(std::string_view key)>;

    index_walk(const field_index& index, std::string_view prefix, std::size_t steps_max, taker take)
        : at_(index.entries()), prefix_(prefix), steps_left_(steps_max), take_(std::move(take)) {}

    // Both give false if they have given up. The keys whose field may have that value.
    [[nodiscard]] bool with_value(const value& wanted);
    // All keys that may come before the one that stops it. The member needs struct_member::ordered_like.
    [[nodiscard]] bool in_order(const member_order& by);

private:
    // These ignore what `take_` says unless the keys are `in_order`. `end` is not included.
    walk_on rank(const value& which, bool is_in_order);
    void ranks(const value& first, const std::optional<value>& end, bool descends,
               bool is_in_order);
    [[nodiscard]] bool step();

    index_cursor at_;
    std::string_view prefix_;
    std::size_t steps_left_;
    taker take_;
    bool has_given_up_ = false;
};

} // namespace weft
