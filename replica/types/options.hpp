#pragma once
#include "base/compress.hpp"
#include "base/encryption_key.hpp"
#include "base/limits.hpp"
#include "base/result.hpp"
#include "base/store_options.hpp"
#include "base/tls_files.hpp"
#include "election/primary_settings.hpp"
#include "replica/types/cache_status.hpp"
#include "resolve/rules.hpp"
#include "transport/maker.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// When the log is made durable (fdatasync).
enum class sync_policy : std::uint8_t {
    commit,   // at once; own changes leave the replica only when durable
    interval, // every limits::sync_interval_ms; own changes leave at once
    // Every limits::lazy_sync_interval_ms, when an acknowledgement of this replica needs it, and at a clean
    // stop. Own changes leave at once.
    none,
};
[[nodiscard]] std::string_view to_string(sync_policy policy);

// Whether the bytes on a member's links have a price: docs/lines.md.
enum class line_kind : std::uint8_t { unmetered, metered };

// How a member that is behind catches up, where a peer's log still reaches back.
enum class catch_up_policy : std::uint8_t {
    automatic, // `difference` on a link with a metered end, else `log`
    log,       // it gets every change
    difference, // it gets only what differs, where that is much less. Subscribers learn which keys changed
};

// What an acknowledgement of a change means.
struct ack_level {
    // Where the change must be. The functions below make a level of each kind.
    enum class kind : std::uint8_t { memory, disk, replicated, majority };
    kind what = kind::disk;
    std::uint32_t members = 1; // for replicated: disks that hold it, this replica's among them

    static constexpr ack_level memory() { return {kind::memory, 0}; } // lost with the process
    static constexpr ack_level disk() { return {kind::disk, 1}; }     // survives a power cut
    // On the disks of `k` members, this one among them.
    static constexpr ack_level replicated(std::uint32_t k) { return {kind::replicated, k}; }
    // A majority of the configured members.
    static constexpr ack_level majority() { return {kind::majority, 0}; }
};

// The level of a write for which nobody has chosen one. It is `disk`, unless the sync policy puts syncs off.
[[nodiscard]] constexpr ack_level default_ack(sync_policy sync) {
    return sync == sync_policy::commit ? ack_level::disk() : ack_level::memory();
}

// How a replica is opened: see open_replica. Every field has a default.
struct replica_options {
    // Of this member; 1 to 64 bytes. Empty: the directory's own, or else HOST-DIRECTORY.
    std::string name = {};
    // Replicas of other clusters are refused. Empty: the directory's own, which a restore may have chosen.
    std::string cluster = "weft";
    std::string region = {};              // free text
    std::vector<std::string> listen = {}; // URLs
    std::vector<std::string> peers = {};  // URLs; these and this replica are the members
    // URLs of members of a cluster to join. One that answers is enough: this replica learns all other members
    // from it, and they learn of this replica.
    std::vector<std::string> join = {};
    // The URL at which other members reach this one. Needed only if that is not the first of `listen`, and
    // they do not find it by themselves.
    std::string advertise = {};
    // The certificates by which members recognise each other on tls: and wss: links.
    tls_files tls = {};
    // A member with a higher priority is preferred as the primary (replica::enable_primary).
    std::uint32_t priority = 100;
    bool observer = false;  // never the primary, and without a vote
    bool read_only = false; // local writes are refused; then it is an observer, too
    // For a member that was removed for good. It starts anew, joins, and writes again the changes that only
    // its directory has: recovery/rejoin.hpp. That happens once, however often it starts with this option.
    bool rejoin = false;
    sync_policy sync = sync_policy::commit;
    codec packed = codec::lz4; // for own runs of 128 bytes and more, where it pays
    // An event is reported when a peer is this far behind; 0 for never.
    std::uint64_t lag_warning_ms = 10'000;
    std::uint64_t lag_critical_ms = 60'000;
    std::uint64_t state_bytes_max = limits::state_bytes_max; // of each area, with its packed keys
    // The memory for data in transit, at least limits::buffer_bytes_min. When it is used up, writers and
    // peers wait.
    std::uint64_t buffer_bytes_max = limits::buffer_bytes_max;
    // A snapshot is taken when the log has grown by `snapshot_log_bytes` since the last one. One is also
    // taken after `snapshot_interval_ms`, if the log has grown at all; that time counts across starts.
    // 0 means never. Named areas take snapshots only by the size of their log.
    std::uint64_t snapshot_log_bytes = limits::snapshot_log_bytes;
    std::uint64_t snapshot_interval_ms = limits::snapshot_interval_ms;
    // Log that snapshots have made superfluous is kept for members that have not confirmed it, until the log
    // is this large. After that, a member that lacks it fetches the state.
    std::uint64_t log_bytes_max = limits::log_bytes_max;
    std::uint64_t log_segment_bytes = limits::segment_bytes_target;
    // The rules that settle concurrent writes. A member stores them in the cluster: see `rules_revision`. If
    // the cluster has other rules, those hold, and these only supply functions.
    rules conflict_rules = {};
    // Segments of the audit trail are dropped beyond this age or this size. The least values are
    // limits::audit_age_ms_min and limits::audit_bytes_min.
    std::uint64_t audit_age_ms_max = limits::audit_age_ms_max;
    std::uint64_t audit_bytes_max = limits::audit_bytes_max;
    // Runs the callbacks, for an application that has an event loop of its own or runs them once a frame.
    // This function is given tasks from any thread, and must run them in order. Without it, weft's threads
    // run them.
    std::function<void(std::function<void()> task)> callbacks = {};
    // All members of a cluster may archive at the same place: recovery/archive/archiver.hpp.
    archive_options archive = {};
    backup_schedule backups = {};
    // replica::close waits at most so long until linked peers and the archive have the last changes; 0: it
    // does not wait.
    std::uint64_t close_ms_max = limits::close_ms_max;
    // The areas that this member holds beside the common one: docs/areas.md. A member that names any is a
    // partial member, also after a later start without them. {""} names the common area alone. {"*"} makes
    // the member a full one again. A member that never named any is a full one, and holds all areas.
    std::vector<std::string> hold = {};
    // Bounds the states of all areas that are in memory, together. Beyond it, writes that add something are
    // refused. So they are where the machine, the cgroup or the process would run out. 0: only there.
    std::uint64_t memory_bytes_max = 0;
    // While a holder of an area is away, expired objects stay hidden for so long. Then they are removed.
    std::uint64_t expired_wait_ms_max = limits::expired_wait_ms_max;
    // This is the first member of a new cluster, though it has `peers`, `join` or a used archive. So it
    // awaits no state and no restore. Give this at the first start only: after a lost disk it would be false.
    bool new_cluster = false;
    // The areas whose data goes before that of others on this member's links, in both directions:
    // docs/lines.md. "" is the common area.
    std::vector<std::string> first = {};
    // Caps each link of this member, in each direction. At least 1,024, or 0 for no cap.
    std::uint64_t rate_bytes_per_s = 0;
    // Transports of your own, by the scheme of their URLs: docs/transports.md.
    std::map<std::string, transport_maker> transports = {};
    // An HTTP proxy for all links that this member dials over TCP: http://[USER:PASSWORD@]HOST:PORT.
    std::string proxy = {};
    // One metered end makes a link metered. A metered member does not vote, and relays only if it must.
    line_kind line = line_kind::unmetered;
    catch_up_policy catch_up = catch_up_policy::automatic;
    // With a metered line: the time between two keep-alives, and between two dials at most. 1 s to 1 h.
    // The default is below the 60 s after which many web proxies close an idle connection.
    // An idle device on a free line also pings so often, but at least every 25 s.
    std::uint64_t keep_alive_ms = 50'000;
    // Every write and every transaction returns only when its change has this level, as after commit::wait.
    // After `ack_timeout_ms` it returns timed_out, and the change stays. Unset, it is default_ack(sync), or
    // `memory` where writers cannot wait (replica_home::writers_can_wait).
    std::optional<ack_level> ack = {};
    std::int64_t ack_timeout_ms = 30'000;
    // The directory is opened in place of its own program, and without that program's options. The replica
    // dials nobody, and leaves its entry in the list of members as it is. It takes links that it is given.
    bool stands_in = false;
    // Encrypts a new directory, and opens an encrypted one: docs/security.md. Each member has its own key.
    encryption_key dir_key = {};
    // URLs at which this member serves devices: docs/devices.md. Only a full member can.
    std::vector<std::string> listen_devices = {};
    // The file with the secret of these listeners. All members that serve devices have the same.
    std::string device_key = {};
    // The addresses that invitations name. Empty: those of `listen_devices`.
    std::vector<std::string> advertise_devices = {};
    // Makes this replica a device: the text that replica::add_device gave, or a file with it. The directory
    // remembers it, and the name and the cluster come from it. `peers` may name other addresses than the
    // invitation does.
    std::string invitation = {};
    // A partial member or a device fetches an attachment only when somebody reads it: docs/attachments.md.
    bool attachments_on_demand = false;
    // For tests: every step ends with a check of the invariants of sessions and links.
    bool checks_steps = false;
    // With `attachments_on_demand`: beyond so many bytes it drops files that a full member keeps. 0: never.
    std::uint64_t attachment_cache_bytes = 0;
    // After a restore, this device waits for replica::reset instead of healing by itself.
    bool manual_reset = false;
    // The network is private: other machines may reach a listener without TLS.
    bool insecure_listen = false;
    // Keys beyond so much memory are packed into files, where they are slower to use: docs/large-stores.md.
    // All areas share it. By default it is 256 MiB, but at most a quarter of the memory that
    // the process may have. `unlimited_cache` keeps all keys in memory. That is the default with
    // `memory_bytes_max`, and in a simulation.
    std::optional<std::uint64_t> cache_bytes = {};
    // The process does little but run this replica, as `weft serve` does. The default of `cache_bytes` is
    // then half of its memory.
    bool is_dedicated = false;
    // Further URLs at which other members reach this one, such as a radio beside a LAN. At most
    // limits::further_addresses_max. Others try the first address, and then these in their order.
    std::vector<std::string> advertise_also = {};
    // Above 0, a member stores `conflict_rules` in the cluster under this revision, unless the cluster has
    // this revision or a higher one. All members and devices then read by them. A device or a read-only
    // member ignores this. With 0, weft chooses the revision: it stores the rules if the cluster has none, or
    // if the cluster has those that this directory was given before.
    std::uint64_t rules_revision = 0;
    // Functions that stored rules may name, beside those in `conflict_rules`.
    std::vector<strategy> resolvers = {};
    // Writes that add data are refused as soon as the next snapshot would not fit on the disk. Data can then
    // take less than half of the disk, but a small deletion ends the refusal: docs/disk.md.
    // Unset, it turns on as soon as that snapshot fits, so that a node whose disk is half full takes writes.
    std::optional<bool> keep_snapshot_room = {};
    // On loopback, every user of this machine may do everything without a login: at `listen`, and at the
    // servers of weft::serve. Otherwise only the user of this process and root may: docs/security.md.
    bool trust_local_users = false;
    // The cluster is to have a primary: docs/failover.md. If it has never had one, this member enables it
    // with these settings, once every address of `join` has answered. Later changes need
    // replica::change_primary.
    std::optional<primary_settings> primary = {};
    // Where the application's own clients reach this member. All members see it as primary_status::url.
    std::string service_url = {};
    // Called once, like other callbacks, if the replica stops because its disk has failed. From then on every
    // call returns this error. Destroy the replica and open it again, or end the program: docs/embedding.md.
    std::function<void(const error& cause)> on_failure = {};

    // Whether `hold` makes this a partial member.
    [[nodiscard]] bool is_partial() const { return !hold.empty(); }
    // Whether it neither votes nor becomes the primary.
    [[nodiscard]] bool observes() const {
        return observer || read_only || is_partial() || line == line_kind::metered;
    }
};

} // namespace weft
