#include "recovery/disk/volume_files.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace weft {
namespace {

constexpr std::uint64_t volume_slack_bytes = 4U << 20U; // dead bytes that are never worth cleaning
constexpr std::uint64_t volume_read_bytes_max = 256U << 10U; // of one read of the real disk
constexpr std::uint64_t volume_gap_bytes_max =
    4096; // reading over such a gap is cheaper than a second read

// The work of one slice of cleaning, and what its steps cost, in bytes copied.
constexpr std::int64_t volume_slice_cost = 1 << 20;
constexpr std::int64_t volume_file_cost = 128;
constexpr std::int64_t volume_visit_cost = 2;
constexpr std::int64_t volume_read_cost = 1024;

// How many bytes to read from `position`, in extent `at`, to get as much of the file before `end` as is near.
std::uint64_t bytes_worth_reading(const volume_file& file, std::size_t at, std::uint64_t position,
                                  std::uint64_t end) {
    for (;; ++at) {
        const auto& extent = file.extents[at];
        std::uint64_t reached = extent.position + std::min(extent.end, end) - file.start_of(at);
        if (reached - position >= volume_read_bytes_max) return volume_read_bytes_max;
        // The difference wraps if the next extent lies before this one.
        if (extent.end >= end || file.extents[at + 1].position - reached > volume_gap_bytes_max)
            return reached - position;
    }
}

} // namespace

volume_files::volume_files(disk& real, const volume_options& options, std::function<void()> changed,
                           std::function<void()> synced)
    : log_(real, options.cluster, options.segment_bytes, std::move(synced)),
      segment_bytes_(options.segment_bytes), on_change_(std::move(changed)),
      budget_(options.budget), copies_(options.budget) {}

result<void> volume_files::open(env& environment, const volume_options& options) {
    auto found = replay_volume(environment, options, index_);
    if (!found) return fail(found.error());
    for (const auto& each : found->segments) {
        if (each.number < found->oldest_needed) cleaned_.push_back(0);
        changed_before_ = each.number + 1;
    }
    skipped_end_ = found->skipped_end;
    log_.confirm(options.common);
    return log_.resume(std::move(*found), options.copied);
}

void volume_files::change(const volume_entry& entry, std::span<const byte_view> data) {
    index_.apply(entry, log_.add(entry, data));
    changed_before_ = log_.segments().back().number + 1;
    on_change_();
}

volume_file& volume_files::create(std::string_view directory, std::string_view name) {
    change({.what = volume_entry::kind::name,
            .file = log_.new_file_number(),
            .directory = directory,
            .name = name});
    return *index_.find(directory, name);
}

void volume_files::rename(const volume_file& file, std::string_view name) {
    change({.what = volume_entry::kind::name,
            .file = file.number,
            .directory = *file.directory,
            .name = name});
}

void volume_files::remove(const volume_file& file) {
    change({.what = volume_entry::kind::remove, .file = file.number});
}

void volume_files::write(const volume_file& file, std::uint64_t offset,
                         std::span<const byte_view> parts) {
    std::uint64_t size = 0;
    for (byte_view part : parts) size += part.size();
    if (size == 0) return;
    change({.what = volume_entry::kind::write, .file = file.number, .offset = offset, .size = size},
           parts);
}

void volume_files::truncate(const volume_file& file, std::uint64_t size) {
    if (size < file.size())
        return change({.what = volume_entry::kind::truncate, .file = file.number, .size = size});
    bytes zeros(static_cast<std::size_t>(size - file.size()));
    write(file, file.size(), std::array{byte_view(zeros)});
}

result<void> volume_files::read(const volume_file& file, std::uint64_t offset, std::uint64_t size,
                                bytes& out) {
    out.clear();
    if (offset >= file.size()) return {};
    std::uint64_t end = offset + std::min(size, file.size() - offset);
    out.reserve(static_cast<std::size_t>(end - offset));
    byte_view window;
    std::uint64_t window_position = 0;
    for (std::size_t at = file.extent_at(offset); offset < end;) {
        const auto& extent = file.extents[at];
        std::uint64_t position = extent.position + offset - file.start_of(at);
        if (position - window_position >= window.size()) {
            auto got = log_.read(position, bytes_worth_reading(file, at, position, end));
            if (!got) return fail(got.error());
            window = *got;
            window_position = position;
        }
        byte_view part = window.subspan(static_cast<std::size_t>(position - window_position));
        part = part.first(static_cast<std::size_t>(
            std::min<std::uint64_t>(part.size(), std::min(extent.end, end) - offset)));
        out.insert(out.end(), part.begin(), part.end());
        offset += part.size();
        if (offset == extent.end) ++at;
    }
    return {};
}

void volume_files::release(volume_file& file) {
    bool was_removed = file.directory == nullptr;
    index_.release(file);
    if (!was_removed) return;
    log_.close_dropped([this](std::uint64_t first, std::uint64_t end) {
        return index_.removed_file_uses(first, end);
    });
}

// ---- cleaning ----

std::uint64_t volume_files::scrub() {
    if (!log_.segments().empty()) scrub_before_ = log_.segments().back().number + 1;
    return scrub_before_;
}

bool volume_files::dropped_before(std::uint64_t segment) const {
    return segment == 0 || (log_.segments().front().number >= segment && log_.directory_synced());
}

bool volume_files::should_clean() const {
    if (log_.segments().empty() || log_.broken() || !may_clean_ || lacks_room_) return false;
    const auto& oldest = log_.segments()[cleaned_.size()];
    if (begun_ || oldest.number < scrub_before_) return true;
    std::uint64_t allowed = 2 * index_.live_bytes() + std::min(volume_slack_bytes, segment_bytes_);
    if (is_disk_low_) {
        const std::uint64_t live = index_.live_bytes();
        allowed = std::min(allowed, live + live / 32 + budget_->base_bytes() / 4);
    }
    return oldest.number < changed_before_ && log_.end() - oldest.start > allowed;
}

bool volume_files::should_roll() const {
    if (log_.segments().empty() || log_.full()) return false;
    if (cleaned_.size() + 1 == log_.segments().size() && should_clean()) return true;
    std::uint64_t size = log_.end() - log_.segments().back().start;
    return size >= segment_bytes_ && size > log_.header_bytes();
}

void volume_files::clean_slice() {
    if (!should_clean() || cleaned_.size() + 1 == log_.segments().size()) return;
    const volume_segment& next = log_.segments()[cleaned_.size() + 1];
    if (!begun_ && !claim_copies(next.start)) return;
    begun_ = true;
    // A slice becomes one record. If segments grew by that, cleaning them would need ever more room.
    std::int64_t budget = volume_slice_cost;
    if (budget_ && budget_->is_known())
        budget = std::min(budget, static_cast<std::int64_t>(segment_bytes_));
    while (const volume_file* file = index_.first_from(next_file_)) {
        if (file->number != next_file_) next_offset_ = 0;
        next_file_ = file->number;
        if (budget <= 0 || (file->directory != nullptr && !copy(*file, next.start, budget))) return;
        ++next_file_;
        next_offset_ = 0;
    }
    cleaned_.push_back(log_.add({.what = volume_entry::kind::cleaned, .oldest = next.number}));
    next_file_ = next_offset_ = 0;
    begun_ = false;
    copies_.release();
}

// Copies that found no space would wait before all later records, also before the removals that make room.
bool volume_files::claim_copies(std::uint64_t end) {
    blocked_copies_bytes_ = 0;
    if (!budget_ || !budget_->is_tight()) return true;
    std::uint64_t size = 0;
    for (const volume_file* file = index_.first_from(0); file != nullptr;
         file = index_.first_from(file->number + 1)) {
        if (file->directory == nullptr) continue;
        if (file->named_at <= end) size += volume_file_cost;
        for (std::size_t at = 0; at < file->extents.size(); ++at) {
            if (file->extents[at].position < end)
                size += file->extents[at].end - file->start_of(at);
        }
    }
    budget_->measure();
    lacks_room_ = size > 0 && !copies_.add(disk_use::cleaning, size);
    if (lacks_room_) blocked_copies_bytes_ = size;
    return !lacks_room_;
}

bool volume_files::copy(const volume_file& file, std::uint64_t end, std::int64_t& budget) {
    budget -= volume_file_cost;
    if (file.named_at <= end) {
        volume_entry name{.what = volume_entry::kind::name,
                          .file = file.number,
                          .directory = *file.directory,
                          .name = file.name};
        index_.apply(name, log_.add(name));
    }
    bytes data;
    for (std::size_t at = file.extent_at(next_offset_); at < file.extents.size();) {
        if (budget <= 0) return false;
        std::uint64_t offset = next_offset_;
        if (file.extents[at].position >= end) {
            next_offset_ = file.extents[at++].end;
            budget -= volume_visit_cost;
            continue;
        }
        // Neighbours in the file become one extent.
        for (; at < file.extents.size() && file.extents[at].position < end && budget > 0; ++at) {
            std::uint64_t size =
                std::min(file.extents[at].end - next_offset_, static_cast<std::uint64_t>(budget));
            next_offset_ += size;
            budget -= static_cast<std::int64_t>(size) + volume_read_cost;
        }
        if (auto got = read(file, offset, next_offset_ - offset, data); !got) {
            if (may_clean_) log_.give_up(got.error());
            return false;
        }
        volume_entry entry{.what = volume_entry::kind::write,
                           .file = file.number,
                           .offset = offset,
                           .size = data.size()};
        index_.apply(entry, log_.add(entry, std::array{byte_view(data)}));
        copies_.spend(data.size());
        at = file.extent_at(next_offset_);
    }
    return true;
}

// A removed file that is still open is not copied. It reads from the dropped segment, which stays open.
void volume_files::drop_cleaned() {
    if (cleaned_.empty() || cleaned_.front() > log_.durable() || !log_.directory_synced() ||
        log_.broken())
        return;
    log_.drop_oldest(index_.removed_file_uses(log_.segments()[0].start, log_.segments()[1].start));
    if (!log_.broken()) cleaned_.pop_front();
    lacks_room_ = false;
}

} // namespace weft
