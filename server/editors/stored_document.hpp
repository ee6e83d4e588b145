#pragma once
#include "base/env.hpp"
#include "find/yjs_fields.hpp"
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
    // `area` outlives this. With `marks_history`, each write marks the document to keep its deleted content.
    stored_document(replica& area, std::string key, bool marks_history,
                    std::function<void(const log_event&)> on_event)
        : area_(area), key_(std::move(key)), on_event_(std::move(on_event)),
          marks_history_(marks_history) {}

    struct loaded {
        memory_claim memory;
        yjs::store all;
    };
    // Both have what `take` has accepted. So call `write` before a client hears of them.
    [[nodiscard]] const yjs::store& outline() const { return outline_; }
    [[nodiscard]] result<loaded> content(bytes with_update = {});
    // Calls back, in any thread, once all fields are on the disk, whoever has written them.
    void when_durable(std::function<void(const result<void>&)> done) const;

    struct difference {
        memory_claim memory;
        yjs::store news;
        bool has_lost = false; // as after a delete, an expiry or a revert
    };
    // Reads what others have written or removed. Nothing may be unwritten.
    [[nodiscard]] result<difference> follow();
    // Accepts what is new in an update, and says whether there is any. over_limit: it would grow too large.
    [[nodiscard]] result<bool> take(yjs::store update);
    // Writes all that was taken as one update, and gives that; empty if there is none. After an error it is
    // forgotten.
    [[nodiscard]] result<yjs::store> write();
    // Merges all updates if that halves them; if it `is_closing`, already for a smaller gain. Nothing may be
    // unwritten.
    void shrink(bool is_closing);
    void report_gaps() const;

private:
    struct known_update {
        std::size_t size = 0;
        std::uint64_t written = 0; // both as in yjs_fields
        dot last_write = {};
        bool is_valid = true; // a merge never removes another
    };
    using known_updates = std::map<std::string, known_update, std::less<>>;

    template <class Visit>
    [[nodiscard]] result<void> read_updates(Visit visit);
    [[nodiscard]] yjs::deleted_content deletions() const;
    [[nodiscard]] result<loaded> load(const std::vector<bytes>& updates) const;
    [[nodiscard]] result<void> replace(const known_updates& old, byte_view update);
    [[nodiscard]] known_updates valid_updates() const;
    [[nodiscard]] known_updates updates_to_merge() const;
    void merge();
    [[nodiscard]] std::string shown_key() const;

    replica& area_;
    std::string key_;
    std::function<void(const log_event&)> on_event_;
    bool marks_history_;
    bool has_mark_ = false; // at the last read
    bool had_mark_ =
        false; // the same, but a delete of the key leaves it: editors bring the content back
    yjs::store outline_;
    known_updates known_; // by name
    yjs::store unwritten_;
    std::size_t bytes_ = 0;     // of the valid updates, and of what was taken
    bool is_ahead_ = false;     // `outline_` may have what the replica lacks
    bool replaces_all_ = false; // the next write does, because the updates together are too large
    bool may_shrink_ = false;   // a client here has deleted something since the last look
    bool has_written_ = false;
    hlc own_stamp_ = {};                // of the newest update that was written here
    hlc newest_stamp_ = {};             // of those that were read
    std::optional<commit> last_change_; // if no field is known that came after it
};

} // namespace weft
