// Waits as coroutines, futures and operations of Asio. Each ends exactly once, whatever races with it.
#include "tests/recovery/temporary_directory.hpp"

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <boost/test/unit_test.hpp>

#include <latch>
#include <thread>
#include <weft/asio.hpp>
#include <weft/async.hpp>
#include <weft/weft.hpp>

BOOST_AUTO_TEST_SUITE(deferred_waits)

namespace {

namespace asio = boost::asio;
using namespace std::chrono_literals;
using wait = weft::deferred_result<void>;

constexpr int races = 200;

// A coroutine that begins at once, and that its owner may destroy.
struct task {
    struct promise_type {
        task get_return_object() {
            return {std::coroutine_handle<promise_type>::from_promise(*this)};
        }
        static std::suspend_never initial_suspend() { return {}; }
        static std::suspend_never final_suspend() noexcept { return {}; }
        static void return_void() {}
        static void unhandled_exception() { std::terminate(); }
    };
    std::coroutine_handle<> frame;
};

task await_then(wait what, wait::callback then) { then(co_await what); }

std::string name_of(const weft::result<void>& outcome) {
    return outcome ? "done" : std::string(to_string(outcome.error().code));
}

// A member whose only peer never answers, so `majority` is never reached.
struct lone_member {
    [[nodiscard]] weft::durable_replica open(bool calls_on_loop = false) {
        weft::replica_options options{.name = "a",
                                      .peers = {"inproc:nobody"},
                                      .close_ms_max = 0,
                                      .new_cluster = true,
                                      .ack = weft::ack_level::memory()};
        if (calls_on_loop)
            options.callbacks = [this](std::function<void()> one) {
                asio::post(loop, std::move(one));
            };
        return weft::open_replica(place.path, options, [](const weft::log_event&) {}).value();
    }
    static weft::commit change(weft::replica& at) {
        at.counter("n").increment().value();
        return at.last_commit().value();
    }
    static wait never(weft::replica& at, std::chrono::milliseconds timeout = 1h) {
        return weft::acknowledged(change(at), weft::ack_level::majority(), timeout);
    }

    // Begins the wait in all three forms, runs `meanwhile`, and gives their outcomes. A second end of a wait
    // would set a promise twice, which throws.
    std::vector<std::string>
    outcomes(const wait& what, const std::function<void()>& meanwhile = [] {}) {
        const auto resumed = std::make_shared<std::promise<weft::result<void>>>();
        await_then(what,
                   [resumed](const weft::result<void>& outcome) { resumed->set_value(outcome); });
        auto later = what.future();
        std::vector<std::string> out;
        what.async(asio::bind_executor(
            loop, [&](const weft::result<void>& outcome) { out.push_back(name_of(outcome)); }));
        BOOST_TEST(out.empty());
        meanwhile();
        loop.restart();
        loop.run();
        out.push_back(name_of(resumed->get_future().get()));
        out.push_back(name_of(later.get()));
        return out;
    }
    static std::vector<std::string> thrice(const std::string& name) { return {name, name, name}; }

    const weft::temporary_directory place;
    asio::io_context loop;
};

} // namespace

BOOST_FIXTURE_TEST_CASE(an_answer_a_timeout_and_a_close_reach_each_form, lone_member) {
    const auto r = open();
    for (int round = 0; round < races; ++round)
        BOOST_TEST(outcomes(weft::acknowledged(change(*r))) == thrice("done"));
    BOOST_TEST(outcomes(never(*r, 1ms)) == thrice("timed_out"));
    const wait open_end = never(*r);
    BOOST_TEST(outcomes(open_end, [&] { weft::closed(*r).future().get().value(); }) ==
               thrice("closed"));
    BOOST_TEST(outcomes(open_end) == thrice("closed")); // this answer comes at once
}

BOOST_FIXTURE_TEST_CASE(a_stop_ends_the_wait_and_keeps_the_change, lone_member) {
    const auto r = open();
    const std::stop_source stop;
    const wait what = never(*r).until(stop.get_token());
    BOOST_TEST(outcomes(what, [&] { std::stop_source(stop).request_stop(); }) == thrice("aborted"));
    BOOST_TEST(outcomes(weft::closed(*r).until(stop.get_token())) == thrice("aborted"));
    BOOST_TEST(r->counter("n").read().value() == 1);
}

BOOST_FIXTURE_TEST_CASE(a_stop_races_with_an_answer_a_timeout_or_a_close, lone_member) {
    auto race = [&](const wait& what, const std::string& otherwise,
                    const std::function<void()>& rival) {
        std::stop_source stop;
        std::latch both(2);
        const std::jthread stopper([&] {
            both.arrive_and_wait();
            stop.request_stop();
        });
        for (const std::string& name : outcomes(what.until(stop.get_token()), [&] {
                 both.arrive_and_wait();
                 rival();
             }))
            BOOST_TEST((name == "aborted" || name == otherwise), name);
    };
    for (int opening = 0; opening < 10; ++opening) {
        const auto r = open();
        for (int round = 0; round < races / 10; ++round) {
            race(weft::acknowledged(change(*r)), "done", [] {});
            race(never(*r, 1ms), "timed_out", [] {});
        }
        race(never(*r), "closed", [&] { r->close().value(); });
    }
}

BOOST_FIXTURE_TEST_CASE(the_slot_of_a_handler_cancels_its_wait, lone_member) {
    const auto r = open();
    asio::cancellation_signal signal;
    for (int round = 0; round < races; ++round) {
        std::vector<std::string> ends;
        const bool is_answered = round % 2 == 1;
        (is_answered ? weft::acknowledged(change(*r)) : never(*r))
            .async(asio::bind_cancellation_slot(
                signal.slot(), asio::bind_executor(loop, [&, only_moves = std::make_unique<int>()](
                                                             const weft::result<void>& outcome) {
                    ends.push_back(name_of(outcome));
                })));
        signal.emit(asio::cancellation_type::terminal);
        loop.restart();
        loop.run();
        BOOST_REQUIRE_EQUAL(ends.size(), 1U);
        BOOST_TEST((ends[0] == "aborted" || (is_answered && ends[0] == "done")), ends[0]);
        BOOST_TEST(!signal.slot().has_handler());
    }
}

BOOST_FIXTURE_TEST_CASE(a_coroutine_resumes_on_the_loop_of_callbacks_unless_it_was_destroyed,
                        lone_member) {
    const auto r = open(true);
    const auto busy = asio::make_work_guard(loop);
    for (int round = 0; round < races; ++round) {
        const wait stored = weft::acknowledged(change(*r));
        int ends = 0;
        await_then(stored, [&](const weft::result<void>&) { ends += 100; }).frame.destroy();
        await_then(stored, [&](const weft::result<void>& outcome) {
            BOOST_TEST(name_of(outcome) == "done");
            BOOST_TEST(loop.get_executor().running_in_this_thread());
            ++ends;
        });
        while (ends == 0) loop.run_one();
        loop.poll();
        BOOST_TEST(ends == 1);
    }
}

BOOST_AUTO_TEST_CASE(the_named_waits_wait_for_what_they_say) {
    const weft::temporary_directory place;
    const auto office =
        weft::open_replica(place.path + "/office", {.name = "office", .listen = {"inproc:waits"}})
            .value();
    office->area("site").counter("n").increment(7).value();
    const auto site =
        weft::open_replica(place.path + "/site",
                           {.name = "site", .join = {"inproc:waits"}, .hold = {"site"}})
            .value();
    weft::synced(*site, "site").future().get().value();
    BOOST_TEST(site->area("site").counter("n").read().value() == 7);
    site->area("site").counter("n").increment().value();
    BOOST_TEST(weft::uploaded(*site).async(asio::use_future).get().value().uploaded);
    BOOST_TEST(office->area("site").counter("n").read().value() == 8);
    office->counter("m").increment().value();
    weft::caught_up(*site, "office").future().get().value();
    BOOST_TEST(site->counter("m").read().value() == 1);
    const weft::deferred_result<weft::snapshot_info> taken(
        [&](auto done) { office->snapshot(std::move(done)); });
    BOOST_TEST(taken.future().get().has_value());
}

BOOST_AUTO_TEST_SUITE_END()
