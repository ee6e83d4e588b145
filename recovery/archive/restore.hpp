#pragma once
#include "base/env.hpp"
#include "recovery/archive/rebuild.hpp"
#include "recovery/stores/store_url.hpp"

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace weft {

struct restore_options {
    wanted_moment when = {};
    std::vector<std::string> prefixes = {}; // only keys that begin so; empty: all
    // Only these areas; empty: all. The common area is the empty name. A member that is replaced always gets
    // it.
    std::vector<std::string> areas = {};
    std::vector<std::string> without_areas = {}; // these are left out
    // The data becomes a cluster of its own, so that it never mixes with that which may still run: of this
    // name, by default of the old one's with "-restored-" and some digits.
    std::string as_cluster = {};
    // Instead: the latest state becomes this lost member of the same cluster again.
    std::string replace = {};
    std::string name = {}; // of the member that will run in the directory, if it is known
    store_options store = {};
    bool dry_run = false; // all but writing
    // Called while the store does not answer as it should, with the reason, before it is asked again.
    std::function<void(const std::string& why)> waits = {};
};

struct restore_report {
    std::string cluster;
    std::string from; // as in rebuilt_state
    std::uint64_t objects = 0;
    std::uint64_t changes = 0;     // that were replayed
    std::uint64_t newest_ms = 0;   // the stamp of the newest change in it
    std::uint64_t complete_ms = 0; // it has all that members had then; 0 if that is not known
    bool compared = false;         // its digest, with that of a member …
    std::uint64_t unchecked = 0;   // … so many changes before the end
    version_vector upto;
    std::vector<std::string> open; // as in moment
    // Of the latest state: operations that are in the archive, behind a gap in it.
    std::uint64_t left_out_operations = 0;
    std::map<std::string, std::size_t> writers; // member -> replica ids under which it wrote
    std::int64_t readable_ms = 0; // since the begin: the state stood in memory, checked …
    std::int64_t writable_ms = 0; // … and the directory was durable

    // `objects`, `changes`, `newest_ms`, `unchecked` and `left_out_operations` count the areas, too. The
    // other fields above are of the common area.
    std::uint64_t areas = 0;
    std::vector<std::string> unknown_areas =
        {}; // left out, because the archive lacks their past: which, and why
    std::vector<std::string> torn_changes =
        {}; // of several areas, of which only some parts are in it
};

// Makes a replica's directory of a moment in the archive at `url`. If the moment cannot be reached, nothing
// is written; a directory that was only half written does not open, and restoring into it begins again.
// A version vector or a change names a moment of one area: of the common one, or else of the first of
// `areas`. The other areas are restored to the time of that moment.
//
//   invalid_argument   the directory holds something else, or options that exclude each other
//   errors             as of find_moment and rebuild
[[nodiscard]] result<restore_report> restore(const std::string& url, const std::string& directory,
                                             const restore_options& options,
                                             const progress_function& progress = {});

// The same on other doors; `doors.files` is the directory.
[[nodiscard]] result<restore_report> restore(object_store& from, env doors,
                                             const restore_options& options,
                                             const progress_function& progress = {});

// locked if the directory was restored only half.
[[nodiscard]] result<void> check_restored(disk& files);

// The cluster of a replica's directory; empty if it is none.
[[nodiscard]] std::string cluster_of(const std::string& directory);

} // namespace weft
