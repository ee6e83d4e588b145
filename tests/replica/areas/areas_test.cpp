// Areas as an application has them: real disks, sockets and threads.
#include "replica/api/scoped_subscription.hpp"
#include "tests/replica/place.hpp"

#include <atomic>
#include <fstream>
#include <sstream>

namespace weft::tests {
namespace {

using area_names = std::vector<std::string>;

// A full member, and gateways that dial it.
struct office_with_sites : place {
    std::optional<durable_replica> hub = open("hub", {socket("hub")});

    durable_replica gateway(const std::string& name, area_names hold) {
        return open(name, {}, {socket("hub")}, {.hold = std::move(hold)});
    }
    replica& office() { return **hub; }

    bool files_hold(const std::string& member, std::string_view text) const {
        for (const auto& one : std::filesystem::directory_iterator(path / member)) {
            std::ostringstream all;
            all << std::ifstream(one.path(), std::ios::binary).rdbuf();
            if (all.str().find(text) != std::string::npos) return true;
        }
        return false;
    }
};

std::int64_t count_in(replica& of, std::string_view area, std::string_view key = "n") {
    return of.area(area).counter(key).read().value_or(-1);
}

area_names names_of_areas(replica& of) {
    area_names out;
    for (const area_status& one : of.areas().value()) out.push_back(one.name);
    return out;
}

} // namespace

BOOST_FIXTURE_TEST_SUITE(areas, office_with_sites)

BOOST_AUTO_TEST_CASE(a_gateway_and_the_office_share_one_area) {
    BOOST_REQUIRE(office().area("site:7").counter("n").increment(7));
    BOOST_REQUIRE(office().area("site:42").counter("n").increment(40));
    BOOST_REQUIRE(office().counter("n").increment(1));
    auto gw = gateway("gw42", {"site:42"});
    BOOST_REQUIRE(gw->wait_until_synced("site:42"));
    BOOST_TEST(count_in(*gw, "site:42") == 40);
    BOOST_REQUIRE(gw->area("site:42").counter("n").increment(2));
    BOOST_REQUIRE(gw->wait_for_peer("hub", peer_wait::until_it_has_all));
    BOOST_TEST(count_in(office(), "site:42") == 42);
    BOOST_TEST(count_in(*gw, "") == 1);

    auto refused = gw->area("site:7").counter("n").read();
    BOOST_TEST(code_of(refused) == errc::not_held);
    BOOST_TEST(refused.error().detail.starts_with("'gw42' holds 'site:42'; 'hub' holds 'site:7'"));
    BOOST_TEST(code_of(gw->area("site:7").keys()) == errc::not_held);
    BOOST_TEST(code_of(gw->area("site:7").counter("n").increment()) == errc::not_held);
    BOOST_TEST(!files_hold("gw42", "site:7"));

    auto all = office().areas().value();
    BOOST_REQUIRE(all.size() == 2U);
    BOOST_TEST(all[0].holders == (area_names{"gw42", "hub"}));
    BOOST_TEST(all[0].objects == 1U);
    BOOST_TEST(all[1].holders == area_names{"hub"});
    BOOST_TEST(all[1].only_here == 1U);
    auto compared = gw->area("site:42").verify().value();
    BOOST_REQUIRE(compared.size() == 1U);
    BOOST_TEST(compared[0].outcome.value().equal);
}

BOOST_AUTO_TEST_CASE(without_a_full_member_it_writes_and_says_what_is_not_here) {
    hub.reset();
    auto gw = gateway("gw", {"a"});
    BOOST_REQUIRE(gw->area("a").map("door").put("state", "open"));
    BOOST_TEST(gw->area("a").map("door").get<std::string>("state").value().value() == "open");
    BOOST_TEST(code_of(gw->area("a").counter("n").read()) == errc::not_here_yet);
    BOOST_TEST(code_of(gw->area("a").text("t").str()) == errc::not_here_yet);
    BOOST_TEST(code_of(gw->area("a").keys()) == errc::not_here_yet);
    BOOST_TEST(code_of(gw->area("a").freeze()) == errc::not_here_yet);
    BOOST_TEST(code_of(gw->wait_until_synced("a", 10)) == errc::timed_out);
    BOOST_TEST(code_of(gw->release("a", 10)) == errc::timed_out);

    std::atomic<int> here = 0;
    scoped_subscription told(*gw, gw->on_area([&](const area_event& e) {
        here += e.name == "a" && e.state == area_state::here ? 1 : 0;
    }));
    hub = open("hub", {socket("hub")});
    wait_until([&] { return here == 1; });
    BOOST_TEST(count_in(*gw, "a") == 0);
    wait_until([&] { return office().area("a").map("door").exists().value_or(false); });
}

BOOST_AUTO_TEST_CASE(a_release_erases_here_and_deletes_nowhere) {
    auto gw = gateway("gw", {""});
    BOOST_TEST(code_of(gw->open_area("lab")) == errc::not_held);
    BOOST_REQUIRE(gw->hold("lab"));
    BOOST_REQUIRE(gw->wait_until_synced("lab"));
    auto seats = gw->area("lab").bounded_counter("seats");
    BOOST_REQUIRE(seats.create_at_least(0, 10));
    BOOST_REQUIRE(gw->transact({"lab"}, [](transaction& t) {
                        (void)t.area("lab").map("m").put("k", "QZJX-kept");
                        (void)t.counter("n").increment();
                    })->wait());
    BOOST_TEST(files_hold("gw", "QZJX-kept"));

    BOOST_REQUIRE(gw->release("lab"));
    BOOST_TEST(!files_hold("gw", "QZJX-kept"));
    BOOST_TEST(!files_hold("gw", "lab"));
    BOOST_TEST(code_of(seats.read()) == errc::not_held);
    BOOST_TEST(names_of_areas(*gw).empty());
    BOOST_TEST(office().area("lab").bounded_counter("seats").rights().value() == 10U);
    BOOST_TEST(office().areas()->front().holders == area_names{"hub"});
    BOOST_TEST(code_of(office().release("lab")) == errc::invalid_argument);

    BOOST_REQUIRE(gw->hold("lab"));
    BOOST_REQUIRE(gw->wait_until_synced("lab"));
    BOOST_TEST(gw->area("lab").map("m").get<std::string>("k").value().value() == "QZJX-kept");
}

BOOST_AUTO_TEST_CASE(what_is_held_outlives_the_process) {
    {
        auto gw = gateway("gw", {"a"});
        BOOST_REQUIRE(gw->hold("b"));
        BOOST_REQUIRE(gw->area("b").counter("n").increment(5));
        BOOST_REQUIRE(gw->wait_until_synced("b"));
    }
    BOOST_TEST(count_in(office(), "b") == 5); // the close waited for the office
    BOOST_REQUIRE(office().area("c").counter("n").increment());
    BOOST_TEST(count_in(office(), "never-written") == 0);
    {
        auto gw = gateway("gw", {});
        BOOST_TEST(names_of_areas(*gw) == (area_names{"a", "b"}));
        BOOST_TEST(count_in(*gw, "b") == 5);
        BOOST_TEST(code_of(gw->open_area("c")) == errc::not_held);
    }
    hub.reset();
    auto gw = gateway("gw", {"*"});
    BOOST_TEST(code_of(gw->area("c").counter("n").read()) == errc::not_here_yet);
    hub = open("hub", {socket("hub")});
    wait_until([&] { return count_in(*gw, "c") == 1; });

    hub.reset();
    auto refused = open_replica((path / "hub").string(), {.name = "hub", .hold = {"a", "b", "c"}});
    BOOST_TEST(code_of(refused) == errc::invalid_argument);
    hub = open("hub");
    BOOST_TEST(names_of_areas(office()) == (area_names{"a", "b", "c"}));
}

BOOST_AUTO_TEST_CASE(a_replaced_gateway_is_no_holder_of_what_it_held) {
    BOOST_REQUIRE(gateway("gw", {"a"})->wait_until_synced("a"));
    BOOST_TEST(office().areas()->front().holders == (area_names{"gw", "hub"}));
    std::filesystem::remove_all(path / "gw");
    auto gw = gateway("gw", {"b"});
    wait_until([&] { return office().areas()->front().holders == area_names{"hub"}; });
    auto made =
        office().area("a").transact([](transaction& t) { (void)t.counter("n").increment(); });
    BOOST_CHECK(made->wait(ack_level::majority()));
}

BOOST_AUTO_TEST_CASE(an_area_keeps_little_of_its_log_in_memory) {
    auto gw = gateway("gw", {"a"});
    BOOST_REQUIRE(gw->wait_until_synced("a"));
    BOOST_REQUIRE(gw->pause_peer("hub"));
    auto area = office().area("a");
    for (int i = 0; i < 1'000; ++i) { // a transaction that names areas begins a run
        BOOST_REQUIRE(
            area.transact({"b"}, [](transaction& t) { (void)t.counter("n").increment(); }));
    }
    BOOST_REQUIRE(area.snapshot());
    BOOST_TEST(area.status()->log_tail_bytes < 2 * limits::area_tail_bytes);
    BOOST_REQUIRE(gw->resume_peer("hub"));
    wait_until([&] { return count_in(*gw, "a") == 1'000; });
}

BOOST_AUTO_TEST_CASE(nobody_reads_half_of_a_change_in_several_areas) {
    auto gw = gateway("gw", {"a", "b"});
    BOOST_REQUIRE(gw->wait_until_synced("a") && gw->wait_until_synced("b"));
    auto sum_at = [](replica& of) {
        std::int64_t sum = 0;
        auto looked = of.transact({"a", "b"}, [&](transaction& t) {
            for (const char* area : {"", "a", "b"}) sum += t.area(area).counter("n").read().value();
        });
        return looked ? sum : -1;
    };
    auto move_one = [](replica& at, const char* from, const char* to) {
        return at.transact({from, to}, [&](transaction& t) {
            (void)t.area(from).counter("n").decrement();
            (void)t.area(to).counter("n").increment();
        });
    };
    constexpr int rounds = 100;
    std::atomic<int> failed = 0;
    std::thread mover([&] {
        for (int i = 0; i < rounds; ++i)
            failed += move_one(*gw, "a", "b") && move_one(*gw, "b", "") ? 0 : 1;
    });
    bool was_half = false;
    for (int i = 0; i < rounds; ++i) {
        BOOST_CHECK(move_one(office(), "", "a"));
        was_half = was_half || sum_at(office()) != 0 || sum_at(*gw) != 0;
    }
    mover.join();
    BOOST_REQUIRE(move_one(*gw, "a", "b")->wait(ack_level::replicated(2)));
    wait_until([&] {
        was_half = was_half || sum_at(office()) != 0 || sum_at(*gw) != 0;
        return count_in(*gw, "a") == -1 && count_in(*gw, "") == 0 && count_in(office(), "b") == 1;
    });
    BOOST_TEST(failed == 0);
    BOOST_TEST(!was_half);
}

BOOST_AUTO_TEST_CASE(a_new_member_waits_for_no_part_before_its_first_state) {
    BOOST_REQUIRE(office().transact({"a"}, [](transaction& t) {
        (void)t.counter("n").increment();
        (void)t.area("a").counter("n").increment();
    }));
    std::atomic<int> missed = 0;
    auto gw = open_replica(
        (path / "gw").string(), {.name = "gw", .peers = {socket("hub")}, .hold = {"a"}},
        [&](const log_event& e) { missed += e.what == "change.part_missing" ? 1 : 0; });
    BOOST_REQUIRE((*gw)->wait_until_synced("a"));
    BOOST_TEST(count_in(**gw, "a") + count_in(**gw, "") == 2);
    BOOST_REQUIRE((*gw)->close());
    BOOST_TEST(missed == 0);
}

BOOST_AUTO_TEST_CASE(the_last_commit_stands_for_earlier_changes) {
    auto gw = gateway("gw", {"a"});
    BOOST_REQUIRE(gw->wait_until_synced("a"));
    BOOST_CHECK(gw->area("a").check_synced());
    BOOST_CHECK(office().area("a").last_commit()->wait(ack_level::replicated(9))); // there are none
    BOOST_REQUIRE(gw->pause_peer("hub"));
    wait_until([&] { return gw->status()->peers.front().state == peer_state::paused; });
    BOOST_REQUIRE(gw->area("a").counter("n").increment());
    commit all = gw->area("a").last_commit().value();
    BOOST_TEST(code_of(all.wait(ack_level::replicated(2), 10)) == errc::timed_out);
    BOOST_REQUIRE(gw->resume_peer("hub"));
    BOOST_REQUIRE(all.wait(ack_level::replicated(2)));
    BOOST_TEST(count_in(office(), "a") == 1);
}

BOOST_AUTO_TEST_CASE(a_transaction_names_its_areas_first) {
    auto other = office().area("b").counter("n");
    auto unnamed =
        office().transact([](transaction& t) { (void)t.area("a").counter("n").increment(); });
    BOOST_TEST(code_of(unnamed) == errc::invalid_argument);
    auto beside =
        office().transact([&](transaction&) { (void)office().area("a").counter("n").increment(); });
    BOOST_TEST(code_of(beside) == errc::nested_transaction);
    auto by_handle = office().area("a").transact([&](transaction&) { (void)other.increment(); });
    BOOST_TEST(code_of(by_handle) == errc::nested_transaction);
    auto aborted = office().transact({"a", "b"}, [](transaction& t) {
        (void)t.area("a").counter("n").increment();
        t.area("b").abort("no");
    });
    BOOST_TEST(code_of(aborted) == errc::aborted);
    BOOST_TEST(names_of_areas(office()).empty());
    BOOST_TEST(count_in(office(), "") == 0);
    for (const char* name : {"two words", "a,b", "*"})
        BOOST_TEST(code_of(office().area(name).keys()) == errc::invalid_argument);
}

BOOST_AUTO_TEST_CASE(a_new_full_member_gets_all_areas) {
    constexpr std::size_t many = 3 * limits::areas_catching_up_max;
    for (std::size_t i = 0; i < many; ++i)
        BOOST_REQUIRE(office().area("s" + std::to_string(i)).counter("n").increment());
    auto second = open("second", {}, {socket("hub")});
    wait_until([&] {
        area_totals all = second->status()->areas;
        return all.held == many && all.not_here_yet == 0 && all.objects == many;
    });
    std::atomic<int> told = 0;
    auto area = second->area("s3");
    scoped_subscription watching(area,
                                 area.subscribe_key("n", [&](const change_event&) { ++told; }));
    BOOST_REQUIRE(office().area("s3").counter("n").increment());
    wait_until([&] { return told == 1; });
}

BOOST_AUTO_TEST_CASE(an_area_may_outlive_its_member) {
    auto kept = office().open_area("a").value();
    auto counter = office().area("a").counter("n");
    auto made = kept->transact([](transaction& t) { (void)t.counter("n").increment(); }).value();
    hub.reset();
    BOOST_TEST(code_of(counter.read()) == errc::closed);
    BOOST_TEST(code_of(made.wait()) == errc::closed);
    BOOST_TEST(code_of(kept->status()) == errc::closed);
    BOOST_TEST(code_of(kept->area("b").keys()) == errc::closed);
    hub = open("hub");
    BOOST_TEST(count_in(office(), "a") == 1);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::tests
