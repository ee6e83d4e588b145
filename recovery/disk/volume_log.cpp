#include "recovery/disk/volume_log.hpp"

#include "base/check.hpp"
#include "recovery/disk/envelope.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace weft {
namespace {

constexpr std::size_t volume_readers_max = 16;

} // namespace

volume_log::volume_log(disk& files, std::string cluster, std::uint64_t segment_bytes,
                       std::function<void()> synced)
    : files_(files), cluster_(std::move(cluster)), on_synced_(std::move(synced)),
      space_(segment_bytes) {}

result<void> volume_log::resume(replayed_volume found, bool copied) {
    if (found.segments.empty()) return {};
    segments_ = std::move(found.segments);
    newest_ = {segments_.back().start, 0, std::move(found.newest)};
    synced_ = written_ = queued_ = found.end;
    size_bytes_ = written_ - segments_.front().start;
    next_file_ = found.next_file;
    ends_with_mark_ = found.ends_with_mark;
    doubted_ = {found.doubted.copies + (copied ? 1 : 0), found.doubted.cuts + (found.cut ? 1 : 0)};
    if (found.end == 0) {
        queue_header();
    } else if (doubted_ != found.doubted) {
        add({.what = volume_entry::kind::doubts, .doubted = doubted_});
        end_record();
    }
    if (found.cut) {
        auto written = newest_.handle->overwrite(written_ - newest_.start,
                                                 byte_view(queue_.front().content).first(1));
        if (!written) return written;
        cut_bytes_ = 1;
    }
    auto synced = sync_now();
    return !broken_ && !copied ? result<void>{} : synced;
}

// ---- gathering ----

std::uint64_t volume_log::add(const volume_entry& entry, std::span<const byte_view> data) {
    begin_record();
    append_volume_entry(record_, entry);
    std::uint64_t position = end();
    for (byte_view part : data) record_.raw(part);
    return position;
}

void volume_log::depend_on(dot operation) {
    if (confirmed_.covers(operation)) return;
    begin_record();
    record_needs_.advance(operation.replica, operation.counter);
}

void volume_log::confirm(const version_vector& durable) {
    confirmed_.join(durable);
    while (!unconfirmed_.empty() && confirmed_.covers(unconfirmed_.front().needs))
        unconfirmed_.pop_front();
}

std::uint64_t volume_log::durable() const {
    return unconfirmed_.empty() ? synced_ : std::min(synced_, unconfirmed_.front().position);
}

void volume_log::begin_record() {
    if (gathering()) return;
    if (segments_.empty()) {
        segments_.push_back({0, 0});
        queue_header();
    }
    record_.raw(std::array<std::byte, volume_record_header_bytes>{});
}

void volume_log::end_record() {
    if (!gathering()) return;
    version_vector needs = std::exchange(record_needs_, {});
    if (!confirmed_.covers(needs)) {
        for (const auto& each : needs.entries())
            add({.what = volume_entry::kind::depend, .operation = {each.replica, each.counter}});
        unconfirmed_.push_back({queued_, std::move(needs)});
    }
    queue_record(volume_record_kind::entries);
}

void volume_log::roll() {
    WEFT_CHECK(!gathering());
    begin_record();
    queue_record(volume_record_kind::roll_mark);
    segments_.push_back({segments_.back().number + 1, queued_});
    queue_header();
}

void volume_log::queue_record(volume_record_kind kind) {
    bytes whole = record_.take();
    record_.clear();
    seal_volume_record(whole, {segments_.back().number, queued_ - segments_.back().start}, kind,
                       durable());
    queue(std::move(whole));
}

void volume_log::queue_header() {
    queue(encode(volume_header{.cluster = cluster_,
                               .number = segments_.back().number,
                               .start = queued_,
                               .next_file = next_file_,
                               .doubted = doubted_}));
    header_bytes_ = queue_.back().content.size();
}

void volume_log::queue(bytes content) {
    queue_.push_back({queued_, std::move(content)});
    queued_ += queue_.back().content.size();
    ends_with_mark_ = false;
}

// ---- writing and syncing ----

void volume_log::advance(std::uint64_t wanted) {
    if (may_write_) write_queue();
    if (broken_ || syncing_) return;
    bool is_wanted = wanted > synced_ || needs_sync_first();
    if ((is_wanted && synced_ < written_) || !directory_synced()) begin_sync();
}

bool volume_log::needs_next_file() const {
    if (queue_.empty()) return false;
    return !newest_.handle || segments_[segment_at(written_)].start != newest_.start;
}

// Nothing follows the very first header until that is durable. So a start can tell a volume whose files are
// unreadable from one whose first write was torn.
bool volume_log::needs_sync_first() const {
    return needs_next_file() || (!queue_.empty() && synced_ == 0);
}

void volume_log::write_queue() {
    may_write_ = true;
    while (!queue_.empty() && !broken_) {
        if (needs_sync_first() && synced_ < written_) return;
        if (auto written = write_first(); !written) {
            if (written.error().code != errc::disk_full) return give_up(written.error());
            full_ = written.error();
            may_write_ = false;
            return;
        }
    }
    full_.reset();
}

// All or nothing: half a record must never be followed by another.
result<void> volume_log::write_first() {
    if (needs_next_file()) {
        if (auto back = give_back_space(); !back) return back;
        auto made = files_.create(volume_segment_name(segments_[segment_at(written_)].number));
        if (!made) return fail(made.error());
        newest_ = {written_, 0, std::move(*made)};
        ++directory_changes_;
    }
    byte_view content = queue_.front().content;
    const std::uint64_t file_bytes = written_ - newest_.start + cut_bytes_;
    const std::array parts{content.subspan(cut_bytes_)};
    // The header of a file stands alone, so that a torn one is told from damage.
    if (auto written = file_bytes <= cut_bytes_ ? newest_.handle->append(parts[0])
                                                : space_.write(*newest_.handle, file_bytes, parts);
        !written) {
        auto restored = space_.cut(*newest_.handle, file_bytes);
        return restored ? written : fail(errc::io_failed, restored.error().detail);
    }
    cut_bytes_ = 0;
    segments_[segment_at(written_)].written.append(content);
    written_ += content.size();
    size_bytes_ = written_ - segments_.front().start;
    queue_.pop_front();
    return {};
}

result<void> volume_log::give_back_space() {
    if (!newest_.handle) return {};
    return space_.give_back(*newest_.handle, written_ - newest_.start + cut_bytes_);
}

void volume_log::begin_sync() {
    syncing_ = newest_.handle;
    sync_goal goal{written_, directory_changes_};
    auto finish = [this, goal, alive = std::weak_ptr(alive_)](const result<void>& outcome) {
        if (alive.expired()) return;
        syncing_.reset();
        finish_sync(outcome, goal);
        std::function<void()> callback = on_synced_; // it may destroy this log
        callback();
    };
    if (synced_ == written_) return files_.sync_directory_later(finish);
    syncing_->sync_later(
        [this, goal, finish, alive = std::weak_ptr(alive_)](const result<void>& outcome) {
            if (alive.expired()) return;
            if (!outcome || broken_ || goal.directory <= directory_synced_) return finish(outcome);
            files_.sync_directory_later(finish);
        });
}

void volume_log::finish_sync(const result<void>& outcome, sync_goal reached) {
    // Even for a full disk: what the system could not write may be gone from memory too.
    if (!outcome) give_up({errc::io_failed, outcome.error().detail});
    if (broken_) return;
    synced_ = std::max(synced_, reached.position);
    directory_synced_ = std::max(directory_synced_, reached.directory);
}

result<void> volume_log::sync_now() {
    for (;;) {
        write_queue();
        if (!broken_ && synced_ < written_) {
            auto synced = newest_.handle->sync();
            if (synced && !directory_synced()) synced = files_.sync_directory();
            finish_sync(synced, {written_, directory_changes_});
        }
        if (broken_) return fail(*broken_);
        if (queue_.empty()) return {};
        if (!may_write_) return fail(*full_);
    }
}

result<void> volume_log::sync_and_mark() {
    if (auto synced = sync_now(); !synced || ends_with_mark_) return synced;
    begin_record();
    end_record();
    auto marked = sync_now();
    return broken_ ? marked : result<void>{}; // nothing is lost if only the mark finds no space
}

void volume_log::give_up(error why) {
    if (!broken_) broken_ = std::move(why);
}

// ---- reading and dropping ----

std::size_t volume_log::segment_at(std::uint64_t position) const {
    auto past =
        std::partition_point(segments_.begin(), segments_.end(),
                             [position](const segment& each) { return each.start <= position; });
    WEFT_CHECK(past != segments_.begin());
    return static_cast<std::size_t>(past - segments_.begin()) - 1;
}

result<volume_log::open_segment> volume_log::reader_at(std::uint64_t position) {
    if (position >= newest_.start) return open_segment{newest_.start, written_, newest_.handle};
    auto holds = [position](const open_segment& each) {
        return each.start <= position && position < each.end;
    };
    if (auto found = std::find_if(readers_.begin(), readers_.end(), holds); found != readers_.end())
        return *found;
    if (auto found = std::find_if(dropped_.begin(), dropped_.end(), holds); found != dropped_.end())
        return *found;
    std::size_t at = segment_at(position);
    if (readers_.size() == volume_readers_max) readers_.pop_front();
    auto opened = files_.open(volume_segment_name(segments_[at].number));
    if (!opened) return fail(opened.error());
    readers_.push_back({segments_[at].start, segments_[at + 1].start, std::move(*opened)});
    return readers_.back();
}

result<byte_view> volume_log::read(std::uint64_t position, std::uint64_t size) {
    auto part_of = [&](byte_view all, std::uint64_t start) {
        all = all.subspan(static_cast<std::size_t>(position - start));
        return all.first(static_cast<std::size_t>(std::min<std::uint64_t>(size, all.size())));
    };
    if (position >= queued_) return part_of(record_.view(), queued_);
    if (position >= written_) {
        auto past =
            std::partition_point(queue_.begin(), queue_.end(), [position](const piece& each) {
                return each.position <= position;
            });
        return part_of(std::prev(past)->content, std::prev(past)->position);
    }
    auto from = reader_at(position);
    if (!from) return fail(from.error());
    auto wanted = static_cast<std::size_t>(std::min(size, from->end - position));
    const segment& in = from->dropped ? *from->dropped : segments_[segment_at(position)];
    const std::uint64_t offset = position - in.start;
    const std::uint64_t first = block_checksums::begin_of(offset);
    const std::uint64_t end = in.written.end_of(offset + wanted - 1);
    auto got = from->handle->read_into(std::move(read_buffer_), first,
                                       static_cast<std::size_t>(end - first));
    if (!got) return fail(got.error());
    read_buffer_ = std::move(*got);
    if (auto at = in.written.find_damage(first, end, read_buffer_)) {
        const error why{errc::log_damaged, files_.place() + "/" + volume_segment_name(in.number) +
                                               ": damaged at byte " + std::to_string(*at) +
                                               " or in the 4 KiB from there" +
                                               std::string(late_damage_remedy)};
        on_damage(why);
        return fail(why);
    }
    return byte_view(read_buffer_).subspan(static_cast<std::size_t>(offset - first), wanted);
}

volume_checkpoint volume_log::checkpoint(std::uint64_t oldest_needed) const {
    WEFT_CHECK(!gathering() && all_written() && segments_.back().end() == written_);
    volume_checkpoint out{cluster_, confirmed_, oldest_needed, next_file_, doubted_, segments_};
    for (const unconfirmed_record& one : unconfirmed_) out.common.join(one.needs);
    return out;
}

// Each removal is durable before the next, so a crash leaves no gap between segments.
void volume_log::drop_oldest(bool keep_open) {
    segment oldest = segments_.front();
    WEFT_CHECK(directory_synced() && oldest.start < newest_.start);
    if (keep_open) {
        auto reader = reader_at(oldest.start);
        if (!reader) return give_up(reader.error());
        reader->dropped = std::make_shared<segment>(oldest);
        dropped_.push_back(std::move(*reader));
    }
    std::erase_if(readers_, [&](const open_segment& each) { return each.start == oldest.start; });
    if (auto removed = files_.remove(volume_segment_name(oldest.number)); !removed)
        return give_up(removed.error());
    segments_.pop_front();
    size_bytes_ = written_ - segments_.front().start;
    ++directory_changes_;
}

void volume_log::close_dropped(const std::function<bool(std::uint64_t, std::uint64_t)>& is_used) {
    std::erase_if(dropped_,
                  [&](const open_segment& each) { return !is_used(each.start, each.end); });
}

} // namespace weft
