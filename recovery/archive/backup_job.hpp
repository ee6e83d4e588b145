#pragma once
#include "recovery/archive/backup.hpp"

namespace weft {

class engine_port;

enum class backup_role : std::uint8_t {
    asked_for,
    replaces_archive, // as in replace_archive
    part,             // as in begin_area_backup
};

// The steps of one backup, after backup.cpp has checked the request. The replica keeps the job until it ends.
// On the loop.
void run_backup(const std::shared_ptr<engine_port>& engine, const backup_means& means,
                const backup_options& options, backup_role as,
                std::function<void(const result<made_backup>&)> done,
                std::optional<backup_end> end = {});

} // namespace weft
