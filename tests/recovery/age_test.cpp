#include "recovery/archive/age.hpp"
#include "tests/recovery/days.hpp"

#include <boost/test/unit_test.hpp>

// How old things are, by a clock that may be wrong.
namespace weft {
namespace {

using times = std::vector<std::uint64_t>;

} // namespace

BOOST_AUTO_TEST_SUITE(ages)

BOOST_AUTO_TEST_CASE(a_clock_far_ahead_of_all_that_is_there_is_not_believed) {
    times daily{today - 3 * one_day, today - 2 * one_day, today - one_day};
    BOOST_TEST(believed_now(daily, today) == today);
    BOOST_TEST(believed_now(daily, today + one_day * 5 * 365) == today - one_day);
    BOOST_TEST(believed_now(daily, today + 30 * one_day) == today - one_day);
    BOOST_TEST(believed_now({}, today) == today);
    // One that is behind makes nothing old.
    BOOST_TEST(believed_now(daily, today - 365 * one_day) == today - 365 * one_day);
}

BOOST_AUTO_TEST_CASE(a_pause_as_long_as_those_before_is_no_reason_for_doubt) {
    times monthly;
    for (std::uint64_t n = 1; n < 12; ++n) monthly.push_back(today - n * 30 * one_day);
    BOOST_TEST(believed_now(monthly, today + 29 * one_day) == today + 29 * one_day);
    BOOST_TEST(believed_now(monthly, today + 365 * one_day) == monthly.front());
    times first{today - 7 * one_day}; // of a weekly job
    BOOST_TEST(believed_now(first, today) == today);
    // Marks every minute say nothing of pauses.
    times marks;
    for (std::uint64_t n = 0; n < 1'000; ++n) marks.push_back(today - n * 60'000);
    BOOST_TEST(believed_now(marks, today + 7 * one_day) == today + 7 * one_day);
}

BOOST_AUTO_TEST_CASE(what_is_kept_is_counted_by_days) {
    times daily;
    for (std::uint64_t n = 0; n < 60; ++n) daily.push_back(today - n * one_day);
    BOOST_TEST(kept_since(daily, today, 30 * one_day) == today - 30 * one_day);
    BOOST_TEST(kept_since(daily, today, 0) == today);
    BOOST_TEST(kept_since({}, today, 30 * one_day) == today - 30 * one_day);
    BOOST_TEST(kept_since({}, one_day, 30 * one_day) == 0U);
    // Two months without a backup count.
    BOOST_TEST(kept_since({today - 62 * one_day, today - 61 * one_day, today}, today,
                          30 * one_day) == today - 30 * one_day);
}

// The machine made a backup while its clock was wrong, so the newest time there is wrong, too.
BOOST_AUTO_TEST_CASE(years_in_which_nothing_happened_make_nothing_old) {
    std::uint64_t wrong = today + one_day * 5 * 365;
    times then{today - 3 * one_day, today - 2 * one_day, today - one_day, wrong - one_day, wrong};
    BOOST_TEST(believed_now(then, wrong) == wrong);
    std::uint64_t since = kept_since(then, wrong, 30 * one_day);
    BOOST_TEST(since < today - 3 * one_day);
    BOOST_TEST(kept_since({today - one_day, wrong}, wrong, 30 * one_day) < today - one_day);
    // Later, by the right clock.
    BOOST_TEST(kept_since(then, today, 2 * one_day) == today - 2 * one_day);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft
