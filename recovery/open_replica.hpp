#pragma once
#include "base/env.hpp"
#include "recovery/archive/archiver.hpp"
#include "recovery/disk/encrypted_disk.hpp" // IWYU pragma: export
#include "recovery/repair.hpp"
#include "replica/api/replica.hpp"
#include "transport/registry.hpp"
#include "transport/streams.hpp" // IWYU pragma: export

#include <functional>
#include <memory>
#include <string>

namespace weft {

// What an application or a simulator supplies to open a replica in an environment of its own.
struct replica_home {
    env doors; // `doors.files` is the replica's directory; open_with_key encrypts it
    transport_registry& transports;
    // As replica_options::on_failure, but at once and on the loop, also during the start. May be empty.
    std::function<void(const error&)> on_fatal;
    archive_environment archive = archive_environment::real();
    // Keys are packed by default, and writes are refused before the process runs out of memory. A simulation
    // turns that off.
    bool guards_memory = true;
    // The application never writes on the loop's thread, where nothing can wait. The option `ack` needs that.
    // Without it, a write returns once it is in memory.
    bool writers_can_wait = false;
    // For replica_options::listen_devices: transports that hide the links of devices and prove the member to
    // them, and the pin by which invitations name the member's key. Null if no devices are served.
    transport_registry* device_transports = nullptr;
    std::function<std::string()> device_pin = [] { return std::string(); };
};

// Opens the replica in a directory, or makes a new one if the directory is empty. It locks the directory,
// replays the log and chooses the replica id; the id is new whenever a dot could be used twice. Then it
// listens and dials. Blocks. Call it on the loop, or before the loop runs.
//
//   errors  locked: another process has the directory. log_damaged: names file, offset and remedy.
//           wrong_cluster: the directory belongs to another cluster. invalid_argument: a name or URL
//           wrong_key: `dir_key` is missing or wrong, or the directory is not encrypted
//           disk_full: only for a new directory. One with a log opens on a full disk: it reads and sends, and
//           refuses writes until there is space
[[nodiscard]] result<std::unique_ptr<replica>> open_replica(replica_home home,
                                                            const replica_options& options);

// A replica with a real environment of its own: a loop in its own thread, a directory, and TCP, Unix and
// in-process links. Replicas in one process reach each other at `inproc:NAME`. Use it like a pointer to the
// replica.
//
// The replica runs only in the process that opened it, so open replicas after a fork() or daemon(3). In a
// forked child its files and sockets are closed, and every call answers `closed`. Destroying it there does
// not affect the parent.
class durable_replica {
public:
    // Takes over the replica. The other object may then only be destroyed or assigned to.
    durable_replica(durable_replica&&) noexcept;
    // Closes this object's replica, and takes over the other one.
    durable_replica& operator=(durable_replica&&) noexcept;
    // Closes the replica.
    ~durable_replica();

    // The replica lives as long as this object. `auto& r = **weft::open_replica(...)` is closed already, and
    // Clang warns there. Keep what open_replica gives:
    //   auto opened = weft::open_replica(...); weft::replica& r = **opened;
    [[nodiscard]] replica& operator*() const WEFT_BORROWED { return get(); }
    // The replica, for calls.
    [[nodiscard]] replica* operator->() const WEFT_BORROWED { return &get(); }

    // Links with a peer that has dialed, over a stream that you have accepted. `peer` names it in messages.
    // From any thread.
    void accept(own_stream stream, std::string peer = "stream:") const;
    // The same for a slow line. Of `how`, only the limits count.
    void accept(own_stream stream, std::string peer, const stream_options& how) const;
    // The same for a peer that has dialed "tls+NAME:". invalid_argument if this member has no secret and no
    // certificate. A peer that fails the handshake is reported by the event `connections.refused`.
    [[nodiscard]] result<void> accept_tls(own_stream stream, std::string peer = "tls+stream:",
                                          const stream_options& how = {}) const;

private:
    friend result<durable_replica> open_replica(std::string, replica_options,
                                                std::function<void(const log_event&)>);
    struct parts;
    struct end {
        void operator()(parts* owned) const;
    };
    explicit durable_replica(std::unique_ptr<parts, end> owned);
    [[nodiscard]] replica& get() const;
    std::unique_ptr<parts, end> parts_;
};

// Opens a replica with a real environment in `directory`, which is made if it is missing. `on_event` gets
// events about links, peers and warnings, and is called like other callbacks. Without it, warnings go to
// standard error. If the disk fails, the replica stops: see replica_options::on_failure.
//
//   auto r = weft::open_replica("/var/lib/app", {.name = "berlin", .peers = {"tcp://oslo:7411"}});
//   if (!r) return complain(r.error());
//   (*r)->counter("visits").increment();
[[nodiscard]] result<durable_replica>
open_replica(std::string directory, replica_options options,
             std::function<void(const log_event&)> on_event = {});

// Like open_replica, for a directory that must hold a replica already. Use it after the first start: if the
// directory's disk is not mounted, open_replica would begin a new replica. not_found if there is none; then
// nothing is written.
[[nodiscard]] result<durable_replica>
open_existing_replica(std::string directory, replica_options options,
                      std::function<void(const log_event&)> on_event = {});

// not_found if no replica is in `directory`, or if it does not exist. Writes nothing.
[[nodiscard]] result<void> check_replica_in(const std::string& directory);

// Repairs `directory`, in which nothing runs: see recovery/repair.hpp. not_found if there is no such
// directory, or no replica in it.
[[nodiscard]] result<repair_report>
repair_replica(const std::string& directory, const replica_options& options, bool dry_run = false);

// The name of the member whose directory that is. Empty if no replica is there, or if the directory is a
// copy, which must not take its original's name.
[[nodiscard]] std::string member_name_in(const std::string& directory);
// The same for a directory that may be encrypted; empty if `key` does not open it.
[[nodiscard]] std::string member_name_in(const std::string& directory, const encryption_key& key);

} // namespace weft
