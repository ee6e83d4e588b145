#include "replica/runtime/driver.hpp"
#include "tests/sim/readings.hpp"
#include "tests/sim/story.hpp"

// Disks that are small, or full of something else.
namespace weft::sim {
namespace {

constexpr std::uint64_t disk_bytes = 200'000;

host& on_small_disk(story& s, const std::string& name, const std::vector<std::string>& peers,
                    std::uint64_t snapshot_log_bytes) {
    host& fresh = s.add(name, peers);
    fresh.options().snapshot_log_bytes = snapshot_log_bytes;
    fresh.options().log_segment_bytes = 4'000;
    fresh.options().packed = codec::none;
    fresh.directory().limit_to(disk_bytes);
    return fresh;
}

// Writes the same ten keys again and again; how many of these writes were refused.
int rewrite(story& s, host& where, int times, int pause_ms = 100) {
    int refused = 0;
    for (int i = 0; i < times; ++i) {
        const std::string content = letters_of(1'000, static_cast<std::uint64_t>(s.now_ms()));
        auto done = where->lww_register<std::string>("k" + std::to_string(i % 10)).set(content);
        if (!done) BOOST_TEST((done.error().code == errc::disk_full), to_string(done.error()));
        refused += done ? 0 : 1;
        s.run_ms(pause_ms);
    }
    return refused;
}

} // namespace

BOOST_AUTO_TEST_SUITE(full_disk_test)

BOOST_AUTO_TEST_CASE(the_log_for_an_absent_member_goes_before_a_write_is_refused) {
    story s;
    auto& a = on_small_disk(s, "a", {"b"}, 10'000);
    s.start(a);
    auto& b = s.open("b", {"a"});
    add_to(b, "visits");
    s.expect_equal();
    b.kill(false);
    BOOST_TEST(rewrite(s, a, 1'000) == 0); // five times as much as the disk holds
    BOOST_TEST(reported(a, "log.limit", "'b' did not confirm"));
    s.start(b);
    s.expect_equal();
    BOOST_TEST(count_of(b, "visits") == 1);
    s.expect_sound();
}

BOOST_AUTO_TEST_CASE(a_replica_gets_out_of_a_full_disk_by_itself) {
    for (bool restarted : {false, true}) {
        story s;
        auto& a = on_small_disk(s, "a", {}, 0); // a snapshot only when somebody asks
        s.start(a);
        BOOST_TEST(rewrite(s, a, 100) == 0);
        std::optional<bool> written;
        a->snapshot([&](const result<snapshot_info>& done) { written = done.has_value(); });
        s.wait_until([&] { return written.has_value(); });
        BOOST_TEST(*written);
        int refused = 0;
        // Quickly: the replica has made space within 100 ms.
        for (int i = 0; i < 400 && refused == 0; ++i) refused = rewrite(s, a, 1, 1);
        BOOST_TEST(refused > 0, "the log filled the disk");
        if (restarted) {
            a.kill(false);
            s.start(a);
        }
        s.wait_until(
            [&] { return a.directory().space().free > disk_bytes / 3 && !a->status()->disk_full; },
            2'000);
        BOOST_TEST(rewrite(s, a, 20) == 0);
        a.kill(true);
        s.start(a);
        BOOST_TEST(a->keys("k")->size() == 10U);
        s.expect_sound();
    }
}

BOOST_AUTO_TEST_CASE(a_peers_changes_leave_the_reserve_and_come_after_a_deletion) {
    story s;
    auto& a = on_small_disk(s, "a", {"b"}, 10'000);
    a.options().keep_snapshot_room = false; // so that less than half of the changes wait
    s.start(a);
    auto& b = s.open("b", {"a"});
    for (std::uint64_t i = 0; i < 200; ++i) {
        BOOST_REQUIRE(
            b->lww_register<std::string>("k" + std::to_string(i)).set(letters_of(1'000, i)));
        s.run_ms(50);
    }
    s.run_ms(10'000);
    BOOST_TEST(a->status()->disk_full);
    BOOST_TEST(a.directory().space().free >= a->status()->disk.reserve_bytes / 2);
    const std::vector<std::string> keys = a->keys("k").value();
    BOOST_TEST((keys.size() > 50U && keys.size() < 200U));
    BOOST_REQUIRE(a->transact([&](transaction& t) {
        for (const std::string& key : keys) (void)t.remove(key);
    }));
    s.expect_equal(120'000);
    BOOST_TEST(b->keys("k")->size() == 200 - keys.size());
}

BOOST_AUTO_TEST_CASE(runs_that_were_held_back_leave_the_reserve_too) {
    story s;
    const std::vector<std::string> names{"a", "b", "c"};
    for (const std::string& name : names) {
        std::vector<std::string> others = names;
        std::erase(others, name);
        s.start(on_small_disk(s, name, others, 10'000));
    }
    s.run_ms(2'000);
    for (std::uint64_t i = 0; i < 3'000; ++i) {
        auto key = (*s.all()[i % 3])->lww_register<std::string>("k" + std::to_string(i));
        (void)key.set(letters_of(i % 7 == 0 ? 8'000 : 500, i));
        s.run_ms(5);
    }
    s.run_ms(20'000);
    for (const auto& one : s.all()) {
        const std::string remedy = (*one)->status()->disk.remedy;
        BOOST_TEST(remedy.starts_with("Deletions work"), remedy);
    }
}

BOOST_AUTO_TEST_CASE(a_full_member_gets_out_by_the_deletions_of_its_peer) {
    story s;
    auto& a = s.open("a", {"b"});
    auto& b = on_small_disk(s, "b", {"a"}, 10'000);
    s.start(b);
    for (std::uint64_t i = 0; i < 300; ++i) {
        (void)b->lww_register<std::string>("k" + std::to_string(i)).set(letters_of(1'000, i));
        s.run_ms(50);
    }
    BOOST_TEST(b->status()->disk.remedy != "");
    const std::vector<std::string> keys = a->keys("k").value();
    BOOST_REQUIRE(a->transact([&](transaction& t) {
        for (const std::string& key : keys) (void)t.remove(key);
    }));
    s.expect_equal(120'000);
    s.wait_until([&] { return b->status()->disk.remedy.empty(); });
}

BOOST_AUTO_TEST_CASE(a_write_counts_by_its_compressed_size) {
    story s;
    auto& a = on_small_disk(s, "a", {}, 0);
    a.options().packed = codec::lz4;
    s.start(a);
    BOOST_TEST(a->lww_register<std::string>("k").set(std::string(2 * disk_bytes, 'x')).has_value());
}

BOOST_AUTO_TEST_CASE(
    a_brief_program_is_warned_and_finishes_a_snapshot_before_its_log_is_too_large) {
    story s;
    auto& a = s.add("a", {});
    a.options().snapshot_log_bytes = 5'000;
    a.options().log_bytes_max = 40'000;
    a.options().close_ms_max = 10;
    a.set_sync_ms(100, 100); // so a snapshot takes longer than a close may wait
    std::uint64_t largest_log_bytes = 0;
    for (std::uint64_t run = 0; run < 40; ++run) {
        s.start(a);
        BOOST_REQUIRE(a->lww_register<std::string>("k").set(letters_of(6'000, run)));
        largest_log_bytes = std::max(largest_log_bytes, a->status()->log_bytes_since_snapshot);
        BOOST_REQUIRE(outcome_in<void>(s, [&](const auto& done) { driver_of(*a).finish(done); }));
        a.kill(false);
    }
    BOOST_TEST(reported(a, "snapshot.given_up", "keeps growing"));
    BOOST_TEST(a.count("snapshot.written") >= 3U);
    BOOST_TEST(largest_log_bytes < 60'000U);
}

BOOST_AUTO_TEST_CASE(a_large_directory_is_checked_once_a_day_across_starts) {
    story s;
    auto& a = s.open("a", {});
    for (std::uint64_t i = 0; i < 14; ++i) {
        BOOST_REQUIRE(
            a->lww_register<std::string>("k" + std::to_string(i)).set(letters_of(900'000, i)));
        s.run_ms(100);
        if (i >= 12)
            BOOST_REQUIRE(
                outcome_in<snapshot_info>(s, [&](const auto& done) { a->snapshot(done); }));
    }
    auto reads_after_a_start = [&] {
        BOOST_REQUIRE(a.stop());
        s.start(a);
        a.directory().fail(std::nullopt);
        s.run_ms(30'000);
        return a.directory().operations();
    };
    const std::uint64_t of_a_check = reads_after_a_start();
    BOOST_TEST(reads_after_a_start() < of_a_check / 4);
    a.set_skew_ms(86'400'000);
    BOOST_TEST(reads_after_a_start() > of_a_check / 2);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
