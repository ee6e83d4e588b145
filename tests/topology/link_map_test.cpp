#include "base/limits.hpp"
#include "base/random.hpp"
#include "tests/seeds.hpp"
#include "topology/link_map.hpp"

#include <boost/test/unit_test.hpp>

namespace weft {
namespace {

// Members are named by one letter, which is also their nonce.
stated_link relay_link(char peer) {
    return {.peer = {peer}, .nonce = static_cast<std::uint64_t>(peer), .relays = true};
}

std::vector<stated_link> relay_links(std::string_view peers) {
    std::vector<stated_link> out;
    for (const char peer : peers) out.push_back(relay_link(peer));
    return out;
}

struct map_at_a {
    void hear(char origin, const std::vector<stated_link>& links, char source = 'b') {
        const auto how = map.apply({origin}, static_cast<std::uint64_t>(origin),
                                   {0, ++number, links}, static_cast<std::uint64_t>(source));
        BOOST_REQUIRE(how == link_record::outcome::applied);
        map.check_invariants();
    }
    // Each member, followed by the first one on its way.
    [[nodiscard]] std::string reached(way_over links = way_over::working_links) const {
        std::string out;
        for (const auto& [name, way] : map.reach(links).members) out += name + way.via + " ";
        return out;
    }

    link_map map{"a", 'a'};
    std::uint64_t number = 0;
};

BOOST_FIXTURE_TEST_SUITE(link_map_test, map_at_a)

// Holders pass a record on from any number to any other. Whatever number a holder has, its record must be
// what the origin stated under that number.
BOOST_AUTO_TEST_CASE(updates_give_the_origins_record_by_any_way) {
    random_generator random(seeds::unit);
    std::vector<link_record> holders(5);
    std::map<std::uint64_t, std::vector<stated_link>> stated;
    std::map<std::string, stated_link> now;
    std::size_t differences = 0;
    for (int step = 0; step < 20'000; ++step) {
        if (random.chance(0.3)) {
            const std::string peer = std::to_string(random.below(40));
            now[peer] = {peer, random.below(2), link_state::open};
            if (random.chance(0.6)) now.erase(peer);
            std::vector<stated_link> links;
            for (const auto& [name, link] : now) links.push_back(link);
            if (holders[0].state(links)) stated[holders[0].number()] = links;
        }
        const link_record& from = holders[random.below(5)];
        link_record& to = holders[1 + random.below(4)];
        if (random.chance(0.01)) to = {};
        if (to.number() >= from.number()) continue;
        const record_update update = from.since(to.number() - random.below(to.number() / 100 + 1));
        differences += update.from > 0 ? 1 : 0;
        BOOST_REQUIRE(to.apply(update) == link_record::outcome::applied);
        BOOST_REQUIRE(to.apply(update) == link_record::outcome::known);
        to.check_invariants();
        BOOST_REQUIRE(to.since(0).links == stated.at(to.number()));
    }
    BOOST_TEST(differences > 1'000U);
}

BOOST_AUTO_TEST_CASE(an_update_that_builds_on_a_missing_number_changes_nothing) {
    hear('b', relay_links("ac"));
    BOOST_TEST((map.apply("b", 'b', {2, 3, relay_links("d")}, 'b') == link_record::outcome::gap));
    BOOST_TEST((map.apply("c", 'c', {1, 2, {}}, 'b') == link_record::outcome::gap));
    BOOST_TEST((map.records().size() == 1 && map.find("b", 'b')->number() == 1));
}

BOOST_AUTO_TEST_CASE(the_last_record_of_a_dead_member_leads_nowhere) {
    map.own().state(relay_links("b"));
    hear('b', relay_links("ac"));
    BOOST_TEST(map.reach(way_over::any_links).missing == std::set<std::uint64_t>{'c'});
    hear('c', relay_links("bd"));
    hear('d', relay_links("c"));
    BOOST_TEST(reached() == "bb cb db ");
    BOOST_TEST((map.open_links() == std::vector<planned_link>{{"a", "b"}, {"b", "c"}, {"c", "d"}}));
    hear('d', relay_links("e")); // one end has withdrawn the link
    BOOST_TEST(reached() == "bb cb ");
    hear('b', relay_links("a"));
    BOOST_TEST(reached() == "bb ");

    const std::set<std::uint64_t> used = map.reach(way_over::any_links).relays;
    BOOST_TEST(map.forget_unused(used, 0).empty());
    BOOST_TEST(map.forget_unused(used, limits::map_forget_ms - 1).empty());
    BOOST_TEST(
        (map.forget_unused(used, limits::map_forget_ms) == std::vector<std::uint64_t>{'c', 'd'}));
    map.check_invariants();
}

BOOST_AUTO_TEST_CASE(the_record_of_an_earlier_process_is_not_followed) {
    map.own().state({{.peer = "b", .nonce = 2, .relays = true}});
    hear('b', relay_links("ac"));
    BOOST_TEST(reached() == "bb ");
}

BOOST_AUTO_TEST_CASE(blocked_links_edges_and_lag) {
    std::vector<stated_link> own = relay_links("bce");
    own[0].lag = 1;
    own[2].is_edge = true;
    map.own().state(own);
    hear('b', {relay_link('a'), {"d", 'd'}, {"f", 'f', link_state::blocked}});
    hear('c', {relay_link('a'), {"d", 'd'}, {.peer = "o", .nonce = 'o', .lag = 2}});
    hear('e', {relay_link('a'), {"g", 'g'}, {"s", 's', link_state::stopped}});
    BOOST_TEST(reached() == "bb cc dc ee ge oc ");
    BOOST_TEST(reached(way_over::any_links) == "bb cc dc ee fb ge oc ");
    BOOST_TEST(reached(way_over::no_edges) == "bb cc dc ee fb oc ");
    const map_reach found = map.reach(way_over::working_links);
    BOOST_TEST((found.members.at("o").lag == 2 && found.members.at("o").hops == 2));
    BOOST_TEST(found.stopped.count("s") == 1U);
}

BOOST_AUTO_TEST_CASE(one_neighbour_serves_a_reader) {
    auto serves = [&](std::string_view links_of_reader) {
        link_record reader;
        reader.state(relay_links(links_of_reader));
        return map.serves('o', reader);
    };
    hear('o', relay_links("Aab"), 'o');
    BOOST_TEST(!serves("ao")); // the origin does
    BOOST_TEST(serves("ab"));
    BOOST_TEST(!serves("Aa")); // the first of the common neighbours does
    hear('o', relay_links("x"), 'b');
    BOOST_TEST(!serves("ab")); // b had it earlier
    BOOST_TEST(serves("ac"));
}

BOOST_AUTO_TEST_CASE(the_number_of_records_is_bounded) {
    for (std::uint64_t nonce = 1'000; nonce < 1'100 + limits::map_records_max; ++nonce)
        map.apply("b", nonce, {0, 1, {}}, 'b');
    BOOST_TEST(map.records().size() == limits::map_records_max);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft
