#include "replica/undo/undo_report.hpp"

#include "replica/state/object_path.hpp"

namespace weft {

std::string_view to_string(kept_part::reason why) {
    switch (why) {
        case kept_part::reason::changed: return "changed";
        case kept_part::reason::removed: return "removed";
        case kept_part::reason::expired: return "expired";
        case kept_part::reason::conflict: return "conflict";
        case kept_part::reason::reverted: return "reverted";
    }
    return {};
}

std::string to_string(const kept_part& part) {
    std::string place = shown(std::vector<std::string_view>(part.path.begin(), part.path.end()));
    switch (part.why) {
        case kept_part::reason::changed: return place + " was changed by somebody else";
        case kept_part::reason::removed: return place + " was removed by somebody else";
        case kept_part::reason::expired:
            return place + " has expired, or was moved to another area";
        case kept_part::reason::conflict:
            return place + " has a conflict that waits for a decision";
        case kept_part::reason::reverted: return place + " was taken back by a revert";
    }
    return place;
}

} // namespace weft
