#pragma once
#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/backup.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace weft {

class engine_port;

// Backs up all areas of a member, one after the other, as a part of a backup of everything. Each area is open
// only while it is copied. Then it notes where all areas stand at one moment, the end. Areas that have
// changed since they were copied get their runs up to there. So a change in several areas is in the backup
// whole, or not at all. Loop thread only.
class area_backup_run : public std::enable_shared_from_this<area_backup_run> {
public:
    struct listener {
        // Before each area, and after the last one. The status has the sums of all areas so far.
        std::function<void(const backup_status& sums)> progress;
        // Once, unless the run or the member goes before. An area whose files are damaged is in the list as
        // left out. `end` is where the common area stood at the end.
        std::function<void(result<area_backups>, const time_mark& end)> done;
    };

    // `earlier` are the areas of the backup that this one builds on. An area that has not changed since then
    // gets no new backup.
    area_backup_run(const std::shared_ptr<engine_port>& member, backup_means means,
                    backup_options options, area_backups earlier, listener observer);
    void begin();
    // After `done`: takes a later end, and calls `done` again.
    void end_again();

private:
    struct open_end {
        std::shared_ptr<replica> area; // null for the common one
        time_mark moment;
    };

    void next();
    void take_end(engine_port& member);
    void close_one();
    [[nodiscard]] std::uint64_t hash_in_backup(const std::string& area) const;
    void back_up_one(engine_port& member);
    void take(const result<made_backup>& made);
    void leave_out(const error& why);
    [[nodiscard]] bool reuse(std::uint64_t hash);
    void area_done();

    std::weak_ptr<engine_port> member_;
    backup_means means_;
    backup_options options_;
    area_backups earlier_;
    listener listener_;
    std::vector<std::string> areas_;
    std::size_t at_ = 0;
    std::shared_ptr<replica> open_; // the area that is being copied
    std::unique_ptr<timer> timer_;
    area_backups made_;
    std::map<std::string, open_end> ends_; // by area; empty until the end is taken
    int ends_taken_ = 0;
    bool has_end_ = false; // the backups in `made_` lead to `ends_`, once `areas_` are done
    backup_status sums_;
};

// log_damaged names the areas that the backup `name` was made without.
[[nodiscard]] result<void> check_none_left_out(const std::string& name, const area_backups& all);

} // namespace weft
