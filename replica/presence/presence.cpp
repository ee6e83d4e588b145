#include "replica/presence/presence.hpp"

#include "base/limits.hpp"

#include <algorithm>
#include <utility>

namespace weft {

// ---- for callers

result<void> presence::set(presence_entries all, std::vector<earlier_write> after) {
    if (auto good = check_entries(all); !good) return good;
    if (all == own_.entries) return {};
    own_.entries = std::move(all);
    own_.after = std::move(after);
    own_.changed = true;
    step_.again();
    return {};
}

// This member's entries are read as they are now, also before they have become a step.
std::vector<member_presence> presence::everybody(instant now) const {
    std::vector<member_presence> out;
    for (const auto& [member, reported] : shown_) {
        if (member == options_.name) continue;
        member_presence one = shown_as(*newest_life(member), now);
        if (one.age_ms < limits::presence_ms) out.push_back(std::move(one));
    }
    if (own_.entries.empty()) return out;
    auto behind = std::find_if(out.begin(), out.end(), [this](const member_presence& one) {
        return one.member > options_.name;
    });
    out.insert(behind, {options_.name, own_.entries, true});
    return out;
}

result<subscription_id> presence::subscribe(presence_callback callback, instant now) {
    if (subscribers_.size() >= limits::subscriptions_max) {
        return fail(errc::over_limit, "presence has " + std::to_string(subscribers_.size()) +
                                          " subscriptions already: end one first");
    }
    subscription_id id{next_subscriber_++};
    subscribers_[id] = std::make_shared<const presence_callback>(std::move(callback));
    std::vector<presence_event> first;
    for (const auto& [member, reported] : shown_)
        first.push_back(shown_as(*newest_life(member), now));
    if (!first.empty())
        notify(subscribers_[id], std::make_shared<const decltype(first)>(std::move(first)));
    return id;
}

// ---- steps

void presence::take(std::shared_ptr<const presence_step> step, std::int64_t age_ms,
                    const onward_links& onward) {
    // A step under this member's name is its own, or is of an earlier life.
    if (step->member == options_.name || age_ms >= limits::presence_ms) return;
    auto held = steps_.find(std::tie(step->member, step->began_ms, step->life));
    if (held != steps_.end() && step->number <= held->second.step->number) return;
    if (held == steps_.end()) {
        auto gone = vanished_.find(step->life);
        if (gone != vanished_.end() && step->number <= gone->second.number) return;
        if (steps_.size() >= limits::presence_lives_max) {
            return step_.report_rate_limited(
                severity::warning, "presence.full", step->member,
                "too many members are present: further ones are not shown");
        }
        held = steps_.try_emplace({step->member, step->began_ms, step->life}).first;
    }
    hold(held->second, std::move(step), step_.now.after_ms(-age_ms), onward);
}

void presence::make_step() {
    if (own_.steps == 0) {
        own_.began_ms = step_.wall_ms;
        own_.life = random_.next();
    }
    own_.changed = false;
    own_.next_step =
        own_.entries.empty() ? instant::never() : step_.now.after_ms(limits::presence_repeat_ms);
    own_.unsent = encode_step(
        {options_.name, own_.began_ms, own_.life, ++own_.steps, own_.entries, own_.after});
}

void presence::hold(held_step& place, std::shared_ptr<const presence_step> step, instant made,
                    const onward_links& onward) {
    if (!onward.none()) ++revision_;
    place = {std::move(step), made, revision_, onward};
    next_vanishing_ = std::min(next_vanishing_, made.after_ms(limits::presence_ms));
    show(place.step->member);
}

void presence::let_vanish() {
    std::erase_if(vanished_, [this](const auto& e) {
        return step_.now.ms_since(e.second.at) >= limits::presence_remembered_ms;
    });
    next_vanishing_ = instant::never();
    std::vector<std::string> silent;
    for (auto at = steps_.begin(); at != steps_.end();) {
        instant end = at->second.made.after_ms(limits::presence_ms);
        if (step_.now < end) {
            next_vanishing_ = std::min(next_vanishing_, end);
            ++at;
            continue;
        }
        const presence_step& last = *at->second.step;
        if (vanished_.size() >= limits::presence_lives_max) vanished_.erase(vanished_.begin());
        vanished_[last.life] = {last.number, step_.now};
        silent.push_back(last.member);
        at = steps_.erase(at);
    }
    for (const std::string& member : silent) show(member);
}

void presence::write(session_id link, cursor& at, byte_writer& out, std::size_t bytes_max) const {
    if (!has_more(at)) return;
    if (!at.next) at.round = revision_;
    for (auto one = at.next ? steps_.lower_bound(*at.next) : steps_.begin(); one != steps_.end();
         ++one) {
        const held_step& held = one->second;
        if (at.done > 0 && (held.revision <= at.done || !held.onward.has(link))) continue;
        if (out.size() >= bytes_max) {
            at.next = one->first;
            return;
        }
        write_record(out, *held.step, step_.now.ms_since(held.made));
    }
    at.next.reset();
    at.done = at.round;
}

void presence::tick(const leave_test& may_leave) {
    while (own_.unsent || own_.changed || step_.now >= own_.next_step) {
        if (!own_.unsent) make_step();
        if (!may_leave(own_.unsent->after)) break;
        hold(steps_[{options_.name, own_.began_ms, own_.life}], std::exchange(own_.unsent, nullptr),
             step_.now, {});
    }
    if (step_.now >= next_vanishing_) let_vanish();
    if (untold_.empty()) return;
    auto events = std::make_shared<const decltype(untold_)>(std::exchange(untold_, {}));
    for (const auto& [id, callback] : subscribers_) notify(callback, events);
}

// ---- what is shown

const presence::held_step* presence::newest_life(const std::string& member) const {
    constexpr std::uint64_t last = UINT64_MAX;
    auto behind = steps_.upper_bound(std::tie(member, last, last));
    if (behind == steps_.begin()) return nullptr;
    const held_step& found = std::prev(behind)->second;
    return found.step->member == member ? &found : nullptr;
}

member_presence presence::shown_as(const held_step& held, instant now) const {
    const presence_step& step = *held.step;
    return {step.member, step.entries, step.member == options_.name,
            std::max<std::int64_t>(now.ms_since(held.made), 0)};
}

// A step that only repeats the entries makes no event.
void presence::show(const std::string& member) {
    const held_step* newest = newest_life(member);
    if (newest == nullptr || newest->step->entries.empty()) {
        if (shown_.erase(member) > 0 && is_watched())
            untold_.push_back({member, {}, member == options_.name});
        return;
    }
    std::shared_ptr<const presence_step>& reported = shown_[member];
    if (reported && reported->entries == newest->step->entries) return;
    reported = newest->step;
    if (is_watched()) untold_.push_back(shown_as(*newest, step_.now));
}

void presence::notify(std::shared_ptr<const presence_callback> callback,
                      std::shared_ptr<const std::vector<presence_event>> events) {
    auto call = [callback = std::move(callback),
                 events = std::move(events)](const result<void>& runs) {
        if (!runs) return;
        for (const presence_event& one : *events) (*callback)(one);
    };
    step_.ask(answer{std::move(call), {}});
}

} // namespace weft
