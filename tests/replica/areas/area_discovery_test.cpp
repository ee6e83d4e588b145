#include "replica/areas/area_discovery.hpp"

#include <boost/test/unit_test.hpp>

namespace weft {
namespace {

struct new_member : area_discovery {
    static constexpr session_id office{1};
    static constexpr session_id other{2};

    new_member() { begin(); }
    ~new_member() { check_invariants(); }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(area_discovery_test, new_member)

BOOST_AUTO_TEST_CASE(it_waits_for_the_end_of_the_offers_and_for_their_areas) {
    add_link(office, {"office", true});
    on_offer(office, offers_end::more, {"a"});
    on_arrived("a");
    BOOST_TEST(!is_complete());
    on_offer(office, offers_end::whole, {"b"});
    BOOST_TEST((awaits("b") && !is_complete()));
    on_arrived("b");
    BOOST_TEST(is_complete());
}

BOOST_AUTO_TEST_CASE(no_new_peer_stands_in_for_a_giver_that_is_away_also_after_a_restart) {
    add_link(office, {"office", true});
    area_discovery restarted;
    restarted.start(note());
    BOOST_TEST((restarted.own_end() == offers_end::more));
    restarted.add_link(other, {"other", true, true});
    restarted.on_offer(other, offers_end::last, {});
    BOOST_TEST(!restarted.is_complete());

    area_discovery without_giver = restarted;
    without_giver.forget({"office"});
    BOOST_TEST((without_giver.is_complete() && without_giver.own_end() == offers_end::last));
    restarted.on_offer(other, offers_end::whole, {});
    BOOST_TEST(restarted.is_complete());
}

BOOST_AUTO_TEST_CASE(the_empty_note_of_an_older_release_goes_on_waiting) {
    area_discovery upgraded;
    upgraded.start(bytes());
    BOOST_TEST((upgraded.is_active() && !upgraded.is_complete() && upgraded.note() == bytes()));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft
