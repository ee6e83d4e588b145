#pragma once
#include "base/result.hpp"

#include <cstdint>
#include <string_view>

namespace weft {

// Whether a device waits because the member lacks changes that it has, or has another history.
[[nodiscard]] inline bool is_wait_for_lost_changes(const error& why) {
    return why.code == errc::not_here_yet || why.code == errc::outdated ||
           why.code == errc::dot_reused;
}

// What a device has heard from a member at which an area waits so.
struct heal_offer {
    std::string member;
    std::uint64_t accepted_loss_ms = 0; // as in device_terms
    bool has_waited = false;            // the member, for the changes to come by another way
};

// Why a device does not heal an area by itself. The numbers go over the wire.
enum class heal_obstacle : std::uint8_t {
    failed,
    turned_off,
    may_be_elsewhere,
    has_work_of_members,
    has_work_of_devices,
    own_work_left_log,
    would_be_listed,
    follows_other_device,
    has_listed,
    own_fork,
};

// For people, with the remedy. It names no member, because devices read it.
[[nodiscard]] constexpr std::string_view reason_of(heal_obstacle why) {
    switch (why) {
        case heal_obstacle::turned_off: return "its option manual_reset is set";
        case heal_obstacle::may_be_elsewhere:
            return "another member or an archive may still have the changes, which would then "
                   "count twice";
        case heal_obstacle::has_work_of_members:
            return "it may hold the last copy of what others wrote. At a member, 'weft devices "
                   "resume --accept-loss' gives that up";
        case heal_obstacle::has_work_of_devices:
            return "it holds lost changes of other devices, which have not written them again. At "
                   "a member, 'weft devices resume --accept-loss' lets it go on without them";
        case heal_obstacle::own_work_left_log:
            return "some of its own lost changes have left its log";
        case heal_obstacle::would_be_listed:
            return "one of its own changes does not fit the member's state, and would stay listed";
        case heal_obstacle::follows_other_device:
            return "one of its changes follows a lost change of another device, which has to heal "
                   "or be reset first";
        case heal_obstacle::has_listed: return "'weft void' lists changes of an earlier reset";
        case heal_obstacle::own_fork: return "its own changes have two histories";
        case heal_obstacle::failed: break;
    }
    return "an attempt has failed, and is repeated; its event device.cannot_heal says more";
}

} // namespace weft
