#pragma once
#include "replica/areas/area_store.hpp"
#include "replica/areas/pending_changes.hpp"
#include "replica/history/expiry_reports.hpp"
#include "replica/types/attachment.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// What a member knows of an area without opening it. Kept in the file `area.weft` of the area's directory:
// docs/internals/formats.md.
struct area_summary {
    // The area was closed cleanly. Otherwise its files may hold more than the numbers below say.
    bool closed = false;
    bool awaits_state = false;
    std::uint64_t hash = 0; // as in area_standing
    std::uint64_t objects = 0;
    std::uint64_t state_bytes = 0;
    std::uint64_t disk_bytes = 0;
    std::uint64_t only_here = 0; // as in area_status
    std::uint64_t conflicts_waiting = 0;
    std::uint64_t archived_at = 0; // a hash of the URL of an archive that has all of it; else 0
    area_store::doubts doubted;    // as they were when the area was last opened
    std::vector<std::string> partial_holders;
    // The earliest expiry of any object, and the earliest among the objects that `objects` counts. Both are 0
    // if nothing expires.
    std::uint64_t first_moment_ms = 0;
    std::uint64_t next_moment_ms = 0;
    std::uint64_t conflicts_failing = 0; // as in replica_status, like the next two
    std::uint64_t conflicts_out_of_bounds = 0;
    std::uint64_t unclaimed_counters = 0;
    bool removed = false; // as is_removed_area
    // As they were when the area was closed, without `area` and `wanted`. Nothing if nobody counted them.
    std::optional<attachment_totals> attachments;
    std::optional<area_pending> pending; // the same
    std::uint64_t rules_version = 0;     // rules::effect_version, when the conflicts were counted
    std::uint64_t conflicts = 0;         // also those that a rule has decided
    // The file does not have the rest. An area with expired objects is opened after a start.
    std::uint64_t expired_objects = 0;
    std::uint64_t expired_bytes = 0;
    expiry_outlook expiry;

    bool operator==(const area_summary&) const = default;
};

// A file in the member's own directory, with area_discovery::note. It says that this full member may lack
// areas of its cluster: it was partial, or it started empty.
inline constexpr std::string_view promoted_name = "promoted.weft";

// Nothing if the file is not there, or is of a later release.
[[nodiscard]] std::optional<area_summary> read_summary(disk& files);
[[nodiscard]] result<void> write_summary(disk& files, const area_summary& what);

} // namespace weft
