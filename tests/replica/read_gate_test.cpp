#include "replica/state/read_gate.hpp"
#include "tests/replica/place.hpp"

#include <atomic>
#include <thread>

using namespace weft;
using namespace weft::tests;

namespace {

struct pair_of_equals {
    std::int64_t first = 0;
    std::int64_t second = 0;
};

} // namespace

template <>
struct weft::fields<pair_of_equals> {
    static constexpr auto list = std::tuple(weft::field("first", &pair_of_equals::first),
                                            weft::field("second", &pair_of_equals::second));
};

BOOST_AUTO_TEST_SUITE(read_gate_test)

constexpr auto nobody = [] { return false; };

BOOST_AUTO_TEST_CASE(readers_of_a_pending_key_are_refused_until_it_is_applied) {
    read_gate gate;
    BOOST_TEST(bool(gate.enter("a", nobody)));
    gate.add_pending("a");
    BOOST_TEST(!gate.enter("a", nobody));
    BOOST_TEST(bool(gate.enter("b", nobody)));
    gate.clear_pending();
    BOOST_TEST(bool(gate.enter("a", nobody)));
}

BOOST_AUTO_TEST_CASE(who_holds_the_lock_does_not_wait_for_itself) {
    read_gate gate;
    gate.close();
    BOOST_TEST(!gate.enter("a", [] { return true; }));
    gate.open();
    BOOST_TEST(bool(gate.enter("a", [] { return true; })));
}

BOOST_AUTO_TEST_CASE(a_change_inside_another_leaves_the_gate_closed) {
    read_gate gate;
    {
        read_gate::change outer(gate);
        {
            read_gate::change inner(gate);
        }
        BOOST_TEST(!gate.enter("a", nobody));
    }
    BOOST_TEST(bool(gate.enter("a", nobody)));
}

BOOST_AUTO_TEST_CASE(nothing_changes_while_somebody_is_inside) {
    read_gate gate;
    std::int64_t first = 0;
    std::int64_t second = 0;
    std::atomic<bool> over = false;
    std::atomic<int> torn = 0;
    std::vector<std::thread> readers;
    for (int i = 0; i < 3; ++i) {
        readers.emplace_back([&] {
            while (!over) {
                if (auto inside = gate.enter("a", nobody)) torn += first != second ? 1 : 0;
            }
        });
    }
    for (int i = 0; i < 20'000; ++i) {
        read_gate::change meanwhile(gate);
        ++first;
        ++second;
    }
    over = true;
    for (std::thread& one : readers) one.join();
    BOOST_TEST(torn == 0);
}

BOOST_AUTO_TEST_CASE(a_thread_reads_every_write_that_it_was_told_of) {
    place here;
    auto r = here.open("a");
    constexpr int rounds = 5'000;
    std::atomic<int> told = 0;
    int late = 0;
    std::thread writer([&] {
        for (int i = 1; i <= rounds; ++i) {
            (void)r->lww_register<int>("written").set(i);
            (void)r->counter("counted").increment();
            told = i;
        }
    });
    while (told < rounds) {
        int least = told;
        late += r->lww_register<int>("written").get()->value_or(0) < least ? 1 : 0;
        late += *r->counter("counted").read() < least ? 1 : 0;
    }
    writer.join();
    BOOST_TEST(late == 0);
}

BOOST_AUTO_TEST_CASE(what_is_rolled_back_is_never_read) {
    place here;
    auto r = here.open("a");
    std::atomic<bool> over = false;
    std::thread writer([&] {
        for (int i = 0; i < 3'000; ++i) {
            (void)r->transact([](transaction& t) {
                (void)t.counter("stock").decrement(5);
                (void)t.lww_register("state").set("sold");
                t.abort("out of stock");
            });
        }
        over = true;
    });
    int seen = 0;
    while (!over) {
        seen += *r->counter("stock").read() != 0 ? 1 : 0;
        seen += *r->lww_register("state").exists() ? 1 : 0;
    }
    writer.join();
    BOOST_TEST(seen == 0);
}

// A transaction that reads has its writes applied. Of many objects it does not touch all at once.
BOOST_AUTO_TEST_CASE(nobody_reads_what_a_transaction_applied_before_it_ended) {
    place here;
    auto r = here.open("a");
    (void)r->transact([](transaction& t) {
        for (int i = 0; i < 2'500; ++i) (void)t.lww_register("k" + std::to_string(i)).set(0);
    });
    std::atomic<bool> over = false;
    std::thread writer([&] {
        for (int i = 0; i < 500; ++i) {
            (void)r->transact([](transaction& t) {
                (void)t.lww_register("k1").set(1);
                (void)t.lww_register("k2").get();
                for (int k = 3; k < 30; ++k) (void)t.lww_register("k" + std::to_string(k)).set(1);
                (void)t.lww_register("k2").get();
                t.abort("taken back");
            });
        }
        over = true;
    });
    int seen = 0;
    while (!over) seen += r->lww_register<int>("k1").get()->value_or(0);
    writer.join();
    BOOST_TEST(seen == 0);
}

BOOST_AUTO_TEST_CASE(a_struct_is_read_as_one_write_left_it) {
    place here;
    auto r = here.open("a");
    (void)r->map("robot").put(pair_of_equals{});
    std::atomic<bool> over = false;
    std::thread writer([&] {
        for (std::int64_t i = 1; i <= 3'000; ++i) (void)r->map("robot").put(pair_of_equals{i, i});
        over = true;
    });
    int torn = 0;
    while (!over) {
        auto now = r->map("robot").get<pair_of_equals>();
        torn += (*now)->first != (*now)->second ? 1 : 0;
    }
    writer.join();
    BOOST_TEST(torn == 0);
}

BOOST_AUTO_TEST_CASE(reads_inside_a_transaction_see_what_it_wrote) {
    place here;
    auto r = here.open("a");
    auto done = r->transact([&](transaction& t) {
        (void)t.lww_register<int>("n").set(1);
        BOOST_TEST(r->lww_register<int>("n").get()->value_or(0) == 1);
        (void)t.counter("c").increment();
        BOOST_TEST(*r->counter("c").read() == 1);
        (void)t.lww_register<int>("n").set(2);
        BOOST_TEST(r->lww_register<int>("n").get()->value_or(0) == 2);
    });
    BOOST_TEST(bool(done));
    BOOST_TEST(r->lww_register<int>("n").get()->value_or(0) == 2);
}

BOOST_AUTO_TEST_SUITE_END()
