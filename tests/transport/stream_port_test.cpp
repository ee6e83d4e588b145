// Streams that the application's own event loop serves.
#include "tests/replica/place.hpp"
#include "tests/transport/switchboard.hpp"
#include "transport/limits.hpp"

#include <atomic>
#include <future>
#include <optional>
#include <thread>

namespace weft::tests {
namespace {

// A member that dials "own:far" by that function.
durable_replica open_dialer(place& here, decltype(stream_options::open_async) open) {
    return here.open("near", {}, {"own:far"},
                     {.transports = {{"own", over_streams({}, {.open_async = std::move(open)})}}});
}

void wait_for_error(replica& at, const std::string& words) {
    wait_until([&] { return at.status()->peers.at(0).error.find(words) != std::string::npos; });
}

BOOST_AUTO_TEST_SUITE(stream_ports)

BOOST_AUTO_TEST_CASE(they_conform) {
    expect_conforming(switchboard(of_ports, opens::without_thread), own_urls());
}

BOOST_AUTO_TEST_CASE(a_port_holds_a_bounded_amount_and_ends_with_its_unused_stream) {
    int calls = 0;
    stream_port port([&](const stream_port& same) { calls += same.has_ended() ? 1 : 100; });
    std::optional<own_stream> stream = port.stream();
    const bytes much(3 * limits::stream_port_bytes);
    BOOST_TEST(port.feed(much) == limits::stream_port_bytes);
    BOOST_TEST(port.feed(much) == 0U);
    (void)port.stream(); // a second one is no end of it
    BOOST_TEST(!port.has_ended());
    stream.reset();
    BOOST_TEST(calls == 1);
    BOOST_TEST(port.feed(much) == much.size(), "nobody has to wait for room that never comes");
}

BOOST_AUTO_TEST_CASE(close_waits_for_a_running_callback_and_none_follows) {
    place here;
    std::promise<void> has_begun;
    std::atomic<int> begun = 0;
    std::atomic<int> ended = 0;
    stream_port port([&](const stream_port&) {
        if (++begun == 1) has_begun.set_value();
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
        ++ended;
    });
    int calls = 0;
    {
        const auto member = here.open("a");
        member.accept(port.stream()); // it says Hello
        has_begun.get_future().wait();
        port.close();
        calls = begun;
        BOOST_TEST(ended == calls);
    }
    BOOST_TEST(begun == calls);
}

BOOST_AUTO_TEST_CASE(a_port_and_a_reply_may_outlive_the_replica) {
    place here;
    stream_port port([](const stream_port&) {});
    std::atomic<bool> feeds = true;
    std::thread feeder([&] {
        std::array<std::byte, 100> some{};
        while (feeds) (void)port.take(some), (void)port.feed(bytes(1));
    });
    std::promise<stream_reply> asked;
    stream_reply late;
    {
        const auto member = open_dialer(
            here, [&](const std::string&, const stream_reply& done) { asked.set_value(done); });
        member.accept(port.stream());
        late = asked.get_future().get();
    }
    feeds = false;
    feeder.join();
    stream_port unused([](const stream_port&) {});
    late(unused.stream());
    BOOST_TEST(unused.has_ended());
}

BOOST_AUTO_TEST_CASE(an_opening_that_is_dropped_or_throws_is_reported_and_repeated) {
    place here;
    std::atomic<int> stage = 0;
    const auto member = open_dialer(here, [&](const std::string&, const stream_reply& done) {
        if (stage == 0) return;
        if (stage == 1) throw std::runtime_error("no antenna");
        stream_port port([](const stream_port&) { throw std::runtime_error("no power"); });
        done(port.stream());
    });
    for (const char* words : {"dropped its `done`", "no antenna", "no power"}) {
        wait_for_error(*member, words);
        ++stage;
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::tests
