#pragma once
#include "base/store_options.hpp"
#include "recovery/archive/archiver.hpp"
#include "recovery/archive/rebuild.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace weft {

class engine_port;

class replica;

// Which keys to revert, and to which moment.
struct revert_request {
    std::vector<std::string> keys = {};     // the keys to revert
    std::vector<std::string> prefixes = {}; // keys that begin with one of these, too
    bool all = false;                       // instead of both: every key
    wanted_moment to = {};
    // The archive to read if the replica's own log and snapshots do not reach back far enough. By default it
    // is the replica's own archive.
    std::string archive = {};
    store_options store = {};
    bool dry_run = false;
    // Instead of a moment: the one change to undo, named by one of its operations. What was written since
    // stays. If no keys are given, all keys that the change wrote are reverted.
    std::string change = {};
    // Only objects that were deleted since then come back; all else stays as it is.
    bool deleted = false;
    // Changes after this version vector stay. By default, changes made after the revert began stay. Pass the
    // `since` of a dry run, so that nothing is undone that the dry run did not show.
    std::string since = {};
    // Objects that cannot go back stay as they are, and the report names them. Without this, the revert is
    // refused.
    bool skip = false;
    // Increments and insertions count twice if a revert and an undo, or two reverts, both make them. So a
    // revert with such steps first hears from all who could make them. This goes on without them.
    bool force = false;
};

// A key that was different at the moment, and the members that changed it since, according to the log.
struct reverted_key {
    // What the revert does to a key: it changes the key, brings it back, or removes it. An `expired` key
    // stays away.
    enum class way : std::uint8_t { changes, returns, goes, expired };
    std::string key;
    std::vector<std::string> members = {};
    dot last = {};             // the newest change of the key
    std::uint64_t last_ms = 0; // when that change was made; for a device, when it arrived
    way what = way::changes;
};

// A series of changes that one member made to the reverted keys after the moment. No more than some seconds
// lie between two of them.
struct revert_deed {
    std::string member;
    bool deleted = false; // else it wrote
    std::uint64_t keys = 0;
    std::uint64_t changes = 0;
    dot first = {}; // the first of these changes
    std::uint64_t first_ms = 0;
    std::uint64_t last_ms = 0; // when the last change was made
};

// What a revert has done, or would do.
struct revert_report {
    std::uint64_t moment_ms = 0;    // the time of the moment; 0 if the moment has none
    std::uint64_t keys = 0;         // keys that were different at the moment
    std::vector<reverted_key> list; // of a dry run, the first limits::reverted_keys_listed_max
    std::uint64_t operations = 0;   // that were written, or would be
    std::uint64_t kept = 0;         // parts that stay, because they were written meanwhile
    std::int64_t took_ms = 0;
    std::uint64_t returning = 0; // deleted keys that come back
    std::uint64_t going = 0;     // keys that go, because they did not exist then
    // Only a dry run fills these. `deeds`: what members did since the moment, oldest first, at most 1,000.
    // `to`: the moment. `since`: the changes that the dry run saw. Pass both in the real request.
    std::vector<revert_deed> deeds = {};
    std::string to = {};
    std::string since = {};
    std::uint64_t other_areas = 0; // in which the undone change has parts, too; those stay
    // With `skip`: how many objects were left out, and the first limits::reverted_keys_listed_max, for
    // people.
    std::uint64_t skipped = 0;
    std::vector<std::string> skipped_objects = {};
    // Attachments that the reverted keys name, and that were collected: how many came back from the archive,
    // how many did not, and the first of those, for people. A dry run does not look for them.
    std::uint64_t returned_attachments = 0;
    std::uint64_t lost_attachments = 0;
    std::vector<std::string> lost_attachment_names = {};
    std::uint64_t expired =
        0; // of `keys`: those that stay away, because they have expired meanwhile
    // Operations of the moment that the archive has, and this member has never had. The revert writes their
    // effects anew, so counters, texts and lists have them twice if they still arrive.
    std::uint64_t unseen_operations = 0;
    // Devices with changes that count as later because they came here after the time, although their stamps
    // do not confirm that. A distant member may have had them in time.
    std::uint64_t late_devices = 0;
    // With `change`: members whose next changes came only as a state or a difference. These count as later
    // than the undone change, although they may be concurrent with it.
    std::vector<std::string> unread_writers = {};
};

// Writes new changes that make keys look as they did at a moment. Writers go on meanwhile, and what they
// write stays. A decided conflict comes back as the value that readers saw. Only one revert runs at a time
// in a cluster. An interrupted revert goes on when its replica starts again.
//
//   wrong_type   nothing was written: names what cannot go back, such as bounded counters
//   unreachable  nothing was written: names the members and devices that have not answered. See `force`
//   outdated     nothing was written: an undo or another revert seems to have done this already
//   not_found    the moment cannot be reached     locked   another one is in progress
[[nodiscard]] result<revert_report> revert(replica& node, const revert_request& request);
// The same without waiting. `done` is called once, on the loop, unless the replica closes first.
void revert(replica& node, const revert_request& request,
            std::function<void(result<revert_report>)> done);

// Forgets a revert that a lost member left unfinished, so that another revert can begin. If the forgotten
// revert still runs, it ends with an error.
[[nodiscard]] result<void> forget_revert(replica& node);

// Goes on with a revert that this replica began and did not end. On the loop, after the start.
void resume_revert(const std::shared_ptr<engine_port>& engine);

} // namespace weft
