// Addresses to join by, behind proxies and load balancers.
#include "tests/sim/member_story.hpp"

#include <boost/test/unit_test.hpp>

namespace weft::sim {
namespace {

struct joining_story : member_story {
    // A member whose listed address leads nowhere.
    host& behind_proxy(const std::string& name, const std::vector<std::string>& listen) {
        host& fresh = add(name, {});
        fresh.options().listen = listen;
        fresh.options().advertise = "sim:inner-" + name;
        return fresh;
    }
    host& gateway(const std::string& name) {
        host& fresh = behind_proxy(name, {"sim:" + name});
        fresh.options().join = {"sim:outer"};
        start(fresh);
        return fresh;
    }
    host& pod(const std::string& name, const std::vector<std::string>& addresses) {
        host& fresh = add(name, {});
        fresh.options().join = addresses;
        return fresh;
    }
    static std::string warnings(host& at) {
        std::string out;
        replica_status now = at->status().value();
        for (const std::string& one : now.join_warnings) out += one;
        return out;
    }
};

BOOST_FIXTURE_TEST_SUITE(joining, joining_story)

BOOST_AUTO_TEST_CASE(an_outer_address_is_dialed_again_also_beside_another_link) {
    host& office = behind_proxy("office", {"sim:outer"});
    start(office);
    host& first = gateway("first");
    wait_until([&] { return lists_all(2); });
    host& second = behind_proxy("second", {"sim:second"});
    second.options().join = {"sim:first"};
    start(second);
    wait_until([&] { return lists_all(3); });
    for (int round = 1; round <= 2; ++round) {
        office.kill(false);
        run_ms(20'000);
        BOOST_TEST(linked(first) == "second");
        start(office);
        add_to(office, "n");
        wait_until([&] { return count_of(second, "n") == round; }, 10'000);
    }
    BOOST_TEST(warnings(first).empty());
}

BOOST_AUTO_TEST_CASE(an_address_outlives_the_member_that_answered_there) {
    host& a = behind_proxy("a", {"sim:outer"});
    start(a);
    host& b = gateway("b");
    host& far = gateway("far");
    wait_until([&] { return lists_all(3); });
    expect_equal();
    a.kill(false);
    BOOST_REQUIRE(far->remove_member("a"));
    b.kill(false);
    b.options().listen = {"sim:outer"};
    start(b);
    add_to(b, "n");
    wait_until([&] { return count_of(far, "n") == 1; });
}

BOOST_AUTO_TEST_CASE(members_that_lost_their_disks_warn_of_the_third) {
    host& third = join("c", "");
    join("d", "c");
    wait_until([&] { return lists_all(2); });
    third.kill(false);
    const std::vector<std::string> addresses{"sim:a", "sim:b", "sim:c"};
    host& a = pod("a", addresses);
    start(a);
    start(pod("b", addresses));
    wait_until([&] { return lists_all(2); });
    BOOST_TEST(warnings(a).starts_with("the --join address sim:c has never answered"));
    start(third);
    wait_until(
        [&] { return warnings(a).find("sim:c answers wrong_cluster") != std::string::npos; });
    BOOST_TEST(warnings(a).find("empty") == std::string::npos);
}

BOOST_AUTO_TEST_CASE(members_that_join_each_other_at_once_are_one_cluster) {
    for (std::int64_t round = 0; round < 30; ++round) {
        story world({.latency_us_min = 100, .latency_us_max = 100 + (round * 1'000)});
        std::vector<std::string> addresses{"sim:a", "sim:b", "sim:c", "sim:d"};
        addresses.resize(static_cast<std::size_t>(2 + (round % 3)));
        for (const std::string& url : addresses)
            world.add(url.substr(4), {}).options().join = addresses;
        for (const auto& one : world.all()) start(*one);
        world.wait_until([&] {
            return world.equal() && std::ranges::all_of(world.all(), [&](const auto& one) {
                       return (*one)->cluster()->members.size() == addresses.size() &&
                              warnings(*one).empty();
                   });
        });
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::sim
