#include "replica/devices/device_channels.hpp"

#include "base/limits.hpp"
#include "replica/areas/area_report.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/devices/device_serving.hpp"
#include "replica/runtime/connections.hpp"

namespace weft {
namespace {

constexpr std::size_t device_channels_at_once = 16; // that one task of the loop opens

} // namespace

device_channels::device_channels(area_set& areas, connections& links, loop& run,
                                 std::function<void()> has_work)
    : areas_(areas), has_work_(std::move(has_work)) {
    channels_ = std::make_shared<area_channels>(
        run, area_channels::listener{
                 .send =
                     [&links](session_id to, bytes content) {
                         links.send(to, area_message{shared_bytes(std::move(content))});
                     },
                 .queued_bytes = [&links](session_id to) { return links.queued_bytes(to); },
                 .asked =
                     [this](session_id from, const area_standing& theirs) {
                         const bool holds = hold(from, theirs.area);
                         if (holds) accounts_.at(from)->ahead_in.insert(theirs.area);
                         is_refusing_ = !holds || !open(from, theirs.area);
                     },
                 .closing =
                     [this](const std::string& area) {
                         return is_refusing_ ? channel_close{{area, unknown_area_hash}}
                                             : areas_.links().closing_of(area);
                     },
                 .ended = [this](session_id over, const channel_close& ours,
                                 const channel_close& theirs) { on_ended(over, ours, theirs); },
                 .line = [&links](session_id of) { return links.line(of); }});
}

void device_channels::add_link(session_id id, std::string url,
                               std::shared_ptr<device_account> account, bool is_upgraded) {
    if (is_upgraded) upgraded_.insert(id);
    channels_->add_link(id, std::move(url));
    offers_.add_link(id, account->name, false);
    account->has_offered = false;
    account->ahead_in.clear();
    std::erase_if(account->healing,
                  [&](const auto& e) { return !account->waits.contains(e.first); });
    std::erase_if(account->waits, [](const auto& e) { return e.second.code == errc::not_held; });
    accounts_[id] = std::move(account);
}

void device_channels::remove_link(session_id id) {
    upgraded_.erase(id);
    if (accounts_.erase(id) == 0) return;
    for (const std::string& area : std::set(held_on(id))) withdraw(id, area);
    offers_.remove_link(id);
    std::shared_ptr(channels_)->remove_link(id);
}

// ---- what a device says

result<void> device_channels::take(session_id from, area_frame frame, instant now) {
    now_ = now;
    auto channels = channels_;
    std::uint64_t areas_max = accounts_.at(from)->settings.quota.areas;
    if (auto* data = std::get_if<channel_data>(&frame)) {
        channels->take(from, std::move(*data));
    } else if (const auto* opens = std::get_if<channel_open>(&frame)) {
        // A channel that was refused counts until the device has closed it, too.
        if (channels->count(from) >= 2 * areas_max + limits::areas_catching_up_max)
            return fail(errc::over_limit, "it opens more channels than it may hold areas");
        channels->take(from, *opens);
        is_refusing_ = false;
    } else if (const auto* closes = std::get_if<channel_close>(&frame)) {
        channels->take(from, *closes);
    } else if (const auto* offered = std::get_if<area_offer>(&frame)) {
        for (const auto& [area, hash] : offered->areas) {
            if (!hold(from, area)) continue;
            if (upgraded_.contains(from)) want(from, area);
            if (state_hash_of(areas_, area) == hash && !doubts_summaries_) continue;
            if (!channels->has(from, area)) accounts_.at(from)->ahead_in.insert(area);
            want(from, area);
        }
        if (offered->ends != offers_end::more) accounts_.at(from)->has_offered = true;
    } else if (const auto* gone = std::get_if<area_withdrawal>(&frame)) {
        accounts_.at(from)->ahead_in.erase(gone->area);
        accounts_.at(from)->waits.erase(gone->area);
        accounts_.at(from)->healing.erase(gone->area);
        withdraw(from, gone->area);
    } else if (const auto* asked = std::get_if<area_comparison>(&frame);
               asked != nullptr && !asked->is_answer) {
        offers_.on_question(from, asked->number);
        has_work_();
    } else {
        return fail(errc::forbidden, "it sent a frame about areas that a device may not send");
    }
    return {};
}

bool device_channels::hold(session_id id, const std::string& area) {
    device_account& account = *accounts_.at(id);
    if (!account.settings.grants.may_read(area)) return false;
    std::set<std::string>& held = offers_.find(id)->holds;
    if (!held.contains(area) && held.size() >= account.settings.quota.areas) return false;
    held.insert(area);
    holders& all = by_area_[area];
    all.links.insert(id);
    all.are_linked = false;
    return true;
}

void device_channels::withdraw(session_id id, const std::string& area) {
    offers_.find(id)->holds.erase(area);
    auto found = by_area_.find(area);
    if (found == by_area_.end()) return;
    found->second.links.erase(id);
    if (found->second.links.empty()) by_area_.erase(found);
}

// ---- channels

void device_channels::want(session_id id, const std::string& area) {
    if (!channels_->has(id, area) && offers_.want(id, area)) has_work_();
}

void device_channels::want_all() {
    for (const auto& [area, all] : by_area_) {
        for (session_id id : all.links) want(id, area);
    }
}

void device_channels::on_changed(const std::string& area) {
    auto found = by_area_.find(area);
    if (found == by_area_.end() || std::exchange(found->second.are_linked, true)) return;
    for (session_id id : found->second.links) want(id, area);
}

bool device_channels::open(session_id id, const std::string& area) {
    std::shared_ptr<device_account> account = accounts_.at(id);
    if (!account->may_ask(now_)) return false;
    auto opened = open_for_devices(areas_, area);
    if (!opened && opened.error().code == errc::not_held) account->waits[area] = opened.error();
    if (!opened || !accounts_.contains(id)) return false;
    // The new session finds at once what still holds, but for changes that the member lacks.
    std::erase_if(account->waits, [&](const auto& e) {
        return e.first == area && e.second.code != errc::outdated;
    });
    areas_.links().adopt_channel(area, channels_->open(id, {area, state_hash_of(areas_, area)}),
                                 std::move(account));
    return true;
}

void device_channels::tick(instant now) {
    now_ = now;
    if (!doubts_summaries_ && areas_.store().found_damage()) {
        doubts_summaries_ = true;
        // An area that does not open gives its devices a wait, which takes their confirmations back.
        want_all();
    }
    for (std::size_t opened = 0; opened < device_channels_at_once; ++opened) {
        auto chosen = offers_.next(now);
        if (!chosen) return answer_questions();
        offers_.caught_up(chosen->over, chosen->area); // the device's allowance sets the pace
        if (!channels_->has(chosen->over, chosen->area) && !open(chosen->over, chosen->area))
            offers_.want_again(chosen->over, chosen->area, now);
    }
    has_work_();
}

// The device is told why an area waits. Other channels open once its allowance permits.
void device_channels::answer_questions() {
    auto may_open = [this](session_id id, const std::string& area, unsigned /*failures*/) {
        return !accounts_.at(id)->waits.contains(area);
    };
    for (const auto& [id, given] : offers_.take_answers(may_open)) send(id, given);
}

// As between members: the side that has more opens a channel after an idle one has ended.
void device_channels::on_ended(session_id over, const channel_close& ours,
                               const channel_close& theirs) {
    const std::string& area = theirs.of.area;
    if (!accounts_.contains(over) || !held_on(over).contains(area)) return;
    by_area_.at(area).are_linked = false;
    if (!ours.idle && !theirs.idle) {
        offers_.want_again(over, area, now_);
        has_work_();
    } else if (state_hash_of(areas_, area) != (theirs.idle ? theirs.of.hash : ours.of.hash)) {
        want(over, area);
    }
}

} // namespace weft
