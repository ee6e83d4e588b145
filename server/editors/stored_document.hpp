#pragma once
#include "base/env.hpp"
#include "crdt/yjs/store.hpp"
#include "replica/api/replica.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>

namespace weft {

// An open Yjs document, which follows the fields of its key: find/yjs_fields.hpp. Only the replica holds
// its content.
class stored_document {
public:
    // `area` outlives this.
    stored_document(replica& area, std::string key, std::function<void(const log_event&)> on_event)
        : area_(area), key_(std::move(key)), on_event_(std::move(on_event)) {}

    // Both have what `take` has accepted. So call `write` before a client hears of them.
    [[nodiscard]] const yjs::store& outline() const { return outline_; }
    [[nodiscard]] result<yjs::store> content() const;
    // The change that wrote the last update.
    [[nodiscard]] const std::optional<commit>& last_change() const { return last_change_; }

    struct difference {
        yjs::store news;
        bool has_lost = false; // as after a delete, an expiry or a revert
    };
    // Reads what others have written or removed. Nothing may be unwritten.
    [[nodiscard]] result<difference> follow();
    // Accepts what is new in an update, and says whether there is any. over_limit: it would grow too large.
    [[nodiscard]] result<bool> take(const yjs::store& update);
    // Writes all that was taken as one update, and gives that; empty if there is none. After an error it is
    // forgotten.
    [[nodiscard]] result<bytes> write();
    // Merges all updates if most of their bytes are deleted content. Nothing may be unwritten.
    void shrink();
    // Reports the event if some edits cannot be shown.
    void report_gaps() const;

private:
    struct known_update {
        std::size_t size = 0;
        std::uint64_t written = 0; // as in yjs_fields
        bool is_valid = true;      // a merge never removes another
    };
    using known_updates = std::map<std::string, known_update, std::less<>>;

    [[nodiscard]] result<void> replace(const known_updates& old, byte_view update);
    [[nodiscard]] known_updates valid_updates() const;
    [[nodiscard]] known_updates updates_to_merge() const;
    void merge();
    [[nodiscard]] std::string shown_key() const;

    replica& area_;
    std::string key_;
    std::function<void(const log_event&)> on_event_;
    yjs::store outline_;
    known_updates known_; // by name
    yjs::store unwritten_;
    std::size_t bytes_ = 0;     // of the valid updates, and of what was taken
    bool is_ahead_ = false;     // `outline_` has what the replica has refused
    bool replaces_all_ = false; // the next write does, because the updates together are too large
    bool may_shrink_ = false;   // a client here has deleted something since the last look
    std::optional<commit> last_change_;
};

} // namespace weft
