#pragma once
#include "tests/sim/attachment_workload.hpp"
#include "tests/sim/scenario.hpp"

#include <array>
#include <optional>
#include <string>
#include <vector>

namespace weft::sim {

// Two honest devices in a world with areas. They write and delete within changing grants, lose power, go
// offline and have wrong clocks. An operator follows docs/devices.md after disks were lost.
//
//   once       each acknowledged write is at the offices once and in its order, or waits, or is listed
//   uploaded   an office has all writes of a device that says so, unless a disk was lost since its last link
class device_workload {
public:
    // With `files`, the devices attach some.
    device_workload(workload_setting& in, attachment_workload* files) : in_(in), files_(files) {}

    void build(const world_options& options, random_generator random);
    void step(random_generator& random); // takes no time
    void work(random_generator& random); // one writes, and may attach a file
    void start_all();
    // These need a healed world.
    void apply_remedies();
    void check_healed();
    // With `is_whole`, it must have all that the offices have.
    void check_restore(host& copy, bool is_whole);
    [[nodiscard]] std::vector<host*> holders(const std::string& area) const; // that do not wait
    [[nodiscard]] host& any(random_generator& random) const {
        return *devices_[random.below(devices_.size())].machine;
    }
    [[nodiscard]] bool waits_in(const std::string& area) const; // then members keep it open
    // Whether one keeps asking, because the archive has its changes behind a hole.
    [[nodiscard]] bool asks_for_holders() const;

private:
    struct device {
        host* machine = nullptr;
        std::vector<std::string> areas;
        std::vector<std::string> doors;
        std::int64_t linked_ms = 0; // when its last link began
        // The manual has no remedy that loses nothing: the cluster is another one, own changes have left the
        // log, or they lie behind a hole of the archive.
        bool may_wait = false;
        bool was_reset = false; // by an operator or a verdict
    };
    // Each increments a counter of its own, and sets the device's register to its number.
    struct write {
        const host* by = nullptr;
        std::string area;
        std::optional<std::size_t> deletes = {}; // the row of that write; else it makes one
        bool passes_listed = false;              // earlier changes were listed when it was made
        bool is_acknowledged = false;
        // Set once the device has begun to release the area: its last link before that.
        std::optional<std::int64_t> handed_over_ms = {};
    };

    void invite(device& one);
    void start(host& at);
    void hold_all();
    void write_in(host& at, const std::string& area, random_generator& random);
    void cause_trouble(host& at, random_generator& random);
    void change_grant(const device& one, const std::string& area, random_generator& random);
    void release(const device& one, const std::string& area);
    void reset_waiting(device& one);
    void follow_advice(device& one);
    void accept_loss(const device& one);
    void check_uploaded(const device& one);
    void check_area(const device& of, const std::string& area);

    workload_setting& in_;
    attachment_workload* files_;
    std::array<device, 2> devices_;
    std::vector<write> writes_;
};

} // namespace weft::sim
