#pragma once
#include "replica/api/replica.hpp"
#include "replica/state/attachment_table.hpp"

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace weft {

// The files of the keys that move_to_area moves. Bytes belong to an area, so they are copied, and that must
// not happen inside of a transaction. So a first try names the files, and is rolled back.
class moved_attachments {
public:
    moved_attachments(replica& from, replica& to, bool dry_run)
        : from_(from), to_(to), dry_run_(dry_run) {}

    // The files that a key names, or why one of them cannot move.
    [[nodiscard]] result<std::vector<attachment_entry>> of_key(const keyspace& state,
                                                               std::string_view key) const;
    // Inside of the transaction: lists the file in the other area.
    [[nodiscard]] result<void> list(const attachment_entry& file, const std::string& key,
                                    const std::string& new_key);
    // Whether the transaction has listed files that `copy` has not seen.
    [[nodiscard]] bool has_uncopied() const { return !uncopied_.empty(); }
    // Blocks.
    void copy();

private:
    [[nodiscard]] result<void> copy(const attachment_entry& file);

    replica& from_;
    replica& to_;
    bool dry_run_;
    std::map<std::string, attachment_entry> uncopied_; // by hash
    std::map<std::string, result<void>> outcomes_;
    std::shared_ptr<void> pin_; // the copies are not collected before they are listed
};

} // namespace weft
