#pragma once
#include "replica/member/engine_port.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// Finds how old the oldest change is that the loss of this member's region would take. Loop thread only.
class recovery_point : public std::enable_shared_from_this<recovery_point> {
public:
    recovery_point(engine_port& member, std::optional<std::string> archive_region)
        : member_(member), archive_region_(std::move(archive_region)), started_(member.now()) {}

    // Looks at all areas again, a few in each task of the loop. Does nothing while such a look lasts.
    void refresh();
    // In milliseconds; 0 if nothing would be lost.
    [[nodiscard]] std::uint64_t age_ms() const;

private:
    void look_at_some();

    engine_port& member_;
    std::optional<std::string> archive_region_;
    instant started_;
    std::vector<std::string> to_look_at_;
    std::map<std::string, std::uint64_t> since_ms_; // by area
    std::map<std::string, std::uint64_t> found_ms_; // the same, of the look that lasts
};

} // namespace weft
