#include "tests/sanitized.hpp"
#include "tests/sim/area_world.hpp"
#include "tests/sim/story.hpp"

namespace weft::sim {
namespace {

void run_area_world(const world_options& options) {
    area_world world(options);
    world.run();
    std::string wrong;
    for (const std::string& one : world.found()) wrong += one + "; ";
    BOOST_TEST(world.converged(), wrong << "replay: ./dev sim " << command_line(options));
}

// The features are named, so that a seed stays the same world when `all` grows.
world_options world_of_members(std::uint64_t seed, const std::set<std::size_t>& only_steps = {}) {
    world_options out{.seed = seed, .areas = true};
    out.features = *parse_features(
        "documents,expiry,archive,replace,rollback,majority,guards,messages,metered,newcomers");
    if (!only_steps.empty()) out.events = only_steps;
    return out;
}

world_options world_of_all(std::uint64_t seed) {
    world_options out = world_of_members(seed);
    out.features.insert({feature::attachments, feature::devices, feature::revert, feature::outage,
                         feature::compaction});
    return out;
}

// Runs the seeds 1 to `all`. In parts it runs `few` of them, and others with each tests/seed.
void run_area_worlds(world_options options, std::uint64_t all, std::uint64_t few) {
    std::uint64_t step = tests::in_parts ? all / few : 1;
    for (options.seed = 1 + tests::this_turn() % step; options.seed <= all; options.seed += step)
        run_area_world(options);
}

struct sites : story {
    host& open_gateway(const std::string& name, const std::vector<std::string>& areas) {
        host& fresh = add(name, {"office"});
        fresh.options().hold = areas;
        start(fresh);
        return fresh;
    }
    static void add_in(host& at, std::string_view area, std::int64_t by = 1) {
        auto done = at->area(area).counter("n").increment(by);
        BOOST_REQUIRE_MESSAGE(done, to_string(done ? error{} : done.error()));
    }
    // -1 if it cannot be read.
    static std::int64_t count_in(host& at, std::string_view area) {
        return at->area(area).counter("n").read().value_or(-1);
    }
    void expect_count(host& at, std::string_view area, std::int64_t wanted) {
        BOOST_TEST_INFO_SCOPE(at.name() << " reads " << wanted << " in '" << area << "'");
        wait_until([&] { return count_in(at, area) == wanted; }, 60'000);
    }
};

// A member moves 5 from one area to another. Its disk fails from its Nth operation on, and then the power
// does. Returns whether the change was acknowledged before.
bool cut_power_in_change(const std::vector<std::string>& areas, sync_policy sync,
                         std::uint64_t operation, std::uint64_t crash_seed) {
    simulation s({.seed = crash_seed});
    host& one = s.add({.name = "office", .sync = sync});
    story::start(one);
    for (const std::string& area : areas) sites::add_in(one, area, 10);
    BOOST_REQUIRE(one.stop());
    story::start(one);
    one.set_disk_fault(sim_fault{operation, errc::io_failed, true});
    auto made = one->transact(areas, [&](transaction& t) {
        (void)t.area(areas[0]).counter("n").decrement(5);
        (void)t.area(areas[1]).counter("n").increment(5);
    });
    auto acknowledged = std::make_shared<bool>(false);
    if (made) {
        made->when(ack_level::disk(), 5'000,
                   [acknowledged](const result<void>& done) { *acknowledged = done.has_value(); });
    }
    (void)s.run_until([&] { return *acknowledged || one.failed(); }, 6'000);
    one.kill(true);
    one.set_disk_fault(std::nullopt);
    story::start(one);
    std::int64_t from = sites::count_in(one, areas[0]);
    std::int64_t to = sites::count_in(one, areas[1]);
    BOOST_TEST(((from == 5 && to == 15) || (from == 10 && to == 10 && !*acknowledged)),
               "'" << areas[0] << "' has " << from << " and '" << areas[1] << "' " << to
                   << ": policy " << to_string(sync) << ", operation " << operation << ", seed "
                   << crash_seed);
    return *acknowledged;
}

} // namespace

BOOST_AUTO_TEST_SUITE(simulated_areas)

BOOST_AUTO_TEST_CASE(a_gateway_shares_its_area_with_the_office_and_has_no_other) {
    sites s;
    host& office = s.open("office", {});
    s.add_in(office, "site:42", 1);
    s.add_in(office, "site:7", 7);
    host& gateway = s.open_gateway("gw42", {"site:42"});
    s.expect_count(gateway, "site:42", 1);
    s.add_in(gateway, "site:42", 2);
    s.add_in(gateway, "", 4);
    s.expect_count(office, "site:42", 3);
    s.expect_count(office, "", 4);
    auto other = gateway->area("site:7").counter("n").read();
    BOOST_REQUIRE(!other);
    BOOST_TEST((other.error().code == errc::not_held));
    BOOST_TEST(other.error().detail.find("office") != std::string::npos);
    BOOST_TEST(
        (gateway->area("site:42").status()->digest == office->area("site:42").status()->digest));
}

BOOST_AUTO_TEST_CASE(members_have_what_the_model_says_of_the_areas_that_they_hold) {
    run_area_worlds({.areas = true}, 200, 10);
}

BOOST_AUTO_TEST_CASE(changes_of_all_living_members_reach_the_office_after_a_disk_is_lost) {
    run_area_worlds({.areas = true, .one_disk_lost = true}, 500, 10);
}

BOOST_AUTO_TEST_CASE(nothing_is_lost_where_features_meet) {
    run_area_worlds({.areas = true, .features = *parse_features("all")}, 16, 4);
    // An area stayed blocked for a fork that had healed through another member.
    run_area_world(world_of_members(333));
}

BOOST_AUTO_TEST_CASE(absent_members_devices_and_the_archive_get_everything_despite_compactions) {
    run_area_worlds(
        {.areas = true, .features = *parse_features("expiry,archive,devices,compaction")}, 16, 4);
}

// Without steps the common area has no text, which would show that no member is of an old release.
BOOST_AUTO_TEST_CASE(a_restored_office_counts_the_offices_that_are_away) {
    run_area_worlds({.events = std::set<std::size_t>(),
                     .areas = true,
                     .features = *parse_features("archive,devices,outage")},
                    24, 8);
}

BOOST_AUTO_TEST_CASE(a_reset_reaches_a_member_over_links_that_are_blocked_already) {
    run_area_world(world_of_members(1990125, {12}));
    run_area_world(world_of_members(1990140, {25, 27}));
}

BOOST_AUTO_TEST_CASE(a_backup_after_a_state_transfer_is_not_dated_before_it) {
    run_area_world(world_of_members(1990263, {2, 6, 18, 21, 60, 62, 113, 114, 116, 138}));
}

BOOST_AUTO_TEST_CASE(a_part_waits_for_a_link_that_has_just_ended) {
    run_area_world(world_of_members(36001389));
}

BOOST_AUTO_TEST_CASE(a_kept_file_outlives_a_power_cut_of_all_members) {
    world_options options = world_of_members(41000122);
    options.features.insert({feature::attachments, feature::devices, feature::revert});
    run_area_world(options);
}

BOOST_AUTO_TEST_CASE(the_archive_leaves_changes_to_a_slow_line_that_brings_them) {
    run_area_world(world_of_all(930600));
}

BOOST_AUTO_TEST_CASE(a_holder_that_only_the_archive_names_holds_up_no_expiry) {
    run_area_world(world_of_all(930011));
}

BOOST_AUTO_TEST_CASE(a_reference_leaves_only_with_a_durable_entry) {
    run_area_world(world_of_all(931504));
}

// The common area takes the site's share of the cache just before the end. The site notices that when its
// release is called off, and packs keys.
BOOST_AUTO_TEST_CASE(an_area_packs_no_key_into_a_closed_folder) {
    sites s;
    s.open("office", {});
    host& gateway = s.add("gw", {"office"});
    gateway.options().hold = {"site"};
    gateway.options().cache_bytes = 100'000;
    s.start(gateway);
    s.expect_count(gateway, "site", 0);
    s.cut("gw", "office");
    auto fill = [&](const char* name) {
        replica area = gateway->area(name);
        for (int key = 0; key < 200; ++key)
            area.lww_register<std::string>(std::to_string(key)).set(std::string(500, 'x')).value();
    };
    fill("site");
    result<void> released;
    gateway->release("site", 60'000, [&](result<void> how) { released = std::move(how); });
    s.run_ms(1'000);
    fill("");
    gateway.kill(false);
    BOOST_TEST(!released);
    s.start(gateway);
    BOOST_TEST(gateway->area("site").keys("").value().size() == 200U);
}

BOOST_AUTO_TEST_CASE(an_area_whose_hold_has_failed_is_not_held) {
    sites s;
    host& office = s.open("office", {});
    s.add_in(office, "site");
    host& gateway = s.open_gateway("gw", {""});
    s.run_ms(3'000);
    gateway.directory().fail(sim_fault{});
    BOOST_TEST((gateway->hold("site").error().code == errc::io_failed));
    gateway.directory().fail(std::nullopt);
    s.run_ms(3'000);
    BOOST_TEST(gateway->areas().value().empty());
    BOOST_REQUIRE(gateway->hold("site"));
    s.expect_count(gateway, "site", 1);
}

BOOST_AUTO_TEST_CASE(a_device_heals_after_a_failed_reset_and_offers_the_last_copy_of_a_file) {
    for (std::uint64_t seed : {41000315U, 41000635U}) {
        world_options options = world_of_members(seed);
        options.features.insert({feature::attachments, feature::devices, feature::revert});
        run_area_world(options);
    }
}

BOOST_AUTO_TEST_CASE(devices_are_right_about_an_office_with_an_empty_disk) {
    // The archive has the original; it has it behind a hole; the office awaits the area; only a state shows a
    // fork.
    for (std::uint64_t seed : {39001557U, 39001633U, 39001360U, 39001653U}) {
        world_options options = world_of_members(seed);
        options.features.insert({feature::attachments, feature::devices, feature::revert});
        run_area_world(options);
    }
}

BOOST_AUTO_TEST_CASE(nothing_is_lost_in_encrypted_directories) {
    run_area_worlds({.areas = true, .encrypted = true}, 40, 2);
    run_area_worlds(
        {.areas = true, .features = *parse_features("archive,replace"), .encrypted = true}, 8, 1);
}

BOOST_AUTO_TEST_CASE(no_default_replaces_a_setting_at_members_that_have_just_joined) {
    run_area_worlds({.areas = true, .features = *parse_features("guards,newcomers")}, 200, 10);
}

// The only office lost its disk before it had written in the common area, and its archive refused it.
BOOST_AUTO_TEST_CASE(an_archive_knows_its_office_after_a_lost_disk) {
    run_area_world(
        {.seed = 1169, .areas = true, .features = *parse_features("expiry,archive,rollback")});
}

BOOST_AUTO_TEST_CASE(seeds_that_found_something_stay_good) {
    for (const auto& one : seeds::area_regressions)
        run_area_world({.seed = one.seed, .areas = true});
    for (const auto& one : seeds::lost_disk_regressions)
        run_area_world({.seed = one.seed, .areas = true, .one_disk_lost = true});
}

BOOST_AUTO_TEST_CASE(one_seed_gives_one_world) {
    auto trace_of = [] {
        area_world world({.seed = 2, .areas = true});
        world.run();
        return world.trace_hash();
    };
    BOOST_TEST(trace_of() == trace_of());
}

// The clone has the facts of the original's disk, so it cannot know that it is a copy.
BOOST_AUTO_TEST_CASE(a_cloned_disk_that_writes_in_one_area_stops_that_area_alone) {
    sites s;
    host& office = s.open("office", {});
    host& gateway = s.open_gateway("gw", {"site:1", "site:2"});
    for (const char* area : {"", "site:1", "site:2"}) {
        s.expect_count(gateway, area, 0);
        s.add_in(gateway, area);
        s.expect_count(office, area, 1);
    }
    BOOST_REQUIRE(gateway.stop());
    auto clone = gateway.directory().copy(gateway.directory().facts());
    s.start(gateway);
    s.add_in(gateway, "site:1", 10);
    s.expect_count(office, "site:1", 11);
    BOOST_REQUIRE(gateway.stop());

    gateway.directory().restore_in_place(*clone);
    s.cut("gw", "office");
    s.start(gateway);
    s.add_in(gateway, "site:1", 100);
    s.run_ms(2'000);
    s.network().heal_all();
    s.wait_until([&] {
        auto tells_fork = [](const log_event& e) {
            return e.text.find("dot_reused") != std::string::npos &&
                   e.text.find("site:1") != std::string::npos;
        };
        return std::ranges::any_of(office.events(), tells_fork) ||
               std::ranges::any_of(gateway.events(), tells_fork);
    });
    for (const char* area : {"", "site:2"}) {
        s.add_in(gateway, area);
        s.add_in(office, area);
        s.expect_count(office, area, 3);
        s.expect_count(gateway, area, 3);
    }
    // A change in both areas does not hold up the healthy one.
    BOOST_REQUIRE(gateway->transact({"site:1", "site:2"}, [](transaction& t) {
        (void)t.area("site:1").counter("n").increment();
        (void)t.area("site:2").counter("n").increment();
    }));
    s.expect_count(office, "site:2", 4);
    BOOST_TEST(s.count_in(office, "site:1") == 11);
    auto listed = office->areas();
    for (const area_status& area : *listed) {
        if (area.name == "site:2") BOOST_TEST((area.state == area_state::here));
    }
}

BOOST_AUTO_TEST_CASE(a_power_cut_in_a_change_of_several_areas_leaves_all_or_nothing) {
    constexpr std::uint64_t operations_max = 100;
    std::uint64_t crashes = tests::in_parts ? 4 : 20;
    for (const char* first : {"site:1", ""}) {
        for (sync_policy sync : {sync_policy::commit, sync_policy::interval, sync_policy::none}) {
            bool acknowledged = false;
            for (std::uint64_t n = 0; !acknowledged; ++n) {
                BOOST_REQUIRE(n < operations_max);
                for (std::uint64_t seed = 1; seed <= crashes; ++seed)
                    acknowledged = cut_power_in_change({first, "site:2"}, sync, n, seed);
            }
        }
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
