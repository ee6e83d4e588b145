#include "tests/replica/engine.hpp"

// The budgets of links, and when a link counts as stalled.
using namespace weft;
using namespace weft::tests;

namespace {

// Writes one register of that size, and steps.
void writes_text(engine& a, std::size_t size) {
    static constexpr std::string_view key = "own";
    operation op;
    op.path = {&key, 1};
    op.type = {type_kind::lww_register};
    op.what = action::write;
    op.argument = value(std::string(size, 'x'));
    BOOST_REQUIRE(a.decisions.begin_change(wall_ms));
    BOOST_REQUIRE(a.decisions.apply(std::move(op)));
    (void)a.decisions.end_change();
    a.happens(woken{});
}

} // namespace

BOOST_AUTO_TEST_SUITE(sessions_test)

BOOST_AUTO_TEST_CASE(links_that_do_not_drain_share_one_budget) {
    replica_options options{.name = "a", .sync = sync_policy::interval};
    options.buffer_bytes_max = limits::buffer_bytes_min;
    options.packed = codec::none;
    engine a(options);
    std::size_t share = limits::buffer_share(options.buffer_bytes_max);
    for (std::uint32_t n = 1; n <= 60; ++n) {
        session_id one{n};
        a.happens(link_up{one, {}, "test:" + std::to_string(n)});
        hello_message hello = hello_of("m" + std::to_string(n), replica_id{100 + n});
        hello.process_nonce = n + 100;
        a.happens(received{one, hello, 100});
        a.happens(received{one, interest_message{}, 100});
    }
    std::string filler(200'000, 'x');
    for (int n = 0; n < 20; ++n) {
        static constexpr std::string_view key = "own";
        operation op;
        op.path = {&key, 1};
        op.type = {type_kind::lww_register};
        op.what = action::write;
        op.argument = value(filler);
        BOOST_REQUIRE(a.decisions.begin_change(wall_ms));
        BOOST_REQUIRE(a.decisions.apply(std::move(op)));
        (void)a.decisions.end_change();
        a.happens(woken{});
    }
    std::size_t sending = a.decisions.status(a.now).sending_bytes;
    BOOST_TEST(sending > share / 2);
    BOOST_TEST(sending < share + 2 * limits::batch_bytes_target);
    a.drains(session_id{1});
    BOOST_TEST(a.count<send_message>() > 0);
}

BOOST_AUTO_TEST_CASE(what_peers_state_of_themselves_has_a_budget_and_the_largest_goes) {
    replica_options options{.name = "a"};
    options.buffer_bytes_max = limits::buffer_bytes_min;
    engine a(options);
    std::size_t share = limits::buffer_share(options.buffer_bytes_max);
    std::size_t closed = 0;
    bool small_one_closed = false;
    for (std::uint32_t n = 1; n <= 30; ++n) {
        a.happens(link_up{session_id{n}, {}, "test:" + std::to_string(n)});
        hello_message hello = hello_of("m" + std::to_string(n), replica_id{1'000'000 + n});
        hello.process_nonce = n + 100;
        std::uint64_t ids = n == 1 ? 10 : 30'000;
        for (std::uint64_t id = 100; id < 100 + ids; ++id)
            hello.applied.push_back({replica_id{id}, 1, {}});
        a.happens(received{session_id{n}, hello, 100});
        for (const effect& e : a.asked) {
            const auto* gone = std::get_if<close_link>(&e);
            closed += gone != nullptr ? 1 : 0;
            small_one_closed = small_one_closed || (gone && gone->session == session_id{1});
        }
        BOOST_TEST(a.decisions.status(a.now).vector_bytes <= share);
    }
    BOOST_TEST(closed > 0U);
    BOOST_TEST(closed < 25U);
    BOOST_TEST(!small_one_closed);
    BOOST_TEST(a.decisions.status(a.now).vector_bytes > share / 2);
    for (std::uint32_t n = 1; n <= 30; ++n)
        a.happens(link_down{session_id{n}, {errc::link_lost, "it ends"}});
    BOOST_TEST(a.decisions.status(a.now).vector_bytes == 0U);
}

// A run that takes longer than a peer may be silent about what it was sent.
BOOST_AUTO_TEST_CASE(a_link_that_takes_a_large_frame_slowly_stays) {
    engine a({.name = "a", .sync = sync_policy::interval, .packed = codec::none});
    a.meets("b", replica_id{20});
    a.happens(received{wire, interest_message{}, 100});
    std::size_t size = 500'000;
    writes_text(a, size);
    a.decisions.links.sessions.count_sent(wire, size, true, a.now);
    std::uint64_t taken = 0;
    auto second = [&](std::size_t more) {
        a.now = a.now.after_ms(998);
        taken += more;
        a.decisions.links.sessions.count_sent(wire, 60, false, a.now); // a heartbeat
        a.decisions.links.sessions.count_taken(wire, taken, a.now);
        a.happens(received{wire, heartbeat_message{}, 100});
        return a.count<close_link>() > 0;
    };
    for (int s = 0; s < 100; ++s) BOOST_REQUIRE(!second(5'060));
    // All of it has left: from here on heartbeats that are taken confirm nothing.
    int seconds = 0;
    while (!second(60)) BOOST_REQUIRE(++seconds < 100);
    BOOST_TEST(seconds >= static_cast<int>(limits::stall_ms_max / 1'000) - 2);
    BOOST_TEST(seconds <= static_cast<int>(limits::stall_ms_max / 1'000) + 2);
}

BOOST_AUTO_TEST_SUITE_END()
