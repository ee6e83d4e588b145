#pragma once
#include "find/index_ranges.hpp"
#include "find/query.hpp"
#include "replica/state/index_cursor.hpp"

#include <functional>
#include <string_view>

namespace weft {

// What an object says about those behind it in an index.
enum class walk_on : std::uint8_t {
    next_key,
    next_rank,    // no later key of its rank belongs to the result
    stop,         // nor does one of a later rank
    before_start, // its rank, and all earlier ones, come before the start of the page
    to_start_key, // of its rank, only the keys behind that of the start belong to the page
};

// Offers the keys with a prefix that an index has. It gives up after so many steps, because reading objects
// one by one costs several times as much as a scan.
class index_walk {
public:
    using taker = std::function<walk_on(std::string_view key)>;

    // `start`, if not null, is the place behind which the page begins.
    index_walk(const field_index& index, std::string_view prefix, std::size_t steps_max, taker take,
               const ranked_key* start = nullptr)
        : at_(index.entries()), prefix_(prefix), steps_left_(steps_max), take_(std::move(take)),
          start_(start) {}

    // Both give false if they have given up. The keys whose field may have one of these values, or holds
    // another kind than `like`, which is as struct_member::ordered_like.
    [[nodiscard]] bool with_values(std::span<const value> wanted,
                                   const value& like = value::absent());
    // All keys that may come before the one that stops it. The member needs struct_member::ordered_like.
    // `within`, if not null, are the query's conditions on that member.
    [[nodiscard]] bool in_order(const member_order& by, const index_ranges* within);

private:
    struct kind_range {
        rank_probe first;
        std::optional<rank_probe> end;
    };
    // Offers the keys with unknown ranks, or with another kind than `like`. Gives the ranks of that kind.
    kind_range other_kinds(const value& like);
    // It ignores what `take_` says unless the keys are `in_order`.
    walk_on rank(const value& which, bool is_in_order);
    // `end` is not included. It ends when `take_` says `until`; without that, the ranks are not in order.
    void ranks(const rank_probe& first, const std::optional<rank_probe>& end, bool descends,
               std::optional<walk_on> until);
    void ranks_from_start(const rank_probe& first, const std::optional<rank_probe>& end,
                          const member_order& by);
    [[nodiscard]] bool step();

    index_cursor at_;
    std::string_view prefix_;
    std::size_t steps_left_;
    taker take_;
    const ranked_key* start_;
    bool has_given_up_ = false;
};

} // namespace weft
