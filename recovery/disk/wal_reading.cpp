// How the log finds and reads its runs again.
#include "recovery/disk/envelope.hpp"
#include "recovery/disk/log_format.hpp"
#include "recovery/disk/wal.hpp"
#include "replica/state/change_codec.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

// A place is noted at least this often, so a read skips no more than this.
constexpr std::uint64_t place_bytes = 64U << 10U;
constexpr std::uint64_t place_runs = 64;

} // namespace

void wal::note_place(segment& s, place at) {
    if (s.places.empty() || at.index >= s.places.back().index + place_runs ||
        at.offset >= s.places.back().offset + place_bytes)
        s.places.push_back(at);
}

// Takes note of the run at `offset` of the last segment.
void wal::note_run(const run_header& header, std::uint64_t offset, byte_view run) {
    note_place(segments_.back(), {end_, offset});
    last_[header.origin] = {header.end - 1, hash_of(run)};
    ++end_;
}

result<std::vector<shared_bytes>> wal::read(log_index first, std::size_t bytes_max) {
    const std::lock_guard hold(mutex_);
    auto index = static_cast<std::uint64_t>(first);
    std::vector<shared_bytes> out;
    if (index >= end_) return out;
    if (index < segments_.front().first) {
        return fail(errc::not_found, path("log") + ": run " + std::to_string(index) +
                                         " was dropped; the oldest kept is " +
                                         std::to_string(segments_.front().first));
    }
    std::size_t total = 0;
    while (index < end_ && (out.empty() || total < bytes_max)) {
        auto done = read_segment(segment_of(index), index, bytes_max, total, out);
        if (!done) return fail(done.error());
    }
    return out;
}

// Reads on from run `index`, which it moves, to the end of the segment or until it is enough.
result<void> wal::read_segment(std::size_t ordinal, std::uint64_t& index, std::size_t bytes_max,
                               std::size_t& total, std::vector<shared_bytes>& out) {
    segment& s = segments_[ordinal];
    const bool was_skipped = s.first < skipped_.end;
    auto from = reader(ordinal);
    if (!from) return fail(from.error());
    std::uint64_t end = ordinal + 1 < segments_.size() ? segments_[ordinal + 1].first : end_;
    auto past = std::upper_bound(s.places.begin(), s.places.end(), index,
                                 [](std::uint64_t i, const place& p) { return i < p.index; });
    auto [next, offset] = *std::prev(past);

    shared_bytes buffer;
    std::uint64_t buffer_at = offset;
    auto damaged = [&, at = &offset] {
        const error why{errc::log_damaged,
                        path(s.name) + ": run " + std::to_string(index) +
                            " is unreadable: damaged at byte " + std::to_string(*at) +
                            std::string(was_skipped
                                            ? late_damage_remedy
                                            : ". Fetch the state from a peer or restore a backup")};
        if (was_skipped && note_damage(why)) {
            skipped_.damaged = s.first;
            events_.on({severity::error, "file.damaged", why.detail});
        }
        return fail(why);
    };
    // Reads `size` bytes from `offset` into the buffer, and more if the caller will need them.
    auto fill = [&, at = &offset](std::size_t size) -> result<void> {
        if (*at + size <= buffer_at + buffer.view.size()) return {};
        std::uint64_t wanted = std::min<std::uint64_t>(bytes_max, s.size) + place_bytes;
        wanted = std::min(std::max<std::uint64_t>(wanted, size), s.size - *at);
        auto got = (*from)->read(*at, static_cast<std::size_t>(wanted));
        if (!got) return fail(got.error());
        buffer = shared_bytes(std::move(*got));
        buffer_at = *at;
        if (buffer.view.size() < size) return damaged();
        return {};
    };
    // Marks may follow the last run, and nobody has checked those of a skipped segment.
    while (next < end ? out.empty() || total < bytes_max : was_skipped && offset < s.size) {
        if (auto filled = fill(record_header_bytes); !filled) return filled;
        auto at = static_cast<std::size_t>(offset - buffer_at);
        std::size_t size = claimed_bytes(buffer.view.subspan(at, record_header_bytes));
        if (size > s.size - offset) return damaged();
        if (auto filled = fill(size); !filled) return filled;
        at = static_cast<std::size_t>(offset - buffer_at);
        auto found = parse_record(s.first, offset, buffer.view.subspan(at, size));
        if (!found || found->index != next) return damaged();
        offset += size;
        if (found->kind != record_kind::run) continue;
        if (next == end) return damaged();
        if (was_skipped) note_place(s, {next, offset - size});
        if (next++ < index) continue;
        out.push_back(buffer.part(at + record_header_bytes, found->payload.size()));
        total += found->payload.size();
        index = next;
    }
    return {};
}

bool wal::has_unchecked() const {
    const std::lock_guard hold(mutex_);
    return std::max(first(), log_index{skipped_.checked}) < log_index{skipped_.end} &&
           !found_damage();
}

result<void> wal::check_some(std::size_t size) {
    const std::lock_guard hold(mutex_);
    if (!has_unchecked()) return {};
    std::uint64_t index = std::max(skipped_.checked, segments_.front().first);
    std::size_t total = 0;
    std::vector<shared_bytes> runs;
    auto done = read_segment(segment_of(index), index, size, total, runs);
    if (done) skipped_.checked = index;
    return done;
}

result<file*> wal::reader(std::size_t ordinal) {
    if (segments_[ordinal].handle) return segments_[ordinal].handle.get();
    if (!reader_ || reader_of_ != ordinal) {
        auto opened = files_.open(segments_[ordinal].name);
        if (!opened) return fail(opened.error());
        reader_ = std::move(*opened);
        reader_of_ = ordinal;
    }
    return reader_.get();
}

std::size_t wal::segment_of(std::uint64_t index) const {
    auto past = std::upper_bound(segments_.begin(), segments_.end(), index,
                                 [](std::uint64_t i, const segment& s) { return i < s.first; });
    return static_cast<std::size_t>(past - segments_.begin()) - 1;
}

} // namespace weft
