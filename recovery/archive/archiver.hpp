#pragma once
#include "base/store_options.hpp"
#include "recovery/archive/worker.hpp"
#include "recovery/stores/object_store.hpp"

#include <functional>
#include <memory>
#include <string>

namespace weft {

class area_rounds;
class driver;

// What reaches the places outside of a cluster; tests and simulators have others.
struct archive_doors {
    std::function<result<std::unique_ptr<object_store>>(const std::string& url,
                                                        const store_options&)>
        open;
    std::function<std::unique_ptr<worker>(loop&)> make_worker;
    // Set by open_replica for a member that archives: where its areas meet its archiver.
    std::shared_ptr<area_rounds> areas = {};

    [[nodiscard]] static archive_doors real();
};

// Copies what a replica has to the archive of its cluster, every `archive.interval_ms` of its options, for
// as long as it runs: its runs, and marks of where it stood when.
// A mark is copied after all runs that it covers. So a time stands for a version vector: the join of each
// member's newest mark up to then (archive_reader). `past` builds the state of that vector. A restore writes
// that state as a snapshot, and a revert writes its difference to the present as new changes.
//
// `engine` is the driver of the common area. Each of its rounds also copies the other areas:
// area_archiver.hpp.
//
//   a store that does not answer   writers go on; the log is kept for it like for a member that is away
//   a gap, because the log was cut or the archive begins late   a full backup closes it
//   invalid_argument               the URL
[[nodiscard]] result<void> archive_continuously(const std::shared_ptr<driver>& engine);

} // namespace weft
