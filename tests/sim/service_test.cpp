// What a service needs beside an election: the primary as an option, a safe empty start, and fail_over.
#include "health/report.hpp"
#include "recovery/fail_over.hpp"
#include "replica/member/engine_port.hpp"
#include "simulator/store.hpp"
#include "tests/sim/electing_story.hpp"

#include <boost/test/data/test_case.hpp>

namespace weft::sim::service_tests {

// Identical members. The first letter of a name is its region.
struct service : electing {
    store_contents store;

    service(std::uint64_t seed, const std::vector<std::string>& names)
        : electing(seed), store(timeline(), seed) {
        for (const std::string& name : names) {
            host& one = add(name, {});
            one.set_archive(store.environment());
            for (const std::string& other : names) {
                if (other != name) one.options().join.push_back("sim:" + other);
            }
            one.options().region = name.substr(0, 1);
            one.options().primary = {.stays_in_region = true};
            one.options().service_url = name + ":80";
            one.options().archive = {.url = "sim", .interval_ms = 1'000};
        }
    }

    void start_in_any_order() {
        std::vector<host*> left;
        for (const auto& one : all()) left.push_back(one.get());
        while (!left.empty()) {
            BOOST_TEST(primary() == nullptr);
            std::swap(left[random.below(left.size())], left.back());
            start(*left.back());
            left.pop_back();
            run_ms(left.empty() || random.chance(0.4) ? 0 : random.between(0, 30'000));
        }
        wait_until(
            [&] {
                return primary() != nullptr &&
                       (*primary())->primary().voters.size() == all().size();
            },
            90'000);
        run_ms(2'000);
    }

    result<fail_over_report> fail_over_at(const std::string& name, const fail_over_options& how) {
        std::optional<result<fail_over_report>> out;
        fail_over(*at(name), how, [&](result<fail_over_report> done) { out = std::move(done); });
        wait_until([&] { return out.has_value(); }, how.timeout_ms + 100);
        return *out;
    }

    static bool is_ready(host& one) {
        health_facts facts;
        facts.status = one->status().value();
        return health_report{findings_of(facts)}.ready();
    }
};

const std::vector<std::string> five{"n1", "n2", "s1", "s2", "w1"};

BOOST_AUTO_TEST_SUITE(simulated_service)

BOOST_DATA_TEST_CASE(identical_members_elect_one_primary,
                     boost::unit_test::data::xrange(std::uint64_t{1}, std::uint64_t{21}), seed) {
    service s(seed, seed % 2 == 0 ? five : std::vector<std::string>{"n1", "s1", "w1"});
    s.start_in_any_order();
    for (const auto& one : s.all()) {
        BOOST_TEST((*one)->primary().elections == 1U);
        BOOST_TEST((*one)->primary().url == s.primary()->name() + ":80");
        BOOST_TEST(s.is_ready(*one));
    }
}

BOOST_AUTO_TEST_CASE(the_option_does_not_undo_a_disable) {
    service s(1, {"n1", "s1", "w1"});
    s.start_in_any_order();
    s.at("n1")->disable_primary([](const result<void>&) {});
    s.run_ms(5'000);
    for (const auto& one : s.all()) {
        one->kill(true);
        s.start(*one);
    }
    s.run_ms(60'000);
    BOOST_TEST(!s.at("s1")->primary().enabled);
}

BOOST_DATA_TEST_CASE(empty_members_wait_beside_their_archive,
                     boost::unit_test::data::make({false, true}), one_survives) {
    service s(2, {"n1", "s1", "w1"});
    s.start_in_any_order();
    s.at("n1")->counter("orders").increment().value();
    s.run_ms(5'000);
    for (const auto& one : s.all()) one->kill(true);
    const std::vector<std::string> empty = one_survives
                                               ? std::vector<std::string>{"s1", "w1"}
                                               : std::vector<std::string>{"n1", "s1", "w1"};
    std::uint64_t inode = 70;
    for (const std::string& name : empty)
        s.at(name).replace_directory(std::make_unique<sim_directory>(fresh_facts(++inode)));
    for (int start = 0; start < 2; ++start) {
        for (const std::string& name : empty) {
            if (s.at(name).up()) s.at(name).kill(false);
            s.start(s.at(name));
        }
        s.run_ms(100);
        for (int i = 0; i < 3'000; ++i, s.run_ms(10)) {
            BOOST_REQUIRE(!s.at("s1")->counter("early").increment().has_value());
            BOOST_REQUIRE(!s.is_ready(s.at("s1")) && s.primary() == nullptr);
        }
        BOOST_TEST(s.at("s1")->counter("orders").increment().error().detail.find("weft restore") !=
                   std::string::npos);
        BOOST_TEST(s.at("s1")->status().value().vector.empty());
        BOOST_TEST(!s.at("w1")->area("site").counter("orders").increment().has_value());
    }
    if (!one_survives) return;
    s.start(s.at("n1"));
    s.wait_until([&] { return s.is_ready(s.at("s1")) && s.is_ready(s.at("w1")); }, 60'000);
    s.at("s1")->counter("orders").increment().value();
    BOOST_TEST(s.at("s1")->counter("orders").read().value() == 2);
}

BOOST_AUTO_TEST_CASE(a_store_that_fails_or_hangs_keeps_no_new_member_from_serving) {
    for (const bool hangs : {false, true}) {
        service s(3, {"n1"});
        s.store.unreachable = !hangs;
        if (hangs) s.store.slow_ms = 10'000'000'000;
        s.start(s.at("n1"));
        s.wait_until([&] { return s.is_ready(s.at("n1")) && s.primary() != nullptr; }, 12'000);
    }
}

BOOST_DATA_TEST_CASE(the_role_moves_to_another_region,
                     boost::unit_test::data::xrange(std::uint64_t{1}, std::uint64_t{9}), seed) {
    service s(seed, five);
    s.start_in_any_order();
    BOOST_TEST(s.fail_over_at("w1", {.to = "n1"}).value().to == "n1");
    BOOST_TEST(s.fail_over_at("n1", {.to_region = "n"}).value().from == "n1");
    BOOST_TEST((s.fail_over_at("w1", {.to_region = "east"}).error().code == errc::not_found));
    for (const char* name : {"n1", "n2"})
        seed % 2 == 0 ? s.at(name).kill(true) : s.at(name).pause();
    const std::int64_t hesitation_ms = seed % 4 < 2 ? 0 : 20'000;
    s.run_ms(hesitation_ms);
    const std::string asked = seed < 5 ? "w1" : "s2";
    engine_port::of(*s.at(asked)).set_targets({.rto_s = 10, .rpo_s = 10});
    const fail_over_report report = s.fail_over_at(asked, {.to_region = "s"}).value();
    BOOST_TEST(report.from == "n1");
    BOOST_TEST(report.to == s.primary()->name());
    BOOST_TEST(report.to.front() == 's');
    BOOST_TEST(report.took_ms < 3'000);
    BOOST_TEST(report.recovery_ms >= hesitation_ms);
    BOOST_TEST(report.meets_rto == (hesitation_ms == 0));
    BOOST_TEST(report.meets_rpo);
    const std::string other = report.to == "s1" ? "s2" : "s1";
    const fail_over_report planned = s.fail_over_at(asked, {.to = other}).value();
    BOOST_TEST(planned.from == report.to);
    BOOST_TEST(planned.meets_rto);
    if (hesitation_ms > 0) BOOST_TEST(report.away == (std::vector<std::string>{"n1", "n2"}));
}

BOOST_AUTO_TEST_CASE(a_new_group_begins_only_if_the_majority_is_declared_lost) {
    service s(4, five);
    s.start_in_any_order();
    s.fail_over_at("w1", {.to = "n1"}).value();
    const std::uint64_t token = s.at("w1")->primary().token;
    BOOST_TEST(s.fail_over_at("s1", {.majority_is_lost = true}).value().to == "n1"); // it is not
    BOOST_TEST(s.at("w1")->primary().token == token);
    for (const char* name : {"n1", "n2", "w1"}) s.at(name).kill(true);
    BOOST_TEST(s.fail_over_at("s1", {.to_region = "s"}).error().detail.find("--majority-is-lost") !=
               std::string::npos);
    BOOST_TEST(!s.fail_over_at("s1", {.to = "n1", .majority_is_lost = true}).has_value());
    BOOST_TEST(s.primary() == nullptr);
    const fail_over_report report =
        s.fail_over_at("s1", {.to_region = "s", .majority_is_lost = true}).value();
    BOOST_TEST(report.to == "s1");
    BOOST_TEST(report.recovery_ms >= 10'000); // the two calls that failed
    BOOST_TEST(s.at("s1")->primary().token > token);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim::service_tests
