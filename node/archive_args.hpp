#pragma once
#include "recovery/archive/backup.hpp"
#include "recovery/archive/restore.hpp"
#include "recovery/archive/revert.hpp"

#include <cstdint>
#include <string>
#include <vector>

// The arguments of the commands about archives and backups.
namespace weft {

struct backup_command {
    std::string dir;
    std::string url;
    std::string area; // back up only this area
    backup_options options;
    bool new_archive = false; // replaces an archive that is gone for good
    bool json = false;
};

struct backups_command {
    enum class what : std::uint8_t { list, show, verify, repair, remove, expire, timelines };
    what asked = what::list;
    std::string url;
    std::string name; // of a backup
    std::string area; // the command is about that area alone
    store_options store;
    bool fast = false;                        // verify: only checksums
    std::optional<std::uint64_t> cache_bytes; // verify
    std::string export_to;                    // timelines: a file, or "-"
    bool drop = false;
    bool yes = false;
    std::uint64_t keep_days = 0;
    std::uint64_t keep_full = 1;
    bool dry_run = false;
    bool json = false;
};

struct restore_command {
    std::string url;
    std::string dir;
    restore_options options;
    std::string report_file; // for a drill: gets the JSON, too
    bool json = false;
};

struct revert_command {
    bool yes = false; // print no summary, and ask for no confirmation
    std::string dir;
    std::string area;
    revert_request what;
    bool forget = false; // forgets a revert that a lost member left unfinished
    bool json = false;
};

} // namespace weft
