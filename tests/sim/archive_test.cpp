#include "recovery/archive/expiry.hpp"
#include "recovery/archive/rebuild.hpp"
#include "recovery/archive/repair_archive.hpp"
#include "recovery/archive/restore.hpp"
#include "recovery/archive/verify_archive.hpp"
#include "replica/core.hpp"
#include "replica/member/area_host.hpp"
#include "tests/sim/archived_world.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>

// Members that archive, backups, and what comes back of them.
using namespace weft;
using namespace weft::sim;

namespace {

constexpr auto few_seeds = [] {
    std::array<std::uint64_t, 40> out{};
    for (std::size_t i = 0; i < out.size(); ++i) out[i] = i + 1;
    return out;
}();

class unchanging_time final : public time_source {
public:
    instant now() override { return {}; }
    std::uint64_t wall_ms() override { return 1; }
};

// All that the store lists comes back, and is what a member had.
void expect_all_verified(store_contents& store, bool some = true) {
    unchanging_time time;
    auto reader = store.open();
    auto all = verify_archive(*reader, time, "");
    if (!all && !some) return; // there may be nothing yet
    BOOST_REQUIRE_MESSAGE(all.has_value(), (all ? "" : to_string(all.error())));
    for (const verified_moment& one : *all)
        BOOST_TEST(!one.problem.has_value(),
                   one.name << ": " << (one.problem ? one.problem->detail : ""));
}

// Restores into a new directory, on which a replica can start.
result<restore_report> restore_to(archived_world& world, sim_directory& into,
                                  const restore_options& options) {
    sim_time time(world.timeline(), 0, 0);
    sim_loop run(world.timeline(), time);
    sim_random random(world.random().fork());
    struct : event_sink {
        void on(const log_event&) override {}
    } nobody;
    sim_disk files(into, run, time, [] { return 0; });
    auto store = world.store.open();
    return restore(*store, env{time, random, files, run, nobody}, options);
}

} // namespace

BOOST_AUTO_TEST_SUITE(simulated_archive)

// Members die, links and the store fail, backups are made; then any moment that is listed comes back.
BOOST_DATA_TEST_CASE(listed_moments_restore_to_what_there_was, few_seeds, seed) {
    archived_world world(seed);
    random_generator random(seed);
    std::vector<std::string> names{"a", "b", "c"};
    for (const std::string& name : names) world.open_archiving(name, names);
    world.store.failing = 0.1;
    world.store.slow_ms = 50;
    for (int turn = 0; turn < 250; ++turn) {
        host& where = *world.all()[random.below(3)];
        if (where.up() && random.chance(0.02)) where.kill(random.chance(0.5));
        for (const auto& one : world.all()) {
            if (!one->up() && random.chance(0.1)) story::start(*one);
        }
        world.store.unreachable = random.chance(world.store.unreachable ? 0.9 : 0.02);
        if (where.up() && random.chance(0.02)) {
            auto kind = static_cast<backup_kind>(random.below(3));
            auto engine = host_of(driver_of(*where)).port().shared();
            engine->run().post([engine, kind] {
                begin_backup(engine, "sim", {.kind = kind}, [](const result<backup_status>&) {});
            });
        }
        world.write(where);
        world.run_ms(random.between(1, 200));
    }
    world.store.failing = 0;
    world.store.unreachable = false;
    for (const auto& one : world.all()) {
        if (!one->up()) story::start(*one);
    }
    world.expect_equal();
    world.wait_for_archive();
    expect_all_verified(world.store);

    auto store = world.store.open();
    auto archive = archive_reader::open(*store);
    BOOST_REQUIRE(archive.has_value());
    auto ranges = archive->ranges();
    BOOST_REQUIRE(ranges.has_value());
    BOOST_REQUIRE(!ranges->empty());
    BOOST_TEST(ranges->size() == 1U); // the whole life of the cluster
    for (int i = 0; i < 12; ++i) {
        const time_range& range = ranges->front();
        auto at = static_cast<std::uint64_t>(random.between(
            static_cast<std::int64_t>(range.first_ms), static_cast<std::int64_t>(range.last_ms)));
        auto then = i % 2 == 0 ? archive->at_time(at) : archive->at_exactly(at);
        BOOST_REQUIRE(then.has_value());
        auto built = rebuild(*archive, *then, false);
        BOOST_REQUIRE_MESSAGE(built.has_value(),
                              at << ": " << (built ? "" : to_string(built.error())));
        BOOST_TEST(built->compared);
        world.expect_as_it_was(built->image.objects, then->upto);
    }
}

BOOST_AUTO_TEST_CASE(a_cluster_that_lost_all_machines_comes_back) {
    archived_world world;
    std::vector<std::string> names{"a", "b"};
    host& a = world.open_archiving("a", names);
    host& b = world.open_archiving("b", names);
    for (int i = 0; i < 100; ++i) {
        world.write(i % 2 == 0 ? a : b);
        world.run_ms(20);
        if (i == 50) BOOST_REQUIRE(world.back_up(a).has_value());
    }
    world.expect_equal();
    world.wait_for_archive();
    version_vector all = a.applied();
    readings before = of_users(world.expected(all));
    a.kill(true);
    b.kill(true);

    auto directory = std::make_unique<sim_directory>(fresh_facts(77));
    auto restored = restore_to(world, *directory, {.as_cluster = "again", .name = "a"});
    BOOST_REQUIRE_MESSAGE(restored.has_value(), (restored ? "" : to_string(restored.error())));
    BOOST_TEST(restored->compared);
    BOOST_TEST(restored->upto.covers(all));
    a.replace_directory(std::move(directory));
    a.options().cluster = b.options().cluster = "again";
    a.options().archive = b.options().archive = {};
    b.replace_directory(std::make_unique<sim_directory>(fresh_facts(78)));
    story::start(a);
    story::start(b);
    world.expect_equal();
    auto now = driver_of(*a).with_core([](core& c) { return of_users(read_all(c.state())); });
    std::string differs = difference(before, now);
    BOOST_TEST(differs.empty(), differs);
    // It owns the rights on bounded counters.
    BOOST_TEST(a->status()->unclaimed_counters == 0U);
    add_to(a, "later");
    world.expect_equal();
    a.kill(false);
    story::start(a);
    BOOST_TEST(count_of(a, "later") == 1);

    // Where it came from it may not archive.
    a.kill(false);
    a.options().archive = {.url = "sim", .interval_ms = 200};
    story::start(a);
    world.wait_until([&] { return reported(a, "archive.failed", "restored from there"); });
}

BOOST_AUTO_TEST_CASE(a_lost_member_is_replaced) {
    archived_world world;
    std::vector<std::string> names{"a", "b"};
    host& a = world.open_archiving("a", names);
    host& b = world.open_archiving("b", names);
    for (int i = 0; i < 40; ++i) {
        world.write(i % 2 == 0 ? a : b);
        world.run_ms(20);
    }
    world.expect_equal();
    world.wait_for_archive();
    b.kill(true);
    add_to(a, "while b was away");
    auto directory = std::make_unique<sim_directory>(fresh_facts(79));
    auto restored = restore_to(world, *directory, {.replace = "b"});
    BOOST_REQUIRE_MESSAGE(restored.has_value(), (restored ? "" : to_string(restored.error())));
    b.replace_directory(std::move(directory));
    story::start(b);
    world.expect_equal();
    add_to(b, "after it came back");
    world.expect_equal();
    BOOST_TEST(count_of(b, "while b was away") == 1);
    auto unknown = std::make_unique<sim_directory>(fresh_facts(80));
    auto refused = restore_to(world, *unknown, {.replace = "lima"});
    BOOST_REQUIRE(!refused);
    BOOST_TEST(refused.error().detail.find("a, b") != std::string::npos);
    BOOST_TEST(unknown->names().empty());
}

// Whatever write of the directory fails: it is either whole, or does not start and can be restored again.
BOOST_AUTO_TEST_CASE(a_directory_that_is_half_restored_does_not_start) {
    archived_world world;
    host& a = world.open_archiving("a", {});
    for (int i = 0; i < 10; ++i) world.write(a);
    world.run_ms(1'000);
    world.wait_for_archive();
    bool whole = false;
    for (std::uint64_t at = 0; !whole; ++at) {
        BOOST_REQUIRE(at < 200U);
        auto directory = std::make_unique<sim_directory>(fresh_facts(81));
        directory->fail(sim_fault{.at = at, .lasting = true});
        auto restored = restore_to(world, *directory, {.as_cluster = "again"});
        whole = restored.has_value();
        directory->fail(std::nullopt);
        directory->crash(world.random());
        host& b = world.add("b" + std::to_string(at), {});
        b.options().cluster = "again";
        bool something = !directory->names().empty();
        b.replace_directory(std::move(directory));
        auto started = b.start();
        if (started) {
            bool is_whole =
                driver_of(*b).with_core([](core& c) { return c.state().objects() > 0; });
            BOOST_TEST((is_whole || !something), "operation " << at);
            b.kill(false);
        } else {
            BOOST_CHECK(started.error().code == errc::locked);
            BOOST_REQUIRE(restore_to(world, b.directory(), {.as_cluster = "again"}).has_value());
            story::start(b);
            b.kill(false);
        }
    }
}

// Whatever call of the store is the last one: all that is listed is whole, and the next try ends well.
BOOST_AUTO_TEST_CASE(backups_and_expiry_may_end_at_any_call) {
    for (std::uint64_t calls = 0; calls < 40; ++calls) {
        archived_world world;
        host& a = world.open_archiving("a", {});
        a.options().archive = {};
        a.kill(false);
        story::start(a); // which archives nothing by itself
        for (int round = 0; round < 3; ++round) {
            for (int i = 0; i < 5; ++i) world.write(a);
            world.run_ms(1'000);
            auto kind = round == 0   ? backup_kind::full
                        : round == 1 ? backup_kind::incremental
                                     : backup_kind::full;
            if (round == 2) world.store.ends_at = world.store.changes + calls;
            auto made = world.back_up(a, {.kind = kind});
            if (round < 2)
                BOOST_REQUIRE_MESSAGE(made.has_value(), (made ? "" : to_string(made.error())));
        }
        world.store.ends_at = UINT64_MAX;
        expect_all_verified(world.store);
        auto again = world.back_up(a);
        BOOST_REQUIRE_MESSAGE(again.has_value(), (again ? "" : to_string(again.error())));
        auto store = world.store.open();
        for (std::uint64_t now_ms : {2'000'000'000'000ULL, 2'000'000'000'000ULL + expiry_wait_ms}) {
            world.store.ends_at = world.store.changes + calls;
            (void)expire(*store, 0, 1, now_ms, false);
            world.store.ends_at = UINT64_MAX;
            expect_all_verified(world.store);
            BOOST_REQUIRE(expire(*store, 0, 1, now_ms, false).has_value());
            expect_all_verified(world.store);
        }
        BOOST_TEST(archive_reader::open(*store)->backups().size() == 1U);
    }
}

BOOST_AUTO_TEST_CASE(a_backup_that_others_need_stays) {
    archived_world world;
    host& a = world.open_archiving("a", {});
    world.write(a);
    world.run_ms(1'000);
    BOOST_REQUIRE(world.back_up(a, {.name = "monday"}).has_value());
    world.write(a);
    BOOST_REQUIRE(
        world.back_up(a, {.kind = backup_kind::incremental, .name = "tuesday"}).has_value());
    auto store = world.store.open();
    auto refused = delete_backup(*store, "monday", 1);
    BOOST_REQUIRE(!refused);
    BOOST_TEST(refused.error().detail.find("tuesday") != std::string::npos);
    BOOST_REQUIRE(delete_backup(*store, "tuesday", 1).has_value());
    BOOST_REQUIRE(delete_backup(*store, "monday", 1).has_value());
    auto twice = world.back_up(a, {.name = "friday"});
    BOOST_REQUIRE(twice.has_value());
    BOOST_TEST(!world.back_up(a, {.name = "friday"}));
}

// What expires while a backup runs is not relied on.
BOOST_AUTO_TEST_CASE(a_backup_does_not_use_what_is_to_go) {
    archived_world world;
    host& a = world.open_archiving("a", {});
    world.write(a);
    world.run_ms(1'000);
    BOOST_REQUIRE(world.back_up(a, {.name = "old"}).has_value());
    auto store = world.store.open();
    BOOST_REQUIRE(delete_backup(*store, "old", 1'000).has_value()); // its parts are marked
    auto made = world.back_up(a, {.name = "new"});                  // of the same state
    BOOST_REQUIRE_MESSAGE(made.has_value(), (made ? "" : to_string(made.error())));
    BOOST_REQUIRE(expire(*store, 0, 1, 1'000 + expiry_wait_ms, false).has_value());
    expect_all_verified(world.store);
}

BOOST_AUTO_TEST_CASE(members_bring_runs_that_the_archive_lost) {
    archived_world world;
    std::vector<std::string> names{"a", "b"};
    host& a = world.open_archiving("a", names);
    host& b = world.open_archiving("b", names);
    for (int i = 0; i < 30; ++i) {
        world.write(i % 2 == 0 ? a : b);
        world.run_ms(100);
    }
    world.expect_equal();
    world.wait_for_archive();
    std::size_t lost = std::erase_if(world.store.objects, [n = 0](const auto& one) mutable {
        return one.first.starts_with(runs_prefix) && ++n % 3 == 0;
    });
    BOOST_REQUIRE(lost > 0U);
    auto store = world.store.open();
    auto missing = find_missing_runs(*store);
    BOOST_REQUIRE(missing.has_value());
    BOOST_REQUIRE(!missing->empty());
    unchanging_time time;
    sim_random random(world.random().fork());
    auto asked = repair_archive(*store, time, random, {}, 0); // leaves no time for an answer
    BOOST_REQUIRE(asked.has_value());
    BOOST_TEST(asked->left.size() == missing->size());
    BOOST_REQUIRE(request_runs(*store, random, *missing).has_value());
    world.wait_until([&] { return find_missing_runs(*store)->empty(); });
    expect_all_verified(world.store);
}

// Marks tell that it was there, also of the last one and of those before the first backup. Only without the
// first one the archive looks as if it had begun later.
BOOST_AUTO_TEST_CASE(each_lost_pack_is_named) {
    archived_world world;
    host& a = world.open_archiving("a", {});
    for (int i = 0; i < 8; ++i) {
        add_to(a, "n");
        world.wait_for_archive();
        if (i == 5) BOOST_REQUIRE(world.back_up(a).has_value());
    }
    auto store = world.store.open();
    BOOST_TEST(find_missing_runs(*store)->empty());
    const std::map<std::string, bytes> whole = world.store.objects;
    int packs = 0;
    for (const auto& [name, content] : whole) {
        auto pack = parse_pack_name(name);
        if (!pack || pack->first == 1) continue;
        ++packs;
        world.store.objects.erase(name);
        auto missing = find_missing_runs(*store);
        BOOST_REQUIRE(missing.has_value());
        std::vector<missing_runs> lost{{pack->origin, pack->first, pack->end}};
        BOOST_TEST((*missing == lost), name << ": " << missing->size() << " gaps");
        world.store.objects = whole;
    }
    BOOST_TEST(packs > 3);
}

BOOST_AUTO_TEST_CASE(others_bring_the_runs_of_a_member_that_does_not) {
    archived_world world;
    host& a = world.open_archiving("a", {"b"});
    host& b = world.open("b", {"a"}); // it archives nothing
    world.run_ms(2'000);
    for (int i = 0; i < 10; ++i) {
        add_to(b, "n");
        world.run_ms(50);
    }
    world.expect_equal();
    world.wait_for_archive();
    b.kill(true);
    auto store = world.store.open();
    auto archive = archive_reader::open(*store);
    BOOST_REQUIRE(archive.has_value());
    BOOST_TEST(archive->latest()->upto.covers(a.applied()));
    BOOST_TEST(!archive->members()->contains("b")); // all that it wrote came through a
    BOOST_TEST(archive->complete_until(a.applied()).value() > 0U);
    world.run_ms(70'000);
    BOOST_TEST(archive_reader::open(*store)->members()->at("b") == 0U); // now it may have more
}

// The log goes on without an archive that does not answer; what was cut from it is made up for by a state.
BOOST_AUTO_TEST_CASE(a_gap_in_the_archive_is_closed) {
    archived_world world;
    host& a = world.add("a", {});
    a.set_archive(world.store.environment());
    a.options().archive = {.url = "sim", .interval_ms = 200};
    a.options().snapshot_log_bytes = 4'000;
    a.options().log_segment_bytes = 1'000;
    a.options().log_bytes_max = 10'000;
    story::start(a);
    world.write(a);
    world.wait_for_archive();
    world.store.unreachable = true;
    for (int i = 0; i < 300; ++i) {
        BOOST_REQUIRE(
            a->lww_register<std::string>("k").set(std::string(200, 'x') + std::to_string(i)));
        world.run_ms(20);
    }
    BOOST_TEST(reported(a, "archive.failed"));
    BOOST_TEST(reported(a, "archive.log_limit"));
    BOOST_TEST(a->status()->log_first > 1U);
    world.store.unreachable = false;
    world.wait_until([&] { return reported(a, "backup.done"); });
    world.wait_for_archive();
    expect_all_verified(world.store);
    auto store = world.store.open();
    auto archive = archive_reader::open(*store);
    auto latest = archive->latest();
    BOOST_REQUIRE(latest.has_value());
    BOOST_TEST(latest->upto.covers(a.applied()));
    BOOST_TEST(archive->ranges()->size() == 2U); // before the gap, and since
}

// A machine's clock was five years ahead for a while. Times since then come back all the same.
BOOST_AUTO_TEST_CASE(marks_go_on_after_a_clock_was_ahead) {
    archived_world world;
    host& a = world.open_archiving("a", {});
    add_to(a, "n");
    world.wait_for_archive();
    a.set_skew_ms(std::int64_t{5} * 365 * 86'400'000);
    add_to(a, "n");
    world.wait_for_archive();
    a.set_skew_ms(0);
    add_to(a, "n");
    world.wait_for_archive();
    add_to(a, "n");
    world.wait_for_archive();
    auto store = world.store.open();
    auto archive = archive_reader::open(*store);
    BOOST_REQUIRE(archive.has_value());
    auto now = archive->marked(a->wall_ms());
    BOOST_REQUIRE(now.has_value());
    BOOST_TEST(now->covers(a.applied()));
}

BOOST_AUTO_TEST_SUITE_END()
