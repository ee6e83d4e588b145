#include "tests/replica/place.hpp"

#include <atomic>
#include <future>
#include <memory>
#include <thread>

using namespace weft;
using namespace weft::tests;

// What applications do by mistake, or while other threads do something else.

namespace {

struct position { // always written with equal members
    std::int64_t x = 0;
    std::int64_t y = 0;
};

// Runs `work` again and again until it goes.
class repeating {
public:
    explicit repeating(std::function<void()> work)
        : thread_([this, work = std::move(work)] {
              while (!stop_) work();
          }) {}
    ~repeating() {
        stop_ = true;
        thread_.join();
    }

private:
    std::atomic<bool> stop_{false};
    std::thread thread_;
};

} // namespace

template <>
struct weft::fields<position> {
    static constexpr auto list =
        std::tuple(weft::field("x", &position::x), weft::field("y", &position::y));
};

BOOST_AUTO_TEST_CASE(a_replica_written_to_inside_its_own_transaction_fails_all_of_it) {
    place here;
    auto r = here.open("a");
    auto sold = r->transact([&](transaction& t) {
        (void)t.set<std::string>("orders").add("o-1");
        BOOST_TEST(*r->set<std::string>("orders").size() == 1U); // reads see what it wrote
        (void)r->counter("stock").decrement();                   // t.counter was meant
        (void)t.set<std::string>("orders").add("o-2");
    });
    BOOST_TEST(code_of(sold) == errc::nested_transaction);
    BOOST_TEST(sold.error().detail.find("counter 'stock'") != std::string::npos);
    BOOST_TEST(sold.error().detail.find("t.counter") != std::string::npos); // the remedy
    BOOST_TEST(r->keys()->empty());

    auto before = r->transact([](transaction& t) { return t.counter("n").increment(); });
    BOOST_REQUIRE(before);
    std::vector<std::function<void()>> refused = {
        [&] { (void)r->transact([](transaction&) {}); },
        [&] { (void)r->map("m").put(position{1, 1}); },
        [&] { (void)r->remove("n"); },
        [&] { (void)r->untyped("n").increment(); },
        [&] { (void)r->subscribe_key("n", [](const change_event&) {}); },
        [&] { (void)r->snapshot(); },
        [&] { (void)r->pause_peer("b"); },
        [&] { (void)r->close(); },
        [&] { (void)before->wait(); },
    };
    for (const auto& use : refused) {
        auto done = r->transact([&](transaction& t) {
            (void)t.counter("n").increment();
            use();
        });
        BOOST_TEST(!done);
        BOOST_TEST(!r->read([&](const keyspace&) { use(); }));
    }
    BOOST_TEST(*r->counter("n").read() == 1);
    BOOST_TEST(r->counter("n").increment().has_value()); // and it goes on
}

BOOST_AUTO_TEST_CASE(what_a_handle_refuses_before_it_writes_fails_the_transaction_too) {
    place here;
    auto r = here.open("a");
    BOOST_REQUIRE(r->bounded_counter("seats").create_at_least(0, 3));
    std::vector<std::function<void(transaction&)>> refused = {
        [](transaction& t) { (void)t.counter("n").decrement(INT64_MIN); },
        [](transaction& t) { (void)t.remove("seats"); },
    };
    for (const auto& write : refused) {
        auto done = r->transact([&](transaction& t) {
            (void)t.counter("n").increment();
            write(t);
        });
        BOOST_TEST(!done);
    }
    BOOST_TEST(*r->counter("n").read() == 0);
}

BOOST_AUTO_TEST_CASE(a_transaction_may_create_the_bounded_counter_that_it_did_not_find) {
    place here;
    auto r = here.open("a");
    BOOST_TEST(code_of(r->bounded_counter("seats").decrement()) == errc::not_found);
    auto sell = [](transaction& t) -> result<void> {
        auto seats = t.bounded_counter("seats");
        auto sold = seats.decrement();
        if (sold || sold.error().code != errc::not_found) return sold;
        if (auto made = seats.create_at_least(0, 2); !made) return made;
        return seats.decrement();
    };
    BOOST_TEST(r->transact(sell).has_value());
    BOOST_TEST(r->transact(sell).has_value());
    BOOST_TEST(code_of(r->transact(sell)) == errc::bound_exceeded);
    BOOST_TEST(r->bounded_counter("seats").read().value() == 0);
}

BOOST_AUTO_TEST_CASE(a_struct_is_read_as_one_write_left_it) {
    place here;
    auto r = here.open("a");
    BOOST_REQUIRE(r->map("robot").put(position{}));
    std::int64_t step = 0;
    repeating writer([&] {
        ++step;
        (void)r->map("robot").put(position{step, step});
    });
    int torn = 0;
    for (int i = 0; i < 20'000; ++i) {
        auto now = r->map("robot").get<position>();
        BOOST_REQUIRE((now && *now));
        torn += (*now)->x == (*now)->y ? 0 : 1;
    }
    BOOST_TEST(torn == 0);
}

BOOST_AUTO_TEST_CASE(replicas_of_one_process_meet_by_name_in_any_order) {
    place here;
    auto b = here.open("b", {}, {"inproc:stock"}); // before anybody listens
    auto a = std::make_unique<durable_replica>(here.open("a", {"inproc:stock"}));
    BOOST_REQUIRE(b->counter("n").increment());
    auto linked = [&](std::int64_t count) {
        wait_until([&] { return *(*a)->counter("n").read() == count; });
    };
    linked(1);

    // One name, one listener, as with a port.
    auto second = open_replica((here.path / "c").string(),
                               {.name = "c", .listen = {"inproc:stock"}}, [](const log_event&) {});
    BOOST_REQUIRE(!second);
    BOOST_TEST(second.error().detail.find("inproc:stock") != std::string::npos);

    // The listener goes while the other writes, and returns.
    a.reset();
    BOOST_REQUIRE(b->counter("n").increment());
    a = std::make_unique<durable_replica>(here.open("a", {"inproc:stock"}));
    linked(2);
    BOOST_REQUIRE((*a)->counter("n").increment());
    wait_until([&] { return *b->counter("n").read() == 3; });
}

namespace {

// Subscribes and ends that again and again, while calls come; gives how many came too late.
int late_calls(replica& r, int rounds,
               const std::function<subscription_id(std::function<void()>)>& subscribe) {
    std::atomic<int> late = 0;
    std::vector<std::unique_ptr<std::atomic<bool>>> all; // kept, to count instead of to crash
    for (int i = 0; i < rounds; ++i) {
        auto& freed = *all.emplace_back(std::make_unique<std::atomic<bool>>(false));
        std::atomic<int> calls = 0;
        subscription_id id = subscribe([&] {
            if (freed) ++late;
            ++calls;
            (void)r.counter("n").read(); // calls may use the replica
            if (freed) ++late;
        });
        wait_until([&] { return calls > 0; });
        if (i % 2 == 0) {
            r.unsubscribe(id);
        } else { // there the end of the transaction waits
            BOOST_REQUIRE(r.transact([&](transaction&) { r.unsubscribe(id); }));
        }
        freed = true;
    }
    return late;
}

} // namespace

BOOST_AUTO_TEST_CASE(once_unsubscribe_has_returned_the_callback_is_not_called) {
    place here;
    auto r = here.open("a");
    repeating writer([&] { (void)r->counter("n").increment(); });
    BOOST_TEST(late_calls(*r, 200, [&](const std::function<void()>& told) {
                   return *r->subscribe_key("n", [told](const change_event&) { told(); });
               }) == 0);
    repeating clashes([&] { // two types under one name, and none
        (void)r->counter("twice").increment();
        (void)r->lww_register("twice").set(1);
        (void)r->remove("twice");
    });
    BOOST_TEST(late_calls(*r, 50, [&](const std::function<void()>& told) {
                   return *r->subscribe_conflicts([told](const conflict_event&) { told(); });
               }) == 0);
}

BOOST_AUTO_TEST_CASE(a_callback_that_ends_its_own_subscription_is_not_called_again) {
    place here;
    auto r = here.open("a");
    std::atomic<int> calls = 0;
    std::atomic<int> others = 0;
    std::promise<subscription_id> own;
    auto its = own.get_future().share();
    auto first = r->subscribe_key("n", [&](const change_event&) {
        ++calls;
        r->unsubscribe(its.get()); // at once: it cannot wait for itself
    });
    own.set_value(*first);
    BOOST_REQUIRE(r->subscribe_key("n", [&](const change_event&) { ++others; }));
    for (int i = 0; i < 100; ++i) BOOST_REQUIRE(r->counter("n").increment());
    wait_until([&] { return others == 100; });
    BOOST_TEST(calls == 1);
    r->unsubscribe(its.get()); // ended already
}

BOOST_AUTO_TEST_CASE(once_close_has_returned_no_callback_runs_whoever_closed_first) {
    place here;
    auto r = here.open("a", {}, {"inproc:nobody"});
    auto change = r->transact([](transaction& t) { return t.counter("n").increment(); });
    BOOST_REQUIRE(change);
    std::promise<void> closing;
    std::atomic<bool> freed = false;
    std::atomic<bool> late = false;
    change->when(ack_level::majority(), 600'000, [&](const result<void>&) { // the close ends it
        closing.set_value();
        for (int i = 0; i < 100 && !freed; ++i)
            std::this_thread::sleep_for(std::chrono::milliseconds(1));
        late = freed.load();
    });
    std::thread first([&] { (void)r->close(); });
    closing.get_future().wait();
    BOOST_TEST(r->close().has_value());
    freed = true;
    first.join();
    BOOST_TEST(!late);
}

BOOST_AUTO_TEST_CASE(a_commit_may_be_asked_while_its_replica_is_destroyed) {
    place here;
    for (int i = 0; i < 200; ++i) {
        auto r = std::make_optional(here.open("a"));
        auto done = (*r)->transact([](transaction& t) { (void)t.counter("n").increment(); });
        BOOST_REQUIRE(done);
        std::atomic<int> asked{0};
        repeating asks([&] {
            done->when(ack_level::disk(), 1'000, [](const result<void>&) {});
            (void)done->wait(ack_level::disk(), 1'000);
            ++asked;
        });
        while (asked == 0) std::this_thread::yield();
        r.reset();
    }
}

BOOST_AUTO_TEST_CASE(an_argument_that_the_operation_has_no_use_for_is_ignored) {
    place here;
    auto r = here.open("a");
    std::string_view key = "open";
    operation op;
    op.path = {&key, 1};
    op.type = {type_kind::enable_wins_flag};
    op.what = action::enable;
    op.argument = value(std::string(200, 'x'));
    auto done = r->apply(std::move(op));
    BOOST_TEST(done.has_value());
    BOOST_TEST(*r->flag("open").enabled());
}

// The buffer may be used again as soon as `apply` returns, though the operation waits for the next read.
BOOST_AUTO_TEST_CASE(a_lent_argument_is_needed_during_the_call_alone) {
    place here;
    auto r = here.open("a");
    for (std::size_t size : {100U, 600U}) {
        std::string buffer(size, 'x');
        std::string_view key = "note";
        operation op;
        op.path = {&key, 1};
        op.what = action::write;
        op.argument = value::lent(value_kind::text, as_bytes(buffer));
        auto done = r->apply(std::move(op));
        BOOST_TEST(done.has_value());
        std::fill(buffer.begin(), buffer.end(), 'y');
        BOOST_TEST(**r->lww_register<std::string>("note").get() == std::string(size, 'x'));
    }
}
