#pragma once
#include <compare>
#include <cstdint>
#include <string>

namespace weft {

// A hybrid logical clock timestamp: 48 bits of Unix milliseconds, 16 bits of logical counter.
struct hlc {
    std::uint64_t raw = 0;

    // The least stamp of that millisecond.
    static constexpr hlc at_ms(std::uint64_t unix_ms) { return {unix_ms << 16U}; }
    // The physical part, in Unix milliseconds.
    [[nodiscard]] constexpr std::uint64_t ms() const { return raw >> 16U; }
    // The counter that orders the stamps of one millisecond.
    [[nodiscard]] constexpr std::uint16_t logical() const {
        return static_cast<std::uint16_t>(raw);
    }
    auto operator<=>(const hlc&) const = default;
};

// "2026-11-22T22:40:11.123Z+7", the logical counter behind the plus.
[[nodiscard]] std::string to_string(hlc stamp);

// One replica's hybrid logical clock. It reads no clock: the time comes in.
//
//   order     every stamp is above all stamps that the clock gave, and above all that it observed within the
//             drift bound
//   bound     a stamp is ahead of the time by at most limits::clock_drift_ms_max, as long as the time does
//             not jump back. It may be one more if a full logical counter carries
//   restart   let the new clock observe the stamps of the log. Those beyond the drift bound do not count: so
//             a clock that was ahead leaves nothing behind once it is right and the process starts again. If
//             stamps of the replica itself do not count, the clock may give them again, and the replica takes
//             a new id
//   no log    an application without a log persists a ceiling. It lets nothing leave that is stamped above
//             the ceiling, and starts the next clock there
//   source    Kulkarni, Demirbas, Madappa, Avva, Leone, "Logical Physical Clocks", OPODIS 2014
class hybrid_clock {
public:
    // Starts above `ceiling`, the last one persisted.
    explicit hybrid_clock(hlc ceiling = {}) : last_(ceiling), ceiling_(ceiling) {}

    // A fresh stamp for a local change.
    [[nodiscard]] hlc stamp(std::uint64_t time_ms);

    // Takes note of a stamp of another replica, or of the log. False if the stamp is ahead of `time_ms` by
    // more than the drift bound: then the clock does not move.
    [[nodiscard]] bool observe(hlc seen, std::uint64_t time_ms);

    // Never stamps at or below `seen` from now on, however far ahead it is.
    void advance_to(hlc seen);

    // While the time is distrusted, each stamp is the last one + 1, whatever the time is.
    void distrust_wall(bool distrusted) { wall_distrusted_ = distrusted; }
    // What distrust_wall set last.
    [[nodiscard]] bool wall_distrusted() const { return wall_distrusted_; }

    [[nodiscard]] hlc last() const { return last_; }       // the highest stamp given or observed
    [[nodiscard]] hlc ceiling() const { return ceiling_; } // the last one persisted
    // The new ceiling to persist, if stamps are near the last one or past it; else nothing (raw 0).
    [[nodiscard]] hlc ceiling_needed() const;
    // Call this once the result of ceiling_needed is durable.
    void ceiling_persisted(hlc ceiling) { ceiling_ = ceiling; }

private:
    hlc last_;
    hlc ceiling_;
    bool wall_distrusted_ = false;
};

} // namespace weft
