#pragma once
#include "base/env.hpp"
#include "base/ids.hpp"
#include "replica/areas/area_frame.hpp"
#include "replica/state/device_text.hpp"
#include "replica/state/heal_obstacle.hpp"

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
    // Whether members take its notes of copies there.
    [[nodiscard]] bool notes_copies_in(std::string_view area) const;
    // The areas that its grants name exactly.
    [[nodiscard]] std::vector<std::string> named_areas() const;
    [[nodiscard]] own_device_status status() const;
    [[nodiscard]] std::optional<heal_offer> offer_to_heal(const std::string& area) const;
    [[nodiscard]] std::uint64_t accepted_loss_ms() const;
    [[nodiscard]] bool lets_heal(const std::string& member) const;

    // Takes what a member says on that link, or forgets it when the link has ended. The settings are the last
    // ones from a link that is up; offline they stay. True if the settings have changed.
    bool take(session_id link, const std::string& member, const device_terms& terms);
    bool forget(const std::vector<session_id>& links);
    // Writes the file, unless it holds the same.
    [[nodiscard]] result<void> store(disk& files) const;

private:
    [[nodiscard]] error forbidden(std::string_view area, std::string_view verb) const;
    bool follow_newest();

    mutable std::mutex mutex_;
    invitation invitation_;
    struct heard_terms {
        session_id link{};
        std::string member;
        device_terms terms;
    };
    std::vector<heard_terms> terms_; // the newest last
};

// What own_device::store has left in a directory; nothing if that is no device's.
[[nodiscard]] result<std::optional<invitation>> stored_invitation(disk& files);

} // namespace weft
