#include "tests/replica/engine.hpp"

// What is known of a peer beyond its link, and when it is dialed again.
using namespace weft;
using namespace weft::tests;

BOOST_AUTO_TEST_SUITE(peers_test)

BOOST_AUTO_TEST_CASE(the_wait_before_a_dial_grows_with_failures_up_to_a_bound) {
    engine a({.name = "a", .peers = {"test:b"}});
    a.happens(woken{});
    std::vector<std::int64_t> waits;
    std::size_t reports = 0;
    for (int failure = 0; failure < 30; ++failure) {
        BOOST_REQUIRE(a.count<dial>() == 1U);
        a.happens(dial_failed{peer_id{0}, {errc::unreachable, "nobody listens there"}});
        reports += a.reported("peer.unreachable") ? 1 : 0;
        waits.push_back(a.decisions.links.peers[peer_id{0}].dialing.next_dial.ms_since(a.now));
        a.passes(waits.back() - 1);
        BOOST_TEST(a.count<dial>() == 0U);
        a.passes(1);
    }
    auto [least, most] = std::minmax_element(waits.begin(), waits.end());
    BOOST_TEST(*least >= limits::backoff_ms_min);
    BOOST_TEST(waits.front() < 3 * limits::backoff_ms_min);
    BOOST_TEST(*most > limits::backoff_ms_max / 2);
    BOOST_TEST(*most < limits::backoff_ms_min + limits::backoff_ms_max);
    BOOST_TEST(reports == 1U);
}

BOOST_AUTO_TEST_CASE(logins_that_fail_are_seldom_repeated) {
    auto dials_in_10_min = [](const char* url, const std::function<void(engine&)>& fails) {
        engine a({.name = "a", .peers = {url}});
        a.happens(woken{});
        int dials = 0;
        for (instant begun = a.now; a.now.ms_since(begun) < 600'000; ++dials) {
            BOOST_REQUIRE(a.count<dial>() == 1U);
            fails(a);
            a.passes(a.decisions.links.peers[peer_id{0}].dialing.next_dial.ms_since(a.now));
        }
        return dials;
    };
    auto proxy_refuses = [](engine& a) {
        a.happens(dial_failed{peer_id{0}, {errc::unauthenticated, "407"}});
        BOOST_TEST(a.reported("peer.login_refused"));
        BOOST_TEST(!a.decisions.links.peers.state_comes());
    };
    auto program_ends = [](errc how) {
        return [how](engine& a) {
            a.happens(link_up{wire, peer_id{0}, "exec:ssh b"});
            a.happens(link_down{wire, {how, "the program said: no"}});
        };
    };
    BOOST_TEST(dials_in_10_min("test:b", proxy_refuses) == 3);
    BOOST_TEST(dials_in_10_min("exec:ssh b", program_ends(errc::unauthenticated)) == 3);
    BOOST_TEST(dials_in_10_min("exec:ssh b", program_ends(errc::link_lost)) == 15);
}

BOOST_AUTO_TEST_CASE(a_peer_is_found_by_name_url_or_id_after_its_link_ended) {
    engine a({.name = "a", .peers = {"test:b", "test:c"}});
    const peers& all = a.decisions.links.peers;
    BOOST_TEST(!all.find("c").has_value());
    a.meets("c", replica_id{30}, peer_id{1});
    a.happens(link_down{wire, {errc::link_lost, ""}});
    for (const std::string& as : std::vector<std::string>{"c", "test:c", to_string(replica_id{30})})
        BOOST_TEST((all.find(as) == peer_id{1}), as);
    BOOST_TEST((all.replica_of("c") == replica_id{30}));
    BOOST_TEST(all.other_members() == std::vector<std::string>{"c"});
}

BOOST_AUTO_TEST_CASE(a_peer_that_came_by_itself_and_is_then_dialed_has_one_entry) {
    engine a({.name = "a", .peers = {"test:b"}});
    a.meets("b", replica_id{20});
    BOOST_TEST(a.decisions.status(a.now).peers.size() == 2U);
    a.happens(link_down{wire, {errc::link_lost, ""}});
    a.meets("b", replica_id{20}, peer_id{0});
    BOOST_TEST(a.decisions.status(a.now).peers.size() == 1U);
    BOOST_TEST((a.decisions.links.peers.named("b") == peer_id{0}));
}

BOOST_AUTO_TEST_CASE(a_state_may_come_until_nobody_listens_at_any_address) {
    engine a({.name = "a", .peers = {"test:b", "test:c"}});
    for (std::uint32_t peer : {0U, 1U}) {
        BOOST_TEST(a.decisions.links.peers.state_comes());
        a.happens(dial_failed{peer_id{peer}, {errc::unreachable, "nobody listens there"}});
    }
    BOOST_TEST(!a.decisions.links.peers.state_comes());
}

BOOST_AUTO_TEST_SUITE_END()
