#pragma once
#include "clock/version_vector.hpp"
#include "replica/types/state_digest.hpp"

#include <algorithm>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

namespace weft {

// Keeps the moments of the keys of a keyspace, and hides the objects of those whose moment has come. A hidden
// object is not live, and map_store::find does not give it.
//
// Hiding is what this replica's readers see. Digests, snapshots and joins look through it.
//
//   forms   the usual key has one moment, which was set and has not come. That is a timer beside the key's
//           object (base/map_timer.hpp). Every other expiry_store is an entry of type `expiry` behind the
//           key's objects, and `order_` has its key. Digests and images are the same for both forms
//   cost    each key that is hidden or shown: O(log n); nothing is scanned
class expiry_index {
public:
    // An entry of the keyspace's root.
    using place = map_store::children_type::const_iterator;
    // If the clock steps back by less than this, no hidden object is shown again.
    static constexpr std::int64_t jitter_ms = 2'000;

    // A key with the moment at which it expires. They are ordered by moment, then by key.
    struct due_key {
        std::int64_t moment_ms = 0;
        child_key key{child_ref{}};
        static constexpr bool trivially_relocatable = child_key::trivially_relocatable;

        bool operator<(const due_key& other) const {
            return moment_ms != other.moment_ms ? moment_ms < other.moment_ms
                                                : key.name() < other.key.name();
        }
    };

    // never_ms if the key has no expiry.
    [[nodiscard]] static std::int64_t moment_of(const map_store& root, std::string_view key);
    // All that is stored of the key's expiry, in either form. Empty if it has none.
    [[nodiscard]] expiry_store moments_of(const map_store& root, std::string_view key) const;
    // Whether the key has a moment that was set with a write that has lost. Such a key is not packed.
    [[nodiscard]] bool has_beaten_moment(const map_store& root, std::string_view key) const {
        if (following_ == 0) return false;
        const expiry_store moments = moments_of(root, key);
        return moments.is_outlived && !moments.is_only_carried();
    }
    // What the timer of an entry of the root stands for, and its weight. The entry must have one.
    [[nodiscard]] expiry_store timer_at(const place& entry) const;
    // What that timer adds to the digest and the memory of the state.
    [[nodiscard]] object_weight weigh_timer(const place& entry) const;
    // What `change` would add to the weight for these moments, which have not come. `first` is the type of
    // the key's first object.
    [[nodiscard]] object_weight weigh_moments(std::string_view key, type_id first,
                                              const expiry_store& moments);

    // Whether the hidden keys are exactly those that are expired at that time.
    [[nodiscard]] bool is_current(std::int64_t now_ms) const {
        return now_ms < next_ms_ && now_ms + jitter_ms >= hidden_upto_ms_;
    }
    // Hides exactly the keys that are expired at `now_ms`. `flipped` gets each key that was hidden or shown
    // by that. Here and below, `weight` is that of the root, and is kept right.
    using flip = std::function<void(std::string_view key, bool hidden)>;
    // See `flip`.
    void hide_upto(map_store& root, object_weight& weight, std::int64_t now_ms,
                   const flip& flipped);

    // Calls `change` while the objects of `key` are shown. It may alter the objects, and the moments that it
    // gets. True if the key went from hidden to shown, or from shown to hidden.
    bool change(map_store& root, object_weight& weight, std::string_view key,
                const std::function<void(expiry_store&)>& change);
    // The same as a `change` that writes `fresh`, for the entry of a register that is alone under its key.
    // False, with nothing done, if more than its timer would change.
    template <seen Seen>
    bool replace_timer(map_store& root, object_weight& weight, const place& entry,
                       const expiry_store::entry& fresh, const Seen& seen) {
        if (entry.timer() && !seen.covers(dot_of(entry.timer()))) return false;
        return replace_timer(root, weight, entry, fresh);
    }

    // False if no key ever had an expiry.
    [[nodiscard]] bool was_used() const { return was_used_; }
    // False if no key ever had a carried moment.
    [[nodiscard]] bool had_carried() const { return had_carried_; }
    // Whether some key has its moment as a timer.
    [[nodiscard]] bool has_timers() const { return timers_ > 0; }
    // Whether some key is hidden, or has moments that follow its objects. A write there needs `change`.
    [[nodiscard]] bool watches_any() const { return hidden_keys_ > 0 || following_ > 0; }
    // Whether some key has expired, and is not removed yet.
    [[nodiscard]] bool hides_any() const { return hidden_keys_ + packed_.keys.size() > 0; }
    // The hidden objects that would otherwise be live.
    [[nodiscard]] std::size_t hidden_objects() const { return hidden_objects_ + packed_.objects; }
    // What the hidden keys add to the memory of the state.
    [[nodiscard]] std::uint64_t hidden_bytes() const { return hidden_bytes_ + packed_.state_bytes; }
    // Keys whose moment is at or before this are hidden. Unix milliseconds.
    [[nodiscard]] std::int64_t hidden_upto_ms() const { return hidden_upto_ms_; }
    // Covers the dots of the moments of all hidden keys.
    [[nodiscard]] const version_vector& hidden_dots() const { return hidden_dots_; }
    // No key that is shown expires before this.
    [[nodiscard]] std::int64_t next_ms() const { return next_ms_; }
    [[nodiscard]] std::size_t size() const {
        return order_.size() + timers_ + cold_ + packed_.keys.size();
    } // keys that expire
    // So many packed keys expire, and none of them before that moment. The keyspace thaws them in time.
    void count_cold(std::size_t keys, std::int64_t next_ms) {
        cold_ = keys;
        cold_next_ms_ = keys == 0 ? never_ms : next_ms;
        next_ms_ = std::min(next_ms_, cold_next_ms_);
    }
    // A hidden key is packed. While it is packed, it counts as hidden whatever the time is.
    // `dots` covers those of its moments.
    void add_packed(const due_key& key, std::size_t objects, std::uint64_t state_bytes,
                    const version_vector& dots);
    // It is unpacked again.
    void remove_packed(const due_key& key, std::size_t objects, std::uint64_t state_bytes);
    // Whether any hidden key is packed.
    [[nodiscard]] bool has_packed() const { return packed_.keys.size() > 0; }
    // Whether that hidden key is packed.
    [[nodiscard]] bool is_packed(const due_key& key) const {
        return packed_.keys.find(key) != nullptr;
    }
    // The packed hidden keys whose moment is after that time, as when the clock was set back.
    [[nodiscard]] std::vector<std::string> packed_after(std::int64_t now_ms) const;
    // The hidden key with the earliest moment, or the first one behind `after`.
    [[nodiscard]] std::optional<due_key>
    first_hidden(const std::optional<due_key>& after = {}) const;
    // The latest moment of a hidden key; 0 if there is none.
    [[nodiscard]] std::int64_t last_hidden_ms() const;

    bool release(std::size_t& left); // see ordered_map
    void check_invariants(const map_store& root) const;

private:
    friend class checkpoint_codec;

    struct due_less : std::less<> { // see ordered_map
        static std::uint64_t head(const due_key& of) {
            return static_cast<std::uint64_t>(std::max<std::int64_t>(of.moment_ms, 0));
        }
    };

    [[nodiscard]] dot dot_of(map_timer timer) const;
    [[nodiscard]] map_timer timer_for(const expiry_store::entry& moment);
    bool replace_timer(map_store& root, object_weight& weight, const place& entry,
                       const expiry_store::entry& fresh);
    void put_entry(map_store& root, object_weight& weight, std::string_view key,
                   const expiry_store& before, expiry_store after);
    void hide(map_store& root, std::string_view key, bool hidden);
    void find_next(const map_store& root);

    using due_keys = ordered_map<due_key, no_payload, due_less>;
    struct packed_hidden {
        due_keys keys;
        std::size_t objects = 0;
        std::uint64_t state_bytes = 0;
    };

    due_keys order_;
    packed_hidden packed_;
    std::vector<replica_id> writers_; // a timer names its replica by a place in here
    version_vector hidden_dots_;
    std::int64_t hidden_upto_ms_ = 0;
    std::int64_t next_ms_ = never_ms;
    std::int64_t cold_next_ms_ = never_ms;
    std::size_t cold_ = 0;
    std::size_t timers_ = 0;
    std::size_t following_ = 0;
    std::size_t hidden_keys_ = 0;
    std::size_t hidden_objects_ = 0;
    std::uint64_t hidden_bytes_ = 0;
    bool was_used_ = false;
    bool had_carried_ = false;
};

// Whether `objects` has a live write whose replica has carried no moment since.
[[nodiscard]] bool outlives(const object& objects, const expiry_store& moments);
// What expiry_store::is_outlived has to be for the moments of a key.
[[nodiscard]] bool outlives(const map_store& root, std::string_view key,
                            const expiry_store& moments);

} // namespace weft
