// The upkeep of an archive whose member never runs for long, and files that others put into it.
#include "recovery/archive/foreign_objects.hpp"
#include "tests/sim/archiving_office.hpp"

#include <boost/test/unit_test.hpp>

namespace weft::sim {
namespace {

BOOST_AUTO_TEST_SUITE(brief_runs)

constexpr std::int64_t brief_hour_ms = 3'600'000;
constexpr std::int64_t brief_day_ms = 24 * brief_hour_ms;

// The age of the oldest backup, batch of marks or parcel.
std::int64_t oldest_age_ms(archiving_office& s) {
    const std::uint64_t now_ms = s.hub->wall_ms();
    std::uint64_t oldest_ms = now_ms;
    for (const auto& [name, content] : s.store.objects) {
        const std::string_view inner = name_in_area(name);
        if (auto marks = parse_mark_batch_name(inner))
            oldest_ms = std::min(oldest_ms, marks->first_ms);
        if (auto parcel = parse_parcel_name(inner))
            oldest_ms = std::min(oldest_ms, parcel->made_ms);
        if (inner.starts_with(backups_prefix))
            oldest_ms = std::min(oldest_ms, must_be(decode_manifest(content)).made_ms);
    }
    return static_cast<std::int64_t>(now_ms - oldest_ms);
}

void run_for_a_month(std::string_view area, std::int64_t run_ms) {
    constexpr std::int64_t hours = 30 * brief_day_ms / brief_hour_ms;
    archiving_office s;
    must_be(s.hub.stop());
    s.hub.options().archive.interval_ms = 10'000;
    s.hub.options().backups = {.every_ms = brief_day_ms,
                               .full_every_ms = 2 * brief_day_ms - brief_hour_ms,
                               .keep_days = 5};
    std::set<std::string> made;
    const instant began = s.timeline().now();
    for (std::int64_t hour = 1; hour <= hours; ++hour) {
        s.run_ms(began.after_ms(hour * brief_hour_ms).ms_since(s.timeline().now()));
        s.start(s.hub);
        s.add_in(s.hub, area);
        s.run_ms(run_ms);
        must_be(s.answer<void>([&](const auto& done) { s.hub->close_then(done); }));
        must_be(s.hub.stop());
        for (std::string& name : s.objects_at(backups_prefix)) made.insert(std::move(name));
    }
    BOOST_TEST(made.size() == 30U);
    for (const char* event :
         {"backup.failed", "backup.not_expired", "archive.failed", "archive.not_merged"})
        BOOST_TEST(s.hub.count(event) == 0U, event);
    // Each run has written a pack and marks, for each area.
    BOOST_TEST(s.store.objects.size() < (area.empty() ? 80U : 200U));
    s.expect_verified();
    BOOST_TEST(s.count_in(s.restored({}), area) == hours);
    s.start(s.hub);
    BOOST_TEST(s.count_in(s.restored({.when = {time_text(s.hub->wall_ms() - 5 * brief_day_ms +
                                                         brief_hour_ms / 2)}}),
                          area) == hours - 5 * brief_day_ms / brief_hour_ms);
    // The five days, the two back to a full backup, the day since the last expiry, and one between its two
    // steps.
    BOOST_TEST(oldest_age_ms(s) <= 9 * brief_day_ms);
    for (const std::string& name : s.objects_at(name_in_whole(area, runs_prefix)))
        BOOST_TEST(parse_pack_name(name_in_area(name))->first > std::uint64_t{20} * 24, name);
    for (const auto& [name, content] : s.store.objects) BOOST_TEST(!has_foreign_name(name), name);
}

BOOST_AUTO_TEST_CASE(a_second_in_each_hour_keeps_the_archive_in_order) {
    run_for_a_month("", 1'000);
    run_for_a_month("site", 1'000);
}

BOOST_AUTO_TEST_CASE(the_close_does_what_the_run_had_no_time_for) { run_for_a_month("site", 0); }

BOOST_AUTO_TEST_CASE(a_close_never_writes_a_backup_without_some_areas) {
    std::set<std::size_t> outcomes;
    for (std::int64_t slow_ms = 2; slow_ms < 120; slow_ms += 9) {
        archiving_office s;
        for (int i = 0; i < 14; ++i) s.add_in(s.hub, "site" + std::to_string(i));
        must_be(s.hub.stop());
        s.hub.options().backups = {.every_ms = brief_day_ms};
        s.store.slow_ms = slow_ms;
        s.start(s.hub);
        must_be(s.answer<void>([&](const auto& done) { s.hub->close_then(done); }));
        for (const verified_moment& one : s.problems())
            BOOST_ERROR(slow_ms << ": " << one.problem->detail);
        outcomes.insert(s.objects_at(backups_prefix).size());
    }
    BOOST_TEST(outcomes.size() == 2U);
}

BOOST_AUTO_TEST_CASE(the_last_member_by_name_makes_the_backup_at_its_close) {
    archiving_office s;
    host& last = s.add("last", {});
    last.set_archive(s.store.environment());
    last.options().join = {"sim:hub"};
    last.options().backups = {.url = "sim", .every_ms = brief_day_ms};
    s.add_in(s.hub, "");
    s.start(last);
    s.run_ms(3'000);
    s.hub.kill(true);
    s.store.objects["turns/" + to_hex(std::uint64_t{1})] =
        bytes(8, std::byte{'x'}); // a claim that nobody renews
    s.store.slow_ms = 30;
    must_be(s.answer<void>([&](const auto& done) { last->close_then(done); }));
    BOOST_TEST(s.objects_at(backups_prefix).size() == 1U);
}

BOOST_AUTO_TEST_CASE(foreign_files_are_named_and_never_deleted) {
    archiving_office s;
    auto back_up_more = [&] {
        s.add_in(s.hub, "");
        s.add_in(s.hub, "site");
        must_be(s.backup(s.hub, {}));
        s.run_ms(2'000);
        s.unpack_parcels();
    };
    back_up_more();
    object_set foreign;
    for (const auto& [name, content] : s.store.objects) {
        const std::string folder = name.substr(0, name.rfind('/') + 1);
        for (const std::string& other :
             {folder + "desktop.ini", folder + "Recycle/" + std::string(32, 'a')})
            foreign[other] = bytes(40, std::byte{7});
        if (!name_in_area(name).starts_with(backups_prefix))
            foreign[name + ".sync-conflict-1"] = content;
    }
    foreign["backups/README"] = bytes(40, std::byte{7});
    s.store.objects.insert(foreign.begin(), foreign.end());
    back_up_more();
    for (int hours : {0, 2}) {
        s.run_ms(hours * brief_hour_ms);
        must_be(expire(*s.store.open(), 0, 1, s.hub->wall_ms(), false));
    }
    BOOST_TEST(must_be(list_backups(*s.store.open())).size() == 1U);
    BOOST_TEST(!delete_backup(*s.store.open(), "desktop.ini", s.hub->wall_ms()).has_value());
    s.expect_verified();
    BOOST_TEST(s.count_in(s.restored({}), "site") == 2);
    BOOST_TEST(must_be(check_objects(*s.store.open())).foreign.size() == foreign.size());
    for (const auto& [name, content] : foreign) BOOST_TEST(s.store.objects.contains(name), name);
}

BOOST_AUTO_TEST_CASE(a_damaged_backup_is_not_taken_for_a_foreign_file) {
    archiving_office s;
    s.add_in(s.hub, "");
    must_be(s.backup(s.hub, {.name = "v1.2"}));
    bytes& manifest = s.store.objects.at("backups/v1.2");
    bytes flipped = manifest;
    flipped.front() ^= std::byte{1};
    for (const bytes& damaged : {flipped, bytes(manifest.size()), bytes()}) {
        manifest = damaged;
        BOOST_TEST(s.problems().size() == 1U);
        BOOST_TEST(!expire(*s.store.open(), 0, 1, s.hub->wall_ms(), false).has_value());
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::sim
