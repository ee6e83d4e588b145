#include "tests/replica/engine.hpp"

// What a peer's notices change.
using namespace weft;
using namespace weft::tests;

BOOST_AUTO_TEST_SUITE(inbox_test)

BOOST_AUTO_TEST_CASE(a_peer_that_refuses_what_is_here_says_so_in_the_status_of_both) {
    engine a;
    a.meets("b", replica_id{20});
    a.happens(received{wire, notice_message{errc::dot_reused, "two histories", false}, 100});
    auto peer = a.decisions.status(a.now).peers.at(0);
    BOOST_TEST((peer.state == peer_state::blocked));
    BOOST_TEST(peer.error.find("two histories") != std::string::npos);
}

BOOST_AUTO_TEST_SUITE_END()
