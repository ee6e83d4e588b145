// Where the archive meets areas, lost disks, wrong clocks and reverts.
#include "tests/sim/archiving_office.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>

namespace weft::sim {
namespace {

BOOST_AUTO_TEST_SUITE(archive_upkeep)

void keep_little_log(host& where) {
    must_be(where.stop());
    where.options().snapshot_log_bytes = where.options().log_bytes_max = 2'000;
    where.options().log_segment_bytes = 1'000;
    story::start(where);
}

// Enough that a little log has nothing older afterwards.
void move_log_on(archiving_office& s, host& where, std::string_view area) {
    for (int i = 0; i < 300; ++i) {
        must_be(where->area(area).counter("other").increment());
        if (i % 100 == 99)
            must_be(s.answer<snapshot_info>([&](auto done) { where->area(area).snapshot(done); }));
        s.run_ms(20);
    }
}

host& second_office(archiving_office& s) {
    host& second = s.add("second", {});
    second.set_archive(s.store.environment());
    second.options().archive = s.hub.options().archive;
    second.options().join = {"sim:hub"};
    s.start(second);
    s.run_ms(15'000);
    return second;
}

BOOST_DATA_TEST_CASE(a_backup_has_each_change_whole, boost::unit_test::data::xrange(2),
                     little_log) {
    archiving_office s;
    if (little_log != 0) keep_little_log(s.hub);
    s.store.slow_ms = 20;
    int moves = 0;
    for (backup_kind kind :
         {backup_kind::full, backup_kind::incremental, backup_kind::differential}) {
        std::optional<result<backup_status>> made;
        for (int turn = 0; !made; ++turn) {
            if (turn == 3)
                back_up(*s.hub, "sim", {.kind = kind}, [&](const auto& how) { made = how; });
            std::string fresh = "new" + std::to_string(moves++ / 20);
            must_be(s.hub->transact({"", "a", fresh}, [&](transaction& t) {
                (void)t.counter("n").increment(-2);
                (void)t.area("a").counter("n").increment();
                (void)t.area(fresh).counter("n").increment();
            }));
            s.run_ms(40);
        }
        host& copy = s.restored({.when = {must_be(*made).name}});
        std::int64_t in_new = 0;
        for (int i = 0; i <= moves / 20; ++i) in_new += s.count_in(copy, "new" + std::to_string(i));
        BOOST_TEST(s.count_in(copy, "a") > 0);
        BOOST_TEST(s.count_in(copy, "a") == in_new);
        BOOST_TEST(count_of(copy, "n") == -2 * in_new);
    }
    s.run_ms(5'000);
    s.expect_verified();
}

BOOST_AUTO_TEST_CASE(an_archive_that_grows_between_listings_has_no_holes) {
    struct busy_store final : object_store {
        archiving_office s;
        std::unique_ptr<object_store> real = s.store.open();
        bool backs_up = false;

        result<std::vector<stored_object>> list(std::string_view prefix,
                                                std::string_view after) override {
            auto out = real->list(prefix, after);
            for (const char* area : {"", "a"}) archiving_office::add_in(s.hub, area);
            s.run_ms(1'200);
            if (std::exchange(backs_up, false)) must_be(s.backup(s.hub, {}));
            return out;
        }
        result<bytes> get(std::string_view name, std::uint64_t offset,
                          std::uint64_t size) override {
            return real->get(name, offset, size);
        }
        result<bool> put(std::string_view name, byte_view content) override {
            return real->put(name, content);
        }
        result<void> remove(std::string_view name) override { return real->remove(name); }
        [[nodiscard]] std::string place() const override { return real->place(); }
    } live;
    BOOST_TEST(must_be(find_missing_runs(live)).empty());
    live.backs_up = true;
    BOOST_TEST(must_be(check_objects(live)).missing.empty());
    sim_time time(live.s.timeline(), 0, 0);
    for (const verified_moment& one : must_be(verify_archive(live, time, "")))
        BOOST_TEST(!one.problem,
                   one.area << ' ' << one.name << ": " << one.problem.value_or(error{}).detail);
}

BOOST_AUTO_TEST_CASE(a_backup_waits_for_a_scratch_one) {
    archiving_office s;
    archiving_office::add_in(s.hub, "");
    s.store.slow_ms = 100;
    back_up(*s.hub, "sim", {.name = "drill", .scratch = true}, [](const auto&) {});
    BOOST_TEST(must_be(s.backup(s.hub, {.name = "real"})).name == "real");
}

BOOST_AUTO_TEST_CASE(the_archive_is_two_intervals_behind_at_most) {
    archiving_office s;
    must_be(s.hub.stop());
    s.hub.options().archive.interval_ms = 4'000;
    s.start(s.hub);
    host& gw = s.gateway("gw", "site");
    host& plain = s.join("plain", "hub");
    for (int i = 0; i < 80; ++i) {
        for (host* one : {&gw, &plain, &s.hub}) add_to(*one, "n");
        s.run_ms(500);
        if (i > 20)
            BOOST_TEST(driver_of(*s.hub).wall_ms() - s.archive_of_hub().complete_ms < 9'500U);
    }
}

// No run follows the state, so only the floor tells of it.
BOOST_DATA_TEST_CASE(a_state_that_comes_leaves_a_named_gap,
                     boost::unit_test::data::make({"", "site"}), area) {
    archiving_office s;
    host& gw = s.gateway("gw", "site");
    keep_little_log(gw);
    s.add_in(gw, area);
    s.run_ms(5'000);
    s.cut("hub", "gw");
    move_log_on(s, gw, area);
    s.network().heal_all();
    std::uint64_t healed_ms = driver_of(*s.hub).wall_ms();
    s.run_ms(90'000);
    BOOST_TEST(s.archive_of_hub().complete_ms > healed_ms);
    BOOST_TEST(s.archive_of_hub().gaps.size() == 1U);
    BOOST_TEST(s.archive_of_hub().missing.empty());
    s.expect_verified();
    BOOST_TEST(s.restored({})->area(area).counter("other").read().value() == 300);
}

// The archive has no run of that member at all, and its marks are older than the backup.
BOOST_AUTO_TEST_CASE(a_gap_is_named_also_if_the_first_backup_comes_before_the_archiver) {
    archiving_office s;
    s.hub.options().archive.interval_ms = 60'000;
    keep_little_log(s.hub);
    s.run_ms(125'000);
    add_to(s.join("late", "hub"), "n");
    s.run_ms(2'000);
    move_log_on(s, s.hub, "");
    must_be(s.backup(s.hub, {.name = "first"}));
    s.run_ms(400'000);
    BOOST_TEST(s.archive_of_hub().gaps.size() == 2U);
    BOOST_TEST(s.archive_of_hub().missing.empty());
    s.expect_verified();
}

BOOST_DATA_TEST_CASE(members_fill_a_hole_or_name_it, boost::unit_test::data::xrange(2), has_log) {
    archiving_office s;
    if (has_log == 0) keep_little_log(s.hub);
    s.add_in(s.hub, "a");
    s.run_ms(1'000);
    s.unpack_parcels();
    s.add_in(s.hub, "a");
    s.run_ms(1'000);
    s.unpack_parcels();
    std::string lost = s.objects_at("areas/a/runs/").back();
    if (has_log == 0) move_log_on(s, s.hub, "a");
    must_be(s.hub.stop());
    s.unpack_parcels();
    BOOST_REQUIRE(s.store.objects.erase(lost) == 1U);
    s.start(s.hub);
    s.run_ms(20'000);
    BOOST_TEST(s.archive_of_hub().missing.size() == (has_log != 0 ? 0U : 1U));
    BOOST_TEST(s.count_in(s.restored({}), "a") == 2);
    BOOST_TEST(s.objects_at("requests/").empty());
}

BOOST_AUTO_TEST_CASE(a_member_that_starts_empty_fetches_what_only_the_archive_has) {
    archiving_office s;
    host& second = second_office(s);
    s.hub.options().join = {"sim:second"};
    s.cut("hub", "second");
    s.add_in(s.hub, "", 3);
    s.add_in(s.hub, "a", 4);
    s.run_ms(2'000);
    s.wipe_hub();
    s.network().heal_all();
    s.wait_until([&] { return count_of(second, "n") == 3 && s.count_in(second, "a") == 4; },
                 90'000);
    BOOST_TEST(reported(s.hub, "archive.fetched"));
    s.run_ms(15'000);
    BOOST_TEST(s.archive_of_hub().only_there.empty());
    s.expect_verified();
}

BOOST_AUTO_TEST_CASE(what_a_removed_member_archived_stays_there) {
    archiving_office s;
    host& second = second_office(s);
    s.partition(std::vector<std::string>{"second"}, sim_partition::lose);
    s.run_ms(10'000);
    must_be(s.hub->remove_member("second"));
    s.add_in(second, "a");
    add_to(second, "n");
    s.run_ms(2'000);
    must_be(s.hub.stop());
    s.start(s.hub);
    s.run_ms(80'000);
    BOOST_TEST(count_of(s.hub, "n") + s.count_in(s.hub, "a") == 0);
    BOOST_TEST(s.archive_of_hub().only_there.empty());
}

BOOST_AUTO_TEST_CASE(what_the_archive_has_only_as_a_state_is_named_and_does_not_expire) {
    archiving_office s;
    s.gateway("gw", "site");
    s.add_in(s.hub, "billing", 7);
    must_be(s.backup(s.hub, {}));
    s.run_ms(2'000);
    s.unpack_parcels();
    for (const std::string& name : s.objects_at("areas/billing/runs/")) s.store.objects.erase(name);
    s.wipe_hub();
    s.wait_until([&] { return !s.archive_of_hub().only_there.empty(); }, 90'000);
    BOOST_TEST(s.archive_of_hub().only_there.front().find("'billing'") != std::string::npos);
    s.add_in(s.hub, "billing");
    must_be(s.backup(s.hub, {}));
    s.run_ms(3'000);
    std::uint64_t now_ms = driver_of(*s.hub).wall_ms();
    for (std::uint64_t at_ms : {now_ms, now_ms + 2 * expiry_wait_ms})
        must_be(expire(*s.store.open(), 0, 1, at_ms, false));
    BOOST_TEST(s.count_in(s.restored({}), "billing") == 8);
}

BOOST_AUTO_TEST_CASE(backups_from_before_and_after_a_lost_disk_are_joined) {
    archiving_office s;
    s.gateway("gw", "site");
    for (int turn = 0; turn < 2; ++turn) {
        s.run_ms(20'000);
        s.add_in(s.hub, "billing", turn == 0 ? 7 : 100);
        must_be(s.backup(s.hub, {}));
        s.run_ms(2'000);
        must_be(s.hub.stop());
        s.unpack_parcels();
        for (const std::string& name : s.objects_at("areas/billing/runs/"))
            s.store.objects.erase(name);
        if (turn == 1) break;
        s.hub.replace_directory(std::make_unique<sim_directory>(fresh_facts(77)));
        s.start(s.hub);
    }
    BOOST_TEST(s.count_in(s.restored({}), "billing") == 107);
}

// By so many seconds the gateway's clock is behind while it is away, and when it is back.
BOOST_DATA_TEST_CASE(a_slow_clock_does_not_put_a_later_change_into_an_earlier_moment,
                     boost::unit_test::data::make({600, 600, 30, 0}) ^
                         boost::unit_test::data::make({600, 0, 30, 0}),
                     away_s, back_s) {
    archiving_office s;
    host& gw = s.gateway("gw", "site");
    s.add_in(gw, "site");
    s.run_ms(40'000);
    std::string linked = s.now();
    s.cut("hub", "gw");
    must_be(gw.stop());
    s.run_ms(10'000);
    std::string away = s.now();
    gw.set_skew_ms(-1'000 * away_s);
    s.start(gw);
    s.add_in(gw, "site", 10);
    s.run_ms(5'000);
    std::string afterwards = s.now();
    gw.set_skew_ms(-1'000 * back_s);
    s.network().heal_all();
    s.wait_until([&] { return s.count_in(s.hub, "site") == 11; }, 60'000);
    s.run_ms(5'000);
    BOOST_TEST(s.count_in(s.restored({.when = {linked}}), "site") == 1);
    BOOST_TEST(s.count_in(s.restored({.when = {away}}), "site") == 1);
    if (away_s == back_s) BOOST_TEST(s.count_in(s.restored({.when = {afterwards}}), "site") == 11);
    if (away_s > back_s) BOOST_TEST(!s.revert_in(gw, "site", {.all = true, .to = {linked}}));
    must_be(s.revert_in(s.hub, "site", {.all = true, .to = {away}}));
    BOOST_TEST(s.count_in(s.hub, "site") == 1);
}

// Without peers only the archive knows what the machine did before it was rolled back.
BOOST_DATA_TEST_CASE(a_rolled_back_member_does_not_mix_two_histories_in_the_archive,
                     boost::unit_test::data::xrange(2), writes_at_once) {
    archiving_office s;
    add_to(s.hub, "n");
    s.run_ms(1'000);
    auto earlier = s.hub.directory().copy(s.hub.directory().facts());
    for (int i = 0; i < 3; ++i) add_to(s.hub, "n", 10);
    s.run_ms(2'000);
    s.hub.kill(true);
    s.hub.directory().restore_in_place(*earlier);
    s.start(s.hub);
    if (writes_at_once == 0) s.run_ms(1'000);
    for (int i = 0; i < 5; ++i) add_to(s.hub, "n", 100);
    s.run_ms(20'000);
    BOOST_TEST(s.archive_of_hub().error == "");
    BOOST_TEST(count_of(s.restored({}), "n") == (writes_at_once == 0 ? 531 : 501));
}

BOOST_AUTO_TEST_CASE(members_without_a_list_share_an_archive_of_areas) {
    story s;
    store_contents store(s.timeline(), 1);
    const std::vector<std::vector<std::string>> peers{{"m1"}, {"m0", "m2"}, {"m1"}};
    for (std::size_t i = 0; i < peers.size(); ++i) {
        host& one = s.add("m" + std::to_string(i), peers[i]);
        one.set_archive(store.environment());
        one.options().archive = {.url = "sim", .interval_ms = 200};
        s.start(one);
        s.run_ms(12'000);
    }
    s.run_ms(3'000);
    for (const auto& one : s.all()) BOOST_TEST(must_be((*one)->status()).archive->error == "");
}

BOOST_DATA_TEST_CASE(an_undo_counts_once_after_the_log_has_moved_on,
                     boost::unit_test::data::make({"", "a"}), area) {
    archiving_office s;
    keep_little_log(s.hub);
    s.add_in(s.hub, area, 5);
    auto wrong = must_be(
        s.hub->area(area).transact([](transaction& t) { (void)t.counter("n").increment(100); }));
    for (int turn = 0; turn < 2; ++turn) {
        s.run_ms(2'000);
        must_be(s.revert_in(s.hub, area, {.change = to_string(wrong.id())}));
        BOOST_TEST(s.count_in(s.hub, area) == 5);
        s.store.unreachable = turn == 1; // so the archive gets a gap
        move_log_on(s, s.hub, area);
    }
    s.store.unreachable = false;
    auto second = must_be(
        s.hub->area(area).transact([](transaction& t) { (void)t.counter("n").increment(); }));
    s.run_ms(5'000);
    must_be(s.revert_in(s.hub, area, {.change = to_string(second.id())}));
    must_be(s.revert_in(s.hub, area, {.change = to_string(wrong.id())})); // known to be undone
    BOOST_TEST(s.count_in(s.hub, area) == 5);
}

BOOST_AUTO_TEST_CASE(an_undo_is_refused_if_an_earlier_one_may_lie_in_a_gap) {
    archiving_office s;
    keep_little_log(s.hub);
    add_to(s.hub, "n", 5);
    dot wrong = add_to(s.hub, "n", 100);
    s.run_ms(2'000);
    s.store.unreachable = true;
    must_be(s.revert_in(s.hub, "", {.change = to_string(wrong)}));
    move_log_on(s, s.hub, "");
    s.store.unreachable = false;
    s.run_ms(5'000);
    auto again = s.revert_in(s.hub, "", {.change = to_string(wrong)});
    BOOST_REQUIRE(!again);
    BOOST_TEST(again.error().detail.find("might count twice") != std::string::npos);
    BOOST_TEST(count_of(s.hub, "n") == 5);
}

BOOST_AUTO_TEST_CASE(an_undo_that_only_the_archive_has_does_not_count_twice) {
    archiving_office s;
    keep_little_log(s.hub);
    add_to(s.hub, "n", 5);
    const dot wrong = add_to(s.hub, "n", 100);
    add_to(s.hub, "n", -100);
    s.run_ms(2'000);
    move_log_on(s, s.hub, "");
    s.run_ms(5'000);
    BOOST_TEST(
        (s.revert_in(s.hub, "", {.change = to_string(wrong)}).error().code == errc::outdated));
}

BOOST_AUTO_TEST_CASE(undos_on_both_sides_of_a_broken_link_are_reported) {
    archiving_office s;
    host& second = second_office(s);
    add_to(s.hub, "n", 5);
    dot wrong = add_to(s.hub, "n", 100);
    s.run_ms(1'000);
    s.cut("hub", "second");
    for (host* one : {&s.hub, &second})
        must_be(s.revert_in(*one, "", {.change = to_string(wrong), .force = true}));
    BOOST_TEST(!reported(s.hub, "revert.concurrent"));
    s.network().heal_all();
    s.wait_until([&] { return reported(s.hub, "revert.concurrent", "of 'n' at 'second'"); });
    must_be(forget_revert(*s.hub));
    BOOST_TEST(!forget_revert(*s.hub));
}

BOOST_AUTO_TEST_CASE(a_revert_that_removes_a_document_leaves_an_edit_that_it_has_not_seen) {
    archiving_office s;
    host& gw = s.gateway("gw", "site");
    s.add_in(s.hub, "site");
    std::string then = s.now();
    for (const char* key : {"edited", "untouched"})
        must_be(s.hub->area("site").remove_wins_map(key).put({{"title", value("pump")}}));
    s.run_ms(2'000);
    s.cut("hub", "gw");
    must_be(
        gw->area("site").remove_wins_map("edited").lww_register<std::string>("report").set("x"));
    BOOST_TEST(must_be(s.revert_in(s.hub, "site", {.all = true, .to = {then}})).going == 2U);
    s.network().heal_all();
    s.run_ms(20'000);
    for (host* one : {&s.hub, &gw}) {
        auto has = [&](const char* key, const char* field) {
            return must_be((*one)->area("site").map(key).lww_register<std::string>(field).get())
                .has_value();
        };
        BOOST_TEST(has("edited", "report"));
        BOOST_TEST(!has("edited", "title"));
        BOOST_TEST(!has("untouched", "title"));
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::sim
