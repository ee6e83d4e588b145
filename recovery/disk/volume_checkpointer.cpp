#include "recovery/disk/volume_checkpointer.hpp"

#include "replica/areas/area_summary.hpp"
#include "replica/storage/small_file.hpp"

#include <algorithm>
#include <utility>

namespace weft {

result<void> volume_checkpointer::start() {
    saved_end_ = files_.skipped_end();
    if (files_.log().segments().empty()) return {};
    const auto names = real_.list();
    if (!names) return fail(names.error());
    if (std::ranges::count(*names, volume_salvage_file) > 0) {
        if (auto removed = real_.remove(volume_salvage_file); !removed) return removed;
    }
    may_exist_ = std::ranges::count(*names, volume_checkpoint_file) > 0;
    return saved_end_ == 0 && bytes_min_ != UINT64_MAX ? discard() : result<void>();
}

void volume_checkpointer::tick() {
    constexpr std::uint64_t written_per_byte = 8; // so a large index adds little to the writes
    save_after(saved_end_ == 0 ? 0 : std::max(segment_bytes_, written_per_byte * size_bytes_));
}

void volume_checkpointer::close() {
    taken_.clear();
    save_after(0);
}

void volume_checkpointer::save_after(std::uint64_t size) {
    const volume_log& log = files_.log();
    if (log.segments().empty() || log.broken()) return;
    if (name_ == volume_salvage_file && saved_end_ > 0) return;
    const std::uint64_t first = log.segments().front().start;
    if (saved_end_ <= first) saved_end_ = 0; // cleaning has passed it
    if (taken_.empty() && !log.gathering() && log.all_written() &&
        log.end() - std::max(saved_end_, first) >= std::max(size, bytes_min_)) {
        taken_ = files_.encode_checkpoint();
        end_ = log.end();
    }
    if (taken_.empty() || log.durable() < end_) return;
    WEFT_CHECK(end_ > saved_end_);
    saved_end_ = end_;
    size_bytes_ = taken_.size();
    may_exist_ = true;
    if (!write_whole(real_, name_, std::exchange(taken_, {})))
        (void)real_.remove(name_); // the disk may be full
}

void volume_checkpointer::keep_for_repair() {
    if (!real_.rename(name_, volume_salvage_file)) (void)discard();
    name_ = volume_salvage_file;
}

result<void> volume_checkpointer::discard() {
    taken_.clear();
    saved_end_ = 0;
    if (!std::exchange(may_exist_, false)) return {};
    auto removed = real_.remove(name_);
    return removed || removed.error().code != errc::not_found ? removed : result<void>();
}

} // namespace weft
