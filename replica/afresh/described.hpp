#pragma once
#include "base/reserved_key.hpp"
#include "replica/afresh/void_runs.hpp"
#include "replica/types/subscription.hpp"

#include <span>
#include <vector>

namespace weft {

// What the operations of a void change did, for people. Empty if weft made all of them by itself.
[[nodiscard]] inline std::vector<object_change> described(std::span<const operation> all,
                                                          bool of_removed_member) {
    std::vector<object_change> out;
    for (const operation& op : all) {
        if (!matters(op, of_removed_member) || op.path.front() == forks_key) continue;
        if (!is_reserved(op.path.front())) {
            out.push_back(describe(op));
        } else if (out.empty()) { // its content may be secret
            out.push_back({std::string(op.path.front().substr(1)), {}, op.type, "setting", {}});
        }
    }
    return out;
}

} // namespace weft
