#include "tests/replica/place.hpp"

#include <chrono>
#include <cstdint>
#include <future>
#include <limits>
#include <ratio>
#include <string>
#include <weft/weft.hpp>

// Calls that take milliseconds also take std::chrono durations.
BOOST_AUTO_TEST_SUITE(durations)

using namespace std::chrono_literals;
using weft::to_ms;
using weft::tests::code_of;

// What a call passes to its `done`.
template <class Call>
weft::result<void> answer_of(Call call) {
    std::promise<weft::result<void>> answer;
    call([&](const weft::result<void>& outcome) { answer.set_value(outcome); });
    return answer.get_future().get();
}

BOOST_AUTO_TEST_CASE(a_duration_is_rounded_up_to_milliseconds) {
    static_assert(to_ms(2min) == 120'000);
    BOOST_TEST(to_ms(0s) == 0);
    BOOST_TEST(to_ms(1ns) == 1);
    BOOST_TEST(to_ms(1'000us) == 1);
    BOOST_TEST(to_ms(1'001us) == 2);
    BOOST_TEST(to_ms(-1'500us) == -1);
    BOOST_TEST(to_ms(std::chrono::duration<double>(0.1)) == 100);
    BOOST_TEST(to_ms(std::chrono::duration<unsigned, std::ratio<1, 60>>(1)) == 17);
    BOOST_TEST(to_ms(std::chrono::nanoseconds::max()) == 9'223'372'036'855);
}

BOOST_AUTO_TEST_CASE(a_duration_that_is_too_long_saturates) {
    using real = std::chrono::duration<double>;
    BOOST_TEST(to_ms(std::chrono::hours::max()) == weft::duration_ms_max);
    BOOST_TEST(to_ms(std::chrono::hours::min()) == -weft::duration_ms_max);
    BOOST_TEST(to_ms(std::chrono::duration<std::uint64_t>::max()) == weft::duration_ms_max);
    BOOST_TEST(to_ms(real(std::numeric_limits<double>::infinity())) == weft::duration_ms_max);
    BOOST_TEST(to_ms(real(std::numeric_limits<double>::quiet_NaN())) == 0);
    BOOST_TEST((weft::instant{1}.after_ms(weft::duration_ms_max) == weft::instant::never()));
}

BOOST_AUTO_TEST_CASE(a_commit_is_waited_for_with_a_duration_or_with_a_number) {
    weft::tests::place here;
    weft::durable_replica r = here.open("a", {}, {here.socket("away")});
    weft::commit change =
        r->transact([](weft::transaction& t) { return t.counter("n").increment(); }).value();
    constexpr auto disk = weft::ack_level::disk();
    constexpr auto both = weft::ack_level::replicated(2);

    BOOST_TEST(change.wait(disk, std::chrono::hours::max()).has_value());
    BOOST_TEST(change.wait(disk, 5000).has_value());
    BOOST_TEST(change.wait({}).has_value());
    BOOST_TEST(code_of(change.wait(both, {})) == weft::errc::timed_out);

    auto begun = std::chrono::steady_clock::now();
    BOOST_TEST(code_of(change.wait(both, 0.02s)) == weft::errc::timed_out);
    BOOST_TEST((std::chrono::steady_clock::now() - begun >= 20ms));
    BOOST_TEST(code_of(answer_of([&](auto done) { change.when(both, 1us, done); })) ==
               weft::errc::timed_out);
}

BOOST_AUTO_TEST_CASE(calls_about_peers_and_areas_take_durations) {
    weft::tests::place here;
    std::string url = here.socket("office");
    weft::durable_replica office = here.open("office", {url});
    weft::durable_replica gateway =
        here.open("gw", {}, {}, {.join = {url}, .hold = {"site:1", "site:2"}});
    constexpr auto has_all = weft::peer_wait::until_it_has_all;

    BOOST_TEST(gateway->wait_until_synced("site:1", 1min).has_value());
    BOOST_TEST(
        answer_of([&](auto done) { gateway->when_synced("site:2", 1min, done); }).has_value());
    BOOST_TEST(gateway->wait_for_peer("office", has_all, 1min).has_value());
    BOOST_TEST(answer_of([&](auto done) {
                   gateway->when_peer("office", has_all, 1min, done);
               }).has_value());
    BOOST_TEST(gateway->release("site:1", 1min).has_value());
    BOOST_TEST(answer_of([&](auto done) { gateway->release("site:2", 1min, done); }).has_value());
    // No primary is enabled.
    BOOST_TEST(
        !answer_of([&](auto done) { office->transfer_primary("gw", 1s, done); }).has_value());
}

BOOST_AUTO_TEST_CASE(an_expiry_takes_any_duration_and_a_time_point) {
    weft::tests::place here;
    weft::durable_replica r = here.open("a");
    weft::counter_handle n = r->counter("n");
    BOOST_REQUIRE(n.increment().has_value());

    auto now_ms = static_cast<std::int64_t>(r->wall_ms());
    BOOST_REQUIRE(n.expire_after(1.5h).has_value());
    std::int64_t life_ms = n.expires_at().value().value() - now_ms;
    BOOST_TEST(life_ms >= to_ms(89min));
    BOOST_TEST(life_ms <= to_ms(91min));

    constexpr std::chrono::sys_seconds far(4'000'000'000s);
    BOOST_REQUIRE(n.expire_at(far).has_value());
    BOOST_TEST(n.expires_at().value().value() == 4'000'000'000'000);
    BOOST_REQUIRE(r->untyped("n").expire_at(far + 1us).has_value());
    BOOST_TEST(n.expires_at().value().value() == 4'000'000'000'001);

    BOOST_REQUIRE(r->untyped("n").expire_after(std::chrono::hours::max()).has_value());
    BOOST_TEST(n.read().value() == 1);
    BOOST_REQUIRE(r->untyped("n").expire_after(1ns).has_value());
    weft::tests::wait_until([&] { return !n.exists().value(); });
}

BOOST_AUTO_TEST_SUITE_END()
