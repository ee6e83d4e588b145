#include "tests/replica/engine.hpp"

// What becomes of a session that brings a run which cannot be applied.
using namespace weft;
using namespace weft::tests;

namespace {

// Its header is sound, its body is not.
shared_bytes unreadable(const shared_bytes& run) {
    bytes out(run.view.begin(), run.view.end());
    out.back() = std::byte{0xFF};
    BOOST_REQUIRE(read_run_header(out).has_value());
    BOOST_REQUIRE(!decode_run(out));
    return shared_bytes(std::move(out));
}

} // namespace

BOOST_AUTO_TEST_SUITE(receiver_test)

BOOST_AUTO_TEST_CASE(an_unreadable_run_refuses_its_origin_and_nothing_else) {
    engine a;
    a.meets("b", replica_id{20});
    a.receives(unreadable(run_of(replica_id{30})));
    BOOST_TEST(a.reported("session.blocked"));
    BOOST_TEST(a.count<close_link>() == 0U);
    BOOST_TEST((a.decisions.status(a.now).peers.at(0).state == peer_state::blocked));
    a.receives(run_of(replica_id{40}));
    BOOST_TEST(a.decisions.applied().at(replica_id{40}) == 1U);
    a.receives(run_of(replica_id{30}));
    BOOST_TEST(a.decisions.applied().at(replica_id{30}) == 0U, "nothing more of it");
    BOOST_TEST(!a.reported("session.blocked"), "said once");
    a.decisions.data.history.check_invariants();
}

BOOST_AUTO_TEST_CASE(an_unreadable_header_ends_the_session_with_its_reason) {
    engine a;
    a.meets("b", replica_id{20});
    a.receives(shared_bytes(bytes(12, std::byte{0xFF})));
    BOOST_TEST(a.count<close_link>() == 1U);
    BOOST_TEST(a.reported("session.bad_run"));
}

BOOST_AUTO_TEST_SUITE_END()
