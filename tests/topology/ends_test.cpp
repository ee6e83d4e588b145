#include "tests/topology/crowd.hpp"
#include "topology/cost.hpp"
#include "topology/link_graph.hpp"
#include "topology/picture.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <array>
#include <map>

// Plans put full members inside and partial ones at the ends.
namespace weft {
namespace {

std::vector<plan_shape> computed_shapes() {
    constexpr std::array simple{plan_kind::mesh, plan_kind::star, plan_kind::tree};
    std::vector<plan_shape> out;
    for (std::uint32_t r : {1U, 2U, 3U}) {
        for (plan_kind kind : simple) {
            out.push_back({.kind = kind, .hub = "node-3", .fan_out = 2, .redundancy = r});
            out.push_back({.kind = plan_kind::regions,
                           .fan_out = 2,
                           .redundancy = r,
                           .inside = kind,
                           .between = kind});
        }
    }
    return out;
}

// Of `count` members the first `full` are full.
std::vector<member> mixed_crowd(std::size_t count, std::size_t full) {
    std::vector<member> out = tests::crowd(count, count);
    for (std::size_t i = full; i < count; ++i) out[i].partial = true;
    return out;
}

member named_member(const std::string& name, bool partial, const std::string& region = "") {
    return {.name = name, .url = "tcp://" + name, .region = region, .partial = partial};
}

using name_list = std::vector<std::string>;

BOOST_AUTO_TEST_SUITE(ends_test)

BOOST_AUTO_TEST_CASE(partial_members_are_linked_with_full_ones_and_carry_nothing) {
    for (std::size_t full : {1U, 2U, 5U, 20U}) {
        for (const plan_shape& shape : computed_shapes()) {
            std::vector<member> all = mixed_crowd(30, full);
            link_plan made = plan(all, shape, 1).value();
            link_graph graph(all, made);
            for (std::size_t i = full; i < all.size(); ++i) {
                BOOST_TEST(graph.links_of(i) >= std::min<std::size_t>(shape.redundancy, full));
                BOOST_TEST(!graph.relays(i));
                for (std::size_t j = full; j < i; ++j)
                    BOOST_TEST(!made.linked(all[i].name, all[j].name));
            }
            link_graph::ways ways;
            for (std::size_t origin = 0; origin < all.size(); ++origin) {
                graph.find_ways(origin, ways);
                BOOST_TEST(ways.order.size() == all.size());
                for (std::size_t stop : ways.before) BOOST_TEST((stop < full || stop == origin));
            }
            all.resize(full);
            link_plan inside = plan(all, shape, 1).value();
            BOOST_TEST(link_graph(all, made).links() == inside.links().size());
            for (const planned_link& link : inside.links())
                BOOST_TEST(made.linked(link.dialer, link.acceptor));
        }
    }
}

BOOST_AUTO_TEST_CASE(deaths_below_the_redundancy_cut_no_partial_member_off) {
    random_generator random(3);
    for (const plan_shape& shape : computed_shapes()) {
        for (int attempt = 0; attempt < 10; ++attempt) {
            std::vector<member> all = mixed_crowd(25, 5);
            all[random.below(5)].down = true;
            link_plan made = plan(all, shape, 1).value();
            std::erase_if(all, [](const member& m) { return m.down; });
            for (std::uint32_t death = 1; death < shape.redundancy; ++death)
                all.erase(all.begin() + static_cast<std::ptrdiff_t>(random.below(5 - death)));
            BOOST_TEST(cost_of(all, made).cut_off == 0U);
        }
    }
}

BOOST_AUTO_TEST_CASE(without_a_full_member_the_plan_is_as_if_all_were_full) {
    for (const plan_shape& shape : computed_shapes()) {
        BOOST_TEST((plan(mixed_crowd(12, 0), shape, 1).value() ==
                    plan(mixed_crowd(12, 12), shape, 1).value()));
        BOOST_TEST(check_possible(mixed_crowd(12, 0), shape).has_value());
    }
}

BOOST_AUTO_TEST_CASE(a_mesh_links_a_partial_member_with_all_full_ones) {
    link_plan made = plan(mixed_crowd(6, 3), plan_kind::mesh, 1).value();
    BOOST_TEST(made.neighbours("node-4") == (name_list{"node-0", "node-1", "node-2"}));
    BOOST_TEST(sole_servers(mixed_crowd(6, 3), made).empty());
}

BOOST_AUTO_TEST_CASE(a_partial_member_is_refused_as_hub_and_replaced_if_it_is_one) {
    std::vector<member> all = mixed_crowd(4, 1);
    plan_shape star{.kind = plan_kind::star, .hub = "node-2"};
    auto refused = check_possible(all, star);
    BOOST_REQUIRE(!refused);
    BOOST_TEST(refused.error().detail.find("partial") != std::string::npos);
    link_plan made = plan(all, star, 1).value();
    BOOST_TEST(cost_of(all, made).busiest == "node-0");
    BOOST_TEST(sole_servers(all, made).size() == 3U);
    BOOST_TEST(sole_servers(all, made).at("node-2") == "node-0");
    BOOST_TEST(picture_of(all, made, "", {}, false).find("node-2, partial") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(a_tree_spreads_partial_members_and_a_death_moves_only_its_own) {
    std::vector<member> all = mixed_crowd(404, 4);
    for (member& one : all) one.cost = 1;
    auto before = sole_servers(all, plan(all, plan_kind::tree, 1).value());
    all[0].down = true;
    auto after = sole_servers(all, plan(all, plan_kind::tree, 1).value());
    std::map<std::string, int> served;
    for (const auto& [name, server] : before) {
        ++served[server];
        BOOST_TEST((after.at(name) == server) == (server != "node-0"));
    }
    BOOST_TEST(served.size() == 4U);
    for (const auto& [server, count] : served) BOOST_TEST((count > 70 && count < 130), server);
}

BOOST_AUTO_TEST_CASE(a_region_without_a_full_member_is_served_from_another) {
    std::vector<member> all{named_member("berlin", false, "eu"), named_member("lima", false, "sa"),
                            named_member("shop", true, "eu"), named_member("ship", true, "sea")};
    link_plan made = plan(all, plan_kind::regions, 1).value();
    BOOST_TEST(made.neighbours("shop") == name_list{"berlin"});
    BOOST_TEST(made.neighbours("ship").size() == 1U);
    all[0].down = true;
    BOOST_TEST(plan(all, plan_kind::regions, 1)->linked("shop", "lima"));
}

BOOST_AUTO_TEST_CASE(a_partial_member_that_only_dials_needs_a_full_one_that_listens) {
    std::vector<member> all{named_member("office", false), named_member("gw1", true),
                            named_member("gw2", true)};
    all[1].url.clear();
    BOOST_TEST(plan(all, plan_kind::star, 1).has_value());
    all[0].url.clear();
    auto refused = plan(all, plan_kind::star, 1);
    BOOST_REQUIRE(!refused);
    BOOST_TEST(refused.error().detail.find("'gw1'") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(listed_links_stay_and_lead_through_a_partial_member_where_they_must) {
    std::vector<member> all{named_member("office", false), named_member("gateway", true),
                            named_member("sensor", true)};
    plan_shape chain{.kind = plan_kind::links,
                     .links = {{"gateway", "office"}, {"sensor", "gateway"}}};
    link_plan made = plan(all, chain, 1).value();
    BOOST_TEST((made.links() == chain.links));
    BOOST_TEST(cost_of(all, made).hops_max == 2U);
    BOOST_TEST(link_graph(all, made).relays(1));
    BOOST_TEST(sole_servers(all, made).at("gateway") == "office");
    BOOST_TEST(sole_servers(all, made).at("sensor") == "gateway");
}

BOOST_AUTO_TEST_CASE(a_mesh_gives_a_metered_member_one_link_to_a_member_that_is_up) {
    for (bool partial : {false, true}) {
        std::vector<member> all{named_member("a", false), named_member("b", false),
                                named_member("c", false), named_member("ship", partial),
                                named_member("van", partial)};
        all[3].metered = all[4].metered = true;
        link_plan made = plan(all, plan_kind::mesh, 1).value();
        BOOST_TEST(made.links().size() == 3U + 2U);
        BOOST_TEST(!made.linked("ship", "van"));
        const std::string first = made.neighbours("van").at(0);
        std::ranges::find(all, first, &member::name)->down = true;
        name_list next = plan(all, plan_kind::mesh, 2)->neighbours("van");
        BOOST_TEST((next.size() == 1 && next.front() != first));
        BOOST_TEST(plan(all, {.redundancy = 2}, 3)->neighbours("van").size() == 2U);
    }
    std::vector<member> fleet = tests::crowd(4, 4);
    for (member& one : fleet) one.metered = true;
    BOOST_TEST(plan(fleet, plan_kind::mesh, 1)->links().size() == 6U);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft
