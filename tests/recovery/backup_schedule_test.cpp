// What a schedule of backups and their making do with stores that can do little, and with wrong clocks.
#include "health/report.hpp"
#include "recovery/archive/backup_lease.hpp"
#include "replica/member/area_host.hpp"
#include "tests/sim/archived_world.hpp"

#include <boost/test/unit_test.hpp>

namespace weft::sim {
namespace {

BOOST_AUTO_TEST_SUITE(backup_schedules)

constexpr std::int64_t interval_ms = 60'000;

// Refuses to delete, as a bucket does without that right.
class lasting_store final : public object_store {
public:
    explicit lasting_store(std::unique_ptr<object_store> in) : in_(std::move(in)) {}

    result<bool> put(std::string_view name, byte_view content) override {
        return in_->put(name, content);
    }
    result<bytes> get(std::string_view name, std::uint64_t offset, std::uint64_t size) override {
        return in_->get(name, offset, size);
    }
    result<std::vector<stored_object>> list(std::string_view prefix,
                                            std::string_view after) override {
        return in_->list(prefix, after);
    }
    result<void> remove(std::string_view name) override {
        return fail(errc::io_failed, std::string(name) + ": the right to delete is missing");
    }
    std::string place() const override { return in_->place(); }

private:
    std::unique_ptr<object_store> in_;
};

struct scheduled_member : archived_world {
    bool may_delete = true;
    std::size_t opened = 0; // stores

    // A member with data, which then gets the schedule and starts again.
    host& begin() {
        host& one = add("a", {});
        archive_environment environment = store.environment();
        one.set_archive({[this, open = environment.open](
                             const std::string& url,
                             const store_options& how) -> result<std::unique_ptr<object_store>> {
                             ++opened;
                             auto there = open(url, how);
                             if (!there || may_delete) return there;
                             return std::make_unique<lasting_store>(std::move(*there));
                         },
                         environment.make_worker});
        start(one);
        add_to(one, "visits");
        BOOST_REQUIRE(one.stop().has_value());
        one.options().backups = {.url = "sim", .every_ms = interval_ms};
        return one;
    }
    [[nodiscard]] std::size_t backups() const {
        return static_cast<std::size_t>(
            std::count_if(store.objects.begin(), store.objects.end(),
                          [](const auto& one) { return one.first.starts_with(backups_prefix); }));
    }
};

BOOST_AUTO_TEST_CASE(a_member_that_may_not_delete_goes_on_making_them) {
    scheduled_member world;
    world.may_delete = false;
    host& one = world.begin();
    world.start(one);
    world.wait_until([&] { return world.backups() == 4; }, 12 * interval_ms);
    BOOST_TEST(one.count("backup.failed") == 0U);
}

BOOST_AUTO_TEST_CASE(the_store_stays_open_between_looks) {
    scheduled_member world;
    world.start(world.begin());
    world.wait_until([&] { return world.backups() == 1; }, interval_ms);
    world.run_ms(interval_ms / 5); // several looks
    std::size_t before = world.opened;
    world.run_ms(interval_ms / 2);
    BOOST_TEST(world.backups() == 1U);
    BOOST_TEST(world.opened == before);
}

BOOST_AUTO_TEST_CASE(one_that_a_wrong_clock_dated_ahead_delays_none_after_a_restart) {
    scheduled_member world;
    host& one = world.begin();
    one.set_skew_ms(7'200'000);
    world.start(one);
    world.wait_until([&] { return world.backups() == 1; }, interval_ms);
    BOOST_REQUIRE(one.stop().has_value());
    one.set_skew_ms(0);
    world.start(one);
    world.wait_until([&] { return world.backups() == 2; }, 2 * interval_ms);
}

health_finding finding(host& at, std::string_view name) {
    health_facts facts;
    facts.status = at->status().value();
    for (health_finding& one : findings_of(facts)) {
        if (one.name == name) return one;
    }
    BOOST_FAIL("there is no check " << name);
    return {};
}
bool warns(host& at, std::string_view name) {
    return finding(at, name).level == health_level::warn;
}

BOOST_AUTO_TEST_CASE(a_store_that_fails_shows_at_once_and_after_a_restart) {
    scheduled_member world;
    host& one = world.begin();
    world.start(one);
    world.wait_until([&] { return one->status()->backups->newest_ms != 0; }, 1'000);
    const std::uint64_t newest_ms = one->status()->backups->newest_ms;
    BOOST_TEST(!warns(one, "backup"));
    world.store.unreachable = true;
    world.wait_until([&] { return warns(one, "backup"); }, interval_ms / 10);
    one.kill(true);
    world.start(one);
    world.wait_until([&] { return warns(one, "backup"); }, 1'000);
    BOOST_TEST(one->status()->backups->newest_ms == newest_ms);
    world.store.unreachable = false;
    world.wait_until([&] { return !warns(one, "backup"); }, interval_ms / 10);
}

BOOST_AUTO_TEST_CASE(without_a_schedule_the_backup_of_another_member_ends_a_failure) {
    archived_world world;
    host& a = world.open_archiving("a", {});
    host& b = world.open_archiving("b", {"a"});
    world.write(a);
    world.wait_for_archive();
    world.run_ms(5'000);
    BOOST_TEST(!a->status()->backups.has_value());
    world.store.unreachable = true;
    BOOST_REQUIRE(!world.back_up(a).has_value());
    world.store.unreachable = false;
    world.run_ms(5'000);
    BOOST_TEST(warns(a, "backup"));
    const backup_status made = world.back_up(b).value();
    world.wait_until([&] { return !warns(a, "backup"); }, 5'000);
    BOOST_TEST(a->status()->backups->newest_ms >= made.begun_ms);
}

BOOST_AUTO_TEST_CASE(a_store_that_hangs_shows_by_age) {
    scheduled_member world;
    host& one = world.begin();
    one.options().archive = {.url = "sim", .interval_ms = 10'000};
    world.start(one);
    for (int i = 0; i < 300; ++i) { // also while nothing is written
        world.run_ms(1'000);
        BOOST_REQUIRE(!warns(one, "archive") && !warns(one, "backup"));
    }
    world.store.slow_ms = 10'000'000'000;
    world.wait_until([&] { return warns(one, "archive"); }, 31'000);
    world.wait_until([&] { return warns(one, "backup"); }, 2 * interval_ms);
    for (int run = 0; run < 2; ++run) {
        bool is_closed = false;
        one->close_then([&](const result<void>&) { is_closed = true; });
        world.wait_until([&] { return is_closed; }, 5'100);
        BOOST_REQUIRE(one.stop().has_value());
        world.run_ms(interval_ms);
        world.start(one);
    }
    BOOST_TEST(warns(one, "archive"));
    BOOST_TEST(finding(one, "backup").text.find("overdue") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(keep_full_alone_keeps_all_since_the_oldest_of_them) {
    for (const bool is_given : {false, true}) {
        scheduled_member world;
        host& one = world.begin();
        one.options().backups.full_every_ms = 5 * interval_ms / 2;
        if (is_given) one.options().backups.keep_full = 2;
        world.start(one);
        while (one.count("backup.done") < 11) {
            add_to(one, "visits");
            world.run_ms(interval_ms / 4);
        }
        world.run_ms(1'000);
        std::string kinds;
        const auto all = list_backups(*world.store.open());
        for (const listed_backup& made : all.value()) kinds += to_string(made.what.kind).front();
        BOOST_TEST(kinds == (is_given ? "fiifi" : "fiifiifiifi"));
    }
}

BOOST_AUTO_TEST_CASE(keep_full_does_not_count_a_backup_that_a_wrong_clock_dated) {
    scheduled_member world;
    host& one = world.begin();
    one.options().backups.keep_full = 1;
    world.start(one);
    world.wait_until([&] { return world.backups() == 1; }, interval_ms);
    one.set_skew_ms(std::int64_t{365} * 86'400'000);
    add_to(one, "visits");
    BOOST_REQUIRE(world.back_up(one).has_value());
    BOOST_REQUIRE(one.stop().has_value());
    one.set_skew_ms(0);
    world.start(one);
    world.run_ms(7 * interval_ms / 2);
    BOOST_TEST(one.count("backup.done") == 5U);
    BOOST_TEST(world.backups() == 5U);
}

BOOST_AUTO_TEST_CASE(a_scheduled_verification_shows_damage_until_it_is_mended) {
    scheduled_member world;
    host& one = world.begin();
    one.options().backups.verify_every_ms = 3 * interval_ms;
    world.start(one);
    world.wait_until([&] { return one->status()->backups->verified_ms != 0; }, interval_ms);
    BOOST_TEST(!warns(one, "backup"));
    bytes& part = world.store.objects.lower_bound(std::string(states_prefix))->second;
    part.back() ^= std::byte{1};
    world.wait_until([&] { return warns(one, "backup"); }, 4 * interval_ms);
    BOOST_TEST(one.count("backup.damaged") == 1U);
    one.kill(true);
    world.start(one);
    world.wait_until([&] { return warns(one, "backup"); }, 1'000);
    part.back() ^= std::byte{1};
    world.wait_until([&] { return !warns(one, "backup"); }, 3 * interval_ms / 2);
}

BOOST_AUTO_TEST_CASE(changes_that_a_silent_store_does_not_take_end_the_backup) {
    archived_world world;
    host& one = world.add("a", {});
    one.set_archive(world.store.environment());
    world.start(one);
    add_to(one, "visits");
    BOOST_REQUIRE(world.back_up(one).has_value());
    add_to(one, "visits");
    std::optional<result<backup_status>> made;
    auto engine = host_of(driver_of(*one)).port().shared();
    engine->run().post([&] {
        begin_backup(engine, "sim", {.kind = backup_kind::incremental},
                     [&](result<backup_status> done) { made = std::move(done); });
    });
    world.wait_until([&] {
        auto now = one->status();
        return now && now->backup && now->backup->doing == "copying changes";
    });
    world.store.slow_ms = 10'000'000'000; // no answer for months
    world.wait_until([&] { return made.has_value(); }, 1'200'000);
    BOOST_REQUIRE(!made->has_value());
    BOOST_TEST((made->error().code == errc::timed_out), to_string(made->error()));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::sim
