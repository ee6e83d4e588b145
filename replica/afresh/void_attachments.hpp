#pragma once
#include "base/reserved_key.hpp"
#include "replica/state/attachment_table.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace weft {

// The files that void changes have attached. A record names its file in a later change than the one that
// lists the file. If only that later change is written again, it must list the file itself.
class void_attachments {
public:
    // Takes the operations of a void change that is not written again.
    void note(std::span<const operation> change) {
        for (const operation& op : change) {
            if (op.path.front() != attachments_key || op.path.size() != 3) continue;
            auto entry = decode_parts(op.path[1], op.argument.as_binary());
            if (entry && write_of_parts(*entry).fields.back() == op.path.back())
                entries_[entry->sha256] = *entry;
        }
    }

    // The writes that list the files which the keys of `change` name in `state`, and which its table lacks.
    // `member` is as for writes_of_attaching.
    [[nodiscard]] std::vector<catalogue_write> writes_for(std::span<const operation> change,
                                                          const keyspace& state,
                                                          const std::string& member) const {
        std::vector<catalogue_write> out;
        std::set<std::string_view> keys;
        for (const operation& op : change) {
            if (!entries_.empty() && !is_reserved(op.path.front())) keys.insert(op.path.front());
        }
        for (std::string_view key : keys) {
            std::set<std::string> named;
            add_referenced_hashes(state, key, named);
            for (const std::string& sha256 : named) {
                auto found = entries_.find(sha256);
                if (found == entries_.end() || find_attachment_entry(state, sha256)) continue;
                std::ranges::move(writes_of_attaching(found->second, member, std::string(key)),
                                  std::back_inserter(out));
            }
        }
        return out;
    }

private:
    std::map<std::string, attachment_entry> entries_; // by hash
};

} // namespace weft
