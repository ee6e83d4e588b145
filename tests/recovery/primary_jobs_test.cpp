// Jobs of the primary that have threads: replica::while_primary and replica::once.
#include "health/health.hpp"
#include "recovery/open_replica.hpp"
#include "tests/recovery/temporary_directory.hpp"

#include <boost/test/unit_test.hpp>

#include <atomic>
#include <chrono>
#include <future>
#include <map>
#include <mutex>
#include <set>
#include <stdexcept>
#include <thread>

namespace weft {
namespace {

struct members_with_jobs : temporary_directory {
    template <class Holds>
    static void await(Holds holds) {
        const auto end = std::chrono::steady_clock::now() + std::chrono::minutes(2);
        while (!holds()) {
            if (std::chrono::steady_clock::now() > end)
                throw std::runtime_error("not reached in time");
            std::this_thread::sleep_for(std::chrono::milliseconds(5));
        }
    }
    template <class Call>
    static bool succeeds(Call call) {
        std::promise<bool> done;
        call([&](const result<void>& how) { done.set_value(how.has_value()); });
        return done.get_future().get();
    }
    static void await_stop(const std::stop_token& stop) {
        await([&] { return stop.stop_requested(); });
    }

    replica& open(const std::string& name) {
        if (all.contains(name)) return *all.at(name);
        replica_options options{.name = name, .listen = {"inproc:jobs-" + name}};
        if (name != "a") options.join = {"inproc:jobs-a"};
        auto on_event = [this](const log_event& event) {
            const std::lock_guard hold(lock);
            events.emplace(event.what);
        };
        return *all.emplace(name, open_replica(path + "/" + name, options, on_event).value())
                    .first->second;
    }
    // The silence is long, so that a busy machine causes no election.
    replica& elect(const std::vector<std::string>& names, std::int64_t stop_ms = 5'000) {
        for (const std::string& name : names) open(name);
        replica& a = *all.at("a");
        await([&] { return names.size() == 1 || a.cluster()->members.size() == names.size(); });
        const primary_settings how{
            .times = {.silence_ms = 30'000}, .failback_ms = -1, .stop_ms = stop_ms};
        await([&] { return succeeds([&](auto done) { a.enable_primary(how, false, done); }); });
        for (const std::string& name : names)
            await([&] {
                const primary_status now = all.at(name)->primary();
                return now.heard && now.name == "a" && now.voters.size() == names.size();
            });
        return a;
    }
    bool has_reported(const std::string& what) {
        const std::lock_guard hold(lock);
        return events.contains(what);
    }

    std::mutex lock;
    std::set<std::string> events;
    std::map<std::string, durable_replica> all;
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(primary_jobs_test, members_with_jobs)

BOOST_AUTO_TEST_CASE(a_job_that_throws_starts_again_and_shows_in_health_and_metrics) {
    replica& a = elect({"a"});
    const health of_a(a);
    std::atomic<int> starts = 0;
    const auto job = a.while_primary(
        [&](std::uint64_t, const std::stop_token& stop) {
            if (++starts == 1) throw std::runtime_error("no renderer");
            await_stop(stop);
        },
        {.name = "render", .restart_ms = 1});
    await([&] {
        return starts == 2 && has_reported("callback.threw") && a.primary().jobs.at(0).is_running;
    });
    const health_report report = of_a.report();
    const auto found = std::ranges::find(report.findings, "job:render", &health_finding::name);
    BOOST_REQUIRE(found != report.findings.end());
    BOOST_TEST(found->text == "it runs; its last failure: no renderer");
    BOOST_TEST(of_a.metrics().find("weft_job_running{name=\"render\"} 1\n") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(a_member_is_not_alive_while_its_job_overruns) {
    replica& a = elect({"a", "b", "c"}, 0);
    const health of_a(a);
    std::atomic<bool> runs = false;
    std::atomic<bool> may_end = false;
    const auto job = a.while_primary(
        [&](std::uint64_t, const std::stop_token&) {
            runs = true;
            await([&] { return may_end.load(); });
        },
        {.name = "slow"});
    await([&] { return runs.load(); });
    a.transfer_primary("b", 0, [](const result<void>&) {});
    await([&] { return has_reported("job.overran") && a.primary().jobs.at(0).is_stuck; });
    BOOST_TEST(!of_a.alive().has_value());
    may_end = true;
    await([&] { return of_a.alive().has_value(); });
}

BOOST_AUTO_TEST_CASE(a_close_lets_the_job_write_its_last_and_hands_over) {
    replica& a = elect({"a", "b", "c"});
    std::atomic<bool> runs = false;
    std::atomic<std::int64_t> seen = -1;
    const auto first = a.while_primary([&](std::uint64_t, const std::stop_token& stop) {
        runs = true;
        await_stop(stop);
        (void)a.counter("last words").increment();
    });
    std::vector<primary_task> next;
    for (replica* one : {&*all.at("b"), &*all.at("c")}) {
        next.push_back(one->while_primary([&, one](std::uint64_t, const std::stop_token&) {
                              seen = one->counter("last words").read().value();
                          })
                           .value());
    }
    await([&] { return runs.load(); });
    BOOST_TEST(a.close().has_value());
    await([&] { return seen >= 0; });
    BOOST_TEST(seen == 1);
    await([&] { return all.at("b")->primary().why == "'a' stops"; });
}

BOOST_AUTO_TEST_CASE(a_job_that_closes_its_replica_is_not_waited_for) {
    replica& a = elect({"a"}, 3'600'000);
    std::atomic<bool> is_closed = false;
    const auto job = a.while_primary(
        [&](std::uint64_t, const std::stop_token&) { is_closed = a.close().has_value(); });
    await([&] { return is_closed.load(); });
    BOOST_TEST(!has_reported("job.overran"));
}

BOOST_AUTO_TEST_CASE(a_named_job_runs_once_however_many_ask) {
    elect({"a", "b", "c"});
    std::atomic<int> runs = 0;
    std::vector<std::future<result<once_outcome>>> calls;
    for (const char* name : {"a", "a", "b", "c"}) {
        calls.push_back(std::async(std::launch::async, [&, name] {
            return all.at(name)->once("nightly",
                                      [&](std::uint64_t, const std::stop_token&) { ++runs; });
        }));
    }
    int by_this_call = 0;
    for (auto& call : calls) {
        const once_outcome outcome = call.get().value();
        BOOST_TEST(outcome.member == "a");
        BOOST_TEST(outcome.status == 0);
        by_this_call += outcome.is_this_call ? 1 : 0;
    }
    BOOST_TEST(by_this_call == 1);
    BOOST_TEST(runs == 1);
}

BOOST_AUTO_TEST_CASE(a_named_job_that_throws_counts_as_done) {
    replica& a = elect({"a"});
    int runs = 0;
    auto job = [&](std::uint64_t, const std::stop_token&) {
        ++runs;
        throw std::runtime_error("no bank");
    };
    BOOST_TEST(a.once("pay", job).value().status == 1);
    BOOST_TEST(a.once("pay", job).value().status == 1);
    BOOST_TEST(runs == 1);
    await([&] { return has_reported("callback.threw"); });
}

BOOST_AUTO_TEST_CASE(an_interrupted_named_job_runs_again_unless_it_may_run_at_most_once) {
    replica& a = elect({"a", "b", "c"});
    replica& b = *all.at("b");
    std::atomic<bool> runs = false;
    auto first = std::async(std::launch::async, [&] {
        return a.once("pay",
                      [&](std::uint64_t, const std::stop_token& stop) {
                          runs = true;
                          await_stop(stop);
                      },
                      {.at_most_once = true});
    });
    await([&] { return runs.load(); });
    await([&] { return succeeds([&](auto done) { a.transfer_primary("b", 60'000, done); }); });
    BOOST_TEST((first.get().error().code == errc::aborted));
    bool is_again = false;
    const auto second = b.once("pay", [](std::uint64_t, const std::stop_token&) {},
                               {.on_again = [&] { is_again = true; }});
    BOOST_TEST(second.value().is_this_call);
    BOOST_TEST(is_again);
}

BOOST_AUTO_TEST_CASE(a_named_job_is_refused_where_no_primary_would_run_it) {
    auto job = [](std::uint64_t, const std::stop_token&) {};
    replica& a = open("a");
    BOOST_TEST((a.once("pay", job).error().code == errc::not_found));
    BOOST_TEST((a.once("", job).error().code == errc::invalid_argument));
    elect({"a", "b", "c"});
    const auto alone = all.at("b")->once("pay", job, {.wait_ms = 1});
    BOOST_REQUIRE(!alone.has_value());
    BOOST_TEST(
        alone.error().detail.ends_with("'a' is the primary: it has to ask for that job, too"),
        alone.error().detail);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft
