#include "tests/sanitized.hpp"
#include "tests/sim/device_story.hpp"

// Honest devices that read.
namespace weft::sim {
namespace {

errc refusal_of(const result<void>& outcome) {
    return outcome ? errc::closed : outcome.error().code;
}

bool has_own_changes(host& device, std::string_view area) {
    return driver_of(device->area(area)).with_core([](core& c) {
        return !c.data.history.known_of(c.name()).empty();
    });
}

} // namespace

BOOST_AUTO_TEST_SUITE(devices_that_read)

BOOST_AUTO_TEST_CASE(a_device_takes_the_state_and_then_follows_the_log) {
    device_story s;
    s.add_in(s.other, "prices", 5);
    s.add_in(s.other, "wages", 9);
    s.expect_count(s.hub, "prices", 5);
    host& tab = s.open_device("tab", {.read = {"prices"}});
    BOOST_TEST(tab->name() == "device/tab");
    BOOST_TEST((tab->area("prices").counter("n").read().error().code == errc::not_here_yet));
    s.expect_count(tab, "prices", 5, 1'000);
    s.add_in(s.other, "prices");
    s.expect_count(tab, "prices", 6, 100);

    s.run_ms(120'000); // the area leaves the memory on both sides
    BOOST_TEST(s.hub->status()->areas.open == 0U);
    s.add_in(s.other, "prices");
    s.expect_count(tab, "prices", 7, 500);
    s.run_ms(3'000);
    BOOST_TEST((s.status_in(tab, "prices").digest == s.status_in(s.hub, "prices").digest));
    BOOST_TEST(s.status_in(tab, "prices").digest_compared_ms >= 0);
    BOOST_TEST(tab->status()->areas.only_here == 0U);
    BOOST_TEST(s.hub.count("device.linked") == 1U);
    BOOST_TEST((s.listed("tab").linked && s.listed("tab").areas == 1 &&
                s.listed("tab").lacked_operations == 0));
    BOOST_TEST(s.hub->status()->peers.size() == 1U);
    BOOST_TEST(s.hub->areas()->front().holders == (std::vector<std::string>{"hub", "other"}));
    for (host* one : {&s.hub, &tab}) {
        for (const log_event& event : one->events())
            BOOST_TEST((event.level <= severity::info), event.text);
    }
}

BOOST_AUTO_TEST_CASE(all_else_is_forbidden_at_once) {
    device_story s;
    s.add_in(s.hub, "prices");
    s.add_in(s.hub, "wages");
    host& tab = s.open_device("tab", {.read = {"prices", "site:*"}});
    s.expect_count(tab, "prices", 1);
    for (const char* area : {"", "wages", "nothing", "prices"})
        BOOST_TEST((refusal_of(tab->area(area).counter("n").increment()) == errc::forbidden), area);
    for (const char* area : {"", "wages", "nothing"}) {
        BOOST_TEST((tab->area(area).counter("n").read().error().code == errc::forbidden), area);
        BOOST_TEST((tab->area(area).keys().error().code == errc::forbidden), area);
        BOOST_TEST((tab->area(area).freeze().error().code == errc::forbidden), area);
    }
    BOOST_TEST((refusal_of(tab->hold("wages")) == errc::forbidden));
    BOOST_TEST((refusal_of(tab->area("prices").publish("topic", "text")) == errc::forbidden));
    BOOST_TEST(
        (tab->subscribe_prefix("", [](const change_event&) {}).error().code == errc::forbidden));
    BOOST_TEST((tab->add_device("friend", {}).error().code == errc::forbidden));

    BOOST_TEST((tab->area("site:1").counter("n").read().error().code == errc::not_held));
    BOOST_REQUIRE(tab->hold("site:1"));
    s.expect_count(tab, "site:1", 0, 500); // it does not exist yet
    BOOST_TEST(s.hub->areas()->size() == 2U);
    s.run_ms(120'000);
    s.add_in(s.other, "site:1");
    s.expect_count(tab, "site:1", 1, 500);
}

BOOST_AUTO_TEST_CASE(a_reader_writes_nothing_by_itself_and_nobody_waits_for_it) {
    device_story s;
    replica prices = s.hub->area("prices");
    BOOST_REQUIRE(prices.lww_register<int>("offer").set(1));
    BOOST_REQUIRE(prices.lww_register<int>("offer").expire_after(std::chrono::seconds(30)));
    s.add_in(s.hub, "prices");
    host& tab = s.open_device("tab", {.read = {"prices"}});
    host& away = s.open_device("away", {.read = {"prices"}});
    s.expect_count(tab, "prices", 1);
    s.expect_count(away, "prices", 1);
    away.kill(true);
    BOOST_REQUIRE(tab.stop());
    tab.options().invitation.clear(); // the directory remembers it
    s.start(tab);
    BOOST_TEST(tab->area("prices").keys()->size() == 2U);
    s.run_ms(90'000);
    for (host* one : {&s.hub, &tab}) {
        BOOST_TEST(s.status_in(*one, "prices").objects == 1U);
        BOOST_TEST(s.status_in(*one, "prices").expired_objects == 0U);
    }
    BOOST_TEST(!has_own_changes(tab, "prices"));
    BOOST_TEST(tab->status()->vector.empty());

    s.add_in(s.hub, "prices");
    BOOST_TEST(!prices.check(ack_level::replicated(3)), "devices are no holders");
    s.expect_count(tab, "prices", 2);
}

BOOST_AUTO_TEST_CASE(a_device_that_the_log_no_longer_reaches_catches_up) {
    for (line_kind line : {line_kind::unmetered, line_kind::metered}) {
        device_story s([](replica_options& of) {
            of.snapshot_log_bytes = 2'000;
            of.log_segment_bytes = 1'000;
        });
        for (int i = 0; i < 200; ++i)
            BOOST_REQUIRE(s.hub->area("prices").counter("c" + std::to_string(i)).increment());
        host& tab = s.machine_for("tab", s.invite("tab", {{.read = {"prices"}}}));
        tab.options().line = line;
        s.start(tab);
        s.wait_until([&] { return s.count_in(tab, "prices", "c199") == 1; });
        version_vector had = s.status_in(tab, "prices").vector;
        tab.kill(false);
        for (int i = 0; i < 4'000; ++i) {
            s.add_in(s.hub, "prices");
            s.run_ms(10);
        }
        BOOST_TEST(!had.covers(s.status_in(s.hub, "prices").floor), "no log is kept for a device");
        s.start(tab);
        s.expect_count(tab, "prices", 4'000);
        BOOST_TEST((s.status_in(tab, "prices").digest == s.status_in(s.hub, "prices").digest));
        s.run_ms(600'000);
        BOOST_TEST(s.hub.count("device.linked") == 2U);
    }
}

BOOST_AUTO_TEST_CASE(a_device_gets_only_what_is_durable) {
    device_story s([](replica_options& of) { of.sync = sync_policy::interval; });
    s.add_in(s.hub, "prices");
    host& tab = s.open_device("tab", {.read = {"prices"}});
    s.expect_count(tab, "prices", 1);
    s.run_ms(2'000);
    s.hub.set_sync_ms(3'000, 3'000);
    s.add_in(s.hub, "prices");
    s.expect_count(s.other, "prices", 2, 100);
    s.run_ms(2'000);
    BOOST_TEST(s.count_in(tab, "prices") == 1);
    s.expect_count(tab, "prices", 2, 5'000);
}

BOOST_AUTO_TEST_CASE(a_device_with_two_addresses_outlives_a_member) {
    device_story s;
    s.add_in(s.hub, "prices");
    host& tab = s.open_device("tab", {.read = {"prices"}}, {"sim:hub-door", "sim:other-door"});
    s.expect_count(tab, "prices", 1);
    for (host* dies : {&s.hub, &s.other}) {
        host& lives = dies == &s.hub ? s.other : s.hub;
        dies->kill(true);
        s.add_in(lives, "prices");
        s.expect_count(tab, "prices", s.count_in(lives, "prices"), 10'000);
        s.start(*dies);
        s.run_ms(20'000);
    }
    BOOST_TEST(s.count_in(tab, "prices") == 3);
}

BOOST_AUTO_TEST_CASE(changed_grants_act_on_an_open_link_and_outlive_a_restart) {
    device_story s;
    s.add_in(s.hub, "prices");
    s.add_in(s.hub, "manuals", 4);
    host& tab = s.open_device("tab", {.read = {"prices"}});
    s.expect_count(tab, "prices", 1);
    s.run_ms(10'000);
    BOOST_REQUIRE(s.other->change_device(
        "device/tab", [](device_settings& to) { to.grants.read = {"manuals"}; }));
    s.expect_count(tab, "manuals", 4, 1'000);
    s.add_in(s.hub, "prices");
    s.run_ms(60'000);
    BOOST_TEST(s.count_in(tab, "prices") == 1, "its data stays, and no more comes");
    BOOST_TEST((tab->areas()->back().state == area_state::stopped));

    s.cut("tab", "hub");
    tab.kill(true);
    s.start(tab); // with the first invitation
    BOOST_TEST(tab->status()->device->settings.grants.read == std::vector<std::string>{"manuals"});
    std::optional<result<void>> released;
    tab->release("prices", 1'000, [&](result<void> done) { released = std::move(done); });
    s.wait_until([&] { return released.has_value(); });
    BOOST_TEST(released->has_value());
    s.network().heal_all();
    s.grant("tab", {.read = {"prices"}});
    s.expect_count(tab, "prices", 2);
}

BOOST_AUTO_TEST_CASE(of_concurrent_edits_what_both_allow_holds_and_a_revocation_is_final) {
    device_story s;
    host& tab = s.open_device("tab", {.read = {"a"}});
    s.cut("hub", "other");
    s.grant("tab", {.read = {"a", "b"}, .write = {"site:*"}});
    BOOST_REQUIRE(s.other->change_device("tab", [](device_settings& to) {
        to = {{.read = {"b", "site:2"}, .write = {"site:1:*", "c"}}, {.areas = 7}};
    }));
    s.network().heal_all();
    const device_settings both{{.read = {"b", "site:2"}, .write = {"site:1:*"}}, {.areas = 7}};
    s.wait_until([&] { return tab->status()->device->settings == both; });
    BOOST_TEST((s.other->devices("tab")->front().settings == both));
    BOOST_TEST(s.hub->conflicts("", true)->empty());

    s.cut("hub", "other");
    BOOST_REQUIRE(s.other->revoke_device("tab"));
    s.run_ms(10);
    s.grant("tab", {.read = {"*"}});
    s.network().heal_all();
    s.wait_until([&] { return s.hub->devices()->empty(); });
    s.wait_until([&] { return reported(tab, "session.notice", "revoked"); });
    BOOST_TEST(s.hub->status()->devices.enrolled == 0U);

    s.add_in(s.hub, "b");
    std::string again = s.invite("tab", {{.read = {"b"}}});
    s.run_ms(30'000);
    BOOST_TEST(s.hub->status()->devices.linked == 0U,
               "the old token does not work for the new entry");
    BOOST_REQUIRE(tab.stop());
    tab.options().invitation = again;
    s.start(tab);
    s.expect_count(tab, "b", 1);
}

BOOST_AUTO_TEST_CASE(the_time_of_a_device_ends_on_an_open_link) {
    device_story s;
    s.add_in(s.hub, "prices");
    host& tab = s.machine_for("tab", s.invite("tab", {.grants = {.read = {"prices"}},
                                                      .until_ms = s.hub->wall_ms() + 20'000}));
    s.start(tab);
    s.expect_count(tab, "prices", 1);
    s.run_ms(21'000);
    s.add_in(s.hub, "prices");
    s.run_ms(20'000);
    BOOST_TEST(s.count_in(tab, "prices") == 1);
    BOOST_TEST(reported(tab, "session.notice", "time of this device is over"));
    BOOST_REQUIRE(s.hub->change_device("tab", [](device_settings& to) { to.until_ms = 0; }));
    s.expect_count(tab, "prices", 2);
}

BOOST_AUTO_TEST_CASE(a_member_without_its_state_serves_no_empty_area) {
    device_story s;
    s.add_in(s.hub, "prices", 3);
    std::string invitation = s.invite("tab", {{.read = {"prices"}}});
    s.expect_count(s.other, "prices", 3);
    s.hub.kill(true);
    s.hub.replace_directory(std::make_unique<sim_directory>(fresh_facts(99), "hub"));
    s.cut("hub", "other");
    s.start(s.hub);
    host& tab = s.machine_for("tab", invitation);
    s.start(tab);
    s.run_ms(20'000);
    s.network().heal_all();
    s.wait_until([&] { return s.count_in(tab, "prices") != -1; });
    BOOST_TEST(s.count_in(tab, "prices") == 3);
}

// Values are not compressed here, so each would be seen. The mark in the granted area shows that.
BOOST_AUTO_TEST_CASE(no_frame_to_a_device_has_anything_of_other_areas) {
    device_story s([](replica_options& of) { of.packed = codec::none; });
    std::string heard;
    s.network().on_frame = [&, watched = s.network().on_frame](
                               const std::string& from, const std::string& to, byte_view body) {
        watched(from, to, body);
        if (to == "tab") heard += as_text(body);
    };
    s.invite("MARK-device", {{.read = {"MARK-area"}}});
    auto write_marks = [&](host& at) {
        BOOST_REQUIRE(at->transact({"MARK-area", "prices"}, [](transaction& t) {
            (void)t.lww_register<std::string>("MARK-key").set("MARK-common");
            (void)t.area("MARK-area").lww_register<std::string>("MARK-key").set("MARK-value");
            (void)t.area("prices").lww_register<std::string>("k").set("granted-value");
            (void)t.area("prices").counter("n").increment();
        }));
        const replica secret = at->area("MARK-area");
        BOOST_REQUIRE(at->presence().put("MARK-present", "MARK"));
        BOOST_REQUIRE(
            at->area("prices").publish("MARK-topic", "MARK-message", std::array{&secret}));
    };
    write_marks(s.hub);
    host& tab = s.open_device("tab", {.read = {"prices"}});
    s.expect_count(tab, "prices", 1);
    write_marks(s.other);
    write_marks(s.hub);
    s.expect_count(tab, "prices", 3, 100); // it waits for no other part
    s.run_ms(120'000);
    BOOST_REQUIRE(s.hub.stop());
    s.run_ms(1'000);
    BOOST_TEST(heard.find("granted-value") != heard.npos);
    BOOST_TEST(heard.find("MARK") == heard.npos);
    BOOST_TEST(heard.find("sim:") == heard.npos, "no address");
    for (const char* area : {"", "MARK-area"}) {
        for (const auto& e : s.status_in(s.other, area).vector.entries()) {
            byte_writer id;
            id.u64(static_cast<std::uint64_t>(e.replica));
            BOOST_TEST(heard.find(as_text(id.view())) == heard.npos,
                       "no replica id of area '" << area << "'");
        }
    }
    s.network().on_frame = [](const std::string&, const std::string&, byte_view) {};
}

BOOST_AUTO_TEST_CASE(a_metered_device_is_quiet_and_still_hears_of_changes) {
    device_story s;
    host& tab = s.machine_for("tab", s.invite("tab", {{.read = {"prices"}, .write = {"a"}}}));
    tab.options().line = line_kind::metered;
    s.start(tab);
    s.expect_count(tab, "a", 0);
    s.add_in(tab, "a");
    s.expect_count(s.hub, "a", 1);
    auto kept = tab->open_area("a").value(); // as an application keeps it
    s.run_ms(120'000);
    std::size_t frame_bytes = 0;
    s.network().on_frame = [&](const std::string& from, const std::string& to, byte_view body) {
        if (from == "tab" || to == "tab") frame_bytes += body.size();
    };
    s.run_ms(3'600'000);
    BOOST_TEST(frame_bytes < 60U * 100, "one keep-alive a minute, and its answer: " << frame_bytes);
    BOOST_TEST(s.hub.count("device.linked") == 1U);
    s.add_in(s.other, "prices");
    s.expect_count(tab, "prices", 1, 1'000);
    s.add_in(tab, "a");
    s.expect_count(s.other, "a", 2, 1'000);
    BOOST_REQUIRE(s.other->revoke_device("tab"));
    s.wait_until([&] { return !tab->status()->device->waits.empty(); }, 1'000);
}

BOOST_AUTO_TEST_CASE(a_fleet_is_up_to_date_after_the_restart_of_its_member) {
    const std::int64_t size = tests::in_parts ? 40 : 500;
    device_story s;
    std::vector<host*> fleet;
    for (std::int64_t i = 0; i < size; ++i) {
        std::string name = "d" + std::to_string(i);
        fleet.push_back(&s.machine_for(
            name, s.hub->add_device(name, {{.write = {"shared", name}}})->invitation));
    }
    auto wait_for_all = [&](const std::function<bool(host&)>& is_done) {
        std::size_t done = 0;
        s.wait_until(
            [&] {
                while (done < fleet.size() && is_done(*fleet[done])) ++done;
                return done == fleet.size();
            },
            60'000);
    };
    for (host* one : fleet) s.start(*one);
    wait_for_all([&](host& one) {
        return s.count_in(one, "shared") == 0 && s.count_in(one, one.name()) == 0;
    });
    s.hub.kill(true);
    for (host* one : fleet) {
        s.add_in(*one, one->name());
        s.add_in(s.other, one->name(), 10);
    }
    for (host* one : std::span(fleet).first(10)) s.add_in(*one, "shared");
    s.run_ms(10'000);
    s.start(s.hub);
    wait_for_all([&](host& one) {
        return s.count_in(one, "shared") == 10 && s.count_in(one, one.name()) == 11 &&
               s.count_in(s.other, one.name()) == 11;
    });
    BOOST_TEST(s.hub->status()->devices.linked == fleet.size());
    BOOST_TEST(s.hub->status()->devices.offences + s.hub->status()->devices.refused == 0U);
    std::vector<device_status> page =
        s.hub->list_devices({.prefix = "d1", .after = "d1", .limit = 1}).value();
    BOOST_TEST((page.size() == 1U && page[0].name == "d10"));
}

BOOST_AUTO_TEST_CASE(a_directory_stays_a_member_or_one_device) {
    device_story s;
    std::string first = s.invite("one", {{.read = {"a"}}});
    std::string second = s.invite("two", {{.read = {"a"}}});
    host& tab = s.machine_for("one", first);
    s.start(tab);
    BOOST_REQUIRE(tab.stop());
    auto refusal = [](host& of, const std::function<void(replica_options&)>& adjust) {
        replica_options before = of.options();
        adjust(of.options());
        auto started = of.start();
        of.options() = before;
        return started ? std::string() : started.error().detail;
    };
    BOOST_TEST(refusal(tab, [&](auto& o) {
                   o.invitation = second;
               }).find("directory of 'device/one'") != std::string::npos);
    BOOST_TEST(refusal(tab, [](auto& o) { o.hold = {"*"}; }).find("only a member") !=
               std::string::npos);
    BOOST_TEST(refusal(tab, [](auto& o) { o.join = {"sim:hub"}; }).find("only a member") !=
               std::string::npos);
    BOOST_REQUIRE(s.other.stop());
    BOOST_TEST(refusal(s.other, [&](auto& o) {
                   o.invitation = first;
               }).find("directory of 'other'") != std::string::npos);
    BOOST_TEST(refusal(s.add("device/x", {}), [](auto&) {}).find("are for devices") !=
               std::string::npos);
    BOOST_TEST(refusal(s.add("part", {}), [](auto& o) {
                   o.hold = {"a"};
                   o.listen_devices = {"sim:part-door"};
               }).find("serve devices") != std::string::npos);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
