#include "recovery/disk/keyed_files.hpp"

#include "base/check.hpp"
#include "recovery/disk/encrypted_file.hpp"
#include "recovery/disk/key_guard.hpp"

#include <algorithm>

namespace weft {

keyed_files::keyed_files(disk& stored, const encryption_key& key, random_source* seeded)
    : stored_(stored), seeded_(seeded) {
    if (!key.given()) return;
    auto secret = secret_of(key);
    WEFT_CHECK(secret.has_value());
    file_key_ = derived_key(*secret, "weft directory");
    name_key_ = to_hex(derived_key(*secret, "weft file names"));
    key_name_ = to_hex(name_of_key(*secret));
}

result<std::unique_ptr<disk>> keyed_files::folder(std::string_view name, bool makes) {
    auto stored = stored_.folder(name, makes);
    if (!stored) return stored;
    auto out = std::make_unique<keyed_files>(**stored, encryption_key(), seeded_);
    out->owned_folder_ = std::move(*stored);
    out->file_key_ = file_key_;
    out->name_key_ = name_key_;
    out->key_name_ = key_name_;
    return out;
}

// The key has a fixed length, and callers show only a part of the hash. So no name leads to another one.
std::string keyed_files::hidden_name(std::string_view text) const {
    return disk::hidden_name(name_key_ + std::string(text));
}

result<std::vector<std::string>> keyed_files::list() {
    auto names = stored_.list();
    if (!names) return names;
    std::erase_if(*names, [this](const std::string& name) {
        return name == rekey_marker || (is_replica_file(name) && key_in_name(name) != key_name_);
    });
    for (std::string& name : *names)
        name.resize(name.size() - suffix_of_key(key_in_name(name)).size());
    std::ranges::sort(*names);
    return names;
}

result<std::unique_ptr<file>> keyed_files::create(std::string_view name) {
    return keyed(stored_.create(stored_name(name)));
}

result<std::unique_ptr<file>> keyed_files::open(std::string_view name) {
    return keyed(stored_.open(stored_name(name)));
}

result<void> keyed_files::rename(std::string_view from, std::string_view to) {
    return stored_.rename(stored_name(from), stored_name(to));
}

result<void> keyed_files::remove(std::string_view name) {
    return stored_.remove(stored_name(name));
}

std::string keyed_files::stored_name(std::string_view name) const {
    return std::string(name) + suffix_of_key(key_name_);
}

result<std::unique_ptr<file>> keyed_files::keyed(result<std::unique_ptr<file>> opened) const {
    if (!opened || !file_key_) return opened;
    return encrypt_file(std::move(*opened), *file_key_, seeded_);
}

} // namespace weft
