// What an area_set does on a device, and for the door of a member that serves devices.
#include "base/reserved_key.hpp"
#include "replica/api/replica.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/areas/attachment_keeper.hpp"
#include "replica/areas/device_door.hpp"
#include "replica/areas/device_refusal.hpp"
#include "replica/areas/own_device.hpp"
#include "replica/areas/pending_watch.hpp"
#include "replica/areas/wait_watch.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/runtime/mender.hpp"
#include "replica/state/device_pause.hpp"

namespace weft {
namespace {

constexpr std::string_view device_clock_file = "clock.weft";
constexpr std::string_view backlogs_file = "backlogs.weft";

} // namespace

result<void> area_set::start_devices(device_entrance entrance) {
    const replica_options& options = member_->options();
    if (options.is_device()) {
        auto given = read_invitation(options.invitation);
        if (!given) return fail(given.error());
        devices_.own = std::make_shared<own_device>(std::move(*given));
        devices_.waits = std::make_shared<wait_watch>(
            *member_, [this] { return status_of_device(*member_).waits; });
        read_restore_note();
        view_.make_clock_of_device().start(
            read_file(*store_->directory(""), device_clock_file).value_or(bytes()),
            member_->files().facts().value_or(directory_facts()).boot, member_->environment().time);
        member_->ties().awaits = true; // so reads of the common area are refused
        return devices_.own->store(member_->files());
    }
    auto paused = take_pause();
    if (options.listen_devices.empty()) return {}; // after an error, the next start tries again
    if (!paused) return paused;
    devices_.door = std::make_shared<device_door>(*this, *member_, *entrance.transports,
                                                  std::move(entrance.pin));
    return devices_.door->start();
}

void area_set::unsubscribe(subscription_id id) {
    subscribers_.remove(id);
    if (pending_) pending_->unsubscribe(id);
    if (devices_.waits) devices_.waits->unsubscribe(id);
}

area_usage area_set::usage_of(const std::string& name) {
    std::unique_lock hold(mutex_);
    const held_area* area = find(name);
    if (area == nullptr) return {};
    if (!area->open || area->open->closing) {
        const area_summary& was = area->summary;
        return {was.state_bytes - was.expired_bytes, was.expired_bytes,
                was.attachments ? was.attachments->bytes : 0};
    }
    std::shared_ptr<driver> engine = area->open->engine;
    hold.unlock();
    return engine->with_core([](core& c) { return c.data.history.usage(); });
}

// ---- at a member

std::vector<std::string> area_set::unheard_devices(const std::string& name) {
    auto out = member_->with_core([&](core& c) { return view_.devices_writing(c, name); });
    std::erase_if(out, [&](const std::string& one) {
        return devices_.door && devices_.door->has_all_of(one, name);
    });
    return out;
}

void area_set::read_backlogs(driver& engine) {
    auto stored = read_file(engine.files(), backlogs_file);
    if (!stored) return;
    engine.with_core([&](core& c) {
        c.links.expiry.holds().load_backlogs(*stored, engine.now(),
                                             static_cast<std::int64_t>(engine.wall_ms()));
    });
}

// The store reports a failure to its listener.
void area_set::store_backlogs(driver& engine) {
    const bytes content =
        engine.with_core([](core& c) { return c.links.expiry.holds().encode_backlogs(); });
    (void)(content.empty() ? engine.files().remove(backlogs_file)
                           : write_whole(engine.files(), backlogs_file, content));
}

// Moves the pause that a restore has left into the common area, so that it holds at members that join, too.
result<void> area_set::take_pause() {
    auto text = read_file(member_->files(), device_pause_file);
    if (!text) return text.error().code == errc::not_found ? result<void>() : fail(text.error());
    auto written = member_->with_core([&](core& c) -> result<dot> {
        auto made = c.data.changes.make(member_->wall_ms(), [&] {
            auto noted =
                c.data.changes.write_reserved(access_key, write_of_restore(member_->wall_ms()));
            if (!noted) return noted;
            return c.data.changes.write_reserved(access_key, write_of_pause(as_text(*text)));
        });
        if (!made)
            return fail(made.error().code, "the restore cannot be noted: " + made.error().detail);
        c.data.history.seal();
        c.data.durability.ask_for_sync();
        return c.data.history.last_operation();
    });
    if (!written) return fail(written.error());
    auto is_durable = [this, last = *written] {
        return member_->with_core(
            [&](core& c) { return c.data.durability.durable().covers(last); });
    };
    wait({is_durable, instant::never(), [this](bool durable) {
              if (durable && member_->files().remove(device_pause_file))
                  (void)member_->files().sync_directory();
          }});
    return {};
}

std::uint64_t area_set::state_hash_of(const std::string& name) {
    held_area* area = find(name);
    if (area == nullptr) return 0;
    if (area->stopped) return unknown_area_hash;
    if (!area->open || area->open->closing) return area->summary.hash;
    return area->open->engine->with_core(
        [](core& c) { return area_hash(c.data.history.seen(), c.state().digest()); });
}

result<void> area_set::open_for_devices(const std::string& name) {
    auto area = open_area(name);
    if (!area || (*area)->open->last.awaits)
        return fail(errc::not_held,
                    "the member does not have this area's state now; 'weft areas' there says why");
    if ((*area)->open->closing) return fail(errc::closed, "the area is closing");
    return {};
}

void area_set::shut_out(const std::string& device, const std::string& why) {
    auto written = replica::view_of(engine_of(""))->change_device(device, [&](device_settings& of) {
        of.shut_out = why;
    });
    member_->environment().events.on(
        {severity::error, "device.shut_out",
         device + ": " + why +
             (written ? ". 'weft device set' with --allow lets it in again"
                      : ". This member cannot note that: " + written.error().detail)});
}

// ---- on a device

bool area_set::has_unsaved_clock() {
    const device_clock* clock = view_.clock_of_device();
    return clock != nullptr && clock->needs_saving(member_->environment().time);
}

// The store reports a failure to its listener.
void area_set::save_clock() {
    const bytes content = view_.clock_of_device()->save(member_->environment().time);
    if (content.empty()) return;
    (void)write_whole(*store_->directory(""), device_clock_file, content);
    if (!finishing_) store_->sync_later([](const result<void>&) {});
}

own_device_status area_set::status_of_device(driver& common) {
    own_device_status out = devices_.own->status();
    const std::vector<device_wait> told = std::exchange(out.waits, {});
    if (auto why = common.with_core([](core& c) { return refusal_by_members(c); })) {
        out.waits.push_back(std::move(*why));
        return out;
    }
    for (const area_status& one : status(false)) {
        if (out.nearly_full.empty() && out.settings.grants.may_write(one.name))
            out.nearly_full =
                why_nearly_full({member_name_, out.settings.quota}, one.name, usage_of(one.name));
        auto why = std::ranges::find(told, one.name, &device_wait::area);
        if (auto granted = check_write(one.name); !granted && one.only_here > 0) {
            out.waits.push_back({one.name, granted.error()});
        } else if (why != told.end() && (one.only_here > 0 || why->why.code == errc::dot_reused ||
                                         why->why.code == errc::outdated)) {
            out.waits.push_back(*why);
        }
    }
    return out;
}

std::optional<heal_offer> area_set::offer_to_heal(const std::string& area) const {
    return devices_.own ? devices_.own->offer_to_heal(area) : std::nullopt;
}

std::uint64_t area_set::accepted_loss_ms() const {
    return devices_.own ? devices_.own->accepted_loss_ms() : 0;
}

bool area_set::lets_heal(const std::string& member) const {
    return devices_.own->lets_heal(member);
}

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
    if (!devices_.own) return;
    const std::string& member = offers_.find(from)->name;
    event_sink& events = member_->environment().events;
    std::vector<std::string> lacked; // no channel shows that the member has lost them
    for (const std::vector<device_wait> known = devices_.own->status().waits;
         const device_wait& one : terms.waits) {
        if (one.why.code == errc::not_held && std::ranges::count(known, one) == 0)
            lacked.push_back(one.area);
        if (std::ranges::count(known, one.area, &device_wait::area) == 0)
            events.on({severity::warning, "device.waits",
                       "at '" + member + "', area '" + one.area + "' waits: " + one.why.detail});
    }
    devices_.waits->look_soon();
    const bool has_new_settings = devices_.own->take(from, member, terms);
    for (const auto& engine : open_engines()) {
        if (engine->mending()) engine->mending()->on_terms();
    }
    on_served(terms.restored_ms);
    for (const std::string& name : lacked) {
        if (member_ != nullptr && held_.contains(name)) take_back_confirmations(name);
    }
    if (has_new_settings && member_ != nullptr) follow_settings();
}

void area_set::forget_terms(const std::vector<session_id>& ended) {
    if (!devices_.own) return;
    devices_.waits->look_soon();
    if (devices_.own->forget(ended)) follow_settings();
}

void area_set::follow_settings() {
    event_sink& events = member_->environment().events;
    const std::string settings = text_of_settings(devices_.own->status().settings);
    if (auto stored = devices_.own->store(member_->files()); !stored)
        events.on({severity::warning, "device.not_stored",
                   "the new grants hold until a restart: " + stored.error().detail});
    std::string grants;
    for (const std::string& verb : {std::string("read"), std::string("write")}) {
        for (const std::string& entry : values_in_lines(settings, verb))
            grants += ", " + verb + " " + entry;
    }
    events.on({severity::info, "device.grants",
               "this device may now " + (grants.empty() ? "use no area" : grants.substr(2))});
    for (const std::string& name : std::set(open_)) {
        if (held_area* area = member_ == nullptr ? nullptr : find(name);
            area != nullptr && area->open)
            publish_circle(*area); // with the quota
    }
    if (member_ != nullptr) hold_granted();
    if (member_ == nullptr) return;
    for (const auto& [id, peer] : offers_.links()) {
        offer(id, all_held(), true);
        attachments_->on_offer(id);
    }
}

} // namespace weft
