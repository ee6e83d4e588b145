#pragma once
#include "base/env.hpp"
#include "clock/hlc.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// A member whose clock, or whose newest stamp, is ahead of the time.
struct clock_ahead {
    std::string member;
    std::uint64_t ahead_ms = 0;
    std::uint64_t age_ms = 0; // since one of its linked peers noticed this

    bool operator==(const clock_ahead&) const = default;
};

// A member whose clock differs from the one of this replica, when nobody can say which clock is right.
struct clock_difference {
    std::string member;
    std::int64_t later_ms = 0; // its clock minus this one

    bool operator==(const clock_difference&) const = default;
};

// What a member tells its peers of clocks.
struct clock_report {
    std::uint64_t wall_ms = 0;   // its own wall clock; 0: it does not say
    hlc newest;                  // its newest stamp
    std::uint64_t agreed_ms = 0; // the median of the clocks that it sees
    // How many clocks it sees. 1: no majority of them agrees. 0: its release does not say.
    std::uint32_t clocks = 0;
    std::vector<clock_ahead> ahead;

    bool operator==(const clock_report&) const = default;
};

// Finds out the time, and whose clocks are ahead of it. It compares the clock of this replica with those of
// the members that have a link with it.
//
//   time   the median of these clocks. A leaf of a star sees only two clocks, so a replica believes a peer
//          that sees more clocks than itself
//   ahead  a clock is ahead if it is later than the time by more than limits::clock_drift_ms_max. Each
//          replica looks at the members that are linked with it, and tells its peers
//   doubt  when no majority of clocks agrees, for example two that differ, nobody can say which is right.
//          Then the median, of two the earlier, still counts as the time, so that stamps keep their order. No
//          clock is called wrong
//   cost   O(members linked here) for each report
class member_clocks {
public:
    // Takes what a linked member reported of clocks. `wall_ms` and `now` are this replica's.
    void hear(const std::string& member, const clock_report& heard, std::uint64_t wall_ms,
              instant now);
    void forget(const std::string& member); // its link ended
    // The wall clock of this replica jumped by `by_ms`. The other clocks did not.
    void wall_clock_was_set(std::int64_t by_ms);

    // States that the time is `time_ms` or later. Holds until the next clock is heard.
    void is_at_least(std::uint64_t time_ms, std::uint64_t wall_ms);

    // The wall clock of this replica. If that is wrong by more than the bound, the time that the others agree
    // on.
    [[nodiscard]] std::uint64_t time_ms(std::uint64_t wall_ms) const;
    // By how much the wall clock of this replica is behind the time; 0 within the bound.
    [[nodiscard]] std::uint64_t behind_ms() const;

    // The median minus the wall clock of this replica, however small that is. 0 in doubt.
    [[nodiscard]] std::int64_t median_offset_ms() const { return in_doubt_ ? 0 : agreed_; }
    // Whether the time that a linked member said last, by its own clock or by the median that it sees, is
    // within the bound of `time_ms`. A wall clock that was set since then is not confirmed.
    [[nodiscard]] bool confirms(const std::string& member, std::uint64_t time_ms) const;
    // The clock of a linked member minus the one of this replica; nothing if it has not said its time.
    [[nodiscard]] std::optional<std::int64_t> later_ms(const std::string& member) const {
        auto found = linked_.find(member);
        return found == linked_.end() ? std::nullopt : std::optional(found->second.wall);
    }

    // In doubt: the members with a link here whose clocks differ from the one of this replica by more than
    // the bound.
    [[nodiscard]] std::vector<clock_difference> differing() const;

    // All members that are ahead, sorted by name. This one may be among them: it is `self`, with the newest
    // stamp `newest`. In doubt only those members whose stamps are ahead of every clock.
    [[nodiscard]] std::vector<clock_ahead> ahead(const std::string& self, hlc newest,
                                                 std::uint64_t wall_ms, instant now) const;
    // What this replica tells its peers.
    [[nodiscard]] clock_report report(const std::string& self, hlc newest, std::uint64_t wall_ms,
                                      instant now) const;

private:
    // What a member with a link here said. Times are relative to this replica's wall clock, in ms.
    struct linked {
        std::int64_t wall = 0;
        std::int64_t newest = 0;
        std::int64_t agreed = 0;
        std::uint32_t clocks = 0;
        std::uint64_t reported_ms = 0; // its wall clock itself
    };
    struct hearsay {
        std::uint64_t ahead_ms = 0;
        instant found;
    };
    void agree();

    std::map<std::string, linked> linked_;
    std::map<std::string, hearsay> hearsay_;
    // Relative to this replica's wall clock, in ms.
    std::int64_t own_median_ = 0; // the median of the clocks that are seen here
    std::int64_t agreed_ = 0;     // the median of whoever sees most clocks
    std::int64_t latest_ = 0;     // the latest clock that is seen here
    std::uint32_t clocks_ = 1;    // as in clock_report
    bool in_doubt_ = false;
};

} // namespace weft
