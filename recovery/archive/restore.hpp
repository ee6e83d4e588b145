#pragma once
#include "base/env.hpp"
#include "recovery/archive/rebuild.hpp"
#include "recovery/stores/store_url.hpp"
#include "replica/types/status.hpp"
#include "topology/shape.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// What to restore, and as which cluster or member.
struct restore_options {
    wanted_moment when = {};
    std::vector<std::string> prefixes = {}; // only keys that begin so; empty: all
    // The areas to restore; empty: all. The empty name means the common area. With `replace`, the common area
    // is always restored.
    std::vector<std::string> areas = {};
    std::vector<std::string> without_areas = {}; // these are left out
    // The restored data becomes a new cluster, so that it never mixes with the old one, which may still run.
    // This is the new cluster's name. The default is the old name with "-restored-" and some digits.
    std::string as_cluster = {};
    // Instead of a new cluster: the name of a lost member. The directory gets the latest state, and becomes
    // that member of the same cluster again.
    std::string replace = {};
    std::string name = {}; // of the member that will run in the directory, if it is known
    store_options store = {};
    bool dry_run = false; // does everything except writing
    // Called with the reason each time a call of the store failed and will be tried again.
    std::function<void(const std::string& why)> waits = {};
    encryption_key dir_key = {}; // encrypts the new directory
    // Only the references are restored. Members that still have the bytes bring them.
    bool without_attachments = false;
    // Keys beyond so much memory are packed into temporary files, on the disk of the new directory. By
    // default half of the memory that is left.
    std::optional<std::uint64_t> cache_bytes = {};
    // The restored access tokens work at once, even those whose revocation the archive lacks.
    bool keep_tokens = false;
};

// What a restore has written, or would write.
struct restore_report {
    std::string cluster;
    std::string from; // as in rebuilt_state
    std::uint64_t objects = 0;
    std::uint64_t changes = 0;     // that were replayed
    std::uint64_t newest_ms = 0;   // the stamp of the newest restored change
    std::uint64_t complete_ms = 0; // all that members had at this time is restored; 0: unknown
    bool compared = false;         // the digest was compared with a member's
    std::uint64_t unchecked = 0;   // changes replayed after the last comparison
    version_vector upto;
    std::vector<std::string> open; // as in moment
    // When the latest state is restored: operations that the archive has, but only behind a gap.
    std::uint64_t left_out_operations = 0;
    std::map<std::string, std::size_t> writers; // member -> replica ids under which it wrote
    std::int64_t readable_ms = 0;               // time until the checked state was in memory
    std::int64_t writable_ms = 0;               // time until the directory was durable

    // The number of restored areas. `objects`, `changes`, `newest_ms`, `compared`, `unchecked`, `open` and
    // `left_out_operations` include the areas. The other fields above describe the common area.
    std::uint64_t areas = 0;
    // Areas that were left out because the archive lacks their past, each with the reason.
    std::vector<std::string> unknown_areas = {};
    // Changes in several areas of which only some parts were restored.
    std::vector<std::string> torn_changes = {};
    // For a time: members with restored changes that no other member had then. If the clock of such a member
    // was behind, it made them later.
    std::vector<std::string> by_own_clock = {};
    // When the latest state is restored: changes that are left out because only an ended timeline has them.
    std::uint64_t ended_changes = 0;
    // The areas whose restored moment is on a timeline that has ended. The empty name is the common area.
    std::vector<std::string> on_ended_timeline = {};
    // The devices that the restored state knows. None is served before replica::resume_devices.
    std::uint64_t devices = 0;
    std::uint64_t attachments = 0; // that were restored whole
    std::uint64_t attachment_bytes = 0;
    // Attachments whose bytes the archive lacks, and the first 100 of them, for people.
    std::uint64_t lost_attachments = 0;
    std::vector<std::string> lost_attachment_names = {};
    // A new cluster begins as a mesh without members. This is the plan that the backup had, if it was another
    // one. Give it to replica::set_topology when the members have joined.
    std::optional<plan_shape> former_plan = {};
    // Likewise, what operators had set for each member.
    std::map<std::string, member_settings> former_settings = {};
    // With `replace`: the cluster has no list of members, so the restored member knows only those that wrote
    // or archived. It must be given the others as peers, or expiry does not wait for them.
    bool may_lack_members = false;
    // The conflict rules of the member that made the backup, or of one that archived. They are not restored,
    // and a replica without them may read other values. The version is 0 if there were none, or if a release
    // before 0.6.0 wrote the archive.
    std::uint64_t rules_version = 0;
    std::vector<std::string> rules = {}; // in words
    std::uint64_t rules_revision = 0; // above 0, they are stored rules instead, and were restored
    // The restored access tokens that give no access before replica::resume_access_tokens.
    std::uint64_t paused_tokens = 0;
    // The cluster had a primary, with these settings. A new cluster has none, unless replica_options::primary
    // or replica::enable_primary gives it one. With `replace` the voters are the old ones: if most of them
    // have lost their disks, too, call fail_over with `majority_is_lost`.
    std::optional<primary_settings> former_primary = {};
};

// Makes a replica's directory from a moment in the archive at `url`. If the moment cannot be reached, nothing
// is written. A half-written directory does not open, and restoring into it starts over. A version vector or
// a change names a moment in one area: the common area, or else the first of `areas`. The other areas are
// restored to the time of that moment.
//
//   store              once it has answered, a store that fails is asked again for ten minutes
//   invalid_argument   the directory holds something else, or options that exclude each other
//   errors             as of find_moment and rebuild
[[nodiscard]] result<restore_report> restore(const std::string& url, const std::string& directory,
                                             const restore_options& options,
                                             const progress_function& progress = {});

// The same in another environment; `doors.files` is the directory. To encrypt it, use open_with_key.
// Keys are packed only with `cache_bytes`, and stay in memory.
[[nodiscard]] result<restore_report> restore(object_store& from, env environment,
                                             const restore_options& options,
                                             const progress_function& progress = {});

// locked if the directory was restored only half.
[[nodiscard]] result<void> check_restored(disk& files);

// The name of the cluster that a replica's directory belongs to; empty if no replica is there.
[[nodiscard]] std::string cluster_of(const std::string& directory);
// The same for a directory that may be encrypted; empty if `key` does not open it.
[[nodiscard]] std::string cluster_of(const std::string& directory, const encryption_key& key);

} // namespace weft
