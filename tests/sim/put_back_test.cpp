#include "tests/sim/archiving_office.hpp"
#include "tests/sim/fork_story.hpp"

#include <boost/test/unit_test.hpp>

// Offices that come back from a copy, a snapshot of their machine, or the archive.
namespace weft::sim {
namespace {

// The office makes `lost` changes that only its peer gets, and is rolled back. It sells 3 times 100 while the
// peer is off. When the fork heals, the sales are written again.
struct forked_office : archiving_office {
    forked_office(int lost, bool archives_fork) : peer(join("peer", "hub")) {
        add_to(hub, "other");
        run_ms(15'000);
        archive_options archive = std::exchange(hub.options().archive, {});
        forking::lose(hub, [&] {
            for (int i = 0; i < lost; ++i) add_to(hub, "other");
            wait_until([&] { return count_of(peer, "other") == 1 + lost; });
        });
        BOOST_REQUIRE(peer.stop());
        if (archives_fork) hub.options().archive = archive;
        start(hub);
        for (int i = 0; i < 3; ++i) {
            must_be(hub->transact([](transaction& t) {
                (void)t.counter("sold").increment(100);
                (void)t.counter("taxed").increment(100);
            }));
            run_ms(50);
        }
        during_fork = now();
        peer.set_archive(store.environment());
        if (!archives_fork) peer.options().archive = archive;
    }
    void heal() {
        start(peer);
        wait_until([&] { return count_of(peer, "sold") == 300; }, 120'000);
        run_ms(30'000);
    }

    host& peer;
    std::string during_fork;
};

} // namespace

BOOST_AUTO_TEST_SUITE(put_back_offices)

// The valid side ends inside a void run, at the end of one, or beyond all of them.
BOOST_AUTO_TEST_CASE(a_restore_after_a_fork_counts_each_change_once) {
    for (int lost : {1, 2, 3, 8}) {
        BOOST_TEST_INFO_SCOPE(lost << " changes were lost");
        forked_office s(lost, true);
        s.heal();
        std::string later = s.now();
        add_to(s.hub, "later");
        s.run_ms(5'000);
        BOOST_TEST(time_text(s.archive_of_hub().complete_ms) > later);
        host& without_help = s.restored({});
        BOOST_TEST(count_of(without_help, "sold") == 300);
        BOOST_TEST(count_of(without_help, "other") == 1 + lost);
        must_be(s.backup(s.hub, {}));
        BOOST_TEST(count_of(s.restored({}), "sold") == 300);
    }
}

BOOST_AUTO_TEST_CASE(a_time_between_a_fork_and_its_healing_has_each_change_once) {
    for (bool archives_fork : {true, false}) {
        BOOST_TEST_INFO_SCOPE("the void runs are archived: " << archives_fork);
        forked_office s(3, archives_fork);
        s.heal();
        BOOST_TEST(count_of(s.restored({.when = {s.during_fork}}), "sold") == 300);
        for (host* at : {&s.hub, &s.peer}) {
            add_to(*at, "sold", 7);
            revert_request back;
            back.keys = {"sold"};
            back.to.at = s.during_fork;
            back.archive = "sim";
            must_be(s.revert_in(*at, "", back));
            BOOST_TEST(count_of(*at, "sold") == 300);
            s.run_ms(5'000);
        }
    }
}

BOOST_AUTO_TEST_CASE(a_backup_of_the_void_side_is_not_the_base_of_later_moments) {
    for (int lost : {2, 3, 6, 8}) {
        for (bool archives_fork : {true, false}) {
            BOOST_TEST_INFO_SCOPE(lost << " lost; the void runs are archived: " << archives_fork);
            forked_office s(lost, archives_fork);
            must_be(s.backup(s.hub, {.name = "during"}));
            s.heal();
            must_be(s.backup(s.hub, {.kind = backup_kind::full}));
            host& latest = s.restored({});
            BOOST_TEST(count_of(latest, "sold") == 300);
            BOOST_TEST(count_of(latest, "other") == 1 + lost);
            BOOST_TEST(count_of(s.restored({.when = {"during"}}), "other") == 1);
        }
    }
}

BOOST_AUTO_TEST_CASE(without_a_later_backup_or_a_note_one_of_the_void_side_is_refused_as_a_base) {
    forked_office s(2, false);
    must_be(s.backup(s.hub, {.name = "during"}));
    s.heal();
    for (const std::string& name : s.objects_at(backups_prefix)) {
        if (name.find("during") == std::string::npos) s.store.objects.erase(name);
    }
    host& latest = s.restored({});
    BOOST_TEST(count_of(latest, "sold") == 300);
    BOOST_TEST(count_of(latest, "other") == 3);
    for (const std::string& name : s.objects_at(timelines_prefix)) s.store.objects.erase(name);
    sim_directory into(fresh_facts(5));
    auto done = s.restore_to(into, {});
    BOOST_CHECK(!done && done.error().code == errc::dot_reused);
}

BOOST_AUTO_TEST_CASE(a_rejoin_reports_a_directory_that_has_forked) {
    for (int lost : {1, 2, 8}) {
        forked_office s(lost, false);
        BOOST_REQUIRE(s.hub.stop());
        s.start(s.peer);
        s.hub.options().rejoin = true;
        s.hub.options().join = {"sim:peer"};
        s.start(s.hub);
        s.wait_until([&] { return reported(s.hub, "rejoin.failed", "another history"); });
        BOOST_TEST(!reported(s.hub, "rejoin.done"));
    }
}

BOOST_AUTO_TEST_CASE(a_gateway_that_writes_before_its_area_has_come_counts_as_a_holder) {
    archiving_office s;
    host& gateway = s.gateway("gateway", "site:2");
    for (int i = 0; i < 3'000; ++i)
        must_be(s.hub->area("site:1").counter(to_hex(s.random().next())).increment());
    s.network().slow("hub", "gateway", 2);
    must_be(gateway->hold("site:1"));
    must_be(gateway->area("site:1").transact([](transaction& t) {
        (void)t.counter("n").increment();
        (void)t.counter("n").expire_after(std::chrono::seconds(10));
    }));
    s.wait_until([&] { return s.count_in(s.hub, "site:1") == 1; });
    s.network().cut("hub", "gateway");
    s.cut("hub", "gateway");
    BOOST_REQUIRE(!gateway->area("site:1").check_synced());
    must_be(gateway->area("site:1").counter("n").expire_after(std::chrono::hours(1)));
    s.run_ms(60'000);
    s.network().heal_all();
    s.run_ms(30'000);
    BOOST_TEST(s.count_in(s.hub, "site:1") == 1);
}

BOOST_AUTO_TEST_CASE(a_restored_office_keeps_what_a_member_that_is_away_has_renewed) {
    archiving_office s;
    host& far = s.open("far", {"hub"});
    host& gateway = s.add("gateway", {"hub"});
    gateway.options().hold = {"site:1"};
    s.start(gateway);
    add_to(s.hub, "opened");
    s.run_ms(15'000);
    auto has_session = [](host& at) {
        return at->set<std::string>("session").contains("ada").value();
    };
    must_be(far->set<std::string>("session").add("ada"));
    must_be(far->set<std::string>("session").expire_after(std::chrono::seconds(10)));
    s.wait_until([&] { return has_session(gateway); });
    must_be(s.backup(s.hub, {}));

    s.hub.kill(true);
    must_be(far->set<std::string>("session").expire_after(std::chrono::hours(1)));
    BOOST_REQUIRE(far.stop());
    s.hub.replace_directory(std::make_unique<sim_directory>(fresh_facts(77)));
    must_be(s.restore_to(s.hub.directory(), {.replace = "hub"}));
    s.start(s.hub);
    s.run_ms(60'000);
    BOOST_TEST(!has_session(gateway));
    BOOST_TEST(s.hub->text("notes").insert(0, "writes do not wait for it").has_value());

    s.start(far);
    s.run_ms(30'000);
    for (host* at : {&s.hub, &far, &gateway}) BOOST_TEST(has_session(*at), at->name());
}

// The gateway takes the area as a state, so no hash shows that the two have one history.
BOOST_AUTO_TEST_CASE(an_office_that_is_put_back_and_writes_nothing_has_no_fork) {
    for (bool shows_as_copy : {true, false}) {
        BOOST_TEST_INFO_SCOPE("the directory shows as a copy: " << shows_as_copy);
        archiving_office s;
        s.hub.options().archive = {};
        host& gateway = s.gateway("gateway", "site:2");
        for (int i = 0; i < 3; ++i) s.add_in(s.hub, "site:1");
        BOOST_REQUIRE(s.hub.stop());
        auto old = s.hub.directory().copy(fresh_facts(7));
        s.start(s.hub);
        s.add_in(s.hub, "site:1");
        must_be(gateway->hold("site:1"));
        s.wait_until([&] { return s.count_in(gateway, "site:1") == 4; });

        BOOST_REQUIRE(s.hub.stop());
        if (shows_as_copy) {
            s.hub.replace_directory(std::move(old));
        } else {
            s.hub.directory().restore_in_place(*old);
        }
        s.start(s.hub);
        s.add_in(gateway, "site:1");
        s.wait_until([&] { return s.count_in(s.hub, "site:1") == 5; }, 60'000);
        replica site = s.hub->area("site:1");
        BOOST_TEST(forking::settle(s, site, void_action::retry) == 0U);
        BOOST_TEST(s.count_in(s.hub, "site:1") == 5);
        BOOST_TEST(s.hub.count("reset.done") + s.hub.count("reset.needed") == 0U);
    }
}

BOOST_AUTO_TEST_CASE(a_copy_that_ends_inside_an_archived_pack_goes_on_archiving) {
    archiving_office s;
    BOOST_REQUIRE(s.hub.stop());
    s.hub.options().archive.interval_ms = 10'000;
    s.start(s.hub);
    s.run_ms(1'000);
    add_to(s.hub, "n");
    s.run_ms(1'000);
    auto old = s.hub.directory().copy(fresh_facts(7));
    add_to(s.hub, "n");
    s.run_ms(20'000);
    s.hub.kill(true);
    s.hub.replace_directory(std::move(old));
    s.start(s.hub);
    s.wait_until([&] { return count_of(s.hub, "n") == 2; }, 120'000);
    BOOST_TEST(!reported(s.hub, "archive.failed"));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
