#include "election/voters.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>

// Who votes: a small odd number, from every region, changed one at a time.
using namespace weft;

namespace {

const std::vector<std::string> five = {"a", "b", "c", "d", "e"};

voter one(char name, std::uint64_t file = 1) {
    return {voter_id{static_cast<std::uint64_t>(name) * 10 + file}, std::string(1, name)};
}
std::vector<voter> some(const std::string& names) {
    std::vector<voter> out;
    for (char name : names) out.push_back(one(name));
    return out;
}
// All the changes from there on, as names.
std::string way(const std::string& from, const std::vector<std::string>& wanted,
                std::vector<voter> here) {
    std::vector<voter> now = some(from);
    std::string out;
    for (int steps = 0; steps < 20; ++steps) {
        auto next = next_voters(now, now.front().id, wanted, here);
        if (!next) return out;
        now = *next;
        std::string names;
        for (const voter& v : now) names += v.member;
        out += (out.empty() ? "" : " ") + names;
    }
    return out + " …";
}

// A leader's reviews. A member is here once it is wanted, unless it is away.
struct growing_cluster {
    std::vector<eligible_member> all;
    std::vector<voter> now = some("a");
    std::string away;

    void add(const std::string& region) {
        all.push_back({std::string(1, static_cast<char>('a' + all.size())), region});
    }
    void settle() {
        for (int review = 0; review < 40; ++review) {
            std::vector<voter> here;
            for (const eligible_member& m : all) {
                if (m.votes && away.find(m.name) == away.npos) here.push_back(one(m.name[0]));
            }
            auto wanted = spread_voters(all, now, "a", here);
            BOOST_TEST(wanted.size() <= 7U);
            for (eligible_member& m : all) m.votes = std::ranges::count(wanted, m.name) > 0;
            auto next = next_voters(now, one('a').id, wanted, here);
            BOOST_TEST((!next || review < 30), "the voters come to rest");
            now = next.value_or(now);
            for (const voter& v : now) BOOST_TEST(std::ranges::count(wanted, v.member) == 1);
        }
    }
    [[nodiscard]] std::size_t voters_in(const std::string& region) const {
        return static_cast<std::size_t>(std::ranges::count_if(all, [&](const eligible_member& m) {
            return m.region == region && std::ranges::count(now, m.name, &voter::member) > 0;
        }));
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(voters)

BOOST_AUTO_TEST_CASE(two_come_or_none) {
    BOOST_TEST(way("a", {"a", "b"}, some("b")).empty());
    BOOST_TEST(way("a", {"a", "b", "c"}, some("bc")) == "ab abc");
    BOOST_TEST(way("a", {"a", "b", "c", "d"}, some("bcd")) == "ab abc");
    BOOST_TEST(way("a", five, some("bcde")) == "ab abc abcd abcde");
}

BOOST_AUTO_TEST_CASE(who_is_wanted_no_more_goes_and_nobody_is_left_over) {
    BOOST_TEST(way("abc", {"a", "b"}, some("bc")) == "ab a");
    BOOST_TEST(way("abc", {"a", "b", "d"}, some("bd")) == "ab abd");
}

BOOST_AUTO_TEST_CASE(a_voter_that_is_away_stays) {
    BOOST_TEST(way("abc", {"a", "b", "c"}, some("b")).empty());
    BOOST_TEST(way("abcd", {"a", "b", "c", "d"}, some("bc")) == "abd");
}

BOOST_AUTO_TEST_CASE(a_lost_vote_file_makes_another_voter) {
    auto without = next_voters(some("abc"), one('a').id, {"a", "b", "c"}, {one('b'), one('c', 2)});
    BOOST_REQUIRE(without.has_value());
    BOOST_TEST((*without == some("ab")));
    auto again = next_voters(*without, one('a').id, {"a", "b", "c"}, {one('b'), one('c', 2)});
    BOOST_REQUIRE(again.has_value());
    BOOST_TEST((std::find(again->begin(), again->end(), one('c', 2)) != again->end()));
}

BOOST_AUTO_TEST_CASE(regions_take_turns_and_who_votes_stays) {
    std::vector<eligible_member> all;
    for (int i = 0; i < 8; ++i) {
        std::string number = std::to_string(i);
        all.push_back({"oslo" + number, "north", 100, false});
        all.push_back({"rome" + number, "south", 100, false});
    }
    all.push_back({"lima", "west", 50, false});
    std::vector<std::string> chosen = choose_voters(all);
    BOOST_TEST(chosen.size() == 7);
    BOOST_TEST(std::count(chosen.begin(), chosen.end(), "lima") == 1);
    BOOST_TEST(std::count_if(chosen.begin(), chosen.end(),
                             [](const std::string& n) { return n.starts_with("rome"); }) == 3);
    all[12].votes = true; // oslo6
    chosen = choose_voters(all);
    BOOST_TEST(chosen.front() == "oslo6");
}

BOOST_AUTO_TEST_CASE(three_regions_of_any_size_bear_the_loss_of_one) {
    for (int shape = 0; shape < 2 * 8 * 4 * 4; ++shape) {
        growing_cluster c;
        for (auto [region, size] :
             {std::pair{"x", shape / 2 % 8}, {"y", shape / 16 % 4}, {"z", shape / 64}}) {
            for (int i = 0; i <= size; ++i) {
                c.add(region);
                if (shape % 2 == 0) c.settle();
            }
        }
        c.settle();
        BOOST_TEST(c.now.size() % 2 == 1U);
        for (const char* region : {"x", "y", "z"})
            BOOST_TEST(2 * c.voters_in(region) < c.now.size(), "shape " << shape);
    }
}

BOOST_AUTO_TEST_CASE(no_voter_gives_way_while_another_is_away) {
    growing_cluster c;
    c.away = "f";
    for (const char* region : {"x", "x", "x", "y", "y", "z"}) c.add(region);
    c.settle();
    BOOST_TEST((c.now == some("abcde")));
    c.away = "d";
    c.settle();
    BOOST_TEST((c.now == some("abcde")));
    c.away.clear();
    c.settle();
    BOOST_TEST((c.now == some("abdef")));
}

BOOST_AUTO_TEST_CASE(a_member_without_a_region_is_no_third_region) {
    growing_cluster c;
    for (const char* region : {"x", "x", "x", "x", "y", ""}) c.add(region);
    c.settle();
    BOOST_TEST(c.now.size() == 5U);
}

BOOST_AUTO_TEST_SUITE_END()
