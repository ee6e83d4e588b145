#include "replica/member/election_waits.hpp"

#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/detours/areas_wait.hpp"
#include "replica/member/local_member.hpp"
#include "replica/runtime/driver.hpp"

#include <memory>
#include <utility>

namespace weft {
namespace {

// Ends a wait of several parts, with the first failure.
struct parts_left {
    std::size_t count = 0;
    election_callback done;

    void end_one(const result<void>& outcome) {
        if ((--count == 0 || !outcome) && done) std::exchange(done, nullptr)(outcome);
    }
};

} // namespace

election_callback election_waits::in_own_task(election_callback then) const {
    return [weak = common_.weak_from_this(), then = std::move(then)](const result<void>& outcome) {
        const auto common = weak.lock();
        if (!common || common->closed()) return;
        common->run().post([weak, then, outcome] {
            if (const auto still = weak.lock(); still && !still->closed()) then(outcome);
        });
    };
}

// The wait for the common area brings the news of a member's first named area. Once there are some, both
// waits run together, which saves a round trip.
void election_waits::wait(const await_member& what, const election_callback& done) {
    auto end_part = [left = std::make_shared<parts_left>(parts_left{2, done})](
                        const result<void>& outcome) { left->end_one(outcome); };
    local_member& member = local_member_of(common_);
    auto wait_in_areas = [&member, what, then = in_own_task(end_part)] {
        when_peer_in_areas(member.areas(), member.detours(), what.name, what.what, what.until,
                           then);
    };
    const bool has_areas = member.areas().in_use();
    if (has_areas) wait_in_areas();
    const election_callback after_common = in_own_task([=](const result<void>& outcome) {
        end_part(outcome);
        if (!has_areas && outcome) wait_in_areas();
    });
    common_.with_core([&](core& c) {
        c.wait_for_peer({c.links.peers.named(what.name), what.name}, what.what, common_.now(),
                        what.until, after_common);
    });
}

void election_waits::wait(const await_voters& what, const election_callback& done) {
    const auto left = std::make_shared<parts_left>(parts_left{1, done});
    const election_callback end_part =
        in_own_task([left](const result<void>& outcome) { left->end_one(outcome); });
    area_set& areas = local_member_of(common_).areas();
    auto wait_in = [&](driver& area) {
        if (is_settled(area, what.names)) return;
        ++left->count;
        area.with_core([&](core& c) {
            c.data.durability.wait_for_most_of(what.names, c.data.history.last_operation(),
                                               what.until, end_part);
        });
        if (!area.is_common()) areas.links().link_now(area.area());
    };
    wait_in(common_);
    for (const std::string& name : std::set(areas.open_names())) {
        if (const auto area = areas.engine_of(name); area && !area->closed()) wait_in(*area);
    }
    for (const std::string& name : std::set(closed_early_)) {
        const auto area = areas.open_engine(name);
        if (!area && areas.holds(name))
            return end_part(fail(area.error().code, "area '" + name + "': " + area.error().detail));
        if (area) wait_in(**area);
        closed_early_.erase(name);
    }
    end_part({});
}

bool election_waits::is_settled(driver& area, const std::vector<std::string>& voters) {
    return area.with_core([&](core& c) {
        const dot last = c.data.history.last_operation();
        const auto known = settled_.find(area.area());
        return (known != settled_.end() && known->second == last) ||
               c.data.durability.is_at_most_of(voters, last);
    });
}

// An area that opens knows nothing of its peers. What it wrote before was checked when it closed.
void election_waits::on_area_opened(driver& area) {
    if (closed_early_.erase(area.area()) > 0) return;
    settled_[area.area()] = area.with_core([](core& c) { return c.data.history.last_operation(); });
}

void election_waits::on_area_closes(driver& area, const std::vector<std::string>& voters) {
    if (!voters.empty() && !is_settled(area, voters)) closed_early_.insert(area.area());
    settled_.erase(area.area());
}

} // namespace weft
