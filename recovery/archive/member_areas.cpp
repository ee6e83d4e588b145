#include "recovery/archive/member_areas.hpp"

#include "replica/areas/area_set.hpp"
#include "replica/driver.hpp"

namespace weft {

std::vector<std::string> held_areas(driver& engine) { return engine.ties().all->names(); }

result<std::shared_ptr<replica>> open_held_area(driver& engine, const std::string& area) {
    return engine.ties().all->open(area);
}

std::optional<std::uint64_t> hash_of_closed_area(driver& engine, const std::string& area) {
    return engine.ties().all->hash_while_closed(area);
}

bool has_areas_to_open(driver& engine) { return engine.ties().all->has_unarchived(); }

error only_full_members(const std::string& member, const std::string& what) {
    return {errc::invalid_argument,
            "'" + member + "' is a partial member and cannot " + what +
                ": a restore from there would lack the areas that it does not hold. Let a full "
                "member do that; it has the changes of this one, too"};
}

} // namespace weft
