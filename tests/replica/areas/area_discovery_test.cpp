#include "replica/areas/area_discovery.hpp"

#include <boost/test/unit_test.hpp>

namespace weft {
namespace {

struct new_member : area_discovery {
    using offers = peer::offers;
    static constexpr session_id office{1};
    static constexpr session_id other{2};

    new_member() { begin(); }
    ~new_member() { check_invariants(); }
    instant now;
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(area_discovery_test, new_member)

BOOST_AUTO_TEST_CASE(it_waits_for_the_end_of_the_offers_and_for_their_areas_however_long) {
    add_link(office, {"office", offers::follow}, now);
    now = now.after_ms(3'600'000);
    on_offer(office, offers_end::more, {"a"}, now);
    on_arrived("a");
    BOOST_TEST(!is_complete(now));
    on_offer(office, offers_end::whole, {"b"}, now);
    BOOST_TEST((awaits("b") && !is_complete(now)));
    on_arrived("b");
    BOOST_TEST(is_complete(now));
}

BOOST_AUTO_TEST_CASE(the_offers_of_an_older_release_end_by_a_pause_that_follows_the_line) {
    add_link(office, {"office", offers::unstated, false, 1'000}, now);
    BOOST_TEST(!note().has_value(), "the cluster may have no areas");
    BOOST_TEST(!is_complete(now.after_ms(5'999)));
    on_offer(office, offers_end::more, {}, now.after_ms(5'000));
    BOOST_TEST(note().has_value());
    BOOST_TEST((due(now) == now.after_ms(11'000)));
    BOOST_TEST(!is_complete(now.after_ms(10'999)));
    BOOST_TEST(is_complete(now.after_ms(11'000)));
}

BOOST_AUTO_TEST_CASE(no_new_peer_stands_in_for_a_giver_that_is_away_also_after_a_restart) {
    add_link(office, {"office", offers::follow}, now);
    area_discovery restarted;
    restarted.start(note());
    BOOST_TEST((restarted.own_end() == offers_end::more));
    restarted.add_link(other, {"other", offers::follow, true}, now);
    restarted.on_offer(other, offers_end::last, {}, now);
    BOOST_TEST(!restarted.is_complete(now));

    area_discovery without_giver = restarted;
    without_giver.forget({"office"});
    BOOST_TEST((without_giver.is_complete(now) && without_giver.own_end() == offers_end::last));
    restarted.on_offer(other, offers_end::whole, {}, now);
    BOOST_TEST(restarted.is_complete(now));
}

BOOST_AUTO_TEST_CASE(the_empty_note_of_an_older_release_goes_on_waiting) {
    area_discovery upgraded;
    upgraded.start(bytes());
    BOOST_TEST((upgraded.is_active() && !upgraded.is_complete(now) && upgraded.note() == bytes()));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft
