#include "replica/storage/block_store.hpp"

#include "base/check.hpp"
#include "base/frame.hpp"
#include "base/unreadable_block.hpp"
#include "replica/types/engine_options.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace weft {

struct block_store::area_facts {
    std::shared_ptr<block_folder> folder;
    std::string prefix;
    std::uint64_t file_bytes_min = 0;
    std::atomic<bool> is_starting{true};

    [[nodiscard]] std::string name_of(std::uint64_t number) const {
        return fmt::format("{}{:016x}.weft", prefix, number);
    }
};

class block_store::block_file final : public block_source {
public:
    block_file(std::shared_ptr<area_facts> area, std::uint64_t number, file::shared_reader reader,
               std::shared_ptr<void> permit)
        : area_(std::move(area)), number_(number), reader_(std::move(reader)),
          permit_(std::move(permit)) {}

    [[nodiscard]] bytes read(const block_place& at) const override {
        result<bytes> got;
        for (int attempts = 0; attempts < 2; ++attempts) {
            got = reader_(at.offset, at.size);
            if (got && got->size() == at.size && crc32c(*got) == at.crc) return std::move(*got);
        }
        reject(fmt::format("the block at byte {} {}", at.offset,
                           got ? "is damaged" : "cannot be read: " + got.error().detail));
    }
    [[nodiscard]] error note_fault(const std::string& problem) const override {
        error why{errc::io_failed,
                  area_->folder->path_of(area_->name_of(number_)) + ": " + problem};
        if (!area_->is_starting) {
            why.detail += unreadable_block::remedy;
            area_->folder->note_failure(area_->prefix, why);
        }
        return why;
    }
    [[nodiscard]] std::uint64_t number() const override { return number_; }
    [[nodiscard]] bool retire_if_sparse(std::uint64_t live_bytes) const override {
        constexpr std::uint64_t dead_bytes_max = 64U << 10U;
        const bool is_sparse =
            is_doubtful || area_->folder->is_spilling() ||
            (3 * live_bytes < size && size >= std::min(area_->file_bytes_min, dead_bytes_max));
        if (is_sparse) is_full = true;
        return is_sparse;
    }

    std::atomic<std::uint64_t> size{0};
    std::atomic<bool> is_doubtful{false}; // or retired
    mutable std::atomic<bool> is_full{false};

private:
    std::shared_ptr<area_facts> area_;
    std::uint64_t number_;
    file::shared_reader reader_;
    std::shared_ptr<void> permit_;
};

class block_store::branch_sink final : public block_sink {
public:
    branch_sink(std::shared_ptr<block_store> store, std::uint64_t file_number)
        : store_(std::move(store)), appended_(file_number) {}

    [[nodiscard]] std::optional<block_place> put(byte_view block) override {
        return store_->put(block, false, appended_);
    }
    [[nodiscard]] std::optional<block_place> put_moved(byte_view block) override {
        return store_->put(block, true, appended_);
    }
    [[nodiscard]] bool takes_blocks() const override { return store_->takes_blocks(); }
    [[nodiscard]] bool is_spilling() const override { return store_->is_spilling(); }
    void throw_if_failed() const override { store_->throw_if_failed(); }
    [[nodiscard]] std::shared_ptr<block_sink> branch(std::uint64_t file_number) override {
        return store_->branch(file_number);
    }

private:
    std::shared_ptr<block_store> store_;
    std::uint64_t appended_; // guarded by the store's mutex
};

block_store::block_store(std::shared_ptr<block_folder> folder, const std::string& area,
                         std::uint64_t cache_bytes)
    : area_(std::make_shared<area_facts>()) {
    area_->prefix = folder->prefix_of(area);
    area_->folder = std::move(folder);
    // Tiny budgets get tiny files, so that tests meet many.
    area_->file_bytes_min = std::clamp<std::uint64_t>(cache_bytes / 4, 8U << 10U, 4U << 20U);
}

const std::shared_ptr<block_folder>& block_store::folder() const { return area_->folder; }

const std::string& block_store::prefix() const { return area_->prefix; }

void block_store::throw_if_failed() const {
    if (folder()->has_failed()) throw unreadable_block(folder()->failure());
}

std::shared_ptr<block_sink> block_store::branch(std::uint64_t file_number) {
    return std::make_shared<branch_sink>(shared_from_this(), file_number);
}

std::optional<block_place> block_store::put(byte_view block) {
    return put(block, false, appended_);
}

std::optional<block_place> block_store::put_moved(byte_view block) {
    return put(block, true, appended_);
}

std::optional<block_place> block_store::put(byte_view block, bool is_moved,
                                            std::uint64_t& appended) {
    if (!is_moved && on_rebuild) on_rebuild(block.size());
    const std::lock_guard hold(mutex_);
    if (refusal_ && !(is_moved && refusal_->code == errc::disk_full)) return std::nullopt;
    if (files_.empty() && !folder()->make(area_->is_starting)) return std::nullopt;
    auto place = append(block, is_moved, appended);
    if (place) return std::move(*place);
    refusal_ = place.error();
    return std::nullopt;
}

result<block_place> block_store::append(byte_view block, bool frees_space,
                                        std::uint64_t& appended) {
    if (room_bytes_ < block.size() || is_spilling()) {
        const std::uint64_t asked = block.size() + (frees_space ? 0 : area_->file_bytes_min / 8);
        if (auto room = folder()->check_room(asked, frees_space); !room) return fail(room.error());
        room_bytes_ = asked;
    }
    room_bytes_ -= block.size();
    auto current =
        std::ranges::find(files_, appended, [](const auto& one) { return one.content->number(); });
    if (current == files_.end() || current->content->is_full) {
        remove_unused_locked();
        appended = folder()->draw_number();
        if (auto added = add_file(appended, true); !added) return fail(added.error());
        current = std::prev(files_.end());
    }
    open_block_file& last = *current;
    last.is_synced = false;
    if (auto written = last.handle->append(block); !written) {
        last.content->is_full = true; // its end is unknown
        room_bytes_ = 0;
        return fail(written.error());
    }
    folder()->note_appended(area_->name_of(appended), block.size());
    const std::uint64_t offset = last.content->size.fetch_add(block.size());
    // Files grow with the store, so that even a large one needs only some dozens of descriptors.
    std::uint64_t all_bytes = 0;
    for (const open_block_file& one : files_) all_bytes += one.content->size;
    if (offset >= std::max(area_->file_bytes_min, all_bytes / 5)) last.content->is_full = true;
    return block_place{last.content, offset, static_cast<std::uint32_t>(block.size()),
                       crc32c(block)};
}

result<void> block_store::add_file(std::uint64_t number, bool is_new) {
    const std::string name = area_->name_of(number);
    auto permit = folder()->permit_open_file(is_new);
    if (!permit) return fail(permit.error());
    auto handle = is_new ? folder()->create(name) : folder()->open(name);
    const auto size = handle ? (*handle)->size() : fail(handle.error());
    if (!size) return fail(size.error());
    auto reader = (*handle)->reader();
    if (!reader) {
        handle->reset();
        (void)folder()->remove(name);
        return fail(errc::invalid_argument,
                    folder()->path_of(name) + ": this disk does not implement file::reader");
    }
    files_.push_back(
        {std::make_shared<block_file>(area_, number, std::move(reader), std::move(*permit)),
         std::move(*handle)});
    files_.back().content->size = files_.back().found_bytes = *size;
    return {};
}

bool block_store::takes_blocks() const {
    const std::lock_guard hold(mutex_);
    return !refusal_;
}

std::optional<error> block_store::refusal() const {
    const std::lock_guard hold(mutex_);
    return refusal_;
}

void block_store::retry() {
    const std::lock_guard hold(mutex_);
    if (refusal_ && refusal_->code != errc::closed) refusal_.reset();
}

void block_store::end_start() {
    WEFT_CHECK(area_->is_starting.exchange(false));
    on_rebuild = nullptr;
}

void block_store::roll_back_start() {
    const std::lock_guard hold(mutex_);
    WEFT_CHECK(area_->is_starting);
    checkpoint_.reset();
    refusal_.reset();
    // What fails here leaves bytes that no checkpoint names.
    for (open_block_file& one : std::exchange(files_, {})) {
        const std::string name = area_->name_of(one.content->number());
        if (one.found_bytes == 0) {
            one = {};
            (void)folder()->remove(name);
        } else if (!one.is_synced) {
            (void)one.handle->truncate(one.found_bytes);
        }
    }
}

void block_store::close() {
    const std::lock_guard hold(mutex_);
    refusal_ = error{errc::closed, "the area is closed"};
    files_.clear();
    checkpoint_.reset();
}

result<std::shared_ptr<const block_source>> block_store::open_file(std::uint64_t number) {
    const std::lock_guard hold(mutex_);
    WEFT_CHECK(area_->is_starting);
    if (auto added = add_file(number, false); !added) return fail(added.error());
    appended_ = number;
    return files_.back().content;
}

void block_store::set_checkpoint(std::optional<file_list> named) {
    note_checkpoint(std::move(named));
    remove_other_files();
}

void block_store::note_checkpoint(std::optional<file_list> named) {
    const std::lock_guard hold(mutex_);
    checkpoint_ = std::move(named);
}

void block_store::remove_other_files() {
    const std::lock_guard hold(mutex_);
    remove_unused_locked();
    std::set<std::string> kept;
    if (checkpoint_) kept.insert(block_folder::checkpoint_name(prefix()));
    for (const open_block_file& one : files_) kept.insert(area_->name_of(one.content->number()));
    (void)folder()->remove(prefix(), kept); // or the next call does it
}

void block_store::set_last_checkpoint(file_list named) {
    {
        const std::lock_guard hold(mutex_);
        std::erase_if(files_, [&](const open_block_file& one) {
            return std::ranges::count(named, one.content->number(), &block_source::number) == 0;
        });
    }
    set_checkpoint(std::move(named));
}

bool block_store::keeps_dead_file() const {
    constexpr long own_uses = 2; // `files_` and `checkpoint_`
    return checkpoint_ && std::ranges::any_of(*checkpoint_, [](const auto& one) {
               return one.use_count() == own_uses;
           });
}

void block_store::remove_unused() {
    const std::lock_guard hold(mutex_);
    remove_unused_locked();
}

void block_store::retire_files() {
    const std::lock_guard hold(mutex_);
    for (open_block_file& one : files_) one.content->is_doubtful = one.content->is_full = true;
}

std::uint64_t block_store::retired_bytes() const {
    const std::lock_guard hold(mutex_);
    std::uint64_t out = 0;
    for (const open_block_file& one : files_)
        out += one.content->is_doubtful ? one.content->size.load() : 0;
    return out;
}

void block_store::remove_unused_locked() {
    for (auto at = files_.begin(); at != files_.end();) {
        if (at->content.use_count() > 1) {
            ++at;
            continue;
        }
        const std::string name = area_->name_of(at->content->number());
        at = files_.erase(at);
        (void)folder()->remove(name); // or set_checkpoint does it
    }
}

std::shared_ptr<file> block_store::take_unsynced(const block_source& which) {
    const std::lock_guard hold(mutex_);
    const auto at =
        std::ranges::find_if(files_, [&](const auto& one) { return one.content.get() == &which; });
    WEFT_CHECK(at != files_.end());
    return std::exchange(at->is_synced, true) ? nullptr : at->handle;
}

void block_store::distrust(const file_list& which, bool has_failed) {
    const std::lock_guard hold(mutex_);
    for (open_block_file& one : files_) {
        if (std::ranges::count(which, one.content->number(), &block_source::number) == 0) continue;
        one.is_synced = false;
        if (has_failed) one.content->is_doubtful = one.content->is_full = true;
    }
}

paging paging_of(const engine_options& options) { return {options.cache, options.blocks}; }

bool has_checkpoint(const engine_options& member, const std::string& area) {
    if (!member.blocks) return false;
    block_folder& folder = *member.blocks->folder();
    return folder.open(block_folder::checkpoint_name(folder.prefix_of(area))).has_value();
}

} // namespace weft
