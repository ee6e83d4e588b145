#include "tests/replica/engine.hpp"

// When a replica notes where it stands.
using namespace weft;
using namespace weft::tests;

BOOST_AUTO_TEST_SUITE(marks_test)

BOOST_AUTO_TEST_CASE(a_mark_is_noted_once_a_second_while_something_changes) {
    engine a;
    a.happens(woken{});
    BOOST_TEST(a.count<note_mark>() == 0U);
    (void)a.writes();
    a.happens(woken{});
    BOOST_TEST(a.count<note_mark>() == 1U);
    (void)a.writes();
    a.passes(limits::mark_ms - 1);
    BOOST_TEST(a.count<note_mark>() == 0U);
    BOOST_TEST((a.decisions.data.marks.due() == a.now.after_ms(1)));
    a.passes(1);
    BOOST_TEST(a.count<note_mark>() == 1U);
    BOOST_TEST((a.decisions.data.marks.due() == instant::never()));
}

BOOST_AUTO_TEST_CASE(a_mark_says_where_the_replica_stands) {
    engine a;
    (void)a.writes();
    a.happens(woken{});
    time_mark mark = a.effects<note_mark>().at(0).what;
    BOOST_TEST(mark.wall_ms == wall_ms);
    BOOST_TEST((mark.at == log_index{1}));
    BOOST_TEST(mark.vector().at(replica_id{10}) == 1U);
    BOOST_TEST((mark.digest == a.decisions.state().digest()));
    BOOST_TEST(!mark.clock_doubted);
}

BOOST_AUTO_TEST_CASE(a_mark_that_is_asked_for_comes_with_the_next_step) {
    engine a;
    a.happens(woken{});
    a.decisions.data.marks.mark_now();
    BOOST_TEST(a.decisions.wants_step());
    a.happens(woken{});
    BOOST_TEST(a.count<note_mark>() == 1U);
    a.happens(woken{});
    BOOST_TEST(a.count<note_mark>() == 0U);
}

BOOST_AUTO_TEST_SUITE_END()
