#include "replica/links/lag_history.hpp"
#include "replica/state/catalogue.hpp"

#include <boost/test/unit_test.hpp>

namespace weft {
namespace {

instant at_s(std::int64_t s) { return {s * 1'000'000'000}; }

} // namespace

BOOST_AUTO_TEST_CASE(quantiles_of_the_last_minute_hour_and_day) {
    lag_history all;
    using span = lag_history::span;
    BOOST_TEST(all.over(span::minute, at_s(1)).seconds == 0U);
    for (std::int64_t s = 0; s < 7'200; ++s) all.add(at_s(s), s < 7'140 ? s % 100 : 5'000);
    lag_summary minute = all.over(span::minute, at_s(7'199));
    BOOST_TEST(minute.p50_ms == 5'000);
    BOOST_TEST(minute.max_ms == 5'000);
    BOOST_TEST(minute.seconds >= 60U);
    lag_summary hour = all.over(span::hour, at_s(7'199));
    BOOST_TEST(hour.p50_ms >= 49);
    BOOST_TEST(hour.p50_ms <= 53); // 6 % too high, at most
    BOOST_TEST(hour.p95_ms <= 106);
    BOOST_TEST(hour.p99_ms == 5'000);
    BOOST_TEST(hour.mean_ms > 100);
    BOOST_TEST(hour.deviation_ms > 500);
    lag_summary day = all.over(span::day, at_s(7'199));
    BOOST_TEST(day.seconds == 7'200U);
    BOOST_TEST(day.p99_ms < 110);
    BOOST_TEST(all.over(span::minute, at_s(9'000)).seconds == 0U); // forgotten
    BOOST_TEST(all.over(span::day, at_s(9'000)).seconds == 7'200U);
}

BOOST_AUTO_TEST_CASE(a_lag_counts_for_the_time_since_the_last_look) {
    lag_history all;
    all.add(at_s(1'000), 0);
    all.add(at_s(1'004), 900);
    lag_summary minute = all.over(lag_history::span::minute, at_s(1'004));
    BOOST_TEST(minute.seconds == 5U);
    BOOST_TEST(minute.mean_ms == 720);
}

BOOST_AUTO_TEST_CASE(growth_follows_a_total_within_seconds) {
    growth total;
    for (std::int64_t s = 0; s <= 30; ++s) total.add(at_s(s), static_cast<std::uint64_t>(s) * 200);
    BOOST_TEST(std::abs(total.per_s() - 200) < 2);
    for (std::int64_t s = 31; s <= 60; ++s) total.add(at_s(s), 6'000);
    BOOST_TEST(total.per_s() < 1);
}

BOOST_AUTO_TEST_CASE(what_a_removed_member_removes_is_void_beyond_what_its_removal_knew) {
    replica_id a{1};
    replica_id b{2};
    replica_id c{3};
    removal c_goes{"c", {a, 50}, {{c, 30}}};
    removal a_goes{"a", {c, 40}, {{a, 45}}};
    removal b_goes{"b", {c, 20}, {{b, 9}}}; // before c went, and known then
    std::vector<removal> both{a_goes, b_goes, c_goes};
    std::vector<removal> none = take_void(both);
    BOOST_TEST(none.size() == 2U); // a and c removed each other
    BOOST_TEST((both == std::vector{b_goes}));
    std::vector<removal> one{b_goes, c_goes};
    BOOST_TEST(take_void(one).empty());
}

} // namespace weft
