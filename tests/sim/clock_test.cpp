#include "base/limits.hpp"
#include "tests/sim/story.hpp"

#include <boost/test/unit_test.hpp>

// Clocks that are wrong, and are set right.
namespace weft::clock_tests {
namespace {

using names = std::vector<std::string>;

constexpr std::int64_t hour_ms = 3'600'000;

names ahead_by(sim::host& one) {
    names out;
    replica_status status = one->status().value();
    for (const clock_ahead& each : status.clocks_ahead) out.push_back(each.member);
    return out;
}

std::string name_at(sim::host& one) {
    auto read = one->lww_register("name").get();
    return read && *read ? std::string((*read)->as_text().value_or("")) : "";
}

// Nobody has seen the write of `first` when `second` writes: the later one is read.
void expect_later_wins(sim::story& s, sim::host& first, sim::host& second) {
    s.network().heal_all();
    for (const auto& one : s.all()) {
        if (one->name() != first.name()) s.cut(first.name(), one->name());
    }
    BOOST_REQUIRE(first->lww_register("name").set("early"));
    s.run_ms(2'000);
    BOOST_REQUIRE(second->lww_register("name").set("late"));
    s.run_ms(100);
    s.network().heal_all();
    s.expect_equal(60'000);
    for (const auto& one : s.all()) BOOST_TEST(name_at(*one) == "late", one->name());
}

BOOST_AUTO_TEST_SUITE(clock_test)

// Two leaves of a star know each other only through the hub.
BOOST_AUTO_TEST_CASE(all_say_who_is_ahead_until_that_one_has_the_time_and_is_started_again) {
    sim::story s;
    auto& hub = s.open("hub", {"a", "b"});
    auto& b = s.open("b", {"hub"});
    auto& a = s.add("a", {"hub"});
    a.set_skew_ms(hour_ms);
    s.start(a);
    sim::add_to(a, "visits"); // before it can know
    s.expect_equal();
    s.run_ms(5'000);
    for (sim::host* one : {&hub, &a, &b}) BOOST_TEST(ahead_by(*one) == names{"a"}, one->name());
    a.set_skew_ms(0);
    s.run_ms(5'000);
    for (sim::host* one : {&hub, &a, &b}) BOOST_TEST(ahead_by(*one) == names{"a"}, one->name());
    BOOST_TEST(a->status().value().clock_ahead);
    replica_id id = a->id();
    BOOST_REQUIRE(a.stop());
    s.start(a);
    BOOST_TEST(a->id() != id, "it may stamp the same times again");
    sim::add_to(a, "visits");
    s.run_ms(2 * limits::clock_hearsay_ms_max);
    for (sim::host* one : {&hub, &a, &b}) BOOST_TEST(ahead_by(*one) == names{}, one->name());
    BOOST_TEST(sim::count_of(b, "visits") == 2, "nothing was lost");
    expect_later_wins(s, a, b);
    id = a->id();
    BOOST_REQUIRE(a.stop());
    s.start(a);
    BOOST_TEST(a->id() == id, "once is enough");
    s.expect_equal();
    s.expect_sound();
}

BOOST_AUTO_TEST_CASE(restarts_do_not_push_stamps_ahead) {
    for (auto policy : {sync_policy::commit, sync_policy::interval}) {
        sim::story s;
        auto& a = s.open("a", {"b"}, policy);
        auto& b = s.open("b", {"a"});
        for (int n = 0; n < 50; ++n) {
            sim::add_to(a, "visits");
            s.run_ms(20);
            a.kill(false);
            s.start(a);
        }
        sim::add_to(a, "visits");
        s.expect_equal();
        BOOST_TEST(a.seen().back().stamp.ms() <= a->wall_ms() + 1);
        expect_later_wins(s, a, b);
        s.expect_sound();
    }
}

BOOST_AUTO_TEST_CASE(one_slow_clock_makes_nobody_else_warn_and_stamps_by_the_time_of_the_others) {
    sim::story s;
    auto& a = s.open("a", {"b", "slow"});
    auto& b = s.open("b", {"a", "slow"});
    auto& slow = s.add("slow", {"a", "b"});
    slow.set_skew_ms(-hour_ms);
    s.start(slow);
    s.run_ms(3'000);
    for (int n = 0; n < 5; ++n) {
        for (sim::host* one : {&a, &b, &slow}) sim::add_to(*one, "visits");
        s.run_ms(1'000);
    }
    for (sim::host* one : {&a, &b, &slow}) {
        BOOST_TEST(ahead_by(*one) == names{}, one->name());
        BOOST_TEST(one->count("clock.ahead") + one->count("clock.ahead_here") == 0U, one->name());
    }
    BOOST_TEST(a->status().value().clock_behind_ms == 0U);
    BOOST_TEST(slow->status().value().clock_behind_ms > 3'000'000U);
    BOOST_TEST(slow.count("clock.behind_here") == 1U);
    BOOST_REQUIRE(a->lww_register("name").set("early"));
    s.expect_equal();
    BOOST_REQUIRE(slow->lww_register("name").set("late"));
    s.expect_equal();
    BOOST_TEST(slow.seen().back().stamp.ms() + 10'000 > a->wall_ms());
    s.expect_sound();
}

BOOST_AUTO_TEST_CASE(a_clock_that_is_set_right_is_corrected_no_longer) {
    for (std::int64_t skew_ms : {-hour_ms, std::int64_t{-40'000}, std::int64_t{40'000}}) {
        for (std::string area : {"", "site"}) {
            sim::story s;
            auto& a = s.open("a", {"b", "wrong"});
            s.open("b", {"a", "wrong"});
            auto& wrong = s.add("wrong", {"a", "b"});
            wrong.set_skew_ms(skew_ms);
            s.start(wrong);
            s.run_ms(3'000);
            replica there = a->area(area);
            replica here = wrong->area(area);
            for (auto [key, life_ms] : {std::pair{"lease", 50'000}, std::pair{"over", 19'000}}) {
                BOOST_REQUIRE(there.lww_register(key).set("held"));
                BOOST_REQUIRE(
                    there.lww_register(key).expire_after(std::chrono::milliseconds(life_ms)));
            }
            s.run_ms(20'000);
            wrong.set_skew_ms(0);
            for (int step = 0; step < 30;
                 ++step) { // the first time before the member has made any step
                BOOST_TEST(here.keys("lease")->size() == 1U, skew_ms << " " << area << " " << step);
                BOOST_TEST(here.keys("over")->empty(), skew_ms << " " << area << " " << step);
                BOOST_REQUIRE(here.counter("visits").increment());
                s.run_ms(50);
            }
            s.run_ms(5'000);
            BOOST_TEST(a.count("clock.ahead") == 0U, skew_ms << " " << area);
        }
    }
}

BOOST_AUTO_TEST_CASE(of_two_nodes_whose_clocks_differ_neither_is_blamed) {
    sim::story s;
    auto& a = s.open("a", {"b"});
    auto& b = s.add("b", {"a"});
    b.set_skew_ms(hour_ms);
    s.start(b);
    s.run_ms(10'000);
    for (sim::host* one : {&a, &b}) {
        BOOST_TEST(ahead_by(*one) == names{}, one->name());
        BOOST_TEST(one->count("clock.ahead_here") + one->count("clock.behind_here") == 0U);
        BOOST_TEST(one->count("clock.differs") == 1U, one->name());
    }
    std::vector<clock_difference> seen = a->status().value().clocks_differ;
    BOOST_REQUIRE(seen.size() == 1U);
    BOOST_TEST(seen.front().member == "b");
    BOOST_TEST(seen.front().later_ms > hour_ms - 1'000);
    b.set_skew_ms(0);
    s.run_ms(3'000);
    BOOST_TEST(a->status().value().clocks_differ.empty());
    s.expect_sound();
}

BOOST_AUTO_TEST_CASE(a_clock_that_stays_slow_costs_no_replica_ids) {
    sim::story s;
    auto& a = s.open("a", {"b", "slow"});
    auto& b = s.open("b", {"a", "slow"});
    auto& slow = s.add("slow", {"a", "b"});
    slow.set_skew_ms(-hour_ms);
    s.start(slow);
    s.run_ms(3'000);
    replica_id id = slow->id();
    auto writes_on_time = [&] { // before it hears another clock
        sim::add_to(slow, "visits");
        s.run_ms(1);
        std::uint64_t stamp_ms = slow.seen().back().stamp.ms();
        BOOST_TEST(stamp_ms + 10'000 > a->wall_ms());
        BOOST_TEST(stamp_ms < a->wall_ms() + 1'000);
    };
    for (bool with_snapshot : {false, true}) {
        for (bool killed : {true, false}) {
            writes_on_time();
            s.run_ms(2'000);
            sim::add_to(slow, "visits"); // its stamp is what the next start knows of the time
            if (with_snapshot) slow->snapshot([](const result<snapshot_info>&) {});
            s.run_ms(1'000);
            if (killed) {
                slow.kill(false);
            } else {
                BOOST_REQUIRE(slow.stop());
            }
            s.start(slow);
            BOOST_TEST(slow->id() == id);
            BOOST_TEST(slow->status().value().clock_behind_ms > 3'000'000U);
            BOOST_TEST(ahead_by(slow) == names{});
        }
    }
    writes_on_time();
    s.expect_equal();
    b.kill(false);
    s.run_ms(10'000); // of two clocks nobody knows which is right
    slow.kill(false);
    s.start(slow);
    BOOST_TEST(slow->id() == id);
    s.start(b);
    s.run_ms(3'000);
    BOOST_REQUIRE(slow.stop());
    slow.set_skew_ms(0);
    s.start(slow);
    BOOST_TEST(slow->id() == id);
    writes_on_time();
    s.run_ms(5'000);
    for (sim::host* one : {&a, &b, &slow}) BOOST_TEST(ahead_by(*one) == names{}, one->name());
    s.expect_equal();
    s.expect_sound();
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::clock_tests
