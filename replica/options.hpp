#pragma once
#include "base/compress.hpp"
#include "base/format_level.hpp"
#include "base/ids.hpp"
#include "base/limits.hpp"
#include "base/store_options.hpp"
#include "base/tls_files.hpp"
#include "resolve/rules.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// When the log is made durable (fdatasync).
enum class sync_policy : std::uint8_t {
    commit,   // at once; own changes leave the replica only when durable
    interval, // every limits::sync_interval_ms; own changes leave at once
    none, // every limits::lazy_sync_interval_ms, when an acknowledgement of this replica asks for it,
          // and at a clean stop; own changes leave at once
};
[[nodiscard]] std::string_view to_string(sync_policy policy);

struct replica_options {
    std::string name = {};                // of this member; 1 to 64 bytes
    std::string cluster = "weft";         // replicas of other clusters are refused
    std::string region = {};              // free text
    std::vector<std::string> listen = {}; // URLs
    std::vector<std::string> peers = {};  // URLs; with this replica the configured members
    // URLs of members of a cluster: one that answers is enough. This replica joins it, learns all others
    // from it, and they learn this one.
    std::vector<std::string> join = {};
    // Where other members reach this one, if that is neither the first of `listen` nor found by them.
    std::string advertise = {};
    // For links over tls: and wss:, with which members know each other.
    tls_files tls = {};
    // To be the primary, if the cluster has one (replica::enable_primary): higher is rather.
    std::uint32_t priority = 100;
    bool observer = false;  // never the primary, and without a vote
    bool read_only = false; // local writes are refused; then it is an observer, too
    // For a member that was removed for good: it begins anew, joins, and writes again what only its directory
    // has: recovery/rejoin.hpp. Done once, however often it starts so.
    bool rejoin = false;
    sync_policy sync = sync_policy::commit;
    codec packed = codec::lz4; // for own runs of 128 bytes and more, where it pays
    // An event tells when a peer is that far behind; 0 for never.
    std::uint64_t lag_warning_ms = 10'000;
    std::uint64_t lag_critical_ms = 60'000;
    std::uint64_t state_bytes_max = limits::state_bytes_max;
    // Memory for what is on its way: limits::buffer_bytes_min at least. At its bound writers and peers wait.
    std::uint64_t buffer_bytes_max = limits::buffer_bytes_max;
    // A snapshot is taken when the log grew by so much since the last one, or after so long, if it grew
    // at all; 0 for never.
    std::uint64_t snapshot_log_bytes = limits::snapshot_log_bytes;
    std::uint64_t snapshot_interval_ms = limits::snapshot_interval_ms;
    // What snapshots made superfluous is kept for members that did not confirm it until the log is this
    // large; who lacks it then fetches the state.
    std::uint64_t log_bytes_max = limits::log_bytes_max;
    std::uint64_t log_segment_bytes = limits::segment_bytes_target;
    // What settles concurrent writes, and where. The same on every replica: they compare.
    rules conflict_rules = {};
    // Of the audit trail, what is older or more than that goes, by segments: limits::audit_age_ms_min and
    // limits::audit_bytes_min at least.
    std::uint64_t audit_age_ms_max = limits::audit_age_ms_max;
    std::uint64_t audit_bytes_max = limits::audit_bytes_max;
    // Where callbacks run: for an application with an event loop of its own, or one that does them once a
    // frame. It is given tasks, from any thread, and runs them in order. Without it weft's threads do.
    std::function<void(std::function<void()> task)> callbacks = {};
    // All members of a cluster may archive at the same place: recovery/archive/archiver.hpp.
    archive_options archive = {};
    backup_schedule backups = {};
    // replica::close waits at most so long until linked peers and the archive have the last changes; 0: it
    // does not wait.
    std::uint64_t close_ms_max = limits::close_ms_max;
    // The areas that this member takes, beside the common one: docs/areas.md. Who names any is a partial
    // member, also after a start without them; {""} names the common area alone. {"*"} makes it a full member
    // again. A member that never named any is a full one, and holds all areas.
    std::vector<std::string> hold = {};
    // Set by weft in the options of an area: its name. open_replica refuses it from applications.
    std::string area = {};

    // Of the options of a replica that is open.
    [[nodiscard]] bool is_partial() const { return !hold.empty(); }
    // Whether it neither votes nor becomes the primary.
    [[nodiscard]] bool observes() const { return observer || read_only || is_partial(); }
};

// What an acknowledgement of a change means.
struct ack_level {
    enum class kind : std::uint8_t { memory, disk, replicated, majority };
    kind what = kind::disk;
    std::uint32_t members = 1; // for replicated: disks that hold it, this replica's among them

    static constexpr ack_level memory() { return {kind::memory, 0}; } // lost with the process
    static constexpr ack_level disk() { return {kind::disk, 1}; }     // survives a power cut
    static constexpr ack_level replicated(std::uint32_t k) { return {kind::replicated, k}; }
    static constexpr ack_level majority() {
        return {kind::majority, 0};
    } // of the configured members
};

// The ids that a replica had before, oldest first, those that wrote nothing among them: others may have sent
// rights on bounded counters to any. The replica spends the rights of all but the first `unclaimed`.
struct earlier_ids {
    std::vector<replica_id> ids;
    std::size_t unclaimed = 0;

    void add(replica_id before, bool inherits);
    bool operator==(const earlier_ids&) const = default;
};

// Who a replica is in this life of its process.
struct replica_identity {
    replica_id id{};
    replica_id predecessor{}; // the last id before under which it wrote, 0 if none
    // If given, a start needs a snapshot of at least the runs before it: a peer's state is in that, and in
    // no log.
    std::optional<log_index> base = {};
    // What is beside it, so that what is gone is missed: where the log begins, and the snapshots that are
    // kept, oldest first. There may be more.
    log_index log_first{};
    std::vector<log_index> snapshots = {};
    replica_id forked{}; // the first id before of which peers have another history, 0 if none
    earlier_ids earlier = {};
    std::vector<member_format> formats = {}; // that members read
    std::vector<std::string> met = {};       // configured peers that answered once, by URL
    bool awaits_state = false; // it started empty, and has not what its peers had then
    // This machine's clock was behind those of most others, so stamps followed theirs.
    bool clock_behind = false;
};

} // namespace weft
