#pragma once
#include "base/env.hpp"
#include "replica/storage/snapshot_store.hpp"

#include <optional>
#include <string>

namespace weft {

// A note in the replica's directory about a full backup in progress, so that the next backup can continue it.
// If the note is missing or out of date, the next backup starts over.
struct backup_marker {
    static constexpr std::uint64_t use_ms = 3'600'000; // an older backup is not continued

    std::string place;
    std::string name;
    snapshot_info snapshot;
    std::uint64_t begun_ms = 0; // Unix milliseconds
};

[[nodiscard]] std::optional<backup_marker> read_backup_marker(disk& files);
void write_backup_marker(disk& files, const backup_marker& what);
void remove_backup_marker(disk& files);

} // namespace weft
