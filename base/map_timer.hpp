#pragma once
#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <span>

namespace weft {

// A due time and 64 bits of the caller's own, which an ordered_map keeps beside an entry. It takes 14 bytes.
class map_timer {
public:
    static constexpr std::int64_t unset = (std::int64_t{1} << 48U) - 1; // later than every due time

    map_timer() = default;
    // 0 <= `due` < `unset`.
    map_timer(std::int64_t due, std::uint64_t note)
        : due_{static_cast<std::uint16_t>(due), static_cast<std::uint16_t>(due >> 16U),
               static_cast<std::uint16_t>(due >> 32U)} {
        std::memcpy(note_.data(), &note, sizeof note);
    }

    explicit operator bool() const { return due() != unset; }
    // In the caller's unit of time; `unset` for a timer that is not set.
    [[nodiscard]] std::int64_t due() const {
        return std::int64_t{due_[0]} | std::int64_t{due_[1]} << 16U | std::int64_t{due_[2]} << 32U;
    }
    // The 64 bits that the constructor was given.
    [[nodiscard]] std::uint64_t note() const {
        std::uint64_t out = 0;
        std::memcpy(&out, note_.data(), sizeof out);
        return out;
    }

    // The timer that is due first; an unset one if `all` is empty.
    [[nodiscard]] static map_timer earliest(std::span<const map_timer> all) {
        auto first = std::ranges::min_element(all, {}, &map_timer::due);
        return first == all.end() ? map_timer() : *first;
    }

private:
    std::array<std::uint16_t, 3> due_{UINT16_MAX, UINT16_MAX, UINT16_MAX};
    std::array<std::uint16_t, 4> note_{};
};

// Sets and collects the timers of an ordered_map. They lie in the leaves, and each fence has a timer that is
// not later than any below it. So the map needs no second index by time. A node gets room for timers when the
// first one is set below it.
//
//   cost    set: O(log n). take_due: a pass over each leaf in which a timer is due, or was
template <class Map>
class map_timers {
    using entry = typename Map::entry;
    using fence = typename Map::fence;
    using node_pointer = typename Map::node_pointer;

public:
    // False if no entry has a timer.
    [[nodiscard]] static bool may_have_any(const Map& map) { return map.root_ && map.root_->timed; }
    // No timer is due before this. It may be too early after a timer was replaced or erased, until `take_due`
    // passes it.
    [[nodiscard]] static std::int64_t earliest(const Map& map) {
        return map.root_ ? Map::earliest_timer(map.root_.get()).due() : map_timer::unset;
    }

    // Replaces the timer of an entry. This invalidates iterators, as every change does.
    static void set(Map& map, const typename Map::const_iterator& where, map_timer timer) {
        node_pointer* which = &map.root_;
        while ((*which)->height > 0) {
            std::size_t at = where.at_[(*which)->height];
            map_timer& bound = own<fence>(map, *which)[at];
            if (timer.due() < bound.due()) bound = timer;
            which = &Map::template items<fence>(which->get())[at].below;
        }
        own<entry>(map, *which)[where.at_[0]] = timer;
    }

    // Clears the timers that are due at `upto` or before, and calls `each` with the entry and the timer.
    // `each` must not change the map.
    template <class Each>
    static void take_due(Map& map, std::int64_t upto, Each each) {
        upto = std::min(upto, map_timer::unset - 1);
        if (earliest(map) <= upto) take_below(map, map.root_, upto, each);
    }

private:
    // Makes the node this map's own, with room for timers.
    template <class Item>
    static map_timer* own(Map& map, node_pointer& which) {
        if (which.shared() || !which->timed) {
            std::size_t room = Map::template roomy<Item>(which->count, true);
            which = Map::template taken<Item>(which, 0, which->count, room, true);
            ++map.moves_;
        }
        return Map::template timers<Item>(which.get());
    }

    template <class Each>
    static void take_below(Map& map, node_pointer& which, std::int64_t upto, Each& each) {
        bool is_leaf = which->height == 0;
        map_timer* all = is_leaf ? own<entry>(map, which) : own<fence>(map, which);
        for (std::size_t at = 0; at < which->count; ++at) {
            if (all[at].due() > upto) continue;
            if (is_leaf) {
                each(Map::template items<entry>(which.get())[at], all[at]);
                all[at] = {};
            } else {
                node_pointer& below = Map::template items<fence>(which.get())[at].below;
                take_below(map, below, upto, each);
                all[at] = Map::earliest_timer(below.get());
            }
        }
    }
};

} // namespace weft
