#pragma once
#include "replica/state/catalogue.hpp"
#include "replica/state/keyspace.hpp"
#include "replica/types/devices.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

// The devices of a cluster, as the common area keeps them: docs/internals/formats.md, "Devices". Names are
// without device_name_prefix.
namespace weft {

struct listed_device {
    std::string name;
    std::string token_hash;
    device_settings settings; // what all concurrent edits allow
    std::uint64_t made_ms = 0;
    std::string made_at;
};

// Nothing if it is unknown here, or was revoked.
[[nodiscard]] std::optional<listed_device> find_device(const keyspace& state, std::string_view name,
                                                       std::string_view token_hash);
// More than one if members added that name at the same time.
[[nodiscard]] std::vector<listed_device> devices_named(const keyspace& state,
                                                       std::string_view name);
// Sorted by name.
[[nodiscard]] std::vector<listed_device> devices_in(const keyspace& state,
                                                    const device_range& range);
[[nodiscard]] std::uint64_t count_devices(const keyspace& state);
[[nodiscard]] bool is_revoked_device(const keyspace& state, std::string_view token_hash);
// Whether the device may be of release 0.6.0: it has said so, or was added then and has said nothing since.
[[nodiscard]] bool is_old_device(const keyspace& state, std::string_view token_hash);

// These are written below `access_key`.
[[nodiscard]] catalogue_write write_of_device_level(const std::string& token_hash,
                                                    std::uint32_t level);
[[nodiscard]] catalogue_write write_of_device(const listed_device& what);
// A mark that nothing removes, so that no concurrent edit brings the device back.
[[nodiscard]] std::vector<catalogue_write> writes_of_revocation(const listed_device& what);

} // namespace weft
