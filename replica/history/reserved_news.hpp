#pragma once
#include "base/reserved_key.hpp"
#include "replica/state/attachment_table.hpp"

#include <optional>
#include <utility>

namespace weft {

// What has changed under reserved keys since their readers looked last.
class reserved_news {
public:
    // The replay has ended with this state.
    void start(const keyspace& state) { attachments_ = {has_attachment_table(state)}; }
    // Reports of expiry come every second, and nobody has to read the other keys again for them.
    void note(const operation& op) {
        if (op.path.front() != attachments_key) {
            has_settings_ = has_settings_ || op.path.front() != expiry_reports_key;
            return;
        }
        attached_bytes_.reset();
        if (op.path.size() == 1) attachments_ = {true};
        if (!attachments_.all) attachments_.hashes.emplace(op.path[1]);
    }
    void note_other_state(const keyspace& before, const keyspace& next) {
        has_settings_ = true;
        attached_bytes_.reset();
        if (has_attachment_table(before) || has_attachment_table(next)) attachments_ = {true};
    }

    [[nodiscard]] bool has_settings() const { return has_settings_; }
    bool take_settings() { return std::exchange(has_settings_, false); }
    [[nodiscard]] bool has_attachments() const { return !attachments_.empty(); }
    [[nodiscard]] attachment_news take_attachments() { return std::exchange(attachments_, {}); }
    // As attached_bytes_in. No change may be open in `state`, because a roll-back is not noted.
    [[nodiscard]] std::uint64_t attached_bytes(const keyspace& state) {
        if (!attached_bytes_) attached_bytes_ = attached_bytes_in(state);
        return *attached_bytes_;
    }

private:
    bool has_settings_ = true;
    attachment_news attachments_{true}; // so a replay collects nothing
    std::optional<std::uint64_t> attached_bytes_;
};

} // namespace weft
