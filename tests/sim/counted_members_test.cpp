// Who counts for a majority, mostly in clusters without a list of members.
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "tests/sim/member_story.hpp"

#include <boost/test/unit_test.hpp>

#include <array>

namespace weft::sim::counted_members_tests {
namespace {

constexpr std::array all_areas{"", "site"};

struct unlisted_story : member_story {
    // An office that only listens, and shops that dial it. None of the shops has written.
    host& open_star(std::size_t shops) {
        host& office = open("office", {});
        for (std::size_t n = 1; n <= shops; ++n) open("shop" + std::to_string(n), {"office"});
        run_ms(1'000);
        must(office->area("site").counter("n").increment());
        run_ms(5'000);
        return office;
    }
    template <class Outcome>
    static void must(const Outcome& outcome) {
        BOOST_REQUIRE_MESSAGE(outcome, (outcome ? "" : to_string(outcome.error())));
    }
    result<void> write(host& at, std::string_view area, ack_level level = ack_level::majority(),
                       std::int64_t timeout_ms = 3'000) {
        replica place = at->area(area);
        auto made = place.transact([](transaction& t) { return t.counter("n").increment(); });
        must(made);
        std::optional<result<void>> outcome;
        made->when(level, timeout_ms, [&](const result<void>& how) { outcome = how; });
        wait_until([&] { return outcome.has_value(); });
        return outcome.value_or(result<void>());
    }
    void expect_majority(host& at, bool is_reached) {
        for (const char* area : all_areas) {
            BOOST_TEST_INFO_SCOPE(at.name() << ", area '" << area << "'");
            BOOST_TEST(write(at, area).has_value() == is_reached);
        }
    }
    void restart(host& one) {
        must(one.stop());
        start(one);
        run_ms(5'000);
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(simulated_counted_members, unlisted_story)

BOOST_AUTO_TEST_CASE(members_that_only_dial_count_also_after_a_restart) {
    host& office = open_star(2);
    BOOST_TEST(write(office, "", ack_level::replicated(3)).has_value());
    must(at("shop1").stop());
    expect_majority(office, true);
    must(at("shop2").stop());
    expect_majority(office, false);
    restart(office);
    expect_majority(office, false);
    const std::string advice = write(office, "").error().detail;
    BOOST_TEST(advice.find("'shop1'") != std::string::npos, advice);
    BOOST_TEST(advice.find("weft topology set mesh") != std::string::npos, advice);

    for (const char* name : {"shop1", "shop2"}) must(office->remove_member(name));
    run_ms(100);
    expect_majority(office, true);
}

BOOST_AUTO_TEST_CASE(a_shop_counts_the_shops_behind_its_office) {
    open_star(3);
    host& shop = at("shop1");
    for (const char* area : all_areas) {
        must(write(shop, area, ack_level::replicated(4)));
        run_ms(5'000);
        // Unasked, the other shops would acknowledge only after limits::ack_delay_ms.
        BOOST_TEST(write(shop, area, ack_level::replicated(4), 100).has_value(), area);
    }
    must(at("shop2").stop());
    expect_majority(shop, true);
    must(at("shop3").stop());
    expect_majority(shop, false);
    restart(shop);
    expect_majority(shop, false);
}

BOOST_AUTO_TEST_CASE(a_given_peer_that_is_off_at_a_start_counts_once) {
    host& a = open("a", {"b", "c"});
    host& b = open("b", {"a", "c"});
    host& c = open("c", {"a", "b"});
    run_ms(5'000);
    expect_majority(a, true);
    must(c.stop());
    restart(a);
    expect_majority(a, true);

    a.kill(true);
    a.replace_directory(std::make_unique<sim_directory>(fresh_facts(7), "a"));
    start(a);
    run_ms(30'000);
    expect_majority(a, true);
    must(b.stop());
    expect_majority(a, false);
}

BOOST_AUTO_TEST_CASE(a_peer_that_never_answered_is_none_of_those_that_dial) {
    host& a = open("a", {"x", "y"});
    open("d", {"a"});
    run_ms(30'000);
    BOOST_TEST(!write(a, "").has_value(), "two of four");
}

BOOST_AUTO_TEST_CASE(a_new_list_has_the_members_that_are_off) {
    host& office = open_star(2);
    for (const char* name : {"shop1", "shop2"}) must(at(name).stop());
    set_plan(office, {});
    run_ms(1'000);
    BOOST_TEST(office->cluster()->members.size() == 3U);
    expect_majority(office, false);
    start(at("shop1"));
    run_ms(60'000);
    expect_majority(office, true);
    const cluster_status now = office->cluster().value();
    BOOST_TEST(now.members.at(1).url == "sim:shop1");
}

BOOST_AUTO_TEST_CASE(a_new_list_counts_a_given_peer_that_is_off_once) {
    host& a = open("a", {"b", "c"});
    open("b", {"a", "c"});
    open("c", {"a", "b"});
    run_ms(5'000);
    must(at("c").stop());
    restart(a);
    set_plan(a, {});
    run_ms(30'000);
    restart(at("b"));
    for (const char* name : {"a", "b"}) expect_majority(at(name), true);
    std::optional<result<void>> enabled;
    a->enable_primary({}, false, [&](result<void> how) { enabled = std::move(how); });
    wait_until([&] { return enabled.has_value(); }, 120'000);
    must(enabled.value_or(result<void>()));
}

BOOST_AUTO_TEST_CASE(the_former_name_of_a_directory_does_not_count) {
    host& office = open_star(1);
    for (const char* name : {"kiosk", "store"}) {
        at("shop1").options().name = name;
        restart(at("shop1"));
    }
    expect_majority(office, true);
    expect_majority(at("shop1"), true);
}

BOOST_AUTO_TEST_CASE(a_new_member_does_not_try_all_absent_ones_before_it_serves) {
    host& first = open("first", {});
    std::vector<catalogue_write> writes =
        writes_of(plan_shape{.kind = plan_kind::tree, .fan_out = 3});
    for (int n = 0; n < 200; ++n) {
        const std::string name = n == 0 ? "first" : n == 1 ? "second" : "off" + std::to_string(n);
        std::ranges::copy(writes_of(name, {"sim:" + name, ""}, true), std::back_inserter(writes));
        std::ranges::copy(writes_of(name, {{}, {}, n < 2 ? 1U : 10U}, false),
                          std::back_inserter(writes));
    }
    must(driver_of(*first).with_core([&](core& c) {
        return c.data.changes.make(first->wall_ms(), [&] {
            return c.common->member_registration.write_catalogue(writes);
        });
    }));
    host& second = join("second", "first");
    wait_until([&] { return !second->status()->awaits_state; }, 3'000);
}

BOOST_AUTO_TEST_CASE(a_removal_holds_for_a_member_that_has_not_written_on_its_new_disk) {
    join_all({"a", "b", "c"});
    host& c = at("c");
    c.kill(true);
    c.replace_directory(std::make_unique<sim_directory>(fresh_facts(7), "c"));
    start(c);
    run_ms(30'000);
    must(at("a")->remove_member("c"));
    run_ms(60'000);
    BOOST_TEST(linked(at("a")) == "b");
    BOOST_TEST(reported(c, "member.removed"));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim::counted_members_tests
