#pragma once
#include "base/env.hpp"
#include "replica/areas/area_frame.hpp"
#include "replica/state/device_text.hpp"

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace weft {

inline constexpr std::string_view invitation_file = "device.weft";

// What a device knows of its own grants, and of why members make it wait. The directory keeps the invitation
// with the newest grants, so a device that starts offline refuses what it refused before. Any thread.
class own_device {
public:
    explicit own_device(invitation given) : invitation_(std::move(given)) {}

    // forbidden, with the remedy.
    [[nodiscard]] result<void> check_read(std::string_view area) const;
    [[nodiscard]] result<void> check_write(std::string_view area) const;
    // The areas that its grants name exactly.
    [[nodiscard]] std::vector<std::string> named_areas() const;
    [[nodiscard]] own_device_status status() const;

    // Takes what that member says. True if the settings have changed.
    bool take(const std::string& member, const device_terms& terms);
    // Writes the file, unless it holds the same.
    [[nodiscard]] result<void> store(disk& files) const;

private:
    [[nodiscard]] error forbidden(std::string_view area, std::string_view verb) const;

    mutable std::mutex mutex_;
    invitation invitation_;
    std::map<std::string, std::vector<device_wait>> waits_; // by member
};

// What own_device::store has left in a directory; nothing if that is no device's.
[[nodiscard]] result<std::optional<invitation>> stored_invitation(disk& files);

} // namespace weft
