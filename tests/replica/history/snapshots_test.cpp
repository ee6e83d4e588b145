#include "tests/replica/engine.hpp"

// When a snapshot is taken.
using namespace weft;
using namespace weft::tests;

BOOST_AUTO_TEST_SUITE(snapshots_test)

BOOST_AUTO_TEST_CASE(a_snapshot_that_failed_is_tried_again_after_a_minute) {
    for (bool by_size : {true, false}) {
        engine a({.name = "a",
                  .snapshot_log_bytes = by_size ? 1U : 0U,
                  .snapshot_interval_ms = by_size ? 0U : 1'000U});
        (void)a.writes();
        a.happens(woken{});
        a.now = a.now.after_ms(2'000);
        a.happens(log_synced{a.decisions.data.history.tail().end()});
        BOOST_REQUIRE(a.count<write_snapshot>() == 1U);
        a.happens(snapshot_written{{}, error{errc::io_failed, "disk"}});
        BOOST_TEST(a.reported("snapshot.failed"));
        BOOST_TEST(a.count<write_snapshot>() == 0U);
        BOOST_TEST(a.decisions.status(a.now).log_bytes_since_snapshot > 0U);
        BOOST_TEST((a.decisions.deadline() <= a.now.after_ms(limits::snapshot_retry_ms)));
        a.now = a.now.after_ms(limits::snapshot_retry_ms);
        a.happens(woken{});
        BOOST_REQUIRE(a.count<write_snapshot>() == 1U);
        a.happens(snapshot_written{{a.decisions.data.history.tail().end(), 100}, {}});
        BOOST_TEST(a.decisions.status(a.now).log_bytes_since_snapshot == 0U);
        a.happens(woken{});
        BOOST_TEST(a.count<write_snapshot>() == 0U);
    }
}

// Whoever asks wants what was written before.
BOOST_AUTO_TEST_CASE(a_snapshot_under_way_does_not_answer_who_asks_meanwhile) {
    engine a({.name = "a", .snapshot_log_bytes = 0, .snapshot_interval_ms = 0});
    std::vector<log_index> answers;
    auto ask = [&] {
        a.decisions.data.snapshots.take(
            [&answers](const result<snapshot_info>& made) { answers.push_back(made->at); });
        a.happens(woken{});
    };
    auto answer = [&] {
        for (effect& e : a.asked) {
            if (auto* one = std::get_if<weft::answer>(&e)) one->callback({});
        }
    };
    (void)a.writes();
    a.happens(woken{});
    a.happens(log_synced{a.decisions.data.history.tail().end()});
    ask();
    BOOST_REQUIRE(a.count<write_snapshot>() == 1U);
    log_index first = a.decisions.data.history.tail().end();
    (void)a.writes();
    ask();
    BOOST_TEST(a.count<write_snapshot>() == 0U);
    a.happens(log_synced{a.decisions.data.history.tail().end()});
    a.happens(snapshot_written{{first, 100}, {}});
    answer();
    BOOST_TEST(answers.size() == 1U);
    BOOST_REQUIRE(a.count<write_snapshot>() == 1U);
    a.happens(snapshot_written{{a.decisions.data.history.tail().end(), 100}, {}});
    answer();
    BOOST_REQUIRE(answers.size() == 2U);
    BOOST_TEST((answers.at(0) == first));
    BOOST_TEST((answers.at(1) == a.decisions.data.history.tail().end()));
}

BOOST_AUTO_TEST_SUITE_END()
