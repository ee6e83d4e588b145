#include "replica/runtime/loop_first_mutex.hpp"

#include <boost/test/unit_test.hpp>

#include <atomic>
#include <string>
#include <thread>
#include <vector>

using namespace weft;

BOOST_AUTO_TEST_CASE(who_holds_the_mutex_works_for_the_loop_before_all_who_call_later) {
    loop_first_mutex m;
    std::atomic<int> begun{0};
    std::vector<std::string> order;
    std::thread::id worked;
    m.lock();
    std::thread loop([&] {
        m.run_for_loop([&] {
            order.emplace_back("loop");
            worked = std::this_thread::get_id();
        });
    });
    while (!m.is_wanted()) std::this_thread::yield();
    std::vector<std::thread> callers;
    for (int i = 0; i < 3; ++i) {
        callers.emplace_back([&] {
            ++begun;
            m.lock();
            order.emplace_back("caller");
            m.unlock();
        });
    }
    while (begun < 3) std::this_thread::yield();
    m.unlock();
    loop.join();
    for (std::thread& one : callers) one.join();
    BOOST_TEST(order == (std::vector<std::string>{"loop", "caller", "caller", "caller"}),
               boost::test_tools::per_element());
    BOOST_TEST((worked == std::this_thread::get_id()));
}

BOOST_AUTO_TEST_CASE(a_caller_who_fell_asleep_comes_before_the_loop_again) {
    loop_first_mutex m;
    std::vector<std::string> order;
    std::thread caller;
    m.run_for_loop([&] {
        caller = std::thread([&] {
            m.lock();
            order.emplace_back("caller");
            m.unlock();
        });
        while (!m.is_wanted()) std::this_thread::yield();
    });
    m.run_for_loop([&] { order.emplace_back("loop"); });
    caller.join();
    BOOST_TEST(order == (std::vector<std::string>{"caller", "loop"}),
               boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(nothing_is_lost_between_many_callers_and_the_loop) {
    constexpr int times = 20'000;
    constexpr int threads = 3;
    loop_first_mutex m;
    std::int64_t count = 0; // the mutex alone guards it
    std::vector<std::thread> callers;
    for (int i = 0; i < threads; ++i) {
        callers.emplace_back([&] {
            for (int j = 0; j < times; ++j) {
                m.lock();
                ++count;
                m.unlock();
            }
        });
    }
    for (int j = 0; j < times; ++j) m.run_for_loop([&] { ++count; });
    for (std::thread& one : callers) one.join();
    BOOST_TEST(count == std::int64_t{times} * (threads + 1));
}
