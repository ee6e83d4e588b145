#pragma once
#include "replica/devices/own_device.hpp"
#include "replica/devices/wait_watch.hpp"

#include <memory>
#include <string>
#include <vector>

namespace weft {

class area_set;
class attachment_keeper;

// On a device: makes the areas follow what members say. Owns the grants, and the files with the clock and the
// last restore. A restore is noted only after all confirmations were taken back, so a crash repeats that.
// Loop thread only, except where a comment says otherwise.
class device_areas {
public:
    device_areas(area_set& areas, attachment_keeper& attachments, invitation given)
        : areas_(areas), attachments_(attachments), own_(std::move(given)) {}

    [[nodiscard]] result<void> start();

    // These three may be called from any thread.
    [[nodiscard]] const own_device& own() const { return own_; }
    [[nodiscard]] wait_watch& waits() const { return *waits_; }
    // It names only waits that hold up some change, and histories that differ.
    [[nodiscard]] own_device_status status_of_device(driver& common);

    [[nodiscard]] result<void> check_hold(const std::string& name) const;
    [[nodiscard]] result<void> check_release(const std::string& name);
    void hold_granted();
    void on_terms(session_id from, const device_terms& terms);
    void forget_terms(const std::vector<session_id>& ended);

    [[nodiscard]] bool has_unsaved_clock();
    void save_clock();

    // Up to which size the log of one area keeps confirmed runs.
    [[nodiscard]] std::uint64_t confirmed_bytes_allowed() const;
    void trim_closed_logs();

    void on_refused_for_restore();
    // Whether it was refused for a restore, and has not been served since.
    [[nodiscard]] bool fears_restore() const { return fears_restore_; }
    // over_limit if it holds more areas than members serve it, because its quota was lowered.
    [[nodiscard]] result<void> check_all_served() const;

private:
    void follow_settings();
    void read_restore_note();
    void write_restore_note();
    void take_back_confirmations(const std::string& name);
    void on_served(std::uint64_t restored_ms);

    area_set& areas_;
    attachment_keeper& attachments_;
    own_device own_;
    std::shared_ptr<wait_watch> waits_;
    std::uint64_t restored_ms_ = 0; // as a member has told this device
    bool fears_restore_ = false;
};

} // namespace weft
