#pragma once
#include "recovery/archive/repository.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace weft {

// How objects leave a repository in which others may write at the same time. What nothing needs is marked
// first, and deleted after `expiry_wait_ms`, if the backups that are there by then do not need it either. A
// running backup relies on nothing that is marked.
inline constexpr std::uint64_t expiry_wait_ms = 3'600'000;
inline constexpr std::string_view expired_prefix = "expired/";

struct expiry_report {
    std::vector<std::string> backups; // that go
    std::uint64_t area_backups = 0;   // how many backups of areas go
    std::uint64_t marked = 0;         // objects that go at the next call after the wait
    std::uint64_t marked_bytes = 0;
    std::uint64_t deleted = 0;
    std::uint64_t deleted_bytes = 0;
    std::uint64_t keeps_from_ms = 0; // the oldest moment that can still be restored; 0: as before
    std::string
        doubt; // why the age of things was not judged by this machine's clock; empty if it was
};

// `now_ms` is the time by this machine's clock. Where the store has a clock of its own, that one counts.
// Else, if nothing in the repository is nearly as new as this machine's clock says, that clock may be wrong:
// ages are then counted up to the newest time that is there, and no object is marked or deleted.

// Deletes a backup, with the backups of areas that only it needs. With `area`, deletes a backup of that area.
// invalid_argument names others that need it; not_found: it is not there, or no repository.
[[nodiscard]] result<expiry_report> delete_backup(object_store& store, const std::string& name,
                                                  std::uint64_t now_ms,
                                                  const std::string& area = {});

// Keeps each moment of the last `keep_ms`, and the newest `keep_full` full backups, with all that they
// need; the rest goes. not_found if something that stays is missing already, or if no repository is there:
// then nothing is deleted. The same goes for each area, and the backups of everything that stay keep their
// areas' backups. An area in which something is missing stays as it is, and the error comes at the end.
[[nodiscard]] result<expiry_report> expire(object_store& store, std::uint64_t keep_ms,
                                           std::uint64_t keep_full, std::uint64_t now_ms,
                                           bool dry_run);

// The names of marked objects.
[[nodiscard]] result<std::set<std::string>> marked_objects(object_store& store);

} // namespace weft
