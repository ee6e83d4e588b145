#include "tests/sim/archiving_office.hpp"

// Stories of the faults in docs/progress.md. They fail, and run only by name:
// build/plain/tests/test_sim --run_test=known_faults. A fix moves its story to the suite of its feature.
namespace weft::sim {

BOOST_AUTO_TEST_SUITE(known_faults, *boost::unit_test::disabled())

BOOST_AUTO_TEST_CASE(a_revert_to_a_time_brings_nothing_that_was_lost_before_that_time) {
    archiving_office s;
    s.gateway("gw", "other"); // so that the cluster outlives the hub's disk
    s.add_in(s.hub, "site", 10);
    must_be(s.backup(s.hub, {}));
    s.run_ms(3'000);
    s.unpack_parcels();
    // Only the backup has that change, so the empty hub cannot fetch it.
    for (const std::string& name : s.objects_at("areas/site/runs/")) s.store.objects.erase(name);
    s.wipe_hub();
    s.run_ms(60'000);
    s.add_in(s.hub, "site", 100);
    const std::string then = s.now();
    BOOST_TEST_REQUIRE(s.count_in(s.hub, "site") == 100);
    s.add_in(s.hub, "site", 1'000);
    s.run_ms(3'000);

    const auto done = s.revert_in(s.hub, "site", {.all = true, .to = {then}, .archive = "sim"});
    BOOST_TEST(s.count_in(s.hub, "site") == (done ? 100 : 1'100));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
