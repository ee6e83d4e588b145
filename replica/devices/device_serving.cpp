#include "replica/devices/device_serving.hpp"

#include "replica/api/replica.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/devices/device_door.hpp"
#include "replica/links/device_sessions.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/storage/small_file.hpp"

namespace weft {
namespace {

constexpr std::string_view backlogs_file = "backlogs.weft";

} // namespace

std::vector<std::string> unheard_devices(area_set& areas, device_door* door,
                                         const std::string& name) {
    auto out =
        areas.member().with_core([&](core& c) { return areas.view().devices_writing(c, name); });
    std::erase_if(out, [&](const std::string& one) {
        return door != nullptr && door->has_all_of(one, name);
    });
    return out;
}

void read_backlogs(driver& engine) {
    auto stored = read_file(engine.files(), backlogs_file);
    if (!stored) return;
    engine.with_core([&](core& c) {
        c.links.expiry.holds().load_backlogs(*stored, engine.now(),
                                             static_cast<std::int64_t>(engine.wall_ms()));
    });
}

// The store reports a failure to its listener.
void store_backlogs(driver& engine) {
    const bytes content =
        engine.with_core([](core& c) { return c.links.expiry.holds().encode_backlogs(); });
    (void)(content.empty() ? engine.files().remove(backlogs_file)
                           : write_whole(engine.files(), backlogs_file, content));
}

result<void> open_for_devices(area_set& areas, const std::string& name) {
    auto area = areas.open_area(name);
    if (!area || (*area)->open->last.awaits)
        return fail(errc::not_held,
                    "the member does not have this area's state now; 'weft areas' there says why");
    if ((*area)->open->closing) return fail(errc::closed, "the area is closing");
    return (*area)->open->engine->with_core([&](core& c) {
        return c.links.devices ? c.links.devices->check_room((*area)->open->channels_to_come + 1)
                               : result<void>();
    });
}

void shut_out_device(area_set& areas, const std::string& device, const std::string& why) {
    auto written =
        area_set::view_of(areas.engine_of(""))->change_device(device, [&](device_settings& of) {
            of.shut_out = why;
        });
    areas.member().environment().events.on(
        {severity::error, "device.shut_out",
         device + ": " + why +
             (written ? ". 'weft device set' with --allow lets it in again"
                      : ". This member cannot note that: " + written.error().detail)});
}

} // namespace weft
