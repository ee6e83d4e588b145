#pragma once
#include "crdt/object.hpp"

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace weft {

// The keys of a keyspace that expire, in the order of their moments. Hides the objects of those whose moment
// has come: a hidden object is not live, and map_store::find does not give it.
//
// Hiding is what this replica's readers see. Digests, snapshots and joins look through it.
//
//   cost    each key that is hidden or shown: O(log n); nothing is scanned
class expiry_index {
public:
    // If the clock steps back by less than this, no hidden object is shown again.
    static constexpr std::int64_t jitter_ms = 2'000;

    struct due_key {
        std::int64_t moment_ms = 0;
        child_key key;
        static constexpr bool trivially_relocatable = child_key::trivially_relocatable;

        bool operator<(const due_key& other) const {
            return moment_ms != other.moment_ms ? moment_ms < other.moment_ms
                                                : key.name() < other.key.name();
        }
    };

    // never_ms if the key has no expiry.
    [[nodiscard]] static std::int64_t moment_of(const map_store& root, std::string_view key);

    // Whether the hidden keys are exactly those that are expired at that time.
    [[nodiscard]] bool is_current(std::int64_t now_ms) const {
        return now_ms < next_ms_ && now_ms + jitter_ms >= hidden_upto_ms_;
    }
    // Hides exactly the keys that are expired at `now_ms`. `flipped` gets each key that was hidden or shown
    // by that.
    using flip = std::function<void(std::string_view key, bool hidden)>;
    void hide_upto(map_store& root, std::int64_t now_ms, const flip& flipped);

    // Calls `change` while the objects of `key` are shown. `change` may alter their moment. True if the key
    // went from hidden to shown, or from shown to hidden.
    bool change(map_store& root, std::string_view key, const std::function<void()>& change);

    [[nodiscard]] bool hides_any() const { return hidden_keys_ > 0; }
    // The hidden objects that would otherwise be live.
    [[nodiscard]] std::size_t hidden_objects() const { return hidden_objects_; }
    [[nodiscard]] std::int64_t hidden_upto_ms() const { return hidden_upto_ms_; }
    [[nodiscard]] std::int64_t next_ms() const { return next_ms_; } // of the keys that are shown
    [[nodiscard]] std::size_t size() const { return order_.size(); }
    // The first key, or the first behind `after`.
    [[nodiscard]] std::optional<due_key> first(const std::optional<due_key>& after = {}) const;

    bool release(std::size_t& left); // see ordered_map

private:
    struct due_less : std::less<> { // see ordered_map
        static std::uint64_t head(const due_key& of) {
            return static_cast<std::uint64_t>(std::max<std::int64_t>(of.moment_ms, 0));
        }
    };

    void hide(map_store& root, std::string_view key, bool hidden);
    void find_next();

    ordered_map<due_key, no_payload, due_less> order_;
    std::int64_t hidden_upto_ms_ = 0;
    std::int64_t next_ms_ = never_ms;
    std::size_t hidden_keys_ = 0;
    std::size_t hidden_objects_ = 0;
};

} // namespace weft
