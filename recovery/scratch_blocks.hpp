#pragma once
#include "replica/storage/block_store.hpp"

#include <optional>
#include <string>

namespace weft {

// The budget and the block files of a job that has no running replica, such as a restore.
//
//   files   have no name, so they go with the last state that has a block there, also at a kill. They are
//           encrypted with a key that nobody keeps. If none can be made, the blocks stay in memory
struct scratch_blocks {
    // The files lie on the disk of `directory`, which need not exist yet. If that is empty, they lie in
    // TMPDIR, or else in /var/tmp. By default the budget is a quarter of the memory that is left.
    scratch_blocks(std::string directory, std::optional<std::uint64_t> cache_bytes);

    [[nodiscard]] paging pages() const { return {cache, store}; }

    // Both are null if there is no budget.
    std::shared_ptr<key_cache> cache;
    std::shared_ptr<block_store> store;
};

} // namespace weft
