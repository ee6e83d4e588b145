#include "health/health.hpp"
#include "recovery/open_replica.hpp"
#include "replica/runtime/driver.hpp"
#include "tests/recovery/temporary_directory.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <future>
#include <thread>

// How a running replica is, as others ask from their own threads.
namespace weft {
namespace {

struct running : temporary_directory {
    durable_replica node = open();
    health how{*node};

    durable_replica open() const {
        auto opened = open_replica(path + "/a", {.name = "a"}, [](const log_event&) {});
        if (!opened) throw std::runtime_error(to_string(opened.error()));
        return std::move(*opened);
    }
    [[nodiscard]] health_finding finding(const std::string& name) const {
        for (health_finding& one : how.report().findings) {
            if (one.name == name) return one;
        }
        return {};
    }
    template <class Reached>
    static void wait_until(Reached reached) {
        while (!reached()) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(health_of_a_replica)

BOOST_AUTO_TEST_CASE(a_loop_that_is_stuck_is_not_alive_and_says_so_from_another_thread) { // n8n 124
    running r;
    BOOST_TEST(r.how.alive().has_value());
    BOOST_TEST(r.how.report().ready());
    std::promise<void> go_on;
    driver_of(*r.node).run().post([stays = go_on.get_future().share()] { stays.wait(); });
    running::wait_until([&] { return !r.how.alive(); });
    BOOST_TEST(!r.how.report().ready());
    BOOST_TEST(r.how.metrics().find("weft_alive 0\n") != std::string::npos);
    go_on.set_value();
    running::wait_until([&] { return r.how.alive().has_value(); });
    BOOST_TEST(r.how.report().ready());
}

BOOST_AUTO_TEST_CASE(an_application_adds_checks_of_its_own) {
    std::atomic<bool> good = false;
    running r; // its checks read the above until it ends
    auto look = [&good]() -> result<void> {
        if (good) return {};
        return fail(errc::unreachable, "no database");
    };
    std::chrono::milliseconds often(5);
    r.how.add({.name = "optional", .look = look, .every = often});
    r.how.add({.name = "needed", .look = look, .every = often, .needed = true});
    running::wait_until([&] { return r.finding("needed").level == health_level::fail; });
    running::wait_until([&] { return r.finding("optional").level == health_level::warn; });
    BOOST_TEST(!r.how.report().ready());
    BOOST_TEST(r.how.report().ready({"needed"}));
    BOOST_TEST(r.finding("needed").text == "no database");
    good = true;
    running::wait_until([&] { return r.how.report().ready(); });
}

BOOST_AUTO_TEST_CASE(a_check_that_throws_has_failed) {
    running r;
    r.how.add({.name = "throws",
               .look = []() -> result<void> { throw std::runtime_error("no database"); },
               .needed = true});
    running::wait_until([&] { return r.finding("throws").text == "the check threw: no database"; });
    BOOST_TEST(!r.how.report().ready());
}

BOOST_AUTO_TEST_CASE(a_check_without_an_answer_has_failed) {
    running r;
    std::promise<void> answer;
    r.how.add({.name = "slow",
               .look = [came = answer.get_future().share()]() -> result<void> {
                   came.wait();
                   return {};
               },
               .every = std::chrono::milliseconds(5),
               .timeout = std::chrono::milliseconds(20),
               .needed = true});
    running::wait_until([&] { return r.finding("slow").level == health_level::fail; });
    BOOST_TEST(r.finding("slow").text.starts_with("no answer for"));
    answer.set_value();
    running::wait_until([&] { return r.finding("slow").level == health_level::pass; });
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft
