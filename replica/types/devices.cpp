#include "replica/types/devices.hpp"

#include <algorithm>

namespace weft {
namespace {

bool is_granted_by(const std::vector<std::string>& entries, std::string_view area) {
    return !area.empty() && std::ranges::any_of(entries, [area](std::string_view entry) {
        return entry.ends_with('*') ? area.starts_with(entry.substr(0, entry.size() - 1))
                                    : area == entry;
    });
}

} // namespace

bool device_grants::may_read(std::string_view area) const {
    return is_granted_by(read, area) || may_write(area);
}

bool device_grants::may_write(std::string_view area) const { return is_granted_by(write, area); }

} // namespace weft
