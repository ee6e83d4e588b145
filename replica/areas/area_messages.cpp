#include "replica/areas/area_messages.hpp"

#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

namespace weft {

// A full member that does not know an area yet is about to get it.
void check_awaited_writes(area_set& areas, std::set<std::string>& awaiting) {
    auto counter_here = [&areas](const earlier_write& one) -> std::uint64_t {
        auto is_it = [&](const std::string& name) { return hash_of_area(name) == one.area; };
        std::optional<std::string> name;
        if (is_it("")) {
            name.emplace();
        } else if (auto open = std::ranges::find_if(areas.open_names(), is_it);
                   open != areas.open_names().end()) {
            name = *open;
        } else if (auto held = std::ranges::find_if(areas.held(), is_it,
                                                    [](const auto& e) { return e.first; });
                   held != areas.held().end()) {
            name = held->first;
        }
        if (!name) return areas.is_partial() ? one.last.counter : 0;
        auto engine = areas.open_engine(*name);
        if (!engine) return 0;
        return (*engine)->with_core([&](core& c) {
            const bool is_own =
                one.last.replica == c.data.ids.id(); // see earlier_writes::are_durable
            return (is_own ? c.data.durability.durable() : c.applied()).at(one.last.replica);
        });
    };
    for (const std::string& name : std::set(awaiting)) {
        std::shared_ptr<driver> engine = areas.engine_of(name);
        std::set<earlier_write> awaited;
        bool waits = engine && engine->with_core([&](core& c) {
            awaited = c.links.presence_channel.waiting().in_other_areas();
            return c.links.presence_channel.waiting().may_wait_for_other_areas();
        });
        if (!waits) awaiting.erase(name);
        for (earlier_write one : awaited) {
            std::uint64_t counter = !areas.is_running() ? 0 : counter_here(one);
            if (counter < one.last.counter) continue;
            one.last.counter = counter;
            engine->with_core([&](core& c) { c.links.presence_channel.waiting().has_come(one); });
        }
    }
}

} // namespace weft
