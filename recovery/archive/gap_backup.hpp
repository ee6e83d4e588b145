#pragma once
#include "recovery/archive/backup_lease.hpp"
#include "recovery/archive/run_shipper.hpp"

#include <memory>
#include <optional>
#include <string>

namespace weft {

class engine_port;

// Makes the full backup that closes a gap in the archive: runs that the archive lacks, and no log has any
// more. Only one member makes it. The first one by name begins at once, and each later one leaves those
// before it some rounds of time. Loop thread only.
class gap_backup : public std::enable_shared_from_this<gap_backup> {
public:
    // `runs` finds the gaps. `place` names the archive in events.
    gap_backup(const std::shared_ptr<engine_port>& from, const std::shared_ptr<run_shipper>& runs,
               std::string place)
        : engine_(from), runs_(runs), place_(std::move(place)) {}

    // After each round, call one of these.
    void on_gap();
    void on_no_gap();

private:
    void back_up(const std::shared_ptr<engine_port>& engine);
    void rescan_archive();
    void report_failure(const error& why);

    std::weak_ptr<engine_port> engine_;
    std::weak_ptr<run_shipper> runs_;
    std::string place_;
    bool in_progress_ = false;
    std::optional<instant> gap_since_;
    std::shared_ptr<backup_lease> lease_;
    bool lease_failure_reported_ = false;
};

} // namespace weft
