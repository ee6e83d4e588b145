#include "tests/sim/area_world.hpp"

#include <algorithm>

// Expiry, announcements and majorities in a world with areas.
namespace weft::sim {
namespace {

constexpr std::int64_t long_lease_ms = 30 * std::int64_t{60'000};
// Clocks are wrong by up to 5 s, and a member may go by the clock of another one.
constexpr std::int64_t clock_error_ms = 12'000;

} // namespace

void area_world::perform_feature(area_step_kind kind, std::size_t index, random_generator& random) {
    switch (kind) {
        case area_step_kind::away: return stay_away(index, random);
        case area_step_kind::guarded: {
            std::size_t area = random.below(model_.areas());
            if (held(index, area).is == tenure::none) hold(index, area);
            if (random.chance(0.5)) run_ms(random.between(1, 100));
            return write_guarded(index, area);
        }
        case area_step_kind::announce: return announce(index, random);
        case area_step_kind::backup: return make_backup(index, random);
        case area_step_kind::moment: return note_moment(index);
        case area_step_kind::store_fails:
            store_->unreachable = true;
            return after_ms(random.between(0, 30'000), [this] { store_->unreachable = false; });
        case area_step_kind::slow_clock: return slow_down_clock(index, random);
        case area_step_kind::replace: return replace(index, random);
        case area_step_kind::roll_back: return roll_back(index, random);
        case area_step_kind::attachment: {
            const std::size_t area = draw_held(index, random);
            check_uploaded(index, area);
            return files_.step(at(index), model_.name(area), random);
        }
        case area_step_kind::device: return devices_.value().step(random);
        default: return;
    }
}

std::size_t area_world::draw_held(std::size_t index, random_generator& random) {
    std::size_t area = random.below(model_.areas());
    while (held(index, area).is != tenure::held) area = (area + 1) % model_.areas();
    return area;
}

// Turns some writes into those of the features.
void area_world::vary(std::size_t index, area_write& write, random_generator& random) {
    using kind = area_write::kind;
    auto one_of = [&](std::initializer_list<kind> kinds) {
        return kinds.begin()[random.below(kinds.size())];
    };
    if (rolled_back_.contains(index)) {
        // A change that is written again has seen more. These kinds have the same effect all the same.
        write.what = one_of({kind::count, kind::tag, kind::score});
        if (write.what == kind::tag || write.what == kind::score) write.key = random.below(3);
    } else if (options_.has(feature::documents) && random.chance(0.25)) {
        write.what = one_of(
            {kind::file, kind::file, kind::discard, kind::score, kind::score, kind::unscore});
        write.key = random.below(3);
    } else if (options_.has(feature::expiry) && random.chance(0.35)) {
        replica opened = at(index)->area(model_.name(write.area));
        std::vector<std::size_t> leases = model_.leases_in(opened, write.seen);
        write.what = kind::lease;
        write.moment_ms =
            wall_ms() + (random.chance(0.3) ? long_lease_ms : random.between(6'000, 60'000));
        if (leases.empty() || random.chance(0.15)) return;
        write.what = one_of({kind::renew, kind::renew, kind::touch, kind::touch, kind::drop});
        write.key = leases[random.below(leases.size())];
    }
}

// Expiry.

time_bounds area_world::clock_of(std::size_t index) const {
    return {members_[index].slow_clock ? 0 : wall_ms() - clock_error_ms,
            wall_ms() + clock_error_ms};
}

// The lease never expires at the member. All others see it expire, and in the long form an hour passes then.
void area_world::stay_away(std::size_t index, random_generator& random) {
    constexpr std::int64_t renewals = 5;
    std::int64_t life_ms = random.chance(0.4) ? long_lease_ms : 15'000;
    std::int64_t pause_ms = 2 * life_ms / 3 - 2'000;
    area_write next;
    next.area = draw_held(index, random);
    next.key = model_.size();
    next.what = area_write::kind::lease;
    for (std::int64_t turn = 0; turn <= renewals && problems_.empty(); ++turn) {
        auto has = look(index, next.area);
        if (!has) return;
        replica opened = at(index)->area(model_.name(next.area));
        if (turn > 0 && std::ranges::count(model_.leases_in(opened, has->writes), next.key) == 0)
            return;
        next.number = model_.size();
        next.seen = has->writes;
        next.moment_ms = wall_ms() + (turn == renewals ? long_lease_ms : life_ms);
        if (!commit_parts(index, {next}, random) || turn == renewals) return;
        if (turn == 0) {
            run_ms(1'000);
            cut_off({index}, renewals * pause_ms + 1'000);
            if (life_ms < long_lease_ms && random.chance(0.5))
                return drop_while_touched(index, next, random);
        }
        next.what = area_write::kind::renew;
        std::int64_t awake_ms = std::min<std::int64_t>(pause_ms, 25'000);
        sleep_ms(pause_ms - awake_ms);
        run_ms(awake_ms);
    }
}

// The member writes to the lease, and an office removes it meanwhile. What is left must still expire.
void area_world::drop_while_touched(std::size_t index, area_write lease, random_generator& random) {
    for (std::size_t writer : {index, (index + 1) % drawn_.full}) {
        auto has = look(writer, lease.area);
        if (!has) return;
        replica opened = at(writer)->area(model_.name(lease.area));
        if (std::ranges::count(model_.leases_in(opened, has->writes), lease.key) == 0) return;
        lease.what = writer == index ? area_write::kind::touch : area_write::kind::drop;
        lease.number = model_.size();
        lease.seen = has->writes;
        (void)commit_parts(writer, {lease}, random);
    }
}

// All machines are suspended, because simulating them for an hour would take too long.
void area_world::sleep_ms(std::int64_t ms) {
    if (ms == 0) return;
    disturb(ms);
    std::int64_t began_ms = cluster_.now_ms();
    for (std::int64_t left = ms; left > 0; left -= 1'000) {
        for (const auto& one : cluster_.all()) {
            if (one->active()) one->pause();
        }
        run_ms(std::min<std::int64_t>(left, 1'000));
    }
    for (const auto& one : cluster_.all()) {
        if (one->paused()) one->resume();
    }
    for (member_state& m : members_) {
        if (m.full_until_ms >= began_ms) m.full_until_ms += ms;
    }
}

// In a linked cluster expired objects are soon removed.
void area_world::check_expired() {
    if (!options_.has(feature::expiry)) return;
    sleep_ms(long_lease_ms + clock_error_ms);
    run_ms(120'000);
    await_equal(false);
    for (std::size_t area = 0; area < model_.areas() && problems_.empty(); ++area) {
        // Without a list of members, nobody knows that a distant gateway does not hold the area.
        if (!drawn_.plan && holders(area).size() < members_.size()) continue;
        auto awaits_device = [&](host* office) {
            const auto status = (*office)->area(model_.name(area)).status();
            return status && status->expiry_waits.find("has changes that have not arrived") !=
                                 std::string::npos;
        };
        if (!setting_.losses.empty() && std::ranges::any_of(setting_.offices, awaits_device))
            continue;
        for (std::size_t index : holders(area)) {
            auto status = at(index)->area(model_.name(area)).status();
            if (status && status->expired_objects == 0) continue;
            note_links(area);
            return problem(place(index, area) + " keeps objects that have expired: " +
                           (status ? status->expiry_waits : to_string(status.error())));
        }
    }
}

// Messages and presence.

void area_world::announce(std::size_t index, random_generator& random) {
    if (options_.presence) return; // the chatter would take it for one of its own
    std::size_t area = draw_held(index, random);
    for (std::size_t other : holders(area)) {
        if (other != index && at(other).active() && random.chance(0.7)) listen(other, area);
    }
    run_ms(random.chance(0.5) ? 0 : random.between(1, 1'000));
    auto part = draw_write(index, area, false, random);
    if (!part) return;
    part->number = model_.size();
    if (!commit_parts(index, {*part}, random)) return;
    replica opened = at(index)->area(model_.name(area));
    if (random.chance(0.5)) return (void)opened.publish("wrote", std::to_string(part->number));
    (void)opened.presence().put("wrote", static_cast<std::int64_t>(part->number));
    after_ms(3'000, [this, index, area, life = members_[index].life] {
        if (members_[index].life == life && at(index).up() && held(index, area).is != tenure::none)
            (void)at(index)->area(model_.name(area)).presence().clear();
    });
}

// Whoever is told of a write reads it, or is answered not_here_yet.
void area_world::listen(std::size_t index, std::size_t area) {
    auto opened = at(index)->open_area(model_.name(area));
    if (!opened) return;
    auto told = [this, index, area, here = opened->get()](const std::string& by, std::size_t write,
                                                          const char* how) {
        if (!rolled_back_.empty() || held(index, area).is != tenure::held) return;
        auto has = here->set<std::int64_t>("journal").contains(static_cast<std::int64_t>(write));
        ++counts_["told"];
        if (has && !*has)
            problem(place(index, area) + " gets " + how + " of " + by +
                    " before the earlier write " + std::to_string(write));
    };
    auto heard = (*opened)->on_message("wrote", [told](const message_event& one) {
        told(one.member, std::stoul(one.text), "a message");
    });
    auto seen = (*opened)->on_presence([told](const presence_event& one) {
        if (auto write = one.get<std::int64_t>("wrote"))
            told(one.member, static_cast<std::size_t>(*write), "the presence");
    });
    if (!heard || !seen) return;
    std::vector<scoped_subscription> subscriptions;
    subscriptions.push_back(std::move(*heard));
    subscriptions.push_back(std::move(*seen));
    keep_watch(index, *opened, std::move(subscriptions));
}

// When a release ends, a majority of the remaining holders has on its disks what the member had. The member
// may not have heard of some gateways, but with a list of members it knows all offices.
void area_world::check_majority(std::size_t index, std::size_t area, const version_vector& had) {
    if (!options_.has(feature::majority) || !drawn_.plan || disks_lost() > 0) return;
    std::size_t disks = 0;
    for (std::size_t other : holders(area)) {
        auto status = at(other).active() ? at(other)->area(model_.name(area)).status()
                                         : fail(errc::closed, "down");
        disks += !status || status->durable.covers(had) ? 1 : 0;
    }
    if (2 * disks > drawn_.full) return;
    problem(place(index, area) + " is released while only " + std::to_string(disks) +
            " disks have it, beside " + std::to_string(drawn_.full) + " offices");
}

} // namespace weft::sim
