#pragma once
#include <string_view>

namespace weft {

// Keys with this prefix hold what weft itself replicates. No prefix, rule, listing or subscription of a user
// covers them.
inline constexpr std::string_view reserved_prefix{"\0weft", 5};

// A map of the archive: under `restored_field` the ids of the repositories from which this cluster was
// restored, under `places_field` those to which it archives (recovery/archive/known_archives.hpp), and the
// revert that is under way (recovery/archive/revert_record.hpp).
inline constexpr std::string_view archive_key{"\0weft-archive", 13};
inline constexpr std::string_view restored_field = "restored";
inline constexpr std::string_view places_field = "places";

// What members know of the primary (election/primary_record.hpp), and the settings that they chose for it.
inline constexpr std::string_view primary_key{"\0weft-primary", 13};

// Who may use nodes over HTTP from other machines: replica/types/access.hpp.
inline constexpr std::string_view access_key{"\0weft-access", 12};
// Its map of the tokens, by their hashes.
inline constexpr std::string_view access_tokens_field = "tokens";
// Its map of the devices: replica/state/device_list.hpp.
inline constexpr std::string_view devices_field = "devices";
// Its map of the tokens of revoked devices.
inline constexpr std::string_view revoked_devices_field = "revoked";
// Its map of the format levels that devices read, by the hashes of their tokens.
inline constexpr std::string_view device_levels_field = "levels";
// Its map of the restores after which devices are not served.
inline constexpr std::string_view paused_devices_field = "paused";

// In an area: the partial members that hold it, as the fields of a map (replica/cluster/area_holders.hpp).
inline constexpr std::string_view holders_key{"\0weft-holders", 13};

// The ids of members, by name, where their changes alone would not tell: replica/history/member_ids.hpp.
inline constexpr std::string_view member_ids_key{"\0weft-ids", 9};

// The bounded counters whose concurrent creations a person has settled: replica/state/hidden_counters.hpp.
inline constexpr std::string_view settled_counters_key{"\0weft-counters", 14};

// Which counters, texts and lists were lately written anew: replica/state/copy_notes.hpp.
inline constexpr std::string_view copies_key{"\0weft-copies", 12};

// What each holder has seen expire: replica/history/expiry_reports.hpp.
inline constexpr std::string_view expiry_reports_key{"\0weft-expired", 13};

// Which indexes all members keep: replica/history/indexes.hpp.
inline constexpr std::string_view indexes_key{"\0weft-indexes", 13};

// The conflict rules of the cluster: replica/state/stored_rules.hpp.
inline constexpr std::string_view rules_key{"\0weft-rules", 11};

// Verdicts on forks, and which void changes were written again: replica/state/fork_notes.hpp.
inline constexpr std::string_view forks_key{"\0weft-forks", 11};

// Where each replica id went on after a start: replica/state/start_marks.hpp.
inline constexpr std::string_view starts_key{"\0weft-starts", 12};

// What a Hello would tell, for bundles: replica/bundle_facts.hpp.
inline constexpr std::string_view bundle_facts_key{"\0weft-hello", 11};

// The attachments of an area: replica/state/attachment_table.hpp.
inline constexpr std::string_view attachments_key{"\0weft-attachments", 17};

// The format level that an area needs: replica/state/area_level.hpp.
inline constexpr std::string_view level_key{"\0weft-level", 11};

// The area was removed: replica/areas/area_removal.hpp.
inline constexpr std::string_view removed_area_key{"\0weft-removed", 13};

// An increment of a new name makes a register where this key exists, and in areas whose names begin with
// `redis_area_prefix`.
inline constexpr std::string_view registers_key{"\0weft-registers", 15};
inline constexpr std::string_view redis_area_prefix = "redis:";

// Whether a key belongs to weft itself: it begins with reserved_prefix.
[[nodiscard]] constexpr bool is_reserved(std::string_view key) {
    // The first character decides nearly always, and costs no call.
    return !key.empty() && key.front() == reserved_prefix.front() &&
           key.starts_with(reserved_prefix);
}

} // namespace weft
