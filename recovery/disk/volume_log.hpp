#pragma once
#include "base/env.hpp"
#include "clock/version_vector.hpp"
#include "recovery/disk/reserved_space.hpp"
#include "recovery/disk/volume_format.hpp"
#include "recovery/disk/volume_replay.hpp"

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace weft {

// The writing end of a volume, and its real files. Entries gather in a record; ended records wait in a queue
// until the disk takes them. Every byte has its position from the start, and can be read at every stage.
//
//   segments  the file of a segment is made only when the segment before it is synced
//   errors    a full disk leaves the queue as it is. Any other error is final: see `broken`
class volume_log {
public:
    using segment = volume_segment;

    // `synced` is called on the loop whenever a sync that `advance` began has ended.
    volume_log(disk& files, std::string cluster, std::uint64_t segment_bytes,
               std::function<void()> synced);
    // Is called when a read finds that bytes have changed on the disk.
    std::function<void(const error&)> on_damage;
    // Goes on behind what a start found. Stores the raised doubts: a cut may wait for space, a copy may not.
    [[nodiscard]] result<void> resume(replayed_volume found, bool copied);

    // Adds an entry to the gathering record. Returns the position behind it, where `data` starts.
    std::uint64_t add(const volume_entry& entry, std::span<const byte_view> data = {});
    void depend_on(dot operation);
    void confirm(const version_vector& durable);
    [[nodiscard]] bool gathering() const { return record_.size() > 0; }
    void end_record();
    // Goes on in a new segment. No record may be gathering.
    void roll();
    [[nodiscard]] std::uint64_t new_file_number() { return next_file_++; }

    // Writes what the disk takes, and begins a sync if the volume is not synced up to `wanted`.
    void advance(std::uint64_t wanted);
    // Writes and syncs all ended records. Blocks.
    [[nodiscard]] result<void> sync_now();
    // The same, and then adds an empty record that proves all others durable.
    [[nodiscard]] result<void> sync_and_mark();
    // Cuts the space that is reserved behind the records off, as a clean stop does.
    [[nodiscard]] result<void> give_back_space();
    // After a full disk, lets `advance` try again.
    void retry() { may_write_ = true; }

    // Up to `size` bytes from `position`; fewer only at the end of a record or a segment. Valid until the
    // next call of any function here.
    [[nodiscard]] result<byte_view> read(std::uint64_t position, std::uint64_t size);
    // Removes the file of the oldest segment. Requires directory_synced(). With `keep_open` it stays
    // readable.
    void drop_oldest(bool keep_open);
    // Closes the dropped segments for whose positions `is_used` answers false.
    void close_dropped(const std::function<bool(std::uint64_t first, std::uint64_t end)>& is_used);
    void give_up(error why);
    // All must be written, and no record may be gathering.
    [[nodiscard]] volume_checkpoint checkpoint(std::uint64_t oldest_needed) const;

    [[nodiscard]] const std::deque<segment>& segments() const { return segments_; }
    [[nodiscard]] std::uint64_t end() const { return queued_ + record_.size(); }
    [[nodiscard]] std::uint64_t unwritten_bytes() const { return end() - written_; }
    // The position up to which all is synced, and all dependencies are confirmed.
    [[nodiscard]] std::uint64_t durable() const;
    // Of the newest segment if this log began it; else 0.
    [[nodiscard]] std::size_t header_bytes() const { return header_bytes_; }
    [[nodiscard]] bool all_written() const { return queue_.empty(); }
    [[nodiscard]] bool directory_synced() const { return directory_synced_ == directory_changes_; }
    [[nodiscard]] bool full() const { return full_.has_value(); }
    [[nodiscard]] const std::optional<error>& broken() const { return broken_; }
    [[nodiscard]] area_store::doubts doubted() const { return doubted_; }
    [[nodiscard]] std::uint64_t size_bytes() const { return size_bytes_; } // from any thread

private:
    struct piece { // a record, or the header of a segment
        std::uint64_t position = 0;
        bytes content;
    };
    struct unconfirmed_record {
        std::uint64_t position = 0;
        version_vector needs;
    };
    struct open_segment {
        std::uint64_t start = 0;
        std::uint64_t end = 0;
        std::shared_ptr<file> handle;
        std::shared_ptr<const segment> dropped = {};
    };
    struct sync_goal {
        std::uint64_t position = 0;
        std::uint64_t directory = 0;
    };

    void begin_record();
    void queue_record(volume_record_kind kind);
    void queue_header();
    void queue(bytes content);
    void write_queue();
    [[nodiscard]] result<void> write_first();
    [[nodiscard]] bool needs_next_file() const;
    [[nodiscard]] bool needs_sync_first() const;
    void begin_sync();
    void finish_sync(const result<void>& outcome, sync_goal reached);
    [[nodiscard]] std::size_t segment_at(std::uint64_t position) const;
    [[nodiscard]] result<open_segment> reader_at(std::uint64_t position);

    disk& files_;
    std::string cluster_;
    std::function<void()> on_synced_;
    reserved_space space_; // of the newest file
    area_store::doubts doubted_;
    std::uint64_t next_file_ = 1;
    std::deque<segment> segments_; // the newest may have no file yet

    byte_writer record_; // starts with room for its header
    version_vector record_needs_;
    version_vector confirmed_;
    std::deque<unconfirmed_record> unconfirmed_;
    std::deque<piece> queue_;
    std::size_t header_bytes_ = 0;
    bool ends_with_mark_ = true;

    // Positions, each at the end of a piece: synced_ <= written_ <= queued_.
    std::uint64_t synced_ = 0;
    std::uint64_t written_ = 0;
    std::uint64_t queued_ = 0;
    std::size_t cut_bytes_ = 0; // of the first piece, that are in the file already: 1 after a cut
    open_segment newest_;       // the newest file; `end` is unused
    std::uint64_t directory_changes_ = 0;
    std::uint64_t directory_synced_ = 0;
    std::shared_ptr<file> syncing_; // set while a sync is in progress

    std::deque<open_segment> readers_; // a few; the one that was opened last comes last
    std::vector<open_segment> dropped_;
    bytes read_buffer_;

    bool may_write_ = true;
    std::optional<error> full_;
    std::optional<error> broken_;
    std::atomic<std::uint64_t> size_bytes_ = 0;
    std::shared_ptr<char> alive_ = std::make_shared<char>();
};

} // namespace weft
