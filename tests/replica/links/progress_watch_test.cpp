#include "tests/replica/engine.hpp"

// When a wait for a peer ends.
using namespace weft;
using namespace weft::tests;

BOOST_AUTO_TEST_SUITE(progress_watch_test)

// A heartbeat that was under way when somebody began to wait does not say what the peer had by then.
BOOST_AUTO_TEST_CASE(who_waits_for_all_that_a_peer_has_gets_what_it_had_then) {
    engine a({.name = "a", .peers = {"test:b"}});
    a.meets("b", replica_id{20}, peer_id{0});
    bool given = false;
    a.decisions.wait_for_peer({peer_id{0}}, peer_wait::until_it_gave_all, a.now.after_ms(1),
                              instant::never(),
                              [&](const result<void>& outcome) { given = outcome.has_value(); });
    auto says = [&](const message& what) {
        a.happens(received{wire, what, 100});
        for (effect& e : a.asked) {
            if (auto* told = std::get_if<answer>(&e)) told->callback(std::move(told->outcome));
        }
    };
    heartbeat_message old;
    old.ping = 1;
    says(old);
    BOOST_TEST(!given);
    a.happens(woken{});
    auto asked = a.sent<heartbeat_message>();
    BOOST_REQUIRE(asked.size() == 1U);

    heartbeat_message all;
    all.pong = asked[0].ping;
    all.applied.set(replica_id{30}, 1);
    says(all);
    BOOST_TEST(!given, "what it has is not here yet");
    says(runs_message{{run_of(replica_id{30})}});
    BOOST_TEST(given);
}

// While the disk syncs, own changes gather in the open run. The ping may be the next event.
BOOST_AUTO_TEST_CASE(the_answer_to_a_ping_states_the_changes_of_the_open_run) {
    engine a;
    a.meets("b", replica_id{20});
    core::committed made = a.writes();
    heartbeat_message question;
    question.ping = 7;
    a.happens(received{wire, question, 100});
    auto answers = a.sent<heartbeat_message>();
    BOOST_REQUIRE(!answers.empty());
    BOOST_TEST(answers[0].pong == 7U);
    BOOST_TEST(answers[0].applied.covers(made.first));
}

BOOST_AUTO_TEST_SUITE_END()
