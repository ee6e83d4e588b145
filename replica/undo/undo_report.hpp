#pragma once
#include "replica/api/commit.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// A part of a step that an undo has left as it is.
struct kept_part {
    // Why it stays.
    enum class reason : std::uint8_t {
        changed,  // somebody has changed it since
        removed,  // somebody has removed it, or what it lies in
        expired,  // its key has expired or was moved away, or would expire at once
        conflict, // it has concurrent values, and a person has to choose
        reverted, // a revert has taken it back already
    };

    std::vector<std::string> path; // the key, then fields
    reason why = reason::changed;

    bool operator==(const kept_part&) const = default;
};
// "changed", "removed", "expired", "conflict" or "reverted".
[[nodiscard]] std::string_view to_string(kept_part::reason why);
// For people: "'part:7' field 'name' was changed by somebody else".
[[nodiscard]] std::string to_string(const kept_part& part);

// What undo_stack::undo or undo_stack::redo has done.
struct undo_report {
    std::optional<std::string> label = {}; // of the step; nothing if there was none
    commit change = {};                    // to wait for its acknowledgement
    std::vector<kept_part> kept = {};
    // The SHA-256 of each attachment whose reference has come back, but whose file was collected meanwhile.
    std::vector<std::string> missing_attachments = {};
};

} // namespace weft
