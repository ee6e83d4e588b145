#include "tests/replica/engine.hpp"

#include <algorithm>

// How long a peer may be silent, or take nothing.
using namespace weft;
using namespace weft::tests;

namespace {

// Closed with a last word, in place of what it does not read.
bool told_instead(const engine& a) {
    return std::any_of(a.asked.begin(), a.asked.end(), [](const effect& e) {
        const auto* closed = std::get_if<close_link>(&e);
        return closed != nullptr && closed->instead && closed->instead->fatal &&
               closed->instead->code == errc::over_limit;
    });
}

} // namespace

BOOST_AUTO_TEST_SUITE(watchdog_test)

BOOST_AUTO_TEST_CASE(a_link_without_a_hello_is_closed_after_5_s) {
    for (bool dialed : {false, true}) {
        engine a({.name = "a", .peers = {"test:b"}});
        a.happens(link_up{wire, dialed ? std::optional(peer_id{0}) : std::nullopt, "test:b"});
        instant begun = a.now;
        instant due = begun.after_ms(limits::handshake_ms_max);
        BOOST_TEST((a.decisions.deadline() < due), "it wakes by itself, and looks twice");
        a.now = a.decisions.deadline();
        a.happens(woken{});
        BOOST_TEST((a.decisions.deadline() <= due.after_ms(1)));
        a.now = due.after_ms(-1);
        a.decisions.links.sessions.count_heard(wire, a.now); // bytes alone are no greeting
        a.happens(woken{});
        BOOST_TEST(a.count<close_link>() == 0U);
        a.happens(woken{});
        BOOST_TEST(a.now.ms_since(begun) == std::int64_t{limits::handshake_ms_max} + 1);
        BOOST_TEST(a.count<close_link>() == 1U);
    }
}

BOOST_AUTO_TEST_CASE(a_program_gets_time_to_log_in) {
    engine a({.name = "a", .peers = {"exec:ssh b"}});
    a.happens(link_up{wire, peer_id{0}, "exec:ssh b"});
    std::int64_t waited_ms = 0;
    for (; a.count<close_link>() == 0; waited_ms += 1'000) a.passes(1'000);
    BOOST_TEST(waited_ms == limits::program_start_ms_max);
}

BOOST_AUTO_TEST_CASE(a_slow_transport_gets_its_own_time_for_the_hello_and_for_silence) {
    for (const bool says_hello : {false, true}) {
        engine a;
        a.happens(
            link_up{.session = wire, .peer = {}, .url = "radio:b", .timeouts = {12'000, 40'000}});
        if (says_hello) a.happens(received{wire, hello_of("b", replica_id{20}), 100});
        std::int64_t waited_ms = 0;
        for (; a.count<close_link>() == 0; waited_ms += 1'000) a.passes(1'000);
        BOOST_TEST(waited_ms == (says_hello ? 40'000 : 12'000));
        BOOST_TEST(a.decisions.links.sessions.relink_ms() == limits::withdrawal_ms + 48'000,
                   "claims wait so long");
    }
}

// What a peer said while the process stood still has not been read yet.
BOOST_AUTO_TEST_CASE(a_replica_that_stood_still_reads_before_it_gives_a_link_up) {
    engine a;
    a.meets("b", replica_id{20});
    for (bool speaks : {true, false}) {
        a.now = a.now.after_ms(20'000);
        a.happens(woken{});
        BOOST_TEST(a.count<close_link>() == 0U);
        if (speaks) a.happens(received{wire, heartbeat_message{}, 100});
        a.now = a.now.after_ms(1'000);
        a.happens(woken{});
        BOOST_TEST(a.count<close_link>() == (speaks ? 0U : 1U));
    }
}

// It sends heartbeats, and its link takes what is sent, but it never says that it has it.
BOOST_AUTO_TEST_CASE(a_peer_that_confirms_nothing_is_told_and_dropped) {
    engine a({.name = "a", .sync = sync_policy::interval});
    a.meets("b", replica_id{20});
    a.happens(received{wire, interest_message{}, 100});
    auto seconds_until_dropped = [&] {
        for (std::uint32_t s = 1; s < 100; ++s) {
            a.now = a.now.after_ms(999);
            a.happens(received{wire, heartbeat_message{}, 100});
            if (a.count<close_link>() > 0) return s;
            a.drains(wire);
        }
        return 100U;
    };
    BOOST_TEST(seconds_until_dropped() == 100); // it owes nothing
    a.writes();
    a.happens(woken{});
    BOOST_TEST(a.decisions.status(a.now).sending_bytes > 0);
    a.drains(wire);
    BOOST_TEST(a.decisions.status(a.now).sending_bytes == 0);
    BOOST_TEST(seconds_until_dropped() == limits::stall_ms_max / 1000);
    BOOST_TEST(a.reported("session.closed"));
    BOOST_TEST(told_instead(a));
}

// Its pings are answered each time; nothing of that is ever read.
BOOST_AUTO_TEST_CASE(a_peer_that_pings_and_does_not_read_is_told_and_dropped) {
    engine a({.name = "a"});
    a.meets("b", replica_id{20});
    instant begun = a.now;
    while (a.count<close_link>() == 0) {
        BOOST_REQUIRE(a.now.ms_since(begun) <= std::int64_t{limits::stall_ms_max});
        a.now = a.now.after_ms(499);
        heartbeat_message ping;
        ping.ping = 1;
        a.happens(received{wire, ping, 100});
        a.decisions.links.sessions.count_sent(wire, 100, false, a.now);
    }
    BOOST_TEST(a.now.ms_since(begun) >= std::int64_t{limits::stall_ms_max});
    BOOST_TEST(told_instead(a));
}

BOOST_AUTO_TEST_SUITE_END()
