// What the status says of peers that are behind.
#include "health/report.hpp"
#include "tests/sim/archiving_office.hpp"

#include <boost/test/unit_test.hpp>

namespace weft::sim {
namespace {

struct watched_office : archiving_office {
    static health_level health_of_peer(host& at, const std::string& name) {
        health_facts facts;
        facts.status = at->status().value();
        for (const health_finding& one : findings_of(facts)) {
            if (one.name == "peer:" + name) return one.level;
        }
        return health_level::fail;
    }
    host& laptop_with_all_changes() {
        host& laptop = add("laptop", {});
        laptop.options().join = {"sim:hub"};
        laptop.options().listen = {};
        start(laptop);
        run_ms(5'000);
        for (int changes = 0; changes < 500; ++changes) add_in(hub, "");
        run_ms(70'000);
        return laptop;
    }
};

BOOST_FIXTURE_TEST_SUITE(shown_lag, watched_office)

BOOST_AUTO_TEST_CASE(a_backlog_in_a_named_area_is_a_lag) {
    host& till = gateway("till", "site");
    network().slow("till", "hub", 2);
    bytes noise(200'000);
    for (std::byte& one : noise) one = static_cast<std::byte>(random().next());
    must_be(till->area("site").lww_register("photo").set(value::of_bytes(noise)));
    run_ms(75'000);
    peer_status behind = peer_of(till, "hub");
    BOOST_TEST((behind.lag_ms >= 74'000 && behind.lag_ops > 0 && behind.lag_bytes >= 200'000));
    BOOST_TEST((behind.lag == lag_level::critical && behind.lag_minute.max_ms >= 70'000));
    BOOST_TEST((health_of_peer(till, "hub") == health_level::warn));
    BOOST_TEST(reported(till, "lag.warning", "behind"));

    run_ms(60'000);
    behind = peer_of(till, "hub");
    BOOST_TEST((behind.lag_ms == 0 && behind.lag_ops == 0 && behind.lag == lag_level::normal));
    BOOST_TEST((health_of_peer(till, "hub") == health_level::pass));
}

BOOST_AUTO_TEST_CASE(a_member_that_stopped_is_remembered_across_restarts) {
    must_be(laptop_with_all_changes().stop());
    run_ms(1'000);
    for (std::int64_t restarts = 1; restarts <= 2; ++restarts) {
        must_be(hub.stop());
        run_ms(3'600'000);
        start(hub);
        run_ms(1'000);
        peer_status away = peer_of(hub, "laptop");
        BOOST_TEST((away.stopped && away.state == peer_state::failed && away.lag_ops == 0));
        BOOST_TEST(away.lag_ms / 60'000 == restarts * 60);
        BOOST_TEST(hub->cluster()->members.back().heard_ms / 60'000 == restarts * 60);
        BOOST_TEST((health_of_peer(hub, "laptop") == health_level::pass));
    }
    add_in(hub, "");
    run_ms(1'000);
    BOOST_TEST(peer_of(hub, "laptop").lag_changes == 1U);
}

BOOST_AUTO_TEST_CASE(a_stopped_member_is_behind_once_one_of_its_areas_changes) {
    host& laptop = laptop_with_all_changes();
    host& till = gateway("till", "site");
    add_in(hub, "site");
    run_ms(60'000);
    must_be(laptop.stop());
    must_be(till.stop());
    run_ms(20'000);
    BOOST_TEST((health_of_peer(hub, "laptop") == health_level::pass));
    add_in(hub, "other");
    run_ms(60'000); // the area is archived and closed
    BOOST_TEST((health_of_peer(hub, "laptop") == health_level::warn));
    BOOST_TEST(hub->status()->areas.lacked_by("till") == 0U);
    add_in(hub, "site");
    run_ms(1'000);
    BOOST_TEST(hub->status()->areas.lacked_by("till") == 1U);
    BOOST_TEST(hub->status()->areas.lacked_by("laptop") == 2U);
}

BOOST_AUTO_TEST_CASE(a_member_that_links_only_briefly_confirms_what_it_has) {
    host& laptop = laptop_with_all_changes();
    must_be(laptop.stop());
    cut("laptop", "hub");
    start(laptop);
    add_in(laptop, "");
    must_be(laptop.stop());
    network().heal_all();
    start(laptop);
    wait_until([&] { return count_in(hub, "") == 501; });
    must_be(laptop.stop());
    run_ms(1'000);
    BOOST_TEST(hub->cluster()->members.back().kept_bytes == 0U);
}

BOOST_AUTO_TEST_CASE(a_member_that_vanished_is_remembered_after_a_kill) {
    host& laptop = laptop_with_all_changes();
    laptop.kill(true);
    hub.kill(false);
    start(hub);
    run_ms(15'000);
    peer_status away = peer_of(hub, "laptop");
    BOOST_TEST((!away.stopped && away.state == peer_state::failed && away.lag_ops == 0));
    BOOST_TEST((health_of_peer(hub, "laptop") == health_level::warn));
    start(laptop);
    run_ms(5'000);
    BOOST_TEST((health_of_peer(hub, "laptop") == health_level::pass));
    BOOST_TEST(peer_of(hub, "laptop").lag_ms == 0);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::sim
