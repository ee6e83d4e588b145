#include "recovery/archive/backup_lease.hpp"
#include "tests/sim/archived_world.hpp"

// Members with one schedule make each backup once, whatever happens to them.
using namespace weft;
using namespace weft::sim;

namespace {

constexpr std::int64_t every_ms = 60'000;

struct scheduled_world : archived_world {
    std::vector<std::string> names{"a", "b", "c", "d", "e"};

    // A cluster with data, whose members then get the schedule and start at once.
    void begin() {
        for (const std::string& name : names) {
            host& fresh = add(name, names);
            fresh.set_archive(store.environment());
            start(fresh);
        }
        run_ms(1'000); // until each knows that the others have nothing
        for (int i = 0; i < 50; ++i) write(*all()[static_cast<std::size_t>(i) % names.size()]);
        expect_equal();
        for (const auto& one : all()) {
            BOOST_REQUIRE(one->stop().has_value());
            one->options().archive = {.url = "sim", .interval_ms = 1'000};
            one->options().backups = {.every_ms = every_ms};
        }
        for (const auto& one : all()) start(*one);
    }
    [[nodiscard]] std::vector<std::string> backups() const {
        std::vector<std::string> out;
        for (const auto& [name, content] : store.objects) {
            if (name.starts_with(backups_prefix)) out.push_back(name);
        }
        return out;
    }
    [[nodiscard]] bool is_held() const {
        return std::any_of(store.objects.begin(), store.objects.end(),
                           [](const auto& one) { return one.first.starts_with(leases_prefix); });
    }
    // The first one within a third of an interval, then one in each; nobody reports anything.
    void expect_one_at_a_time() {
        run_ms(every_ms / 3);
        BOOST_TEST(backups().size() == 1U);
        for (std::size_t n = 2; n < 8; ++n) {
            wait_until([&] { return backups().size() == n; }, 2 * every_ms);
            run_ms(every_ms * 2 / 3);
            BOOST_TEST(backups().size() == n);
        }
        BOOST_TEST(!is_held());
        for (const auto& one : all()) {
            for (const log_event& event : one->events())
                BOOST_TEST(event.what != "backup.failed", one->name() << ": " << event.text);
            BOOST_TEST(one->count("archive.failed") == 0U, one->name());
        }
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(simulated_schedule)

BOOST_AUTO_TEST_CASE(five_members_make_each_backup_once) {
    scheduled_world world;
    world.begin();
    world.expect_one_at_a_time();
    BOOST_TEST(world.backups().front().ends_with("-full"));
    BOOST_TEST(world.backups().back().ends_with("-incremental"));
}

BOOST_AUTO_TEST_CASE(their_clocks_may_differ_by_minutes) {
    scheduled_world world;
    world.begin();
    std::int64_t skew_ms = -240'000;
    for (const auto& one : world.all()) one->set_skew_ms(skew_ms += 80'000);
    world.expect_one_at_a_time();
}

BOOST_AUTO_TEST_CASE(they_need_not_reach_each_other) {
    scheduled_world world;
    world.begin();
    for (const std::string& one : world.names) {
        for (const std::string& other : world.names) {
            if (one < other) world.cut(one, other);
        }
    }
    world.expect_one_at_a_time();
}

// Which tells each of several writers that it was the first.
BOOST_AUTO_TEST_CASE(a_store_that_keeps_what_came_last_is_enough) {
    scheduled_world world;
    world.store.unseen_ms = 500;
    world.store.slow_ms = 100;
    world.begin();
    world.expect_one_at_a_time();
    // All of them know the archive that stayed.
    for (const auto& one : world.all()) {
        BOOST_REQUIRE(one->stop().has_value());
        story::start(*one);
    }
    world.run_ms(every_ms);
    for (const auto& one : world.all()) BOOST_TEST(one->count("archive.failed") == 0U);
}

BOOST_AUTO_TEST_CASE(another_member_goes_on_for_one_that_died) {
    scheduled_world world;
    world.begin();
    world.store.slow_ms = 300;
    host& first = *world.all().front();
    world.wait_until([&] {
        auto now = first.up() ? first->status() : fail(errc::closed, "");
        return now && now->backup && now->backup->under_way;
    });
    first.kill(true);
    BOOST_TEST(world.backups().empty());
    world.wait_until([&] { return world.backups().size() == 1; }, every_ms);
    story::start(first);
    world.run_ms(every_ms / 3);
    BOOST_TEST(world.backups().size() == 1U);
}

BOOST_AUTO_TEST_CASE(one_that_comes_back_goes_on_itself) {
    scheduled_world world;
    world.begin();
    world.store.slow_ms = 300;
    host& first = *world.all().front();
    world.wait_until([&] {
        auto now = first.up() ? first->status() : fail(errc::closed, "");
        return now && now->backup && now->backup->under_way;
    });
    first.kill(false);
    story::start(first);
    world.wait_until([&] { return world.backups().size() == 1; }, every_ms / 2);
    world.run_ms(every_ms / 3);
    BOOST_TEST(world.backups().size() == 1U);
}

BOOST_AUTO_TEST_SUITE_END()
