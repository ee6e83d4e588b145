#pragma once
#include "recovery/archive/repository_format.hpp"
#include "recovery/stores/object_store.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Where a repository keeps the areas: docs/internals/formats.md, "Repository". Each area has a repository of
// its own below a prefix. Release 0.1.0 ignores all of these objects, and deletes none of them.
namespace weft {

inline constexpr std::string_view areas_prefix = "areas/";
inline constexpr std::string_view area_names_prefix = "area-names/";
inline constexpr std::string_view area_backups_prefix = "area-backups/";

// The objects of one area, or of the common one, as a store of their own; also those in parcels. `whole`
// outlives it.
[[nodiscard]] std::unique_ptr<object_store> open_area_objects(object_store& whole,
                                                              std::string_view area);
// The name that an object of `whole` has in its area; `name` itself if it belongs to no area.
[[nodiscard]] std::string_view name_in_area(std::string_view name);
[[nodiscard]] std::string name_in_whole(std::string_view area, std::string_view name);

// The areas that have a repository there, sorted.
[[nodiscard]] result<std::vector<std::string>> archived_areas(object_store& whole);
// The empty object that makes an area one of those.
[[nodiscard]] std::string area_name_object(std::string_view area);
// not_found, with some of the names that are there, unless `area` is one of `all`.
[[nodiscard]] result<void> check_archived(const object_store& whole,
                                          const std::vector<std::string>& all,
                                          const std::string& area);
// As open_area_objects, but not_found unless the repository is there and has that area.
[[nodiscard]] result<std::unique_ptr<object_store>> open_archived_area(object_store& whole,
                                                                       const std::string& area);

// The same error, with the area in front of its text. Unchanged for the common area.
[[nodiscard]] error in_area(std::string_view area, error why);

// An area's part of a backup of everything.
struct area_backup {
    std::string name;       // of a backup in the area's repository; empty if the area was left out
    std::uint64_t hash = 0; // of the area as that backup has it: area_hash
    std::string left_out;   // why

    bool operator==(const area_backup&) const = default;
};
using area_backups = std::map<std::string, area_backup, std::less<>>; // by area

// In the name of the backup that has what was written in an area after it was copied.
inline constexpr std::string_view closing_part_word = "-closing";

// The object that lists the areas of a backup. It is written before the manifest. Its name has the member and
// the time of the manifest, so a list that an interrupted backup left is never taken for that of another one.
[[nodiscard]] std::string area_backups_object(std::string_view backup, const backup_manifest& of);
// The time in the name of such an object.
[[nodiscard]] std::optional<std::uint64_t> area_backups_made_ms(std::string_view object);
[[nodiscard]] bytes encode(const area_backups& all);
[[nodiscard]] result<area_backups> decode_area_backups(byte_view content);
// Empty for a backup of the common area alone.
[[nodiscard]] result<area_backups> read_area_backups(object_store& whole, std::string_view backup,
                                                     const backup_manifest& of);

} // namespace weft
