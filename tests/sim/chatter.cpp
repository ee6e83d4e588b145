#include "tests/sim/chatter.hpp"

#include "base/limits.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

namespace weft::sim {

// ---- what members do

chatter::speaker* chatter::speaker_at(host& one, const std::string& area) {
    std::unique_ptr<speaker>& known = speakers_[{one.name(), area}];
    if (auto engine = known ? known->engine.lock() : nullptr; engine && !engine->closed())
        return known.get();
    known.reset();
    auto opened = one->open_area(area);
    if (!opened) return nullptr;
    auto fresh = std::make_unique<speaker>();
    fresh->number = ++speakers_made_;
    fresh->machine = &one;
    fresh->area = area;
    fresh->engine = driver_of(**opened).weak_from_this();
    speaker* at = fresh.get();
    auto seen = (*opened)->on_presence([this, at](const auto& now) { on_presence(*at, now); });
    auto heard = (*opened)->on_message("*", [this, at](const auto& got) { on_message(*at, got); });
    if (!seen || !heard) return nullptr;
    fresh->subscriptions.push_back(std::move(*seen));
    fresh->subscriptions.push_back(std::move(*heard));
    known = std::move(fresh);
    return at;
}

std::int64_t chatter::add_deed(const speaker& by) {
    deeds_.push_back({by.number, by.machine->name(), by.area});
    return static_cast<std::int64_t>(deeds_.size()) - 1;
}

void chatter::put(speaker& by) {
    by.last_put = add_deed(by);
    std::string filler(random_.chance(0.1) ? random_.below(4'000) : 0, 'x');
    auto done =
        (*by.machine)->area(by.area).presence().put({{"at", by.last_put}, {"more", filler}});
    if (!done) problem(by, "takes no entry: " + to_string(done.error()));
}

std::optional<std::int64_t> chatter::publish(const speaker& by) {
    std::int64_t number = add_deed(by);
    std::string filler(random_.chance(0.05) ? random_.below(10'000) : 0, ' ');
    auto done = (*by.machine)->area(by.area).publish("said", std::to_string(number) + filler);
    if (done) return number;
    problem(by, "takes no message: " + to_string(done.error()));
    return std::nullopt;
}

void chatter::act(host& one, const std::string& area) {
    speaker* by = one.active() ? speaker_at(one, area) : nullptr;
    if (by == nullptr) return;
    if (random_.chance(0.5)) {
        put(*by);
    } else if (random_.chance(0.9)) {
        (void)publish(*by);
    } else {
        (void)one->area(area).presence().clear();
    }
}

void chatter::fall_silent() {
    for (const auto& [place, one] : std::exchange(speakers_, {})) {
        auto engine = one ? one->engine.lock() : nullptr;
        if (engine && !engine->closed()) (void)(*one->machine)->area(one->area).presence().clear();
    }
    world_.run_ms(2 * limits::area_idle_ms);
}

// ---- what must always hold

void chatter::problem(const speaker& at, const std::string& what) {
    constexpr std::size_t told_max = 5;
    if (found_.size() >= told_max) return;
    found_.push_back(at.machine->name() + (at.area.empty() ? " " : " in " + at.area + " ") + what);
}

const chatter::deed* chatter::known_deed(const speaker& at, const std::string& member,
                                         std::int64_t number) {
    ++told_;
    auto place = static_cast<std::size_t>(number);
    if (place < deeds_.size() && deeds_[place].member == member && deeds_[place].area == at.area)
        return &deeds_[place];
    problem(at, "is told of " + std::to_string(number) + ", which " + member + " never said there");
    return nullptr;
}

void chatter::on_presence(speaker& at, const presence_event& now) {
    if (now.gone()) {
        at.sees.erase(now.member);
        ++at.departures;
        return;
    }
    std::int64_t number = now.get<std::int64_t>("at").value_or(0);
    const deed* done = known_deed(at, now.member, number);
    if (done == nullptr) return;
    if (std::int64_t before = std::exchange(at.newest[done->speaker], number); number < before) {
        problem(at, "sees step " + std::to_string(number) + " of " + now.member + " after step " +
                        std::to_string(before));
    }
    at.sees[now.member] = number;
}

void chatter::on_message(speaker& at, const message_event& one) {
    std::int64_t number = std::stoll(one.text);
    if (known_deed(at, one.member, number) != nullptr && !at.heard.insert(number).second)
        problem(at, "gets message " + std::to_string(number) + " of " + one.member + " twice");
}

// ---- a healed world

// Some holders neither speak nor listen. They have closed the area, and may have to pass things on.
void chatter::check(std::vector<host*> holders, const std::string& area) {
    std::vector<speaker*> all;
    while (!holders.empty() && (all.size() < 3 || random_.chance(0.6))) {
        auto chosen = holders.begin() + static_cast<std::ptrdiff_t>(random_.below(holders.size()));
        if (speaker* one = speaker_at(**chosen, area)) {
            all.push_back(one);
        } else {
            found_.push_back((*chosen)->name() + " cannot subscribe in a healed world");
        }
        holders.erase(chosen);
    }
    for (auto phase :
         {&chatter::check_messages, &chatter::check_newest, &chatter::check_vanishing}) {
        if (found_.empty() && all.size() > 1) (this->*phase)(all);
    }
    fall_silent();
}

// Of links between members. The channels of areas open and close without harm.
std::size_t chatter::link_events() const {
    auto is_of_link = [](const log_event& e) {
        return (e.what == "session.open" || e.what == "session.closed") &&
               !e.text.starts_with("area ");
    };
    std::size_t out = 0;
    for (const auto& one : world_.all())
        out += static_cast<std::size_t>(std::ranges::count_if(one->events(), is_of_link));
    return out;
}

// A link that opens or ends meanwhile may cost a message. Then another round is made.
void chatter::check_messages(const std::vector<speaker*>& all) {
    constexpr int rounds_max = 10;
    for (int round = 0; round < rounds_max; ++round) {
        std::size_t events = link_events();
        std::vector<std::int64_t> said;
        for (int i = 0; i < 40; ++i) {
            if (auto one = publish(*all[random_.below(all.size())])) said.push_back(*one);
            if (random_.chance(0.5)) world_.run_ms(random_.between(1, 20));
        }
        world_.run_ms(limits::message_age_ms_max);
        if (link_events() != events) continue;
        for (const speaker* at : all) {
            auto lacks = [at](std::int64_t number) { return !at->heard.contains(number); };
            auto missed = std::ranges::find_if(said, lacks);
            if (missed == said.end()) continue;
            problem(*at, "never gets message " + std::to_string(*missed) + " of " +
                             deeds_[static_cast<std::size_t>(*missed)].member);
        }
        return;
    }
    found_.emplace_back("links open and end all the time in a healed world");
}

void chatter::check_newest(const std::vector<speaker*>& all) {
    for (int i = 0; i < 100; ++i) {
        put(*all[random_.below(all.size())]);
        world_.run_ms(random_.between(1, 10));
    }
    for (speaker* one : all) put(*one);
    std::map<std::string, std::int64_t> wanted;
    for (const speaker* one : all) wanted[one->machine->name()] = one->last_put;
    auto is_right = [&](const speaker* at) { return at->sees == wanted; };
    if (!world_.run_until([&] { return std::ranges::all_of(all, is_right); }, limits::presence_ms))
        return problem(**std::ranges::find_if_not(all, is_right), "lacks somebody's newest step");
    for (speaker* one : all) one->departures = 0;
    world_.run_ms(2 * limits::presence_ms);
    for (const speaker* at : all) {
        if (at->departures > 0) problem(*at, "lets a member vanish that is linked and idle");
    }
}

// The first member makes a step and falls silent. The last one is cut off meanwhile, so it gets that step
// late, from a relay.
void chatter::check_vanishing(const std::vector<speaker*>& all) {
    constexpr std::int64_t cut_off_ms = 4'000;
    constexpr std::int64_t on_the_way_ms = 2'000; // inside links; and clocks drift
    host& silent = *all.front()->machine;
    const std::string late = all.back()->machine->name();
    world_.partition({&late, 1}, sim_partition::lose);
    for (const auto& other : world_.all()) world_.network().cut(late, other->name());
    put(*all.front());
    world_.run_ms(200);
    silent.pause();
    world_.run_ms(cut_off_ms);
    world_.network().heal_all();
    world_.run_ms(limits::presence_ms + on_the_way_ms - cut_off_ms);
    for (const speaker* at : all) {
        if (at != all.front() && at->sees.contains(silent.name()))
            problem(*at, "still sees " + silent.name() + ", which has been silent for too long");
    }
    silent.resume();
    auto sees_all = [&](const speaker* at) { return at->sees.size() == all.size(); };
    if (!world_.run_until([&] { return std::ranges::all_of(all, sees_all); }))
        problem(**std::ranges::find_if_not(all, sees_all), "does not see members that came back");
}

std::string chatter::summary() const {
    return std::to_string(deeds_.size() - 1) + " steps and messages, told " +
           std::to_string(told_) + " times";
}

} // namespace weft::sim
