#include "replica/devices/device_areas.hpp"

#include "base/limits.hpp"
#include "replica/areas/area_report.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/attachments/attachment_keeper.hpp"
#include "replica/core.hpp"
#include "replica/devices/device_refusal.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/storage/small_file.hpp"

#include <algorithm>

namespace weft {
namespace {

// docs/internals/formats.md, "Confirmations".
constexpr std::string_view restore_note_file = "restored.weft";
constexpr std::uint8_t restore_note_version = 1;
constexpr std::string_view device_clock_file = "clock.weft";
constexpr std::uint64_t confirmed_disk_divisor = 16;

} // namespace

result<void> device_areas::start() {
    waits_ = std::make_shared<wait_watch>(
        areas_.member(), [this] { return status_of_device(areas_.member()).waits; });
    read_restore_note();
    areas_.view().make_clock_of_device().start(
        read_file(*areas_.store().directory(""), device_clock_file).value_or(bytes()),
        areas_.member().files().facts().value_or(directory_facts()).boot,
        areas_.member().environment().time);
    ties_of(areas_.member()).awaits = true; // so reads of the common area are refused
    return own_.store(areas_.member().files());
}

bool device_areas::has_unsaved_clock() {
    const device_clock* clock = areas_.view().clock_of_device();
    return clock != nullptr && clock->needs_saving(areas_.member().environment().time);
}

// The store reports a failure to its listener.
void device_areas::save_clock() {
    const bytes content = areas_.view().clock_of_device()->save(areas_.member().environment().time);
    if (content.empty()) return;
    (void)write_whole(*areas_.store().directory(""), device_clock_file, content);
    if (!areas_.finishing()) areas_.store().sync_later([](const result<void>&) {});
}

own_device_status device_areas::status_of_device(driver& common) {
    own_device_status out = own_.status();
    const std::vector<device_wait> told = std::exchange(out.waits, {});
    if (auto why = common.with_core([](core& c) { return refusal_by_members(c); })) {
        out.waits.push_back(std::move(*why));
        return out;
    }
    for (const area_status& one : statuses_of(areas_, false)) {
        if (out.nearly_full.empty() && out.settings.grants.may_write(one.name))
            out.nearly_full = why_nearly_full({areas_.member_name(), out.settings.quota}, one.name,
                                              usage_of(areas_, one.name));
        auto why = std::ranges::find(told, one.name, &device_wait::area);
        if (auto granted = own_.check_write(one.name); !granted && one.only_here > 0) {
            out.waits.push_back({one.name, granted.error()});
        } else if (why != told.end() && (one.only_here > 0 || why->why.code == errc::dot_reused ||
                                         why->why.code == errc::outdated)) {
            out.waits.push_back(*why);
        }
    }
    return out;
}

// ---- grants

result<void> device_areas::check_hold(const std::string& name) const {
    if (auto granted = own_.check_read(name); !granted) return granted;
    std::uint64_t most = own_.status().settings.quota.areas;
    auto held = std::ranges::count_if(
        areas_.held(), [this](const auto& e) { return areas_.hooks().may_read(e.first); });
    if (static_cast<std::uint64_t>(held) < most) return {};
    return fail(
        errc::over_limit,
        "area '" + name + "' is one too many: this device may hold " + std::to_string(most) +
            ". Release another one, or raise --max-areas with 'weft device set' at a member");
}

result<void> device_areas::check_all_served() const {
    const std::uint64_t most = own_.status().settings.quota.areas;
    const auto held = std::ranges::count_if(
        areas_.held(), [this](const auto& e) { return areas_.hooks().may_read(e.first); });
    if (static_cast<std::uint64_t>(held) <= most) return {};
    return fail(errc::over_limit,
                "this device holds " + std::to_string(held) + " areas, and members serve it only " +
                    std::to_string(most) +
                    ". Release some, or raise --max-areas with 'weft device set' at a member");
}

result<void> device_areas::check_release(const std::string& name) {
    auto is_refused = [this] { // a revoked device keeps its last grants
        return areas_.is_running() &&
               std::ranges::any_of(status_of_device(areas_.member()).waits,
                                   [](const device_wait& one) {
                                       return one.area.empty() && one.why.code == errc::forbidden;
                                   });
    };
    if (std::ranges::count(own_.named_areas(), name) > 0 && !is_refused()) {
        return fail(errc::invalid_argument,
                    "a grant names area '" + name +
                        "', so this device would take it again: "
                        "first take the grant away at a member, with 'weft device set'. A "
                        "revoked device can release it once a member has refused its link");
    }
    return {};
}

// An area that `hold` names may get its grant later, so it does not stop the start.
void device_areas::hold_granted() {
    std::vector<std::string> wanted = own_.named_areas();
    wanted.insert(wanted.end(), areas_.member().options().hold.begin(),
                  areas_.member().options().hold.end());
    for (const std::string& name : wanted) {
        if (!areas_.is_running() || name.empty() || areas_.held().contains(name)) continue;
        if (auto taken = areas_.hold(name); !taken && areas_.is_running())
            areas_.member().environment().events.on(
                {severity::warning, "device.not_held", taken.error().detail});
    }
}

void device_areas::on_terms(session_id from, const device_terms& terms) {
    const std::string& member = areas_.links().peers().at(from).name;
    event_sink& events = areas_.member().environment().events;
    std::vector<std::string> lacked; // no channel shows that the member has lost them
    for (const std::vector<device_wait> known = own_.status().waits;
         const device_wait& one : terms.waits) {
        if (one.why.code == errc::not_held && std::ranges::count(known, one) == 0)
            lacked.push_back(one.area);
        if (std::ranges::count(known, one.area, &device_wait::area) == 0)
            events.on({severity::warning, "device.waits",
                       "at '" + member + "', area '" + one.area + "' waits: " + one.why.detail});
    }
    waits_->look_soon();
    const bool has_new_settings = own_.take(from, member, terms);
    for (const auto& engine : open_engines(areas_)) areas_.hooks().try_to_heal(*engine);
    on_served(terms.restored_ms);
    for (const std::string& name : lacked) {
        if (areas_.is_running() && areas_.held().contains(name)) take_back_confirmations(name);
    }
    if (has_new_settings && areas_.is_running()) follow_settings();
}

void device_areas::forget_terms(const std::vector<session_id>& ended) {
    waits_->look_soon();
    if (own_.forget(ended)) follow_settings();
}

void device_areas::follow_settings() {
    event_sink& events = areas_.member().environment().events;
    const std::string settings = text_of_settings(own_.status().settings);
    if (auto stored = own_.store(areas_.member().files()); !stored)
        events.on({severity::warning, "device.not_stored",
                   "the new grants hold until a restart: " + stored.error().detail});
    std::string grants;
    for (const std::string& verb : {std::string("read"), std::string("write")}) {
        for (const std::string& entry : values_in_lines(settings, verb))
            grants += ", " + verb + " " + entry;
    }
    events.on({severity::info, "device.grants",
               "this device may now " + (grants.empty() ? "use no area" : grants.substr(2))});
    for (const std::string& name : std::set(areas_.open_names())) {
        if (held_area* area = !areas_.is_running() ? nullptr : areas_.find(name);
            area != nullptr && area->open)
            areas_.links().publish_circle(*area); // with the quota
    }
    if (areas_.is_running()) hold_granted();
    if (!areas_.is_running()) return;
    for (const auto& [id, peer] : areas_.links().peers()) {
        areas_.links().offer(id, areas_.all_held(), true);
        attachments_.on_offer(id);
    }
}

// ---- confirmed runs

// New work needs the disk more, and so does the store when it compacts.
std::uint64_t device_areas::confirmed_bytes_allowed() const {
    const disk_space space = !areas_.is_running() ? disk_space() : areas_.member().files().space();
    if (space.size == 0) return INT64_MAX; // the disk does not say
    return (space.free + areas_.store().size_bytes()) / confirmed_disk_divisor /
           std::max<std::size_t>(areas_.held().size(), 1);
}

// Only an open area cuts its log.
void device_areas::trim_closed_logs() {
    constexpr std::uint64_t worth_opening_bytes = 512U << 10U;
    const std::uint64_t allowed = confirmed_bytes_allowed();
    for (held_area* area : areas_.all_held()) {
        if (area->open || !areas_.is_running() || !areas_.may_open_now(area->name) ||
            area->summary.disk_bytes / 2 <= allowed + worth_opening_bytes ||
            allowed >= area->trimmed_to_bytes / 2)
            continue;
        area->trimmed_to_bytes = allowed;
        if (!areas_.open_area(*area)) continue;
        // Its first search came before the confirmations were read.
        area->open->engine->with_core([](core& c) { c.data.snapshots.want_cut(); });
        area->open->engine->happened(woken{});
    }
}

// ---- restores

void device_areas::read_restore_note() {
    const bytes content =
        read_file(*areas_.store().directory(""), restore_note_file).value_or(bytes());
    byte_reader in(content);
    if (in.u8() != restore_note_version) return;
    fears_restore_ = in.u8() != 0;
    restored_ms_ = in.varint();
}

void device_areas::write_restore_note() {
    byte_writer out;
    out.u8(restore_note_version);
    out.u8(fears_restore_ ? 1 : 0);
    out.varint(restored_ms_);
    (void)write_whole(*areas_.store().directory(""), restore_note_file, out.view());
    areas_.store().sync_later([](const result<void>&) {});
}

void device_areas::on_refused_for_restore() {
    if (!std::exchange(fears_restore_, true)) write_restore_note();
}

void device_areas::take_back_confirmations(const std::string& name) {
    if (areas_.open_names().size() > limits::areas_open_max) areas_.close_idle(areas_.now());
    auto area = areas_.open_area(name);
    if (!areas_.is_running() || areas_.finishing() || !area) return;
    (*area)->open->engine->with_core([](core& c) { c.links.holders.of_full().take_back(); });
    areas_.confirmations().store(*(*area)->open->engine);
}

// A restore may have lost an area together with its grant, and then no channel shows that. So all areas
// have to be confirmed anew.
void device_areas::on_served(std::uint64_t restored_ms) {
    if (restored_ms <= restored_ms_ && !fears_restore_) return;
    for (const std::string& name :
         restored_ms > restored_ms_ ? areas_.names() : std::vector<std::string>()) {
        take_back_confirmations(name);
        if (!areas_.is_running() || areas_.finishing()) return;
    }
    restored_ms_ = std::max(restored_ms_, restored_ms);
    fears_restore_ = false;
    write_restore_note();
}

} // namespace weft
