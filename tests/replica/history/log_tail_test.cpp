#include "base/limits.hpp"
#include "replica/history/log_tail.hpp"
#include "tests/replica/engine.hpp"

#include <boost/test/unit_test.hpp>

using namespace weft;
using namespace weft::tests;

namespace {

constexpr replica_id the_writer{20};
constexpr std::size_t run_bytes = 1U << 20U;
constexpr std::size_t kept = limits::log_tail_bytes_kept / run_bytes;
constexpr std::size_t reach = limits::log_tail_bytes_max / run_bytes;

logged_run next_run(const log_tail& of) {
    auto counter = static_cast<std::uint64_t>(of.end()) + 1;
    return {of.end(),
            the_writer,
            counter,
            counter + 1,
            1,
            0,
            run_bytes,
            shared_bytes(bytes(run_bytes)),
            run_hash{counter}};
}

log_tail filled(std::size_t runs) {
    log_tail out{log_index{0}, {}};
    for (std::size_t i = 0; i < runs; ++i) out.push(next_run(out));
    return out;
}

// Writes into a register, a run each.
void write(engine& a, std::size_t size) {
    static constexpr std::string_view key = "k";
    operation op;
    op.path = {&key, 1};
    op.what = action::write;
    op.argument = value(std::string(size, 'x'));
    BOOST_REQUIRE(a.decisions.begin_change(wall_ms));
    auto applied = a.decisions.apply(std::move(op));
    BOOST_REQUIRE(applied);
    (void)a.decisions.end_change();
    a.happens(woken{});
}

} // namespace

BOOST_AUTO_TEST_SUITE(log_tail_test)

BOOST_AUTO_TEST_CASE(the_newest_runs_stay_and_the_others_are_still_known) {
    log_tail tail = filled(2 * kept);
    std::size_t before = tail.size_bytes();
    tail.let_go(log_index{1});
    BOOST_TEST(!tail.holds_bytes_of(log_index{0}));
    BOOST_TEST(tail.holds_bytes_of(log_index{1}));
    BOOST_TEST(tail.at(log_index{0}).bytes.view.empty());
    BOOST_TEST(tail.at(log_index{0}).size == run_bytes);
    BOOST_TEST((tail.at(log_index{0}).hash == run_hash{1}));
    BOOST_TEST(tail.size_bytes() < before - run_bytes);
    tail.let_go(tail.end());
    BOOST_TEST(tail.size_bytes() <= limits::log_tail_bytes_kept);
    BOOST_TEST(tail.size_bytes() > limits::log_tail_bytes_kept - 2 * run_bytes);
    BOOST_TEST((tail.begin() == log_index{0}));
    BOOST_TEST(tail.before().empty());
}

BOOST_AUTO_TEST_CASE(it_reaches_as_far_back_whatever_it_let_go_of) {
    log_tail whole = filled(reach + 5);
    log_tail shorter = filled(reach - 5);
    shorter.let_go(shorter.end());
    while (shorter.end() < whole.end()) shorter.push(next_run(shorter));
    BOOST_TEST((shorter.begin() == whole.begin()));
    BOOST_TEST((shorter.before() == whole.before()));
    BOOST_TEST(whole.size_bytes() <= limits::log_tail_bytes_max);
    shorter.let_go(shorter.end());
    whole.let_go(whole.end());
    BOOST_TEST(shorter.size_bytes() == whole.size_bytes());
}

// What the tail knows of a small run takes as much as its bytes, and does not count for what is kept.
BOOST_AUTO_TEST_CASE(of_small_runs_as_many_bytes_are_kept) {
    log_tail tail{log_index{0}, {}};
    for (std::uint64_t counter = 1; counter <= 200'000; ++counter) {
        tail.push(
            {tail.end(), the_writer, counter, counter + 1, 1, 0, 88, shared_bytes(bytes(88)), {}});
    }
    tail.let_go(tail.end());
    log_index oldest = tail.begin();
    while (!tail.holds_bytes_of(oldest)) oldest = next(oldest);
    auto held = static_cast<std::size_t>(tail.end()) - static_cast<std::size_t>(oldest);
    BOOST_TEST(held > limits::log_tail_bytes_kept / 200);
    BOOST_TEST(held < limits::log_tail_bytes_kept / 88);
}

// The peer takes nothing: what it lacks stays in memory, within the bound.
BOOST_AUTO_TEST_CASE(runs_that_a_linked_peer_has_yet_to_get_stay_in_memory) {
    engine a({.name = "a", .sync = sync_policy::interval, .packed = codec::none});
    auto held = [&] { return a.decisions.status(a.now).log_tail_bytes; };
    for (std::size_t i = 0; i < 2 * kept; ++i) write(a, run_bytes / 2);
    a.happens(woken{});
    BOOST_TEST(held() <= limits::log_tail_bytes_kept);
    a.meets("b", replica_id{20});
    a.happens(received{wire, interest_message{}, 100});
    for (std::size_t i = 0; i < 8 * kept; ++i) write(a, run_bytes / 2);
    BOOST_TEST(held() > 2 * limits::log_tail_bytes_kept);
    a.happens(link_down{wire, {errc::link_lost, "cut"}});
    a.happens(woken{});
    BOOST_TEST(held() <= limits::log_tail_bytes_kept);
    a.decisions.data.history.check_invariants();
}

BOOST_AUTO_TEST_SUITE_END()
