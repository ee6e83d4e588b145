#include "recovery/rekey.hpp"

#include "base/path_text.hpp"
#include "recovery/archive/restore.hpp"
#include "recovery/disk/encrypted_disk.hpp"
#include "recovery/disk/identity.hpp"
#include "recovery/disk/key_guard.hpp"
#include "recovery/disk/keyed_files.hpp"
#include "recovery/disk/vote_file.hpp"
#include "replica/attachments/part_files.hpp"
#include "replica/storage/block_folder.hpp"

#include <algorithm>
#include <utility>

// The steps, each durable before the next: the marker; a copy of every file under its new name; the new
// `identity.weft`, which is the commit; the removal of the old files; the removal of the marker.
namespace weft {
namespace {

constexpr std::size_t rekey_piece_bytes = 1U << 20U;

class rekeying {
public:
    // The options' keys are from load_key.
    rekeying(disk& stored, const rekey_options& options)
        : stored_(stored), options_(options), from_(stored, options.from), to_(stored, options.to) {
        report_.key_name = to_.key_name();
    }

    // Gives the directory's keys, if one of the two given keys opens it.
    result<directory_keys> check() {
        auto found = find_keys(stored_);
        if (!found) return found;
        if (!found->key)
            return fail(errc::not_found, path_text(stored_.place()) + ": no replica is there");
        if (found->key == to_.key_name()) return found;
        if (found->key->empty() && options_.from.given()) {
            return fail(errc::wrong_key,
                        path_text(stored_.place()) + " is not encrypted. Leave out --from");
        }
        auto fits =
            check_key(stored_.place(), *found->key, options_.from, from_.key_name(), "--from");
        if (!fits) return fail(fits.error());
        return found;
    }

    // The directory must be locked.
    result<rekey_report> run() {
        auto found = check();
        if (!found) return fail(found.error());
        report_.resumed = found->rekey_unfinished;
        result<void> done;
        if (found->rekey_unfinished) {
            done = remove_leftovers();
        } else if (!found->leftovers.empty()) {
            done =
                fail(errc::invalid_argument,
                     path_text(stored_.place()) + ": files such as '" + found->leftovers.front() +
                         "' do not have this directory's key. Move them away first");
        }
        if (done && !found->rekey_unfinished) done = check_no_foreign_parts(*found->key);
        if (done) done = erase_blocks(stored_);
        if (done && found->key != to_.key_name()) done = change_key();
        auto names = done ? stored_.list() : fail(done.error());
        if (!names) return fail(names.error());
        std::erase_if(*names, is_replica_file);
        report_.other_files = std::move(*names);
        return std::move(report_);
    }

private:
    result<void> change_key() {
        auto names = plan();
        if (!names) return fail(names.error());
        if (auto copied = copy_all(*names); !copied) {
            (void)remove_leftovers(); // or the next call does it
            return copied;
        }
        // For a plain directory this is the commit, because it replaces the guard.
        auto done = carry_identity(from_, to_);
        if (done && options_.to.given()) done = write_guard(stored_, to_.key_name());
        return done ? remove_leftovers() : done;
    }

    // The files whose bytes are copied. The identity and the votes know their own files, so they are not.
    result<std::vector<std::string>> plan() {
        if (auto whole = check_restored(from_); !whole) return fail(whole.error());
        auto known = load_identity(from_);
        if (!known && known.error().code != errc::log_damaged) return fail(known.error());
        if (!known || !*known) {
            return fail(errc::log_damaged,
                        path_text(stored_.place()) +
                            ": the identity file is missing or damaged. Start the member once, "
                            "which writes a new one, and stop it");
        }
        auto names = from_.list();
        if (!names) return names;
        std::erase_if(*names, [](const std::string& name) {
            return !is_replica_file(name) || name == fresh_identity_file;
        });
        for (const std::string& name : *names) {
            if (auto counted = count(from_, name); !counted) return fail(counted.error());
        }
        if (auto planned = plan_parts(); !planned) return fail(planned.error());
        if (disk_space space = stored_.space(); space.size > 0 && space.free < report_.bytes) {
            return fail(errc::disk_full, path_text(stored_.place()) + ": a second copy needs " +
                                             std::to_string(report_.bytes) + " bytes, and " +
                                             std::to_string(space.free) +
                                             " are free. Nothing was changed");
        }
        std::erase(*names, identity_file);
        std::erase(*names, votes_name);
        return names;
    }

    // The names of parts depend on the key, too.
    result<void> plan_parts() {
        auto old = from_.folder(attachments_folder, false);
        if (!old) return old.error().code == errc::not_found ? result<void>() : fail(old.error());
        auto fresh = to_.folder(attachments_folder, false);
        auto names = fresh ? (*old)->list() : fail(fresh.error());
        if (!names) return fail(names.error());
        old_parts_ = std::move(*old);
        new_parts_ = std::move(*fresh);
        for (const std::string& name : *names) {
            auto renamed = name_with_other_key(*old_parts_, name, *new_parts_);
            if (!renamed) return fail(renamed.error());
            if (!*renamed) continue;
            if (auto counted = count(*old_parts_, name); !counted) return counted;
            part_names_.emplace_back(name, **renamed);
        }
        return {};
    }

    result<void> count(disk& files, const std::string& name) {
        auto opened = files.open(name);
        auto size = opened ? (*opened)->size() : fail(opened.error());
        if (!size) return fail(size.error());
        ++report_.files;
        report_.bytes += *size;
        return {};
    }

    result<void> copy_all(const std::vector<std::string>& names) {
        if (auto marker = stored_.create(rekey_marker); !marker) return fail(marker.error());
        auto done = stored_.sync_directory();
        for (const std::string& name : names) {
            if (done) done = copy(from_, name, to_, name);
        }
        for (const auto& [old_name, new_name] : part_names_) {
            if (done) done = copy(*old_parts_, old_name, *new_parts_, new_name);
        }
        if (done && new_parts_) done = new_parts_->sync_directory();
        if (done) done = carry_votes(from_, to_);
        return done ? stored_.sync_directory() : done;
    }

    result<void> copy(disk& from, const std::string& name, disk& to, const std::string& new_name) {
        auto old = from.open(name);
        auto facts = old ? (*old)->facts() : fail(old.error());
        auto fresh = facts ? to.create(new_name) : fail(facts.error());
        if (!fresh) return fail(fresh.error());
        for (std::uint64_t at = 0;;) {
            auto piece = (*old)->read(at, rekey_piece_bytes);
            if (!piece) return fail(piece.error());
            if (piece->empty()) break;
            if (auto written = (*fresh)->append(*piece); !written) return written;
            at += piece->size();
            copied_bytes_ += piece->size();
            if (options_.progress) options_.progress(copied_bytes_, report_.bytes);
        }
        // Times that differ tell a start that the log was put back from a backup. That must stay visible.
        if (facts->written_ns != facts->changed_ns) {
            if (auto set = (*fresh)->set_written(facts->written_ns); !set) return set;
        }
        return (*fresh)->sync();
    }

    // Removes the copies before the commit, and the old files after it. A process that was killed may have
    // left the commit visible but not durable, so that is synced first.
    result<void> remove_leftovers() {
        auto done = stored_.sync_directory();
        auto found = done ? find_keys(stored_) : fail(done.error());
        if (!found) return fail(found.error());
        found->leftovers.emplace_back(fresh_identity_file);
        for (const std::string& name : found->leftovers) {
            auto gone = stored_.remove(name);
            if (!gone && gone.error().code != errc::not_found) return gone;
        }
        done =
            each_foreign_part(found->key.value_or(""), [](disk& folder, const std::string& name) {
                return folder.remove(name);
            });
        if (auto folder = stored_.folder(attachments_folder, false); done && folder)
            done = (*folder)->sync_directory();
        if (done) done = stored_.sync_directory();
        if (done) done = stored_.remove(rekey_marker);
        return done ? stored_.sync_directory() : done;
    }

    // Calls `use` with each part of an attachment that lacks that key, until it fails.
    result<void>
    each_foreign_part(const std::string& key_name,
                      const std::function<result<void>(disk&, const std::string&)>& use) {
        auto folder = stored_.folder(attachments_folder, false);
        if (!folder)
            return folder.error().code == errc::not_found ? result<void>() : fail(folder.error());
        auto names = files_without_key(**folder, key_name);
        if (!names) return fail(names.error());
        for (const std::string& name : *names) {
            if (auto used = use(**folder, name); !used) return used;
        }
        return {};
    }

    // They would be taken for leftovers, and removed.
    result<void> check_no_foreign_parts(const std::string& key_name) {
        return each_foreign_part(key_name, [](disk& folder, const std::string& name) {
            return fail(
                errc::invalid_argument,
                path_text(folder.place()) + ": files such as '" + name +
                    "' do not have this directory's key, and are not read. Move them away first");
        });
    }

    disk& stored_;
    const rekey_options& options_;
    keyed_files from_;
    keyed_files to_;
    std::unique_ptr<disk> old_parts_; // null if there are no attachments
    std::unique_ptr<disk> new_parts_;
    std::vector<std::pair<std::string, std::string>> part_names_; // old and new
    rekey_report report_;
    std::uint64_t copied_bytes_ = 0;
};

} // namespace

result<rekey_report> rekey(disk& files, const rekey_options& options) {
    rekey_options loaded = options;
    for (encryption_key* key : {&loaded.from, &loaded.to}) {
        auto read = load_key(*key);
        if (!read) return fail(read.error());
        *key = std::move(*read);
    }
    rekeying work(files, loaded);
    if (auto fits = work.check(); !fits) return fail(fits.error()); // a lock would write a file
    auto lock = files.lock();
    if (!lock) return fail(lock.error());
    return work.run();
}

} // namespace weft
