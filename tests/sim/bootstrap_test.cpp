#include "recovery/disk/identity.hpp"
#include "tests/sim/electing_story.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>

#include <array>
#include <deque>

// A primary is enabled at several members at once, while some are away or cut off. Every
// command gets an answer, and no two members are the primary at one time.
namespace weft::sim {
namespace {

constexpr auto worlds = [] {
    std::array<std::uint64_t, 60> out{};
    for (std::size_t i = 0; i < out.size(); ++i) out[i] = i + 1;
    return out;
}();

struct initiators : electing {
    using electing::electing;

    struct asked {
        std::string where;
        std::int64_t at_ms = 0;
        std::optional<result<void>> answer;
    };
    asked& ask(host& at, bool again = false) {
        asked& one = all_asked.emplace_back();
        one.where = at.name();
        one.at_ms = now_ms();
        at->enable_primary({}, again, [&one](result<void> done) { one.answer = std::move(done); });
        return one;
    }
    // Who says now that it is the primary; its lease has not ended.
    [[nodiscard]] std::string primaries() const {
        std::string out;
        for (const auto& one : all()) {
            if (one->active() && (*one)->primary().here) out += one->name();
        }
        return out;
    }
    void watch_ms(std::int64_t ms) {
        for (std::int64_t end = now_ms() + ms; now_ms() < end && problems.empty();) {
            run_ms(2);
            if (std::string now = primaries(); now.size() > 1)
                problems.push_back(now + " are primaries at once");
        }
    }
    [[nodiscard]] bool all_answered() const {
        return std::all_of(all_asked.begin(), all_asked.end(),
                           [](const asked& one) { return one.answer.has_value(); });
    }
    [[nodiscard]] std::size_t successes() const {
        return static_cast<std::size_t>(
            std::count_if(all_asked.begin(), all_asked.end(),
                          [](const asked& one) { return one.answer && *one.answer; }));
    }

    std::deque<asked> all_asked;
};

} // namespace

BOOST_AUTO_TEST_SUITE(simulated_bootstrap)

BOOST_DATA_TEST_CASE(never_two_primaries_wherever_they_are_enabled,
                     boost::unit_test::data::make(worlds), seed) {
    initiators s(seed);
    std::vector<std::string> names = {"a", "b", "c", "d", "e"};
    names.resize(2 + static_cast<std::size_t>(s.random.below(4)));
    bool listed =
        s.random.chance(0.5); // else they are started with --peer, and the list begins here
    if (listed) {
        s.join_all(names);
    } else {
        for (const std::string& name : names) {
            std::vector<std::string> others = names;
            std::erase(others, name);
            s.open(name, others);
        }
    }
    s.run_ms(s.random.between(0, 20'000));
    for (const std::string& name : names) { // some are away, or start again just now
        if (!s.random.chance(0.2)) continue;
        s.at(name).kill(s.random.chance(0.5));
        if (s.random.chance(0.5)) s.start(s.at(name));
    }
    if (s.random.chance(0.5)) {
        std::vector<std::string> half(names.begin(), names.begin() + 1 + s.random.between(0, 1));
        s.partition(half, s.random.chance(0.5) ? sim_partition::stall : sim_partition::lose);
    }
    for (std::size_t commands = 2 + s.random.below(4); commands > 0; --commands) {
        host& one = s.at(names[s.random.below(names.size())]);
        if (one.up()) s.ask(one);
        s.watch_ms(s.random.chance(0.5) ? s.random.between(0, 20) : s.random.between(0, 4'000));
    }
    if (s.random.chance(0.3)) { // an initiator dies on the way
        host& one = s.at(s.all_asked.empty() ? names.front() : s.all_asked.front().where);
        if (one.up()) one.kill(true);
        for (initiators::asked& its : s.all_asked) {
            if (its.where == one.name() && !its.answer) its.answer = fail(errc::closed, "it died");
        }
        s.watch_ms(s.random.between(0, 3'000));
    }
    s.watch_ms(s.random.between(0, 10'000));
    s.network().heal_all();
    s.watch_ms(26'000);
    BOOST_TEST(s.all_answered());
    for (const std::string& name : names) {
        if (!s.at(name).up()) s.start(s.at(name));
    }
    s.watch_ms(20'000);
    if (s.primaries().empty()) { // now that all are there, it works
        auto& last = s.ask(s.at(names.front()));
        s.watch_ms(26'000);
        BOOST_REQUIRE(last.answer.has_value());
        BOOST_TEST(last.answer->has_value(),
                   (*last.answer ? std::string() : to_string(last.answer->error())));
    }
    s.expect_sound_election();
}

BOOST_AUTO_TEST_CASE(of_two_that_enable_it_at_once_one_succeeds) {
    for (std::size_t count : {2U, 3U, 5U}) {
        initiators s;
        std::vector<std::string> names = {"a", "b", "c", "d", "e"};
        names.resize(count);
        s.join_all(names);
        s.run_ms(2'000);
        auto& first = s.ask(s.at("a"));
        auto& second = s.ask(s.at("b"));
        s.watch_ms(3'000);
        BOOST_REQUIRE((first.answer && second.answer));
        BOOST_TEST(s.successes() == 1U);
        const result<void>& refused = *first.answer ? *second.answer : *first.answer;
        BOOST_TEST(refused.error().detail.find("at the same time") != std::string::npos,
                   refused.error().detail);
        BOOST_TEST(s.primaries().size() == 1U);
        s.expect_sound_election();
    }
}

BOOST_AUTO_TEST_CASE(it_is_refused_while_a_member_was_never_started) {
    initiators s;
    s.open("a", {"b", "c"});
    s.open("b", {"a", "c"});
    s.run_ms(5'000);
    for (const char* name : {"a", "b"}) {
        auto& one = s.ask(s.at(name));
        s.watch_ms(1'000);
        BOOST_REQUIRE(one.answer.has_value());
        BOOST_REQUIRE(!one.answer->has_value());
        BOOST_TEST(one.answer->error().detail.find("sim:c") != std::string::npos);
    }
    BOOST_TEST(s.primaries().empty());
    s.open("c", {"a", "b"});
    s.run_ms(5'000);
    s.enable(s.at("b"));
    BOOST_TEST(s.primaries() == "b");
}

BOOST_AUTO_TEST_CASE(most_members_have_to_consent) {
    initiators s;
    s.join_all({"a", "b", "c"});
    s.run_ms(2'000);
    std::vector<std::string> alone{"a"};
    s.partition(alone, sim_partition::lose);
    s.run_ms(10'000);
    auto& cut_off = s.ask(s.at("a"));
    auto& others = s.ask(s.at("b"));
    s.watch_ms(1'000);
    BOOST_REQUIRE((others.answer && *others.answer));
    BOOST_TEST(reported(s.at("b"), "primary.members_away", "'a'"));
    BOOST_TEST(s.at("c")->primary().why.find("without an answer from 'a'") != std::string::npos);
    s.watch_ms(6'000);
    BOOST_REQUIRE((cut_off.answer && !*cut_off.answer));
    BOOST_TEST(cut_off.answer->error().detail.find("'b' (not linked), 'c' (not linked)") !=
               std::string::npos);
    s.network().heal_all();
    s.wait_until([&] { return s.at("a")->primary().name == "b"; });
    s.expect_sound_election();
}

BOOST_AUTO_TEST_CASE(no_member_of_a_healthy_star_is_named_as_away) {
    initiators s;
    s.join_all({"a", "b", "c", "d", "e"});
    s.set_plan(s.at("a"), {.kind = plan_kind::star, .hub = "a"});
    s.at("e").set_sync_ms(100, 100);
    s.run_ms(30'000);
    auto& asked = s.ask(s.at("b"));
    s.watch_ms(3'000);
    BOOST_REQUIRE((asked.answer && *asked.answer));
    BOOST_TEST(!reported(s.at("b"), "primary.members_away"));
}

BOOST_AUTO_TEST_CASE(of_two_survivors_that_begin_anew_at_once_one_succeeds) {
    initiators s;
    s.elect({"a", "b", "c", "d", "e"}, 5);
    auto& needless = s.ask(s.at("b"), true);
    s.watch_ms(1'000);
    BOOST_REQUIRE((needless.answer && !*needless.answer));
    for (const char* name : {"a", "b", "e"}) s.at(name).kill(true);
    s.run_ms(10'000);
    BOOST_TEST(s.primaries().empty());
    s.ask(s.at("c"), true);
    s.ask(s.at("d"), true);
    s.watch_ms(5'000);
    BOOST_TEST(s.all_answered());
    BOOST_TEST(s.successes() == 1U);
    BOOST_TEST(s.primaries().size() == 1U);
    s.expect_sound_election();
}

BOOST_AUTO_TEST_CASE(another_survivor_begins_anew_when_the_first_died_on_the_way) {
    std::size_t bound = 0;
    for (std::int64_t after_ms = 1; after_ms <= 12; ++after_ms) {
        initiators s;
        s.elect({"a", "b", "c", "d", "e"}, 5);
        for (const char* name : {"a", "b", "c"}) s.at(name).kill(true);
        s.run_ms(10'000);
        s.ask(s.at("d"), true);
        s.run_ms(after_ms);
        s.at("d").kill(true);
        for (const char* name : {"b", "c"}) s.start(s.at(name));
        s.watch_ms(30'000);
        if (!s.primaries().empty())
            continue; // nobody had consented yet, or d had created its group
        ++bound;
        auto& second = s.ask(s.at("c"), true);
        s.watch_ms(10'000);
        BOOST_REQUIRE(second.answer.has_value());
        BOOST_TEST(second.answer->has_value(),
                   (*second.answer ? std::string() : to_string(second.answer->error())));
        BOOST_TEST(s.primaries() == "c");
        s.start(s.at("d"));
        s.watch_ms(10'000);
        BOOST_TEST(s.at("d")->primary().name == "c");
        s.expect_sound_election();
    }
    BOOST_TEST(bound > 0U);
}

BOOST_AUTO_TEST_CASE(a_record_that_cannot_be_written_makes_no_primary) {
    initiators s;
    s.join_all({"a", "b", "c"});
    s.run_ms(2'000);
    s.at("a").set_sync_ms(60'000, 60'000); // its disk hangs
    auto& hangs = s.ask(s.at("a"));
    s.watch_ms(30'000);
    BOOST_REQUIRE(hangs.answer.has_value());
    BOOST_TEST(!hangs.answer->has_value());
    BOOST_TEST(s.primaries().empty());
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
