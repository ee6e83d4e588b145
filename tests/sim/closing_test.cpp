#include "recovery/archive/archive_reader.hpp"
#include "tests/sim/archived_world.hpp"
#include "tests/sim/electing_story.hpp"

// A clean stop waits a stated time until peers and the archive have the last changes.
using namespace weft;
using namespace weft::sim;

namespace {

// Closes, and says how long that took.
std::int64_t close(story& told, host& one) {
    instant begun = told.timeline().now();
    std::optional<result<void>> closed;
    one->close_then([&](result<void> how) { closed = std::move(how); });
    told.wait_until([&] { return closed.has_value(); });
    BOOST_TEST(closed->has_value());
    std::int64_t ms = told.timeline().now().ms_since(begun);
    BOOST_TEST(one.stop().has_value());
    return ms;
}

// Until `one` is linked with so many others, and all are equal.
void until_linked(story& told, host& one, std::size_t others = 1) {
    told.wait_until([&] {
        auto now = one->status();
        return now && std::count_if(now->peers.begin(), now->peers.end(), [](const peer_status& p) {
                          return p.state == peer_state::active;
                      }) == static_cast<std::ptrdiff_t>(others);
    });
    told.expect_equal();
}

constexpr auto stated_ms = std::int64_t{limits::close_ms_max};
constexpr std::int64_t disk_ms = 100;

} // namespace

BOOST_AUTO_TEST_SUITE(simulated_close)

BOOST_AUTO_TEST_CASE(the_last_changes_reach_linked_peers_under_every_policy) {
    for (auto policy : {sync_policy::commit, sync_policy::interval, sync_policy::none}) {
        story told;
        host& hub = told.open("hub", {});
        host& laptop = told.open("laptop", {"hub"}, policy);
        until_linked(told, laptop);
        add_to(laptop, "saved");
        BOOST_TEST(close(told, laptop) < 1'000);
        BOOST_TEST(count_of(hub, "saved") == 1);
        told.start(laptop);
        told.expect_equal();
        told.expect_sound();
    }
}

BOOST_AUTO_TEST_CASE(a_program_that_writes_once_and_closes_at_once_is_heard) {
    story told;
    host& hub = told.open("hub", {});
    host& once = told.open("once", {"hub"});
    add_to(once, "saved");
    (void)close(told, once);
    BOOST_TEST(count_of(hub, "saved") == 1);
}

BOOST_AUTO_TEST_CASE(changes_that_passed_through_reach_the_peers_behind) {
    story told;
    host& a = told.open("a", {});
    host& hub = told.open("hub", {"a"});
    host& b = told.open("b", {"hub"});
    until_linked(told, hub, 2);
    add_to(a, "x");
    told.wait_until([&] { return count_of(hub, "x") == 1; });
    (void)close(told, hub);
    BOOST_TEST(count_of(b, "x") == 1);
}

BOOST_AUTO_TEST_CASE(a_replica_that_nobody_is_linked_with_closes_at_once) {
    story told;
    host& a = told.open("a", {});
    host& b = told.open("b", {"a"});
    until_linked(told, a);
    add_to(a, "x");
    BOOST_REQUIRE(a->pause_peer("b").has_value());
    told.run_ms(10);
    add_to(a, "x");
    BOOST_TEST(close(told, a) < disk_ms);
    BOOST_TEST(close(told, b) < disk_ms);
}

BOOST_AUTO_TEST_CASE(a_peer_that_hangs_holds_up_a_close_for_the_stated_time_only) {
    for (std::int64_t ms : {stated_ms, std::int64_t{300}, std::int64_t{0}}) {
        story told;
        host& hangs = told.open("hangs", {});
        host& a = told.add("a", {"hangs"});
        a.options().close_ms_max = static_cast<std::uint64_t>(ms);
        told.start(a);
        until_linked(told, a);
        hangs.pause();
        add_to(a, "x");
        std::int64_t took = close(told, a);
        BOOST_TEST(took <= ms + disk_ms);
        hangs.resume();
        told.start(a); // the change is not lost
        told.expect_equal();
        BOOST_TEST(count_of(hangs, "x") == 1);
    }
}

BOOST_AUTO_TEST_CASE(while_it_closes_a_replica_takes_no_writes) {
    story told;
    host& hangs = told.open("hangs", {});
    host& a = told.open("a", {"hangs"});
    until_linked(told, a);
    hangs.pause();
    add_to(a, "x");
    a->close_then([](const result<void>&) {});
    told.run_ms(100);
    auto late = a->counter("x").increment();
    BOOST_REQUIRE(!late);
    BOOST_TEST(to_string(late.error().code) == "closed");
    BOOST_TEST(count_of(a, "x") == 1);
}

BOOST_AUTO_TEST_CASE(a_close_that_waits_for_a_first_link_does_nothing_meanwhile) {
    story told;
    host& hub = told.open("hub", {});
    told.add("silent", {});
    told.cut("a", "silent"); // a dial gets no answer
    host& a = told.open("a", {"hub", "silent"});
    until_linked(told, a);
    add_to(a, "x");
    told.wait_until([&] { return count_of(hub, "x") == 1; });
    bool closed = false;
    a->close_then([&](const result<void>&) { closed = true; });
    told.run_ms(500);
    auto events = [&] { return told.timeline().at(told.timeline().now(), [] {}).number; };
    std::uint64_t before = events();
    told.run_ms(1'000);
    BOOST_TEST(!closed);
    BOOST_TEST(events() - before < 5'000U);
}

BOOST_AUTO_TEST_CASE(a_primary_that_closes_gives_up_the_role_first) {
    electing told;
    told.elect({"a", "b", "c", "d", "e"}, 5);
    for (const auto& one : told.all()) told.run_program(*one);
    host& a = told.at("a");
    told.wait_until([&] { return told.started == 1; });
    told.at("c").pause();
    add_to(a, "x");
    bool closed = false;
    a->close_then([&](const result<void>&) { closed = true; });
    told.run_ms(10);
    BOOST_TEST(!told.programs["a"].runs);
    told.wait_until([&] { return told.now_ms() >= told.programs["a"].ends_ms; });
    (void)told.wait_for_next(a, stated_ms / 2);
    BOOST_TEST(!a->primary().here);
    BOOST_TEST(!closed);
    told.wait_until([&] { return told.started == 2; });
    told.expect_sound_election();
}

BOOST_AUTO_TEST_CASE(the_last_changes_come_to_the_archive) {
    archived_world told;
    host& a = told.add("a", {});
    a.set_archive(told.store.environment());
    a.options().archive = {.url = "sim", .interval_ms = 3'600'000};
    told.start(a);
    told.run_ms(2'000);
    for (int i = 0; i < 3; ++i) {
        dot last = add_to(a, "x");
        BOOST_TEST(close(told, a) < stated_ms);
        auto store = told.store.open();
        auto archive = archive_reader::open(*store);
        BOOST_REQUIRE(archive.has_value());
        auto ranges = archive->ranges();
        BOOST_REQUIRE(ranges.has_value() && !ranges->empty());
        auto newest = archive->at_time(ranges->back().last_ms);
        BOOST_REQUIRE(newest.has_value());
        BOOST_TEST(newest->upto.covers(last));
        told.start(a);
    }
    told.store.unreachable = true; // it fails, and is not waited for
    add_to(a, "x");
    BOOST_TEST(close(told, a) < stated_ms);
    told.start(a);
    told.store.unreachable = false;
    told.store.slow_ms = 1'000'000; // it hangs
    add_to(a, "x");
    BOOST_TEST(close(told, a) <= stated_ms + disk_ms);
}

BOOST_AUTO_TEST_SUITE_END()
