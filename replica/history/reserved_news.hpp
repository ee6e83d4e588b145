#pragma once
#include "base/reserved_key.hpp"
#include "replica/state/attachment_table.hpp"

#include <map>
#include <optional>
#include <set>
#include <utility>

namespace weft {

// What has changed under reserved keys since their readers looked last.
class reserved_news {
public:
    // The replay has ended with this state.
    void start(const keyspace& state) { attachments_ = {has_attachment_table(state)}; }
    // Reports of expiry and notes of copies come often, and nobody has to read the other keys again for them.
    void note(const operation& op) {
        if (op.path.front() != attachments_key) {
            if (op.path.front() == expiry_reports_key || op.path.front() == copies_key) return;
            has_settings_ = true;
            return note_device(op);
        }
        if (op.path.size() == 1) attachments_ = uncounted_ = {true};
        if (!uncounted_.all) uncounted_.hashes.emplace(op.path[1]);
        if (!attachments_.all) attachments_.hashes.emplace(op.path[1]);
    }
    void note_other_state(const keyspace& before, const keyspace& next) {
        has_settings_ = true;
        devices_.reset();
        uncounted_ = {true};
        if (has_attachment_table(before) || has_attachment_table(next)) attachments_ = {true};
    }

    [[nodiscard]] bool has_settings() const { return has_settings_; }
    bool take_settings() { return std::exchange(has_settings_, false); }
    // The token hashes of the devices that were added, changed or revoked. Nothing if other settings have
    // changed, too.
    [[nodiscard]] std::optional<std::set<std::string>> take_devices() {
        return std::exchange(devices_, std::set<std::string>());
    }
    [[nodiscard]] bool has_attachments() const { return !attachments_.empty(); }
    [[nodiscard]] attachment_news take_attachments() { return std::exchange(attachments_, {}); }
    // The sum of the sizes of all attachments. A roll-back is not noted, so while a change is open, its
    // entries are counted again by the next call.
    [[nodiscard]] std::uint64_t attached_bytes(const keyspace& state, bool is_change_open) {
        auto count = [this](const attachment_entry& one) {
            attached_bytes_ += sizes_[one.sha256] = one.size;
            return true;
        };
        if (uncounted_.all) {
            sizes_.clear();
            attached_bytes_ = 0;
            for_each_attachment_entry(state, "", count);
        }
        for (const std::string& sha256 : uncounted_.hashes) {
            if (auto old = sizes_.extract(sha256)) attached_bytes_ -= old.mapped();
            if (auto entry = find_attachment_entry(state, sha256)) count(*entry);
        }
        if (!is_change_open) uncounted_ = {};
        return attached_bytes_;
    }

private:
    void note_device(const operation& op) {
        constexpr std::size_t noted_max = 1'000;
        const bool names_one = op.path.front() == access_key &&
                               ((op.path.size() == 4 && op.path[1] == devices_field) ||
                                (op.path.size() == 3 && (op.path[1] == revoked_devices_field ||
                                                         op.path[1] == device_levels_field)));
        if (!devices_ || !names_one || devices_->size() == noted_max) return devices_.reset();
        devices_->emplace(op.path.back());
    }

    std::optional<std::set<std::string>> devices_;
    bool has_settings_ = true;
    attachment_news attachments_{true}; // so a replay collects nothing
    attachment_news uncounted_{true};   // in the next two
    std::map<std::string, std::uint64_t> sizes_;
    std::uint64_t attached_bytes_ = 0;
};

} // namespace weft
