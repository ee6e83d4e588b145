#include "tests/sim/story.hpp"

// How long somebody waits for a peer, in virtual time. Each way of a link takes a millisecond.
using namespace weft;
using namespace weft::sim;

namespace {

std::int64_t wait_ms(story& told, host& one, const std::string& peer, peer_wait what) {
    instant begun = told.timeline().now();
    std::optional<result<void>> reached;
    one->when_peer(peer, what, 10'000, [&](result<void> how) { reached = std::move(how); });
    told.wait_until([&] { return reached.has_value(); });
    BOOST_TEST(reached->has_value());
    return told.timeline().now().ms_since(begun);
}

constexpr std::int64_t round_trips_ms =
    30; // with the syncs of the log and the identity, of 3 ms each

} // namespace

BOOST_AUTO_TEST_SUITE(simulated_waits)

BOOST_AUTO_TEST_CASE(who_waits_for_a_peer_waits_no_longer_than_for_an_acknowledgement) {
    for (auto policy : {sync_policy::commit, sync_policy::interval}) {
        story told;
        host& a = told.open("a", {});
        host& b = told.open("b", {"a"}, policy);
        told.expect_equal();
        for (int i = 0; i < 20; ++i) {
            told.run_ms(777);
            add_to(b, "x");
            BOOST_TEST(wait_ms(told, b, "a", peer_wait::until_it_has_all) < round_trips_ms);
            BOOST_TEST(count_of(a, "x") == 2 * i + 1);
            add_to(a, "x");
            BOOST_TEST(wait_ms(told, b, "a", peer_wait::until_it_gave_all) < round_trips_ms);
            BOOST_TEST(count_of(b, "x") == 2 * i + 2);
        }
    }
}

// An answer names no more than 64 replica ids.
BOOST_AUTO_TEST_CASE(it_is_as_quick_where_many_ids_are_known) {
    story told;
    host& hub = told.open("hub", {});
    for (int i = 0; i < 70; ++i) add_to(told.open("leaf " + std::to_string(i), {"hub"}), "x");
    told.expect_equal();
    host& one = *told.all().back();
    told.run_ms(3'000);
    add_to(one, "x");
    BOOST_TEST(wait_ms(told, one, "hub", peer_wait::until_it_has_all) < round_trips_ms);
    BOOST_TEST(count_of(hub, "x") == 71);
    add_to(hub, "x");
    BOOST_TEST(wait_ms(told, one, "hub", peer_wait::until_it_gave_all) < round_trips_ms);
    BOOST_TEST(count_of(one, "x") == 72);
}

BOOST_AUTO_TEST_SUITE_END()
