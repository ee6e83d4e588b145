#include "base/random.hpp"
#include "election/bootstrap.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <map>
#include <set>

// Several members want to bootstrap the group of voters at once: at most one of them may, whatever arrives
// where and when.
using namespace weft;

namespace {

const std::vector<std::string> three = {"a", "b", "c"};

consent to(const std::string& initiator, std::uint64_t attempt = 1, bool again = false) {
    return {initiator, attempt, again};
}

// Members whose statements reach each other one by one, late and in any order between members.
struct undecided {
    explicit undecided(std::uint64_t seed, std::size_t count) : random(seed) {
        for (std::size_t i = 0; i < count; ++i) members.push_back(std::string(1, char('a' + i)));
    }
    void state(const std::string& who, const std::optional<consent>& what) {
        statements[who].push_back(what);
        learn(who, who, statements[who].size());
    }
    // `at` learns what `of` has stated so far, up to that many statements.
    void learn(const std::string& at, const std::string& of, std::size_t upto) {
        std::size_t& known = heard[{at, of}];
        if (upto <= known) return;
        known = upto;
        const std::optional<consent>& newest = statements[of][upto - 1];
        if (newest) {
            views[at][of] = *newest;
        } else {
            views[at].erase(of);
        }
    }
    // One member reacts to what it knows, as the elector does.
    void react(const std::string& who) {
        if (bootstrapped.contains(who)) return;
        consents& known = views[who];
        auto own = known.find(who);
        bool tries = own != known.end() && own->second.to == who;
        std::optional<consent> next = next_consent(known, who, members);
        if (tries && next->to == who) {
            if (lacking(known, who, members).size() * 2 < members.size()) bootstrapped.insert(who);
            return;
        }
        std::optional<consent> now = own == known.end() ? std::nullopt : std::optional(own->second);
        if (next != now) state(who, next);
    }
    std::string any() { return members[random.below(members.size())]; }

    random_generator random;
    std::vector<std::string> members;
    std::map<std::string, std::vector<std::optional<consent>>> statements;
    std::map<std::pair<std::string, std::string>, std::size_t> heard;
    std::map<std::string, consents> views;
    std::set<std::string> bootstrapped;
};

} // namespace

BOOST_AUTO_TEST_SUITE(bootstrap_consents)

BOOST_AUTO_TEST_CASE(a_member_consents_to_one_initiator_as_long_as_that_one_tries) {
    consents all{{"b", to("b", 2)}};
    BOOST_TEST((next_consent(all, "c", three) == to("b", 2)));
    all["c"] = to("b", 2);
    all["a"] = to("a", 1); // which would have come first
    BOOST_TEST((next_consent(all, "c", three) == to("b", 2)));
    BOOST_TEST((next_consent(all, "b", three) == to("a", 1)), "the later one yields");
    all["b"] = to("a", 1);
    BOOST_TEST((next_consent(all, "c", three) == to("a", 1)));
    all.erase("a");
    BOOST_TEST(!next_consent(all, "c", three).has_value());
    BOOST_TEST(!next_consent({{"x", to("x")}}, "c", three).has_value(), "x is no member");
}

BOOST_AUTO_TEST_CASE(an_initiator_that_begins_again_is_preferred) {
    consents all{{"a", to("a", 1)}, {"b", to("a", 1)}, {"c", to("c", 9, true)}};
    BOOST_TEST((next_consent(all, "b", three) == to("c", 9, true)));
    BOOST_TEST((next_consent(all, "a", three) == to("c", 9, true)));
}

BOOST_AUTO_TEST_CASE(a_lost_initiator_gives_way_only_to_another_that_begins_anew) {
    consents all{{"b", to("b", 1, true)}, {"c", to("b", 1, true)}};
    BOOST_TEST((without_lost(all, {"b"}) == all), "it may have founded its group");
    BOOST_TEST((without_lost(all, {}, true) == all), "it is linked");
    BOOST_TEST(!next_consent(without_lost(all, {"b"}, true), "c", three).has_value());
    all["a"] = to("a", 2);
    BOOST_TEST((without_lost(all, {"b"}) == all), "a does not begin anew");
    all["a"] = to("a", 2, true);
    BOOST_TEST((next_consent(all, "c", three) == to("b", 1, true)));
    BOOST_TEST((next_consent(without_lost(all, {"b"}), "c", three) == to("a", 2, true)));
}

BOOST_AUTO_TEST_CASE(most_members_are_more_than_half) {
    consents all{{"a", to("a")}, {"b", to("a", 7)}};
    BOOST_TEST(lacking(all, "a", three).size() == 2U, "b consented to another attempt");
    all["b"] = to("a");
    BOOST_TEST((lacking(all, "a", three) == std::vector<std::string>{"c"}));
    BOOST_TEST(lacking({}, "a", three).size() == 3U);
}

BOOST_AUTO_TEST_CASE(no_two_bootstrap_whatever_comes_late) {
    std::size_t bootstrapped = 0;
    for (std::uint64_t seed = 1; seed <= 5'000; ++seed) {
        undecided all(seed, 2 + seed % 4);
        std::uint64_t attempts = 0;
        for (int steps = 0; steps < 200; ++steps) {
            std::string who = all.any();
            std::string other = all.any();
            std::uint64_t what = all.random.below(20);
            if (what == 0 && !next_consent(all.views[who], who, all.members)) {
                ++attempts;
                all.state(who, to(who, attempts % 5 * 1'000 + attempts)); // clocks differ
            } else if (what == 1 && !all.bootstrapped.contains(who)) {
                auto own = all.views[who].find(who);
                if (own != all.views[who].end() && own->second.to == who)
                    all.state(who, std::nullopt); // it gives up
            } else if (what < 12) {
                std::size_t there = all.statements[other].size();
                all.learn(who, other, there - all.random.below(there + 1));
            } else {
                all.react(who);
            }
        }
        BOOST_REQUIRE_MESSAGE(all.bootstrapped.size() <= 1, "seed " << seed);
        bootstrapped += all.bootstrapped.size();
    }
    BOOST_TEST(bootstrapped > 500U);
}

BOOST_AUTO_TEST_SUITE_END()
