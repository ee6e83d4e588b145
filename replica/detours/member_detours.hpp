#pragma once
#include "replica/detours/area_survey.hpp"
#include "replica/detours/detour_routes.hpp"
#include "transport/message.hpp"

#include <functional>
#include <map>
#include <optional>

namespace weft {

class area_set;
class driver;

// Owns a member's detour_router, and connects it with the member's links and with the drivers of its areas.
// Loop thread only.
class member_detours final : detour_router::surroundings {
public:
    explicit member_detours(area_set& areas) : areas_(areas) {}

    void start();
    void stop() { router_.reset(); }

    // Performs open_detour for the core of that driver.
    void open(driver& engine, const detour_end& with);
    void on_message(session_id over, const detour_message& incoming);
    void on_links_changed();

    // Compares the hashes of all areas with those at the other end of a detour of the common area.
    // link_lost if that detour ends before.
    using survey_callback = std::function<void(result<std::vector<surveyed_area>>)>;
    void survey(session_id detour, instant until, survey_callback done);

    // How many detours begin here, end here or pass.
    [[nodiscard]] std::size_t size() const { return router_ ? router_->size() : 0; }
    void check_invariants() const;

private:
    void send(session_id over, const detour_frame& frame, bool is_urgent) override;
    [[nodiscard]] result<neighbour_link> route(const detour_open& asked,
                                               const neighbour_link* came_by) override;
    [[nodiscard]] result<void> admit(const detour_open& asked) override;
    void adopt(const std::string& area, detour_up up, std::unique_ptr<link> end) override;
    [[nodiscard]] result<void> begin(driver& engine, const detour_end& with);
    [[nodiscard]] result<void> check_held(const neighbour_link& at, const std::string& area);
    void prepare(const detour_open& asked);
    void on_survey_frame(session_id detour, detour_frame frame);

    area_set& areas_;
    std::optional<detour_router> router_; // while the member runs, unless it is a device
    detour_routes routes_;
    // The questions that wait, by detour and number.
    std::map<std::pair<session_id, std::uint64_t>, std::optional<survey_answer>> surveys_;
    std::uint64_t last_survey_ = 0;
};

} // namespace weft
