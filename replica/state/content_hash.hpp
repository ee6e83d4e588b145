#pragma once
#include "replica/state/conflicts.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace weft {

// What readers see in an object, without who has written it and when. So a copy that an undo has written has
// the hash of the original. A counter at zero, an empty text and an empty list count as absent, because an
// undo can leave them behind.
struct object_summary {
    std::uint64_t content_hash = 0;
    std::string parent =
        {}; // in a tree of records, unless that is the top. The hash leaves the place out
    bool has_siblings = false; // it was created twice, or a register in it has concurrent values
    std::size_t remove_operations = 1; // about how many its removal takes
};

// `there` is the object at `path`, and readers see it. `places` are those of a record in a tree, or null.
//
//   cost   O(size of the object)
[[nodiscard]] object_summary summary_of(const state_view& now,
                                        std::span<const std::string_view> path, type_id type,
                                        const object& there, const value& places);

} // namespace weft
