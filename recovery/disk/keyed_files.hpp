#pragma once
#include "base/encryption_key.hpp"
#include "base/env.hpp"
#include "recovery/keys.hpp"

#include <memory>
#include <optional>
#include <string>

namespace weft {

// The files of a directory that have one key, or the plain ones. A replica's other files are hidden. It does
// not ask which key the directory has: open_with_key does, and `rekey` works with two keys at once.
class keyed_files : public disk {
public:
    // `key` is from load_key. `stored` must outlive this object. `seeded` is as in open_with_key.
    keyed_files(disk& stored, const encryption_key& key, random_source* seeded = nullptr);

    result<std::vector<std::string>> list() override;
    result<std::unique_ptr<file>> create(std::string_view name) override;
    result<std::unique_ptr<file>> open(std::string_view name) override;
    result<void> rename(std::string_view from, std::string_view to) override;
    result<void> remove(std::string_view name) override;
    std::string key_name() const override { return key_name_; }
    result<std::unique_ptr<disk>> folder(std::string_view name, bool makes) override;
    std::string hidden_name(std::string_view text) const override;

    result<std::unique_ptr<directory_lock>> lock() override { return stored_.lock(); }
    result<directory_facts> facts() override { return stored_.facts(); }
    result<void> sync_directory() override { return stored_.sync_directory(); }
    void sync_directory_later(std::function<void(result<void>)> done) override {
        stored_.sync_directory_later(std::move(done));
    }
    disk_space space() override { return stored_.space(); }
    std::string place() const override { return stored_.place(); }

private:
    [[nodiscard]] std::string stored_name(std::string_view name) const;
    [[nodiscard]] result<std::unique_ptr<file>> keyed(result<std::unique_ptr<file>> opened) const;

    disk& stored_;
    std::unique_ptr<disk> owned_folder_; // `stored_`, in a folder
    random_source* seeded_;
    std::optional<store_key> file_key_;
    std::string name_key_;
    std::string key_name_;
};

} // namespace weft
