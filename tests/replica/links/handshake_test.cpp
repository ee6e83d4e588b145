#include "tests/replica/engine.hpp"

// What becomes of a link after its Hello.
using namespace weft;
using namespace weft::tests;

BOOST_AUTO_TEST_SUITE(handshake_test)

BOOST_AUTO_TEST_CASE(a_peer_without_a_name_or_an_id_is_refused) {
    for (auto [name, id] : {std::pair{"", 20U}, {"b", 0U}}) {
        engine a({.name = "a", .peers = {"test:b"}});
        a.meets(name, replica_id{id});
        BOOST_TEST(a.reported("session.refused"));
        BOOST_TEST(a.count<close_link>() == 1U);
        BOOST_TEST(a.decisions.status(a.now).peers.size() == 1U);
    }
}

BOOST_AUTO_TEST_CASE(a_url_that_leads_to_this_replica_is_no_second_member) {
    engine a({.name = "a", .peers = {"test:a", "test:b", "test:b", "test:c"}});
    BOOST_TEST(a.decisions.status(a.now).peers.size() == 3U, "the same URL twice is one");
    a.meets("b", replica_id{20}, peer_id{1});
    dials_itself(a, peer_id{0});
    a.happens(woken{});
    auto peers = a.decisions.status(a.now).peers;
    BOOST_REQUIRE(peers.size() == 2U);
    BOOST_TEST(peers[0].name == "b");
    BOOST_TEST(peers[1].url == "test:c");
    BOOST_TEST(a.decisions.check(ack_level::replicated(3)).has_value());
    BOOST_TEST(!a.decisions.check(ack_level::replicated(4)));
    a.now = a.now.after_ms(60'000);
    a.happens(woken{});
    for (const effect& e : a.asked) {
        if (const auto* asked = std::get_if<dial>(&e)) BOOST_TEST(asked->url != "test:a");
    }
}

BOOST_AUTO_TEST_CASE(a_hello_states_no_own_change_that_a_crash_can_take) {
    engine a;
    auto writes = [&] {
        BOOST_REQUIRE(a.transacts([](transaction& t) { return t.counter("n").increment(); }));
    };
    auto stated = [&] { return a.decisions.links.handshake.make_hello().applied; };
    writes();
    BOOST_TEST(stated().empty());
    a.happens(log_synced{a.decisions.data.history.tail().end()});
    const std::vector<origin_state> durable = a.decisions.data.history.heads();
    BOOST_REQUIRE(durable.size() == 1U);
    writes();
    BOOST_TEST(a.decisions.applied().at(replica_id{10}) > durable.front().counter);
    BOOST_TEST(stated().at(0).counter == durable.front().counter);
    BOOST_TEST((stated().at(0).last == durable.front().last));
}

BOOST_AUTO_TEST_SUITE_END()
