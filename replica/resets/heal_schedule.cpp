#include "replica/resets/heal_schedule.hpp"

#include "base/check.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/storage/small_file.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t heal_delay_ms = 10'000; // what is only on its way has come by then
constexpr std::string_view decision_file = "decision.weft";
constexpr std::int64_t heal_pause_ms = 2'000;

// Whether that member has all that is here, but for own changes that are newer than the link.
bool is_level_with(const core& c, const session& s) {
    return s.open && !s.stands_still() && s.their_applied.covers(s.greeting.our_start) &&
           std::ranges::all_of(c.applied().above(s.their_applied), [&](const auto& e) {
               return c.data.history.member_of(e.replica) == c.name();
           });
}

// Nothing tells the device when these end.
bool ends_unseen(heal_obstacle why) {
    return why == heal_obstacle::may_be_elsewhere || why == heal_obstacle::failed;
}

std::int64_t heal_pause_ms_max(core& c, heal_obstacle why) {
    using enum heal_obstacle;
    constexpr std::int64_t short_ms = 30'000;
    constexpr std::int64_t long_ms = 3'600'000;
    const std::int64_t least_ms =
        c.basics.options.line == line_kind::metered ? 10 * short_ms : short_ms;
    if (why == may_be_elsewhere) return least_ms;
    if (why != has_work_of_devices && why != follows_other_device && why != failed) return long_ms;
    return std::clamp(static_cast<std::int64_t>(c.data.history.state_bytes() / 10), least_ms,
                      long_ms); // 10 kB a second
}

} // namespace

void heal_schedule::use_up_decision() {
    const std::uint64_t decided_ms =
        !device_ || engine_.is_common() ? 0 : device_->own().accepted_loss_ms();
    if (decided_ms > 0 && !used_up_ms_) {
        const bytes stored = read_file(engine_.files(), decision_file).value_or(bytes());
        used_up_ms_ = byte_reader(stored).varint();
    }
    has_open_decision_ = decided_ms > 0 && decided_ms != used_up_ms_;
    auto is_level = [](core& c) {
        return std::ranges::any_of(c.links.sessions, [&](const auto& e) {
            return is_level_with(c, e.second) && !e.second.state.below_floor;
        });
    };
    if (!has_open_decision_ || !engine_.with_core(is_level)) return;
    byte_writer out;
    out.varint(decided_ms);
    if (write_whole(engine_.files(), decision_file, out.view())) used_up_ms_ = decided_ms;
    has_open_decision_ = false;
}

std::optional<fresh_start::order> heal_schedule::find_work(core& c, bool has_set_aside) {
    auto offer = !device_ ? std::nullopt : device_->own().offer_to_heal(engine_.area());
    if (offer && !has_open_decision_) offer->accepted_loss_ms = 0;
    const instant now = engine_.now();
    const instant since = waits_since_.value_or(now);
    waits_since_.reset();
    if (!offer) return std::nullopt;
    waits_since_ = since;
    const session* giver = nullptr;
    bool is_elsewhere = false;
    for (const auto& [id, s] : c.links.sessions) {
        if (s.open && s.name == offer->member) giver = &s;
        is_elsewhere = is_elsewhere || is_level_with(c, s);
    }
    if (is_elsewhere) {
        waits_since_ = now;
        tried_ = {};
    }
    if (giver == nullptr || is_elsewhere || engine_.host().releasing ||
        (!offer->has_waited && now.ms_since(since) < heal_delay_ms))
        return std::nullopt;
    if (c.basics.options.manual_reset || c.links.forks.void_changes() > 0) {
        tell(c, {c.basics.options.manual_reset ? heal_obstacle::turned_off
                                               : heal_obstacle::has_listed});
        return std::nullopt;
    }
    if (tried_.accepted_loss_ms != offer->accepted_loss_ms) tried_ = {};
    if (tried_.obstacle) {
        tell(c, {*tried_.obstacle});
        if (!ends_unseen(*tried_.obstacle) && tried_.member_had == giver->their_applied)
            return std::nullopt;
    }
    if (has_set_aside || now < tried_.not_before) return std::nullopt;
    tried_ = {tried_.count + 1, {}, offer->accepted_loss_ms, giver->their_applied};
    return fresh_start::order{.link = giver->id,
                              .asked = {.from = giver->name, .write_again = true},
                              .kind = reset_kind::healing,
                              .accepted_loss_ms = offer->accepted_loss_ms};
}

void heal_schedule::on_healed(core& c, const reset_summary& done) {
    WEFT_CHECK(tried_.count > 0 && done.lost_own_operations == 0);
    waits_since_.reset();
    tried_ = {};
    told_.reset();
    c.basics.step.report(severity::warning, "device.healed",
                         "the cluster had lost changes, so this device took the state of '" +
                             done.from + "' and wrote " + std::to_string(done.written_again) +
                             " of its own changes again. It dropped " +
                             std::to_string(done.lost_operations) +
                             " operations of others, of which devices write their own again");
}

void heal_schedule::on_refused(core& c, const heal_refusal& why) {
    WEFT_CHECK(tried_.count > 0);
    constexpr unsigned doublings_max = 11;
    tried_.obstacle = why.why;
    tried_.not_before = engine_.now().after_ms(std::min(
        heal_pause_ms << std::min(tried_.count - 1, doublings_max), heal_pause_ms_max(c, why.why)));
    told_on_.clear(); // a member forgets the reason when a wait ends
    tell(c, why);
}

void heal_schedule::tell(core& c, const heal_refusal& why) {
    if (std::exchange(told_, why.why) != why.why) {
        told_on_.clear();
        c.basics.step.report(severity::warning, "device.cannot_heal",
                             std::string(reason_of(why.why)) +
                                 (why.detail.empty() ? "" : " (" + why.detail + ")"));
    }
    std::erase_if(told_on_, [&](session_id id) { return c.links.sessions.find(id) == nullptr; });
    for (auto& [id, s] : c.links.sessions) {
        if (s.open && device_ && device_->own().lets_heal(s.name) && told_on_.insert(id).second)
            c.links.sessions.send(s, fork_message{.what = fork_message::step::cannot_heal,
                                                  .number = static_cast<std::uint32_t>(why.why)});
    }
}

} // namespace weft
