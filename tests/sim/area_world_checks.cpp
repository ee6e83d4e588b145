#include "replica/areas/area_frame.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "tests/sim/area_world.hpp"
#include "transport/words.hpp"

#include <algorithm>

// What must hold in a world with areas.
namespace weft::sim {
namespace {

constexpr std::int64_t settle_ms_max = 90'000;

template <class T>
errc error_of(const result<T>& outcome) {
    return outcome ? errc{} : outcome.error().code;
}

// The frames inside of channels are too many to tell, unless there should be none.
std::string tell_area_frame(byte_view content, bool with_data) {
    area_frame frame = decode_area_frame(content).value_or(area_frame{});
    if (auto* opens = std::get_if<channel_open>(&frame)) return "opens " + opens->of.area;
    if (auto* gone = std::get_if<area_withdrawal>(&frame)) return "withdraws " + gone->area;
    if (auto* closes = std::get_if<channel_close>(&frame))
        return "closes " + closes->of.area + (closes->idle ? ", which is idle" : "");
    if (auto* part = std::get_if<part_frame>(&frame); part && part->what != part_frame::step::data)
        return "step " + std::to_string(std::to_underlying(part->what)) + " for a part of a file";
    if (std::holds_alternative<area_comparison>(frame)) return "compares areas";
    if (auto* data = std::get_if<channel_data>(&frame); data && with_data)
        return std::to_string(data->body.size()) + " bytes in " + data->area;
    if (std::holds_alternative<device_terms>(frame)) return "states the terms";
    std::string out;
    if (auto* offer = std::get_if<area_offer>(&frame)) {
        for (const area_standing& one : offer->areas) out += "offers " + one.area + " ";
    }
    return out;
}

} // namespace

// All along.

// Opens the area. What is there must be what the model makes of its writes, and no write may have left.
std::optional<area_content> area_world::look(std::size_t index, std::size_t area) {
    host& one = at(index);
    holding& h = held(index, area);
    if (!one.active()) return std::nullopt;
    if (h.is == tenure::none) {
        check_not_held(index, area);
        return std::nullopt;
    }
    auto opened = one->open_area(model_.name(area));
    if (!opened) {
        bool leaves = h.is == tenure::releasing && opened.error().code == errc::not_held;
        if (!leaves && !one.disk_fault())
            problem(place(index, area) + " does not open: " + to_string(opened.error()));
        return std::nullopt;
    }
    area_content has = content_of(**opened);
    if (std::string wrong = model_.check(area, has); !wrong.empty())
        problem(place(index, area) + ": " + wrong);
    if (std::string wrong = model_.check_leases(**opened, has.writes, clock_of(index));
        !wrong.empty() && !one.disk_fault())
        problem(place(index, area) + ": " + wrong);
    // While a fork heals, the member's state is replaced, and its own changes are written again.
    if (rolled_back_.contains(index)) h.here = false;
    if (write_set lost = h.seen & ~has.writes; lost.any() && !rolled_back_.contains(index))
        problem(place(index, area) + " has lost the writes " + tell_writes(lost));
    h.seen = has.writes;
    if (has.durable) h.kept = has.writes;
    if (area > 0 && h.is == tenure::held && !one.disk_fault())
        check_gate(index, area, **opened, has.writes);
    return has;
}

// An area that can be read has at least what every office had when the member took it.
void area_world::check_gate(std::size_t index, std::size_t area, replica& opened,
                            const write_set& has) {
    holding& h = held(index, area);
    auto missing = opened.counter("never written").read();
    // An office waits, too, when it hears of an area of which it has nothing yet.
    bool may_wait = !h.here || members_[index].full;
    if (!missing && (missing.error().code != errc::not_here_yet || !may_wait))
        return problem(place(index, area) + " cannot be read: " + to_string(missing.error()));
    h.here = missing.has_value();
    write_set lacks = h.wanted & ~has;
    if (h.here && lacks.any())
        problem(place(index, area) + " can be read before it has the writes " + tell_writes(lacks));
    if (!h.here) ++counts_["not here yet"];
    // Until then applications see no part of the state, only what they wrote themselves.
    if (!h.here && lacks.any() && (h.wanted & has).any() &&
        opened.set<std::int64_t>("journal").size().has_value())
        problem(place(index, area) + " shows a part of its state, without " + tell_writes(lacks));
}

void area_world::check_not_held(std::size_t index, std::size_t area) {
    if (at(index).disk_fault()) return;
    const std::string& name = model_.name(area);
    auto add = [&](transaction& t) { return t.area(name).counter("sum").increment(); };
    for (errc code : {error_of(at(index)->open_area(name)), error_of(at(index)->area(name).keys()),
                      error_of(at(index)->area(name).counter("sum").read()),
                      error_of(at(index)->area(name).counter("sum").increment()),
                      error_of(at(index)->transact({"", name}, add))}) {
        if (code != errc::not_held) return problem(place(index, area) + " does not say not_held");
    }
}

// After a start: the member holds what it held for sure, and nothing that it has released.
void area_world::check_holdings(std::size_t index) {
    if (members_[index].full) return;
    auto listed = at(index)->areas();
    if (!listed) return problem(at(index).name() + ": " + to_string(listed.error()));
    const auto& named = at(index).options().hold;
    for (std::size_t area = 1; area < model_.areas(); ++area) {
        const std::string& name = model_.name(area);
        holding& h = held(index, area);
        bool holds = std::any_of(listed->begin(), listed->end(),
                                 [&](const area_status& s) { return s.name == name; });
        bool is_named = std::find(named.begin(), named.end(), name) != named.end();
        if (h.is == tenure::releasing) { // it may have been erased, and taken anew
            end_holding(index, area);
            if (holds) h.is = tenure::held;
            h.since = model_.size();
        } else if (h.is == tenure::none && is_named) {
            begin_holding(index, area);
        } else if (h.is == tenure::none && holds) {
            problem(place(index, area) + " is held, though nobody asked for that");
        } else if (h.is == tenure::held && !holds && !h.durable && h.kept.none() && !is_named) {
            h = {};
            h.ever = true;
        }
        if (h.is == tenure::held && !holds) problem(place(index, area) + " is held no more");
        if (h.erased) check_erased(index, area);
    }
}

// After a start, before anything has come from peers: of its own changes the member has all parts or none.
void area_world::check_own_joints(std::size_t index) {
    constexpr std::size_t newest_max = 4;
    if (rolled_back_.contains(index)) return;
    std::size_t checked = 0;
    for (auto change = joints_.rbegin(); change != joints_.rend() && checked < newest_max;
         ++change) {
        if (change->origin != index || change->life + 1 != members_[index].life) continue;
        ++checked;
        write_set there;
        write_set missing;
        for (std::size_t part : change->parts) {
            const holding& h = held(index, model_.at(part).area);
            if (h.is != tenure::held || h.since > part) continue;
            auto has = look(index, model_.at(part).area);
            if (has) (has->writes[part] ? there : missing).set(part);
        }
        if (there.none() || missing.none()) continue;
        problem(at(index).name() + " starts with half of its own change: with " +
                tell_writes(there) + ", without " + tell_writes(missing));
    }
}

// When a release ends, an office has on its disk what the member had.
void area_world::check_handed_over(std::size_t index, std::size_t area, const version_vector& had) {
    for (std::size_t office = 0; office < drawn_.full; ++office) {
        if (!at(office).active()) return;
        auto status = at(office)->area(model_.name(area)).status();
        if (!status || status->durable.covers(had)) return;
    }
    problem(place(index, area) + " is released before an office has it on its disk");
}

void area_world::check_erased(std::size_t index, std::size_t area) {
    const sim_directory& disk = at(index).directory();
    for (const std::string& file : disk.names()) {
        if (model_.shows(area, disk.contents(file)))
            problem(place(index, area) + " is released, and still in the file " + file);
    }
}

void area_world::check_frame(const std::string& from, const std::string& to, byte_view body) {
    if (!body.empty() && body.front() == area_mark) {
        ++area_frames_;
        if (is_quiet_ && (from.starts_with("tab") || to.starts_with("tab"))) {
            const area_frame frame = decode_area_frame(body.subspan(1)).value_or(area_frame{});
            if (const auto* data = std::get_if<channel_data>(&frame)) ++device_frames_[data->area];
        }
        if (std::string what = options_.print ? tell_area_frame(body.subspan(1), is_quiet_) : "";
            !what.empty())
            note(from + " to " + to + ": " + what);
    }
    for (std::size_t i = drawn_.full; i < members_.size(); ++i) {
        if (at(i).name() != to) continue;
        for (std::size_t area = 1; area < model_.areas(); ++area) {
            if (!held(i, area).ever && model_.shows(area, body))
                problem(from + " tells " + to + " of " + model_.name(area) +
                        ", which it never held");
        }
    }
}

// In healthy times a receiver that shows one part of a change has the others. It is watched in one area, so
// that the other ones may be closed when the change comes.
void area_world::watch(const joint_change& change, random_generator& random) {
    std::size_t index = random.below(members_.size());
    if (index == change.origin || cluster_.now_ms() < calm_from_ms_ || !at(index).active()) return;
    std::vector<std::size_t> parts;
    for (std::size_t part : change.parts) {
        std::size_t area = model_.at(part).area;
        const holding& h = held(index, area);
        if (h.is == tenure::held && (h.here || area == 0 || members_[index].full))
            parts.push_back(part);
    }
    if (parts.size() < 2) return;
    std::size_t watched = parts[random.below(parts.size())];
    auto opened = at(index)->open_area(model_.name(model_.at(watched).area));
    if (!opened) return;
    // It changes with each state transfer, and a transfer may bring one part alone.
    auto base = [area = opened->get()] {
        return driver_of(*area).with_core([](core& c) {
            const history& kept = c.data.history; // two transfers in a row have one base
            return std::pair(kept.base(),
                             kept.base() == kept.tail().end() ? kept.floor() : version_vector());
        });
    };
    auto told = [this, index, parts, watched, calm = calm_from_ms_, base, first_base = base(),
                 losses = losses_.size()](const change_event&) {
        // No part waits for an area that is being released, also if the release times out later.
        auto is_release = [index](const copy_loss& one) {
            return one.member == index && one.released;
        };
        if (calm != calm_from_ms_ || base() != first_base ||
            std::ranges::any_of(std::span(losses_).subspan(losses), is_release))
            return;
        write_set there;
        write_set missing;
        for (std::size_t part : parts) {
            const holding& h = held(index, model_.at(part).area);
            if (h.is != tenure::held || h.since > part) return;
            auto has = look(index, model_.at(part).area);
            if (has) (has->writes[part] ? there : missing).set(part);
        }
        if (!there[watched] || missing.none()) return;
        problem(at(index).name() + " shows half of a change: " + tell_writes(there) + " without " +
                tell_writes(missing));
    };
    auto id = (*opened)->subscribe_key("journal", told);
    if (!id) return;
    ++counts_["watched"];
    std::vector<scoped_subscription> subscriptions;
    subscriptions.emplace_back(**opened, *id);
    keep_watch(index, *opened, std::move(subscriptions));
}

void area_world::keep_watch(std::size_t index, std::shared_ptr<replica> area,
                            std::vector<scoped_subscription> subscriptions) {
    watches_.push_back(
        std::make_shared<area_watch>(area_watch{index, std::move(area), std::move(subscriptions)}));
    after_ms(limits::parts_wait_ms / 2,
             [this, weak = std::weak_ptr(watches_.back())] { std::erase(watches_, weak.lock()); });
}

void area_world::end_watches(std::size_t index) {
    std::erase_if(watches_, [&](const auto& one) { return one->member == index; });
}

// In the healed world.

// Why the holders of the area are not equal yet; empty if they are.
std::string area_world::unsettled(std::size_t area) {
    std::optional<replica_status> first;
    write_set all;
    for (std::size_t index : holders(area)) {
        if (held(index, area).is == tenure::releasing) return place(index, area) + " is releasing";
        if (!look(index, area)) return place(index, area) + " does not open";
        all |= held(index, area).seen;
    }
    for (std::size_t index : holders(area)) {
        const holding& h = held(index, area);
        if (area > 0 && !h.here) return place(index, area) + " is not here";
        if (h.seen != all) return place(index, area) + " lacks " + tell_writes(all & ~h.seen);
        auto status = at(index)->area(model_.name(area)).status();
        if (!status) return place(index, area) + ": " + to_string(status.error());
        if (status->disk_full) return place(index, area) + " takes its disk for full";
        if (!first) first = *status;
        if (status->vector != first->vector) return place(index, area) + " has another vector";
        if (status->digest != first->digest) return place(index, area) + " has another digest";
    }
    return {};
}

// A look opens an area, and an open area may catch up where a closed one would not. So in half of the worlds
// nobody looks until the time is over, and then the very first look must find all equal.
void area_world::settle() { await_equal(random_.chance(0.5)); }

void area_world::await_equal(bool unwatched) {
    std::int64_t end_ms = cluster_.now_ms() + settle_ms_max;
    std::string why = "no time";
    for (std::int64_t ms = unwatched ? settle_ms_max : 100; !why.empty() && problems_.empty();
         ms = std::min<std::int64_t>(2 * ms, 5'000)) {
        run_ms(ms);
        why.clear();
        std::size_t area = 0;
        while (area < model_.areas() && why.empty()) why = unsettled(area++);
        if (why.empty() || cluster_.now_ms() < end_ms) continue;
        note_links(area - 1);
        return problem("in a healed world " + why);
    }
    for (std::size_t index = 0; index < members_.size(); ++index) {
        for (std::size_t area = 1; area < model_.areas(); ++area) {
            if (held(index, area).is == tenure::none) (void)look(index, area);
        }
    }
}

// A release moves a member's copy to an office. So after it the loss of an office counts for both.
bool area_world::is_void(const area_promise& given) const {
    std::set<std::size_t> lost;
    std::set<std::size_t> released;
    bool office_lost = false;
    for (std::size_t i = given.losses_before; i < losses_.size(); ++i) {
        const copy_loss& loss = losses_[i];
        if (loss.released == model_.at(given.write).area) released.insert(loss.member);
        if (loss.released) continue;
        lost.insert(loss.member);
        office_lost = office_lost || members_[loss.member].full;
    }
    if (office_lost) lost.merge(released);
    return lost.contains(given.by) && lost.size() >= given.disks;
}

void area_world::check_promises() {
    write_set all = all_writes();
    for (const area_promise& given : promises_) {
        if (all[given.write] || is_void(given)) continue;
        return problem("write " + std::to_string(given.write) + " is lost, which " +
                       place(given.by, model_.at(given.write).area) + " acknowledged or released");
    }
    for (const joint_change& change : joints_) {
        write_set parts;
        for (std::size_t part : change.parts) parts.set(part);
        if (change.may_be_half || (parts & all).none() || (parts & ~all).none()) continue;
        problem("half of a change is left: " + tell_writes(parts & all) + " without " +
                tell_writes(parts & ~all));
    }
}

// How much of the stock nobody has the right to sell.
std::int64_t area_world::unspendable(std::size_t area) {
    std::int64_t rights = 0;
    std::int64_t stock = 0;
    for (std::size_t index : holders(area)) {
        auto counter = at(index)->area(model_.name(area)).bounded_counter("stock");
        stock = counter.read().value_or(0);
        rights += static_cast<std::int64_t>(counter.rights().value_or(0));
    }
    return stock - rights;
}

// False if a claim waits in vain for a holder: members need not be linked with all others.
bool area_world::claim_rights(std::size_t area) {
    for (std::size_t index : holders(area)) {
        auto answer = std::make_shared<std::optional<result<void>>>();
        at(index)->area(model_.name(area)).claim_rights({}, [answer](result<void> done) {
            *answer = std::move(done);
        });
        (void)cluster_.run_until([&] { return answer->has_value(); }, 2 * settle_ms_max);
        if (*answer && **answer) continue;
        std::string why = *answer ? to_string((*answer)->error()) : "no answer";
        note(place(index, area) + " cannot claim its rights: " + why);
        if (!*answer || (*answer)->error().code != errc::timed_out)
            problem(place(index, area) + " cannot claim its rights: " + why);
        ++counts_["claims in vain"];
        return false;
    }
    ++counts_["claimed"];
    settle();
    return true;
}

// Each right can be spent by one member only. Unless a disk was lost, each can be spent by somebody. A member
// that has lost the end of its log must claim its rights first.
void area_world::check_rights() {
    for (std::size_t area = 0; area < model_.areas() && problems_.empty(); ++area) {
        bool may_lack = rights_in_doubt_.contains(area);
        if (!may_lack && tail_lost_ && unspendable(area) > 0) may_lack = !claim_rights(area);
        std::int64_t lacking = unspendable(area);
        if (lacking == 0 || (lacking > 0 && may_lack)) continue;
        note_links(area);
        problem(lacking > 0
                    ? "rights to " + std::to_string(lacking) + " are lost in " + model_.title(area)
                    : "two members have the same rights in " + model_.title(area));
    }
}

// Idle areas cost nothing: they close, and no frame is about them.
void area_world::check_quiet() {
    if (is_archive_foreign_) return; // areas stay open until the archive has them
    run_ms(2 * limits::area_idle_ms + 15'000);
    // A survey of the archive may open an area once.
    std::string why;
    for (int windows = store_ ? 3 : 1; windows > 0; --windows) {
        why = unrest_in_window();
        if (why.empty()) return;
    }
    problem(why);
}

std::string area_world::unrest_in_window() {
    std::uint64_t before = area_frames_;
    is_quiet_ = true;
    run_ms(limits::area_idle_ms + 5'000);
    is_quiet_ = false;
    // A member asks a waiting device each minute for the changes that it could not apply.
    for (const auto& [area, count] : std::exchange(device_frames_, {}))
        before += devices_->waits_in(area) ? count : 0;
    if (area_frames_ != before && !(devices_ && devices_->asks_for_holders()))
        return "a quiet cluster sends " + std::to_string(area_frames_ - before) +
               " frames about areas";
    for (std::size_t index = 0; index < members_.size(); ++index) {
        if (members_[index].gone) continue;
        auto listed = at(index)->areas();
        for (const area_status& area : *listed) {
            if (!area.open || (devices_ && devices_->waits_in(area.name))) continue;
            const char* use = why_in_use(
                ties_of(driver_of(*at(index))).all->engine_of(area.name)->unlocked_core());
            if (use != nullptr && !forks_.empty() &&
                std::string_view(use) == "void changes are listed")
                continue;
            return at(index).name() + " keeps " + area.name +
                   " open: " + (use != nullptr ? use : "it is idle");
        }
    }
    return {};
}

void area_world::check_presence() {
    if (!options_.presence) return;
    std::size_t area = random_.below(model_.areas());
    std::vector<host*> all;
    for (std::size_t index : holders(area)) all.push_back(&at(index));
    chatter_.fall_silent();
    chatter_.check(std::move(all), model_.name(area));
    for (std::string& wrong : chatter_.take_problems()) problem(std::move(wrong));
}

// A write wakes its area at all holders, and is acknowledged.
void area_world::check_last_writes() {
    for (std::size_t area = 1; area < model_.areas() && model_.size() < area_writes_max; ++area) {
        std::vector<std::size_t> all = holders(area);
        std::size_t index = all[random_.below(all.size())];
        auto has = look(index, area);
        if (!has) return;
        area_write last = area_model::draw(area, *has, random_);
        last.what = area_write::kind::count;
        last.number = model_.size();
        auto made = at(index)->area(model_.name(area)).transact([&](transaction& t) {
            return model_.perform(last, t);
        });
        if (!made) return expect_refusal(index, {last}, made.error());
        model_.add(last);
        // A gateway is always linked with an office, and an office with the others.
        bool two = !members_[index].full || std::count_if(all.begin(), all.end(), [&](auto i) {
                                                return i < drawn_.full;
                                            }) > 1;
        auto answer = std::make_shared<std::optional<result<void>>>();
        made->when(two ? ack_level::replicated(2) : ack_level::disk(), settle_ms_max,
                   [answer](result<void> outcome) { *answer = std::move(outcome); });
        (void)cluster_.run_until([&] { return answer->has_value(); }, 2 * settle_ms_max);
        if (*answer && **answer) continue;
        note_links(area);
        problem(place(index, area) + " gets no acknowledgement in a healed world: " +
                (*answer ? to_string((*answer)->error()) : "no answer"));
    }
    if (problems_.empty()) settle();
}

// The state is what the files make of it.
void area_world::check_restarts() {
    for (std::size_t index = 0; index < members_.size() && problems_.empty(); ++index) {
        if (members_[index].gone) continue;
        stop(index);
        start(index);
    }
    for (std::size_t area = 0; area < model_.areas() && problems_.empty(); ++area) {
        if (std::string why = unsettled(area); !why.empty()) problem("after a clean stop " + why);
    }
}

void area_world::check_events() {
    for (std::string& wrong : check_reports(cluster_.all())) {
        // The workload judges what devices wait for.
        if (!forks_.empty() && wrong.find("dot_reused") != wrong.npos &&
            (wrong.find(" reported device.notice") != wrong.npos ||
             (wrong.starts_with("tab") && wrong.find(" reported transfer.failed") != wrong.npos)))
            continue;
        if (wrong.starts_with("tab") && wrong.find(" reported session.blocked") != wrong.npos)
            continue;
        if (!fork_reports_.contains(wrong)) problem(std::move(wrong));
    }
}

} // namespace weft::sim
