#include "recovery/archive/member_areas.hpp"

#include "replica/areas/area_set.hpp"
#include "replica/runtime/driver.hpp"

namespace weft {

std::vector<std::string> held_areas(driver& engine) { return engine.ties().all->names(); }

result<std::shared_ptr<replica>> open_held_area(driver& engine, const std::string& area) {
    return engine.ties().all->open(area);
}

std::optional<std::uint64_t> hash_of_closed_area(driver& engine, const std::string& area) {
    return engine.ties().all->hash_while_closed(area);
}

bool has_areas_to_open(driver& engine) { return engine.ties().all->has_unarchived(); }

std::vector<std::string> other_full_members(driver& member) {
    return member.with_core([](core& c) {
        std::vector<std::string> out = c.links.peers.other_members();
        std::erase_if(out, [&](const std::string& name) {
            const listed_member* one = c.links.membership.listed().find(name);
            return one != nullptr && one->what.partial;
        });
        return out;
    });
}

bool is_linked_with(driver& member, const std::string& name) {
    return member.with_core([&](core& c) {
        auto peer = c.links.peers.named(name);
        return peer && c.links.peers[*peer].session.has_value();
    });
}

error only_full_members(const std::string& member, const std::string& what) {
    return {errc::invalid_argument,
            "'" + member + "' is a partial member and cannot " + what +
                ": a restore from there would lack the areas that it does not hold. Let a full "
                "member do that; it has the changes of this one, too"};
}

} // namespace weft
