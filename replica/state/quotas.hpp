#pragma once
#include "replica/state/keyspace.hpp"
#include "replica/types/devices.hpp"

#include <cstdint>
#include <string>
#include <string_view>

// How large an area may be for a device to add to it: docs/devices.md, "Quotas".
namespace weft {

struct area_usage {
    std::uint64_t state_bytes = 0; // without the next
    std::uint64_t expired_bytes = 0;
    std::uint64_t attached_bytes = 0;
};

// A device's quota, and how much of it may be used.
struct quota_share {
    // Two replicas count the same state a little differently. So a member allows more than the device does.
    static constexpr double at_member = 1.25;

    std::string_view device; // the name of its replica
    const device_quota& quota;
    double share = 1;
};

[[nodiscard]] bool fits_state(const quota_share& of, const area_usage& used);
// over_budget, for a state that does not fit. `removal` is the remedy that makes room.
[[nodiscard]] error over_quota(const quota_share& of, const area_usage& used, const keyspace& state,
                               std::string_view removal);
// over_budget, with the remedy, unless the device may attach `added_bytes`.
[[nodiscard]] result<void> check_attachment_quota(const quota_share& of, const area_usage& used,
                                                  std::uint64_t added_bytes);
// A warning with the remedy; empty below 80 % of each bound.
[[nodiscard]] std::string why_nearly_full(const quota_share& of, const std::string& area,
                                          const area_usage& used);

} // namespace weft
