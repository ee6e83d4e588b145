#include "tests/replica/engine.hpp"

#include <algorithm>

// How far a peer is behind.
using namespace weft;
using namespace weft::tests;

BOOST_AUTO_TEST_SUITE(lags_test)

BOOST_AUTO_TEST_CASE(a_peer_that_is_away_lags) {
    engine a({.name = "a", .peers = {"test:b", "test:c"}});
    auto lag_of = [&](std::size_t i) {
        auto peer = a.decisions.status(a.now).peers.at(i);
        return std::pair(peer.lag_ops, peer.lag_ms);
    };
    auto made = a.writes();
    a.happens(log_synced{log_index{0}});
    a.meets("b", replica_id{20}, peer_id{0});
    ack_message has_it;
    has_it.applied = has_it.durable = {{replica_id{10}, made.end - 1}};
    a.happens(received{wire, has_it, 100});
    a.happens(link_down{wire, {errc::link_lost, ""}});
    a.now = a.now.after_ms(5'000);
    a.happens(woken{});
    BOOST_TEST(lag_of(0).first == 0U, "it has all");
    BOOST_TEST(lag_of(0).second >= 5'000, "but nobody knows what became of it since");
    BOOST_TEST(lag_of(1).first == 1U, "never seen");
    BOOST_TEST(lag_of(1).second >= 5'000);
    (void)a.writes();
    a.happens(woken{});
    a.now = a.now.after_ms(2'000);
    BOOST_TEST(lag_of(0).first == 1U);
    BOOST_TEST(lag_of(0).second >= 7'000);
    a.meets("b", replica_id{20}, peer_id{0});
    a.happens(link_down{wire, {errc::link_lost, ""}});
    BOOST_TEST(lag_of(0).second < 1'000, "its Hello said that it lacks it, only now");
}

BOOST_AUTO_TEST_CASE(a_paused_peer_that_dials_lags_by_what_it_lacks) {
    engine a({.name = "a", .peers = {"test:b"}});
    a.meets("b", replica_id{20}, peer_id{0});
    a.happens(peer_command{peer_id{0}, true});
    auto made = a.writes();
    a.happens(woken{});
    auto logged = std::find_if(a.asked.begin(), a.asked.end(), [](const effect& e) {
        return std::holds_alternative<append_log>(e);
    });
    BOOST_REQUIRE((logged != a.asked.end()));
    shared_bytes own = std::get<append_log>(*logged).runs.at(0);
    a.happens(log_synced{a.decisions.data.history.tail().end()});
    auto lag = [&] { return a.decisions.status(a.now).peers.at(0).lag_ops; };
    BOOST_TEST(lag() == 1U);
    hello_message hello = hello_of("b", replica_id{20});
    hello.applied = {{replica_id{10}, made.end - 1, hash_of(own.view)}};
    for (int again = 0; again < 2; ++again) {
        a.happens(link_up{wire, {}, "test:b"});
        a.happens(received{wire, hello, 100});
        a.now = a.now.after_ms(1'000);
        a.happens(woken{});
        auto peer = a.decisions.status(a.now).peers.at(0);
        BOOST_TEST((peer.state == peer_state::paused));
        BOOST_TEST(peer.lag_ops == 0U, "others brought it what is here");
        BOOST_TEST(peer.lag_ms < 1'100, "since its Hello");
    }
    (void)a.writes();
    a.happens(woken{});
    BOOST_TEST(lag() == 1U);
}

BOOST_AUTO_TEST_SUITE_END()
