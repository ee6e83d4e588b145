#pragma once
#include "base/compress.hpp"
#include "base/env.hpp"
#include "replica/storage/disk_budget.hpp"
#include "replica/storage/snapshot_store.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace weft {

// Snapshots on a disk: files `snapshot-<log index>.weft`, docs/internals/formats.md, "Snapshot". A file has
// that name only when it is whole and durable; what is being written, or was left over by a crash, ends in
// `.new`.

// Lists the snapshots by their file names, without reading them; oldest first.
[[nodiscard]] result<std::vector<snapshot_info>> list_snapshots(disk& files);

// Opens the snapshots for writing and reading. Removes unfinished files. With a `budget`, a snapshot is
// begun only if it fits.
[[nodiscard]] result<std::unique_ptr<snapshot_store>>
open_snapshots(disk& files, loop& event_loop, std::shared_ptr<disk_budget> budget = {},
               disk_use use = disk_use::snapshot);

// Writes a snapshot and waits until it is durable. Before anything else uses the directory.
[[nodiscard]] result<void> write_snapshot_now(disk& files, state_image image);

// Reads a snapshot's file chunk by chunk, every checksum checked; memory of one chunk.
//
//   log_damaged    names file and offset; what was given to the functions before is worth nothing
//   wrong_cluster, incompatible   as for the log
class snapshot_source {
public:
    // `path` is for messages; `at` must be the log index of the snapshot. `from` outlives this.
    snapshot_source(file& from, std::string path, log_index at);
    snapshot_source(const snapshot_source&) = delete;
    snapshot_source& operator=(const snapshot_source&) = delete;
    ~snapshot_source();

    [[nodiscard]] result<image_header> header(std::string_view cluster); // first, once
    // Gives the parts of the next chunk to `on_part`. Without a function it only checks the checksums.
    // Returns false if no chunk was left; the whole file has then been verified.
    [[nodiscard]] result<bool> next(const std::function<result<void>(image_part&&)>& on_part);
    // The same, as the file has it: a chunk of the state image, compressed.
    struct stored_chunk {
        codec packed{};
        std::uint64_t raw_bytes = 0;
        bytes stored;
    };
    [[nodiscard]] result<std::optional<stored_chunk>> next_stored();

private:
    struct position;
    std::unique_ptr<position> at_;
};

// Reads only the header of a snapshot.
[[nodiscard]] result<image_header> read_snapshot_header(disk& files, log_index at,
                                                        std::string_view cluster);

// Reads a whole snapshot of the directory.
[[nodiscard]] result<image_header>
read_snapshot(disk& files, log_index at, std::string_view cluster,
              const std::function<result<void>(image_part&&)>& on_part);

[[nodiscard]] std::string snapshot_name(log_index at);

} // namespace weft
