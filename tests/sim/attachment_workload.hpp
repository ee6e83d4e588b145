#pragma once
#include "recovery/archive/restore.hpp"
#include "replica/api/attachments.hpp"
#include "tests/sim/workload_setting.hpp"

#include <string>
#include <vector>

namespace weft::sim {

// Attaches, replaces, deletes and collects files in a world with areas. Each file has other bytes.
//
//   kept       a file that a key names can be read at every holder, unless all disks that kept it were lost
//   uploaded   an office has each file of a replica that says so
//   restore    it has each file that its keys name, or names it as left out
class attachment_workload {
public:
    explicit attachment_workload(workload_setting& in) : in_(in) {}

    // Takes no time: an upload goes on beside the next steps.
    void step(host& at, const std::string& area, random_generator& random);
    // All offices are active.
    void check_uploaded(host& at, const std::string& area);
    // In the healed world. The first holder is an office.
    void check_healed(const std::string& area, const std::vector<host*>& holders);
    // With `is_whole`, it must have all that check_healed has found.
    void check_restore(simulation& apart, host& copy, const restore_report& report, bool is_whole);
    // `collect --unused 0` frees a deleted file whatever the archive has, and `verify` rightly misses it.
    [[nodiscard]] bool is_about_freed_file(const error& why) const;
    // Whether `pending` names a file whose bytes lost disks have taken, while its reference has survived.
    [[nodiscard]] bool is_about_lost_file(const std::string& reason) const;

private:
    struct file {
        std::string area;
        std::string key;
        std::string by;
        std::int64_t begun_ms = 0;
        attachment what = {};
        std::vector<std::string> kept_by = {}; // when that was confirmed
        bool has_rival = false;                // an earlier file of its key, which may win
        bool may_be_replaced = false;          // or deleted
        bool is_in_healed_world = false;
    };

    void attach(host& at, const std::string& area, const std::string& key,
                random_generator& random);
    bool note_write(const std::string& key); // whether the key had a file
    void await_kept(host& at, std::size_t number);
    [[nodiscard]] static bool names(host& at, const file& one);
    [[nodiscard]] bool may_be_lost(const file& one) const;

    workload_setting& in_;
    std::vector<file> files_;
};

} // namespace weft::sim
