#include "tests/sim/distant_voters.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>

#include <string>
#include <vector>

// How soon the next primary serves, and that it can: it has the acknowledged writes, and is fit.
namespace weft::sim {

BOOST_AUTO_TEST_SUITE(simulated_election)

BOOST_DATA_TEST_CASE(a_kill_costs_at_most_five_round_trips,
                     boost::unit_test::data::make({2, 30, 70, 100, 150, 200, 300}) *
                         boost::unit_test::data::make({3U, 5U}) * common_and_named,
                     round_trip_ms, voters, area) {
    distant_voters s(round_trip_ms);
    s.elect_of(voters, voters, {.failback_ms = -1});
    for (int kills = 0; kills < 3; ++kills) {
        host& old = *s.primary();
        s.sell(old, area, 0, ack_level::majority());
        s.run_ms(s.random.between(1'000, 2'000));
        const std::uint64_t token = old->primary().token;
        old.kill(false);
        BOOST_TEST(s.wait_for_next(old) <= 5 * round_trip_ms + 100);
        BOOST_TEST((*s.primary())->primary().token == token + 1);
        s.start(old);
        s.run_ms(10'000);
    }
}

BOOST_DATA_TEST_CASE(a_hang_costs_the_silence_and_an_election,
                     (boost::unit_test::data::make({30, 150}) ^
                      boost::unit_test::data::make({750, 1'500})) *
                         boost::unit_test::data::make({3U, 5U}) * common_and_named,
                     round_trip_ms, ms_max, voters, area) {
    distant_voters s(round_trip_ms);
    s.elect_of(voters, voters);
    s.sell(s.at("a"), area, 0, ack_level::majority());
    s.at("a").pause();
    if (voters == 5) s.at("e").pause(); // a whole region
    BOOST_TEST(s.wait_for_next(s.at("a")) < ms_max);
}

BOOST_AUTO_TEST_CASE(voters_behind_a_satellite_elect_with_the_default_times) {
    distant_voters s(700);
    s.elect_of(3, 3);
    s.at("a").kill(false);
    BOOST_TEST(s.wait_for_next(s.at("a")) < 5'000);
    const std::uint64_t token = (*s.primary())->primary().token;
    s.run_ms(30'000);
    BOOST_REQUIRE(s.primary() != nullptr);
    BOOST_TEST((*s.primary())->primary().token == token);
}

BOOST_AUTO_TEST_CASE(a_first_successor_that_cannot_win_is_no_veto) {
    distant_voters s(150);
    s.elect_of(5, 5);
    s.cut("b", "d");
    s.cut("b", "e");
    s.at("a").kill(false);
    BOOST_TEST(s.wait_for_next(s.at("a")) < 2'000);
}

BOOST_DATA_TEST_CASE(the_next_primary_serves_once_it_has_what_a_majority_acknowledged,
                     boost::unit_test::data::make({3U, 7U}) * common_and_named, members, area) {
    distant_voters s(30);
    s.elect_of(members, 3);
    s.slow_down_ways_to("b", 1'000);
    if (members > 3) s.network().slow("a", "c", 100); // so observers make the majority
    s.sell(s.at("a"), area, 20, ack_level::majority());
    BOOST_TEST(s.sold_at(s.at("b"), area) == 0);
    s.at("a").kill(false);
    s.wait_until([&] {
        return s.at("b")->primary().why.find("waits for the changes of") != std::string::npos ||
               s.primary() != nullptr;
    });
    BOOST_TEST(s.at("b")->primary().name != "b");
    s.wait_for_next(s.at("a"));
    BOOST_TEST(s.sold_at(*s.primary(), area) == 1);
}

BOOST_DATA_TEST_CASE(an_heir_has_all_writes_of_its_predecessor, common_and_named, area) {
    distant_voters s(30);
    s.elect_of(3, 3, {.failback_ms = -1});
    s.slow_down_ways_to("b", 1'000);
    s.network().slow("a", "c", 10);
    s.sell(s.at("a"), area, 20, ack_level::disk());
    std::optional<result<void>> answer;
    s.at("a")->transfer_primary("b", 0, [&](result<void> done) { answer = std::move(done); });
    std::int64_t sold = 1;
    for (; s.at("a")->primary().here; ++sold) {
        BOOST_REQUIRE_MESSAGE(!answer, (answer && !*answer ? answer->error().detail : ""));
        s.sell(s.at("a"), area, 0, ack_level::disk());
        s.run_ms(5);
    }
    s.wait_for_next(s.at("a"));
    BOOST_TEST(s.sold_at(s.at("b"), area) == sold);
    s.wait_until([&] { return answer.has_value(); });
    BOOST_TEST(answer->has_value());
}

BOOST_AUTO_TEST_CASE(a_transfer_to_an_heir_that_stays_behind_fails_and_says_so) {
    distant_voters s(30);
    s.elect_of(3, 3);
    s.slow_down_ways_to("b", 1'000);
    s.sell(s.at("a"), "", 200, ack_level::disk());
    const auto moved = s.transfer(s.at("c"), "b");
    BOOST_REQUIRE(!moved.has_value());
    BOOST_TEST(moved.error().detail.starts_with("'b' has not got the role"), moved.error().detail);
    BOOST_TEST(s.primary() == &s.at("a"));
}

BOOST_DATA_TEST_CASE(a_transfer_to_a_voter_that_cannot_serve_stops_nothing,
                     boost::unit_test::data::make({"dead", "hung", "unfit"}) *
                         boost::unit_test::data::make({"a", "b"}),
                     trouble, caller) {
    distant_voters s(30);
    s.elect_of(3, 3);
    s.run_program(s.at("a"));
    if (trouble == std::string("dead")) s.at("c").kill(false);
    if (trouble == std::string("hung")) s.at("c").pause();
    if (trouble == std::string("unfit")) s.at("c")->set_fit_for_primary(false);
    s.run_ms(2'000);
    const std::int64_t asked_ms = s.now_ms();
    const auto moved = s.transfer(s.at(caller), "c");
    BOOST_REQUIRE(!moved.has_value());
    BOOST_TEST((moved.error().code == errc::aborted));
    BOOST_TEST(moved.error().detail.starts_with("'c' has not got the role"), moved.error().detail);
    BOOST_TEST(s.now_ms() - asked_ms < 3'000);
    BOOST_TEST(s.programs["a"].runs);
    BOOST_TEST(s.started == 1U);
    BOOST_TEST(s.transfer(s.at(caller), "b").has_value());
}

BOOST_AUTO_TEST_CASE(an_unfit_primary_gives_the_role_to_a_fit_voter_and_gets_it_back_once_fit) {
    distant_voters s(30);
    s.elect_of(3, 3, {.failback_ms = 2'000});
    s.at("b")->set_fit_for_primary(false);
    s.run_ms(200);
    s.at("a")->set_fit_for_primary(false, "its renderer is away");
    BOOST_TEST(s.wait_for_next(s.at("a")) < 500);
    BOOST_TEST(s.primary() == &s.at("c"));
    BOOST_TEST(s.at("c")->primary().why == "'a' cannot serve: its renderer is away");
    s.run_ms(30'000);
    BOOST_TEST(s.at("c")->primary().elections == 2U);
    s.at("a")->set_fit_for_primary(true);
    s.wait_until([&] { return s.primary() == &s.at("a"); }, 5'000);
}

BOOST_AUTO_TEST_CASE(the_role_stays_if_nobody_is_fit_or_it_moves_only_by_hand) {
    for (const bool by_hand : {false, true}) {
        distant_voters s(30);
        s.elect_of(3, 3, {.by = by_hand ? promotion::hand : promotion::priority});
        for (const char* name : {"b", "c"}) s.at(name)->set_fit_for_primary(by_hand);
        s.run_ms(200);
        s.at("a")->set_fit_for_primary(false);
        s.run_ms(30'000);
        BOOST_TEST(s.primary() == &s.at("a"));
        BOOST_TEST(s.at("a")->primary().elections == 1U);
    }
}

BOOST_AUTO_TEST_CASE(a_primary_with_a_full_disk_gives_its_role_away) {
    distant_voters s(30);
    s.elect_of(3, 3, {.failback_ms = 2'000});
    s.at("a").set_disk_fault(sim_fault{0, errc::disk_full, true, sim_operations::growth});
    (void)add_to(s.at("b"), "n");
    BOOST_TEST(s.wait_for_next(s.at("a")) < 2'000);
    BOOST_TEST(s.at("b")->primary().why == "'a' cannot serve: its disk is full");
    s.run_ms(30'000);
    BOOST_TEST(s.at("b")->primary().elections == 2U);
    s.at("a").set_disk_fault(std::nullopt);
    s.wait_until([&] { return s.primary() == &s.at("a"); });
}

BOOST_DATA_TEST_CASE(a_voter_with_a_full_disk_holds_no_failover_up,
                     boost::unit_test::data::make({"b", "c"}) * common_and_named, full, area) {
    distant_voters s(30);
    s.elect_of(3, 3, {.failback_ms = -1});
    s.at(full).set_disk_fault(sim_fault{0, errc::disk_full, true, sim_operations::growth});
    s.sell(s.at("a"), "", 1, ack_level::majority(), "before");
    s.sell(s.at("a"), area, 1, ack_level::majority());
    s.run_ms(2'000);
    s.at("a").kill(false);
    BOOST_TEST(s.wait_for_next(s.at("a")) < 1'000);
    BOOST_TEST(s.primary() != &s.at(full));
    BOOST_TEST(s.sold_at(*s.primary(), area) == 1);
}

BOOST_AUTO_TEST_CASE(a_hub_with_a_full_disk_does_not_split_its_star) {
    member_story s;
    s.join_all({"hub", "north", "south", "west"});
    const plan_shape star{.kind = plan_kind::star, .hub = "hub"};
    s.set_plan(s.at("hub"), star);
    s.wait_until([&] { return s.follows(star); }, 60'000);
    s.at("hub").set_disk_fault(sim_fault{0, errc::disk_full, true, sim_operations::growth});
    (void)add_to(s.at("north"), "n");
    s.wait_until([&] { return count_of(s.at("south"), "n") + count_of(s.at("west"), "n") == 2; });
    s.run_ms(60'000);
    std::size_t dials = 0; // the links that stand in for the hub stay
    s.network().on_dial = [&](const auto&, const auto&) { ++dials; };
    s.run_ms(300'000);
    s.network().on_dial = nullptr;
    BOOST_TEST(dials == 0U);
    s.at("hub").set_disk_fault(std::nullopt);
    s.expect_equal();
    s.wait_until([&] { return s.follows(star); }, 120'000);
}

// Kills, hangs and cuts, while any member writes in two areas over lines of unequal speed.
BOOST_DATA_TEST_CASE(a_primary_begins_with_all_that_a_majority_acknowledged_before_the_election,
                     boost::unit_test::data::xrange(1U, 21U), seed) {
    distant_voters s(2 + 8 * seed, seed);
    const std::size_t members = seed % 2 == 0 ? 3 : 5;
    s.elect_of(members, members, {.failback_ms = 3'000, .stop_ms = 0});
    struct sale {
        std::string area;
        std::string key;
        std::int64_t acknowledged_ms = 0;
    };
    std::vector<sale> sales;
    std::size_t checked = 0;
    // A member serves before its jobs start, so this is checked first.
    std::uint64_t token = 0;
    auto check_new_primary = [&] {
        host* now = s.primary();
        if (now == nullptr || (*now)->primary().token <= token) return false;
        const primary_status status = (*now)->primary();
        token = status.token;
        const auto elected_ms =
            s.now_ms() - static_cast<std::int64_t>((*now)->wall_ms() - status.since_ms);
        for (const sale& sold : sales) {
            if (sold.acknowledged_ms >= elected_ms) continue;
            BOOST_TEST((*now)->area(sold.area).counter(sold.key).read().value() == 1,
                       now->name() << " lacks " << sold.key);
            ++checked;
        }
        return true;
    };
    for (int faults = 0; faults < 6; ++faults) {
        s.wait_until([&] { return s.primary() != nullptr; }, 90'000);
        check_new_primary();
        host& slow = *s.all()[s.random.below(members)];
        host& writer = *s.all()[s.random.below(members)];
        s.slow_down_ways_to(slow.name(), s.random.between(500, 2'000));
        sale next{s.random.chance(0.5) ? "" : "shop", "seat:" + std::to_string(faults)};
        s.sell(writer, next.area, static_cast<int>(s.random.between(0, 8)), ack_level::majority(),
               next.key);
        next.acknowledged_ms = s.now_ms();
        sales.push_back(next);
        host& old = s.primary() != nullptr ? *s.primary() : writer;
        const std::uint64_t fault = s.random.below(3);
        if (fault == 0) old.kill(s.random.chance(0.5));
        if (fault == 1) old.pause();
        if (fault == 2) s.isolate(old);
        s.run_until(check_new_primary, 20'000);
        if (fault == 0) s.start(old);
        if (fault == 1) old.resume();
        s.network().heal_all();
        for (const std::int64_t end_ms = s.now_ms() + 8'000; s.now_ms() < end_ms;)
            s.run_until(check_new_primary, end_ms - s.now_ms());
    }
    BOOST_TEST(checked >= sales.size());
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
