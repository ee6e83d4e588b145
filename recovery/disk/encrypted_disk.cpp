#include "recovery/disk/encrypted_disk.hpp"

#include "base/path_text.hpp"
#include "base/system/files.hpp"
#include "recovery/disk/key_guard.hpp"
#include "recovery/disk/keyed_files.hpp"
#include "recovery/disk/posix_disk.hpp"
#include "replica/attachments/part_files.hpp"
#include "replica/storage/block_folder.hpp"

namespace weft {
namespace {

// The files that have the directory's own key.
class guarded_disk final : public keyed_files {
public:
    guarded_disk(std::unique_ptr<disk> stored, const encryption_key& key, random_source* seeded)
        : keyed_files(*stored, key, seeded), owned_(std::move(stored)), key_(key) {}

    result<directory_keys> check() {
        auto found = find_keys(*owned_);
        if (!found) return found;
        if (auto fits = check_key(place(), found->key.value_or(key_name()), key_, key_name());
            !fits)
            return fail(fits.error());
        lacks_guard_ = key_.given() && !found->guarded;
        return found;
    }

    // Until the directory is locked, another process can give it another key.
    result<std::unique_ptr<directory_lock>> lock() override {
        auto held = keyed_files::lock();
        if (!held) return held;
        if (auto fits = check(); !fits) return fail(fits.error());
        // The rekey of 0.4.0 leaves blocks as they are: plain, or with the old key.
        const auto blocks = owned_->folder(blocks_folder, false);
        const auto foreign =
            blocks ? files_without_key(**blocks, key_name()) : fail(blocks.error());
        if (auto erased = foreign && !foreign->empty() ? erase_blocks(*owned_) : result<void>();
            !erased)
            return fail(erased.error());
        return held;
    }

    result<std::unique_ptr<file>> create(std::string_view name) override {
        if (lacks_guard_) {
            if (auto written = write_guard(*owned_, key_name()); !written)
                return fail(written.error());
            lacks_guard_ = false;
        }
        return keyed_files::create(name);
    }

private:
    std::unique_ptr<disk> owned_;
    encryption_key key_;
    bool lacks_guard_ = false;
};

void warn_of_leftovers(const std::string& place, const directory_keys& found, event_sink& events) {
    if (found.rekey_unfinished) {
        events.on({severity::warning, "directory.leftovers",
                   path_text(place) +
                       ": 'weft rekey' was interrupted, and may have left a copy of the data that "
                       "is plain or has another key. Stop this member, and run the same command "
                       "again"});
    } else if (!found.leftovers.empty()) {
        events.on({severity::warning, "directory.leftovers",
                   path_text(place) + ": files such as '" + found.leftovers.front() +
                       "' do not have this directory's key, and are not read. Move them away"});
    }
}

} // namespace

result<encryption_key> load_key(const encryption_key& key) {
    if (!key.given()) return key;
    auto secret = secret_of(key);
    if (!secret) return fail(secret.error());
    return encryption_key::of_bytes(*secret, key.file());
}

result<std::unique_ptr<disk>> open_with_key(std::unique_ptr<disk> files, const encryption_key& key,
                                            event_sink& events, random_source* seeded) {
    auto loaded = load_key(key);
    if (!loaded) return fail(loaded.error());
    disk& stored = *files;
    auto out = std::make_unique<guarded_disk>(std::move(files), *loaded, seeded);
    auto found = out->check();
    if (!found) return fail(found.error());
    if (auto folder =
            key.given() ? stored.folder(attachments_folder, false).value_or(nullptr) : nullptr) {
        if (auto names = files_without_key(*folder, out->key_name()); names && !names->empty())
            found->leftovers.push_back(std::string(attachments_folder) + "/" + names->front());
    }
    warn_of_leftovers(out->place(), *found, events);
    if (auto warning = exposed_secret(key.file())) events.on(*warning);
    return out;
}

result<std::unique_ptr<disk>> open_with_key(std::string directory, const encryption_key& key,
                                            event_sink& events, loop& event_loop,
                                            sync_failure_callback on_failure) {
    auto loaded = load_key(key);
    if (!loaded) return fail(loaded.error());
    if (lies_in(key.file(), directory)) {
        events.on({severity::warning, "directory.key_inside",
                   path_text(key.file()) +
                       " lies in the directory that it encrypts, so whoever gets the directory can "
                       "read it. Keep the key on another device"});
    }
    auto files = open_posix_disk(std::move(directory), event_loop, std::move(on_failure));
    if (!files) return files;
    return open_with_key(std::move(*files), *loaded, events);
}

} // namespace weft
