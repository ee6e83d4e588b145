#include "recovery/disk/volume.hpp"
#include "tests/sim/archiving_office.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>

// Archives, backups, restores, reverts and repairs of members that have areas.
using namespace weft;
using namespace weft::sim;

BOOST_AUTO_TEST_SUITE(simulated_area_archive)

BOOST_AUTO_TEST_CASE(each_area_comes_back_as_it_was_at_a_time) {
    archiving_office s;
    s.add_in(s.hub, "idle");
    s.add_in(s.hub, "Süd/../1", 2);
    std::string then = s.now();
    s.add_in(s.hub, "Süd/../1", 3);
    s.add_in(s.hub, "later");
    s.run_ms(3'000);
    s.expect_verified();

    restore_report told;
    host& old = s.restored({.when = {then}}, &told);
    BOOST_TEST(told.areas == 2U);
    BOOST_TEST(told.open.empty());
    BOOST_TEST(told.unknown_areas.empty());
    BOOST_TEST(s.count_in(old, "idle") == 1);
    BOOST_TEST(s.count_in(old, "Süd/../1") == 2);
    BOOST_TEST(s.count_in(old, "later") == 0);
    s.add_in(old, "idle");
    BOOST_TEST(s.count_in(old, "idle") == 2);

    host& one = s.restored({.areas = {"Süd/../1"}});
    BOOST_TEST(s.count_in(one, "Süd/../1") == 5);
    BOOST_TEST(must_be(one->areas()).size() == 1U);
}

BOOST_AUTO_TEST_CASE(an_idle_area_costs_the_archive_nothing) {
    archiving_office s;
    s.add_in(s.hub, "a");
    s.run_ms(120'000);
    BOOST_TEST(s.open_areas(s.hub) == 0U);
    auto before = s.objects_at(areas_prefix);
    BOOST_TEST(s.count_in(s.hub, "a") == 1);
    BOOST_TEST(s.count_in(s.hub, "only-read") == 0);
    s.run_ms(120'000);
    must_be(s.hub.stop());
    s.start(s.hub);
    s.run_ms(1'000);
    BOOST_TEST(s.open_areas(s.hub) == 0U);
    BOOST_TEST(s.objects_at(areas_prefix) == before, boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(an_archive_that_begins_late_gets_closed_areas_too) {
    archiving_office s;
    must_be(s.hub.stop());
    archive_options later = std::exchange(s.hub.options().archive, {});
    s.start(s.hub);
    for (int i = 0; i < 30; ++i) s.add_in(s.hub, "a" + std::to_string(i), i + 1);
    s.run_ms(100);
    must_be(s.hub.stop());
    s.hub.options().archive = later;
    s.start(s.hub);
    s.run_ms(10'000);
    host& copy = s.restored({});
    for (int i = 0; i < 30; ++i) BOOST_TEST(s.count_in(copy, "a" + std::to_string(i)) == i + 1);
}

// Whatever time the archive calls complete has all that the office had confirmed by then.
BOOST_DATA_TEST_CASE(a_complete_time_lacks_no_area, boost::unit_test::data::xrange(1U, 9U), seed) {
    archiving_office s(seed);
    random_generator random(seed);
    s.store.failing = 0.05;
    s.store.slow_ms = 50;
    std::vector<std::pair<std::uint64_t, std::string>> written;
    for (int turn = 0; turn < 120; ++turn) {
        std::string area = "a" + std::to_string(random.below(6));
        s.add_in(s.hub, area);
        written.emplace_back(driver_of(*s.hub).wall_ms(), area);
        s.run_ms(random.between(50, 400));
        s.store.unreachable = random.chance(s.store.unreachable ? 0.7 : 0.03);
        if (!random.chance(0.03)) continue;
        s.hub.kill(random.chance(0.5));
        s.start(s.hub);
    }
    s.hub.kill(true);
    s.run_ms(1'000);
    s.store.failing = 0;
    s.store.unreachable = false;
    restore_report told;
    host& copy = s.restored({}, &told);
    BOOST_TEST(told.complete_ms > written.front().first);
    std::map<std::string, std::int64_t> least;
    for (const auto& [ms, area] : written) least[area] += ms < told.complete_ms ? 1 : 0;
    for (const auto& [area, count] : least) BOOST_TEST(s.count_in(copy, area) >= count);
}

BOOST_AUTO_TEST_CASE(an_area_that_came_as_a_state_gets_a_backup_and_has_no_past_before) {
    archiving_office s;
    host& gw = s.gateway("gw", "site");
    must_be(gw.stop());
    gw.options().snapshot_log_bytes = gw.options().log_bytes_max = 2'000;
    gw.options().log_segment_bytes = 1'000;
    s.cut("hub", "gw");
    s.start(gw);
    must_be(gw->hold("far"));
    for (int i = 0; i < 300; ++i) {
        s.add_in(gw, "far");
        if (i % 100 == 99)
            must_be(s.answer<snapshot_info>([&](auto done) { gw->area("far").snapshot(done); }));
        s.run_ms(20);
    }
    std::string then = s.now();
    s.network().heal_all();
    s.run_ms(70'000);
    BOOST_TEST(s.objects_at("areas/far/backups/").size() == 1U);
    s.expect_verified();
    restore_report told;
    BOOST_TEST(s.count_in(s.restored({}, &told), "far") == 300);
    BOOST_TEST(told.complete_ms > 0U); // nobody waits for marks of the gateway
    s.restored({.when = {then}}, &told);
    BOOST_TEST(told.unknown_areas.size() == 1U);
    BOOST_TEST(!s.revert_in(s.hub, "far", {.all = true, .to = {then}}));
}

BOOST_AUTO_TEST_CASE(two_offices_share_the_archive_and_the_scheduled_backups) {
    archiving_office s;
    host& second = s.add("second", {});
    second.set_archive(s.store.environment());
    second.options().archive = s.hub.options().archive;
    second.options().backups.every_ms = 20'000;
    second.options().join = {"sim:hub"};
    s.start(second);
    s.run_ms(15'000);
    for (int i = 0; i < 60; ++i) {
        s.add_in(i % 2 == 0 ? s.hub : second, "a" + std::to_string(i % 3));
        s.run_ms(700);
    }
    s.run_ms(30'000);
    s.expect_verified();
    auto backups = must_be(list_backups(*s.store.open()));
    BOOST_REQUIRE(backups.size() > 1U);
    host& copy = s.restored({.when = {backups.back().name}});
    for (const char* area : {"a0", "a1", "a2"}) BOOST_TEST(s.count_in(copy, area) == 20);
}

BOOST_AUTO_TEST_CASE(backups_have_all_areas_and_pass_over_unchanged_ones) {
    archiving_office s;
    s.add_in(s.hub, "busy");
    s.add_in(s.hub, "idle");
    BOOST_TEST(must_be(s.backup(s.hub, {.name = "first"})).areas == 2U);
    s.run_ms(120'000);
    s.add_in(s.hub, "busy");
    s.add_in(s.hub, "new");
    BOOST_TEST(
        must_be(s.backup(s.hub, {.kind = backup_kind::incremental, .name = "second"})).areas == 3U);
    BOOST_TEST(s.open_areas(s.hub) == 2U);
    BOOST_TEST(s.objects_at("areas/idle/backups/").size() == 1U);
    s.add_in(s.hub, "busy");
    must_be(s.backup(s.hub, {.name = "alone"}, "busy"));
    s.run_ms(3'000);
    s.expect_verified();

    host& first = s.restored({.when = {"first"}});
    BOOST_TEST(s.count_in(first, "busy") == 1);
    BOOST_TEST(s.count_in(first, "new") == 0);
    host& second = s.restored({.when = {"second"}});
    BOOST_TEST(s.count_in(second, "busy") == 2);
    BOOST_TEST(s.count_in(second, "idle") == 1);
    BOOST_TEST(s.count_in(s.restored({.when = {"alone"}, .areas = {"busy"}}), "busy") == 3);
}

BOOST_AUTO_TEST_CASE(a_backup_is_not_as_old_as_a_resting_common_area) {
    archiving_office s;
    add_to(s.hub, "n");
    s.run_ms(60'000);
    s.add_in(s.hub, "a");
    std::uint64_t asked_ms = driver_of(*s.hub).wall_ms();
    BOOST_TEST(must_be(s.backup(s.hub, {})).moment_ms >= asked_ms);
}

BOOST_AUTO_TEST_CASE(expiry_keeps_the_areas_of_the_backups_that_stay) {
    archiving_office s;
    for (const char* name : {"one", "two", "three"}) {
        s.add_in(s.hub, "a");
        must_be(s.backup(s.hub, {.name = name}));
        s.run_ms(3'000);
    }
    s.add_in(s.hub, "a");
    must_be(s.backup(s.hub, {.name = "own"}, "a"));
    s.run_ms(3'000);
    std::uint64_t now_ms = driver_of(*s.hub).wall_ms();
    s.hub.kill(false);
    auto store = s.store.open();
    std::string part = s.objects_at("areas/a/backups/").front();
    BOOST_TEST(!delete_backup(*store, part.substr(part.rfind('/') + 1), now_ms, "a"));
    BOOST_TEST(must_be(expire(*store, 0, 2, now_ms, false)).area_backups == 1U);
    BOOST_TEST(must_be(expire(*store, 0, 2, now_ms + 2 * expiry_wait_ms, false)).deleted > 0U);
    BOOST_TEST(s.objects_at(area_backups_prefix).size() == 2U);
    s.expect_verified();
    BOOST_TEST(s.count_in(s.restored({.when = {"two"}}), "a") == 2);
    BOOST_TEST(must_be(delete_backup(*store, "two", now_ms)).area_backups == 1U);
    s.expect_verified();
    BOOST_TEST(s.count_in(s.restored({}), "a") == 4);
}

BOOST_AUTO_TEST_CASE(lost_runs_of_a_closed_area_are_brought_again) {
    archiving_office s;
    s.add_in(s.hub, "a");
    s.add_in(s.hub, "b");
    std::string then = s.now();
    s.run_ms(120'000);
    s.store.objects.erase(s.objects_at("areas/a/runs/").front());
    sim_directory into(fresh_facts(90));
    auto refused = s.restore_to(into, {.when = {then}});
    BOOST_REQUIRE(!refused);
    BOOST_TEST(refused.error().detail.starts_with("area 'a'"));
    BOOST_TEST(must_be(s.restore_to(into, {.when = {then}, .without_areas = {"a"}})).areas == 1U);

    auto missing = must_be(find_missing_runs(*s.store.open()));
    BOOST_REQUIRE(missing.size() == 1U);
    sim_random chance(s.random().fork());
    must_be(request_runs(*s.store.open(), chance, missing));
    s.run_ms(3'000);
    s.expect_verified();
}

BOOST_AUTO_TEST_CASE(a_restore_names_a_change_of_which_it_has_one_part) {
    archiving_office s;
    s.add_in(s.hub, "from", 10);
    s.add_in(s.hub, "to", 10);
    s.run_ms(3'000);
    s.unpack_parcels();
    auto before = s.objects_at("areas/to/");
    must_be(s.hub->transact({"from", "to"}, [](transaction& t) {
        (void)t.area("from").counter("n").decrement();
        (void)t.area("to").counter("n").increment();
    }));
    s.run_ms(3'000);
    restore_report told;
    s.restored({}, &told);
    BOOST_TEST(told.torn_changes.empty());
    s.unpack_parcels();
    for (const std::string& name : s.objects_at("areas/to/")) {
        if (!std::ranges::binary_search(before, name)) s.store.objects.erase(name);
    }
    s.restored({}, &told);
    BOOST_TEST(told.torn_changes.size() == 1U);
}

BOOST_AUTO_TEST_CASE(gateways_refill_a_restored_office) {
    archiving_office s;
    host& gw = s.gateway("gw", "site");
    s.add_in(gw, "site");
    s.add_in(s.hub, "office");
    s.run_ms(3'000);
    BOOST_TEST(s.backup(gw, {}).error().detail.find("partial member") != std::string::npos);
    s.store.unreachable = true;
    s.add_in(gw, "site");
    s.run_ms(3'000);
    s.hub.kill(true);
    s.add_in(gw, "site");
    s.run_ms(1'000);
    s.store.unreachable = false;
    s.hub.replace_directory(std::make_unique<sim_directory>(fresh_facts(91)));
    must_be(s.restore_to(s.hub.directory(), {.replace = "hub"}));
    s.start(s.hub);
    s.run_ms(60'000);
    BOOST_TEST(s.count_in(s.hub, "site") == 3);
    BOOST_TEST(s.count_in(s.hub, "office") == 1);
    s.expect_verified();
    BOOST_TEST(s.count_in(s.restored({}), "site") == 3);

    must_be(gw.stop());
    gw.options().archive.url = "sim";
    BOOST_TEST(gw.start().error().detail.find("partial member") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(a_revert_stays_in_its_area_and_asks_the_archive_for_what_came_before) {
    archiving_office s;
    s.add_in(s.hub, "site", 5);
    s.add_in(s.hub, "other", 5);
    std::string then = s.now();
    s.add_in(s.hub, "site", 2);
    s.add_in(s.hub, "other", 2);
    host& gw = s.gateway("gw", "site");
    BOOST_TEST(
        (s.revert_in(gw, "site", {.all = true, .to = {then}}).error().code == errc::not_found));
    must_be(s.revert_in(gw, "site", {.all = true, .to = {then}, .archive = "sim"}));
    s.run_ms(3'000);
    BOOST_TEST(s.count_in(s.hub, "site") == 5);
    BOOST_TEST(s.count_in(s.hub, "other") == 7);
    must_be(s.revert_in(s.hub, "other", {.all = true, .to = {then}}));
    BOOST_TEST(s.count_in(s.hub, "other") == 5);
}

BOOST_DATA_TEST_CASE(an_interrupted_revert_of_an_area_goes_on, boost::unit_test::data::xrange(2),
                     killed) {
    archiving_office s;
    constexpr int keys = 2'000;
    auto add_to_all = [&] {
        must_be(s.hub->area("a").transact([](transaction& t) {
            for (int i = 0; i < keys; ++i)
                (void)t.counter("k" + std::to_string(10'000 + i)).increment();
        }));
    };
    add_to_all();
    std::string then = s.now();
    add_to_all();
    s.run_ms(100);
    revert(*must_be(s.hub->open_area("a")), {.all = true, .to = {then}}, [](const auto&) {});
    for (int ms = 0; ms < 10'000 && s.hub->area("a").counter("k11000").read() != 1; ++ms)
        s.run_ms(1); // the rest takes only some milliseconds
    BOOST_REQUIRE(s.hub->area("a").counter("k11999").read() == 2);
    if (killed != 0) {
        s.hub.kill(false);
    } else {
        must_be(s.hub.stop());
    }
    s.start(s.hub);
    s.wait_until([&] { return s.hub.count("revert.done") == 1; });
    for (const char* key : {"k10000", "k11000", "k11999"})
        BOOST_TEST(s.hub->area("a").counter(key).read().value() == 1);
}

// One byte of the volume rots, at a gateway that nobody else has heard of for a while.
BOOST_DATA_TEST_CASE(a_repair_keeps_what_is_good_in_a_volume,
                     boost::unit_test::data::xrange(1U, 10U), tenths) {
    archiving_office s;
    host& gw = s.gateway("gw", "site");
    must_be(gw->hold("second"));
    for (int i = 0; i < 20; ++i) {
        s.add_in(gw, "site");
        s.run_ms(100);
    }
    s.run_ms(3'000);
    s.cut("hub", "gw");
    s.add_in(gw, "second");
    s.run_ms(100);
    must_be(gw.stop());
    s.with_environment(gw.directory(), [&](env environment) {
        auto names = must_be(environment.files.list());
        auto segment =
            must_be(environment.files.open(*std::ranges::find_if(names, is_volume_file)));
        std::uint64_t at = must_be(segment->size()) * tenths / 11;
        bytes one = must_be(segment->read(at, 1));
        one[0] ^= std::byte{0x40};
        must_be(segment->overwrite(at, one));
        must_be(segment->sync());
    });
    BOOST_REQUIRE(!gw.start());
    BOOST_TEST(must_be(gw.repair(true)).needed);
    BOOST_TEST(must_be(gw.repair()).needed);
    BOOST_TEST(!must_be(gw.repair()).needed);
    s.start(gw);
    s.network().heal_all();
    s.add_in(gw, "site");
    s.run_ms(60'000);
    BOOST_TEST(s.count_in(gw, "site") == 21);
    BOOST_TEST(s.count_in(s.hub, "site") == 21);
    if (tenths <= 5) BOOST_TEST(s.count_in(s.hub, "second") == 1); // later bytes may be that change
}

BOOST_AUTO_TEST_CASE(a_removed_gateway_rejoins_with_what_only_its_areas_have) {
    archiving_office s;
    host& gw = s.gateway("gw", "site");
    s.add_in(gw, "site");
    s.run_ms(20'000);
    s.partition(std::vector<std::string>{"gw"}, sim_partition::lose);
    s.run_ms(10'000);
    must_be(s.hub->remove_member("gw"));
    s.add_in(gw, "site", 5);
    s.network().heal_all();
    s.run_ms(20'000);
    must_be(gw.stop());
    gw.options().rejoin = true;
    s.start(gw);
    s.run_ms(30'000);
    BOOST_TEST(gw.count("rejoin.done") == 1U);
    BOOST_TEST(s.count_in(s.hub, "site") == 6);

    must_be(gw.stop()); // as if the note that all is done were lost
    s.with_environment(gw.directory(), [](env environment) {
        must_be(environment.files.rename("rejoin-identity.done", "rejoin-identity.weft"));
    });
    s.start(gw);
    s.run_ms(30'000);
    BOOST_TEST(gw.count("rejoin.done") == 2U);
    BOOST_TEST(s.count_in(s.hub, "site") == 6);
}

BOOST_AUTO_TEST_CASE(a_revert_to_a_time_says_that_it_brings_what_the_member_never_had) {
    archiving_office s;
    s.gateway("gw", "other"); // so that the cluster outlives the hub's disk
    s.add_in(s.hub, "site", 10);
    must_be(s.backup(s.hub, {}));
    s.run_ms(3'000);
    s.unpack_parcels();
    // Only the backup has that change, so the empty hub cannot fetch it.
    for (const std::string& name : s.objects_at("areas/site/runs/")) s.store.objects.erase(name);
    s.wipe_hub();
    s.run_ms(60'000);
    s.add_in(s.hub, "site", 100);
    const std::string then = s.now();
    BOOST_TEST_REQUIRE(s.count_in(s.hub, "site") == 100);
    s.add_in(s.hub, "site", 1'000);
    s.run_ms(3'000);

    const auto done = s.revert_in(s.hub, "site", {.all = true, .to = {then}, .archive = "sim"});
    BOOST_TEST(must_be(done).unseen_operations > 0U);
    BOOST_TEST(s.count_in(s.hub, "site") == 110);
}

BOOST_AUTO_TEST_CASE(a_revert_writes_the_text_that_only_the_backup_has_at_its_places) {
    archiving_office s;
    host& gateway = s.gateway("gw", "site");
    auto note = [](host& at) { return at->area("site").text("note"); };
    must_be(note(s.hub).insert(0, "bd"));
    s.run_ms(3'000);
    must_be(gateway.stop());
    for (auto [at, text] : {std::pair(2, "e"), {0, "a"}, {2, "c"}, {5, "g"}, {5, "f"}})
        must_be(note(s.hub).insert(at, text));
    must_be(s.hub->area("site").text("other").insert(0, "world"));
    must_be(s.hub->area("site").text("other").insert(0, "hello "));
    must_be(s.backup(s.hub, {.name = "whole"}));
    s.run_ms(3'000);
    s.unpack_parcels();
    for (const std::string& name : s.objects_at("areas/site/runs/")) s.store.objects.erase(name);
    s.start(gateway);
    s.wipe_hub();
    s.run_ms(60'000);
    BOOST_TEST_REQUIRE(must_be(note(s.hub).str()) == "bd");
    must_be(note(s.hub).erase(1, 1));

    must_be(s.revert_in(s.hub, "site", {.all = true, .to = {"whole"}, .archive = "sim"}));
    s.run_ms(3'000);
    for (host* one : {&s.hub, &gateway}) {
        BOOST_TEST(must_be(note(*one).str()) == "abcdefg");
        BOOST_TEST(must_be((*one)->area("site").text("other").str()) == "hello world");
    }
}

BOOST_AUTO_TEST_SUITE_END()
