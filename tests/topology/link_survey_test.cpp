#include "base/random.hpp"
#include "tests/seeds.hpp"
#include "topology/link_survey.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace weft {
namespace {

using name_set = std::set<std::string>;

// Members that are named by one letter, and whose maps are all up to date.
struct surveyed_cluster {
    using ends = std::pair<char, char>; // in order

    // Capital letters stand for partial members.
    void has_members(std::string_view letters) {
        for (const char one : letters) members.push_back({.name = {one}, .partial = one < 'a'});
        std::ranges::sort(members, {}, &member::name);
    }
    // "ab bc".
    void has_links(std::string_view pairs, bool are_wanted) {
        for (std::size_t at = 0; at + 1 < pairs.size(); at += 3)
            is_wanted[std::minmax(pairs[at], pairs[at + 1])] = are_wanted;
    }
    [[nodiscard]] std::vector<stated_link> stated_by(char one) const {
        std::vector<stated_link> out;
        for (const member& m : members) {
            const char peer = m.name[0];
            const auto link = is_wanted.find(std::minmax(one, peer));
            if (link == is_wanted.end()) continue;
            out.push_back(
                {.peer = m.name,
                 .nonce = static_cast<std::uint64_t>(peer),
                 .state = blocked.contains(link->first) ? link_state::blocked : link_state::open,
                 .relays = !without_record.contains(peer),
                 .is_unwanted = !link->second});
        }
        return out;
    }
    [[nodiscard]] link_survey at(char self, bool partial_joins = false) const {
        link_map map({self}, static_cast<std::uint64_t>(self));
        (void)map.own().state(stated_by(self));
        for (const member& m : members) {
            const char one = m.name[0];
            if (!without_record.contains(one))
                (void)map.apply(m.name, static_cast<std::uint64_t>(one), {0, 1, stated_by(one)}, 0);
        }
        return {members, {&self, 1}, map, partial_joins};
    }
    // The model: whom the full member reaches through full ones.
    [[nodiscard]] std::set<char> reached_from(char full) const {
        std::set<char> out{full};
        for (std::size_t round = 0; round < members.size(); ++round) {
            for (const auto& [link, wanted] : is_wanted) {
                if ((link.first >= 'a' && out.contains(link.first)) ||
                    (link.second >= 'a' && out.contains(link.second)))
                    out.insert({link.first, link.second});
            }
        }
        return out;
    }

    std::vector<member> members;
    std::map<ends, bool> is_wanted;
    std::set<ends> blocked;
    std::set<char> without_record;
};

BOOST_FIXTURE_TEST_SUITE(link_survey_test, surveyed_cluster)

BOOST_AUTO_TEST_CASE(all_members_may_close_their_spare_links_at_once) {
    random_generator random(seeds::unit);
    has_members("PQabcdefg");
    std::size_t closed = 0;
    for (int round = 0; round < 300; ++round) {
        is_wanted.clear();
        for (member& one : members) {
            one.metered = random.chance(0.2);
            for (const member& other : members) {
                if (one.name < other.name && random.chance(0.3))
                    is_wanted[{one.name[0], other.name[0]}] = random.chance(0.3);
            }
        }
        surveyed_cluster after = *this;
        for (const member& one : members) {
            for (const std::string& peer : at(one.name[0]).spare()) {
                BOOST_REQUIRE(!is_wanted.at(std::minmax(one.name[0], peer[0])));
                BOOST_REQUIRE(at(peer[0]).spare().contains(one.name));
                closed += after.is_wanted.erase(std::minmax(one.name[0], peer[0]));
            }
        }
        for (const char full : std::string_view("abcdefg")) {
            const std::set<char> reached = reached_from(full);
            BOOST_REQUIRE(after.reached_from(full) == reached);
            BOOST_REQUIRE(after.at(full).spare().empty());
            name_set missing;
            for (const member& m : members) {
                if (!reached.contains(m.name[0])) missing.insert(m.name);
            }
            BOOST_REQUIRE(at(full).missing() == missing);
        }
    }
    BOOST_TEST(closed > 300U);
}

BOOST_AUTO_TEST_CASE(links_rank_by_work_wish_price_and_names) {
    has_members("abc");
    has_links("ab ac bc", false);
    BOOST_TEST((at('c').spare() == name_set{"b"}));
    members[0].metered = true;
    BOOST_TEST((at('c').spare() == name_set{"a"}));
    has_links("ab ac", true);
    BOOST_TEST((at('c').spare() == name_set{"b"}));
    blocked = {{'a', 'b'}};
    BOOST_TEST(at('c').spare().empty());
}

BOOST_AUTO_TEST_CASE(a_partial_member_joins_nobody_unless_that_is_asked_for) {
    has_members("PQab");
    has_links("Pa Pb PQ", true);
    BOOST_TEST((at('a').missing() == name_set{"Q", "b"}));
    BOOST_TEST(at('P').missing().empty());
    BOOST_TEST((at('Q').missing() == name_set{"a", "b"}));
    BOOST_TEST(at('a', true).missing().empty());
    has_links("ab", false);
    BOOST_TEST(at('a').spare().empty());
    BOOST_TEST((at('a', true).spare() == name_set{"b"}));
}

BOOST_AUTO_TEST_CASE(ways_avoid_blocked_links_partial_members_and_those_without_records) {
    has_members("Pabcdmz");
    has_links("az aP Pz am mz ab bc cd dz", true);
    blocked = {{'a', 'z'}};
    without_record = {'m'};
    const std::map<std::string, std::string> ways = at('a').ways({0, {}});
    BOOST_TEST(ways.at("z") + ways.at("m") + ways.at("P") == "bmP");
}

BOOST_AUTO_TEST_CASE(a_dead_member_leaves_a_mesh_complete_and_a_broken_link_does_not) {
    has_members("abcd");
    has_links("ab ac bc", true);
    BOOST_TEST(at('a').not_linked_with_all().empty());
    has_links("ad bd", true);
    BOOST_TEST((at('a').not_linked_with_all() == name_set{"c", "d"}));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft
