#pragma once
#include "recovery/disk/volume_index.hpp"
#include "recovery/disk/volume_log.hpp"
#include "replica/storage/disk_budget.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <string>

namespace weft {

// The files of a volume. Each change goes into the log and into the index. Cleaning copies the bytes that are
// still needed from the oldest segment to the end of the log, and then drops that segment.
//
// Only the oldest segment is ever dropped. So an entry that removes something never has to be copied.
class volume_files {
public:
    // `changed` is called inside each change; `synced` as volume_log says.
    volume_files(disk& real, const volume_options& options, std::function<void()> changed,
                 std::function<void()> synced);
    [[nodiscard]] result<void> open(env& environment, const volume_options& options);

    [[nodiscard]] volume_file& create(std::string_view directory, std::string_view name);
    void rename(const volume_file& file, std::string_view name);
    void remove(const volume_file& file);
    void write(const volume_file& file, std::uint64_t offset, std::span<const byte_view> parts);
    void truncate(const volume_file& file, std::uint64_t size);
    // Replaces the contents of `out` with up to `size` bytes; fewer only at the end of the file.
    [[nodiscard]] result<void> read(const volume_file& file, std::uint64_t offset,
                                    std::uint64_t size, bytes& out);
    void release(volume_file& file); // one of its handles

    // Schedules all present segments for cleaning. They are gone once dropped_before(the result) is true.
    [[nodiscard]] std::uint64_t scrub();
    [[nodiscard]] bool dropped_before(std::uint64_t segment) const;
    [[nodiscard]] bool should_clean() const;
    // Whether the newest segment is full, or is the next to be cleaned.
    [[nodiscard]] bool should_roll() const;
    // Does a bounded amount of cleaning, if any is due.
    void clean_slice();
    // Drops the oldest segment if it is cleaned and the copies are durable.
    void drop_cleaned();
    // The position that must become durable for all cleaned segments to go.
    [[nodiscard]] std::uint64_t copies_end() const {
        return cleaned_.empty() ? 0 : cleaned_.back();
    }

    // As in area_store.
    [[nodiscard]] bool lacks_room() const { return lacks_room_; }
    [[nodiscard]] std::uint64_t blocked_copies_bytes() const { return blocked_copies_bytes_; }
    void reclaim(bool is_low) {
        is_disk_low_ = is_low;
        lacks_room_ = false;
    }

    // Copies of damaged bytes would get good checksums, and their segment cannot go without them.
    void stop_cleaning() { may_clean_ = false; }

    // The position before which the start has read nothing.
    [[nodiscard]] std::uint64_t skipped_end() const { return skipped_end_; }
    // As volume_log::checkpoint.
    [[nodiscard]] bytes encode_checkpoint() const {
        return encode(log_.checkpoint(log_.segments()[cleaned_.size()].number), index_);
    }

    [[nodiscard]] const volume_index& index() const { return index_; }
    [[nodiscard]] volume_log& log() { return log_; }
    [[nodiscard]] const volume_log& log() const { return log_; }

private:
    void change(const volume_entry& entry, std::span<const byte_view> data = {});
    // Copies the bytes of `file` that lie before position `end`, and lowers `budget`. Returns whether all are
    // copied.
    bool copy(const volume_file& file, std::uint64_t end, std::int64_t& budget);

    [[nodiscard]] bool claim_copies(std::uint64_t end);

    volume_index index_;
    volume_log log_;
    std::uint64_t segment_bytes_;
    std::uint64_t skipped_end_ = 0;
    std::function<void()> on_change_;

    // For each cleaned segment that is still there, oldest first: the position behind its copies.
    std::deque<std::uint64_t> cleaned_;
    // The file and the offset at which the cleaning of the next segment goes on.
    std::uint64_t next_file_ = 0;
    std::uint64_t next_offset_ = 0;
    bool begun_ = false;
    bool may_clean_ = true;
    std::uint64_t scrub_before_ = 0; // segments before this number are cleaned, whatever they hold
    // Segments from this number on hold only copies. Leaving them alone makes sure that cleaning ends.
    std::uint64_t changed_before_ = 0;
    std::shared_ptr<disk_budget> budget_;
    disk_claim copies_; // of the segment that is being cleaned
    bool lacks_room_ = false;
    std::uint64_t blocked_copies_bytes_ = 0;
    bool is_disk_low_ = false;
};

} // namespace weft
