#include "base/reserved_key.hpp"
#include "replica/state/start_marks.hpp"
#include "tests/sim/fork_story.hpp"

#include <boost/test/unit_test.hpp>

namespace weft::sim {
namespace {

// `a` is rolled back, and writes "order" while it is cut off. Then `c`, which is cut off too, writes it.
struct later_write_of_absent : story {
    later_write_of_absent() {
        forking::add_word(a, "seed");
        expect_equal();
        forking::lose(a, [&] {
            forking::add_word(a, "lost");
            expect_equal();
        });
        cut("a", "b");
        cut("a", "c");
        cut("b", "c");
        start(a);
    }
    void write_at_both() {
        BOOST_REQUIRE(a->lww_register("order").set("earlier"));
        run_ms(5'000);
        BOOST_REQUIRE(c->lww_register("order").set("later"));
        run_ms(5'000);
        BOOST_REQUIRE(c.stop());
        network().heal_all();
        wait_until([this] { return a.count("reset.done") > 0; }, 120'000);
        wait_until([this] { return a->status()->digest == b->status()->digest; });
    }
    std::string order_after_return() {
        start(c);
        wait_until([this] {
            return a->status()->digest == c->status()->digest &&
                   b->status()->digest == c->status()->digest;
        });
        return c->lww_register<std::string>("order").get().value().value();
    }

    host& a = open("a", {"b", "c"});
    host& b = open("b", {"a", "c"});
    host& c = open("c", {"a", "b"});
};

std::size_t start_marks_in(replica& at) {
    std::size_t out = 0;
    BOOST_REQUIRE(at.read([&](const keyspace& state) {
        const object* all = state.find({&starts_key, 1}, {type_kind::map});
        if (all != nullptr) all->for_each_dot([&](dot) { ++out; });
    }));
    return out;
}

} // namespace

BOOST_AUTO_TEST_SUITE(stamps_of_forks)

BOOST_AUTO_TEST_CASE(
    a_change_that_is_written_again_loses_to_a_later_write_of_a_member_that_is_away) {
    later_write_of_absent s;
    s.write_at_both();
    BOOST_TEST(s.b->lww_register<std::string>("order").get().value().value() == "earlier");
    BOOST_TEST(s.order_after_return() == "later");
    BOOST_TEST(s.c.count("reset.overtook") == 0U);
}

BOOST_AUTO_TEST_CASE(a_retried_change_that_wins_over_a_later_write_is_reported) {
    later_write_of_absent s;
    BOOST_REQUIRE(s.b->mv_register<std::string>("both").set("of b"));
    s.run_ms(100);
    BOOST_REQUIRE(
        s.a->transact([](transaction& t) { // refused at first: it would replace a concurrent value
            (void)t.mv_register<std::string>("both").set("of a");
            (void)t.lww_register("note").set("earlier");
        }));
    s.run_ms(1'000);
    BOOST_REQUIRE(s.c->lww_register("note").set("later"));
    s.write_at_both();
    BOOST_TEST(forking::settle(s, *s.a, void_action::retry) == 1U);
    BOOST_TEST(s.order_after_return() == "later");
    for (host* one : {&s.a, &s.b, &s.c})
        BOOST_TEST(one->count("reset.overtook") == 1U, one->name());
}

BOOST_AUTO_TEST_CASE(a_start_is_marked_once_and_only_where_it_writes) {
    story s;
    host& a = s.open("a", {});
    auto write = [&] {
        for (std::string area : {"", "site", "", "site"})
            BOOST_REQUIRE(a->area(area).counter("n").increment());
    };
    auto expect_marks = [&](std::size_t number) {
        replica site = a->area("site");
        BOOST_TEST(start_marks_in(*a) == number);
        BOOST_TEST(start_marks_in(site) == number);
    };
    write();
    expect_marks(0);
    BOOST_REQUIRE(a.stop());
    s.start(a);
    BOOST_REQUIRE(a->transact([](transaction& t) { (void)t.counter("n").read(); }));
    BOOST_REQUIRE(!a->transact([](transaction& t) {
        (void)t.counter("n").increment();
        t.abort("a change of mind");
    }));
    s.run_ms(3'000);
    expect_marks(0);
    write();
    s.run_ms(600'000); // the area is closed, and opened again
    write();
    expect_marks(1);
}

BOOST_AUTO_TEST_CASE(a_start_mark_does_not_count_against_the_size_of_a_transaction) {
    story s;
    host& a = s.open("a", {});
    BOOST_REQUIRE(a.stop());
    s.start(a);
    auto increments = [&](std::size_t times) {
        return a->transact([&](transaction& t) {
            for (std::size_t i = 0; i < times; ++i) (void)t.counter("n").increment();
        });
    };
    BOOST_TEST(!increments(limits::change_operations_max + 1));
    BOOST_TEST(increments(limits::change_operations_max).has_value());
    BOOST_TEST(start_marks_in(*a) == 1U);
    BOOST_TEST(!increments(limits::change_operations_max + 1));
    BOOST_REQUIRE(a.stop());
    s.start(a);
    BOOST_TEST(a->counter("n").read().value() == std::int64_t{limits::change_operations_max});
}

BOOST_AUTO_TEST_CASE(a_directory_from_before_any_other_member_came_is_marked_too) {
    for (bool wrote_before : {true, false}) {
        story s;
        host& a = open_forgetful(s, "a", {});
        if (wrote_before) forking::add_word(a, "seed");
        host& b = s.add("b", {"a"});
        forking::lose(a, [&] {
            s.start(b);
            for (const char* order : {"1", "2", "3"}) forking::add_word(a, order);
            s.expect_equal();
            BOOST_REQUIRE(b.stop());
        });
        s.start(a);
        for (int i = 0; i < 300; ++i) {
            BOOST_REQUIRE(
                a->set<std::string>("other").add(std::to_string(i) + std::string(200, 'x')));
            s.run_ms(5);
        }
        host& c = open_forgetful(s, "c", {"a"});
        s.wait_until([&] { return c->status()->digest == a->status()->digest; });
        BOOST_REQUIRE(a.stop());
        c.options().peers = {"sim:b"};
        BOOST_REQUIRE(c.stop());
        s.start(c);
        s.start(b);
        s.wait_until([&] { return b.count("transfer.failed") > 0; }, 120'000);
        BOOST_TEST(forking::members(b).size() == (wrote_before ? 4U : 3U));
    }
}

BOOST_AUTO_TEST_CASE(a_member_that_missed_more_starts_than_are_marked_takes_a_state) {
    story s;
    host& a = open_forgetful(s, "a", {"b"});
    host& b = s.open("b", {"a"});
    auto restart_and_write = [&] {
        BOOST_REQUIRE(a.stop());
        s.start(a);
        BOOST_REQUIRE(a->lww_register("last").set(std::string(200, 'x')));
        s.run_ms(100);
    };
    forking::add_word(a, "seed");
    s.expect_equal();
    restart_and_write(); // b gets a mark that a drops later
    s.expect_equal();
    BOOST_REQUIRE(b.stop());
    for (std::size_t i = 0; i < start_marks_max + 3; ++i) restart_and_write();
    BOOST_TEST(start_marks_in(*a) == start_marks_max);
    s.run_ms(5'000);
    restart_and_write();
    s.start(b);
    s.expect_equal();
    BOOST_TEST(b.count("transfer.done") == 1U);
    BOOST_TEST(b.count("fork.unchecked") == 1U);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
