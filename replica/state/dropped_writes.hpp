#pragma once
#include "clock/version_vector.hpp"
#include "replica/state/change.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// A write that a removed document or element took along. The member that removed it had not seen the write.
struct dropped_write {
    std::vector<std::string> path;
    type_id type;
    dot at;
    hlc stamp; // zero if it is not known
    value
        content; // what was written, added or inserted, or all that the object held; null if not known
};

// The writes that a join of two states drops, by the side that had them.
struct dropped_by_join {
    std::vector<dropped_write> mine;
    std::vector<dropped_write> theirs;
    version_vector their_seen;
};

// Appends what `document` loses unseen, because `other` has removed a creation of it. It gives each
// writer's last write of each object.
void find_dropped_writes(std::string_view key, const map_store& document, const map_store& other,
                         const any_seen& their_seen, std::vector<dropped_write>& out);

// Appends the writes at or below the object at `path` whose dots are meant.
void find_writes(const object& there, type_id type, std::vector<std::string>& path,
                 const std::function<bool(dot)>& is_meant, std::vector<dropped_write>& out);

// As find_dropped_writes, for an operation on a document that is gone. A removal drops nothing.
void add_dropped_write(const operation& op, const value& argument, dot at, hlc stamp,
                       std::vector<dropped_write>& out);

} // namespace weft
