#include "tests/replica/engine.hpp"

// How sessions end.
using namespace weft;
using namespace weft::tests;

BOOST_AUTO_TEST_SUITE(session_teardown_test)

BOOST_AUTO_TEST_CASE(a_session_is_dropped_once_and_its_peer_is_told_why_if_that_is_wanted) {
    for (bool tell : {true, false}) {
        engine a;
        a.meets("b", replica_id{20});
        for (int twice = 0; twice < 2; ++twice)
            a.decisions.links.session_teardown.drop(wire, {errc::closed, "enough"}, tell);
        a.happens(woken{});
        BOOST_TEST(a.count<close_link>() == 1U);
        auto notices = a.sent<notice_message>();
        BOOST_REQUIRE(notices.size() == (tell ? 1U : 0U));
        if (tell) BOOST_TEST((notices[0] == notice_message{errc::closed, "enough", true}));
        BOOST_TEST(a.decisions.links.sessions.size() == 0U);
    }
}

BOOST_AUTO_TEST_CASE(a_peer_whose_link_ended_keeps_the_reason_and_is_dialed_again) {
    engine a({.name = "a", .peers = {"test:b"}});
    a.meets("b", replica_id{20}, peer_id{0});
    a.happens(link_down{wire, {errc::link_lost, "reset"}});
    BOOST_TEST(a.count<close_link>() == 0U);
    BOOST_TEST(a.decisions.links.peers[peer_id{0}].last_error.value().detail == "reset");
    a.passes(limits::backoff_ms_max);
    BOOST_TEST(a.count<dial>() == 1U);
}

BOOST_AUTO_TEST_SUITE_END()
