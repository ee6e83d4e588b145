#include "replica/api/compact.hpp"
#include "tests/sim/archiving_office.hpp"

// What a cluster knows of its archive, and what a restore takes along.
namespace weft::sim::archive_place_tests {
namespace {

// The new member's disk for the archive is not mounted, so it sees an empty store at the same place.
struct unmounted_newcomer : archiving_office {
    unmounted_newcomer() : mount_point(timeline(), 2), fresh(add("new", {})) {
        fresh.set_archive(mount_point.environment());
        fresh.options().archive = hub.options().archive;
        fresh.options().join = {"sim:hub"};
    }
    std::string error_of_newcomer() { return must_be(fresh->status()).archive->error; }

    store_contents mount_point;
    host& fresh;
};

} // namespace

BOOST_AUTO_TEST_SUITE(archive_places)

BOOST_FIXTURE_TEST_CASE(a_new_member_begins_no_second_archive, unmounted_newcomer) {
    start(fresh);
    run_ms(20'000);
    BOOST_TEST(mount_point.objects.empty());
    BOOST_TEST(error_of_newcomer().find("not mounted") != std::string::npos);

    must_be(answer<backup_status>([&](auto done) { replace_archive(*fresh, "sim", {}, done); }));
    run_ms(5'000);
    BOOST_TEST(error_of_newcomer() == "");
    host& later = add("later", {});
    later.set_archive(mount_point.environment());
    later.options().archive = hub.options().archive;
    later.options().join = {"sim:new"};
    start(later);
    run_ms(20'000);
    BOOST_TEST(must_be(later->status()).archive->error == "");
    must_be(later.stop());
    must_be(fresh.stop());
}

BOOST_FIXTURE_TEST_CASE(one_that_began_it_before_it_met_the_cluster_stops, unmounted_newcomer) {
    must_be(hub.stop());
    start(fresh);
    run_ms(30'000);
    start(hub);
    run_ms(30'000);
    BOOST_TEST(error_of_newcomer().find("not mounted") != std::string::npos);
    must_be(fresh.stop());
}

BOOST_FIXTURE_TEST_CASE(a_restored_cluster_may_begin_an_archive_at_the_same_place,
                        archiving_office) {
    add_to(hub, "n");
    run_ms(3'000);
    host& copy = restored({});
    must_be(copy.stop());
    store_contents other(timeline(), 2);
    copy.set_archive(other.environment());
    copy.options().archive = hub.options().archive;
    start(copy);
    run_ms(3'000);
    BOOST_TEST(must_be(copy->status()).archive->error == "");
    must_be(copy.stop());
}

BOOST_FIXTURE_TEST_CASE(the_loss_of_the_first_changes_is_found_beside_a_later_backup,
                        archiving_office) {
    for (int n = 0; n < 3; ++n) {
        add_to(hub, "n");
        run_ms(2'000);
    }
    must_be(backup(hub, {}));
    must_be(hub.stop());
    expect_verified();
    std::vector<std::string> packs = objects_at(runs_prefix);
    auto is_first = [](const std::string& name) { return parse_pack_name(name)->first == 1; };
    BOOST_REQUIRE(store.objects.erase(*std::ranges::find_if(packs, is_first)) == 1U);
    std::vector<missing_runs> missing = must_be(find_missing_runs(*store.open()));
    BOOST_TEST((missing.size() == 1 && missing.front().first == 1));
}

BOOST_FIXTURE_TEST_CASE(a_backup_ahead_of_the_archive_leaves_only_gaps_when_the_disk_is_lost,
                        archiving_office) {
    must_be(hub.stop());
    hub.options().archive.interval_ms = 60'000;
    start(hub);
    const auto write = [&] {
        add_to(hub, "n");
        add_in(hub, "site");
    };
    write();
    run_ms(70'000);
    write();
    must_be(backup(hub, {.kind = backup_kind::full}));
    write();
    must_be(backup(hub, {.kind = backup_kind::incremental}));
    hub.kill(true);
    hub.replace_directory(std::make_unique<sim_directory>(fresh_facts(77)));
    must_be(restore_to(hub.directory(), {.replace = "hub"}));
    start(hub);
    run_ms(200'000);
    BOOST_TEST(count_in(hub, "site") == 3);
    must_be(hub.stop());
    expect_verified();
    BOOST_TEST(must_be(find_holes(*store.open())).gaps.size() == 2U);
}

BOOST_FIXTURE_TEST_CASE(the_runs_of_an_unfinished_backup_make_nothing_missing, archiving_office) {
    must_be(hub.stop());
    hub.options().archive.interval_ms = 60'000;
    start(hub);
    add_to(hub, "n");
    run_ms(70'000);
    for (const backup_kind kind : {backup_kind::full, backup_kind::incremental}) {
        add_to(hub, "n");
        must_be(backup(hub, {.kind = kind}));
    }
    hub.kill(true);
    for (const std::string& name : objects_at(backups_prefix)) store.objects.erase(name);
    const archive_holes holes = must_be(find_holes(*store.open()));
    BOOST_TEST(holes.missing.empty());
    BOOST_TEST(holes.gaps.size() == 1U);
}

BOOST_FIXTURE_TEST_CASE(runs_behind_a_gap_are_uploaded_once, archiving_office) {
    must_be(hub.stop());
    const archive_options archive = std::exchange(hub.options().archive, {});
    start(hub);
    add_to(hub, "n");
    run_ms(1'000);
    must_be(answer<compaction_report>([&](auto done) { compact(*hub, done); }));
    must_be(hub.stop());
    hub.options().archive = archive;
    for (int n = 0; n < 3; ++n) {
        start(hub);
        add_to(hub, "n");
        run_ms(2'000);
        must_be(backup(hub, {.kind = backup_kind::incremental}));
        must_be(hub.stop());
    }
    BOOST_REQUIRE(!must_be(find_holes(*store.open())).gaps.empty());
    std::set<std::pair<replica_id, std::uint64_t>> firsts;
    for (const std::string& name : objects_at(runs_prefix)) {
        const pack_name pack = parse_pack_name(name).value_or(pack_name{});
        BOOST_TEST(firsts.emplace(pack.origin, pack.first).second, name << " repeats runs");
    }
}

BOOST_FIXTURE_TEST_CASE(a_start_does_not_take_lost_runs_for_a_gap, archiving_office) {
    for (int n = 0; n < 3; ++n) {
        add_to(hub, "n");
        run_ms(2'000);
    }
    must_be(answer<compaction_report>([&](auto done) { compact(*hub, done); }));
    must_be(backup(hub, {}));
    must_be(hub.stop());
    store.objects.erase(objects_at(runs_prefix).back());
    const std::vector<missing_runs> lost = must_be(find_missing_runs(*store.open()));
    BOOST_REQUIRE(lost.size() == 1U);
    start(hub);
    run_ms(5'000);
    must_be(hub.stop());
    BOOST_TEST((must_be(find_missing_runs(*store.open())) == lost));
}

BOOST_FIXTURE_TEST_CASE(a_member_that_awaits_areas_makes_no_backup, archiving_office) {
    add_in(hub, "site");
    bytes noise(100'000);
    for (std::byte& one : noise) one = static_cast<std::byte>(random().next());
    must_be(hub->area("site").lww_register("large").set(value::of_bytes(noise)));
    run_ms(1'000);
    network().slow("hub", "new", 100);
    host& fresh = add("new", {"hub"});
    fresh.set_archive(store.environment());
    start(fresh);
    wait_until([&] { return !fresh->status()->awaits_state; });
    cut("hub", "new");
    BOOST_REQUIRE(count_in(fresh, "site") == -1);
    BOOST_TEST((backup(fresh, {}).error().code == errc::not_here_yet));
    network().heal_all();
    run_ms(20'000);
    must_be(backup(fresh, {}));
}

access_token token_named(const std::string& name) {
    access_token out;
    out.name = name;
    return out;
}

BOOST_FIXTURE_TEST_CASE(a_restore_keeps_revoked_tokens_revoked, archiving_office) {
    must_be(hub->allow_access_token(std::string(64, 'a'), token_named("stolen")));
    must_be(hub->allow_access_token(std::string(64, 'b'), token_named("kept")));
    std::string then = now();
    must_be(backup(hub, {.name = "monday"}));
    must_be(hub->revoke_access_token("stolen"));
    run_ms(3'000);
    for (const std::string& when : {then, std::string("monday")}) {
        auto tokens = must_be(restored({.when = {when}})->access_tokens());
        BOOST_TEST((tokens.size() == 1 && tokens.begin()->second.name == "kept"));
    }
}

BOOST_FIXTURE_TEST_CASE(restored_tokens_are_paused_at_all_members_until_they_are_resumed,
                        archiving_office) {
    const std::string old(64, 'a');
    const std::string fresh(64, 'b');
    must_be(hub->allow_access_token(old, token_named("old")));
    run_ms(3'000);
    restore_report told;
    BOOST_TEST(restored({.keep_tokens = true}, &told)->check_access_token(old).has_value());
    BOOST_TEST(told.paused_tokens == 0U);

    host& copy = restored({}, &told);
    BOOST_TEST(told.paused_tokens == 1U);
    host& joiner = add("joiner", {});
    joiner.options().cluster = told.cluster;
    joiner.options().join = {"sim:" + copy.name()};
    start(joiner);
    must_be(copy->allow_access_token(fresh, token_named("fresh")));
    run_ms(3'000);
    copy.kill(true);
    start(copy);
    for (host* one : {&copy, &joiner}) {
        BOOST_TEST(((*one)->check_access_token(old).error().code == errc::forbidden));
        BOOST_TEST(must_be((*one)->access_tokens()).at(old).paused);
        BOOST_TEST((*one)->check_access_token(fresh).has_value());
    }
    must_be(joiner->resume_access_tokens());
    run_ms(15'000);
    for (host* one : {&copy, &joiner}) BOOST_TEST((*one)->check_access_token(old).has_value());
}

BOOST_FIXTURE_TEST_CASE(a_replaced_member_pauses_its_tokens_until_it_has_the_state_of_another,
                        archiving_office) {
    const std::string stolen(64, 'a');
    const std::string kept(64, 'b');
    host& other = join("other", "hub");
    run_ms(5'000);
    must_be(hub->allow_access_token(stolen, token_named("stolen")));
    must_be(other->allow_access_token(kept, token_named("kept")));
    run_ms(3'000);
    hub.kill(true);
    must_be(other->revoke_access_token("stolen"));
    must_be(other.stop());

    auto directory = std::make_unique<sim_directory>(fresh_facts(77));
    must_be(restore_to(*directory, {.replace = "hub"}));
    hub.replace_directory(std::move(directory));
    start(hub);
    run_ms(10'000);
    for (const std::string& one : {stolen, kept})
        BOOST_TEST((hub->check_access_token(one).error().code == errc::forbidden));

    start(other);
    wait_until([&] {
        BOOST_REQUIRE(other->check_access_token(kept).has_value());
        BOOST_REQUIRE(!hub->check_access_token(stolen).has_value());
        return hub->check_access_token(kept).has_value();
    });
    BOOST_TEST((hub->check_access_token(stolen).error().code == errc::unauthenticated));
}

BOOST_FIXTURE_TEST_CASE(a_member_that_the_archive_does_not_know_ends_the_pause_of_tokens,
                        archiving_office) {
    const std::string token(64, 'a');
    must_be(hub->allow_access_token(token, token_named("old")));
    run_ms(3'000);
    auto directory = std::make_unique<sim_directory>(fresh_facts(77));
    must_be(restore_to(*directory, {.replace = "hub"}));
    must_be(hub.stop());
    hub.options().archive = {};
    start(hub);
    host& late = join("late", "hub");
    run_ms(5'000);
    hub.kill(true);
    hub.replace_directory(std::move(directory));
    start(hub);
    BOOST_TEST(!hub->check_access_token(token).has_value());
    wait_until([&] { return hub->check_access_token(token).has_value(); });
    run_ms(1'000);
    BOOST_TEST(late->check_access_token(token).has_value());
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim::archive_place_tests
