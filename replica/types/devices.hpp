#pragma once
#include "base/result.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// What applications see of devices: replicas that are no members, and are not trusted. docs/devices.md.
namespace weft {

// A device's replica has this in front of the device's name, so its changes are known as a device's.
inline constexpr std::string_view device_name_prefix = "device/";
// Whether that is the name of a device's replica.
[[nodiscard]] constexpr bool is_device_name(std::string_view replica_name) {
    return replica_name.starts_with(device_name_prefix);
}

// The areas that a device may use. Each entry is an area's name, or a prefix followed by `*`.
struct device_grants {
    std::vector<std::string> read = {};
    std::vector<std::string> write = {}; // these may be read, too

    // Whether an entry of either list covers the area. None covers the common area.
    [[nodiscard]] bool may_read(std::string_view area) const;
    // Whether an entry of `write` covers the area.
    [[nodiscard]] bool may_write(std::string_view area) const;
    bool operator==(const device_grants&) const = default;
};

// How much one device may ask of a member.
struct device_quota {
    std::uint64_t area_bytes = 256'000'000; // it adds nothing to an area whose state is larger
    std::uint64_t areas = 100;              // that it holds
    std::uint64_t ids = 1'000;              // replica ids under which it writes in one area
    std::uint64_t bytes_per_s = 1'000'000;  // of its changes, at one member
    // Of the attachments of one area. With 0 they count against `area_bytes`, together with the state. If
    // this is not set, it is 4 GB beside the default of `area_bytes`, and 0 beside any other value.
    std::optional<std::uint64_t> attachment_bytes = {};

    // `attachment_bytes`, or what holds if that is not set.
    [[nodiscard]] std::uint64_t attachment_bytes_or_default() const {
        return attachment_bytes.value_or(area_bytes == device_quota().area_bytes ? 4'000'000'000
                                                                                 : 0);
    }
    bool operator==(const device_quota&) const = default;
};

// What an operator allows a device.
struct device_settings {
    device_grants grants = {};
    device_quota quota = {};
    std::uint64_t until_ms = 0; // it is not served after this Unix time; 0 for no end
    // If not empty, the device is not served, and this is the reason. A member sets it when the device has
    // held it up.
    std::string shut_out = {};

    bool operator==(const device_settings&) const = default;
};

// Why members refuse a device itself. Only `revoked` is final.
enum class device_refusal : std::uint8_t {
    none,     // they serve it
    revoked,  // by an operator
    paused,   // the member was restored, and the device may have the only copy of some changes
    expired,  // device_settings::until_ms has passed
    shut_out, // it has held a member up
    unknown,  // the member does not know the invitation, perhaps because of a restore
    other,    // such as a proxy that refuses the login
    twice,    // another copy of the device has taken its link
};
// The name of the enumerator.
[[nodiscard]] std::string_view to_string(device_refusal why);

// Why a member does not take a device's changes in an area now, or does not serve the area.
struct device_wait {
    std::string area; // empty if members refuse the device itself, as after a revocation
    error why;
    device_refusal refusal = device_refusal::none; // set if `area` is empty

    bool operator==(const device_wait&) const = default;
};
// The callback of replica::on_waiting. It gets all waits, and none when they have ended.
using waiting_callback = std::function<void(const std::vector<device_wait>&)>;

// Which devices replica::list_devices gives.
struct device_range {
    std::string prefix = {}; // of their names
    std::string after = {};  // only names behind this one
    std::size_t limit = SIZE_MAX;
};

// What an operator decides with replica::resume_devices. It holds until the next restore.
struct resume_options {
    // Devices may drop what others wrote and the cluster has lost. They never drop their own work.
    bool accept_loss = false;
    // With `accept_loss`: only these devices may. Each is a name, or a prefix followed by `*`. Empty for all.
    std::vector<std::string> devices = {};
    // With `accept_loss`: members that joined after the backup, and will never come back.
    std::vector<std::string> gone = {};
};

// How far a device has come after a restore, in the areas that it may read.
enum class device_recovery : std::uint8_t {
    none,        // there was no restore in the last 30 days
    unheard,     // by this member
    catching_up, // it is comparing, or uploading changes or files
    waits,       // device_status::waits says why
    healed, // the member has all that the device shows; changes that a reset has listed do not count
};
// The name of the enumerator.
[[nodiscard]] std::string_view to_string(device_recovery how_far);

// A device, as one member knows it.
struct device_status {
    std::string name; // without device_name_prefix
    device_settings settings;
    std::uint64_t made_ms = 0;
    std::string made_at; // the member that made the invitation

    // The rest is about this member alone, and about the time since its start.
    bool linked = false;
    std::string url = {};                // from which it linked last
    std::int64_t heard_ms = -1;          // how long ago; -1 for never
    std::uint64_t areas = 0;             // that it holds, while it is linked
    std::uint64_t lacked_operations = 0; // in these areas
    std::vector<device_wait> waits = {};
    device_recovery recovery = device_recovery::none;
    bool accepts_loss = false; // resume_options::accept_loss holds for it
    bool other_rules =
        false; // when it linked last, it had other conflict rules than this member has
};

// The devices that had other conflict rules when they last linked with this member, since its start.
struct devices_with_other_rules {
    std::uint64_t count = 0;
    std::vector<std::string> first = {}; // up to ten names, with device_name_prefix
};

// What a member says of all its devices.
struct device_totals {
    std::vector<std::string> listening = {}; // URLs with the ports really bound
    std::uint64_t enrolled = 0;              // in the cluster
    std::uint64_t linked = 0;                // with this member
    std::uint64_t waiting = 0;               // linked ones that it makes wait
    std::uint64_t refused = 0;               // links that it has refused since its start
    std::uint64_t offences = 0; // links that it has closed for what a device sent, since its start
    bool paused = false; // after a restore: it serves no device before replica::resume_devices
    std::string why_all_wait = {}; // with their changes, such as a full disk here
    std::string nearly_full =
        {}; // names a linked device that has used 80 % of a quota, and the remedy
    devices_with_other_rules other_rules = {};
};

// What a device says of itself.
struct own_device_status {
    device_settings settings; // as a member told them last
    std::vector<device_wait> waits = {};
    std::string nearly_full = {}; // names an area that has used 80 % of a quota, and the remedy
};

} // namespace weft
