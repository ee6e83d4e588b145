#pragma once
#include "recovery/archive/parcel.hpp"

#include <optional>
#include <string>
#include <vector>

// Keeps a repository quick to list: many small objects become few large ones with the same runs and marks.
// A merge only adds objects, and says which are needless then. An object is needless only if a larger one
// holds all of it, so several members may merge at once. Calls block, as the store's do.
namespace weft {

struct merge_step {
    std::vector<std::string> objects; // packs of one origin, marks of one member, or parcels
    // The result is one parcel with this time and count of merges. Without it, parcels are unpacked.
    std::optional<parcel_name> parcel = {};
};

// Parcels are merged in tiers, so that a reader has few to look into. All are unpacked once one is
// `keep_ms` old, or once they are large.
[[nodiscard]] result<std::vector<merge_step>>
plan_parcel_merges(object_store& whole, std::uint64_t now_ms, std::uint64_t keep_ms);

// The merges that pay in one area, or in the common one. Each byte is written again only a few times. No
// merge spans a full backup, so expiry can still delete all that is older than one.
[[nodiscard]] result<std::vector<merge_step>> plan_merges(object_store& whole,
                                                          const std::string& area);

// Gives the objects that are needless now. What is damaged, or gone, is left out.
[[nodiscard]] result<std::vector<std::string>> merge_objects(object_store& whole,
                                                             const merge_step& step);

// Unpacks and removes the parcels that have something older than `before_ms`, so that it can expire.
[[nodiscard]] result<void> unpack_parcels(object_store& whole, std::uint64_t before_ms);

} // namespace weft
