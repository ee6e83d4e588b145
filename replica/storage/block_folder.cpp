#include "replica/storage/block_folder.hpp"

#include "base/limits.hpp"
#include "base/system/process.hpp"
#include "replica/storage/disk_budget.hpp"

namespace weft {
namespace {

constexpr std::size_t area_prefix_digits = 24;

// An application may have had a folder of that name before weft had.
bool is_block_file(const std::string& name) {
    return name.find('-') == area_prefix_digits && name.find(".weft") != std::string::npos;
}

} // namespace

result<void> erase_blocks(disk& directory) {
    auto folder = directory.folder(blocks_folder, false);
    if (!folder && folder.error().code == errc::not_found) return {};
    auto names = folder ? (*folder)->list() : fail(folder.error());
    if (!names) return fail(names.error());
    std::erase_if(*names, std::not_fn(is_block_file));
    for (const std::string& name : *names) {
        if (auto removed = (*folder)->remove(name); !removed) return removed;
    }
    return names->empty() ? result<void>() : (*folder)->sync_directory();
}

void warn_of_kept_blocks(const result<void>& erased, event_sink& events) {
    if (!erased) events.on({severity::warning, "blocks.not_removed", to_string(erased.error())});
}

block_folder::block_folder(const env& member)
    : block_folder(member.files.folder(blocks_folder, false),
                   member.files.place() + "/" + std::string(blocks_folder), member.random.draw()) {
    member_.emplace(member);
}

block_folder::block_folder(result<std::unique_ptr<disk>> files, const std::string& place,
                           std::uint64_t seed)
    : place_(place + "/"), files_(std::move(files)), numbers_(seed) {
    list_files();
}

bool block_folder::make(bool is_starting) {
    const std::lock_guard hold(mutex_);
    if (files_ || !member_) return true;
    if (is_starting || member_->run.in_loop_thread()) {
        files_ = member_->files.folder(blocks_folder, true);
        list_files();
        return true;
    }
    if (!std::exchange(is_making_, true)) {
        member_->run.post([weak = weak_from_this()] {
            if (auto self = weak.lock()) (void)self->make(false);
        });
    }
    return false;
}

result<std::shared_ptr<void>> block_folder::permit_open_file(bool is_new) const {
    if (is_new && !has_spare_descriptors())
        return fail(errc::over_limit,
                    place_ + ": the process has nearly as many files open as 'ulimit -n' allows");
    static std::atomic<std::uint64_t> open_files{0};
    const std::uint64_t before = open_files++;
    std::shared_ptr<void> permit(nullptr, [](void*) { --open_files; });
    if (before < descriptors_max() / 2) return permit;
    return fail(errc::over_limit, place_ + ": " + std::to_string(before) +
                                      " files of blocks are open, which is half of 'ulimit -n'");
}

void block_folder::list_files() {
    if (!files_) return;
    const auto names = (*files_)->list();
    if (!names) {
        files_ = fail(names.error());
        return;
    }
    for (const std::string& name : *names) {
        if (!is_block_file(name)) continue;
        const auto opened = (*files_)->open(name); // whoever needs the file reports its faults
        disk_bytes_ += sizes_[name] = opened ? (*opened)->size().value_or(0) : 0;
    }
}

void block_folder::forget(const std::string& name) {
    if (const auto gone = sizes_.extract(name)) disk_bytes_ -= gone.mapped();
}

void block_folder::note_appended(const std::string& name, std::uint64_t size) {
    const std::lock_guard hold(mutex_);
    const auto known = sizes_.find(name);
    if (known == sizes_.end()) return;
    known->second += size;
    disk_bytes_ += size;
}

void block_folder::close() {
    const std::lock_guard hold(mutex_);
    files_ = fail(errc::closed, "the replica is closed");
    member_.reset();
    sizes_.clear();
    stoppers_.clear();
}

std::string block_folder::prefix_of(const std::string& area) const {
    const std::lock_guard hold(mutex_);
    const disk* namer = member_ ? &member_->files : files_ ? files_->get() : nullptr;
    return (namer != nullptr ? namer->hidden_name("blocks of " + area).substr(0, area_prefix_digits)
                             : area) +
           "-";
}

std::uint64_t block_folder::draw_number() {
    const std::lock_guard hold(mutex_);
    return numbers_.next() | 1U;
}

result<std::unique_ptr<file>> block_folder::create(const std::string& name) {
    const std::lock_guard hold(mutex_);
    auto made = files_ ? (*files_)->create(name) : fail(files_.error());
    if (made) sizes_.try_emplace(name);
    return made;
}

result<std::unique_ptr<file>> block_folder::open(const std::string& name) {
    const std::lock_guard hold(mutex_);
    if (!sizes_.contains(name)) return fail(errc::not_found, path_of(name) + " is missing");
    return (*files_)->open(name);
}

result<void> block_folder::rename(const std::string& from, const std::string& to) {
    const std::lock_guard hold(mutex_);
    if (has_failed_) return fail(failure_);
    auto done = files_ ? (*files_)->rename(from, to) : fail(files_.error());
    if (!done) return done;
    forget(to);
    sizes_[to] = sizes_[from];
    sizes_.erase(from);
    return {};
}

result<void> block_folder::remove(const std::string& prefix, const std::set<std::string>& kept) {
    const std::lock_guard hold(mutex_);
    for (auto at = sizes_.lower_bound(prefix);
         at != sizes_.end() && at->first.starts_with(prefix);) {
        const std::string& name = (at++)->first;
        if (kept.contains(name)) continue;
        if (auto gone = (*files_)->remove(name); !gone && gone.error().code != errc::not_found)
            return gone;
        forget(name);
    }
    return {};
}

result<void> block_folder::erase_area(const std::string& area) {
    if (auto gone = remove(prefix_of(area)); !gone) return gone;
    const std::lock_guard hold(mutex_);
    return files_ ? (*files_)->sync_directory() : result<void>();
}

result<void> block_folder::keep_only(const std::vector<std::string>& areas) {
    std::set<std::string> unknown;
    {
        const std::lock_guard hold(mutex_);
        for (const auto& [name, size] : sizes_)
            unknown.insert(name.substr(0, area_prefix_digits + 1));
    }
    unknown.erase(prefix_of(""));
    for (auto area = areas.begin(); area != areas.end() && !unknown.empty(); ++area)
        unknown.erase(prefix_of(*area));
    for (const std::string& prefix : unknown) {
        if (auto gone = remove(prefix); !gone) return gone;
    }
    return {};
}

void block_folder::sync_later(std::function<void(result<void>)> done) {
    const std::lock_guard hold(mutex_);
    if (files_) (*files_)->sync_directory_later(std::move(done));
}

result<void> block_folder::check_room(std::uint64_t size, bool frees_space) {
    const std::lock_guard hold(mutex_);
    if (!files_) return fail(files_.error());
    const disk_space space = (*files_)->space();
    const std::uint64_t reserve =
        std::min<std::uint64_t>(space.size / 8, 2 * limits::disk_reserve_bytes);
    // Even a move leaves most of the reserve for deletions.
    const std::uint64_t kept =
        frees_space ? std::max(reserve / 8, disk_budget::base_bytes_of(space.size) / 2) : reserve;
    if (space.size == 0 || (space.free >= kept + size && !is_spilling_)) return {};
    return fail(errc::disk_full, place_ + ": the last " + std::to_string(space.free) +
                                     " bytes of the disk are left to the log");
}

void block_folder::on_failure(const std::string& prefix, std::function<void()> stop) {
    const std::lock_guard hold(mutex_);
    if (!stop) {
        stoppers_.erase(prefix);
    } else if (has_failed_) {
        stop();
    } else {
        stoppers_[prefix] = std::move(stop);
    }
}

void block_folder::note_failure(const std::string& prefix, const error& why) {
    if (home_.left()) return; // a forked child has no files, and the parent's are fine
    const std::lock_guard hold(mutex_);
    if (!files_) return;
    // If this fails, the next start meets the same block, and tries again.
    if (sizes_.contains(checkpoint_name(prefix)) && (*files_)->remove(checkpoint_name(prefix)))
        (void)(*files_)->sync_directory();
    forget(checkpoint_name(prefix));
    if (has_failed_) return;
    failure_ = why;
    for (const auto& [area, stop] : stoppers_) stop();
    has_failed_ = true; // last, because whoever sees it leaves a change half done
}

} // namespace weft
