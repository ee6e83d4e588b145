#pragma once
#include "base/env.hpp"
#include "replica/storage/transfer_store.hpp"

#include <memory>
#include <string>

namespace weft {

// A peer's snapshot on its way here: one file `transfer-<its id>-<log index>-<size>.new`, byte for byte what
// the peer has. It is no part of the replica until it was joined: a damaged one is thrown away.

// Resumes the first usable transfer file that an earlier process left, and removes the others.
// If `cluster` is empty, the state of any cluster is taken.
[[nodiscard]] result<std::unique_ptr<transfer_store>>
open_transfers(disk& files, loop& event_loop, std::string cluster, paging pages = {});

[[nodiscard]] std::string transfer_name(const transfer_ref& what);

} // namespace weft
