// What an area_set does on a device, and for the door of a member that serves devices.
#include "replica/areas/area_set.hpp"
#include "replica/areas/device_door.hpp"
#include "replica/areas/own_device.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

namespace weft {

result<void> area_set::start_devices(device_entrance entrance) {
    const replica_options& options = member_->options();
    if (options.is_device()) {
        auto given = read_invitation(options.invitation);
        if (!given) return fail(given.error());
        devices_.own = std::make_shared<own_device>(std::move(*given));
        member_->ties().awaits = true; // so reads of the common area are refused
        return devices_.own->store(member_->files());
    }
    if (options.listen_devices.empty()) return {};
    devices_.door = std::make_shared<device_door>(*this, *member_, *entrance.transports,
                                                  std::move(entrance.pin));
    return devices_.door->start();
}

// ---- at a member

std::uint64_t area_set::state_hash_of(const std::string& name) {
    held_area* area = find(name);
    if (area == nullptr) return 0;
    if (area->stopped) return unknown_area_hash;
    if (!area->open || area->open->closing) return area->summary.hash;
    return area->open->engine->with_core(
        [](core& c) { return area_hash(c.data.history.seen(), c.state().digest()); });
}

bool area_set::opens_for_devices(const std::string& name) {
    auto area = open_area(name);
    return area && !(*area)->open->closing && !(*area)->open->last.awaits;
}

// ---- on a device

bool area_set::may_read(const std::string& name) const {
    return !devices_.own || devices_.own->check_read(name);
}

result<void> area_set::check_write(std::string_view area) const {
    return devices_.own->check_write(area);
}

result<void> area_set::check_hold(const std::string& name) const {
    if (!devices_.own) return {};
    if (auto granted = devices_.own->check_read(name); !granted) return granted;
    std::uint64_t most = devices_.own->status().settings.quota.areas;
    auto held = std::ranges::count_if(held_, [this](const auto& e) { return may_read(e.first); });
    if (static_cast<std::uint64_t>(held) < most) return {};
    return fail(
        errc::over_limit,
        "area '" + name + "' is one too many: this device may hold " + std::to_string(most) +
            ". Release another one, or raise --max-areas with 'weft device set' at a member");
}

// An area that `hold` names may get its grant later, so it does not stop the start.
void area_set::hold_granted() {
    std::vector<std::string> wanted = devices_.own->named_areas();
    wanted.insert(wanted.end(), member_->options().hold.begin(), member_->options().hold.end());
    for (const std::string& name : wanted) {
        if (member_ == nullptr || name.empty() || held_.contains(name)) continue;
        if (auto taken = hold(name); !taken && member_ != nullptr)
            member_->environment().events.on(
                {severity::warning, "device.not_held", taken.error().detail});
    }
}

void area_set::on_terms(session_id from, const device_terms& terms) {
    if (!devices_.own || !devices_.own->take(offers_.find(from)->name, terms)) return;
    event_sink& events = member_->environment().events;
    if (auto stored = devices_.own->store(member_->files()); !stored)
        events.on({severity::warning, "device.not_stored",
                   "the new grants hold until a restart: " + stored.error().detail});
    std::string grants;
    for (const std::string& verb : {std::string("read"), std::string("write")}) {
        for (const std::string& entry : values_in_lines(terms.settings, verb))
            grants += ", " + verb + " " + entry;
    }
    events.on({severity::info, "device.grants",
               "this device may now " + (grants.empty() ? "use no area" : grants.substr(2))});
    hold_granted();
    if (member_ == nullptr) return;
    for (const auto& [id, peer] : offers_.links()) offer(id, all_held(), true);
}

} // namespace weft
