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
        std::string content(1'000, static_cast<char>('a' + i % 26));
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
        s.wait_until([&] { return !a->status()->disk_full; });
        BOOST_TEST(rewrite(s, a, 20) == 0);
        a.kill(true);
        s.start(a);
        BOOST_TEST(a->keys("k")->size() == 10U);
        s.expect_sound();
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
