#pragma once
#include "base/ids.hpp"
#include "replica/areas/area_frame.hpp"
#include "replica/areas/held_area.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// All that `areas/` knows of the features above it: it notifies them, and asks them what is allowed.
// member/local_member.hpp implements it, and owns the area_set. Loop thread only, except where a comment says
// otherwise.
class area_hooks : public std::enable_shared_from_this<area_hooks> {
public:
    area_hooks() = default;
    area_hooks(const area_hooks&) = delete;
    area_hooks& operator=(const area_hooks&) = delete;
    virtual ~area_hooks() = default;

    // ---- start and end

    // The summaries are read, and no area is open yet.
    [[nodiscard]] virtual result<void> start() = 0;
    // The areas that must not stay closed are open.
    virtual void on_started() = 0;
    virtual void before_member_closes() = 0;
    virtual void stop() = 0;

    // ---- areas

    virtual void on_opened(driver& engine) = 0;
    // The member has adopted other conflict rules.
    virtual void on_rules_changed() = 0;
    // An area's core is given the member's current settings.
    virtual void configure(core& locked) = 0;
    // The area is about to close with this summary.
    virtual void complete_summary(driver& engine, area_summary& summary) = 0;
    // Whether a reset has set changes of the area aside that still need it open.
    [[nodiscard]] virtual bool has_set_aside(driver& engine) = 0;
    // A reset needs to know what the archive has of that area.
    virtual void list_archive(const std::string& area) = 0;
    // The next five follow a driver's step, in this order. They must not open or close an area.
    virtual void on_attachment_news(const std::string& area) = 0;
    virtual void on_step(bool has_operations) = 0;
    virtual void on_operations(const std::string& area) = 0;
    virtual void after_member_step(bool has_changed) = 0;
    virtual void after_area_step(driver& engine, const core_glance& before,
                                 const core_glance& now) = 0;
    // These two come from the set's own task.
    virtual void on_tick() = 0;
    virtual void before_idle_check() = 0;

    // ---- links

    virtual void on_links_checked(const std::vector<session_id>& ended) = 0;
    // That peer may hold more areas than before.
    virtual void on_offer(session_id from) = 0;
    virtual void on_terms(session_id from, const device_terms& terms) = 0;
    // On a device: the terms may let this area heal.
    virtual void try_to_heal(driver& engine) = 0;
    virtual void on_part_frame(session_id over, byte_view content) = 0;

    // ---- policy

    // The first three may be called from any thread.
    [[nodiscard]] virtual bool is_device() const = 0;
    [[nodiscard]] virtual result<void> check_read(std::string_view area) const = 0;
    [[nodiscard]] virtual result<void> check_write(std::string_view area) const = 0;
    [[nodiscard]] virtual result<void> check_hold(const std::string& area) = 0;
    [[nodiscard]] virtual result<void> check_release(const std::string& area) = 0;
    // A release polls these two until they give no reason to wait. The second erases what belongs to the
    // area.
    [[nodiscard]] virtual std::optional<std::string> why_not_confirmed(held_area& area) = 0;
    [[nodiscard]] virtual std::optional<std::string> release_waits_for(driver& engine,
                                                                       bool hands_over) = 0;
    virtual void on_release_ended(const std::string& area) = 0;

    [[nodiscard]] bool may_read(std::string_view area) const {
        return check_read(area).has_value();
    }
};

} // namespace weft
