#include "base/limits.hpp"
#include "replica/step/step_context.hpp"

#include <boost/test/unit_test.hpp>

using namespace weft;

BOOST_AUTO_TEST_SUITE(step_context_test)

BOOST_AUTO_TEST_CASE(runs_that_follow_each_other_are_one_append) {
    step_context step;
    shared_bytes run(bytes(10));
    step.append(run, false);
    step.append(run, false);
    step.ask(sync_log{});
    step.append(run, false);
    BOOST_TEST(step.waiting_bytes() == 30U);

    auto asked = step.end();
    BOOST_REQUIRE(asked.size() == 3U);
    BOOST_TEST(std::get<append_log>(asked[0]).runs.size() == 2U);
    BOOST_TEST(std::get<append_log>(asked[2]).runs.size() == 1U);
    BOOST_TEST(step.waiting_bytes() == 0U);
    BOOST_TEST(!step.asks());
}

BOOST_AUTO_TEST_CASE(a_caller_gets_no_runs_that_the_loop_has_to_order) {
    step_context step;
    const shared_bytes run(bytes(10));
    step.append(run, false);
    step.ask(sync_log{});
    step.append(run, false);
    BOOST_TEST(step.runs_for_caller().value().size() == 2U);

    step.append(run, true);
    BOOST_TEST(!step.runs_for_caller());
    (void)step.end();
    step.append(run, false);
    BOOST_TEST(step.runs_for_caller().value().size() == 1U);
    step.store_identity_before_runs();
    BOOST_TEST(!step.runs_for_caller());
}

BOOST_AUTO_TEST_CASE(many_texts_do_not_bring_back_one_that_was_reported) {
    step_context step;
    for (std::size_t text = 0; text <= limits::peers_max; ++text)
        step.report_rate_limited(severity::warning, "session.refused", "tcp://b:1",
                                 std::to_string(text));
    BOOST_TEST(step.end().size() == limits::peers_max + 1);
    step.report_rate_limited(severity::warning, "session.refused", "tcp://b:1", "0");
    BOOST_TEST(step.end().empty());
}

BOOST_AUTO_TEST_CASE(one_text_is_reported_once_in_ten_minutes) {
    step_context step;
    auto say = [&](const std::string& text) {
        step.report_rate_limited(severity::warning, "session.refused", "tcp://b:1", text);
        return step.end().size();
    };
    BOOST_TEST(say("no room") == 1U);
    BOOST_TEST(say("no room") == 0U);
    BOOST_TEST(say("wrong cluster") == 1U);
    step.now = step.now.after_ms(600'000);
    BOOST_TEST(say("no room") == 1U);
}

BOOST_AUTO_TEST_CASE(again_asks_for_one_more_step_and_for_no_effect) {
    step_context step;
    BOOST_TEST(!step.asks());
    step.again();
    BOOST_TEST(step.asks());
    BOOST_TEST(step.end().empty());
    BOOST_TEST(!step.asks());
}

BOOST_AUTO_TEST_CASE(a_stored_identity_keeps_its_place_and_is_that_of_the_end_of_the_step) {
    step_context step;
    shared_bytes run(bytes(10));
    step.append(run, false);
    step.store_identity_before_runs();
    step.append(run, false);
    step.store_identity();
    step.ask(sync_log{});
    BOOST_TEST(step.wants_identity());
    step.give_identity({replica_id{11}});
    BOOST_TEST(!step.wants_identity());

    auto asked = step.end();
    BOOST_REQUIRE(asked.size() == 5U);
    BOOST_TEST(std::holds_alternative<append_log>(asked[0]));
    BOOST_TEST(std::get<persist_identity>(asked[1]).before_runs);
    BOOST_TEST(std::holds_alternative<append_log>(asked[2]));
    BOOST_TEST(!std::get<persist_identity>(asked[3]).before_runs);
    BOOST_TEST(std::holds_alternative<sync_log>(asked[4]));
    for (std::size_t at : {1U, 3U})
        BOOST_TEST((std::get<persist_identity>(asked[at]).who.id == replica_id{11}));
}

BOOST_AUTO_TEST_SUITE_END()
