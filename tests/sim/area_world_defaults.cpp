#include "tests/sim/area_world.hpp"

#include <algorithm>

// Clients that read, and write a default if they find nothing. A default must never replace a value that the
// cluster has.
namespace weft::sim {

void area_world::write_settings(const std::vector<std::size_t>& areas) {
    for (std::size_t area : areas) {
        auto set =
            at(0)->area(model_.name(area)).lww_register<std::string>("setting").set("chosen");
        if (!set) return problem(place(0, area) + ": no setting: " + to_string(set.error()));
    }
}

// Before the first step, each holder of these areas has their stock and a setting on its disk.
void area_world::spread_settings(const std::vector<std::size_t>& areas) {
    auto is_spread = [this](std::size_t area) {
        return std::ranges::all_of(holders(area), [&](std::size_t index) {
            replica opened = at(index)->area(model_.name(area));
            auto status = opened.status();
            return opened.lww_register("setting").exists().value_or(false) && status &&
                   status->durable.covers(status->vector);
        });
    };
    for (int turn = 0; !std::ranges::all_of(areas, is_spread); ++turn) {
        if (turn == 60) return problem("the settings do not reach all holders");
        run_ms(1'000);
    }
    with_setting_.insert(areas.begin(), areas.end());
}

// The setting and the stock exist. So a transaction finds them, or is refused.
void area_world::write_guarded(std::size_t index, std::size_t area) {
    std::size_t wiped = 0;
    for (std::size_t office = 0; office < drawn_.full; ++office)
        wiped += members_[office].wiped ? 1 : 0;
    // An office that starts empty believes the first office that it meets.
    if (wiped >= std::min<std::size_t>(drawn_.full, 2)) return;
    if (!with_setting_.contains(area) || held(index, area).is != tenure::held ||
        !at(index).active())
        return;
    bool of_stock = random_.chance(0.5);
    bool missed = false;
    auto made = at(index)->area(model_.name(area)).transact([&](transaction& t) -> result<void> {
        auto there =
            of_stock ? t.bounded_counter("stock").exists() : t.lww_register("setting").exists();
        if (!there) return fail(there.error());
        missed = !*there;
        if (!missed) return {};
        return of_stock ? t.bounded_counter("stock").create_at_least(0, area_model::first_stock)
                        : t.lww_register<std::string>("setting").set("default");
    });
    if (!made && made.error().code == errc::not_here_yet) ++counts_["guards refused"];
    if (made && missed) {
        problem(place(index, area) +
                (of_stock ? " creates the stock again" : " replaces the setting by a default"));
    }
}

// A member has just started. A client's first look opens an area, and an open area waits in another way than
// one that nobody has asked for. So the clients begin at any time, and each area has its own.
void area_world::start_clients(std::size_t index) {
    constexpr std::int64_t last_ms = 10'000;
    for (std::size_t area : with_setting_) {
        if (area == 0) continue; // there, a new member believes any peer
        for (std::int64_t ms = random_.between(0, 1 << random_.below(12)); ms < last_ms;
             ms += 1 + random_.between(0, ms)) {
            after_ms(ms, [this, index, area, life = members_[index].life] {
                if (members_[index].life == life) write_guarded(index, area);
            });
        }
    }
}

// Each newcomer has met a member before the next one starts, but need not have anything of the areas. Members
// that meet only each other cannot know that the cluster has data.
void area_world::join_one_by_one() {
    for (std::size_t index = 1; index < members_.size() && problems_.empty(); ++index) {
        start(index);
        await_meeting(index, 0);
        if (random_.chance(0.5)) trouble_newcomer(index);
    }
    run_ms(12'000);
}

void area_world::await_meeting(std::size_t index, std::size_t earlier) {
    if (!cluster_.run_until([&] { return at(index).count("session.open") > earlier; }))
        problem(at(index).name() + " meets nobody");
}

// While its areas are on their way, the member loses its links or its process, or the first office is cut
// off.
void area_world::trouble_newcomer(std::size_t index) {
    std::int64_t latency_ms = drawn_.network.latency_us_max / 1'000;
    cluster_.run_ms(random_.between(0, 4 * latency_ms + drawn_.sync_ms_max + 1));
    ++counts_["troubled newcomer"];
    std::int64_t for_ms = random_.between(100, 6'000);
    if (random_.chance(0.4)) return cut_off({0}, for_ms);
    for (std::size_t other = 0; other < index; ++other)
        cluster_.network().cut(at(index).name(), at(other).name());
    cut_off({index}, for_ms);
    if (random_.chance(0.5)) return run_ms(for_ms);
    bool is_clean = random_.chance(0.5);
    is_clean ? stop(index) : take_down(index, random_.chance(0.5), 0);
    std::size_t meetings = at(index).count("session.open");
    start(index);
    run_ms(for_ms);
    if (!is_clean) await_meeting(index, meetings); // its disk may not have heard of the last one
}

} // namespace weft::sim
