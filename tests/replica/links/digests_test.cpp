#include "replica/state/digest_ranges.hpp"
#include "tests/replica/engine.hpp"

// What heartbeats show of two states.
using namespace weft;
using namespace weft::tests;

BOOST_AUTO_TEST_SUITE(digests_test)

// The peer stands at the same vector and says that its state is another one: it is asked where.
BOOST_AUTO_TEST_CASE(states_that_differ_at_rest_are_reported_and_looked_into) {
    engine a;
    a.happens(link_up{wire, {}, "test:b"});
    hello_message hello = hello_of("b", replica_id{20});
    hello.features |= feature_checks;
    a.happens(received{wire, hello, 100});
    a.receives(run_of(replica_id{30}));
    std::size_t begun = 0;
    heartbeat_message beat;
    beat.ping = 1;
    beat.applied = a.decisions.applied();
    beat.applied_hash = hash_of_vector(beat.applied);
    beat.digest = a.decisions.state().digest().words;
    auto says = [&](const message& what) {
        a.happens(received{wire, what, 100});
        for (const effect& e : a.asked) {
            const auto* sent = std::get_if<send_message>(&e);
            const auto* m = sent == nullptr ? nullptr : std::get_if<check_message>(&sent->what);
            if (m != nullptr) begun = std::holds_alternative<check_begin>(m->step) ? m->number : 0;
        }
    };
    auto peer = [&] { return a.decisions.status(a.now).peers.at(0); };
    says(beat);
    BOOST_TEST(!peer().digest_mismatch);

    beat.digest[0] ^= 1;
    beat.applied_hash ^= 1;
    says(beat);
    BOOST_TEST(!peer().digest_mismatch, "another vector");
    beat.applied_hash ^= 1;
    says(beat);
    BOOST_TEST(a.reported("digest.mismatch"));
    BOOST_TEST(peer().digest_mismatch);
    BOOST_TEST(begun == 1U);
    says(beat);
    BOOST_TEST(!a.reported("digest.mismatch"), "said once");
    says(check_message{1, error{errc::over_limit, "busy"}});
    begun = 0;
    says(beat);
    BOOST_TEST(begun == 0U, "not again at once");
    a.now = a.now.after_ms(limits::mismatch_check_ms / 3);
    says(beat);
    a.now = a.now.after_ms(limits::mismatch_check_ms / 3);
    says(beat);
    a.now = a.now.after_ms(limits::mismatch_check_ms / 3);
    says(beat);
    BOOST_TEST(begun == 2U);

    beat.digest[0] ^= 1;
    says(beat);
    BOOST_TEST(!peer().digest_mismatch);
}

BOOST_AUTO_TEST_CASE(a_known_fork_is_no_mismatch_of_digests) {
    engine a;
    a.meets("b", replica_id{20});
    a.receives(run_of(replica_id{30}));
    a.happens(received{wire, fork_message{fork_message::step::found, {{replica_id{30}, 1}}}, 100});
    heartbeat_message beat;
    beat.ping = 1;
    beat.applied_hash = hash_of_vector(a.decisions.applied());
    a.happens(received{wire, beat, 100});
    peer_status peer = a.decisions.status(a.now).peers.at(0);
    BOOST_TEST((peer.state == peer_state::blocked));
    BOOST_TEST(!peer.digest_mismatch);
}

BOOST_AUTO_TEST_SUITE_END()
