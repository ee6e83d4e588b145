#pragma once
#include "base/env.hpp"
#include "clock/version_vector.hpp"
#include "replica/storage/lazy_check.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace weft {

// The files of all areas of a member. Each area gets a directory that looks like its own. All of these
// directories lie in a few shared files, and share one sync. recovery/disk/volume fulfils it on a disk. Loop
// thread only, but for the functions that say otherwise.
//
//   order      writes to all directories reach the disk in the order in which they were made. After a crash
//              the store holds the writes up to the end of some record, and no later one
//   records    writes gather in memory. A task of the loop makes one record of all that have gathered, and so
//              do each sync and `end_record_now`. No other call ends a record
//   sync       in a directory, `sync` and `sync_directory` return at once: the order already gives what their
//              callers need. The forms that call back do so when everything written before is durable
//   full disk  no write is refused for lack of space. Records wait in memory, syncs wait for them, and
//              the listener is notified
class area_store : public lazy_check {
public:
    struct listener {
        // Called before a record is ended. What this function writes is still part of that record.
        std::function<void()> before_record;
        std::function<void(bool full)> disk_full; // at each change
        std::function<void(const error&)> failed; // once; every later write and sync fails
    };
    virtual void set_listener(listener callback) = 0;

    // The directories that have files, sorted. The empty name is a directory like any other.
    [[nodiscard]] virtual std::vector<std::string> names() const = 0;
    // A directory exists while it has files. It and its files may outlive the store: then all their calls
    // answer `closed`, and they may be destroyed on any thread.
    [[nodiscard]] virtual std::unique_ptr<disk> directory(const std::string& name) = 0;
    // The size of that directory's files.
    [[nodiscard]] virtual std::uint64_t size_bytes(const std::string& name) const = 0;
    [[nodiscard]] virtual std::uint64_t size_bytes() const = 0; // on the real disk; from any thread

    // Removes the files of a directory, all in one record. Their bytes leave the real disk some time later.
    virtual void remove(const std::string& name) = 0;
    // Calls `done` once, on the loop, when the real files hold no byte and no name of anything that was
    // removed before this call. Rewrites the whole store, a little at a time.
    virtual void scrub_later(std::function<void(result<void>)> done) = 0;

    // The bytes that wait in memory for the real disk.
    [[nodiscard]] virtual std::uint64_t unwritten_bytes() const = 0;
    // Removed bytes go only after the other bytes of their segment were copied. That takes up to so much.
    [[nodiscard]] virtual std::uint64_t cleaning_bytes() const = 0;
    // Whether those copies do not fit now.
    [[nodiscard]] virtual bool lacks_room() const = 0;
    // The size of those that did not fit at the last try; else 0.
    [[nodiscard]] virtual std::uint64_t blocked_copies_bytes() const = 0;
    // Tries them again. While the disk `is_low`, even a few removed bytes are worth the copying.
    virtual void reclaim(bool is_low) = 0;

    // Calls `done` once, on the loop, when everything that was written before is durable. Any number of
    // callers share one sync of the real disk.
    virtual void sync_later(std::function<void(result<void>)> done) = 0;
    // Ends the record and blocks until it is on the real disk, whatever it depends on. disk_full: it still
    // waits in memory.
    [[nodiscard]] virtual result<void> sync_now() = 0;
    // Ends the record, and waits for nothing.
    virtual void end_record_now() = 0;

    // The record that is gathering is valid only if the common area holds this operation. If it does not, the
    // next start cuts the store before the record. Until `confirm` covers the operation, neither this record
    // nor a later one counts as durable.
    virtual void depend_on(dot operation) = 0;
    virtual void confirm(const version_vector& durable) = 0;

    // How often the store may have been copied, and how often a start cut its end. An area that has not seen
    // these numbers takes a new replica id.
    struct doubts {
        std::uint64_t copies = 0;
        std::uint64_t cuts = 0;
        bool operator==(const doubts&) const = default;
    };
    [[nodiscard]] virtual doubts doubted() const = 0;

    // A clean stop: ends the record, and blocks until it is durable. Callbacks that wait are dropped.
    [[nodiscard]] virtual result<void> close() = 0;
    // Stops as if the process had been killed: writes nothing more, and calls nobody.
    virtual void abandon() = 0;
};

} // namespace weft
