#pragma once
#include "base/reserved_key.hpp"
#include "replica/state/attachment_table.hpp"

#include <array>

// Replicated facts by which replicas decide which files to fetch and to keep.
namespace weft {

// Among the places of `archive_key`: some member archives, and does not only make backups.
inline constexpr std::string_view continuous_archive_field = "continuous";

[[nodiscard]] inline bool has_continuous_archive(const keyspace& common) {
    return common.find(std::array{archive_key, places_field, continuous_archive_field},
                       {type_kind::lww_register}) != nullptr;
}

// In an entry of the table: moved keys with a copied reference. Unlike `keys`, they give tokens no right.
inline constexpr std::string_view copied_keys_field = "copies";

// The keys that have named the file, as far as its entry knows.
[[nodiscard]] inline std::vector<std::string> keys_with_copies(const keyspace& state,
                                                               const attachment_entry& entry) {
    std::vector<std::string> out = entry.keys;
    const std::array<std::string_view, 3> path{attachments_key, entry.sha256, copied_keys_field};
    if (const object* all = state.find(path, {type_kind::map})) {
        for (const child_entry& one : all->as<map_store>().children())
            out.emplace_back(one.key.name());
    }
    return out;
}

} // namespace weft
