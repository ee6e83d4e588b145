#pragma once
#include "base/store_options.hpp"
#include "recovery/archive/worker.hpp"
#include "recovery/stores/object_store.hpp"

#include <functional>
#include <memory>
#include <string>

namespace weft {

class area_rounds;
class engine_port;

// How a replica opens object stores and makes workers for them. Tests and simulators pass their own.
struct archive_environment {
    std::function<result<std::unique_ptr<object_store>>(const std::string& url,
                                                        const store_options&)>
        open;
    std::function<std::unique_ptr<worker>(loop&)> make_worker;
    // Connects the areas of a member with its archiver. open_replica sets it if the member archives.
    std::shared_ptr<area_rounds> areas = {};

    // Directories and S3 as stores, and a thread for each worker.
    [[nodiscard]] static archive_environment real();
};

// Copies a replica's runs and marks to the archive of its cluster, every `archive.interval_ms`, for as long
// as the replica runs. A mark says what the replica had at some time, and is copied after all runs that it
// covers. So a time stands for a version vector: the join of each member's newest mark up to then
// (archive_reader). `past` builds the state of that vector. A restore writes that state as a snapshot. A
// revert writes its difference from the present as new changes.
//
// `engine` is the port of the common area. Each of its rounds also copies the other areas:
// area_archiver.hpp. What a round copies of a member that has areas is one object (parcel.hpp). Beside the
// rounds, archive_check mends holes and archive_merger keeps the objects few.
//
//   a store that does not answer   writers go on; the log is kept for it like for a member that is away
//   a gap, because the log was cut or the archive begins late   a full backup closes it
//   invalid_argument               the URL
[[nodiscard]] result<void> archive_continuously(const std::shared_ptr<engine_port>& engine);

} // namespace weft
