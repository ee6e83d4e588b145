#pragma once
#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "clock/version_vector.hpp"
#include "replica/storage/lazy_check.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

namespace weft {

// The replica's runs, local and remote, in the order in which it applied them. recovery/disk/wal implements
// it on a disk. Indexes count runs; ranges are half-open. Loop thread only, except where a comment says so.
class run_log : public lazy_check {
public:
    // Appends encoded runs at `end()`. They survive the process, not yet a power cut.
    [[nodiscard]] virtual result<void> append(std::span<const shared_bytes> runs) = 0;

    // Makes everything appended so far durable; `done` gets the new durable_end, once, on the loop.
    // An error is final. One at a time.
    virtual void sync_later(std::function<void(result<log_index>)> done) = 0;

    // For a thread that waits for the disk; these two calls are from any thread. Appends `runs`, so that the
    // log ends at `end`. The thread then calls `finish`, which blocks and needs no log. Nothing if only the
    // loop can do this now; then nothing was appended.
    struct begun_sync {
        std::function<result<void>()> finish;
        log_index end{};
        std::uint64_t position = 0;
    };
    [[nodiscard]] virtual std::optional<begun_sync>
    append_and_begin_sync(std::span<const shared_bytes> runs, log_index end) = 0;
    // Takes the result of `finish`, and gives durable_end. An error is final: the next sync_later gets it.
    virtual log_index end_sync(const begun_sync& which, const result<void>& outcome) = 0;

    // Whole runs from `first` on: at least one if first < end(), then until `bytes_max` is reached.
    [[nodiscard]] virtual result<std::vector<shared_bytes>> read(log_index first,
                                                                 std::size_t bytes_max) = 0;

    // An index before which `have` covers all runs. It is cheap and not exact: the start of a segment.
    [[nodiscard]] virtual log_index seek(const version_vector& have) const = 0;

    [[nodiscard]] virtual log_index first() const = 0;      // oldest run kept
    [[nodiscard]] virtual version_vector floor() const = 0; // of all runs before it

    // Which runs before `before` may be dropped: whole segments that `seen` covers, and others, too, while
    // the log is larger than `bytes_max`. Segments that snapshots have ended early go together, unless
    // `is_exact`.
    struct droppable {
        log_index first{};     // the first run that stays
        version_vector floor;  // of all runs before that
        bool by_limit = false; // `seen` does not cover them
        // More could go if `seen` covered this; empty if nothing more could.
        version_vector lacked;
        log_index oldest{};            // the oldest run in the log
        log_index needed{};            // from here on, runs stay because of `before`
        std::uint64_t going_bytes = 0; // from `oldest` to `first`
        std::uint64_t held_bytes = 0;  // from `first` to `needed`, without the next
        // A device keeps confirmed runs, from `first` up to here.
        std::uint64_t confirmed_bytes = 0;
        log_index confirmed_end{};
    };
    [[nodiscard]] virtual droppable find_cut(log_index before, const version_vector& seen,
                                             std::uint64_t bytes_max, bool is_exact) const = 0;
    // Removes the segments before that, oldest first, and never so that a crash leaves a gap. What fails is
    // reported, and tried again at the next call. Runs from `before` on stay readable meanwhile.
    virtual void drop_later(log_index before) = 0;
    [[nodiscard]] virtual log_index end() const = 0;
    [[nodiscard]] virtual log_index durable_end() const = 0;
    [[nodiscard]] virtual std::uint64_t size_bytes() const = 0;
    // About how many bytes the runs from that index on take.
    [[nodiscard]] virtual std::uint64_t bytes_from(log_index) const { return size_bytes(); }

    // A start will need only the runs from that index on. So a large segment should end there, and with
    // `is_forced` any.
    virtual void end_segment_at(log_index /*at*/, bool /*is_forced*/) {}

    // A clean stop: syncs and writes the end mark. Nothing may be appended after.
    [[nodiscard]] virtual result<void> close_clean() = 0;
};

} // namespace weft
