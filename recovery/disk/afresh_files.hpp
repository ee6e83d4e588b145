#pragma once
#include "base/env.hpp"
#include "recovery/disk/wal.hpp"
#include "replica/storage/afresh_store.hpp"
#include "replica/storage/identity_store.hpp"
#include "replica/storage/snapshot_store.hpp"

#include <memory>
#include <optional>
#include <string>

// How the files of a replica are replaced when it starts afresh: docs/internals/formats.md, "Starting
// afresh". The new snapshot, log and void changes are written under names that begin with `afresh-`. They
// count from the moment at which the identity names that snapshot as its base. Then the old files go, and the
// new ones get their names, the snapshot last.
namespace weft {

// For a start, before snapshots and log are read. Finishes a replacement that the identity has committed
// with that `base`, and removes the files of any other.
[[nodiscard]] result<void> settle_afresh(disk& files, std::optional<log_index> base);

// The arguments must outlive the store.
[[nodiscard]] std::unique_ptr<afresh_store> open_afresh_files(const env& environment,
                                                              std::string cluster, wal& log,
                                                              snapshot_store& snapshots,
                                                              identity_store& identities);

// The files of `all` whose names begin with `prefix`, by the rest of their names. `all` outlives it.
[[nodiscard]] std::unique_ptr<disk> files_with_prefix(disk& all, std::string prefix);

} // namespace weft
