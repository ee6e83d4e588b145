// An application whose callbacks take long, or never return, delays nobody else.
#include "recovery/open_replica.hpp"
#include "tests/recovery/temporary_directory.hpp"

#include <boost/test/unit_test.hpp>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <future>
#include <mutex>
#include <set>
#include <stdexcept>
#include <thread>

namespace weft {
namespace {

// A callback of the application that returns only when the test says so.
struct stuck {
    std::promise<void> begun;
    std::promise<void> may_end;
    std::shared_future<void> end = may_end.get_future().share();
    std::atomic<bool> first = true;

    void wait() {
        if (first.exchange(false)) begun.set_value();
        end.wait();
    }
};

struct slow_application : temporary_directory {
    durable_replica open(
        replica_options options,
        std::function<void(const log_event&)> on_event = [](const log_event&) {}) {
        auto opened = open_replica(path + "/" + options.name, options, std::move(on_event));
        if (!opened) throw std::runtime_error(to_string(opened.error()));
        return std::move(*opened);
    }
};

result<commit> increment_x(replica& r) {
    return r.transact([](transaction& t) { (void)t.counter("x").increment(); });
}

// All that others want of a replica goes on while one of its callbacks does not return.
void expect_at_work(replica& r) {
    auto written = increment_x(r);
    BOOST_REQUIRE(written.has_value());
    BOOST_TEST(written->wait(ack_level::disk(), 60'000).has_value());
    BOOST_TEST(written->wait(ack_level::replicated(2), 60'000).has_value());
    BOOST_TEST(r.wait_for_peer("b", peer_wait::until_it_has_all, 60'000).has_value());
    BOOST_TEST(r.verify("b").has_value());
    BOOST_TEST(r.snapshot().has_value());
    BOOST_TEST(r.audit({}).has_value());
}

BOOST_AUTO_TEST_SUITE(slow_callbacks)

BOOST_AUTO_TEST_CASE(whatever_callback_does_not_return_the_replica_goes_on) {
    using ask = std::function<void(replica&, std::function<void()>)>;
    std::vector<std::pair<std::string, ask>> kinds{
        {"a key",
         [](replica& r, auto wait) {
             BOOST_REQUIRE(r.subscribe_key("x", [=](const change_event&) { wait(); }));
         }},
        {"a prefix",
         [](replica& r, auto wait) {
             BOOST_REQUIRE(r.subscribe_prefix("", [=](const change_event&) { wait(); }));
         }},
        {"progress",
         [](replica& r, auto wait) {
             BOOST_REQUIRE(r.on_peer_progress([=](const peer_progress&) { wait(); }));
         }},
        {"when",
         [](replica& r, auto wait) {
             increment_x(r)->when(ack_level::disk(), 1'000, [=](const result<void>&) { wait(); });
         }},
        {"a peer",
         [](replica& r, auto wait) {
             r.when_peer("b", peer_wait::until_it_has_all, 1'000,
                         [=](const result<void>&) { wait(); });
         }},
        {"a snapshot",
         [](replica& r, auto wait) { r.snapshot([=](const result<snapshot_info>&) { wait(); }); }},
        {"a check",
         [](replica& r, auto wait) {
             r.verify("b", [=](const result<std::vector<peer_verification>>&) { wait(); });
         }},
        {"the audit trail",
         [](replica& r, auto wait) { r.audit({}, [=](const result<audit_page>&) { wait(); }); }},
        {"changes",
         [](replica& r, auto wait) {
             r.changes_since({}, "", [=](const result<missed_changes>&) { wait(); });
         }},
    };
    slow_application app;
    durable_replica b = app.open({.name = "b", .listen = {"inproc:slow callbacks"}});
    for (auto& [name, begin] : kinds) {
        BOOST_TEST_CONTEXT(name) {
            stuck here;
            durable_replica a = app.open({.name = "a", .peers = {"inproc:slow callbacks"}});
            BOOST_REQUIRE(a->wait_for_peer("inproc:slow callbacks", peer_wait::until_it_gave_all));
            begin(*a, [&] { here.wait(); });
            (void)increment_x(*a);
            here.begun.get_future().wait();
            expect_at_work(*a);
            here.may_end.set_value();
        }
    }
}

BOOST_AUTO_TEST_CASE(a_function_for_events_that_does_not_return_stops_nobody) {
    slow_application app;
    stuck here;
    std::atomic<bool> waits = false;
    durable_replica b = app.open({.name = "b", .listen = {"inproc:slow events"}});
    durable_replica a =
        app.open({.name = "a", .peers = {"inproc:slow events"}}, [&](const log_event&) {
            if (waits) here.wait();
        });
    BOOST_REQUIRE(a->wait_for_peer("inproc:slow events", peer_wait::until_it_gave_all));
    waits = true;
    BOOST_REQUIRE(a->pause_peer("b"));
    here.begun.get_future().wait();
    BOOST_REQUIRE(a->resume_peer("b"));
    expect_at_work(*a);
    here.may_end.set_value();
}

BOOST_AUTO_TEST_CASE(a_callback_may_wait_for_the_replica) {
    slow_application app;
    std::promise<bool> waited;
    std::atomic<bool> first = true;
    durable_replica a = app.open({.name = "a"}); // ends before what its callbacks use
    auto subscribed = a->subscribe_key("x", [&](const change_event&) {
        if (!first.exchange(false)) return;
        auto written = increment_x(*a);
        waited.set_value(written && written->wait() && a->snapshot().has_value());
    });
    BOOST_REQUIRE(subscribed.has_value());
    BOOST_REQUIRE(increment_x(*a).has_value());
    BOOST_TEST(waited.get_future().get());
}

void until(const std::function<bool()>& holds) {
    while (!holds()) std::this_thread::sleep_for(std::chrono::milliseconds(1));
}

// The role comes and goes while a callback does not return. So the job is not told of that turn at all.
BOOST_AUTO_TEST_CASE(a_job_does_not_start_once_the_role_has_ended) {
    slow_application app;
    stuck here;
    std::atomic<int> starts = 0;
    std::atomic<int> stops = 0;
    std::atomic<std::uint64_t> newest = 0;
    std::atomic<int> beside = 0; // turns of a job with a thread of its own, which is not delayed
    durable_replica a = app.open({.name = "a"});
    auto end = a->add_primary_job({.start =
                                       [&](std::uint64_t token) {
                                           newest = token;
                                           ++starts;
                                       },
                                   .stop = [&](std::int64_t) { ++stops; }});
    auto other = a->while_primary([&](std::uint64_t, const std::stop_token&) { ++beside; });
    BOOST_REQUIRE(other.has_value());
    BOOST_REQUIRE(a->subscribe_key("x", [&](const change_event&) { here.wait(); }));
    BOOST_REQUIRE(increment_x(*a).has_value());
    here.begun.get_future().wait();
    a->enable_primary({}, false, [](const result<void>&) {});
    until([&] { return beside > 0 && a->primary().here; }); // jobs start a moment before that shows
    a->disable_primary([](const result<void>&) {});
    until([&] { return !a->primary().here; });
    here.may_end.set_value();
    BOOST_REQUIRE(a->audit({}).has_value());
    std::promise<void> told; // of all that came before
    a->audit({}, [&](const result<audit_page>&) { told.set_value(); });
    told.get_future().wait();
    BOOST_TEST(starts == 0);
    BOOST_TEST(stops == 0);
    a->enable_primary({}, false, [](const result<void>&) {});
    // The next turn. A disk that is slow for a moment may end one, and another follows.
    until([&] { return starts > 0 && a->primary().here && a->primary().token == newest; });
    end();
}

// The callback frees what other callbacks use. Many events wait behind it.
BOOST_AUTO_TEST_CASE(a_replica_that_is_destroyed_in_a_callback_tells_nobody_anything_more) {
    slow_application app;
    std::atomic<bool> gone = false;
    std::atomic<int> late = 0;
    auto a = std::make_unique<durable_replica>(
        app.open({.name = "a"}, [&](const log_event&) { late += gone ? 1 : 0; }));
    std::promise<void> written;
    std::promise<void> destroyed;
    BOOST_REQUIRE((*a)->subscribe_prefix("", [&](const change_event&) {
        if (gone) {
            ++late;
            return;
        }
        written.get_future().wait();
        for (int i = 0; i < 100; ++i) (void)increment_x(**a)->wait();
        a.reset();
        gone = true;
        destroyed.set_value();
    }));
    (void)increment_x(**a);
    written.set_value();
    destroyed.get_future().wait();
    until([&] { return open_replica(app.path + "/a", {.name = "a"}).has_value(); });
    BOOST_TEST(late == 0);
}

// A loop of the application, in a thread.
struct own_loop {
    own_loop() : thread([this] { run(); }) {}
    ~own_loop() {
        add({});
        thread.join();
    }
    void add(std::function<void()> task) {
        std::lock_guard hold(lock);
        tasks.push_back(std::move(task));
        came.notify_one();
    }
    void run() {
        for (;;) {
            std::unique_lock hold(lock);
            came.wait(hold, [this] { return !tasks.empty(); });
            auto task = std::move(tasks.front());
            tasks.pop_front();
            hold.unlock();
            if (!task) return;
            task();
        }
    }

    std::mutex lock;
    std::condition_variable came;
    std::deque<std::function<void()>> tasks;
    std::thread thread;
};

BOOST_AUTO_TEST_CASE(a_close_waits_for_the_callback_that_an_own_loop_runs) {
    slow_application app;
    own_loop mine;
    replica_options options{.name = "a"};
    options.callbacks = [&](std::function<void()> task) { mine.add(std::move(task)); };
    for (bool inside : {false, true}) {
        durable_replica a = app.open(options);
        std::promise<void> begun;
        std::atomic<int> calls = 0;
        std::atomic<bool> runs = false;
        std::atomic<bool> closed_inside = false;
        BOOST_REQUIRE(a->subscribe_key("x", [&](const change_event&) {
            runs = true;
            if (++calls == 1) {
                if (inside) closed_inside = a->close().has_value(); // does not wait for itself
                begun.set_value();
            }
            std::this_thread::sleep_for(std::chrono::milliseconds(20));
            runs = false;
        }));
        for (int i = 0; i < 10; ++i) BOOST_REQUIRE(increment_x(*a).has_value() || inside);
        begun.get_future().wait();
        BOOST_TEST(a->close().has_value());
        BOOST_TEST(!runs);
        BOOST_TEST(closed_inside == inside);
        int before = calls;
        std::promise<void> all;
        mine.add([&] { all.set_value(); });
        all.get_future().wait();
        BOOST_TEST(calls == before);
    }
}

// Its own loop stands still while much is written. Then it is told of every key, and goes on as before.
BOOST_AUTO_TEST_CASE(what_waits_for_a_loop_that_stands_still_is_bounded_and_no_key_is_missed) {
    slow_application app;
    std::mutex lock;
    std::condition_variable came;
    std::deque<std::function<void()>> tasks;
    std::size_t most = 0;
    replica_options options{.name = "a", .sync = sync_policy::interval};
    options.buffer_bytes_max = limits::buffer_bytes_min;
    options.callbacks = [&](std::function<void()> task) {
        std::lock_guard hold(lock);
        tasks.push_back(std::move(task));
        most = std::max(most, tasks.size());
        came.notify_one();
    };
    durable_replica a = app.open(options);
    std::set<std::string> there; // as the application shows it
    std::size_t states = 0;
    std::string newest;
    auto subscribed = a->subscribe_prefix("", [&](const change_event& event) {
        for (const object_change& one : event.objects) {
            states += one.what == "state" ? 1 : 0;
            newest = one.key;
            if (one.now.is_absent()) {
                there.erase(one.key);
            } else {
                there.insert(one.key);
            }
        }
    });
    BOOST_REQUIRE(subscribed.has_value());
    const std::string text(100'000, 'x');
    constexpr int keys = 1'500;
    for (int i = 0; i < keys; ++i) {
        auto name = std::to_string(i);
        BOOST_REQUIRE(a->lww_register<std::string>(name).set(text + name));
        if (i % 3 == 0) BOOST_REQUIRE(a->lww_register<std::string>(name).remove());
    }
    auto turn = [&] {
        std::unique_lock hold(lock);
        if (!came.wait_for(hold, std::chrono::minutes(1), [&] { return !tasks.empty(); }))
            return false;
        auto task = std::move(tasks.front());
        tasks.pop_front();
        hold.unlock();
        task();
        return true;
    };
    while (there.size() < keys - keys / 3 || there.contains("0")) BOOST_REQUIRE(turn());
    BOOST_TEST(states > 0U);
    BOOST_TEST(most <= limits::tasks_elsewhere_max);
    BOOST_REQUIRE(a->lww_register<std::string>("last").set("x"));
    while (newest != "last") BOOST_REQUIRE(turn());
    std::set<std::string> expected{"last"};
    for (int i = 0; i < keys; ++i) {
        if (i % 3 != 0) expected.insert(std::to_string(i));
    }
    BOOST_TEST(there == expected, boost::test_tools::per_element());
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft
