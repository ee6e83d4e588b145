#pragma once
#include "tests/sim/scenario.hpp"
#include "topology/shape.hpp"

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft::sim {

// What people do comes first; from `kill` on they are faults.
enum class area_step_kind : std::uint8_t {
    write,
    joint_write,
    look,
    hold,
    release,
    snapshot,
    kill,
    power_cut,
    blackout,
    stop,
    io_error,
    disk_full,
    pause,
    partition,
    cut,
    trouble_at_news, // power fails just after the next acknowledgement, release or arrival of an area
    lose_disk,
    put_back, // an office goes back to an older copy of its directory
    // The steps of features.
    away,        // a member is cut off, and keeps renewing an expiry
    guarded,     // a member takes an area, and at once writes a default if it reads nothing
    announce,    // a write, and then a message and an entry of presence about it
    backup,      // while changes in several areas are made
    moment,      // its time is restored in the end
    store_fails, // for a while
    slow_clock,  // a gateway starts without links, and with a clock that is behind
    replace,
    roll_back,
    attachment,
    device,
};
inline constexpr std::array<std::string_view, 29> area_step_names = {
    "write",           "joint write", "look",        "hold",
    "release",         "snapshot",    "kill",        "power cut",
    "blackout",        "stop",        "I/O error",   "full disk",
    "pause",           "partition",   "cut",         "trouble at news",
    "lost disk",       "put back",    "away",        "guarded write",
    "announcement",    "backup",      "moment",      "failing store",
    "slow clock",      "replaced",    "rolled back", "steps of attachments",
    "steps of devices"};

// Each step has a seed of its own, so it stays much the same when other steps are left out.
struct area_step {
    std::size_t number = 0;
    std::int64_t at_us = 0;
    area_step_kind kind{};
    std::uint64_t seed = 0;
};

// All that a seed decides of a world with areas before it runs.
struct area_scenario {
    [[nodiscard]] static area_scenario draw(const world_options& options);
    [[nodiscard]] std::string describe(const world_options& options) const;

    std::size_t full = 1;
    std::size_t partial = 1;
    std::size_t areas = 2;         // with the common one
    std::optional<plan_kind> plan; // if members join; otherwise each has a list of peers
    sim_network_options network;
    std::int64_t sync_ms_max = 3;
    std::uint64_t snapshot_log_bytes = limits::snapshot_log_bytes;
    std::uint64_t segment_bytes = limits::segment_bytes_target;
    std::uint64_t log_bytes_max = limits::log_bytes_max;
    std::uint64_t build_seed = 0;
    std::uint64_t cluster_seed = 0;
    std::vector<area_step> steps;
    std::int64_t end_us = 0; // of the phase with faults
};

} // namespace weft::sim
