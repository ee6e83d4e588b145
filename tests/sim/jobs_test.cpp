#include "tests/seed_range.hpp"
#include "tests/sim/distant_voters.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <fmt/format.h>

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

// What a service can trust to the primary: its jobs, and decisions that it confirms.
namespace weft::sim {
namespace {

const tests::seed_range seat_worlds(1'000);

// A job at each member, which ends as soon as it is asked to.
struct working_voters : distant_voters {
    using distant_voters::distant_voters;

    void add_job(host& at, const job_options& how) {
        std::function<void()>& end = ends.emplace_back();
        end = at->add_primary_job({[this, &at](std::uint64_t) {
                                       starts.emplace_back(at.name(), now_ms());
                                       if (throws_at.contains(at.name()))
                                           throw std::runtime_error("no renderer");
                                   },
                                   [&end](std::int64_t) { end(); }},
                                  how);
    }
    void start_jobs(const job_options& how) {
        for (const auto& one : all()) add_job(*one, how);
        wait_until([&] { return !starts.empty(); });
    }
    std::int64_t wait_for_next_start() {
        const std::int64_t from_ms = now_ms();
        wait_until([&, before = starts.size()] { return starts.size() > before; });
        return starts.back().second - from_ms;
    }

    std::vector<std::pair<std::string, std::int64_t>> starts;
    std::set<std::string> throws_at;
    std::deque<std::function<void()>> ends;
};

// Primaries sell seats as docs/failover.md shows, while they are paused, cut off and killed. A seller checks
// its token once, and goes on with it when it wakes.
struct box_office : distant_voters {
    explicit box_office(std::uint64_t seed)
        : distant_voters(2 + static_cast<std::int64_t>(seed % 60), seed) {
        rules_of_all = rules::make({{.key = "seat:*", .how = *parse_resolver("max")}}).value();
        area = seed % 3 == 0 ? "shop" : "";
        const std::size_t voters = seed % 4 == 0 ? 5 : 3;
        elect_of(voters, voters, {.failback_ms = -1});
    }

    void sell_at(host& one) {
        if (!one.active()) return;
        if (const primary_status now = one->primary(); now.here) tokens[one.name()] = now.token;
        if (!tokens.contains(one.name())) return;
        const std::uint64_t token = tokens.at(one.name());
        for (int number = 0; number < seats; ++number) {
            const std::string key = "seat:" + std::to_string(number);
            const std::string sale = fmt::format("{:020} sale {}", token, ++sales);
            bool is_free = false;
            const auto done = one->area(area).transact([&](transaction& t) {
                auto seat = t.lww_register<std::string>(key);
                const auto there = seat.get();
                is_free = there && !*there;
                if (is_free) (void)seat.set(sale);
            });
            if (!done) return;
            if (!is_free) continue;
            one->confirm_primary(token, 5'000, [this, &one, key, sale](const result<void>& proof) {
                if (!proof) return (void)tokens.erase(one.name());
                BOOST_TEST(confirmed.emplace(key, sale).second, key << " is confirmed twice");
            });
            return;
        }
    }
    void sell_for(std::int64_t ms) {
        for (const std::int64_t end_ms = now_ms() + ms; now_ms() < end_ms;
             run_ms(random.between(1, 150))) {
            for (const auto& one : all()) sell_at(*one);
        }
    }
    void suffer_a_fault() {
        wait_until([&] { return primary() != nullptr; });
        host& old = *primary();
        host& other = *all()[random.below(all().size())];
        if (&other != &old && random.chance(0.5)) cut(old.name(), other.name());
        sell_for(random.between(1, 700));
        const std::uint64_t fault = random.below(4);
        if (fault == 0) old.pause();
        if (fault == 1) isolate(old);
        if (fault == 2) {
            for (const auto& one : all()) network().close_late(old.name(), one->name(), 3'000);
            for (const auto& one : all()) network().cut(old.name(), one->name());
        }
        if (fault == 3) {
            old.kill(true);
            tokens.erase(old.name());
        }
        sell_for(random.between(300, 1'500));
        if (fault == 0) old.resume();
        if (fault == 3) start(old);
        sell_at(old);
        network().heal_all();
    }

    static constexpr int seats = 60;
    std::string area;
    std::map<std::string, std::uint64_t> tokens;
    std::map<std::string, std::string> confirmed;
    std::size_t sales = 0;
};

} // namespace

BOOST_AUTO_TEST_SUITE(simulated_election)

BOOST_DATA_TEST_CASE(a_fenced_job_goes_on_within_a_second_and_another_one_waits,
                     boost::unit_test::data::make({false, true}) *
                         boost::unit_test::data::make({false, true}),
                     fenced, hangs) {
    working_voters s(30);
    s.elect_of(3, 3);
    s.start_jobs({.fenced = fenced});
    hangs ? s.at("a").pause() : s.at("a").kill(false);
    const std::int64_t took_ms = s.wait_for_next_start();
    BOOST_TEST_MESSAGE("the job went on after " << took_ms << " ms");
    if (fenced) BOOST_TEST(took_ms < 1'000);
    if (!fenced) BOOST_TEST(took_ms > primary_settings().runs_on_ms());
}

BOOST_DATA_TEST_CASE(a_job_goes_on_within_half_a_second_of_a_clean_close, common_and_named, area) {
    working_voters s(30);
    s.elect_of(3, 3);
    s.start_jobs({});
    s.sell(s.at("a"), area, 0, ack_level::disk());
    s.at("a")->close_then([](const result<void>&) {});
    const std::int64_t took_ms = s.wait_for_next_start();
    BOOST_TEST_MESSAGE("the job went on after " << took_ms << " ms");
    BOOST_TEST(took_ms < 500);
    BOOST_TEST(s.sold_at(s.at("b"), area) == 1);
}

BOOST_AUTO_TEST_CASE(the_job_of_a_sole_voter_goes_on_soon_after_a_clean_restart) {
    working_voters s(30);
    s.join("a", "");
    s.enable(s.at("a"));
    s.start_jobs({});
    bool is_closed = false;
    s.at("a")->close_then([&](const result<void>&) { is_closed = true; });
    s.wait_until([&] { return is_closed; }, 500);
    s.at("a").kill(false);
    s.start(s.at("a"));
    s.add_job(s.at("a"), {});
    BOOST_TEST(s.wait_for_next_start() < 1'000);
}

BOOST_AUTO_TEST_CASE(a_job_that_throws_is_started_again_and_then_moves) {
    working_voters s(30);
    s.elect_of(3, 3);
    s.throws_at = {"a"};
    s.start_jobs({.name = "render", .restart_ms = 200});
    BOOST_TEST((s.wait_for_next_start() + 50) / 100 == 2);
    BOOST_TEST((s.wait_for_next_start() + 50) / 100 == 4);
    BOOST_TEST(s.wait_for_next_start() < 500);
    BOOST_TEST(s.starts.back().first == "b");
    BOOST_TEST(reported(s.at("a"), "callback.threw", "'render' threw an exception: no renderer"));
    BOOST_TEST((s.at("a")->primary().jobs ==
                std::vector<job_status>{{"render", false, 3, "no renderer"}}));
    BOOST_TEST((s.at("b")->primary().jobs == std::vector<job_status>{{"render", true}}));
    s.throws_at.clear();
    BOOST_TEST(!s.run_until([&] { return s.primary() == &s.at("a"); }, 590'000));
    s.wait_until([&] { return s.primary() == &s.at("a"); });
}

BOOST_AUTO_TEST_CASE(a_job_that_throws_everywhere_moves_the_role_round_only_once) {
    working_voters s(30);
    s.elect_of(3, 3);
    s.throws_at = {"a", "b", "c"};
    s.start_jobs({});
    s.run_ms(300'000);
    BOOST_TEST(s.at("c")->primary().elections == 3U);
    s.throws_at.clear();
    s.run_ms(130'000);
    BOOST_TEST((s.at("c")->primary().jobs == std::vector<job_status>{{"unnamed", true}}));
}

BOOST_AUTO_TEST_CASE(only_the_primary_confirms_and_only_its_own_token) {
    distant_voters s(30);
    s.elect_of(3, 3);
    const std::uint64_t token = s.at("a")->primary().token;
    s.sell(s.at("a"), "", 0, ack_level::memory());
    const std::int64_t asked_ms = s.now_ms();
    BOOST_TEST(s.at("a")->confirm_primary(token).has_value());
    BOOST_TEST(s.now_ms() - asked_ms < 3 * 30);
    BOOST_TEST((s.at("a")->confirm_primary(token - 1).error().code == errc::stale_token));
    BOOST_TEST((s.at("b")->confirm_primary(token).error().code == errc::stale_token));
    s.isolate(s.at("a"));
    BOOST_TEST((s.at("a")->confirm_primary(token, 200).error().code == errc::timed_out));
    BOOST_TEST((s.at("a")->confirm_primary(token).error().code == errc::stale_token));
}

BOOST_DATA_TEST_CASE(members_that_do_not_vote_confirm_nothing, common_and_named, area) {
    distant_voters s(30);
    s.elect_of(7, 3);
    s.sell(s.at("a"), area, 0, ack_level::replicated(7));
    for (const char* voter : {"b", "c"}) s.at(voter).set_sync_ms(3'000, 3'000);
    s.sell(s.at("a"), area, 0, ack_level::majority());
    const std::uint64_t token = s.at("a")->primary().token;
    BOOST_TEST(!s.at("a")->confirm_primary(token, 1'000).has_value());
    BOOST_TEST(s.at("a")->confirm_primary(token, 20'000).has_value());
}

BOOST_AUTO_TEST_CASE(an_area_that_was_idle_holds_no_confirmation_up) {
    distant_voters s(30);
    s.elect_of(3, 3);
    s.sell(s.at("a"), "shop", 0, ack_level::disk());
    s.run_ms(300'000);
    BOOST_REQUIRE(s.at("a")->status()->areas.open == 0U);
    BOOST_TEST(s.sold_at(s.at("a"), "shop") == 1);
    BOOST_TEST(s.at("a")->confirm_primary(s.at("a")->primary().token, 500).has_value());
}

BOOST_DATA_TEST_CASE(no_seat_is_confirmed_twice,
                     boost::unit_test::data::xrange(1 + seat_worlds.first, 1 + seat_worlds.end),
                     seed) {
    box_office s(seed);
    for (int faults = 0; faults < 3; ++faults) s.suffer_a_fault();
    s.sell_for(1'000);
    s.run_ms(6'000);
    s.expect_equal();
    BOOST_TEST(!s.confirmed.empty());
    for (const auto& [key, sale] : s.confirmed)
        BOOST_TEST(s.at("a")->area(s.area).lww_register<std::string>(key).get().value().value_or(
                       "") == sale);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
