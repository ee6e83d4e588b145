// Parcels and merges: few objects, in which nothing is lost.
#include "tests/sim/archiving_office.hpp"

namespace weft::sim {
namespace {

BOOST_AUTO_TEST_SUITE(parcels_and_merges)

std::vector<std::string> stored_at(const archiving_office& s, std::string_view prefix) {
    std::vector<std::string> out;
    for (const auto& [name, content] : s.store.objects) {
        if (name.starts_with(prefix)) out.push_back(name);
    }
    return out;
}

BOOST_AUTO_TEST_CASE(a_round_of_many_areas_is_one_object) {
    archiving_office s;
    std::size_t before = s.store.objects.size();
    for (int round = 0; round < 3; ++round) {
        for (int i = 0; i < 20; ++i) s.add_in(s.hub, "site:" + std::to_string(i));
        s.run_ms(400);
    }
    s.run_ms(400);
    BOOST_TEST(s.store.objects.size() - before <= 8U);
    s.expect_verified();
    BOOST_TEST(s.count_in(s.restored({}), "site:19") == 3);
}

BOOST_AUTO_TEST_CASE(each_moment_and_backup_outlives_the_merges) {
    archiving_office s;
    std::vector<std::string> times;
    for (int turn = 1; turn <= 20; ++turn) {
        for (int i = 0; i < 5; ++i) {
            s.add_in(s.hub, "a");
            add_to(s.hub, "n");
            s.run_ms(300);
        }
        if (turn == 3 || turn == 9) {
            must_be(
                s.backup(s.hub, {.kind = turn == 3 ? backup_kind::full : backup_kind::incremental,
                                 .name = "turn" + std::to_string(turn)}));
        }
        times.push_back(s.now());
    }
    s.run_ms(200'000);
    BOOST_TEST(stored_at(s, "").size() < 45U); // of 100 rounds with four objects each
    s.expect_verified();
    for (std::size_t turn : {1U, 7U, 20U}) {
        host& then = s.restored({.when = {times[turn - 1]}});
        BOOST_TEST(s.count_in(then, "a") == 5 * static_cast<int>(turn));
        BOOST_TEST(count_of(then, "n") == 5 * static_cast<int>(turn));
    }
    must_be(s.backup(s.hub, {}));
    s.run_ms(3'000);
    std::uint64_t now_ms = driver_of(*s.hub).wall_ms();
    s.hub.kill(false);
    must_be(expire(*s.store.open(), now_ms - *parse_time(times[4], now_ms), 1, now_ms, false));
    must_be(expire(*s.store.open(), now_ms - *parse_time(times[4], now_ms) + 2 * expiry_wait_ms, 1,
                   now_ms + 2 * expiry_wait_ms, false));
    BOOST_TEST(s.count_in(s.restored({.when = {"turn9"}}), "a") == 45);
    s.expect_verified();
}

BOOST_AUTO_TEST_CASE(a_reader_finds_what_was_merged_after_it_listed) {
    archiving_office s;
    for (int i = 0; i < 12; ++i) {
        add_to(s.hub, "n");
        s.run_ms(500);
    }
    s.hub.kill(false);
    auto store = s.store.open();
    archive_reader archive = must_be(archive_reader::open(*store));
    for (const merge_step& step : must_be(plan_merges(*store, ""))) {
        for (const std::string& name : must_be(merge_objects(*store, step)))
            s.store.objects.erase(name);
    }
    BOOST_TEST(stored_at(s, runs_prefix).size() == 1U);
    rebuilt_state built = must_be(rebuild(archive, must_be(archive.latest()), true));
    BOOST_TEST((built.changes == 13U && built.compared)); // with the note of the archive's id
}

// A process may die after any call, and several may merge the same objects.
BOOST_AUTO_TEST_CASE(a_merge_may_end_at_any_call) {
    archiving_office s;
    for (int i = 0; i < 10; ++i) {
        s.add_in(s.hub, "a");
        s.run_ms(300);
    }
    s.run_ms(1'000);
    s.hub.kill(false);
    auto store = s.store.open();
    for (std::uint64_t calls = 1; !stored_at(s, parcels_prefix).empty(); ++calls) {
        s.store.ends_at = s.store.changes + calls;
        for (const merge_step& step : must_be(plan_parcel_merges(*store, 0, 0))) {
            for (const auto& name :
                 merge_objects(*store, step).value_or(std::vector<std::string>{}))
                (void)store->remove(name);
        }
        s.store.ends_at = UINT64_MAX;
        s.expect_verified();
        sim_directory into(fresh_facts(90));
        BOOST_TEST(must_be(s.restore_to(into, {.dry_run = true})).changes ==
                   11U); // one is the archive's id
    }
}

BOOST_AUTO_TEST_CASE(a_damaged_parcel_is_named_and_its_runs_come_again) {
    archiving_office s;
    s.add_in(s.hub, "a");
    s.run_ms(2'000);
    std::string parcel = stored_at(s, parcels_prefix).front();
    s.store.objects[parcel][30] ^= std::byte{1};
    s.add_in(s.hub, "b");
    s.run_ms(2'000);
    BOOST_TEST(s.archive_of_hub().error.empty());
    sim_directory into(fresh_facts(90));
    BOOST_TEST(s.restore_to(into, {}).error().detail.find(parcel) != std::string::npos);
    BOOST_TEST(must_be(check_objects(*s.store.open())).damaged.size() == 1U);
    s.store.objects.erase(parcel);
    must_be(s.hub.stop());
    s.start(s.hub);
    s.run_ms(10'000);
    BOOST_TEST(s.count_in(s.restored({}), "a") == 1);
}

BOOST_AUTO_TEST_CASE(no_bytes_of_a_parcel_are_trusted) {
    story s;
    store_contents store(s.timeline(), 1);
    object_set all{{"area-names/a", {}}, {"runs/x", bytes(5)}};
    std::string name = must_be(put_parcel(*store.open(), all, 7, 0));
    const bytes& whole = store.objects.at(name);
    BOOST_CHECK(must_be(open_parcel(name, whole)) == all);
    for (std::size_t size = 0; size < whole.size(); ++size)
        BOOST_TEST(!open_parcel(name, byte_view(whole).first(size)));
    for (std::size_t at = 0; at < parse_parcel_name(name)->index_bytes; ++at) {
        bytes changed = whole;
        changed[at] ^= std::byte{0x10};
        BOOST_TEST(!open_parcel(name, changed));
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::sim
