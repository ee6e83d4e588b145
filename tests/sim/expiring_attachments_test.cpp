#include "tests/sim/archiving_office.hpp"
#include "tests/sim/attaching.hpp"

// An archived file expires with the last backup and moment that needs it.
namespace weft::sim::expiring_attachments_tests {
namespace {

// In both areas, "scan" is attached, backed up and given up. "photo" stays.
struct office_with_old_scan : archiving_office {
    office_with_old_scan() {
        for (const char* area : areas) {
            scan = attach(area, "scan", 1'000);
            photo = attach(area, "photo", 2'000);
        }
        must_be(backup(hub, {.name = "first"}));
        for (const char* area : areas) give_up(area, "scan");
        must_be(backup(hub, {.name = "second"}));
        run_ms(5'000);
    }

    attachment attach(std::string_view area, const char* key, std::size_t size) {
        const attachment out = attach_in(*this, hub, area, key, noise_of(size, size));
        run_ms(5'000);
        return out;
    }
    void give_up(std::string_view area, std::string_view key) {
        must_be(hub->area(area).remove(key));
        BOOST_REQUIRE(must_be(collect_attachments(hub->area(area), {.unused_ms = 0})).freed == 1U);
        run_ms(5'000);
    }
    // Keeps the newest `count` full backups. Each call comes after the wait of the one before.
    result<expiry_report> keep(std::uint64_t count, bool dry_run = false) {
        later_ms += 2 * expiry_wait_ms;
        return expire(*store.open(), std::nullopt, count, driver_of(*hub).wall_ms() + later_ms,
                      dry_run);
    }
    [[nodiscard]] std::ptrdiff_t archived_parts() const {
        return std::ranges::count_if(store.objects, [](const auto& one) {
            return one.first.contains("attachments/parts/") && !one.first.contains(expired_prefix);
        });
    }
    void expect_restorable(const restore_options& how, const attachment& what) {
        restore_report told;
        host& copy = restored(how, &told);
        BOOST_TEST(told.lost_attachments == 0U);
        for (const char* area : areas)
            BOOST_TEST((read_in(*this, copy, area, what) == noise_of(what.size, what.size)));
    }

    static constexpr std::array areas{"", "site"};
    attachment scan;
    attachment photo;
    std::uint64_t later_ms = 0;
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(expiring_attachments, office_with_old_scan)

BOOST_AUTO_TEST_CASE(a_file_goes_with_the_last_backup_that_has_it) {
    for (int call = 0; call < 2; ++call) BOOST_TEST(must_be(keep(2)).attachments.empty());
    expect_restorable({.when = {"first"}}, scan);
    BOOST_TEST(must_be(keep(1, true)).attachments == std::vector(2, scan.sha256));
    must_be(keep(1));
    BOOST_TEST(archived_parts() == 4);
    must_be(keep(1));
    BOOST_TEST(archived_parts() == 2);
    expect_restorable({}, photo);
    expect_verified();
    sim_time time(timeline(), 0, 0);
    for (const verified_moment& one : must_be(verify_archive(*store.open(), time, "")))
        BOOST_TEST(one.unarchived_attachments.empty());
}

BOOST_AUTO_TEST_CASE(a_file_that_only_a_moment_has_stays) {
    attachment brief;
    for (const char* area : areas) brief = attach(area, "brief", 3'000);
    const std::string then = now();
    for (const char* area : areas) give_up(area, "brief");
    for (int call = 0; call < 2; ++call) must_be(keep(1));
    expect_restorable({.when = {then}}, brief);
}

BOOST_AUTO_TEST_CASE(all_files_stay_while_changes_are_missing) {
    unpack_parcels();
    const std::vector<std::string> earlier = objects_at(runs_prefix);
    const attachment brief = attach("", "brief", 3'000);
    unpack_parcels();
    std::vector<std::string> away;
    for (const std::string& name : objects_at(runs_prefix)) {
        if (!std::ranges::contains(earlier, name)) away.push_back(name);
    }
    give_up("", "brief");
    for (const std::string& name : away) store.objects.erase(name);
    for (int call = 0; call < 2; ++call) {
        const expiry_report told = must_be(keep(1));
        BOOST_TEST(told.doubt.contains("changes are missing"));
        BOOST_TEST(!std::ranges::contains(told.attachments, brief.sha256));
    }
}

BOOST_AUTO_TEST_CASE(a_file_that_is_attached_again_between_the_calls_stays) {
    must_be(keep(1));
    for (const char* area : areas) attach(area, "again", scan.size);
    BOOST_TEST(std::ranges::none_of(must_be(marked_objects(*store.open())),
                                    [](const auto& one) { return one.contains("attachments/"); }));
    for (int call = 0; call < 2; ++call) must_be(keep(1));
    expect_restorable({}, scan);
}

BOOST_AUTO_TEST_CASE(the_running_archiver_stores_a_deleted_file_again) {
    for (int call = 0; call < 2; ++call) must_be(keep(1));
    BOOST_TEST(archived_parts() == 2);
    for (const char* area : areas) attach(area, "again", scan.size);
    expect_restorable({}, scan);
    expect_verified();
}

BOOST_AUTO_TEST_CASE(nothing_is_deleted_if_a_state_cannot_be_read) {
    must_be(keep(1));
    for (auto& [name, content] : store.objects) {
        if (name.contains(states_prefix) && !name.contains(expired_prefix))
            content.back() ^= std::byte{1};
    }
    BOOST_TEST(fails_with(keep(1), errc::log_damaged, "nothing was deleted"));
    BOOST_TEST(archived_parts() == 4);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim::expiring_attachments_tests
