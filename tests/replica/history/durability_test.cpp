#include "tests/replica/engine.hpp"

// When the log is synced, and which disks count for an acknowledgement.
using namespace weft;
using namespace weft::tests;

BOOST_AUTO_TEST_SUITE(durability_test)

// A disk is counted once, whatever its member calls itself, and by whatever URL it is reached.
BOOST_AUTO_TEST_CASE(one_disk_is_one_member_for_acknowledgements) {
    engine a({.name = "a", .peers = {"test:b", "test:c"}});
    auto made = a.writes();
    a.happens(log_synced{log_index{0}});
    a.happens(log_synced{a.decisions.data.history.tail().end()});
    std::size_t two = 0;
    std::size_t three = 0;
    auto wait = [&](std::uint32_t members, std::size_t& answers) {
        a.decisions.wait(made, ack_level::replicated(members), instant::never(),
                         [&answers](const result<void>& done) { answers += done ? 1 : 0; });
    };
    wait(2, two);
    wait(3, three);
    auto answer = [&] {
        for (effect& e : a.asked) {
            if (auto* due = std::get_if<weft::answer>(&e)) due->callback(due->outcome);
        }
    };
    ack_message has_it;
    has_it.applied = has_it.durable = {{replica_id{10}, made.end - 1}};
    for (auto [name, id, peer] : {std::tuple("b1", 20U, 0U), {"b2", 21U, 0U}, {"b2", 21U, 1U}}) {
        a.meets(name, replica_id{id}, peer_id{peer});
        a.happens(received{wire, has_it, 100});
        answer();
        BOOST_TEST(two == 1U);
        BOOST_TEST(three == 0U, name << " through " << peer);
        a.happens(link_down{wire, {errc::link_lost, ""}});
    }
    a.meets("b2", replica_id{21}, peer_id{0});
    a.happens(received{wire, has_it, 100});
    a.happens(link_down{wire, {errc::link_lost, ""}});
    a.meets("c", replica_id{30}, peer_id{1});
    a.happens(received{wire, has_it, 100});
    answer();
    BOOST_TEST(three == 1U);
    BOOST_TEST(a.decisions.check(ack_level::replicated(4)).has_value(), "'b1' is a known member");
    BOOST_TEST(!a.decisions.check(ack_level::replicated(5)).has_value());
    BOOST_TEST(!a.decisions.links.peers.find("").has_value(),
               "no entry is left that nobody stands for");
}

// Else it would come as late as this replica's own policy lets it be.
BOOST_AUTO_TEST_CASE(who_never_hurries_with_a_sync_does_where_a_peer_waits) {
    engine a({.name = "a", .sync = sync_policy::none});
    a.meets("b", replica_id{20});
    shared_bytes first = run_of(replica_id{20});
    a.receives(first);
    BOOST_TEST(a.count<sync_log>() == 0U);
    ack_message waiting;
    waiting.waiting = true;
    a.happens(received{wire, waiting, 100});
    BOOST_TEST(a.count<sync_log>() == 1U);
    a.happens(log_synced{a.decisions.data.history.tail().end()});
    a.receives(run_of(replica_id{20}, 2, hash_of(first.view)));
    BOOST_TEST(a.count<sync_log>() == 1U);
}

BOOST_AUTO_TEST_CASE(a_majority_is_of_the_members_that_there_are_when_it_is_reached) {
    engine a({.name = "a", .peers = {"test:a", "test:b", "test:c"}});
    auto made = a.writes();
    a.decisions.wait(made, ack_level::majority(), instant::never(), [](const result<void>&) {});
    a.meets("b", replica_id{20}, peer_id{1});
    ack_message has_it;
    has_it.applied = has_it.durable = {{replica_id{10}, made.end - 1}};
    a.happens(received{wire, has_it, 100});
    a.happens(log_synced{a.decisions.data.history.tail().end()});
    BOOST_TEST(a.count<answer>() == 0U, "it may be two of four");
    BOOST_TEST(dials_itself(a, peer_id{0}) == 1U, "it is two of three");
}

BOOST_AUTO_TEST_SUITE_END()
