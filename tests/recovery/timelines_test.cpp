// The archive after a fork: a restore reads one branch, or is refused.
#include "recovery/archive/ended_changes.hpp"
#include "recovery/archive/timeline.hpp"
#include "tests/sim/archiving_office.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>

namespace weft::sim {
namespace {

BOOST_AUTO_TEST_SUITE(timelines)

namespace data = boost::unit_test::data;

struct forking_office : archiving_office {
    std::string area;

    explicit forking_office(std::string in) : area(std::move(in)) {}

    // Each one is a run of its own.
    void add_often(host& where, int times, std::int64_t by) {
        for (int i = 0; i < times; ++i) {
            add_in(where, area, by);
            run_ms(50);
        }
    }
    // An idle member records the time once a minute.
    std::string past_time() {
        std::string out = now();
        run_ms(61'000);
        return out;
    }
    std::unique_ptr<sim_directory> snapshot_of(host& where) {
        run_ms(2'000);
        return where.directory().copy(where.directory().facts());
    }
    void roll_back(host& where, const sim_directory& to) {
        where.kill(true);
        where.directory().restore_in_place(to);
        start(where);
    }
    host& office(const std::string& name) {
        host& fresh = add(name, {});
        fresh.set_archive(store.environment());
        fresh.options().archive = hub.options().archive;
        fresh.options().join = {"sim:hub"};
        start(fresh);
        run_ms(15'000);
        return fresh;
    }
    std::int64_t count_at(const std::string& moment) {
        host& copy = restored({.when = {moment}});
        std::int64_t out = count_in(copy, area);
        must_be(copy.stop());
        return out;
    }
    error refusal_of(const std::string& moment) {
        sim_directory into(fresh_facts(5));
        auto done = restore_to(into, {.when = {moment}});
        BOOST_REQUIRE(!done);
        return done.error();
    }
    // What the changes that only an ended timeline has have added.
    std::int64_t ended_sum() {
        auto whole = store.open();
        auto objects = open_area_objects(*whole, area);
        archive_reader archive = must_be(archive_reader::open(*objects));
        std::int64_t out = 0;
        must_be(for_each_ended_change(archive, [&](const void_change& one) {
            for (const object_change& each : one.objects) out += each.amount;
        }));
        return out;
    }
    void expect_archiving(host& where) {
        archive_status now = *must_be(where->status()).archive;
        BOOST_TEST(now.error == "");
        BOOST_TEST(now.missing.empty());
        BOOST_TEST(now.complete_ms + 70'000 > driver_of(*where).wall_ms());
    }
    void expire_all() {
        unpack_parcels();
        for (int i = 0; i < 2; ++i) {
            must_be(backup(hub, {}));
            run_ms(3'700'000);
            must_be(expire(*store.open(), 0, 1, driver_of(*hub).wall_ms(), false));
        }
    }
};

BOOST_DATA_TEST_CASE(an_only_holder_goes_on_with_a_new_timeline,
                     data::make({"", "a"}) * data::make({2, 9}), area, lost) {
    forking_office s(area);
    s.add_often(s.hub, 1, 1);
    must_be(s.backup(s.hub, {.name = "before"}));
    std::string before = s.now();
    auto earlier = s.snapshot_of(s.hub);
    s.add_often(s.hub, lost, 10);
    must_be(s.backup(s.hub, {.kind = backup_kind::incremental, .name = "lost"}));
    must_be(s.hub->area(area).text("notes").insert(0, "lost"));
    must_be(s.backup(s.hub, {.name = "lost-full"}));
    std::string between = s.now();
    s.store.unreachable = true; // so that it writes before it learns of the rest
    s.roll_back(s.hub, *earlier);
    s.add_often(s.hub, 5, 100);
    s.store.unreachable = false;
    s.run_ms(20'000);
    s.add_often(s.hub, 1, 1'000);
    must_be(s.backup(s.hub, {.kind = backup_kind::incremental, .name = "after"}));
    std::string after = s.past_time();

    s.expect_archiving(s.hub);
    s.expect_verified();
    for (const std::string& moment : {before, std::string("before")})
        BOOST_TEST(s.count_at(moment) == 1);
    for (const std::string& moment : {between, std::string("lost"), std::string("lost-full")})
        BOOST_TEST(s.count_at(moment) == 1 + 10 * lost);
    for (const std::string& moment : {after, std::string("after"), std::string("latest")})
        BOOST_TEST(s.count_at(moment) == 1'501);
    BOOST_TEST(s.ended_sum() == 10 * lost);
    BOOST_TEST(s.archive_of_hub().only_there.size() == 1U);
    auto reverted = s.revert_in(s.hub, area, {.all = true, .to = {"lost-full"}});
    BOOST_REQUIRE(!reverted);
    BOOST_TEST(reverted.error().detail.find("has ended") != std::string::npos);
    must_be(s.revert_in(s.hub, area, {.keys = {"n"}, .to = {"lost-full"}}));
    BOOST_TEST(s.count_in(s.hub, area) == 1 + 10 * lost);
}

BOOST_DATA_TEST_CASE(ended_changes_outlive_expiry_until_they_are_dropped,
                     data::make({"", "a"}) * data::make({3, 20}), area, lost) {
    forking_office s(area);
    s.add_often(s.hub, 1, 1);
    auto earlier = s.snapshot_of(s.hub);
    s.add_often(s.hub, lost, 10);
    s.run_ms(2'000);
    s.store.unreachable = true;
    s.roll_back(s.hub, *earlier);
    s.add_often(s.hub, 9, 100);
    s.store.unreachable = false;
    s.run_ms(20'000);
    must_be(s.hub.stop());
    s.hub.options().archive.interval_ms = 60'000;
    s.start(s.hub);
    s.expire_all();
    BOOST_TEST(s.ended_sum() == 10 * lost);
    BOOST_TEST(s.archive_of_hub().only_there.size() == 1U);
    BOOST_TEST(s.open_areas(s.hub) == 0U);

    must_be(drop_ended_timelines(*open_area_objects(*s.store.open(), area)));
    s.expire_all();
    BOOST_TEST(s.objects_at(name_in_whole(area, runs_prefix)).empty());
    BOOST_TEST(s.archive_of_hub().only_there.empty());
    BOOST_TEST(s.count_at("latest") == 901);
}

BOOST_DATA_TEST_CASE(a_second_rollback_ends_the_second_timeline, data::make({"", "a"}), area) {
    forking_office s(area);
    s.add_often(s.hub, 1, 1);
    auto earlier = s.snapshot_of(s.hub);
    std::vector<std::string> times;
    for (auto [count, by] : {std::pair(4, 10), std::pair(6, 100), std::pair(2, 1'000)}) {
        s.store.unreachable = true;
        s.roll_back(s.hub, *earlier);
        s.add_often(s.hub, count, by);
        s.store.unreachable = false;
        s.run_ms(20'000);
        times.push_back(s.past_time());
    }
    s.expect_archiving(s.hub);
    s.expect_verified();
    BOOST_TEST(s.count_at(times[0]) == 41);
    BOOST_TEST(s.count_at(times[1]) == 601);
    BOOST_TEST(s.count_at(times[2]) == 2'001);
    BOOST_TEST(s.count_at("latest") == 2'001);
    BOOST_TEST(s.ended_sum() == 640);

    must_be(drop_ended_timelines(*open_area_objects(*s.store.open(), area)));
    s.store.unreachable = true;
    s.roll_back(s.hub, *earlier);
    s.add_often(s.hub, 1, 7);
    s.store.unreachable = false;
    s.run_ms(20'000);
    BOOST_TEST(s.ended_sum() == 2'000); // and nothing that was dropped
}

BOOST_DATA_TEST_CASE(a_branch_whose_runs_have_expired_is_found_in_its_backup,
                     data::make({"", "a"}) * data::make({2, 20}), area, written) {
    forking_office s(area);
    s.add_often(s.hub, 1, 1);
    auto earlier = s.snapshot_of(s.hub);
    s.add_often(s.hub, 9, 10);
    must_be(s.backup(s.hub, {.name = "lost"}));
    s.run_ms(2'000);
    s.hub.kill(true);
    s.unpack_parcels();
    for (const std::string& name : s.objects_at(name_in_whole(area, runs_prefix)))
        s.store.objects.erase(name);
    s.hub.directory().restore_in_place(*earlier);
    s.store.unreachable = true;
    s.start(s.hub);
    s.add_often(s.hub, written, 100);
    s.store.unreachable = false;
    s.run_ms(20'000);
    s.add_often(s.hub, 1, 1'000);
    s.run_ms(5'000);
    BOOST_TEST(s.count_at("latest") == 1'001 + 100 * written);
    BOOST_TEST(s.archive_of_hub().only_there.at(0).starts_with("1 backup"));

    std::string note = name_in_whole(area, timeline_object(2));
    auto content = s.store.objects.extract(note);
    BOOST_TEST((s.refusal_of("latest").code == errc::dot_reused));
    must_be(s.store.open()->put(note, as_bytes("damaged")));
    BOOST_TEST(!expire(*s.store.open(), 0, 1, driver_of(*s.hub).wall_ms(), true));
    s.store.objects.erase(note);
    s.store.objects.insert(std::move(content));

    must_be(s.backup(s.hub, {}));
    s.run_ms(3'000);
    must_be(expire(*s.store.open(), 0, 1, driver_of(*s.hub).wall_ms(), false));
    auto whole = s.store.open();
    auto objects = open_area_objects(*whole, area);
    archive_reader left = must_be(archive_reader::open(*objects));
    BOOST_TEST(left.is_ended(left.backups().front().what.moment));
}

// The gateway is away for longer than the office waits, and then proves the office's branch void.
BOOST_AUTO_TEST_CASE(a_verdict_brings_an_ended_branch_back) {
    forking_office s("a");
    host& gw = s.gateway("gw", "a");
    s.add_often(s.hub, 1, 1);
    auto earlier = s.snapshot_of(s.hub);
    s.add_often(s.hub, 3, 10);
    s.run_ms(2'000);
    must_be(gw.stop());
    s.store.unreachable = true;
    s.roll_back(s.hub, *earlier);
    s.add_often(s.hub, 5, 100);
    s.store.unreachable = false;
    s.run_ms(30'000);
    BOOST_TEST(s.count_at("latest") == 501);
    BOOST_TEST(s.ended_sum() == 30);

    s.start(gw);
    s.run_ms(420'000);
    BOOST_TEST(s.count_in(s.hub, "a") == 531);
    BOOST_TEST(s.count_at("latest") == 531);
    BOOST_TEST(s.ended_sum() == 0);
    BOOST_TEST(s.archive_of_hub().only_there.empty());
    s.expect_archiving(s.hub);
    s.expect_verified();
}

BOOST_DATA_TEST_CASE(a_time_with_two_branches_is_refused, data::make({"", "a"}), area) {
    forking_office s(area);
    host& second = s.office("second");
    s.add_often(s.hub, 1, 1);
    std::string before = s.now();
    auto earlier = s.snapshot_of(s.hub);
    s.add_often(s.hub, 3, 10);
    s.run_ms(2'000);
    must_be(second.stop());
    s.store.unreachable = true;
    s.roll_back(s.hub, *earlier);
    s.add_often(s.hub, 5, 100);
    s.store.unreachable = false;
    std::string mixed = s.now();
    // The other office may only be cut off. So its branch stays until it has long been silent.
    BOOST_TEST(s.archive_of_hub().error.find("another branch") != std::string::npos);
    BOOST_TEST(s.count_at("latest") == 31);
    s.run_ms(200'000);
    must_be(s.hub->counter("tick").increment()); // so that the archive's time moves on
    s.run_ms(5'000);
    BOOST_TEST(s.count_at("latest") == 501);
    error why = s.refusal_of(mixed);
    BOOST_TEST((why.code == errc::dot_reused));
    std::size_t nearest = why.detail.find("restored are ");
    BOOST_REQUIRE(nearest != std::string::npos);
    BOOST_TEST(s.count_at(why.detail.substr(nearest + 13, before.size())) == 31);
    BOOST_TEST(s.count_at(why.detail.substr(nearest + 18 + before.size(), before.size())) == 501);

    s.start(second);
    s.run_ms(60'000);
    BOOST_TEST(s.count_in(second, area) == 531);
    BOOST_TEST(s.count_at("latest") == 531);
    BOOST_TEST(s.count_at(before) == 1);
    for (host* one : {&s.hub, &second}) s.expect_archiving(*one);
    s.expect_verified();
}

// The lost changes had reached the archive, and not the other office. No link ever sees that fork.
BOOST_DATA_TEST_CASE(a_fork_that_only_the_archive_shows_is_settled_under_load,
                     data::make({"", "a"}), area) {
    forking_office s(area);
    host& second = s.office("second");
    s.add_often(s.hub, 1, 1);
    auto earlier = s.snapshot_of(s.hub);
    s.partition(std::vector<std::string>{"second"}, sim_partition::lose);
    s.add_often(s.hub, 3, 10);
    s.run_ms(2'000);
    s.store.unreachable = true;
    s.roll_back(s.hub, *earlier);
    s.add_often(s.hub, 5, 100);
    s.network().heal_all();
    s.wait_until([&] { return s.count_in(second, area) == 501; }, 60'000);
    s.store.unreachable = false;
    s.add_often(s.hub, 400, 1'000);
    for (host* one : {&s.hub, &second}) s.expect_archiving(*one);
    s.run_ms(20'000);
    BOOST_TEST(s.count_at("latest") == 400'501);
    BOOST_TEST(s.ended_sum() == 30);
    s.expect_verified();
}

BOOST_AUTO_TEST_CASE(two_branches_without_a_note_are_refused) {
    forking_office s("");
    s.add_often(s.hub, 1, 1);
    auto earlier = s.snapshot_of(s.hub);
    s.add_often(s.hub, 9, 10);
    s.run_ms(2'000);
    s.store.unreachable = true;
    s.roll_back(s.hub, *earlier);
    s.add_often(s.hub, 2, 100);
    s.store.unreachable = false;
    s.run_ms(20'000);
    must_be(s.hub.stop());
    BOOST_REQUIRE(s.store.objects.erase(timeline_object(2)) == 1U);
    error why = s.refusal_of("latest");
    BOOST_TEST((why.code == errc::dot_reused), why.detail);
    BOOST_TEST(why.detail.find("two branches") != std::string::npos, why.detail);
}

BOOST_DATA_TEST_CASE(backups_without_an_archive_follow_the_member,
                     data::make({"", "a"}) * data::make({false, true}) * data::make({3, 9}), area,
                     is_full, lost) {
    forking_office s(area);
    backup_kind kind = is_full ? backup_kind::full : backup_kind::incremental;
    must_be(s.hub.stop());
    s.hub.options().archive = {};
    s.start(s.hub);
    s.add_often(s.hub, 1, 1);
    must_be(s.backup(s.hub, {.name = "before"}));
    auto earlier = s.snapshot_of(s.hub);
    s.add_often(s.hub, lost, 10);
    must_be(s.backup(s.hub, {.kind = kind, .name = "lost"}));
    s.roll_back(s.hub, *earlier);
    s.add_often(s.hub, 5, 100);
    must_be(s.backup(s.hub, {.kind = kind, .name = "after"}));
    // The changes between the archive's end and the first backup are a hole.
    BOOST_TEST(std::ranges::count(s.problems(), verified_kind::moment, &verified_moment::kind) ==
               0);
    BOOST_TEST(s.count_at("lost") == 1 + 10 * lost);
    BOOST_TEST(s.count_at("after") == 501);
    BOOST_TEST(s.objects_at(name_in_whole(area, timelines_prefix)).size() == 1U);
    BOOST_TEST(s.count_at("latest") == 501);
}

BOOST_AUTO_TEST_CASE(a_note_is_read_back_unless_it_is_damaged) {
    origin_state head{replica_id{7}, 31, run_hash{99}};
    timeline_note note{
        3, "oslo", {1'000, false, {}, {head}, {}}, {{head, 28, 40, 3, 2, {run_hash{5}}}}};
    bytes content = encode(note);
    BOOST_TEST((must_be(decode_timeline_note(content)) == note));
    for (std::byte& one : content) {
        one ^= std::byte{1};
        BOOST_TEST(!decode_timeline_note(content));
        one ^= std::byte{1};
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::sim
