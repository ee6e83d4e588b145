#include "tests/topology/crowd.hpp"
#include "topology/cost.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <map>
#include <set>

namespace weft {
namespace {

using tests::crowd;

std::vector<plan_shape> shapes() {
    std::vector<plan_shape> out;
    for (std::uint32_t r : {1U, 2U, 3U}) {
        out.push_back({.kind = plan_kind::mesh, .redundancy = r});
        out.push_back({.kind = plan_kind::star, .redundancy = r});
        out.push_back({.kind = plan_kind::star, .hub = "node-3", .redundancy = r});
        out.push_back({.kind = plan_kind::tree, .hub = "node-3", .fan_out = 2, .redundancy = r});
        for (std::uint32_t k : {2U, 8U})
            out.push_back({.kind = plan_kind::tree, .fan_out = k, .redundancy = r});
        for (plan_kind inside : {plan_kind::mesh, plan_kind::star, plan_kind::tree}) {
            for (plan_kind between : {plan_kind::mesh, plan_kind::star, plan_kind::tree}) {
                out.push_back({.kind = plan_kind::regions,
                               .fan_out = 2,
                               .redundancy = r,
                               .inside = inside,
                               .between = between});
            }
        }
    }
    return out;
}

std::string described(const plan_shape& s, std::size_t count) {
    return "kind " + std::to_string(static_cast<int>(s.kind)) + ", inside " +
           std::to_string(static_cast<int>(s.inside)) + ", between " +
           std::to_string(static_cast<int>(s.between)) + ", fan-out " + std::to_string(s.fan_out) +
           ", redundancy " + std::to_string(s.redundancy) + ", hub '" + s.hub + "', " +
           std::to_string(count) + " members";
}

std::size_t moved(const link_plan& before, const link_plan& after) {
    return static_cast<std::size_t>(
        std::count_if(after.links().begin(), after.links().end(),
                      [&](const planned_link& l) { return !before.linked(l.dialer, l.acceptor); }));
}

BOOST_AUTO_TEST_SUITE(plans_test)

BOOST_AUTO_TEST_CASE(any_deaths_below_the_redundancy_cut_nobody_off) {
    random_generator random(7);
    for (std::size_t count : {1U, 2U, 3U, 5U, 9U, 23U, 60U}) {
        for (const plan_shape& shape : shapes()) {
            std::vector<member> all = crowd(count, count);
            for (member& one : all) {
                if (one.name != "node-3" && random.chance(0.1)) one.down = true;
            }
            link_plan made = plan(all, shape, 1).value();
            for (int attempt = 0; attempt < 10; ++attempt) {
                std::vector<member> left;
                std::copy_if(all.begin(), all.end(), std::back_inserter(left),
                             [](const member& m) { return !m.down; });
                for (std::uint32_t death = 1; death < shape.redundancy && left.size() > 1; ++death)
                    left.erase(left.begin() +
                               static_cast<std::ptrdiff_t>(random.below(left.size())));
                if (left.empty()) continue;
                BOOST_TEST(cost_of(left, made).cut_off == 0U, described(shape, count));
            }
        }
    }
}

BOOST_AUTO_TEST_CASE(the_order_of_the_members_does_not_matter) {
    for (const plan_shape& shape : shapes()) {
        std::vector<member> all = crowd(40, 1);
        link_plan made = plan(all, shape, 1).value();
        std::reverse(all.begin(), all.end());
        BOOST_TEST((plan(all, shape, 1).value() == made), described(shape, 40));
    }
}

BOOST_AUTO_TEST_CASE(a_star_has_the_hub_that_was_named_and_without_it_the_cheapest) {
    std::vector<member> all = crowd(6, 1, 1);
    for (member& one : all) one.cost = 5;
    all[4].cost = 1;
    auto hub = [&](const plan_shape& shape) {
        return cost_of(all, plan(all, shape, 1).value()).busiest;
    };
    BOOST_TEST(hub({.kind = plan_kind::star}) == "node-4");
    BOOST_TEST(hub({.kind = plan_kind::star, .hub = "node-2"}) == "node-2");
    all[2].down = true;
    BOOST_TEST(hub({.kind = plan_kind::star, .hub = "node-2"}) == "node-4");
    BOOST_TEST(hub({.kind = plan_kind::star, .hub = "nobody"}) == "node-4");
}

BOOST_AUTO_TEST_CASE(a_tree_is_shallow_and_nobody_has_more_below_than_the_fan_out) {
    for (std::uint32_t fan_out : {2U, 8U, 30U}) {
        std::vector<member> all = crowd(1'000, 3);
        link_plan tree = plan(all, {.kind = plan_kind::tree, .fan_out = fan_out}, 1).value();
        BOOST_TEST(tree.links().size() == 999U);
        plan_cost cost = cost_of(all, tree);
        BOOST_TEST(cost.links_of_busiest <= fan_out + 1);
        std::uint32_t depth = 0; // of a tree whose places are all taken
        for (std::size_t places = 1, level = 1; places < all.size(); ++depth)
            places += level *= fan_out;
        BOOST_TEST(cost.hops_max <= 2 * (depth + 3), "fan-out " << fan_out);
    }
}

BOOST_AUTO_TEST_CASE(a_tree_has_the_root_that_was_named_if_that_can_be_dialed) {
    std::vector<member> members = crowd(40, 1);
    members[3].cost = 10;
    plan_shape shape{.kind = plan_kind::tree, .fan_out = 2};
    const link_plan unrooted = plan(members, shape, 0).value();
    shape.hub = members[3].name;
    const link_plan rooted = plan(members, shape, 0).value();
    BOOST_TEST(rooted.neighbours(shape.hub).size() == 2U);
    BOOST_TEST(std::ranges::count(rooted.links(), shape.hub, &planned_link::dialer) == 0);
    for (const tree_root unused : {tree_root::waits, tree_root::ignored}) {
        plan_shape other = shape;
        other.root = unused;
        BOOST_TEST((plan(members, other, 0).value() == unrooted));
    }
    plan_shape regions{.kind = plan_kind::regions, .fan_out = 2, .inside = plan_kind::tree};
    const link_plan by_gateways = plan(members, regions, 0).value();
    regions.hub = shape.hub;
    BOOST_TEST((plan(members, regions, 0).value() == by_gateways));
    members[3].url.clear();
    BOOST_TEST(plan(members, shape, 0)->neighbours(shape.hub).size() == 1U);
}

BOOST_AUTO_TEST_CASE(who_only_dials_is_below_one_that_can_be_dialed) {
    std::vector<member> all = crowd(50, 5);
    for (std::size_t i = 0; i < all.size(); i += 2) all[i].url.clear();
    for (plan_shape shape : shapes()) {
        if (shape.kind == plan_kind::mesh || shape.inside == plan_kind::mesh) continue;
        shape.hub.clear();
        link_plan made = plan(all, shape, 1).value();
        for (const planned_link& link : made.links())
            BOOST_TEST(std::stoi(link.acceptor.substr(5)) % 2 == 1, described(shape, 50));
    }
}

BOOST_AUTO_TEST_CASE(the_gateways_of_a_region_are_replaced) {
    std::vector<member> all = crowd(30, 9);
    plan_shape shape{.kind = plan_kind::regions, .inside = plan_kind::star};
    std::map<std::string, std::string> region;
    for (const member& m : all) region[m.name] = m.region;
    auto gateways = [&] {
        std::set<std::string> out;
        link_plan made = plan(all, shape, 1).value();
        for (const planned_link& l : made.links()) {
            if (region[l.dialer] == region[l.acceptor]) continue;
            out.insert(l.dialer);
            out.insert(l.acceptor);
        }
        return out;
    };
    std::set<std::string> before = gateways();
    BOOST_TEST(before.size() == 3U);
    for (member& m : all) m.down = m.name == *before.begin();
    std::set<std::string> after = gateways();
    BOOST_TEST(after.size() == 3U);
    BOOST_TEST(!after.contains(*before.begin()));
}

BOOST_AUTO_TEST_CASE(listed_links_are_those_of_members) {
    std::vector<member> all = crowd(4, 1);
    all[0].url.clear();
    plan_shape shape{.kind = plan_kind::links,
                     .links = {{"node-1", "node-0"},
                               {"node-1", "node-2"},
                               {"node-2", "node-1"},
                               {"node-2", "gone"},
                               {"node-3", "node-3"}}};
    std::vector<planned_link> expected{{"node-0", "node-1"}, {"node-1", "node-2"}};
    BOOST_TEST((plan(all, shape, 1).value().links() == expected));
}

BOOST_AUTO_TEST_CASE(a_death_moves_one_link_in_a_hundred_at_most) {
    std::vector<member> all = crowd(10'000, 2, 20);
    for (const plan_shape& shape :
         {plan_shape{.kind = plan_kind::star}, plan_shape{.kind = plan_kind::tree},
          plan_shape{.kind = plan_kind::regions, .inside = plan_kind::tree}}) {
        link_plan before = plan(all, shape, 1).value();
        std::string busiest = cost_of(all, before).busiest;
        std::vector<member> by_links;
        for (std::size_t i = 0; i < all.size(); i += 500) by_links.push_back(all[i]);
        for (const std::string& near : before.neighbours(busiest)) { // the worst in a tree
            if (by_links.size() < 40) by_links.push_back({.name = near});
        }
        for (const member& dead : by_links) {
            if (dead.name == busiest) continue;
            std::vector<member> left = all;
            auto at = std::find_if(left.begin(), left.end(),
                                   [&](const member& m) { return m.name == dead.name; });
            at->down = true;
            BOOST_TEST(moved(before, plan(left, shape, 2).value()) <= before.links().size() / 100);
            left.erase(at);
            BOOST_TEST(moved(before, plan(left, shape, 2).value()) <= before.links().size() / 100);
        }
    }
}

BOOST_AUTO_TEST_CASE(a_shape_that_makes_no_sense_is_refused) {
    for (const plan_shape& shape :
         {plan_shape{.kind = plan_kind::tree, .fan_out = 1}, plan_shape{.redundancy = 0},
          plan_shape{.kind = plan_kind::regions, .inside = plan_kind::regions},
          plan_shape{.kind = plan_kind::regions, .between = plan_kind::links}}) {
        BOOST_TEST((plan(crowd(3, 1), shape, 1).error().code == errc::invalid_argument));
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft
