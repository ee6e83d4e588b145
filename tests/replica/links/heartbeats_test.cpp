#include "tests/replica/engine.hpp"

// How often a link gets a heartbeat, and what it says.
using namespace weft;
using namespace weft::tests;

BOOST_AUTO_TEST_SUITE(heartbeats_test)

BOOST_AUTO_TEST_CASE(a_link_is_pinged_once_a_second_with_the_vector_and_the_digest) {
    engine a;
    a.meets("b", replica_id{20});
    a.receives(run_of(replica_id{30}));
    a.passes(limits::heartbeat_ms);
    heartbeat_message beat = a.sent<heartbeat_message>().at(0);
    BOOST_TEST(beat.ping != 0U);
    BOOST_TEST(beat.applied.at(replica_id{30}) == 1U);
    BOOST_TEST((beat.digest == a.decisions.state().digest().words));
    a.passes(limits::heartbeat_ms - 1);
    BOOST_TEST(a.sent<heartbeat_message>().empty());
    a.passes(1);
    BOOST_TEST(a.sent<heartbeat_message>().size() == 1U);
}

BOOST_AUTO_TEST_CASE(a_ping_is_answered_at_once_and_tells_what_the_peer_has) {
    engine a;
    a.meets("b", replica_id{20});
    heartbeat_message beat;
    beat.ping = 42;
    beat.applied.set(replica_id{30}, 3);
    a.happens(received{wire, beat, 100});
    auto answers = a.sent<heartbeat_message>();
    BOOST_REQUIRE(answers.size() == 1U);
    BOOST_TEST(answers[0].pong == 42U);
    BOOST_TEST(answers[0].ping == 0U);
    BOOST_TEST(a.decisions.links.sessions.at(wire).their_applied.at(replica_id{30}) == 3U);
}

BOOST_AUTO_TEST_CASE(an_answer_gives_the_round_trip_time_and_is_not_answered) {
    engine a;
    a.meets("b", replica_id{20});
    a.passes(limits::heartbeat_ms);
    heartbeat_message beat;
    beat.pong = a.sent<heartbeat_message>().at(0).ping;
    a.passes(24);
    a.happens(received{wire, beat, 100});
    BOOST_TEST(a.decisions.links.sessions.at(wire).beats.rtt_us == 25'000);
    BOOST_TEST(a.sent<heartbeat_message>().empty());
}

BOOST_AUTO_TEST_CASE(many_links_are_pinged_more_rarely_but_before_they_count_as_lost) {
    for (std::uint32_t links : {20U, 60U}) {
        engine a;
        for (std::uint32_t n = 1; n <= links; ++n)
            a.opens(session_id{n}, hello_of("m" + std::to_string(n), replica_id{100 + n}));
        a.passes(limits::heartbeat_ms);
        BOOST_REQUIRE(a.sent<heartbeat_message>().size() == links);
        std::int64_t pause_ms =
            a.decisions.links.sessions.at(wire).beats.next_heartbeat.ms_since(a.now);
        BOOST_TEST(pause_ms > limits::heartbeat_ms);
        BOOST_TEST(pause_ms < limits::silence_ms_max);
    }
}

BOOST_AUTO_TEST_SUITE_END()
