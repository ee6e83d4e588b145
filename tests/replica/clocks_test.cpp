#include "replica/step/clocks.hpp"

#include <boost/test/unit_test.hpp>

// Stamps, and whether this machine's clock is wrong.
using namespace weft;

namespace {

struct clock_of_one {
    static constexpr std::uint64_t here_ms = 1'800'000'000'000;
    static constexpr std::uint64_t far_ms = here_ms + 10 * limits::clock_drift_ms_max;
    engine_options options{{.name = "a"}};
    step_context step;
    clocks own{options, step};

    clock_of_one() { step.wall_ms = here_ms; }
    // These members say the same time, once a second for five seconds. Gives what is reported.
    std::vector<std::string> hears(const std::vector<std::string>& members,
                                   std::uint64_t their_ms) {
        std::vector<std::string> out;
        for (int second = 0; second < 5; ++second) {
            step.now = step.now.after_ms(1'000);
            for (const std::string& member : members)
                own.hear(member, {their_ms, hlc::at_ms(their_ms), their_ms, 1, {}});
        }
        step.give_identity({});
        for (const effect& e : step.end()) {
            if (const auto* said = std::get_if<report>(&e)) out.push_back(said->what.what);
        }
        return out;
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(clocks_test)

BOOST_AUTO_TEST_CASE(stamps_follow_those_of_others_unless_these_are_too_far_ahead) {
    clock_of_one a;
    hlc near = hlc::at_ms(clock_of_one::here_ms + 1'000);
    BOOST_TEST(a.own.observe(near));
    BOOST_TEST(!a.own.observe(hlc::at_ms(clock_of_one::far_ms)));
    hlc next = a.own.stamp(clock_of_one::here_ms);
    BOOST_TEST((next > near));
    BOOST_TEST(next.ms() == near.ms());
}

BOOST_AUTO_TEST_CASE(a_replay_notes_stamps_that_are_far_ahead_unless_the_clock_was_slow) {
    for (bool was_slow : {false, true}) {
        clock_of_one a;
        if (was_slow) a.own.had_slow_clock(replica_id{10});
        a.own.replay({replica_id{20}, 3}, hlc::at_ms(clock_of_one::here_ms));
        a.own.replay({replica_id{10}, 7}, hlc::at_ms(clock_of_one::far_ms));
        BOOST_TEST(a.own.stamped_ahead().at(replica_id{20}) == 0U);
        BOOST_TEST(a.own.stamped_ahead().at(replica_id{10}) == (was_slow ? 0U : 7U));
        BOOST_TEST(a.own.stamp(clock_of_one::here_ms).ms() ==
                   (was_slow ? clock_of_one::far_ms : clock_of_one::here_ms));
    }
}

BOOST_AUTO_TEST_CASE(a_clock_behind_most_others_is_reported_once_and_stamps_follow_theirs) {
    clock_of_one a;
    a.own.start(false);
    BOOST_TEST(a.hears({"b", "c"}, clock_of_one::far_ms) ==
               std::vector<std::string>{"clock.behind_here"});
    BOOST_TEST(a.own.is_behind());
    BOOST_TEST(a.own.stamp(clock_of_one::here_ms).ms() == clock_of_one::far_ms);
    BOOST_TEST(a.hears({"b", "c"}, clock_of_one::far_ms).empty());
    a.step.wall_ms = clock_of_one::far_ms; // an operator sets the time
    BOOST_TEST(a.hears({"b", "c"}, clock_of_one::far_ms).empty());
    BOOST_TEST(!a.own.is_behind());
    BOOST_TEST(!a.own.is_doubted());
}

BOOST_AUTO_TEST_CASE(of_two_clocks_that_differ_neither_is_called_wrong) {
    clock_of_one a;
    a.own.start(false);
    BOOST_TEST(a.hears({"b"}, clock_of_one::far_ms) == std::vector<std::string>{"clock.differs"});
    BOOST_TEST(a.own.is_doubted());
    BOOST_TEST(!a.own.is_behind());
    BOOST_TEST(a.own.stamp(clock_of_one::here_ms).ms() == clock_of_one::here_ms);
}

BOOST_AUTO_TEST_SUITE_END()
