#pragma once
#include "crdt/dot_store.hpp"

#include <algorithm>
#include <cstdint>

namespace weft {

// The moment of an object that does not expire.
inline constexpr std::int64_t never_ms = INT64_MAX;

// A moment that somebody set is a positive number. One that a write only carries is stored negated.
[[nodiscard]] constexpr std::int64_t carried(std::int64_t moment_ms) { return -moment_ms; }

// When the objects of one key expire, in Unix milliseconds. Readers do not see the store as an object.
//
// Of concurrent moments that somebody set the latest wins, so `never_ms` wins over all others. A write
// carries the moment that it saw. Carried moments count only where no moment that was set is left, as after a
// concurrent remove, and then the latest wins. A write that saw no moment carries `never_ms`, and leaves
// nothing here. A moment that was set together with a value goes with it: if that write has lost to one that
// carries `never_ms`, the key does not expire.
//
//   state   dot -> moment: one dot per concurrent setting, and one per replica that has written since
//   cost    O(k), k dots
class expiry_store : public dot_fun<std::int64_t> {
public:
    // Whether readers see a write that carries `never_ms`, and no moment that was set counts against it. It
    // follows from the key's objects, so it is neither encoded nor compared: the keyspace keeps it right.
    bool is_outlived = false;

    // The moment that counts by the rules above; never_ms if the key does not expire.
    [[nodiscard]] std::int64_t moment_ms() const {
        if (empty() || is_outlived) return never_ms;
        std::int64_t set_ms = 0;
        std::int64_t carried_ms = 1;
        for (const entry& e : *this) {
            set_ms = std::max(set_ms, e.payload);
            if (e.payload < 0) carried_ms = std::max(carried_ms, -e.payload);
        }
        return set_ms > 0 ? set_ms : carried_ms;
    }
    // Whether some moment is only carried by a write.
    [[nodiscard]] bool has_carried() const { return std::any_of(begin(), end(), is_carried); }
    // Whether there are moments, and none that somebody set is left.
    [[nodiscard]] bool is_only_carried() const {
        return !empty() && std::all_of(begin(), end(), is_carried);
    }
    // Whether each write to the key can change `is_outlived`.
    [[nodiscard]] bool follows_objects() const { return is_outlived || is_only_carried(); }
    // Whether that write, or a later one of its replica, carries a moment.
    [[nodiscard]] bool has_carried_by(dot write) const {
        return std::any_of(begin(), end(), [write](const entry& e) {
            return e.at.replica == write.replica && e.at.counter >= write.counter;
        });
    }

    // Replaces what the same replica carried before.
    void carry(dot fresh, std::int64_t moment_ms) {
        auto before = std::find_if(begin(), end(), [fresh](const entry& e) {
            return e.at.replica == fresh.replica && is_carried(e);
        });
        write({fresh, carried(moment_ms)}, only_seen{before == end() ? dot{} : before->at});
    }

    [[nodiscard]] static bool live() { return false; } // readers do not see it as an object
    [[nodiscard]] static expiry_store decode_from(byte_reader& in) {
        expiry_store out{dot_fun::decode_from(in)};
        for (const entry& e : out) {
            if (e.payload == 0 || e.payload <= carried(never_ms))
                in.reject("expiry without a moment");
        }
        return out;
    }

private:
    static bool is_carried(const entry& e) { return e.payload < 0; }
};

} // namespace weft
