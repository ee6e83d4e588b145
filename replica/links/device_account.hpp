#pragma once
#include "base/env.hpp"
#include "replica/state/heal_obstacle.hpp"
#include "replica/state/limits.hpp"
#include "replica/types/devices.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

namespace weft {

// Lets so much pass each second, and what was saved up in a given time at once.
class allowance {
public:
    // False if the amount must wait; then nothing is taken. An amount may overdraw what is saved up, so that
    // one of any size passes in the end.
    [[nodiscard]] bool take(std::uint64_t amount, std::uint64_t per_s, std::int64_t saved_ms,
                            instant now) {
        if (now < free_from_) return false;
        double ms = std::min(1e3 * static_cast<double>(amount) / static_cast<double>(per_s), 1e9);
        free_from_ = {std::max(free_from_, now.after_ms(-saved_ms)).ns +
                      static_cast<std::int64_t>(ms * 1e6)};
        return true;
    }
    void give_back(std::uint64_t amount, std::uint64_t per_s) {
        if (free_from_.ns != INT64_MIN)
            free_from_.ns -= static_cast<std::int64_t>(amount * 1'000'000'000 / per_s);
    }
    // When `take` succeeds again.
    [[nodiscard]] instant free_from() const { return free_from_; }

private:
    instant free_from_{INT64_MIN};
};

// With less free space than this, a member takes only removals from devices.
[[nodiscard]] inline std::uint64_t reserve_against_devices(const disk_space& disk) {
    return std::min(disk.size / 4, limits::device_disk_reserve_bytes);
}

// What all devices of a member share. The door keeps it current.
struct device_commons {
    std::function<std::int64_t()> processor_ns; // as in time_source
    std::size_t queued_bytes_max = 0;
    std::size_t queued_bytes = 0;           // of runs that wait for their turn
    std::optional<error> why_all_wait = {}; // with their changes
    bool takes_removals = false;            // despite that
    bool has_room_for_areas = true;
    // After a restore: the partial members that have not said which areas they hold.
    std::set<std::string> unoffered = {};
    std::set<std::string> known_members = {}; // also former ones
};

// What a member knows of one device, over all its areas. It outlives the device's links, so that a new link
// gains nothing. The door owns it, and the device's sessions share it. Only the loop, and its steps, use it.
struct device_account {
    std::string name; // of its replica: with device_name_prefix
    device_settings settings;
    std::shared_ptr<device_commons> commons;
    allowance requests = {};
    allowance frames = {};
    allowance written = {};       // bytes of its runs
    std::size_t queued_bytes = 0; // its part of device_commons::queued_bytes
    std::string held_up = {};     // how it has held the member up; the door then shuts it out
    std::map<std::string, error> waits = {}; // by area
    std::optional<error> offence = {}; // a session found it, and the door closes the link for it
    // Of its present link: whether it has named all its areas, and those where it may have more than the
    // member.
    bool has_offered = false;
    std::set<std::string> ahead_in = {};
    struct healing_note {
        std::optional<heal_obstacle> obstacle = {}; // as the device says
        std::optional<std::string> doubt = {};      // of the last roll call; not for the device
    };
    std::map<std::string, healing_note> healing = {}; // by area

    // Whether a request that costs much may be served now: see limits::device_requests_per_s.
    [[nodiscard]] bool may_ask(instant now) {
        // Enough to open all its areas at once, and to ask for a few things in each.
        auto saved_ms = static_cast<std::int64_t>(
            4'000 * std::min(settings.quota.areas, limits::device_areas_max) /
            limits::device_requests_per_s);
        return requests.take(1, limits::device_requests_per_s, saved_ms, now);
    }
};

} // namespace weft
