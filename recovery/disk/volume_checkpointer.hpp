#pragma once
#include "recovery/disk/volume_files.hpp"

namespace weft {

// Owns the file of a volume's checkpoint, and decides when it is written. The file never describes bytes that
// are not durable. It is not synced itself, because its loss costs only time. Loop thread only.
class volume_checkpointer {
public:
    volume_checkpointer(disk& real, const volume_files& files, const volume_options& options)
        : real_(real), files_(files), bytes_min_(options.skipped_bytes_min),
          segment_bytes_(options.segment_bytes) {}

    // After the replay. A file that did not fit goes.
    [[nodiscard]] result<void> start();
    // Takes a checkpoint if one is due, and writes it once it is durable.
    void tick();
    // The same at a clean stop, where a smaller gain is enough.
    void close();
    // The position that has to become durable for that; else 0.
    [[nodiscard]] std::uint64_t awaited() const { return taken_.empty() ? 0 : end_; }
    // Removes the file. That is durable with the next sync of the directory.
    [[nodiscard]] result<void> discard();
    // After damage: the next start reads all, and so refuses to go on.
    void keep_for_repair();

private:
    void save_after(std::uint64_t size);

    disk& real_;
    const volume_files& files_;
    std::string_view name_ = volume_checkpoint_file;
    std::uint64_t bytes_min_;
    std::uint64_t segment_bytes_;
    bytes taken_;           // and not written yet
    std::uint64_t end_ = 0; // of that one
    // Of the one that was written last.
    std::uint64_t saved_end_ = 0;
    std::uint64_t size_bytes_ = 0;
    bool may_exist_ = false;
};

} // namespace weft
