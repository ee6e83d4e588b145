#pragma once
#include "replica/storage/block_store.hpp"

#include <optional>
#include <string>

namespace weft {

// The budget and the block files of a job that has no running replica, such as a restore.
//
//   files   have no name, so they go with the last state that has a block there, also at a kill. They are
//           encrypted with a key that nobody keeps. If none can be made, the blocks stay in memory
class scratch_blocks {
public:
    // The files lie on the disk of `directory`, which need not exist yet. If that is empty, they lie in
    // TMPDIR, or else in /var/tmp. By default the budget is half of the memory that is left.
    scratch_blocks(std::string directory, std::optional<std::uint64_t> cache_bytes);

    [[nodiscard]] paging pages() const { return {cache, store}; }

    // Runs a job that writes its result to the same disk. If that is full, the files may have taken the
    // space. So they go, and the job runs once more with its blocks in memory.
    template <class Job>
    [[nodiscard]] auto run(Job job) {
        auto out = job();
        if (out || out.error().code != errc::disk_full || !*has_files_) return out;
        store.reset();
        return job();
    }

    // Both are null if there is no budget.
    std::shared_ptr<key_cache> cache;
    std::shared_ptr<block_store> store;

private:
    std::shared_ptr<bool> has_files_ = std::make_shared<bool>(false);
};

} // namespace weft
