#pragma once
#include "base/env.hpp"
#include "base/limits.hpp"
#include "recovery/disk/reserved_space.hpp"
#include "replica/storage/log.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace weft {

enum class record_kind : std::uint8_t;
struct record;
struct run_header;
struct segment_header;

// A segment of this size ends at a snapshot.
inline constexpr std::uint64_t large_segment_bytes = 1U << 20U;

struct log_head {
    std::uint64_t counter = 0; // of the last operation of an origin
    run_hash hash{};
};
using log_heads = std::map<replica_id, log_head>;

struct wal_options {
    std::string cluster = {}; // id; the log of another cluster is refused
    std::uint64_t segment_bytes_target = limits::segment_bytes_target;
    // The log index of the loaded snapshot. Runs before it are not given to the sink. The log
    // was durable up to here, so it is damaged if it starts later or ends earlier.
    log_index from{};
    // Log position up to which the log is known from elsewhere to have been durable; the identity says so.
    std::uint64_t durable = 0;
    bool reserves_space = true; // false for files that are themselves kept in a log
    // Of the segments before `from` only the headers are read, if they have so many bytes together.
    std::uint64_t skipped_bytes_min = UINT64_MAX;
    // Gets each origin's last run before `from`, ahead of any run. An error ends opening.
    std::function<result<void>(const log_heads&)> check_heads = {};
};

// A torn tail: from `offset` of `file` on nothing counts, nor do the files after it.
struct log_cut {
    std::string file;
    std::uint64_t offset = 0;
    std::uint64_t bytes = 0;
    std::string why;

    bool operator==(const log_cut&) const = default;
};

// What was found when the log was opened; decides about the replica's id (recovery/disk/identity).
struct log_report {
    bool exists = false; // there was a log at all
    bool clean = false;  // its last record is the mark of a clean stop
    // The newest segment was changed after its last write, and not by a write. That is so if a copy of the
    // file was put back with its old time.
    bool put_back = false;
    std::uint64_t runs = 0;
    std::uint64_t bytes = 0; // of the segments, without the cut
    std::optional<log_cut> cut;
};

// Takes the runs in log order; the view stays valid while its owner is held. An error ends opening.
using run_sink = std::function<result<void>(log_index, const shared_bytes& run)>;

// The log on a disk: segment files of checksummed records, docs/internals/formats.md. Each record has a mark:
// the position up to which the log was durable when the record was written. If a mark behind a damaged place
// proves that the lost bytes were durable, the log is refused. Otherwise the damage is a torn tail.
//
//   append     one write; survives the process. After disk_full the log is as before and works
//              again once there is space; after io_failed it refuses everything: stop the process
//   sync       group commit, one at a time, oldest segment first. A full segment is synced in the
//              background whatever the policy, so nothing waits for a disk when a segment rolls
//   threads    a waiting caller may append and sync beside the loop, within the last segment. A mutex guards
//              what that reads and changes. It is not held while the loop's waiter is called
//   cost       20 bytes a run; in memory 16 bytes per 64 KiB of log and a version vector a segment
class wal final : public run_log {
public:
    ~wal() override = default;
    wal(const wal&) = delete;
    wal& operator=(const wal&) = delete;

    [[nodiscard]] const log_report& report() const { return report_; }
    // Log position up to which it is durable.
    [[nodiscard]] std::uint64_t durable_position() const;

    // Cuts a torn tail, and makes the rest durable. Bytes that no mark proves durable are written again.
    // Needs no free space. Blocks for a sync.
    [[nodiscard]] result<void> settle();
    // Does what `settle` does, and writes the start mark. Blocks for two syncs. Call it only after the new
    // identity is durable. Until then the disk is unchanged, so a start after a crash finds the same reasons
    // for a new id. Reading works before this call; appending does not. After disk_full it may be called
    // again.
    [[nodiscard]] result<void> start();
    [[nodiscard]] bool started() const { return started_; }
    // For a start on a full disk: removes the segments before that run, which a snapshot holds, and blocks
    // until they are gone. False if there are none.
    [[nodiscard]] result<bool> make_room(log_index before);

    // Whether no sync and no removal is in progress.
    [[nodiscard]] bool is_idle() const { return !sync_.running && !dropping_; }
    // For an idle log whose segments were all replaced by one durable segment without records, which has
    // that header: afresh_files.cpp.
    [[nodiscard]] result<void> begin_anew(const segment_header& only);

    result<void> append(std::span<const shared_bytes> runs) override;
    void sync_later(std::function<void(result<log_index>)> done) override;
    std::optional<begun_sync> append_and_begin_sync(std::span<const shared_bytes> runs,
                                                    log_index end) override;
    log_index end_sync(const begun_sync& which, const result<void>& outcome) override;
    result<std::vector<shared_bytes>> read(log_index first, std::size_t bytes_max) override;
    log_index seek(const version_vector& have) const override;
    log_index first() const override;
    version_vector floor() const override;
    droppable find_cut(log_index before, const version_vector& seen, std::uint64_t bytes_max,
                       bool is_exact) const override;
    void drop_later(log_index before) override; // before the start: at the first sync after it
    log_index end() const override;
    log_index durable_end() const override;
    std::uint64_t size_bytes() const override;
    [[nodiscard]] std::uint64_t bytes_from(log_index first) const override;
    result<void> close_clean() override;
    void end_segment_at(log_index at, bool is_forced) override;
    [[nodiscard]] bool has_unchecked() const override;
    result<void> check_some(std::size_t size) override;

private:
    friend result<std::unique_ptr<wal>> open_wal(disk& files, loop& event_loop, event_sink& events,
                                                 wal_options options, const run_sink& on_run);

    struct place { // where in its segment a run starts
        std::uint64_t index = 0;
        std::uint64_t offset = 0;
    };
    struct piece {
        std::uint64_t offset = 0;
        shared_bytes content;
    };
    struct segment {
        std::string name;
        std::uint64_t first = 0; // run index
        std::uint64_t start = 0; // log position: the bytes of all segments before it
        version_vector before;   // of all runs before it
        std::uint64_t size = 0;
        bool ends_reserved = false;   // as it was found
        std::vector<place> places;    // sparse, ascending
        std::vector<piece> unproven;  // as they were read, until they are known to be durable
        std::unique_ptr<file> handle; // while not durable, or the last
    };
    struct damage {
        std::size_t ordinal = 0; // of the file, among those found
        std::uint64_t offset = 0;
        std::string what;
    };

    wal(disk& files, loop& event_loop, event_sink& events, wal_options options);

    result<void> recover(const run_sink& on_run);
    result<void> check_heads_once();
    result<void> skip_old_segments();
    result<std::optional<damage>> replay(std::size_t ordinal, const run_sink& on_run);
    result<shared_bytes> read_next_record(segment& s, file& from, std::uint64_t file_bytes);
    result<void> replay_record(const record& found, const shared_bytes& content,
                               const run_sink& on_run);
    result<std::optional<damage>> add_found_segment(std::size_t ordinal, byte_view content);
    result<void> check_torn_tail(const damage& found);
    result<void> cut_tail();
    result<void> write_again(segment& s);
    [[nodiscard]] std::uint64_t proven() const { // position up to which the log was durable
        return std::max(durable_position_, options_.durable);
    }
    [[nodiscard]] std::string identity_proof() const; // says that durable bytes are missing

    [[nodiscard]] segment_header header() const;
    result<void> roll();
    [[nodiscard]] result<void> give_back_space();
    result<void> add_segment();
    result<void> write(std::span<const byte_view> parts);
    result<void> write_mark(record_kind kind);
    static void note_place(segment& s, place at);
    void note_run(const run_header& header, std::uint64_t offset, byte_view run);
    result<void> sync_all();

    void start_sync();
    void sync_next(std::size_t ordinal);
    void finish_sync(const result<void>& outcome);
    void note_sync(const result<void>& outcome, std::uint64_t end, std::uint64_t position);
    void drop_next();

    std::size_t segment_of(std::uint64_t index) const;
    result<file*> reader(std::size_t ordinal);
    result<void> read_segment(std::size_t ordinal, std::uint64_t& index, std::size_t bytes_max,
                              std::size_t& total, std::vector<shared_bytes>& out);
    [[nodiscard]] std::uint64_t position() const; // the log's end, in bytes
    [[nodiscard]] std::string path(std::string_view name) const;

    disk& files_;
    loop& loop_;
    event_sink& events_;
    wal_options options_;
    mutable std::recursive_mutex mutex_;
    reserved_space space_; // of the last segment
    log_report report_;
    std::vector<std::string> names_; // of the segments found, until `start`

    std::vector<segment> segments_;
    log_heads last_; // of each origin
    std::uint64_t end_ = 0;
    std::uint64_t durable_end_ = 0;
    std::uint64_t durable_position_ = 0;
    bool tail_was_cut_ = false; // the torn tail
    bool started_ = false;
    bool closed_ = false;
    std::optional<error> broken_;

    std::size_t unsynced_ = 0;            // the first segment that may not be durable
    std::uint64_t directory_changes_ = 0; // how often it was changed
    std::uint64_t directory_synced_ = 0;  // how many of those changes are durable
    struct {
        bool running = false;
        bool for_waiter = false;
        std::size_t last = 0; // segment
        std::uint64_t end = 0;
        std::uint64_t position = 0;
        std::uint64_t directory = 0;
    } sync_;
    std::function<void(result<log_index>)> waiter_;
    struct {
        std::uint64_t end = 0;     // the start has not read the runs before this one
        std::uint64_t checked = 0; // the next run for `check_some`
        std::uint64_t damaged = 0; // the first run of the segment of `found_damage`
    } skipped_;
    std::optional<std::pair<log_index, bool>> segment_ends_at_; // as in `end_segment_at`
    std::uint64_t drop_before_ = 0;
    bool dropping_ = false;              // a removal is on its way to the disk
    bool drop_failure_reported_ = false; // since the last removal that succeeded

    std::size_t reader_of_ = 0; // the segment that reader_ has open
    std::unique_ptr<file> reader_;
    std::shared_ptr<bool> alive_ =
        std::make_shared<bool>(true); // the lifetime token for pending callbacks
};

// Reads the log of `files`, and gives the runs from `from` on to `on_run`. Changes nothing on the disk.
//
//   log_damaged    what had been durable is unreadable; names file, offset, what is wrong, remedy
//   wrong_cluster  the log belongs to another cluster
//   incompatible   a newer version wrote it
[[nodiscard]] result<std::unique_ptr<wal>> open_wal(disk& files, loop& event_loop,
                                                    event_sink& events, wal_options options,
                                                    const run_sink& on_run);

} // namespace weft
