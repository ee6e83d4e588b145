#pragma once
#include "replica/runtime/checkpointer.hpp"

#include <functional>
#include <memory>
#include <optional>

namespace weft {

// Owns the blocks of one area's packed keys while the area runs: their store, the checkpoints, and the report
// of a failed read. The core packs and reads keys by itself. Loop thread only, except where a comment says
// otherwise.
class area_paging {
public:
    // The common area `closes_folder`. It closes last, because the other areas pack keys into their files
    // there until they have stopped.
    area_paging(std::shared_ptr<block_store> store, bool closes_folder)
        : store_(std::move(store)), closes_folder_(closes_folder) {}

    // Nobody else uses the core yet. From now on, a failed read in any area calls `on_failure`, in the thread
    // that has read and before its exception is thrown.
    void start(driver& of, core& started, std::function<void()> on_failure);
    void before_step(core& locked);
    void after_step();
    // Removes the checkpoint, and the retired files that nobody reads. Gives the size of those that are left.
    [[nodiscard]] std::uint64_t drop_retired_blocks();
    // Gives up the checkpoint under way.
    void stop();
    // At a clean close, when the log is whole. Blocks.
    void write_last_checkpoint(bool member_closes);
    // Only the first call counts, because the area may be open again when its old driver is destroyed.
    void close();

    // Why a read has failed. From any thread.
    [[nodiscard]] error failure() const;

private:
    std::shared_ptr<block_store> store_;
    bool closes_folder_;
    std::optional<checkpointer> checkpoints_; // from `start` until `close`
};

} // namespace weft
