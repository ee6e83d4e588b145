#pragma once
#include "replica/areas/area_store.hpp"
#include "replica/storage/disk_budget.hpp"

#include <memory>
#include <string>

namespace weft {

struct volume_options {
    std::string cluster; // the volume of another cluster is refused
    // What the common area holds after its replay, for records that depend on it.
    version_vector common = {};
    // The directory may be a copy of another one: area_store::doubts::copies grows, durably, before
    // open_volume returns.
    bool copied = false;
    std::uint64_t segment_bytes = 32U << 20U;
    // The index is saved once it would spare a start so many bytes. By default none is saved or used.
    std::uint64_t skipped_bytes_min = UINT64_MAX;
    // The caller blocks the loop, as a restore does. So the `sync` of a large file writes all that waits in
    // memory, and area_store::sync_now begins new segments.
    bool blocks_loop = false;
    std::shared_ptr<disk_budget> budget = {}; // cleaning copies only what fits
};

// Opens the files `areas-<number>.weft` of a replica's directory: docs/internals/formats.md, "Areas". Blocks.
// All that it finds is durable when it returns. Where there is no such file, it makes none before the first
// write.
//
//   log_damaged    what had been durable is unreadable; names file, offset and remedy
//   wrong_cluster, incompatible
[[nodiscard]] result<std::unique_ptr<area_store>> open_volume(env& environment,
                                                              const volume_options& options);

// Whether a file of that name is part of a volume.
[[nodiscard]] bool is_volume_file(std::string_view name);

} // namespace weft
