#pragma once
#include "replica/history/history.hpp"
#include "replica/links/device_account.hpp"
#include "replica/links/expiry_holds.hpp"
#include "replica/links/forks.hpp"
#include "replica/links/sessions.hpp"

#include <deque>
#include <map>
#include <optional>
#include <vector>

namespace weft {

// What a device is told if it has changes that the member lacks.
[[nodiscard]] std::string remedy_for_lost_changes(const std::string& area);

// Owns the runs that devices have sent in one area, until each is admitted or has to wait.
//
//   pace   runs are queued, and applied as the device's quota of bytes allows, a few in each step. The device
//          gets its credit back only then
//   wait   no run is kept for a device that has to wait. The member notes why, asks for nothing more, and
//          drops what still comes. When the reason is gone, it asks for all runs again
class device_intake {
public:
    device_intake(const engine_options& options, step_context& step, durability& durability,
                  history& history, const forks& forks, const expiry_holds& holds, sessions& table)
        : options_(options), step_(step), durability_(durability), history_(history), forks_(forks),
          holds_(holds), table_(table) {}

    // An error if the device goes on sending long after it was told to stop.
    [[nodiscard]] result<void> on_runs(session& s, runs_message runs, std::size_t frame_bytes);
    // The device is about to take the member's state. No run that it has sent is admitted after that.
    void drop_sent(session& s);
    // The session ends.
    void forget(const session& s);

    // Takes the runs whose turn it is. Gives the ids under which a device has another history than the
    // member.
    [[nodiscard]] std::vector<std::pair<session_id, replica_id>> tick();
    [[nodiscard]] instant due() const { return due_; }
    // Whether runs are queued, or a device waits.
    [[nodiscard]] bool is_busy() const { return !inflows_.empty(); }
    [[nodiscard]] bool has_work_for(session_id id) const { return inflows_.contains(id); }
    void check_invariants() const;

private:
    struct queued_frame {
        std::vector<shared_bytes> runs;
        std::size_t taken = 0;   // of these
        std::size_t charged = 0; // bytes, in the budgets for queues
    };
    // Why a device was told to stop, and what ends that.
    struct stop {
        enum class until : std::uint8_t {
            queue_is_empty,
            there_is_room,
            cause_is_here,
            session_ends
        };
        until ends{};
        run_demand demand = {}; // of the run that found no room
        dot missing = {};
        instant since = {};
        std::uint64_t dropped_bytes = 0;
    };
    struct inflow {
        std::deque<queued_frame> frames;
        std::optional<stop> stopped;
    };

    [[nodiscard]] std::optional<replica_id> take_some(session& s, inflow& from);
    [[nodiscard]] std::optional<replica_id> take_one(session& s, inflow& from,
                                                     const shared_bytes& run);
    [[nodiscard]] std::optional<error> why_no_room(const session& s,
                                                   const run_demand& demand) const;
    // Gives the processor time that it took.
    [[nodiscard]] std::int64_t thaw_keys(const session& s, const shared_bytes& run);
    void charge(device_account& account, std::uint64_t run_bytes, std::int64_t took_ns,
                std::int64_t thaw_ns) const;
    void tell_to_stop(session& s, inflow& from, stop what);
    void make_wait(session& s, inflow& from, stop what, const error& why);
    [[nodiscard]] bool is_over(const session& s, const inflow& from) const;
    void drop_queue(session& s, inflow& from);
    static void release(device_account& account, const queued_frame& frame);

    const engine_options& options_;
    step_context& step_;
    durability& durability_;
    history& history_;
    const forks& forks_;
    const expiry_holds& holds_;
    sessions& table_;

    std::map<session_id, inflow> inflows_; // of sessions that have a queue, or are stopped
    instant due_ = instant::never();
};

} // namespace weft
