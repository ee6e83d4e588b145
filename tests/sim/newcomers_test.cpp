#include "tests/sim/member_story.hpp"

// A new full member must not read an area as empty that its cluster has.
namespace weft::sim::newcomer_tests {
namespace {

// All data of the office is in areas. Each frame from the office takes `delay_ms`.
struct office_with_areas : member_story {
    explicit office_with_areas(int areas = 1) : office(open("office", {})) {
        for (int n = 0; n < areas; ++n)
            BOOST_REQUIRE(office->area(name_of(n)).lww_register("limit").set(75));
        run_ms(1'000);
        network().traits_of = [this](const std::string& from, const std::string& to) {
            std::int64_t ms = from == "office" || to == "office" ? delay_ms : 1;
            return sim_network::link_traits{.latency_us = 1'000 * ms, .bytes_per_ms = 100'000};
        };
    }
    static std::string name_of(int n) { return "site:" + std::to_string(n); }

    // True if the setting was found; false if the answer is not_here_yet.
    static bool finds(host& at, const std::string& area = "site:0") {
        auto made = at->area(area).transact([](transaction& t) -> result<void> {
            auto there = t.lww_register("limit").exists();
            if (!there) return fail(there.error());
            BOOST_REQUIRE_MESSAGE(*there, "a default would replace the office's value");
            return {};
        });
        BOOST_REQUIRE(made || made.error().code == errc::not_here_yet);
        return made.has_value();
    }
    void expect_waiting(host& at, const std::string& area = "site:0") {
        for (int second = 0; second < 30; ++second) {
            BOOST_REQUIRE(!finds(at, area));
            run_ms(1'000);
        }
    }
    void expect_found(host& at, const std::string& area = "site:0") {
        wait_until([&] { return finds(at, area); }, 120'000);
    }
    // The member has the office's Hello, and nothing of its areas.
    host& meets_office(const std::string& name, std::vector<std::string> more = {}) {
        more.emplace_back("office");
        host& fresh = open(name, more);
        wait_until([&] { return reported(fresh, "session.open", "office"); });
        return fresh;
    }
    void lose_office() {
        partition(std::array{office.name()}, sim_partition::lose);
        for (const auto& one : all()) network().cut("office", one->name());
    }

    host& office;
    std::int64_t delay_ms = 20;
};

} // namespace

BOOST_AUTO_TEST_SUITE(newcomers_test)

BOOST_AUTO_TEST_CASE(an_empty_common_area_says_nothing_about_other_areas) {
    for (std::int64_t delay_ms : {1, 20, 1'500}) {
        office_with_areas s;
        s.delay_ms = delay_ms;
        host& fresh = s.meets_office("new");
        s.expect_found(fresh);
        s.run_ms(20'000);
        BOOST_TEST(fresh->area("unknown").bounded_counter("n").create_at_least(0, 1).has_value());
    }
}

BOOST_AUTO_TEST_CASE(the_wait_outlasts_a_break_and_a_restart_at_any_moment) {
    for (std::int64_t after_ms = 0; after_ms < 45; after_ms += 4) {
        for (int end = 0; end < 3; ++end) {
            office_with_areas s(3);
            host& fresh = s.meets_office("new");
            s.run_ms(after_ms);
            s.lose_office();
            if (end == 1) BOOST_REQUIRE(fresh.stop());
            if (end == 2) fresh.kill(true);
            if (end > 0) s.start(fresh);
            s.expect_waiting(fresh, "site:2");
            s.network().heal_all();
            s.expect_found(fresh, "site:2");
        }
    }
}

BOOST_AUTO_TEST_CASE(members_that_await_an_area_do_not_believe_each_other) {
    office_with_areas s;
    s.delay_ms = 200;
    host& first = s.meets_office("first");
    s.lose_office();
    host& second = s.open("second", {"first"});
    host& gateway = s.add("gateway", {"first"});
    gateway.options().hold = {"site:0"};
    s.start(gateway);
    BOOST_REQUIRE(gateway->area("site:0").counter("sold").increment());
    for (host* one : {&second, &gateway, &first}) s.expect_waiting(*one);
    BOOST_TEST(first->area("site:0").counter("sold").read().value_or(0) == 1,
               "writes still travel");
    s.network().heal_all();
    for (host* one : {&second, &gateway, &first}) s.expect_found(*one);
}

BOOST_AUTO_TEST_CASE(a_member_that_meets_only_a_gateway_awaits_the_office_that_the_state_names) {
    office_with_areas s;
    BOOST_REQUIRE(s.office->counter("common").increment());
    host& gateway = s.add("gateway", {"office", "new"});
    gateway.options().hold = {""};
    s.start(gateway);
    s.run_ms(10'000);
    BOOST_REQUIRE(s.office.stop());
    BOOST_REQUIRE(gateway->hold("site:0"));
    host& fresh = s.open("new", {"office", "gateway"});
    for (host* one : {&gateway, &fresh}) s.expect_waiting(*one);
    s.start(s.office);
    for (host* one : {&gateway, &fresh}) s.expect_found(*one);
    s.run_ms(20'000);
    BOOST_TEST(fresh->area("unknown").bounded_counter("n").create_at_least(0, 1).has_value());
}

BOOST_AUTO_TEST_CASE(members_that_begin_a_cluster_with_writes_in_areas_do_not_wait_for_ever) {
    member_story s;
    for (const auto& [name, peer] : {std::pair("a", "b"), {"b", "c"}, {"c", "a"}})
        BOOST_REQUIRE(s.open(name, {peer})->area("site").counter("n").increment());
    s.run_ms(5'000);
    for (const auto& one : s.all()) {
        BOOST_TEST((*one)->area("site").counter("n").read().value_or(0) == 3);
        BOOST_TEST((*one)->area("site").keys().has_value());
        BOOST_TEST((*one)->area("other").keys().has_value());
    }
}

BOOST_AUTO_TEST_CASE(a_member_that_joins_a_cluster_without_areas_waits_for_none) {
    member_story s;
    add_to(s.open("a", {}), "n");
    host& fresh = s.open("b", {"a"});
    s.wait_until([&] { return !fresh->status()->awaits_state; });
    BOOST_TEST(fresh->area("first").bounded_counter("n").create_at_least(0, 1).has_value());
}

BOOST_AUTO_TEST_CASE(removing_a_giver_that_is_lost_ends_the_wait) {
    office_with_areas s;
    host& fresh = s.join("new", "office");
    s.wait_until([&] { return fresh->cluster()->members.size() == 2; });
    s.lose_office();
    s.expect_waiting(fresh);
    BOOST_REQUIRE(fresh->remove_member("office"));
    s.wait_until([&] { return fresh->area("site:0").keys().has_value(); });
}

BOOST_AUTO_TEST_CASE(a_member_that_joins_one_whose_state_is_on_its_way_waits_for_that_state) {
    office_with_areas s;
    BOOST_REQUIRE(s.office->lww_register("limit").set(75));
    s.delay_ms = 200;
    s.meets_office("first");
    s.lose_office();
    host& second = s.open("second", {"first"});
    s.run_ms(1'000);
    host& third = s.open("third", {"second"});
    for (host* one : {&second, &third}) s.expect_waiting(*one, "");
    s.network().heal_all();
    for (host* one : {&third, &second}) s.expect_found(*one, "");
}

BOOST_AUTO_TEST_CASE(two_first_members_that_await_each_others_writes_outlast_breaks) {
    story s({.latency_us_min = 50'000, .latency_us_max = 50'000});
    host& a = s.open("a", {"b"});
    host& b = s.open("b", {"a"});
    add_to(a, "n");
    add_to(b, "n");
    for (int breaks = 0; breaks < 3; ++breaks) {
        std::size_t of_a = a.count("session.open");
        std::size_t of_b = b.count("session.open");
        s.wait_until(
            [&] { return a.count("session.open") > of_a && b.count("session.open") > of_b; });
        s.network().cut("a", "b");
    }
    s.wait_until([&] { return !a->status()->awaits_state && !b->status()->awaits_state; });
}

BOOST_AUTO_TEST_CASE(a_member_that_left_before_it_was_listed_is_dialed_again) {
    member_story s;
    host& office = s.join("office", "");
    add_to(office, "n");
    BOOST_REQUIRE(office.stop());
    s.start(office); // so it enters itself only after 15 s
    s.join("first", "office");
    s.run_ms(2'000);
    BOOST_REQUIRE(office.stop());
    host& second = s.join("second", "first");
    s.run_ms(2'000);
    s.start(office);
    add_to(office, "n");
    s.wait_until([&] { return count_of(second, "n") == 2 && s.lists_all(3); }, 60'000);
}

// Otherwise acknowledgements and expiry would wait for a holder that is none.
BOOST_AUTO_TEST_CASE(an_area_that_arrives_loses_a_holder_that_has_not_offered_it) {
    office_with_areas s;
    host& gateway = s.add("gateway", {"office"});
    gateway.options().hold = {"site:0"};
    s.start(gateway);
    s.run_ms(3'000);
    gateway.kill(true);
    gateway.replace_directory(std::make_unique<sim_directory>(fresh_facts(5)));
    gateway.options().hold = {""};
    gateway.options().peers = {"sim:new"};
    s.start(gateway);
    s.delay_ms = 1'000;
    host& fresh = s.open("new", {"office", "gateway"});
    s.expect_found(fresh);
    s.run_ms(10'000);
    std::vector<std::string> holders = fresh->areas().value().at(0).holders;
    BOOST_TEST(std::ranges::count(holders, "office") == 1);
    BOOST_TEST(std::ranges::count(holders, "gateway") == 0);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim::newcomer_tests
