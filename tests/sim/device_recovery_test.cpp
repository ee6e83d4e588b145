#include "tests/run_forger.hpp"
#include "tests/sanitized.hpp"
#include "tests/sim/attaching.hpp"
#include "tests/sim/device_story.hpp"
#include "tests/sim/device_world.hpp"
#include "tests/sim/restoring_story.hpp"

// The ways out of devices: waits, resets, restores, and a liar's fork.
namespace weft::sim {
namespace {

// "tab" has three changes that wait for a grant. It dials `addresses`.
struct waiting_story : device_story {
    explicit waiting_story(std::vector<std::string> addresses = {})
        : tab(open_device("tab", {.write = {"a"}}, std::move(addresses))) {
        add_in(hub, "a", 100);
        expect_count(tab, "a", 100);
        BOOST_REQUIRE(
            tab->on_waiting([this](const std::vector<device_wait>& all) { told.push_back(all); }));
        partition(std::array{tab.name()}, sim_partition::stall);
        run_ms(10'000);
        for (int i = 0; i < 3; ++i) add_in(tab, "a");
        grant("tab", {.read = {"a"}});
        run_ms(100);
        network().heal_all();
        wait_until([this] { return !told.empty(); });
        run_ms(3'000);
    }

    std::vector<std::vector<device_wait>> told;
    host& tab;
};

} // namespace

BOOST_AUTO_TEST_SUITE(devices_ways_out)

BOOST_AUTO_TEST_CASE(the_application_hears_when_changes_wait_and_when_they_go_on) {
    waiting_story s;
    BOOST_REQUIRE(s.told.size() == 1U);
    BOOST_TEST((s.told[0].at(0).area == "a" && s.told[0].at(0).why.code == errc::forbidden));
    s.grant("tab", {.write = {"a"}});
    s.wait_until([&] { return s.told.back().empty(); });
    s.expect_count(s.hub, "a", 103);
    BOOST_REQUIRE(s.hub->revoke_device("tab"));
    s.run_ms(120'000);
    BOOST_REQUIRE(s.told.size() == 3U);
    BOOST_TEST((s.told[2].at(0).area.empty() &&
                s.told[2].at(0).why.detail.find("revoked") != std::string::npos));
    BOOST_TEST((s.hub->on_waiting([](const auto&) {}).error().code == errc::invalid_argument));
}

BOOST_AUTO_TEST_CASE(changes_that_are_given_up_stay_listed_until_they_are_retried_or_dropped) {
    for (void_action what : {void_action::retry, void_action::drop}) {
        waiting_story s;
        BOOST_TEST(must_be(reset_in(s, s.tab, {.dry_run = true})).listed == 3U);
        BOOST_TEST(s.count_in(s.tab, "a") == 103);
        reset_summary done = must_be(reset_in(s, s.tab));
        BOOST_TEST(
            (done.from == "hub" && done.listed == 3U && done.written_again + done.kept == 0U));
        s.wait_until([&] { return s.told.back().empty(); });
        s.tab.kill(true);
        s.start(s.tab);
        s.grant("tab", {.write = {"a"}});
        s.run_ms(30'000);
        BOOST_TEST((s.count_in(s.tab, "a") == 100 && s.count_in(s.hub, "a") == 100));
        BOOST_TEST(listed_in(s, s.tab).size() == 3U);
        BOOST_TEST(reset_in(s, s.tab).error().detail.find("retry or drop") != std::string::npos);
        BOOST_TEST(settle_in(s, s.tab, what) == 3U);
        s.run_ms(3'000);
        BOOST_TEST(must_be(reset_in(s, s.tab)).listed == 0U);
        for (host* one : {&s.tab, &s.other})
            BOOST_TEST(s.count_in(*one, "a") == (what == void_action::retry ? 103 : 100));
    }
}

BOOST_AUTO_TEST_CASE(a_retry_replaces_concurrent_work_only_after_it_has_said_so) {
    waiting_story s;
    s.grant("tab", {.write = {"a"}});
    s.expect_count(s.hub, "a", 103);
    s.partition(std::array{s.tab.name()}, sim_partition::stall);
    BOOST_REQUIRE(s.tab->area("a").counter("n").remove());
    s.add_in(s.hub, "a", 5);
    s.grant("tab", {.read = {"a"}});
    s.run_ms(10'000);
    s.network().heal_all();
    s.expect_count(s.tab, "a", 5);
    BOOST_TEST(must_be(reset_in(s, s.tab)).listed == 1U);
    s.grant("tab", {.write = {"a"}});
    s.run_ms(5'000);
    BOOST_TEST(settle_in(s, s.tab, void_action::retry) == 0U);
    BOOST_TEST(listed_in(s, s.tab).at(0).why.find("others have changed") != std::string::npos);
    BOOST_TEST(s.count_in(s.tab, "a") == 108);
    BOOST_TEST(settle_in(s, s.tab, void_action::retry) == 1U);
    s.expect_count(s.hub, "a", 0);
}

BOOST_AUTO_TEST_CASE(a_device_that_the_backup_lacks_keeps_its_directory_under_a_new_cluster_name) {
    restoring_story s;
    s.keep_backup();
    host& late = s.device("late");
    s.add_in(late, "a");
    s.wait_until([&] { return s.count_in(s.hub, "a") == 101; });
    (void)s.restore_hub({.name = "hub"});
    s.expect_wait(late, "", "not known here");
    must_be(late.stop());
    late.options().invitation = must_be(s.hub->add_device("late", {{.write = {"a"}}})).invitation;
    s.start(late);
    s.wait_until([&] { return s.count_in(s.hub, "a") == 101; });
}

BOOST_AUTO_TEST_CASE(a_change_that_arrives_after_all_leaves_the_list) {
    device_story s;
    host& tab = s.open_device("tab", {.write = {"a"}}, {"sim:hub-door", "sim:other-door"});
    s.expect_count(tab, "a", 0);
    s.cut("hub", "other");
    s.cut("tab", "hub");
    s.add_in(s.other, "a", 100);
    s.expect_count(tab, "a", 100);
    s.add_in(tab, "a");
    s.expect_count(s.other, "a", 101);
    s.run_ms(1'000);
    s.other.kill(false);
    s.network().heal_all();
    s.run_ms(20'000);
    BOOST_TEST(reset_in(s, tab).error().detail.find("--accept-loss") != std::string::npos);
    BOOST_TEST(must_be(reset_in(s, tab, {.accept_loss = true, .write_again = true})).listed == 1U);
    BOOST_TEST(listed_in(s, tab).at(0).why.find("counts twice") != std::string::npos);
    s.start(s.other);
    s.expect_count(tab, "a", 101);
    BOOST_TEST(listed_in(s, tab).empty());
    BOOST_TEST(settle_in(s, tab, void_action::retry) == 0U);
}

BOOST_AUTO_TEST_CASE(changes_that_are_queued_at_the_member_are_not_written_twice) {
    device_story s;
    host& tab = s.machine_for("tab", s.invite("tab", {{.write = {"a"}}, {.bytes_per_s = 2'000}}));
    s.start(tab);
    s.expect_count(tab, "a", 0);
    tab.set_sync_ms(300,
                    300); // so the member has time between its snapshot and the end of the link
    for (int i = 0; i < 30; ++i) {
        BOOST_REQUIRE(tab->area("a").lww_register("k").set(std::string(1'000, 'x')));
        s.add_in(tab, "a");
        s.run_ms(100);
    }
    BOOST_TEST(must_be(reset_in(s, tab, {.write_again = true})).written_again > 0U);
    s.run_ms(120'000);
    BOOST_TEST((s.count_in(s.hub, "a") == 30 && s.count_in(tab, "a") == 30));
}

BOOST_AUTO_TEST_CASE(an_area_without_a_grant_is_discarded_with_its_changes) {
    waiting_story s;
    s.grant("tab", {});
    s.run_ms(5'000);
    BOOST_TEST(reset_in(s, s.tab).error().detail.find("release --accept-loss") !=
               std::string::npos);
    auto kept = answer_in<void>(s, [&](auto done) { s.tab->release("a", 1'000, done); });
    BOOST_TEST(kept.error().detail.find("--accept-loss") != std::string::npos);
    must_be(answer_in<void>(s, [&](auto done) { s.tab->discard("a", done); }));
    BOOST_TEST(s.tab->areas()->empty());
    BOOST_TEST(!answer_in<void>(s, [&](auto done) { s.hub->discard("a", done); }));
}

BOOST_AUTO_TEST_CASE(a_wait_for_an_area_without_a_grant_leaves_the_loop_idle) {
    waiting_story s;
    s.grant("tab", {});
    s.run_ms(5'000);
    auto events_so_far = [&] { return s.timeline().at({}, [] {}).number; };
    const std::uint64_t before = events_so_far();
    BOOST_TEST(!answer_in<void>(s, [&](const auto& done) { s.tab->release("a", 1'000, done); }));
    BOOST_TEST(events_so_far() - before < 5'000U);
}

BOOST_AUTO_TEST_CASE(a_revoked_device_can_erase_an_area_of_its_grants) {
    waiting_story s;
    auto discard = [&] {
        return answer_in<void>(s, [&](auto done) { s.tab->discard("a", done); });
    };
    BOOST_TEST(fails_with(discard(), errc::invalid_argument, "a grant names"));
    must_be(s.hub->revoke_device("tab"));
    s.run_ms(5'000);
    must_be(discard());
    BOOST_TEST(s.tab->areas()->empty());
}

BOOST_AUTO_TEST_CASE(a_file_that_a_restore_has_lost_does_not_count_as_kept) {
    restoring_story s;
    host& tab = s.device("tab");
    s.keep_backup();
    attachment last;
    auto kept = [&] {
        return answer_in<void>(
            s, [&](auto done) { when_kept(tab->area("a"), last, 1, 10'000, done); });
    };
    for (std::uint64_t i : {1U, 2U}) {
        last = attach_in(s, tab, "a", std::to_string(i), noise_of(1'000, i));
        must_be(kept());
    }
    s.restore_hub({.replace = "hub"});
    s.expect_wait(tab, "", "weft devices resume");
    BOOST_TEST(fails_with(kept(), errc::timed_out, "weft devices resume"));
    must_be(s.hub->resume_devices());
    s.expect_wait(tab, "a", "weft reset --area a");
    BOOST_TEST(fails_with(kept(), errc::timed_out, "weft reset --area a"));
    must_be(reset_in(s, tab, {.write_again = true}));
    must_be(kept());
    BOOST_TEST((read_in(s, s.hub, "a", last) == noise_of(1'000, 2)));
}

BOOST_AUTO_TEST_CASE(after_a_restore_and_a_reset_the_changes_of_a_device_are_there_once) {
    for (const restore_options& how :
         {restore_options{.replace = "hub"}, restore_options{.name = "hub"}}) {
        restoring_story s;
        host& tab = s.device("tab");
        s.keep_backup();
        s.add_in(tab, "a"); // it builds on nothing that is lost
        s.add_in(s.hub, "a", 1'000);
        s.add_in(s.hub, "later", 1'000);
        s.wait_until(
            [&] { return s.count_in(tab, "a") == 1'101 && s.count_in(tab, "later") == 1'000; });
        s.add_in(tab, "a", 10);
        s.wait_until([&] { return s.count_in(s.hub, "a") == 1'111; });

        BOOST_TEST(s.restore_hub(how).devices == 1U);
        s.expect_wait(tab, "", "weft devices resume");
        must_be(s.hub->resume_devices());
        s.expect_wait(tab, "a", "weft reset --area a");
        s.expect_wait(tab, "later", "weft reset --area later");
        reset_summary done = must_be(reset_in(s, tab, {.accept_loss = true, .write_again = true}));
        BOOST_TEST((done.written_again == 1U && done.listed == 0U && done.lost_operations == 1U));
        must_be(answer_in<reset_summary>(
            s, [&](auto then) { tab->area("later").reset({.accept_loss = true}, then); }));
        s.run_ms(30'000);
        for (host* one : {&s.hub, &tab})
            BOOST_TEST((s.count_in(*one, "a") == 111 && s.count_in(*one, "later") == 0));
        BOOST_TEST(tab->status()->device->waits.empty());
        must_be(tab.stop());
        s.start(tab);
        BOOST_TEST(s.count_in(tab, "a") == 111);
    }
}

BOOST_AUTO_TEST_CASE(a_restore_serves_no_device_before_an_operator_agrees) {
    restoring_story s;
    host& stolen = s.device("stolen");
    host& tab = s.device("tab");
    BOOST_TEST((s.hub->resume_devices().error().code == errc::not_found));
    s.keep_backup();
    must_be(s.hub->revoke_device("stolen"));
    (void)s.restore_hub({.replace = "hub"});
    s.hub.kill(true); // before the pause is in its log
    s.start(s.hub);
    host& joined = s.add("joined", {});
    joined.options().join = {"sim:hub"};
    joined.options().listen_devices = {"sim:joined-door"};
    s.start(joined);
    must_be(stolen.stop());
    stolen.options().peers = {"sim:hub-door", "sim:joined-door"};
    s.start(stolen);
    s.add_in(s.hub, "a");
    s.run_ms(60'000);
    for (host* one : {&s.hub, &joined})
        BOOST_TEST(((*one)->status()->devices.paused && (*one)->status()->devices.linked == 0U));

    must_be(joined->revoke_device("stolen"));
    must_be(joined->resume_devices());
    s.run_ms(1'000);
    s.hub.kill(true);
    s.start(s.hub);
    s.wait_until([&] { return s.count_in(tab, "a") == 101; });
    s.expect_wait(stolen, "", "revoked");
    BOOST_TEST(s.count_in(stolen, "a") == 100);
}

BOOST_AUTO_TEST_CASE(members_that_were_not_restored_go_on_serving_devices) {
    restoring_story s;
    host& second = s.add("second", {});
    second.options().join = {"sim:hub"};
    s.start(second);
    (void)s.device("tab");
    s.run_ms(10'000);
    s.keep_backup();
    (void)s.restore_hub({.replace = "hub"});
    s.run_ms(30'000);
    BOOST_TEST((s.hub->status()->digest == second->status()->digest));
    BOOST_TEST((s.hub->status()->devices.paused && !second->status()->devices.paused));
    second.kill(true);
    second.replace_directory(std::make_unique<sim_directory>(fresh_facts(78)));
    s.start(second);
    s.wait_until([&] { return second->status()->devices.paused; });
}

BOOST_AUTO_TEST_CASE(a_restore_to_an_earlier_time_keeps_the_revocations_of_the_archive) {
    restoring_story s;
    (void)s.device("stolen");
    (void)s.device("tab");
    std::string before = s.now();
    must_be(s.hub->revoke_device("stolen"));
    s.run_ms(3'000);
    host& copy = s.restored({.when = {before}});
    BOOST_TEST((copy->devices()->size() == 1U && copy->devices()->front().name == "tab"));
}

BOOST_AUTO_TEST_CASE(a_fork_by_a_device_is_named_and_mended_and_an_honest_device_loses_nothing) {
    restoring_story s;
    host& second = s.add("second", {});
    second.set_archive(s.store.environment());
    second.options().archive = s.hub.options().archive;
    second.options().join = {"sim:hub"};
    second.options().listen_devices = {"sim:second-door"};
    s.start(second);
    s.run_ms(10'000);
    host& tab = s.device("tab", {"sim:second-door"});
    const std::string invitation =
        must_be(s.hub->add_device("tab7", {{.write = {"a"}}})).invitation;
    s.run_ms(1'000);
    s.cut("hub", "second");
    for (const std::string name : {"hub", "second"}) {
        lying_device liar(s, invitation, "sim:" + name + "-door");
        tests::run_forger forger;
        forger.add({"k"}, type_kind::lww_register, action::write, name);
        liar.link_up();
        liar.open("a");
        liar.say_in("a", runs_message{{forger.write(hlc::at_ms(s.hub->wall_ms()))}});
    }
    s.run_ms(500);
    s.add_in(tab, "a");
    s.add_in(second, "a", 10);
    s.wait_until([&] { return s.count_in(second, "a") == 111; });
    s.network().heal_all();
    s.wait_until([&] { return s.hub->status()->areas.stopped == 1; });
    const std::string why = s.hub->areas()->front().error;
    BOOST_TEST((why.find("'tab7'") != why.npos && why.find("weft device revoke") != why.npos), why);
    s.add_in(second, "b");
    s.wait_until([&] { return s.count_in(s.hub, "b") == 1; });

    must_be(s.hub->revoke_device("tab7"));
    must_be(reset_in(s, second, {.from = "hub"}));
    s.run_ms(60'000);
    for (host* one : {&s.hub, &second, &tab}) {
        BOOST_TEST(s.count_in(*one, "a") == 111);
        BOOST_TEST((*one)->area("a").lww_register<std::string>("k").get().value().value() == "hub");
        BOOST_TEST((*one)->status()->areas.stopped == 0U);
    }
    BOOST_TEST(listed_in(s, tab).empty());
    BOOST_TEST(
        (listed_in(s, second).size() == 1U && listed_in(s, second).at(0).member == "device/tab7"));
    must_be(s.backup(s.hub, {}));
    BOOST_TEST(s.count_in(s.restored({}), "a") == 111);
}

BOOST_AUTO_TEST_CASE(a_liar_harms_only_its_area_and_honest_devices_lose_nothing) {
    const std::uint64_t all = 300;
    const std::uint64_t step = tests::in_parts ? all / 3 : 25;
    for (std::uint64_t seed = 1 + tests::this_turn() % step; seed <= all; seed += step) {
        const world_options options{.seed = seed, .devices = true};
        device_world world(options);
        world.run();
        for (const std::string& one : world.found())
            BOOST_ERROR(one << "; replay: ./dev sim " << command_line(options));
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
