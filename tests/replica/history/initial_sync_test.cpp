#include "tests/replica/engine.hpp"

// What a replica that started empty awaits of its peers.
using namespace weft;
using namespace weft::tests;

namespace {

result<void> removes_an_element(engine& a) {
    static constexpr std::string_view key = "tags";
    operation op;
    op.path = {&key, 1};
    op.type = {type_kind::add_wins_set, element_kind::any};
    op.what = action::remove_element;
    op.argument = value("red");
    BOOST_REQUIRE(a.decisions.begin_change(wall_ms));
    auto done = a.decisions.apply(std::move(op));
    a.decisions.roll_back_change();
    return done;
}

bool refuses_removes(engine& a) {
    bool awaits = a.decisions.status(a.now).awaits_state;
    auto done = removes_an_element(a);
    BOOST_TEST(awaits == !done);
    if (!done) BOOST_TEST((done.error().code == errc::outdated));
    return !done;
}

} // namespace

BOOST_AUTO_TEST_SUITE(initial_sync_test)

BOOST_AUTO_TEST_CASE(
    an_empty_replica_refuses_removes_that_find_nothing_until_it_has_a_peers_state) {
    engine a({.name = "a", .peers = {"test:b", "test:c"}});
    BOOST_TEST(refuses_removes(a), "nobody answered yet");
    shared_bytes first = run_of(replica_id{20});
    shared_bytes second = run_of(replica_id{20}, 2, hash_of(first.view));
    hello_message hello = hello_of("b", replica_id{20});
    hello.applied = {{replica_id{20}, 2, hash_of(second.view)}};
    a.happens(link_up{wire, peer_id{0}, "test:b"});
    a.happens(received{wire, hello, 100});
    a.happens(dial_failed{peer_id{1}, {errc::unreachable, "nobody listens there"}});
    a.receives(first);
    BOOST_TEST(refuses_removes(a), "half of it is here");
    a.happens(link_down{wire, {errc::link_lost, ""}});
    BOOST_TEST(refuses_removes(a), "the rest comes when the peer does");
    a.happens(link_up{wire, peer_id{0}, "test:b"});
    a.happens(received{wire, hello, 100});
    a.receives(second);
    BOOST_TEST(!refuses_removes(a));
    a.happens(link_down{wire, {errc::link_lost, ""}});
    hello.applied = {{replica_id{20}, 9, run_hash{1}}};
    a.happens(link_up{wire, peer_id{0}, "test:b"});
    a.happens(received{wire, hello, 100});
    BOOST_TEST(!refuses_removes(a), "from here on it is a replica that lags, as any may");
}

BOOST_AUTO_TEST_CASE(an_empty_replica_whose_peers_have_nothing_is_the_first) {
    engine a({.name = "a", .peers = {"test:b"}});
    a.meets("b", replica_id{20}, peer_id{0});
    BOOST_TEST(!refuses_removes(a));
}

BOOST_AUTO_TEST_CASE(an_empty_replica_awaits_a_state_until_it_has_met_a_peer) {
    engine a({.name = "a", .peers = {"test:b", "test:c"}});
    for (std::uint32_t peer : {0U, 1U, 0U})
        a.happens(dial_failed{peer_id{peer}, {errc::unreachable, "nobody listens there"}});
    BOOST_TEST(refuses_removes(a));
    (void)a.writes(); // all else goes on
    a.meets("c", replica_id{30}, peer_id{1});
    BOOST_TEST(!refuses_removes(a), "it has nothing either");
    a.happens(link_down{wire, {errc::link_lost, ""}});
    hello_message hello = hello_of("b", replica_id{20});
    shared_bytes run = run_of(replica_id{20});
    hello.applied = {{replica_id{20}, 1, hash_of(run.view)}};
    a.happens(link_up{wire, {}, "test:b"});
    a.happens(received{wire, hello, 100});
    BOOST_TEST(refuses_removes(a));
    a.receives(run);
    BOOST_TEST(!refuses_removes(a));
}

BOOST_AUTO_TEST_CASE(a_state_is_awaited_over_restarts) {
    for (bool awaited : {true, false}) {
        core again(engine_options({.name = "a", .peers = {"test:b"}}), 1);
        BOOST_REQUIRE(again.data.history.replay(run_of(replica_id{10}), wall_ms));
        replica_identity who{replica_id{10}};
        who.awaits_state = awaited;
        again.start(who, {}, instant{1});
        BOOST_TEST(again.identity().awaits_state == awaited);
        engine a(again);
        BOOST_TEST(refuses_removes(a) == awaited);
        a.meets("b", replica_id{20}, peer_id{0});
        BOOST_TEST(!refuses_removes(a));
        bool on_disk = true;
        for (const effect& e : a.asked) {
            if (const auto* kept = std::get_if<persist_identity>(&e))
                on_disk = kept->who.awaits_state;
        }
        BOOST_TEST(!on_disk);
    }
}

BOOST_AUTO_TEST_CASE(a_replica_without_peers_awaits_nothing) {
    engine a;
    BOOST_TEST(!refuses_removes(a));
}

BOOST_AUTO_TEST_SUITE_END()
