#include "replica/runtime/driver.hpp"
#include "tests/sim/world.hpp"
#include "topology/plan.hpp"

#include <algorithm>

// What an operator does to the members and their plan, in worlds that have them, and what must come of it.
namespace weft::sim {

// Links the members by another plan; the first time it makes them a list.
void world::change_plan() {
    auto index = static_cast<std::size_t>(plans_.below(machines_.size()));
    host& one = at(index);
    plan_shape next{.kind = static_cast<plan_kind>(plans_.below(4)),
                    .fan_out = 2,
                    .redundancy = 1 + static_cast<std::uint32_t>(plans_.below(2)),
                    .inside = static_cast<plan_kind>(plans_.below(3))};
    bool replaces = machines_.size() % 2 == 1 && plans_.chance(0.15);
    if (!one.active() || machines_[index].mute) return;
    if (replaces && replace_member(index)) return;
    auto done = one->set_topology(next);
    note(one.name() + " sets the plan " + std::string(to_string(next.kind)) +
         (done ? "" : ": " + to_string(done.error())));
}

// The next member has lost its disk: it is removed, and comes back as a new one under its name. One at a
// time: of an odd number of members and of one less, a majority is as many.
bool world::replace_member(std::size_t by) {
    std::size_t gone = (by + 1) % machines_.size();
    bool away = std::any_of(machines_.begin(), machines_.end(),
                            [](const machine& m) { return m.replaced; });
    if (away || !at(gone).active() || machines_[gone].clone || drawn_.heavy) return false;
    auto done = at(by)->remove_member(at(gone).name());
    if (!done) return false;
    note(at(by).name() + " removes " + at(gone).name() + ", which lost its disk");
    machines_[gone].replaced = true;
    wipe(gone, plans_.between(0, 3'000), plans_);
    return true;
}

// Two members remove each other, and neither knows of the other's command. All must stay.
void world::quarrel() {
    auto first = static_cast<std::size_t>(plans_.below(machines_.size()));
    std::size_t second = (first + 1) % machines_.size();
    std::array both{&at(first), &at(second)};
    auto may_remove = [&](host& one,
                          host& other) { // it knows the other's id, and can write to the list
        if (!one.active() || !other.active()) return false;
        replica_id id = other->status()->id;
        auto seen = one->cluster();
        bool knows = std::any_of(seen->members.begin(), seen->members.end(), [&](auto& m) {
            return std::find(m.ids.begin(), m.ids.end(), id) != m.ids.end();
        });
        return knows && one->set_member(other.name(), {.cost = 3}).has_value();
    };
    if (machines_[first].mute || machines_[second].mute) return;
    if (!may_remove(*both[0], *both[1]) || !may_remove(*both[1], *both[0])) return;
    note(both[0]->name() + " and " + both[1]->name() + " remove each other");
    for (std::size_t i = 0; i < both.size(); ++i) {
        auto done = (*both[i])->remove_member(both[1 - i]->name());
        if (!done) problem(both[i]->name() + " cannot remove a member: " + to_string(done.error()));
    }
}

// Everybody has just the links that the plan gives him; each change comes once; and leaves hear who has
// theirs.
void world::check_plan() {
    plan_shape shape{.kind = plans_.chance(0.5) ? plan_kind::star : plan_kind::tree, .fan_out = 2};
    auto set = at(0)->set_topology(shape);
    if (!set) return problem("no plan can be set: " + to_string(set.error()));
    auto follows = [&] {
        std::vector<member> all;
        cluster_status now = *at(0)->cluster();
        for (const member_status& m : now.members) {
            if (m.state != member_state::removed) all.push_back({m.name, m.url, m.region, m.cost});
        }
        if (all.size() != machines_.size()) return false;
        auto made = plan(all, shape, 0);
        return made && std::all_of(cluster_.all().begin(), cluster_.all().end(), [&](auto& one) {
                   auto seen = (*one)->cluster();
                   return std::all_of(seen->members.begin(), seen->members.end(), [&](auto& m) {
                       return (m.state == member_state::linked) ==
                              made->linked(one->name(), m.name);
                   });
               });
    };
    cluster_.network().end_duplicates();
    constexpr std::int64_t trusted_ms_max =
        300'000;       // who came and went is on probation for so long
    bool done = false; // who does not trust the hub yet may have lost another link a moment ago
    while (!done && cluster_.run_until(follows, trusted_ms_max)) {
        cluster_.run_ms(2'000);
        done = follows();
    }
    if (!done)
        return problem("the links are not those of the plan " + std::string(to_string(shape.kind)));
    run_until_quiet();
    auto duplicates = [&] {
        std::uint64_t out = 0;
        for (const auto& one : cluster_.all()) {
            auto status = (*one)->status();
            for (const peer_status& peer : status->peers) out += peer.duplicate_runs;
        }
        return out;
    };
    std::uint64_t before = duplicates();
    for (std::size_t i = 0; i < machines_.size(); ++i) {
        auto made = at(i)->transact([](transaction& t) { (void)t.counter("plan").increment(); });
        if (!made) return problem(at(i).name() + ": " + to_string(made.error()));
        write_at(i, reachable_level(at(i)), quiet_ms_max, *made);
        auto mine = waits_.back();
        if (!cluster_.run_until([&] { return mine->answered; }, quiet_ms_max) || !mine->outcome)
            problem(at(i).name() + ": no acknowledgement through others");
    }
    run_until_quiet();
    if (duplicates() != before)
        problem("changes came twice on a " + std::string(to_string(shape.kind)));
}

} // namespace weft::sim
