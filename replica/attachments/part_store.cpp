#include "replica/attachments/part_store.hpp"

#include "base/path_text.hpp"
#include "replica/links/device_account.hpp"
#include "replica/state/limits.hpp"

#include <algorithm>
#include <mutex>
#include <utility>

namespace weft {

// The worker's thread may outlive the store.
struct part_store::shared_folder {
    std::mutex in_job;
    std::unique_ptr<disk> folder; // the loop changes it under the mutex
};

part_store::part_store(const env& environment, bool serves_devices, worker_maker make_worker,
                       listener callback)
    : environment_(environment), serves_devices_(serves_devices),
      make_worker_(std::move(make_worker)), listener_(std::move(callback)),
      shared_(std::make_shared<shared_folder>()) {}

result<void> part_store::start() {
    auto opened = open_folder(false);
    return opened || opened.error().code == errc::not_found ? result<void>() : opened;
}

result<void> part_store::open_folder(bool makes) {
    auto folder = environment_.files.folder(attachments_folder, makes);
    auto names = folder ? (*folder)->list() : fail(folder.error());
    if (!names) return fail(names.error());
    for (const std::string& name : *names) {
        if (is_name_of_draft(name)) (void)(*folder)->remove(name);
        if (auto own = name_before_damage(name)) put_aside_.insert(std::move(*own));
    }

    for (std::string& name : *names) {
        if (is_name_of_part(name)) names_.insert(names_.end(), std::move(name));
    }
    std::lock_guard hold(shared_->in_job);
    shared_->folder = std::move(*folder);
    return {};
}

result<void> part_store::sync_once() {
    if (is_synced_ || !has_folder()) return {};
    std::lock_guard hold(shared_->in_job);
    auto synced = shared_->folder->sync_directory();
    is_synced_ = synced.has_value();
    return synced;
}

void part_store::stop() {
    is_stopped_ = true;
    names_.clear();
    worker_.reset();
    {
        std::lock_guard hold(shared_->in_job);
        shared_->folder.reset();
    }
    for (const auto& [number, done] : std::exchange(unanswered_, {}))
        done(error{errc::closed, "the replica is closed"});
}

bool part_store::has(const part_id& part) const {
    return !names_.empty() && names_.contains(name_of_part(environment_.files, part));
}

bool part_store::has_folder() const { return shared_->folder != nullptr; }

result<void> part_store::check_room(std::uint64_t size) const {
    if (is_stopped_) return fail(errc::closed, "the replica is closed");
    disk_space space = environment_.files.space();
    std::uint64_t reserve = std::min(space.size / 10, limits::attachment_disk_reserve_bytes);
    if (serves_devices_) reserve += reserve_against_devices(space);
    if (space.free_inodes < std::min(space.inodes / 10, limits::attachment_inodes_reserve)) {
        return fail(errc::disk_full,
                    path_text(environment_.files.place()) +
                        ": no inode for an attachment: the last " +
                        std::to_string(space.free_inodes) +
                        " stay free for the log. Remove some files; 'df -i' counts them");
    }
    if (space.size == 0 || space.free >= reserve + size) return {};
    return fail(errc::disk_full,
                path_text(environment_.files.place()) + ": no space for " + std::to_string(size) +
                    " bytes of an attachment: " + std::to_string(space.free) + " are free, and " +
                    std::to_string(reserve) + " stay free for the log. Free some space");
}

void part_store::run_erased(std::function<void(disk&)> job, erased_answer done) {
    if (is_stopped_) return done(error{errc::closed, "the replica is closed"});
    if (!worker_) worker_ = make_worker_(environment_.run);
    std::uint64_t number = next_job_++;
    unanswered_.emplace(number, std::move(done));
    if (auto opened = has_folder() ? result<void>() : open_folder(true); !opened)
        return worker_->run([] {}, [this, number, opened] { answer_job(number, opened.error()); });
    worker_->run(
        [shared = shared_, job = std::move(job)] {
            std::lock_guard hold(shared->in_job);
            if (shared->folder) job(*shared->folder);
        },
        [this, number] { answer_job(number, std::nullopt); });
}

void part_store::answer_job(std::uint64_t number, const std::optional<error>& unrun) {
    if (auto done = unanswered_.extract(number)) done.mapped()(unrun);
}

void part_store::publish(std::vector<part_id> parts, draft_tag tag, bool checks,
                         answer<void> done) {
    auto job = [parts, tag, checks](disk& folder) {
        result<void> out;
        for (const part_id& part : parts) {
            if (out && checks) out = check_draft(folder, part, tag);
        }
        if (out) out = publish_drafts(folder, parts, tag);
        if (!out) remove_drafts(folder, parts, tag);
        return out;
    };
    run<void>(std::move(job), [this, parts = std::move(parts),
                               done = std::move(done)](const result<void>& published) {
        for (const part_id& part : parts) {
            if (published) note_stored(part);
        }
        done(published);
    });
}

void part_store::note_stored(const part_id& part) {
    if (!is_stopped_ && names_.insert(name_of_part(environment_.files, part)).second)
        listener_.stored(part);
}

void part_store::note_unread(const part_id& part, const error& why) {
    const bool is_lost = why.code == errc::log_damaged || why.code == errc::not_found;
    if (is_lost) put_aside_.insert(name_of_part(environment_.files, part));
    if (is_lost && names_.erase(name_of_part(environment_.files, part)) > 0)
        listener_.lost(part, why);
}

void part_store::copy(const part_id& part, const std::string& to_area, draft_tag tag,
                      std::shared_ptr<sha256_hasher> into, bool at_once, answer<void> done) {
    if (auto room = check_room(part.size); !room) return done(room);
    const part_id fresh{to_area, part.hash, part.size};
    auto job = [part, fresh, tag, into = std::move(into)](disk& folder) {
        auto drafted = copy_to_draft(folder, part, fresh, tag, *into);
        return drafted ? publish_drafts(folder, {&fresh, 1}, tag) : drafted;
    };
    auto then = [this, part, fresh, done = std::move(done)](const result<void>& copied) {
        copied ? note_stored(fresh) : note_unread(part, copied.error());
        done(copied);
    };
    if (!at_once) return run<void>(job, then);
    std::unique_lock hold(shared_->in_job);
    const result<void> copied = job(*shared_->folder);
    hold.unlock();
    then(copied);
}

void part_store::discard(std::vector<part_id> drafts, draft_tag tag) {
    if (drafts.empty()) return;
    run_erased(
        [drafts = std::move(drafts), tag](disk& folder) { remove_drafts(folder, drafts, tag); },
        [](const std::optional<error>&) {});
}

void part_store::read_more(const part_id& part, part_slice wanted, answer<bytes> done) {
    const std::size_t size = std::min<std::size_t>(wanted.size_max, part.size - wanted.offset);
    run<bytes>([=](disk& folder) { return read_part_slice(folder, part, wanted.offset, size); },
               [this, part, wanted, done = std::move(done)](result<bytes> data) {
                   // The check finds out what is wrong with the file.
                   data ? done(std::move(data)) : read(part, wanted, nullptr, done);
               });
}

void part_store::read(const part_id& part, part_slice wanted, std::shared_ptr<sha256_hasher> into,
                      answer<bytes> done) {
    auto job = [part, wanted, into = std::move(into)](disk& folder) {
        return read_checked_part(folder, part, wanted, into.get());
    };
    run<bytes>(std::move(job), [this, part, done = std::move(done)](result<bytes> data) {
        if (!data) note_unread(part, data.error());
        done(std::move(data));
    });
}

std::set<std::string> part_store::names_of(const std::set<part_id>& parts) const {
    std::set<std::string> out;
    for (const part_id& one : parts) out.insert(name_of_part(environment_.files, one));
    return out;
}

void part_store::erase_these(const std::set<part_id>& parts, answer<void> done) {
    std::set<std::string> names = names_of(parts);
    for (const std::string& name : names) names_.erase(name);
    erase_named(std::move(names), UINT64_MAX, [done = std::move(done)](const auto& erased) {
        erased ? done({}) : done(fail(erased.error()));
    });
}

void part_store::erase_others(const std::string& area, const std::set<part_id>& kept,
                              std::uint64_t before_ms, answer<std::vector<found_part_file>> done) {
    const std::string prefix = prefix_of_parts(environment_.files, area);
    std::set<std::string> names;
    for (const auto* all : {&names_, &put_aside_})
        names.insert(all->lower_bound(prefix), all->lower_bound(prefix + "\x7f"));
    for (const std::string& name : names_of(kept)) names.erase(name);
    erase_named(std::move(names), before_ms, std::move(done));
}

void part_store::erase_named(std::set<std::string> names, std::uint64_t before_ms,
                             answer<std::vector<found_part_file>> done) {
    using files = std::vector<found_part_file>;
    run<files>([names = std::move(names),
                before_ms](disk& folder) { return erase_some_parts(folder, names, before_ms); },
               [this, before_ms, done = std::move(done)](const result<files>& found) {
                   for (const found_part_file& one : found.value_or(files())) {
                       if (one.written_ms >= before_ms) continue;
                       auto own = name_before_damage(one.name);
                       own ? put_aside_.erase(*own) : names_.erase(one.name);
                   }
                   done(found);
               });
}

void part_store::erase(const std::string& area, answer<void> done) {
    auto forget = [this, area, done = std::move(done)](const result<void>& erased) {
        if (!is_stopped_) {
            std::string prefix = prefix_of_parts(environment_.files, area);
            names_.erase(names_.lower_bound(prefix), names_.lower_bound(prefix + "\x7f"));
        }
        done(erased);
    };
    run<void>([area](disk& folder) { return erase_parts(folder, area); }, std::move(forget));
}

} // namespace weft
