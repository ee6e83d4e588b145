#include "tests/replica/engine.hpp"

// Whom a replica dials, and which links it leaves.
using namespace weft;
using namespace weft::tests;

namespace {

std::vector<std::string> urls_dialed(const engine& a) {
    std::vector<std::string> out;
    for (const dial& one : a.effects<dial>()) out.push_back(one.url);
    return out;
}

// The list has this replica, 'b' and 'c', in a star around 'b'. The next best hub is 'c'.
void lists_star(engine& a) {
    std::vector<catalogue_write> all = writes_of(plan_shape{.kind = plan_kind::star, .hub = "b"});
    for (std::string name : {"b", "c"}) {
        for (catalogue_write& one : writes_of(name, {"test:" + name}, true))
            all.push_back(std::move(one));
    }
    for (catalogue_write& one : writes_of(a.decisions.name(), {.cost = 1'000}, false))
        all.push_back(std::move(one));
    a.lists(all);
}

} // namespace

BOOST_AUTO_TEST_SUITE(neighbours_test)

BOOST_AUTO_TEST_CASE(the_side_that_the_plan_names_dials_at_once_and_the_other_a_little_later) {
    engine first({.name = "a"});
    first.has_url();
    first.lists_member("b");
    BOOST_TEST(urls_dialed(first) == std::vector<std::string>{"test:b"});

    engine second({.name = "b"});
    second.has_url();
    second.lists_member("a");
    BOOST_TEST(urls_dialed(second).empty());
    second.passes(limits::heartbeat_ms);
    BOOST_TEST(urls_dialed(second) == std::vector<std::string>{"test:a"});
}

BOOST_AUTO_TEST_CASE(who_loses_the_hub_of_a_star_dials_the_next_best) {
    engine z({.name = "z"});
    z.has_url();
    lists_star(z);
    BOOST_TEST(urls_dialed(z) == std::vector<std::string>{"test:b"});
    BOOST_TEST(!z.decisions.links.peers.named("c").has_value());
    BOOST_TEST((z.decisions.common->neighbours.relays() == std::set<std::string>{"b"}));
    z.opens(wire, hello_of("b", replica_id{20}), z.decisions.links.peers.named("b"));
    z.happens(link_down{wire, {errc::link_lost, ""}});
    BOOST_TEST(urls_dialed(z) == std::vector<std::string>{"test:c"});
}

BOOST_AUTO_TEST_CASE(a_link_outside_of_the_plan_stays_while_it_is_the_only_way) {
    for (bool dialed : {true, false}) {
        engine a;
        a.has_url();
        a.lists_member("c");
        a.opens(wire, hello_of("c", replica_id{30}),
                dialed ? a.decisions.links.peers.named("c") : std::nullopt);
        lists_star(a);
        int seconds = 0;
        for (; seconds < 20 && a.count<close_link>() == 0; ++seconds) {
            a.now = a.now.after_ms(999);
            a.happens(received{wire, heartbeat_message{}, 100});
        }
        BOOST_TEST(seconds == 20);
    }
}

BOOST_AUTO_TEST_CASE(a_paused_peer_loses_its_link_and_is_not_dialed_until_it_is_resumed) {
    engine a({.name = "a", .peers = {"test:b"}});
    a.meets("b", replica_id{20}, peer_id{0});
    a.happens(peer_command{peer_id{0}, true});
    BOOST_TEST(a.count<close_link>() == 1U);
    a.passes(60'000);
    BOOST_TEST(urls_dialed(a).empty());
    a.happens(peer_command{peer_id{0}, false});
    BOOST_TEST(urls_dialed(a) == std::vector<std::string>{"test:b"});
}

BOOST_AUTO_TEST_CASE(a_resumed_member_without_a_url_is_dialed_at_the_address_to_join_by) {
    engine a({.name = "a", .join = {"test:b"}});
    a.opens(wire, hello_of("b", replica_id{20}), peer_id{0});
    a.lists(writes_of("b", member_settings{}, true));
    peer_id b = a.decisions.links.peers.named("b").value();
    a.happens(peer_command{b, true});
    a.passes(60'000);
    BOOST_TEST(urls_dialed(a).empty());
    a.happens(peer_command{b, false});
    BOOST_TEST(urls_dialed(a) == std::vector<std::string>{"test:b"});
}

BOOST_AUTO_TEST_SUITE_END()
