#pragma once
#include "recovery/archive/repository.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Others may write to a repository while objects expire, so objects go in two steps. First, an object that
// nothing needs is marked. After `expiry_wait_ms` it is deleted, unless a backup needs it by then. A running
// backup relies on no marked object.
inline constexpr std::uint64_t expiry_wait_ms = 3'600'000;
// The prefix of the objects that mark others as expired.
inline constexpr std::string_view expired_prefix = "expired/";

// What `expire` or `delete_backup` has marked and deleted.
struct expiry_report {
    std::vector<std::string> backups; // the names of the deleted backups
    std::uint64_t area_backups = 0;   // how many backups of areas go
    std::uint64_t marked = 0;         // objects that go at the next call after the wait
    std::uint64_t marked_bytes = 0;
    std::uint64_t deleted = 0;
    std::uint64_t deleted_bytes = 0;
    std::vector<std::string>
        attachments; // the SHA-256 of the files among the marked and deleted objects
    std::uint64_t keeps_from_ms = 0; // the oldest moment that can still be restored; 0: as before
    std::string doubt; // why more stays than was asked for, such as a wrong clock; or empty
};

// In both functions below, `now_ms` is the time by this machine's clock. If the store has a clock of its own,
// that clock counts instead. Otherwise this machine's clock is doubted if nothing in the repository is nearly
// that new. Ages are then counted up to the newest time in the repository, and no object is marked or
// deleted.

// Deletes a backup, with the backups of areas that only it needs. With `area`, deletes a backup of that area.
// invalid_argument names others that need it; not_found: it is not there, or no repository.
[[nodiscard]] result<expiry_report> delete_backup(object_store& from, const std::string& name,
                                                  std::uint64_t now_ms,
                                                  const std::string& area = {});

// Keeps each moment of the last `keep_ms` and the newest `keep_full` full backups, with all that they need.
// Without `keep_ms`, keeps each moment since the oldest of these backups. Everything else expires, also
// the attachments that no such moment has. not_found if there is no repository, or if something that should
// stay is missing already; then nothing is deleted.
// Each area expires in the same way, and a backup that stays keeps the backups of its areas. An area in which
// something is missing is left as it is, and its error is returned at the end.
[[nodiscard]] result<expiry_report> expire(object_store& store,
                                           std::optional<std::uint64_t> keep_ms,
                                           std::uint64_t keep_full, std::uint64_t now_ms,
                                           bool dry_run);

// The names of marked objects.
[[nodiscard]] result<std::set<std::string>> marked_objects(object_store& store);
// Removes the marks of these objects. Those that are still there then stay for `expiry_wait_ms` at least.
[[nodiscard]] result<void> unmark_objects(object_store& store, const std::set<std::string>& names);

} // namespace weft
