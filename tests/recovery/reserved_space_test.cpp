// Both logs, once they have had so many small writes that they reserve space.
#include "recovery/disk/reserved_space.hpp"
#include "tests/recovery/log_world.hpp"
#include "tests/recovery/volume_world.hpp"
#include "tests/seeds.hpp"

#include <boost/test/unit_test.hpp>

namespace weft {
namespace {

constexpr std::size_t writes_that_reserve = 40;

bool has_reserved_space(const sim_directory& directory) {
    return std::ranges::any_of(directory.names(), [&](const std::string& name) {
        const byte_view content = directory.contents(name);
        return is_reserved_space(content.last(std::min<std::size_t>(content.size(), 32)));
    });
}

struct reserving_log : log_world {
    explicit reserving_log(std::uint64_t segment_bytes = 100'000) {
        options.segment_bytes_target = segment_bytes;
        REQUIRE_GOOD(open_and_start());
        for (std::size_t each = 0; each < writes_that_reserve; ++each) REQUIRE_GOOD(append());
        REQUIRE_GOOD(sync());
    }
};

struct reserving_volume : volume_world {
    std::string written;

    explicit reserving_volume(std::uint64_t segment_bytes = 100'000) {
        options.segment_bytes = segment_bytes;
        open().value();
        for (std::size_t each = 0; each < writes_that_reserve; ++each) write_and_sync().value();
    }
    void write() {
        const std::string line = std::to_string(written.size()) + " was here\n";
        append("area", "file", line);
        written += line;
    }
    result<void> write_and_sync() {
        write();
        return sync();
    }
    [[nodiscard]] std::string found() const { return contents().at({"area", "file"}); }
};

BOOST_AUTO_TEST_SUITE(reserved_log_space)

BOOST_AUTO_TEST_CASE(it_is_no_torn_tail_and_a_clean_stop_gives_it_back) {
    reserving_log world;
    BOOST_REQUIRE(has_reserved_space(world.directory));
    world.kill();
    REQUIRE_GOOD(world.open_and_start());
    BOOST_TEST(!world.log->report().cut.has_value());
    BOOST_CHECK(world.recovered == world.attempted);
    for (std::size_t each = 0; each < writes_that_reserve; ++each) REQUIRE_GOOD(world.append());
    BOOST_REQUIRE(has_reserved_space(world.directory));
    BOOST_CHECK(world.read_all() == world.attempted);
    REQUIRE_GOOD(world.log->close_clean());
    BOOST_TEST(world.directory.contents(world.directory.names().back()).size() ==
               world.log->size_bytes());
}

BOOST_AUTO_TEST_CASE(a_last_record_that_was_zeroed_is_a_torn_tail_all_the_same) {
    reserving_log world;
    const auto end = static_cast<std::ptrdiff_t>(world.log->size_bytes());
    const auto last =
        static_cast<std::ptrdiff_t>(record_header_bytes + world.attempted.back().size());
    world.kill();
    const std::string name = world.directory.names().back();
    bytes content = world.directory.contents(name);
    std::fill(content.begin() + end - last, content.begin() + end, std::byte{0});
    world.directory.overwrite(name, content);
    REQUIRE_GOOD(world.open_and_start());
    BOOST_TEST(world.log->report().cut.has_value());
    BOOST_TEST(world.recovered.size() == world.attempted.size() - 1);
}

BOOST_AUTO_TEST_CASE(no_fault_and_no_power_cut_loses_what_the_log_has_acknowledged) {
    random_generator random(seeds::unit);
    for (int round = 0; round < 300; ++round) {
        reserving_log world(2'000 + random.below(4'000));
        if (random.chance(0.5))
            world.directory.fail(sim_fault{random.below(30),
                                           random.chance(0.5) ? errc::disk_full : errc::io_failed});
        for (auto left = random.below(40); left > 0 && world.append(); --left) {
            if (random.chance(0.3) && !world.sync()) break;
        }
        world.directory.fail(std::nullopt);
        world.power_cut(random);
        REQUIRE_GOOD(world.open_and_start());
        BOOST_REQUIRE(world.recovered.size() >= world.acknowledged && world.recovered_a_prefix());
        REQUIRE_GOOD(world.log->close_clean());
        const std::vector<bytes> first = world.recovered;
        world.stop();
        REQUIRE_GOOD(world.open());
        BOOST_REQUIRE(world.log->report().clean && world.recovered == first);
    }
}

BOOST_AUTO_TEST_CASE(the_volume_cuts_nothing_for_it_and_gives_it_back) {
    reserving_volume world;
    BOOST_REQUIRE(has_reserved_space(world.directory));
    world.kill();
    world.open().value();
    BOOST_TEST(world.store->doubted().cuts == 0U);
    for (std::size_t each = 0; each < writes_that_reserve; ++each) world.write_and_sync().value();
    BOOST_REQUIRE(has_reserved_space(world.directory));
    world.restart();
    BOOST_TEST(!has_reserved_space(world.directory));
    BOOST_TEST(world.found() == world.written);
}

BOOST_AUTO_TEST_CASE(no_power_cut_loses_what_the_volume_has_acknowledged) {
    random_generator random(seeds::unit);
    for (int round = 0; round < 200; ++round) {
        reserving_volume world(1'500 + random.below(3'000));
        std::size_t acknowledged = world.written.size();
        for (auto left = random.below(60); left > 0; --left) {
            if (random.chance(0.3)) {
                world.write_and_sync().value();
                acknowledged = world.written.size();
            } else {
                world.write();
                world.run_for_ms(1);
            }
        }
        world.power_cut(random);
        world.open().value();
        BOOST_REQUIRE(world.found().size() >= acknowledged &&
                      world.written.starts_with(world.found()));
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft
