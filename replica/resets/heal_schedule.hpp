#pragma once
#include "replica/devices/device_areas.hpp"
#include "replica/resets/fresh_start.hpp"

namespace weft {

struct session;

// Decides when a device tries to heal an area that waits for lost changes, and tells members why it cannot.
// An attempt reads the log, and may fetch a state. So it is repeated only if its outcome may differ, after
// growing pauses. Part of the mender.
class heal_schedule {
public:
    heal_schedule(driver& engine, const std::optional<device_areas>& device)
        : engine_(engine), device_(device) {}

    // An operator's decision ends for this area once a member has all that is here: later losses are new
    // ones.
    void use_up_decision();
    // `has_set_aside` is as in `mender`.
    [[nodiscard]] std::optional<fresh_start::order> find_work(core& c, bool has_set_aside);
    // Whether `find_work` has to be asked again, even if nothing happens.
    [[nodiscard]] bool is_watching() const {
        return waits_since_.has_value() || has_open_decision_;
    }
    void on_healed(core& c, const reset_summary& done);
    void on_refused(core& c, const heal_refusal& why);

private:
    void tell(core& c, const heal_refusal& why);

    driver& engine_;
    const std::optional<device_areas>& device_;
    std::optional<instant> waits_since_;
    std::optional<std::uint64_t> used_up_ms_; // nothing before its file is read
    bool has_open_decision_ = false;
    struct attempts {
        unsigned count = 0;
        instant not_before = {};
        // What the last one began with, and how it ended.
        std::uint64_t accepted_loss_ms = 0;
        version_vector member_had = {};
        std::optional<heal_obstacle> obstacle = {};
    };
    attempts tried_;
    std::optional<heal_obstacle> told_;
    std::set<session_id> told_on_;
};

} // namespace weft
