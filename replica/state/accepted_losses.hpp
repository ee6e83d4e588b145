#pragma once
#include "replica/state/catalogue.hpp"
#include "replica/state/keyspace.hpp"
#include "replica/types/devices.hpp"

#include <functional>
#include <vector>

// An operator's decisions that devices may drop what the cluster has lost: docs/internals/formats.md,
// "Devices".
namespace weft {

struct accepted_loss {
    resume_options scope;
    std::uint64_t made_ms = 0;
    std::vector<replica_id> ids = {}; // that the members had then
};

// Those that hold at a member: since they were made, no member was restored, and this one has not begun anew.
// `had` says whether a replica id is, or was, that of its directory.
[[nodiscard]] std::vector<accepted_loss>
accepted_losses_in(const keyspace& state, const std::function<bool(replica_id)>& had);
// When the newest one for that device was made; 0 if there is none. The name has no device_name_prefix.
[[nodiscard]] std::uint64_t accepted_loss_ms(const std::vector<accepted_loss>& all,
                                             std::string_view device);
// Below `access_key`. Decisions about earlier restores are removed.
[[nodiscard]] std::vector<catalogue_write> writes_of_accepted_loss(const keyspace& state,
                                                                   const accepted_loss& what);

} // namespace weft
