#include "replica/devices/device_door.hpp"

#include "base/limits.hpp"
#include "base/one_line.hpp"
#include "base/sha256.hpp"
#include "base/shell_word.hpp"
#include "replica/areas/area_report.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/attachments/attachment_keeper.hpp"
#include "replica/core.hpp"
#include "replica/devices/device_refusal.hpp"
#include "replica/devices/device_serving.hpp"
#include "replica/links/device_gate.hpp"
#include "replica/links/device_sessions.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/device_list.hpp"
#include "replica/state/device_pause.hpp"
#include "replica/state/device_text.hpp"
#include "transport/pieces/packed_link.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t door_watch_ms = 1'000;
constexpr std::int64_t door_ping_ms = 1'500; // so about every second watch
constexpr std::int64_t recently_heard_ms = 3'000;
constexpr std::int64_t watched_ms = 600'000;
constexpr std::int64_t offence_pause_ms = 10'000; // for which the device is then refused
constexpr std::int64_t frames_saved_ms = 5'000;   // as limits::device_frames_per_s says
constexpr std::int64_t device_keep_alive_ms_max = 3'600'000;
constexpr std::int64_t device_silence_ms = 3 * std::int64_t{limits::silence_ms_max};

std::uint64_t agreed_ms_of(driver& member) {
    return static_cast<std::uint64_t>(
        member.unlocked_core().basics.clocks.median_ms(member.wall_ms()));
}

std::set<std::string> known_members_of(const core& common) {
    std::set<std::string> out;
    const catalogue& list = common.links.membership.listed();
    for (const listed_member& one : list.members) out.insert(one.what.name);
    for (const removal& one : list.removals) out.insert(one.member);
    for (const auto& e : common.applied().entries())
        out.insert(common.data.history.member_of(e.replica));
    return out;
}

// Only an operator may read the names of members.
std::vector<device_wait> waits_of(const device_account& account, bool is_for_operator) {
    std::vector<device_wait> out;
    for (const auto& [area, why] : account.waits) {
        out.push_back({area, why});
        auto found = account.healing.find(area);
        if (found == account.healing.end() || !is_wait_for_lost_changes(why)) continue;
        const auto& [obstacle, doubt] = found->second;
        std::string& text = out.back().why.detail;
        if (obstacle)
            text += ". The device does not heal by itself, because " +
                    std::string(reason_of(*obstacle));
        if (obstacle == heal_obstacle::may_be_elsewhere && doubt)
            text += is_for_operator ? ": " + *doubt : ". 'weft devices' at the member says more";
    }
    return out;
}

} // namespace

std::function<bool(replica_id)> ids_of_directory(const core& common) {
    return [&ids = common.data.ids](replica_id id) {
        return id == ids.id() || std::ranges::count(ids.past(), id) > 0;
    };
}

bool pauses_devices(core& common) {
    return are_devices_paused(common.state(), common.name(), ids_of_directory(common));
}

device_door::device_door(area_set& areas, attachment_keeper& attachments, driver& member,
                         transport_registry& transports, std::function<std::string()> pin)
    : areas_(areas), attachments_(attachments), member_(member), transports_(transports),
      pin_(std::move(pin)), links_(member.options().buffer_bytes_max),
      channels_(areas, links_, member.run(), [this] { tick_soon(); }),
      commons_(std::make_shared<device_commons>(
          device_commons{[&time = member.environment().time] { return time.processor_ns(); },
                         limits::buffer_share(member.options().buffer_bytes_max)})),
      nonce_(member.environment().random.draw()) {}

result<void> device_door::start() {
    timer_ = member_.run().make_timer([this] { tick(); });
    links_.use_pieces_for_devices(member_.environment());
    links_.set_listener({.owner = weak_from_this(),
                         .happened =
                             [this](decltype(event::what) what) {
                                 if (const auto* got = std::get_if<received>(&what))
                                     on_received(*got);
                                 if (const auto* down = std::get_if<link_down>(&what))
                                     forget(down->session, down->why);
                             },
                         .drained = [this](session_id) { channels_.on_drained(); }});
    for (const std::string& url : member_.options().listen_devices) {
        auto made = transports_.listen(url, [weak = weak_from_this()](std::unique_ptr<link> fresh) {
            if (auto self = weak.lock(); self && !self->is_stopped_)
                self->on_link(std::move(fresh));
        });
        if (!made) return fail(made.error().code, "--listen-devices: " + made.error().detail);
        totals_.listening.push_back((*made)->url());
        listeners_.push_back(std::move(*made));
    }
    return {};
}

void device_door::stop() {
    is_stopped_ = true;
    timer_.reset();
    listeners_.clear();
    by_token_hash_.clear();
    links_.close_all();
    for (const auto& [id, one] : std::exchange(guests_, {})) {
        channels_.remove_link(id);
        attachments_.remove_device(id);
    }
    count([](device_totals& all) { all.linked = all.waiting = 0; });
}

device_totals device_door::totals() const {
    std::lock_guard hold(totals_mutex_);
    return totals_;
}

void device_door::report(severity level, std::string what, const std::string& where,
                         const std::string& text) {
    member_.with_core(
        [&](core& c) { c.basics.step.report_rate_limited(level, std::move(what), where, text); });
}

// ---- links

void device_door::on_link(std::unique_ptr<link> fresh) {
    std::string url = fresh->peer();
    session_id id = links_.add(std::move(fresh));
    guests_[id] = {std::move(url), member_.now()};
    links_.start(id);
    tick_soon();
}

void device_door::close(session_id id, const error& why, bool tells) {
    links_.close(id,
                 tells ? std::optional(notice_message{why.code, why.detail, true}) : std::nullopt);
    forget(id, why);
}

void device_door::forget(session_id id, const error& why) {
    auto gone = guests_.extract(id);
    if (gone.empty() || gone.mapped().device == nullptr) return;
    known_device& device = *gone.mapped().device;
    by_token_hash_.erase(gone.mapped().token_hash);
    follow_recovery(device);
    device.link.reset();
    device.heard = gone.mapped().heard;
    count([&](device_totals& all) {
        if (--all.linked == 0) all.nearly_full.clear();
        all.waiting -= gone.mapped().told_waits.empty() ? 0 : 1;
    });
    member_.environment().events.on(
        {severity::info, "device.unlinked",
         device.account->name + " (" + device.url + "): " + why.detail});
    channels_.remove_link(id);
    attachments_.remove_device(id);
    if (!device.account->held_up.empty())
        shut_out_device(areas_, device.account->name, std::exchange(device.account->held_up, {}));
}

// ---- what a device says

void device_door::on_received(const received& got) {
    auto found = guests_.find(got.session);
    if (found == guests_.end()) return;
    known_device* device = found->second.device;
    std::string url = found->second.url;
    if (device != nullptr) found->second.heard = member_.now();
    found->second.sends_since = std::holds_alternative<heartbeat_message>(got.what)
                                    ? instant::never()
                                    : std::min(found->second.sends_since, found->second.heard);
    auto allowed = let_in_from_device(got.what, gate_place::door);
    result<void> done = allowed ? result<void>() : fail(allowed.error());
    if (device != nullptr && !device->account->frames.take(1, limits::device_frames_per_s,
                                                           frames_saved_ms, member_.now()))
        done = fail(errc::over_limit, "it sends more than " +
                                          std::to_string(limits::device_frames_per_s) +
                                          " frames a second");
    if (done && device == nullptr &&
        !(*allowed && std::holds_alternative<hello_message>(**allowed)))
        done = fail(errc::bad_message, "a message before Hello");
    if (done && *allowed) done = deliver(got.session, **allowed);
    if (is_stopped_) return;
    if (device == nullptr) {
        if (done) return;
        count([](device_totals& all) { ++all.refused; });
        report(severity::warning, "device.refused", url, done.error().detail);
        return close(got.session, done.error(), true);
    }
    if (!done) device->account->offence = done.error();
    if (guests_.contains(got.session)) watch(got.session, member_.now(), false);
}

result<void> device_door::deliver(session_id id, const message& what) {
    if (const auto* hello = std::get_if<hello_message>(&what)) return let_in(id, *hello);
    if (const auto* beat = std::get_if<heartbeat_message>(&what)) {
        guest& one = guests_.at(id);
        if (one.probed && std::cmp_greater_equal(beat->pong, one.probed->ns)) one.owes_pong = false;
        if (beat->ping != 0) send_heartbeat(id, beat->ping);
    }
    const auto* carried = std::get_if<area_message>(&what);
    if (carried == nullptr) return {};
    auto frame = decode_area_frame(carried->content.view);
    if (!frame) return fail(frame.error());
    if (const auto* offer = std::get_if<area_offer>(&*frame)) // each area in it counts as a frame
        (void)guests_.at(id).device->account->frames.take(
            offer->areas.size(), limits::device_frames_per_s, frames_saved_ms, member_.now());
    if (const auto* part = std::get_if<part_frame>(&*frame)) {
        attachments_.on_frame_of_device(id, *part);
        return {};
    }
    return channels_.take(id, std::move(*frame), member_.now());
}

// The texts go to somebody who may be a stranger, so they name nothing of the cluster.
result<device_settings> device_door::find_settings(std::string_view name,
                                                   const std::string& token_hash) const {
    name.remove_prefix(device_name_prefix.size());
    std::uint64_t wall_ms = member_.wall_ms();
    return member_.with_core([&](core& c) -> result<device_settings> {
        if (c.data.initial_sync.awaits() || c.links.membership.knows_removal())
            return fail(
                errc::not_here_yet,
                "this member does not have the state of its cluster, and serves no device now");
        if (is_revoked_device(c.state(), token_hash))
            return fail(notice_of(device_refusal::revoked,
                                  ". Its data stays; it needs a new invitation to link again"));
        auto found = find_device(c.state(), name, token_hash);
        if (!found) {
            return fail(notice_of(device_refusal::unknown,
                                  ": it was made at another cluster or after the backup that this "
                                  "one was restored from, or this member has not heard of it yet"));
        }
        if (pauses_devices(c)) {
            return fail(notice_of(
                device_refusal::paused,
                ", and serves no device until an operator has run 'weft devices resume'"));
        }
        const device_settings& settings = found->settings;
        std::string set = "'weft device set " + word_for_shell(found->name);
        if (settings.until_ms != 0 && wall_ms >= settings.until_ms)
            return fail(notice_of(device_refusal::expired,
                                  ". At a member, " + set + " --for TIME' extends it"));
        if (!settings.shut_out.empty())
            return fail(notice_of(device_refusal::shut_out, ": " + settings.shut_out +
                                                                ". At a member, " + set +
                                                                " --allow' lets it in again"));
        return settings;
    });
}

result<void> device_door::let_in(session_id id, const hello_message& hello) {
    if (guests_.at(id).device != nullptr) return fail(errc::bad_message, "a second Hello");
    if (hello.protocol_min > protocol_version || hello.protocol_max < protocol_version)
        return fail(errc::incompatible,
                    "the releases of the device and the member have no protocol in common");
    if (hello.token.empty() || !is_device_name(hello.name))
        return fail(errc::unauthenticated,
                    "this listener is for devices, which need an invitation");
    std::string token_hash = sha256_hex(hello.token);
    auto settings = find_settings(hello.name, token_hash);
    if (!settings) return fail(settings.error());
    const auto level = level_of_peer(hello);
    if (!level) return fail(level.error());
    instant now = member_.now();
    known_device& device = known_[hello.name];
    if (!device.account)
        device.account =
            std::make_shared<device_account>(device_account{hello.name, *settings, commons_});
    if (now < device.refused_until || !device.account->may_ask(now))
        return fail(
            errc::over_limit,
            "this device has asked for too much, or sent what it may not; it is served again soon");
    if (device.link) {
        const guest& older = guests_.at(*device.link);
        const bool lives = now.ms_since(older.heard) < limits::silence_ms_max;
        if (older.nonce == hello.process_nonce && older.dialed != hello.url &&
            answers(*device.link, now))
            return fail(errc::invalid_argument,
                        "the device is linked with this member at another address already");
        const bool is_other = older.nonce != hello.process_nonce;
        // A quiet link outlives a restart of its device unnoticed. But a process that has ended does not
        // return.
        if (is_other &&
            ((lives && !older.is_metered) || device.replaced_nonce == hello.process_nonce)) {
            report(severity::warning, "device.twice", hello.name,
                   "a second process shows its token, and replaces the link of the first. Unless "
                   "the device was "
                   "restarted, its invitation was copied: give each device its own");
        }
        if (is_other) device.replaced_nonce = older.nonce;
        close(*device.link,
              is_other ? notice_of(device_refusal::twice,
                                   ", and has taken the link. The two take turns, with growing "
                                   "pauses. Stop one of them once 'weft pending' there shows "
                                   "nothing, and give it an invitation of its own")
                       : error{errc::closed, "replaced by a newer link"},
              is_other);
    }
    if (device.account->settings.quota.bytes_per_s != settings->quota.bytes_per_s)
        device.account->written = {}; // its debt was at the old rate
    if (std::exchange(device.account->settings, *settings) != *settings)
        device.account->waits.clear();
    device.account->offence.reset();
    guest& one = guests_.at(id);
    device.link = id;
    device.url = one.url;
    one.device = &device;
    by_token_hash_[token_hash] = id;
    one.token_hash = std::move(token_hash);
    one.dialed = hello.url;
    one.nonce = hello.process_nonce;
    one.heard = now;
    count([](device_totals& all) { ++all.linked; });
    bool has_new_level = false;
    member_.with_core([&](core& c) {
        rules_.hear(c, hello, one.token_hash);
        has_new_level = c.common->old_readers.hear_device(one.token_hash, *level);
    });
    look_at_member();
    channels_.add_link(id, one.url, device.account, has_new_level && *level >= format_level);
    member_.environment().events.on(
        {severity::info, "device.linked", hello.name + " (" + one.url + ")"});
    greet(id, hello);
    attachments_.add_device(id, device.account, [this, id] { return links_.line(id); });
    if (has_new_level) member_.happened(woken{});
    return {};
}

// Whether that link may be alive. A quiet one gets a ping, so that a later call knows more.
bool device_door::answers(session_id id, instant now) {
    guest& one = guests_.at(id);
    const std::int64_t silent_ms = now.ms_since(one.heard);
    if (silent_ms >= one.keep_alive_ms + limits::silence_ms_max) return false;
    if (one.is_metered || silent_ms < limits::silence_ms_max) return true;
    if (one.pinged > one.heard) return now.ms_since(one.pinged) < recently_heard_ms;
    one.pinged = now;
    send_heartbeat(id, 0);
    return true;
}

// ---- what the door says

void device_door::greet(session_id id, const hello_message& hello) {
    guests_.at(id).is_metered = (hello.features & feature_metered) != 0;
    if ((hello.features & (feature_metered | feature_rare_pings)) != 0) {
        guests_.at(id).keep_alive_ms = std::clamp<std::int64_t>(
            hello.keep_alive_ms, limits::heartbeat_ms, device_keep_alive_ms_max);
    }
    if (guests_.at(id).is_metered) links_.packer(id)->begin_packing(0);
    hello_message ours;
    ours.protocol_min = ours.protocol_max = protocol_version;
    ours.cluster = member_.options().cluster;
    ours.name = member_.options().name;
    ours.id = replica_id{static_cast<std::uint64_t>(hash_of(as_bytes(ours.name))) | 1U};
    ours.process_nonce = nonce_;
    ours.features = feature_areas | feature_forks | feature_pieces | feature_quiet |
                    feature_attachments | feature_many_parts | feature_rare_pings |
                    feature_comparisons | feature_stored_rules;
    ours.formats = {{ours.name, format_level, 1}};
    ours.rules_version = rules_.own_version();
    ours.rules_revision = rules_.own_revision();
    guests_.at(id).told_rules = {ours.rules_revision, ours.rules_version};
    links_.send(id, *shown_to_device(std::move(ours)));
    links_.send(id, interest_message{});
    heartbeat_message time; // the device needs it before any area
    time.clocks.wall_ms = agreed_ms_of(member_);
    links_.send(id, time);
    send_terms(id, rules_.lacked_by(hello));
}

void device_door::send_terms(session_id id, std::optional<stored_rules> lacked) {
    auto found = guests_.find(id);
    if (found == guests_.end()) return;
    const device_account& account = *found->second.device->account;
    count([&](device_totals& all) {
        all.waiting -= found->second.told_waits.empty() ? 0 : 1;
        all.waiting += account.waits.empty() ? 0 : 1;
    });
    guest& one = found->second;
    one.told_waits = waits_of(account, false);
    one.told_loss_ms = accepted_loss_ms_of(account);
    one.told_of_notes = blockers_->members.empty();
    std::string settings = text_of_settings(account.settings);
    if (one.told_of_notes) settings += copy_notes_line;
    channels_.send(id, device_terms{std::move(settings), one.told_waits, restored_ms_,
                                    one.told_loss_ms, std::move(lacked)});
}

void device_door::send_heartbeat(session_id id, std::uint64_t pong) {
    heartbeat_message beat;
    beat.ping = pong == 0 ? static_cast<std::uint64_t>(member_.now().ns) : 0;
    beat.pong = pong;
    beat.clocks.wall_ms = agreed_ms_of(member_);
    links_.send(id, beat);
}

// ---- turns

void device_door::on_member_changed() {
    is_list_stale_ = true;
    if (!known_.empty()) tick_soon();
}

// Closes the link if it has to end, and else says what is due. `rereads`: the device's entry is read again.
void device_door::watch(session_id id, instant now, bool rereads) {
    guest& one = guests_.at(id);
    std::int64_t silent_ms = now.ms_since(one.heard);
    if (one.device == nullptr) {
        if (silent_ms >= limits::handshake_ms_max) close(id, {errc::link_lost, "no Hello"}, false);
        return;
    }
    device_account& account = *one.device->account;
    if (!account.held_up.empty()) {
        one.device->refused_until = now.after_ms(offence_pause_ms);
        return close(id, notice_of(device_refusal::shut_out, ": " + account.held_up), true);
    }
    if (auto offence = std::exchange(account.offence, std::nullopt)) {
        one.device->refused_until = now.after_ms(offence_pause_ms);
        count([](device_totals& all) { ++all.offences; });
        report(severity::warning, "device.misbehaved", account.name,
               one_line(offence->detail) +
                   ". Its link is closed. If that repeats, revoke the device");
        return close(
            id, {offence->code, "the device sent what a member does not take from devices"}, true);
    }
    if (silent_ms >= one.keep_alive_ms + device_silence_ms)
        return close(
            id, {errc::link_lost, "it was silent for " + std::to_string(silent_ms) + " ms"}, false);
    if (one.told_rules != std::pair(rules_.own_revision(), rules_.own_version()))
        return close(id, {errc::closed, "the conflict rules have changed"}, false);
    if (rereads ||
        (account.settings.until_ms != 0 && member_.wall_ms() >= account.settings.until_ms)) {
        auto settings = find_settings(account.name, one.token_hash);
        if (!settings) return close(id, settings.error(), true);
        if (*settings != account.settings)
            return close(id, {errc::closed, "its settings have changed"}, false);
    }
    // On a slow line, the device's own ping waits behind its data.
    const bool is_active =
        one.sends_since <= now.after_ms(-door_watch_ms) || now < one.device->watched_until;
    bool pings = (one.keep_alive_ms == 0 || (is_active && !one.is_metered)) &&
                 now.ms_since(one.pinged) >= door_ping_ms;
    if (pings) one.pinged = now;
    if (one.told_waits != waits_of(account, false) ||
        one.told_of_notes != blockers_->members.empty() ||
        (rereads && one.told_loss_ms != accepted_loss_ms_of(account)))
        send_terms(id);
    if (pings) send_heartbeat(id, 0);
}

// The texts go to devices, so they name no member.
void device_door::look_at_member() {
    disk_space disk = member_.files().space();
    commons_->why_all_wait.reset();
    commons_->takes_removals = false;
    const auto earlier = blockers_;
    member_.with_core([this](core& c) {
        restored_ms_ = last_restore_ms(c.state());
        rules_.follow(c, is_list_stale_);
        blockers_ = c.common->old_readers.current();
    });
    // An area with a text rises while a device has a channel to it.
    if (earlier && blockers_->members.empty() &&
        (!earlier->members.empty() || (!earlier->devices.empty() && blockers_->devices.empty())))
        channels_.want_all();
    if (is_list_stale_ || commons_->known_members.empty())
        member_.with_core([this](core& c) { read_decisions(c); });
    commons_->unoffered = restored_ms_ > 0 ? areas_.view().unoffered() : std::set<std::string>();
    if (disk.free < reserve_against_devices(disk)) {
        // Removals take log, too, and a device must not fill the disk with them.
        commons_->takes_removals = disk.free >= reserve_against_devices(disk) / 16;
        commons_->why_all_wait = {errc::disk_full,
                                  "the member's disk has too little space for changes of devices"};
    }
    count([this](device_totals& all) {
        all.why_all_wait = commons_->why_all_wait.value_or(error{}).detail;
        all.other_rules = rules_.totals();
    });
    commons_->has_room_for_areas = areas_.held().size() < limits::areas_max / 4 * 3;
}

void device_door::read_decisions(core& common) {
    accepted_losses_ = accepted_losses_in(common.state(), ids_of_directory(common));
    // A member that has joined and gone since a decision is a later disaster.
    std::erase_if(accepted_losses_, [&](const accepted_loss& one) {
        std::set<std::string> known;
        for (replica_id id : one.ids) known.insert(common.data.history.member_of(id));
        return std::ranges::any_of(common.applied().entries(), [&](const auto& e) {
            const std::string name = common.data.history.member_of(e.replica);
            return !known.contains(name) && common.links.membership.listed().is_gone(name);
        });
    });
    commons_->known_members = known_members_of(common);
    for (const accepted_loss& one : accepted_losses_)
        commons_->known_members.insert(one.scope.gone.begin(), one.scope.gone.end());
}

std::uint64_t device_door::accepted_loss_ms_of(const device_account& account) const {
    return accepted_loss_ms(accepted_losses_,
                            std::string_view(account.name).substr(device_name_prefix.size()));
}

// New work on its way does not undo `healed`.
void device_door::follow_recovery(known_device& device) {
    using enum device_recovery;
    if (std::exchange(device.restored_ms, restored_ms_) != restored_ms_) device.recovery = unheard;
    if (!device.link || restored_ms_ == 0) return;
    const device_account& account = *device.account;
    if (!account.waits.empty()) {
        device.recovery = waits;
    } else if (device.recovery != healed) {
        const bool is_level = account.has_offered && account.ahead_in.empty() &&
                              !attachments_.fetches_from_device(*device.link);
        device.recovery = is_level ? healed : catching_up;
    }
}

// The more areas the devices hold, the rarer the look.
void device_door::look_at_quotas(instant now) {
    std::string warning;
    next_quota_look_ = now;
    for (const auto& [id, one] : guests_) {
        if (one.device == nullptr) continue;
        const device_account& account = *one.device->account;
        for (const std::string& area : channels_.held_on(id)) {
            next_quota_look_ = next_quota_look_.after_ms(1);
            if (warning.empty() && account.settings.grants.may_write(area))
                warning = why_nearly_full({account.name, account.settings.quota}, area,
                                          usage_of(areas_, area));
        }
    }
    count([&](device_totals& all) { all.nearly_full = warning; });
}

void device_door::tick_soon() {
    if (is_stopped_ || std::exchange(is_posted_, true)) return;
    member_.run().post([weak = weak_from_this()] {
        auto self = weak.lock();
        if (!self) return;
        self->is_posted_ = false;
        self->tick();
    });
}

// Reads the entries of devices that have changed. False if all have to be read.
bool device_door::reread_changed(instant now) {
    const auto changed = member_.with_core([](core& c) {
        auto hashes = c.data.history.take_changed_devices();
        const bool serves = !c.data.initial_sync.awaits() && !c.links.membership.knows_removal() &&
                            !pauses_devices(c);
        return serves ? hashes : std::nullopt;
    });
    if (!changed) return false;
    look_at_member();
    is_list_stale_ = false;
    for (const std::string& hash : *changed) {
        if (auto found = by_token_hash_.find(hash); found != by_token_hash_.end())
            watch(found->second, now, true);
    }
    return true;
}

// Whatever is called here may close links, or the member.
void device_door::tick() {
    auto keep = shared_from_this();
    if (is_stopped_) return;
    instant now = member_.now();
    const bool rereads = is_list_stale_ && !reread_changed(now);
    if (is_stopped_) return;
    if (now >= next_watch_ || rereads) {
        next_watch_ = now.after_ms(door_watch_ms);
        for (session_id id : links_.take_heard(now)) {
            auto found = guests_.find(id);
            if (found == guests_.end() || found->second.device == nullptr) continue;
            found->second.heard = now;
            found->second.sends_since = now.after_ms(-door_watch_ms);
        }
        look_at_member();
        if (now >= next_quota_look_) look_at_quotas(now);
        if (rereads) is_list_stale_ = false;
        std::vector<session_id> all;
        for (const auto& [id, one] : guests_) {
            all.push_back(id);
            if (one.device != nullptr) follow_recovery(*one.device);
        }
        for (session_id id : all) {
            if (guests_.contains(id)) watch(id, now, rereads);
        }
    }
    channels_.tick(now);
    if (is_stopped_) return;
    if (member_.options().checks_steps) {
        links_.check_invariants();
        channels_.check_invariants();
        rules_.check_invariants();
        WEFT_CHECK(by_token_hash_.size() == totals_.linked);
    }
    if (!guests_.empty()) timer_->set(std::min(next_watch_, channels_.due()));
}

bool device_door::has_all_of(const std::string& device, const std::string& area) {
    auto found = known_.find(std::string(device_name_prefix) + device);
    if (found == known_.end()) return false;
    found->second.watched_until = member_.now().after_ms(watched_ms);
    if (!found->second.link) return false;
    const device_account& account = *found->second.account;
    guest& one = guests_.at(*found->second.link);
    const instant now = member_.now();
    if (now.ms_since(one.heard) <= recently_heard_ms)
        return !one.owes_pong && account.has_offered && !account.ahead_in.contains(area);
    if (one.pinged <= one.heard) {
        one.pinged = now;
        send_heartbeat(*found->second.link, 0);
    }
    return false;
}

void device_door::probe(const std::string& device) {
    constexpr std::int64_t apart_ms = 10; // the answers count towards limits::device_frames_per_s
    const auto found = known_.find(std::string(device_name_prefix) + device);
    const std::optional<session_id> link =
        found == known_.end() ? std::nullopt : found->second.link;
    if (!link) return;
    guest& one = guests_.at(*link);
    if (one.probed && member_.now().ms_since(*one.probed) < apart_ms) return;
    one.probed = member_.now();
    one.owes_pong = true;
    send_heartbeat(*link, 0);
}

bool device_door::awaits_answers() const {
    return std::ranges::any_of(guests_, [now = member_.now()](const auto& e) {
        const guest& one = e.second;
        if (one.owes_pong && one.probed && now.ms_since(*one.probed) < recently_heard_ms)
            return true;
        return one.keep_alive_ms > 0 && one.pinged > one.heard &&
               now.ms_since(one.heard) > recently_heard_ms &&
               now.ms_since(one.pinged) < recently_heard_ms / 2;
    });
}

void device_door::describe(std::vector<device_status>& all) {
    std::map<std::string, std::uint64_t> lacked;
    for (const auto& engine : open_engines(areas_)) {
        engine->with_core([&](core& c) {
            if (!c.links.devices) return;
            for (const auto& [id, s] : c.links.devices->table())
                lacked[s.name] += s.open ? c.applied().operations_beyond(s.their_applied) : 0;
        });
    }
    constexpr std::uint64_t recovery_shown_ms = 30 * std::uint64_t{86'400'000};
    look_at_member();
    const bool recovers = restored_ms_ > 0 && member_.wall_ms() < restored_ms_ + recovery_shown_ms;
    for (device_status& one : all) {
        one.accepts_loss = accepted_loss_ms(accepted_losses_, one.name) > 0;
        if (recovers) one.recovery = device_recovery::unheard;
        auto found = known_.find(std::string(device_name_prefix) + one.name);
        if (found == known_.end() || found->second.url.empty()) continue;
        known_device& device = found->second;
        follow_recovery(device);
        if (recovers) one.recovery = device.recovery;
        one.linked = device.link.has_value();
        one.url = device.url;
        one.other_rules = rules_.differs(found->first);
        one.heard_ms =
            member_.now().ms_since(device.link ? guests_.at(*device.link).heard : device.heard);
        one.areas = device.link ? channels_.held_on(*device.link).size() : 0;
        one.lacked_operations = lacked[found->first];
        one.waits = waits_of(*device.account, true);
    }
}

} // namespace weft
