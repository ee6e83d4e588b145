#pragma once
#include "replica/state/attachment_table.hpp"

#include <set>
#include <string>
#include <vector>

namespace weft {

// The files that values name and the area's table lacks, such as after they were collected. Each entry has
// only its hash, and the first key that names it. It costs as much as the state is large.
[[nodiscard]] inline std::vector<attachment_entry> unlisted_references(const keyspace& state) {
    std::set<std::string> unlisted = all_referenced_hashes(state);
    std::erase_if(unlisted, [&](const std::string& sha256) {
        return find_attachment_entry(state, sha256).has_value();
    });
    std::vector<attachment_entry> out;
    for (key_cursor at(state); at && !unlisted.empty(); at.next_key()) {
        std::set<std::string> named;
        add_referenced_hashes(at, named);
        for (const std::string& sha256 : named) {
            if (unlisted.erase(sha256) > 0)
                out.push_back({.sha256 = sha256, .keys = {std::string(at->key.name())}});
        }
    }
    return out;
}

} // namespace weft
