#include "tests/replica/engine.hpp"

// How a lost tail, or two histories under one id, are found.
using namespace weft;
using namespace weft::tests;

BOOST_AUTO_TEST_SUITE(forks_test)

// Any message may be the first that shows it.
BOOST_AUTO_TEST_CASE(whoever_shows_more_of_our_own_id_makes_us_take_another) {
    interest_message interest;
    interest.applied.set(replica_id{10}, 5);
    heartbeat_message beat;
    beat.ping = 1;
    beat.applied = interest.applied;
    ack_message ack;
    ack.applied = {{replica_id{10}, 5}};
    runs_message runs{{run_of(replica_id{10})}};
    for (const message& shown : {message(interest), message(beat), message(ack), message(runs)}) {
        engine a;
        a.meets("b", replica_id{20});
        a.happens(received{wire, shown, 100});
        BOOST_TEST((a.decisions.identity().id != replica_id{10}));
        BOOST_TEST((a.decisions.identity().predecessor == replica_id{}), "here it wrote nothing");
        BOOST_TEST(a.reported("identity.changed"));
        BOOST_TEST(a.count<close_link>() == 1U, "every session starts afresh");
        a.decisions.data.history.check_invariants();
    }
}

// It stands at less than is here, so that equal counters do not show it.
BOOST_AUTO_TEST_CASE(a_history_that_differs_below_is_found_when_a_peer_says_where_it_stands) {
    shared_bytes first = run_of(replica_id{30});
    shared_bytes second = run_of(replica_id{30}, 2, hash_of(first.view));
    for (bool same : {true, false}) {
        engine a;
        a.meets("b", replica_id{20});
        a.receives(first);
        a.receives(second);
        a.happens(link_down{wire, {errc::link_lost, ""}});
        hello_message hello = hello_of("b", replica_id{20});
        hello.applied = {{replica_id{30}, 1, same ? hash_of(first.view) : run_hash{7}}};
        a.happens(link_up{wire, {}, "test:b"});
        a.happens(received{wire, hello, 100});
        BOOST_TEST(a.reported("session.blocked") == !same);
        BOOST_TEST((a.decisions.identity().id == replica_id{10}));
    }
    // Of our own id: an operator is to see it here, too.
    engine a;
    (void)a.writes();
    a.happens(woken{});
    (void)a.writes();
    a.happens(woken{});
    hello_message hello = hello_of("b", replica_id{20});
    hello.applied = {{replica_id{10}, 1, run_hash{7}}};
    a.happens(link_up{wire, {}, "test:b"});
    a.happens(received{wire, hello, 100});
    BOOST_TEST((a.decisions.identity().id == replica_id{10}));
    BOOST_TEST((a.decisions.status(a.now).peers.at(0).state == peer_state::blocked));
}

BOOST_AUTO_TEST_SUITE_END()
