#pragma once
#include "clock/device_clock.hpp"
#include "clock/hlc.hpp"
#include "clock/member_clocks.hpp"
#include "clock/wall_correction.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"
#include "replica/types/status.hpp"

#include <algorithm>
#include <atomic>
#include <functional>
#include <map>
#include <optional>
#include <string>

namespace weft {

// Owns the clock that stamps this replica's changes, and what other members say of their clocks. Decides
// whether the clock of this machine is wrong.
class clocks {
public:
    clocks(const engine_options& options, step_context& step);

    // Called before the replay if this machine's clock was behind most others in the replica's last run.
    // `own` is the id of that run. Its stamps followed the other clocks, so the replay takes the time from
    // them.
    void had_slow_clock(replica_id own) { slow_clock_of_ = own; }
    // A snapshot was loaded. `newest` is its newest stamp, and `holds` its version vector.
    void load(hlc newest, const version_vector& holds);
    // A run was replayed. `last` is its last operation.
    void replay(dot last, hlc newest);
    // The replayed operations whose stamps may be far ahead of the wall clock. The replica's clock starts
    // before those stamps. So if some of them are under its own id, it needs a new id: it could use a stamp
    // twice.
    [[nodiscard]] const version_vector& stamped_ahead() const { return stamped_ahead_; }
    // `behind` is as in replica_identity.
    void start(bool behind);

    // Called when a step begins. If the wall clock was set towards the others' time, the offsets shrink.
    void follow_wall_clock();
    // The wall clock for a call between two steps: without a jump that `follow_wall_clock` has not seen yet.
    // From any thread.
    [[nodiscard]] std::uint64_t read_wall_ms(time_source& time) const {
        std::uint64_t wall_ms = time.wall_ms();
        if (correction_.offset_ms() == 0) return wall_ms;
        return wall_ms - static_cast<std::uint64_t>(correction_.made_up_ms(wall_ms, time.now()));
    }

    [[nodiscard]] hlc stamp(std::uint64_t wall_ms) { return own_.stamp(members_.time_ms(wall_ms)); }
    [[nodiscard]] hlc last() const { return own_.last(); }
    // Advances the clock past a stamp of another member. False if the stamp is too far ahead for that.
    bool observe(hlc seen) { return own_.observe(seen, members_.time_ms(step_.wall_ms)); }

    // What heartbeats say of clocks.
    [[nodiscard]] clock_report report();
    void hear(const std::string& member, const clock_report& heard);
    void forget(const std::string& member);

    // On a device: that member has read the time `its_ms` at some moment since `after`.
    void hear_time(const std::string& member, std::uint64_t its_ms, instant after);
    // What the linked members have said. Nothing while none is linked.
    [[nodiscard]] std::optional<members_time> time_of_members() const;
    // In an area of a device: how much later than `shared_ms` it may be. Lifetimes count from that later
    // time.
    void follow_doubt(std::function<std::int64_t()> doubt_ms) { doubt_ms_ = std::move(doubt_ms); }
    [[nodiscard]] std::int64_t doubt_ms() const { return doubt_ms_ ? doubt_ms_() : 0; }

    // The median of the clocks that this member sees. From any thread, like the next.
    [[nodiscard]] std::int64_t median_ms(std::uint64_t wall_ms) const {
        return static_cast<std::int64_t>(wall_ms) + offset_ms();
    }
    // The time by which objects expire: the median, but no earlier than this member has reported to others.
    [[nodiscard]] std::int64_t shared_ms(std::uint64_t wall_ms) const {
        return std::max(median_ms(wall_ms), promised_ms_.load(std::memory_order_relaxed));
    }
    void promise(std::int64_t expired_upto_ms) { promised_ms_ = expired_upto_ms; }
    [[nodiscard]] std::int64_t offset_ms() const {
        return offset_ms_.load(std::memory_order_relaxed);
    }
    // In an area: takes the offset of the member's core.
    void follow_offset(std::int64_t offset_ms);
    [[nodiscard]] const member_clocks& of_members() const { return members_; }

    // Whether most others say that this machine's clock is wrong, or that it may be.
    [[nodiscard]] bool is_doubted() const { return !fault_.event.empty(); }
    // By how much stamps are ahead of this machine's clock, because most others say that it is behind.
    [[nodiscard]] std::uint64_t behind_ms() const { return members_.behind_ms(); }
    [[nodiscard]] bool is_behind() const { return behind_; }
    // Fills in the fields of a status that are about clocks.
    void describe(replica_status& out, instant now) const;

private:
    void follow_median();
    void note_correction();

    const engine_options& options_;
    step_context& step_;

    hybrid_clock own_;
    member_clocks members_;
    std::map<std::string, std::int64_t> times_ms_; // on a device, by member; as in members_time
    std::function<std::int64_t()> doubt_ms_;
    std::atomic<std::int64_t> offset_ms_{0};
    wall_correction correction_; // `offset_ms_`, or else what is added for stamps
    std::atomic<std::int64_t> promised_ms_{0};
    // Since when the median has been a little earlier than `offset_ms_` says.
    instant earlier_since_ = instant::never();
    version_vector stamped_ahead_;
    replica_id slow_clock_of_{}; // as in had_slow_clock; 0 if the clock was right
    bool behind_ = false;        // as in replica_identity
    struct {
        std::string event; // empty if the clock is right
        instant since;
        bool reported = false;
    } fault_;
};

} // namespace weft
