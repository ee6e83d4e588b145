// replica_options::ack: every write waits for a level.
#include "tests/recovery/temporary_directory.hpp"
#include "tests/replica/place.hpp"

#ifndef _WIN32
#include "tests/forked.hpp"
#endif

#include <future>
#include <thread>
#include <weft/simulator.hpp>
#include <weft/weft.hpp>

BOOST_AUTO_TEST_SUITE(write_level)

namespace {

// With this policy a change reaches the disk only when somebody waits for it, or much later.
weft::replica_options lazy_options(weft::ack_level level) {
    return {.name = "a", .sync = weft::sync_policy::none, .close_ms_max = 0, .ack = level};
}

bool is_last_change_durable(weft::replica& of) {
    return of.status().value().durable.covers(of.last_commit().value().id());
}

} // namespace

BOOST_AUTO_TEST_CASE(each_kind_of_write_is_on_disk_when_it_returns) {
    const weft::temporary_directory place;
    auto r = weft::open_replica(place.path, lazy_options(weft::ack_level::disk())).value();
    r->counter("n").increment().value();
    BOOST_TEST(is_last_change_durable(*r));
    r->text("t").append("x").value();
    BOOST_TEST(is_last_change_durable(*r));
    r->transact([](weft::transaction& t) { return t.counter("n").increment(); }).value();
    BOOST_TEST(is_last_change_durable(*r));
    auto site = r->open_area("site").value();
    site->counter("n").increment().value();
    BOOST_TEST(is_last_change_durable(*site));
    r->transact({"site"}, [](weft::transaction& t) {
         (void)t.counter("n").increment();
         (void)t.area("site").counter("n").increment();
     }).value();
    BOOST_TEST((is_last_change_durable(*r) && is_last_change_durable(*site)));

    std::promise<bool> in_callback;
    r->subscribe_key("t", [&](const auto&) {
         in_callback.set_value(r->counter("n").increment() && is_last_change_durable(*r));
     }).value();
    r->text("t").append("y").value();
    BOOST_TEST(in_callback.get_future().get());
}

#ifndef _WIN32
BOOST_AUTO_TEST_CASE(with_default_options_a_write_that_has_returned_outlives_its_process) {
    const weft::temporary_directory place;
    BOOST_REQUIRE(weft::tests::holds_in_child([&] {
        const auto r = weft::open_replica(place.path, {}).value();
        for (int order = 0; order < 20; ++order) {
            r->area("site").counter("n").increment().value();
            r->counter("n").increment().value();
        }
        ::_exit(0); // without a close
        return false;
    }));
    const auto r = weft::open_replica(place.path, {}, [](const weft::log_event&) {}).value();
    BOOST_TEST(r->counter("n").read().value() == 20);
    BOOST_TEST(r->area("site").counter("n").read().value() == 20);
}
#endif

BOOST_AUTO_TEST_CASE(a_policy_that_puts_syncs_off_makes_memory_the_default) {
    weft::sim::simulation world({.blocking_calls = true});
    for (const auto sync :
         {weft::sync_policy::commit, weft::sync_policy::interval, weft::sync_policy::none}) {
        weft::sim::host& one = world.add({.name = std::string(to_string(sync)), .sync = sync});
        one.start().value();
        one->counter("n").increment().value();
        BOOST_TEST(is_last_change_durable(*one->open_area("").value()) ==
                   (sync == weft::sync_policy::commit));
    }
}

// The callers' syncs meet the loop's appends, snapshots, new segments and reads of the log.
BOOST_AUTO_TEST_CASE(a_level_that_can_never_be_reached_refuses_the_write) {
    const weft::temporary_directory place;
    const auto r =
        weft::open_replica(place.path, lazy_options(weft::ack_level::replicated(2))).value();
    const auto joint = r->transact({"site"}, [](weft::transaction& t) {
        (void)t.counter("n").increment();
        (void)t.area("site").counter("n").increment();
    });
    BOOST_TEST((joint.error().code == weft::errc::invalid_argument));
    BOOST_TEST((r->counter("n").increment().error().code == weft::errc::invalid_argument));
    BOOST_TEST(r->counter("n").read().value() == 0);
}

BOOST_AUTO_TEST_CASE(a_clean_close_answers_those_who_wait_for_the_disk) {
    weft::sim::simulation world({});
    weft::sim::host& a = world.add({.name = "a", .sync = weft::sync_policy::interval});
    a.start().value();
    int stored = 0;
    for (const char* area : {"", "site"}) {
        a->area(area).counter("n").increment().value();
        a->area(area).last_commit()->when(
            weft::ack_level::disk(), 30'000,
            [&](const weft::result<void>& how) { stored += how ? 1 : 0; });
    }
    bool is_closed = false;
    a->close_then([&](const weft::result<void>&) { is_closed = true; });
    BOOST_TEST(world.run_until([&] { return is_closed; }));
    BOOST_TEST(stored == 2);
}

BOOST_AUTO_TEST_CASE(threads_share_syncs_beside_a_peer_and_compactions) {
    constexpr int writes = 150;
    const weft::temporary_directory place;
    const auto a =
        weft::open_replica(place.path + "/a", {.name = "a", .listen = {"inproc:shared-syncs"}})
            .value();
    const auto b =
        weft::open_replica(place.path + "/b", {.name = "b", .peers = {"inproc:shared-syncs"}})
            .value();
    std::atomic<int> not_durable = 0;
    auto write = [&](weft::replica& at, std::vector<std::string> areas) {
        for (int count = 0; count < writes; ++count) {
            const auto made = at.transact(areas, [&](weft::transaction& t) {
                (void)t.counter("n").increment();
                for (const std::string& area : areas) (void)t.area(area).counter("n").increment();
            });
            if (!made || !at.status().value().durable.covers(made->id())) ++not_durable;
        }
    };
    {
        std::vector<std::jthread> threads;
        for (weft::replica* at : {&*a, &*a, &*a, &*b})
            threads.emplace_back([&, at] { write(*at, {}); });
        threads.emplace_back([&] { write(*a, {"site"}); });
        for (int round = 0; round < 3; ++round) {
            BOOST_TEST(a->snapshot().has_value());
            BOOST_TEST(weft::compact(*a).has_value());
        }
    }
    BOOST_TEST(not_durable == 0);
    for (weft::replica* at : {&*a, &*b})
        weft::tests::wait_until([&] { return at->counter("n").read() == 5 * writes; });
}

BOOST_AUTO_TEST_CASE(a_level_that_is_not_reached_is_an_error_and_the_change_stays) {
    const weft::temporary_directory place;
    weft::replica_options options = lazy_options(weft::ack_level::majority());
    options.peers = {"inproc:nobody"};
    options.ack_timeout_ms = 20;
    auto r = weft::open_replica(place.path, options).value();
    BOOST_TEST((r->counter("n").increment().error().code == weft::errc::timed_out));
    BOOST_TEST(r->counter("n").read().value() == 1);
}

BOOST_AUTO_TEST_SUITE_END()
