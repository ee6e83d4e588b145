#include "tests/sim/fork_story.hpp"

// A directory was copied, and both the original and the copy run.
using namespace weft;
using namespace weft::sim;
using namespace weft::sim::forking;

BOOST_AUTO_TEST_SUITE(simulated_live_copies)

// A directory was copied, and both go on: that one of them always has more under the old id holds up nothing.
BOOST_AUTO_TEST_CASE(a_copy_is_heard_while_its_original_writes) {
    story s({.latency_us_min = 40'000, .latency_us_max = 40'000});
    auto& a = s.open("a", {"b"});
    auto& b = s.open("b", {});
    add_word(a, "seed");
    s.expect_equal();
    auto& copy = s.add("copy", {"b"});
    BOOST_REQUIRE(a.stop());
    copy.replace_directory(a.directory().copy(fresh_facts(8)));
    s.start(a);
    add_word(a, "first");
    s.start(copy);
    add_word(copy, "of the copy");
    for (int i = 0; i < 400 && !members(b).contains("of the copy"); ++i) {
        add_word(a, "a " + std::to_string(i));
        s.run_ms(5);
    }
    BOOST_TEST(members(b).contains("of the copy"));
    s.expect_equal();
    s.expect_sound();
}

// A whole disk was copied, and the copy had written before anybody met it: at the same dots.
BOOST_AUTO_TEST_CASE(where_both_live_replicas_of_one_id_wrote_the_copy_gives_way) {
    story s;
    auto facts = fresh_facts(7);
    auto& hub = s.open("hub", {});
    auto& late = s.open("late", {"hub"});
    auto& a = s.open("a", {"hub"});
    BOOST_REQUIRE(a.stop());
    a.replace_directory(a.directory().copy(facts));
    s.start(a);
    add_to(a, "visits", 1);
    s.expect_equal();
    auto& copy = s.add("copy", {"hub"});
    copy.options().name = "a";
    copy.replace_directory(a.directory().copy(facts));
    replica_id id = a->id();
    dot of_a = add_to(a, "visits", 10);
    s.expect_equal();
    s.start(copy);
    dot of_copy = add_to(copy, "visits", 100);
    BOOST_TEST(copy->id() == id);
    BOOST_TEST((of_a == of_copy), "one dot, two contents");

    s.wait_until([&] { return reported(hub, "session.blocked", "two histories"); });
    BOOST_REQUIRE(copy.stop()); // each member needs a name of its own
    copy.options().name = "copy";
    s.start(copy);
    add_to(a, "visits", 1'000);
    s.wait_until([&] { return s.equal() && count_of(late, "visits") == 1'111; }, 120'000);
}

BOOST_AUTO_TEST_SUITE_END()
