#include "recovery/disk/wal.hpp"

#include "base/check.hpp"
#include "recovery/disk/log_format.hpp"
#include "recovery/disk/numbered_file.hpp"
#include "replica/state/change_codec.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace weft {
wal::wal(disk& files, loop& event_loop, event_sink& events, wal_options options)
    : files_(files), loop_(event_loop), events_(events), options_(std::move(options)),
      space_(options_.reserves_space ? options_.segment_bytes_target : 0) {
    WEFT_CHECK(options_.cluster.size() <= cluster_bytes_max);
}

result<std::unique_ptr<wal>> open_wal(disk& files, loop& event_loop, event_sink& events,
                                      wal_options options, const run_sink& on_run) {
    std::unique_ptr<wal> log(new wal(files, event_loop, events, std::move(options)));
    if (auto recovered = log->recover(on_run); !recovered) return fail(recovered.error());
    return log;
}

// ---- starting ----

result<void> wal::start() {
    const std::lock_guard hold(mutex_);
    WEFT_CHECK(!started_);
    if (auto cut = cut_tail(); !cut) return cut;
    if (segments_.empty()) {
        if (auto added = add_segment(); !added) return added;
    }
    if (auto settled = settle(); !settled) return settled;
    if (auto marked = write_mark(record_kind::start_mark); !marked) return marked;
    if (auto synced = sync_all(); !synced) return synced;
    started_ = true;
    return {};
}

result<void> wal::settle() {
    // A start that found no space may not have cut it.
    if (auto cut = cut_tail(); !cut) return cut;
    for (std::size_t i = unsynced_; i < segments_.size(); ++i) {
        if (!segments_[i].handle) {
            auto opened = files_.open(segments_[i].name);
            if (!opened) return fail(opened.error());
            segments_[i].handle = std::move(*opened);
        }
        if (auto again = write_again(segments_[i]); !again) return again;
        if (!segments_[i].ends_reserved) continue;
        if (auto cut = segments_[i].handle->truncate(segments_[i].size); !cut) return cut;
        segments_[i].ends_reserved = false;
    }
    ++directory_changes_;
    return sync_all();
}

// What was read may be only in the page cache. After a failed sync of an earlier process, the system counts
// such pages as written, and another sync skips them. So they are written again.
result<void> wal::write_again(segment& s) {
    std::uint64_t from = proven() > s.start ? proven() - s.start : 0;
    for (const piece& one : std::exchange(s.unproven, {})) {
        const std::uint64_t end = std::min(s.size, one.offset + one.content.view.size());
        if (from >= end) continue;
        auto written = s.handle->overwrite(
            from, one.content.view.subspan(static_cast<std::size_t>(from - one.offset),
                                           static_cast<std::size_t>(end - from)));
        if (!written) return written;
        from = end;
    }
    return {};
}

result<bool> wal::make_room(log_index before) {
    WEFT_CHECK(!started_);
    bool some = false;
    while (segments_.size() > 1 && log_index{segments_[1].first} <= before) {
        if (auto removed = files_.remove(names_.front()); !removed) return fail(removed.error());
        if (auto synced = files_.sync_directory(); !synced) return fail(synced.error());
        names_.erase(names_.begin());
        segments_.erase(segments_.begin());
        if (unsynced_ > 0) --unsynced_;
        some = true;
    }
    return some;
}

// Newest file first: a crash in between leaves a shorter tail, never a gap.
result<void> wal::cut_tail() {
    while (names_.size() > segments_.size()) {
        if (auto removed = files_.remove(names_.back()); !removed) return removed;
        names_.pop_back();
        if (auto synced = files_.sync_directory(); !synced) return synced;
    }
    if (!report_.cut || tail_was_cut_) return {};
    if (!segments_.empty() && segments_.back().name == report_.cut->file) {
        auto opened = files_.open(segments_.back().name);
        if (!opened) return fail(opened.error());
        segments_.back().handle = std::move(*opened);
        auto cut = segments_.back().handle->truncate(segments_.back().size);
        if (!cut) return cut;
    }
    tail_was_cut_ = true;
    events_.on({severity::warning, "log.tail_cut",
                path(report_.cut->file) + ": torn tail of " + std::to_string(report_.cut->bytes) +
                    " bytes cut at byte " + std::to_string(report_.cut->offset) + ": " +
                    report_.cut->why});
    return {};
}

// ---- writing ----

result<void> wal::append(std::span<const shared_bytes> runs) {
    const std::lock_guard hold(mutex_);
    WEFT_CHECK(started_);
    if (closed_) return fail(errc::closed, path("log") + ": closed");
    if (broken_) return fail(*broken_);
    std::vector<run_header> headers;
    headers.reserve(runs.size());
    for (const auto& run : runs) {
        auto header = read_run_header(run.view);
        if (!header) return fail(header.error());
        if (run.view.size() > limits::run_bytes_max) {
            return fail(errc::over_limit, "run of " + std::to_string(run.view.size()) +
                                              " bytes, limit " +
                                              std::to_string(limits::run_bytes_max));
        }
        headers.push_back(*header);
    }
    if (runs.empty()) return {};
    const segment& full = segments_.back();
    if (full.size >= options_.segment_bytes_target && full.first < end_) {
        if (auto rolled = roll(); !rolled) return rolled;
    }

    const segment& s = segments_.back();
    byte_writer record_headers;
    record_headers.reserve(runs.size() *
                           record_header_bytes); // never moves: `parts` are views of it
    std::vector<byte_view> parts;
    parts.reserve(2 * runs.size());
    std::vector<std::uint64_t> offsets;
    offsets.reserve(runs.size());
    std::uint64_t offset = s.size;
    for (const auto& run : runs) {
        offsets.push_back(offset);
        append_record_header(
            record_headers, s.first, offset,
            {record_kind::run, end_ + offsets.size() - 1, durable_position_, run.view, 0});
        parts.push_back(record_headers.view().last(record_header_bytes));
        parts.push_back(run.view);
        offset += record_header_bytes + run.view.size();
    }
    if (auto written = write(parts); !written) return written;
    for (std::size_t i = 0; i < runs.size(); ++i) note_run(headers[i], offsets[i], runs[i].view);
    if (segment_ends_at_) end_segment_at(segment_ends_at_->first, segment_ends_at_->second);
    return {};
}

void wal::end_segment_at(log_index at, bool is_forced) {
    const std::lock_guard hold(mutex_);
    segment_ends_at_ = end() < at ? std::optional(std::pair(at, is_forced)) : std::nullopt;
    if (end() != at || !started_ || closed_ || broken_) return;
    const segment& last = segments_.back();
    // A full disk costs only time at the next start. Any other failure comes back with the next call.
    if ((is_forced || last.size >= large_segment_bytes) && last.first < end_) (void)roll();
}

// Appends to the last segment, all or nothing: half a record must never be followed by another.
result<void> wal::write(std::span<const byte_view> parts) {
    segment& s = segments_.back();
    auto written = space_.write(*s.handle, s.size, parts);
    if (written) {
        for (byte_view part : parts) s.size += part.size();
        return {};
    }
    bool restored = space_.cut(*s.handle, s.size).has_value();
    if (!restored || written.error().code != errc::disk_full) broken_ = written.error();
    return written;
}

result<void> wal::write_mark(record_kind kind) {
    const segment& s = segments_.back();
    byte_writer out;
    append_record_header(out, s.first, s.size, {kind, end_, durable_position_, {}, 0});
    std::array parts{out.view()};
    return write(parts);
}

segment_header wal::header() const {
    segment_header out;
    out.cluster = options_.cluster;
    out.first = end_;
    out.start = position();
    out.durable = durable_position_;
    for (const auto& [id, last] : last_) out.origins.push_back({id, last.counter, last.hash});
    return out;
}

result<void> wal::add_segment() {
    segment added;
    added.name = segment_name(end_);
    added.first = end_;
    added.start = position();
    for (const auto& [id, last] : last_) added.before.set(id, last.counter);
    bytes start = encode(header());
    added.size = start.size();

    auto made = files_.create(added.name);
    result<void> written = made ? (*made)->append(start) : fail(made.error());
    if (!written) {
        bool restored = !made || files_.remove(added.name).has_value();
        if (!restored || written.error().code != errc::disk_full) broken_ = written.error();
        return written;
    }
    added.handle = std::move(*made);
    segments_.push_back(std::move(added));
    ++directory_changes_;
    return {};
}

// Goes on in a new segment without waiting for the old one: the marks tell what was durable.
result<void> wal::roll() {
    if (auto back = give_back_space(); !back) return back;
    if (auto added = add_segment(); !added) return added;
    if (!sync_.running) start_sync();
    return {};
}

result<void> wal::give_back_space() {
    auto back = space_.give_back(*segments_.back().handle, segments_.back().size);
    if (!back) broken_ = back.error();
    return back;
}

// ---- durability ----

void wal::sync_later(std::function<void(result<log_index>)> done) {
    const std::lock_guard hold(mutex_);
    WEFT_CHECK(started_ && !waiter_);
    waiter_ = std::move(done);
    if (!sync_.running) start_sync();
}

void wal::start_sync() {
    sync_.running = true;
    sync_.for_waiter = waiter_ != nullptr;
    sync_.last = segments_.size() - 1;
    sync_.end = end_;
    sync_.position = position();
    sync_.directory = directory_changes_;
    if (broken_ || closed_ || sync_.position == durable_position_) {
        loop_.post([this, alive = std::weak_ptr(alive_)] {
            if (!alive.expired()) finish_sync({});
        });
        return;
    }
    sync_next(unsynced_);
}

void wal::sync_next(std::size_t ordinal) {
    auto then = [this, ordinal, alive = std::weak_ptr(alive_)](const result<void>& synced) {
        if (alive.expired()) return;
        const bool is_last =
            ordinal > sync_.last || (ordinal == sync_.last && sync_.directory <= directory_synced_);
        if (!synced || is_last) return finish_sync(synced);
        const std::lock_guard hold(mutex_);
        sync_next(ordinal + 1);
    };
    if (ordinal <= sync_.last) return segments_[ordinal].handle->sync_later(then);
    files_.sync_directory_later(then);
}

void wal::note_sync(const result<void>& outcome, std::uint64_t end, std::uint64_t position) {
    if (broken_) return;
    if (outcome) {
        durable_end_ = std::max(durable_end_, end);
        durable_position_ = std::max(durable_position_, position);
    } else {
        // Even for a full disk: what the system could not write may be gone from memory too.
        broken_ =
            error{errc::io_failed, outcome.error().detail + "; nothing is acknowledged any more"};
    }
}

void wal::finish_sync(const result<void>& outcome) {
    std::unique_lock hold(mutex_);
    sync_.running = false;
    note_sync(outcome, sync_.end, sync_.position);
    if (!broken_) {
        directory_synced_ = std::max(directory_synced_, sync_.directory);
        for (; unsynced_ < sync_.last; ++unsynced_) segments_[unsynced_].handle.reset();
    }
    drop_next();
    if (!waiter_) return;
    if (!sync_.for_waiter && !broken_) return start_sync(); // it came in after this one had begun
    const auto answer = broken_ ? result<log_index>(fail(*broken_)) : durable_end();
    const auto waiter = std::exchange(waiter_, nullptr);
    hold.unlock();
    waiter(answer);
}

// The caller holds the core's lock, so it must not wait here while the loop reads the log.
std::optional<run_log::begun_sync> wal::append_and_begin_sync(std::span<const shared_bytes> runs,
                                                              log_index end) {
    const std::unique_lock hold(mutex_, std::try_to_lock);
    if (!hold || !started_ || log_index{end_ + runs.size()} != end) return std::nullopt;
    const segment& last = segments_.back();
    const bool may_roll = segment_ends_at_ || last.size >= options_.segment_bytes_target;
    const bool is_rest_durable =
        unsynced_ + 1 == segments_.size() && directory_synced_ == directory_changes_;
    if (may_roll || !is_rest_durable) return std::nullopt;
    auto finish = last.handle->syncer();
    if (!finish || !append(runs)) return std::nullopt;
    return begun_sync{std::move(finish), end, position()};
}

log_index wal::end_sync(const begun_sync& which, const result<void>& outcome) {
    const std::lock_guard hold(mutex_);
    note_sync(outcome, static_cast<std::uint64_t>(which.end), which.position);
    return durable_end();
}

result<void> wal::sync_all() {
    auto sync = [this]() -> result<void> {
        for (std::size_t i = unsynced_; i < segments_.size(); ++i) {
            if (auto synced = segments_[i].handle->sync(); !synced) return synced;
        }
        return directory_synced_ < directory_changes_ ? files_.sync_directory() : result<void>{};
    };
    if (auto synced = sync(); !synced) {
        broken_ = error{errc::io_failed, synced.error().detail};
        return fail(*broken_);
    }
    directory_synced_ = directory_changes_;
    durable_end_ = end_;
    durable_position_ = position();
    return {};
}

result<void> wal::close_clean() {
    const std::lock_guard hold(mutex_);
    WEFT_CHECK(started_);
    if (closed_) return {};
    if (broken_) return fail(*broken_);
    if (auto synced = sync_all(); !synced) return synced;
    if (auto marked = write_mark(record_kind::end_mark); !marked) return marked;
    if (auto back = give_back_space(); !back) return back;
    if (auto synced = sync_all(); !synced) return synced;
    closed_ = true;
    return {};
}

// ---- dropping ----

version_vector wal::floor() const {
    const std::lock_guard hold(mutex_);
    return segments_.empty() ? version_vector{} : segments_.front().before;
}

wal::droppable wal::find_cut(log_index before, const version_vector& seen, std::uint64_t bytes_max,
                             bool is_exact) const {
    const std::lock_guard hold(mutex_);
    droppable out;
    out.oldest = out.first = out.needed = first();
    out.floor = floor();
    for (std::size_t i = 1; i < segments_.size(); ++i) {
        const segment& s = segments_[i];
        if (log_index{s.first} > before) break;
        const segment& older = segments_[i - 1];
        const bool too_large = position() - older.start > bytes_max;
        // Segments that snapshots have ended go together, as one of the usual size would. Otherwise each
        // snapshot would shorten the history for reverts and bundles.
        const std::uint64_t usual = options_.segment_bytes_target;
        if (!too_large && !is_exact && older.size >= large_segment_bytes && older.size < usual &&
            older.start / usual == s.start / usual)
            continue;
        out.needed = log_index{s.first};
        out.held_bytes = s.start - segments_.front().start - out.going_bytes;
        if (!out.lacked.empty()) continue;
        bool covered = seen.covers(s.before);
        if (!covered && !too_large) {
            out.lacked = s.before;
            continue;
        }
        out.first = log_index{s.first};
        out.floor = s.before;
        out.by_limit = !covered;
        out.going_bytes += std::exchange(out.held_bytes, 0);
    }
    return out;
}

void wal::drop_later(log_index before) {
    const std::lock_guard hold(mutex_);
    drop_before_ = std::max(drop_before_, static_cast<std::uint64_t>(before));
    drop_next();
}

// Removes one segment at a time, each durably. Waits for a running sync, which holds indexes of segments.
void wal::drop_next() {
    if (!started_ || dropping_ || sync_.running || broken_ || closed_) return;
    if (segments_.size() < 2 || segments_[1].first > drop_before_) return;
    if (unsynced_ == 0) { // the segment has ended during a sync, and no further write may come
        return loop_.post([this, alive = std::weak_ptr(alive_)] {
            if (alive.expired()) return;
            const std::lock_guard hold(mutex_);
            if (!sync_.running && !broken_ && !closed_ && unsynced_ == 0) start_sync();
        });
    }
    if (auto removed = files_.remove(segments_.front().name); !removed) {
        if (!std::exchange(drop_failure_reported_, true))
            events_.on({severity::warning, "log.not_dropped", to_string(removed.error())});
        return; // tried again at the next sync
    }
    drop_failure_reported_ = false;
    if (segments_.front().first == skipped_.damaged) forget_damage();
    segments_.erase(segments_.begin());
    --unsynced_;
    if (reader_of_ == 0) {
        reader_.reset();
    } else {
        --reader_of_;
    }
    dropping_ = true;
    files_.sync_directory_later([this, alive = std::weak_ptr(alive_)](const result<void>& synced) {
        if (alive.expired()) return;
        const std::lock_guard hold(mutex_);
        dropping_ = false;
        if (!synced) {
            broken_ = error{errc::io_failed, synced.error().detail};
            return;
        }
        drop_next();
    });
}

// ---- positions ----

log_index wal::seek(const version_vector& have) const {
    const std::lock_guard hold(mutex_);
    auto covered = [&](const auto& each) { return have.at(each.first) >= each.second.counter; };
    if (std::all_of(last_.begin(), last_.end(), covered)) return end();
    for (std::size_t i = segments_.size(); i-- > 0;) {
        if (have.covers(segments_[i].before)) return log_index{segments_[i].first};
    }
    return first();
}

log_index wal::end() const {
    const std::lock_guard hold(mutex_);
    return log_index{end_};
}

log_index wal::durable_end() const {
    const std::lock_guard hold(mutex_);
    return log_index{durable_end_};
}

std::uint64_t wal::durable_position() const {
    const std::lock_guard hold(mutex_);
    return durable_position_;
}

log_index wal::first() const {
    const std::lock_guard hold(mutex_);
    return log_index{segments_.empty() ? end_ : segments_.front().first};
}

std::uint64_t wal::size_bytes() const {
    const std::lock_guard hold(mutex_);
    return segments_.empty() ? 0 : position() - segments_.front().start;
}

std::uint64_t wal::bytes_from(log_index first) const {
    const std::lock_guard hold(mutex_);
    auto index = static_cast<std::uint64_t>(first);
    if (index >= end_) return 0;
    if (index < segments_.front().first) return size_bytes();
    const std::size_t ordinal = segment_of(index);
    const segment& s = segments_[ordinal];
    auto past = std::ranges::upper_bound(s.places, index, {}, &place::index);
    auto [known, offset] = *std::prev(past);
    if (index < skipped_.end && past == s.places.end()) // as if the unread runs had one size
        offset += (s.size - offset) / (segments_[ordinal + 1].first - known) * (index - known);
    return position() - s.start - offset;
}

std::uint64_t wal::position() const {
    return segments_.empty() ? 0 : segments_.back().start + segments_.back().size;
}

std::string wal::path(std::string_view name) const {
    return files_.place() + "/" + std::string(name);
}

} // namespace weft
