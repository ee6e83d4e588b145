#include "clock/time_text.hpp"
#include "recovery/archive/revert.hpp"
#include "replica/links/device_sessions.hpp"
#include "replica/state/paging/cold_keys.hpp"
#include "tests/run_forger.hpp"
#include "tests/sim/device_story.hpp"

// Devices that write: honest ones, and ones that send made-up runs.
namespace weft::sim {
namespace {

// "tab" may write the area "a", and dials both members.
struct writer_story : device_story {
    explicit writer_story(const std::function<void(replica_options&)>& adjust = {})
        : device_story(adjust) {
        start(tab);
        expect_count(tab, "a", 0);
    }

    void take_offline() { partition(std::array{tab.name()}, sim_partition::stall); }
    void set_quota(const device_quota& quota) {
        BOOST_REQUIRE(hub->change_device("tab", [&](device_settings& to) { to.quota = quota; }));
    }
    void expect_wait(errc code, std::string_view words) {
        wait_until([&] {
            std::vector<device_wait> waits = tab->status()->device->waits;
            return waits.size() == 1 && waits[0].area == "a" && waits[0].why.code == code &&
                   waits[0].why.detail.find(words) != std::string::npos;
        });
    }
    void expect_confirmed(std::int64_t count, std::int64_t ms_max = 30'000) {
        for (host* one : {&hub, &other, &tab}) {
            if (one->up()) expect_count(*one, "a", count, ms_max);
        }
        wait_until([this] { return tab->status()->areas.only_here == 0; });
        BOOST_TEST(tab->status()->device->waits.empty());
    }
    void expect_same_digest(host& member) {
        wait_until([&] { return status_in(member, "a").digest == status_in(tab, "a").digest; });
    }
    result<void> put(const std::string& key, std::size_t size) {
        std::string content(size, ' ');
        for (char& one : content) one = static_cast<char>('a' + random().below(26));
        return tab->area("a").lww_register<std::string>(key).set(content);
    }

    host& tab = machine_for(
        "tab", invite("tab", {{.write = {"a", "b"}}}, {"sim:hub-door", "sim:other-door"}));
};

void write_every_type(replica area) {
    auto done = area.transact([](transaction& t) {
        (void)t.lww_register<std::string>("register").set("v");
        (void)t.lww_register("sum").increment(2);
        (void)t.mv_register<int>("values").set(1);
        (void)t.grow_counter("grows").increment(1);
        (void)t.flag("flag").enable();
        (void)t.set<std::string>("set").add("e");
        (void)t.map("map").counter("n").increment();
        (void)t.text("text").insert(0, "abc");
        (void)t.list("list").push_back(1);
        (void)t.sorted_set("ranks").set("m", 1);
        (void)t.counter("n").increment();
    });
    BOOST_REQUIRE_MESSAGE(done.has_value(), (done ? "" : done.error().detail));
    BOOST_REQUIRE(area.map("map").remove());
    BOOST_REQUIRE(area.lww_register("sum").set(5));
    BOOST_REQUIRE(area.lww_register<std::string>("register").expire_after(std::chrono::hours(1)));
}

// A device that may write "tab", and says what the test wants.
struct forger_story : device_story {
    explicit forger_story(std::uint64_t memory_bytes_max = 0)
        : device_story([=](replica_options& of) { of.memory_bytes_max = memory_bytes_max; }) {
        add_in(hub, "tab");
        add_in(hub, "elsewhere");
        liar.link_up();
        liar.open("tab");
    }
    void send() { liar.say_in("tab", runs_message{{forger.write(hlc::at_ms(hub->wall_ms()))}}); }
    [[nodiscard]] std::uint64_t admitted() { return status_in(hub, "tab").vector.at(forger.id); }
    void expect_refused(errc code) {
        BOOST_TEST(admitted() == 0U);
        BOOST_TEST((listed("tab7").waits.at(0).why.code == code),
                   listed("tab7").waits.at(0).why.detail);
        add_in(hub, "elsewhere");
        add_in(hub, "tab", 5);
        expect_count(other, "elsewhere", 2);
        expect_count(other, "tab", 6);
        BOOST_TEST(std::ranges::count(hub.events(), severity::error, &log_event::level) == 0);
    }

    lying_device liar{*this, invite("tab7", {{.write = {"tab"}}})};
    tests::run_forger forger;
};

} // namespace

BOOST_AUTO_TEST_SUITE(devices_that_write)

BOOST_AUTO_TEST_CASE(what_is_written_offline_arrives_after_kills_of_the_device_and_of_a_member) {
    writer_story s;
    s.take_offline();
    for (int life = 0; life < 3; ++life) {
        write_every_type(s.tab->area("a"));
        s.run_ms(200);
        s.tab.kill(life == 1);
        s.start(s.tab);
    }
    s.add_in(s.other, "a", 100);
    s.hub.kill(true);
    s.network().heal_all();
    s.expect_confirmed(103);
    s.start(s.hub);
    s.expect_confirmed(103);
    for (host* member : {&s.hub, &s.other}) s.expect_same_digest(*member);
    BOOST_TEST(s.hub->area("a").text("text").size().value() == 9U);
    BOOST_TEST(s.hub->areas()->front().holders == (std::vector<std::string>{"hub", "other"}));
    BOOST_TEST(!reported(s.hub, "device.waits"));
    BOOST_TEST(!reported(s.other, "device.waits"));

    s.take_offline(); // expiry does not wait for a device
    s.run_ms(3'700'000);
    BOOST_TEST(s.status_in(s.hub, "a").expired_objects == 0U);
    BOOST_TEST(s.tab->status()->areas.only_here == 0U);
}

BOOST_AUTO_TEST_CASE(a_member_confirms_a_write_at_once_under_every_policy) {
    for (sync_policy policy : {sync_policy::commit, sync_policy::interval, sync_policy::none}) {
        writer_story s([=](replica_options& of) { of.sync = policy; });
        s.add_in(s.tab, "a");
        s.expect_confirmed(1);
        auto made =
            s.tab->area("a").transact([](transaction& t) { (void)t.counter("n").increment(); });
        std::optional<result<void>> answer;
        made->when(ack_level::replicated(2), 100,
                   [&](result<void> done) { answer = std::move(done); });
        s.wait_until([&] { return answer.has_value(); });
        BOOST_TEST(answer->has_value());
    }
}

BOOST_AUTO_TEST_CASE(changes_wait_for_a_grant_and_then_arrive_once) {
    for (const device_grants& fewer : {device_grants{.read = {"a"}}, device_grants{}}) {
        writer_story s;
        s.take_offline();
        for (int i = 0; i < 5; ++i) s.add_in(s.tab, "a");
        s.grant("tab", fewer);
        s.run_ms(100);
        s.network().heal_all();
        s.expect_wait(errc::forbidden, "weft device set tab --add-write a");
        BOOST_TEST((s.tab->area("a").counter("n").increment().error().code == errc::forbidden));
        s.run_ms(200'000);
        BOOST_TEST(s.count_in(s.hub, "a") == 0);
        BOOST_TEST(s.listed("tab").waits.size() == fewer.read.size());
        BOOST_TEST(s.hub.count("device.misbehaved") == 0U);
        s.grant("tab", {.write = {"a"}});
        s.expect_confirmed(5);
    }
}

BOOST_AUTO_TEST_CASE(changes_wait_for_room_in_the_quota) {
    writer_story s;
    s.set_quota({.area_bytes = 50'000});
    s.run_ms(3'000);
    s.take_offline();
    s.add_in(s.tab, "a");
    BOOST_REQUIRE(s.hub->area("a").lww_register("large").set(std::string(70'000, 'x')));
    s.run_ms(100);
    s.network().heal_all();
    s.expect_wait(errc::over_budget, "--max-area-bytes");
    BOOST_TEST(reported(s.tab, "device.waits", "quota is 50000"));
    BOOST_REQUIRE(s.hub->area("a").lww_register("large").remove());
    s.expect_confirmed(1);

    // The device knows its quota, and can make room itself.
    BOOST_REQUIRE(s.put("large", 60'000));
    s.run_ms(1);
    BOOST_TEST((s.put("more", 1).error().code == errc::over_budget));
    BOOST_REQUIRE(s.tab->area("a").lww_register("large").remove());
    s.add_in(s.tab, "a");
    s.expect_confirmed(2);
}

BOOST_AUTO_TEST_CASE(changes_wait_for_the_quota_of_ids) {
    writer_story s;
    s.set_quota({.ids = 1});
    s.add_in(s.tab, "a");
    s.expect_confirmed(1);
    driver_of(s.tab->area("a")).with_core([](core& c) {
        c.links.forks.take_new_id("a test", false);
    });
    s.add_in(s.tab, "a");
    s.expect_wait(errc::over_limit, "--max-ids");
    s.set_quota({});
    s.expect_confirmed(2);
}

BOOST_AUTO_TEST_CASE(changes_wait_for_a_cause_that_the_member_lacks) {
    writer_story s;
    s.cut("hub", "other");
    s.cut("tab", "hub");
    s.add_in(s.other, "a");
    s.expect_count(s.tab, "a", 1);
    s.other.kill(false);
    s.add_in(s.tab, "a");
    s.network().heal_all();
    s.expect_wait(errc::not_here_yet, "which this member lacks");
    BOOST_TEST(s.count_in(s.hub, "a") == 0, "a device gives only its own runs");
    s.start(s.other);
    s.expect_confirmed(2);
}

BOOST_AUTO_TEST_CASE(a_backlog_comes_at_the_pace_of_the_quota) {
    for (std::uint64_t bytes_per_s :
         {200'000U, 20'000U}) { // the second one has to wait between its runs
        writer_story s;
        s.set_quota({.bytes_per_s = bytes_per_s});
        s.other.kill(false);
        s.run_ms(3'000);
        const std::int64_t began_ms = s.now_ms();
        for (int i = 0; i < 40; ++i) {
            BOOST_REQUIRE(s.put("k", 150'000));
            s.add_in(s.tab, "a");
            s.run_ms(5);
        }
        s.expect_confirmed(40, 400'000);
        auto due_ms = static_cast<std::int64_t>(40 * 150'000'000ULL / bytes_per_s);
        BOOST_TEST(s.now_ms() - began_ms > due_ms * 9 / 10);
        BOOST_TEST(s.now_ms() - began_ms < due_ms * 12 / 10);
        BOOST_TEST(s.hub.count("device.misbehaved") == 0U);
    }
}

BOOST_AUTO_TEST_CASE(many_small_changes_are_no_offence) {
    writer_story s;
    s.tab.set_sync_ms(0, 0);
    for (int i = 0; i < 15'000; ++i) {
        s.add_in(s.tab, "a");
        s.timeline().run_until({s.timeline().now().ns + 100'000});
    }
    s.expect_confirmed(15'000);
    BOOST_TEST(s.hub.count("device.misbehaved") == 0U);
}

BOOST_AUTO_TEST_CASE(a_full_log_refuses_writes_and_drops_nothing) {
    writer_story s;
    BOOST_REQUIRE(s.tab.stop());
    s.tab.options().snapshot_log_bytes = 4'000;
    s.tab.options().log_segment_bytes = 1'000;
    s.tab.options().log_bytes_max = 10'000;
    s.take_offline();
    s.start(s.tab);
    std::int64_t count = 0;
    result<void> done;
    for (; count < 5'000 && (done = s.tab->area("a").counter("n").increment()); ++count)
        s.run_ms(20);
    BOOST_REQUIRE(!done);
    BOOST_TEST((done.error().code == errc::over_budget && count > 100));
    BOOST_REQUIRE(s.tab.stop());
    s.start(s.tab);
    BOOST_TEST(!s.tab->area("a").counter("n").increment(), "also after a restart");
    BOOST_TEST(!reported(s.tab, "log.limit"));
    s.network().heal_all();
    s.expect_confirmed(count);
    s.run_ms(2'000);
    s.add_in(s.tab, "a");
    s.expect_confirmed(count + 1);
}

BOOST_AUTO_TEST_CASE(a_device_refuses_what_no_member_would_admit) {
    writer_story s;
    replica area = s.tab->area("a");
    BOOST_TEST(
        (area.bounded_counter("stock").create_at_least(0, 5).error().code == errc::forbidden));
    auto joint = area.transact({"b"}, [](transaction& t) {
        (void)t.counter("n").increment();
        (void)t.area("b").counter("n").increment();
    });
    BOOST_TEST((joint.error().code == errc::forbidden));
    auto repeat = [&](std::uint64_t times, const std::function<void(transaction&)>& write) {
        return area.transact([&](transaction& t) {
            for (; times > 0; --times) write(t);
        });
    };
    auto add = [](transaction& t) { (void)t.counter("n").increment(); };
    auto fill_and_remove = [](transaction& t) {
        (void)t.map("m").lww_register("f").set(1);
        (void)t.map("m").remove();
    };
    auto add_megabyte = [](transaction& t) {
        (void)t.lww_register("k").set(std::string(limits::value_bytes_max, 'x'));
    };
    BOOST_TEST(
        (repeat(limits::device_change_operations_max + 1, add).error().code == errc::over_limit));
    BOOST_TEST(
        (repeat(limits::device_removes_max + 1, fill_and_remove).error().code == errc::over_limit));
    BOOST_TEST((repeat(3, add_megabyte).error().code == errc::over_limit));

    // The largest changes, one behind the other, make runs that are admitted.
    BOOST_REQUIRE(repeat(limits::device_run_operations_target - 1, add));
    for (int i = 0; i < 3; ++i) {
        BOOST_REQUIRE(repeat(limits::device_change_operations_max, add));
        BOOST_REQUIRE(repeat(limits::device_removes_max, fill_and_remove));
        BOOST_REQUIRE(repeat(limits::device_removes_max, fill_and_remove));
        BOOST_REQUIRE(repeat(2, add_megabyte));
    }
    s.expect_confirmed(30'999);
}

BOOST_AUTO_TEST_CASE(a_transaction_reads_other_areas_and_needs_a_grant_for_the_one_that_it_writes) {
    writer_story s;
    s.add_in(s.hub, "b", 7);
    s.grant("tab", {.read = {"b"}, .write = {"a"}});
    s.run_ms(3'000);
    s.expect_count(s.tab, "b", 7);
    auto copy = [&](const char* from, const char* to) {
        return s.tab->area("a").transact({"b"}, [&](transaction& t) {
            (void)t.area(to).counter("n").increment(t.area(from).counter("n").read().value());
        });
    };
    BOOST_TEST(copy("b", "a").has_value());
    BOOST_TEST((copy("a", "b").error().code == errc::forbidden));
    BOOST_TEST((s.tab->remove_area("a").error().code == errc::forbidden));
    s.expect_confirmed(7);
}

BOOST_AUTO_TEST_CASE(an_empty_area_stays_synced) {
    writer_story s;
    s.run_ms(2'000);
    std::optional<result<void>> answer;
    driver& area = driver_of(*s.tab->open_area("a").value());
    area.with_core([&](core& c) {
        c.wait_for_peer({c.links.peers.named("hub")}, peer_wait::until_it_gave_all, area.now(),
                        area.now().after_ms(3'000),
                        [&](const result<void>& done) { answer = done; });
    });
    s.wait_until([&] { return answer.has_value(); });
    BOOST_TEST(answer->has_value());
    s.take_offline();
    BOOST_REQUIRE(s.tab.stop());
    s.start(s.tab);
    BOOST_TEST(s.count_in(s.tab, "a") == 0);
}

BOOST_AUTO_TEST_CASE(a_device_says_that_it_has_what_a_member_lacks) {
    writer_story s;
    s.cut("hub", "other");
    s.add_in(s.other, "a");
    s.expect_count(s.tab, "a", 1);
    s.run_ms(1'000);
    s.other.kill(false);
    s.tab.kill(false);
    s.start(s.tab);
    s.expect_wait(errc::outdated, "changes that the member lacks");
    s.run_ms(200'000);
    BOOST_TEST((s.tab.count("device.waits") == 1 && s.listed("tab").waits.size() == 1));
    s.network().heal_all();
    s.start(s.other);
    s.wait_until([&] { return s.tab->status()->device->waits.empty(); });
}

BOOST_AUTO_TEST_CASE(a_higher_rate_ends_the_wait_for_a_lower_one) {
    writer_story s;
    s.set_quota({.bytes_per_s = 1'000});
    s.run_ms(3'000);
    BOOST_REQUIRE(s.put("k", 100'000));
    s.run_ms(100);
    s.add_in(s.tab, "a");
    s.expect_wait(errc::over_limit, "--max-rate");
    s.set_quota({});
    s.expect_confirmed(1, 5'000);
}

BOOST_AUTO_TEST_CASE(a_member_that_was_away_does_not_date_the_changes_of_devices) {
    for (std::int64_t skew_ms : {0, 3'600'000}) {
        writer_story s;
        s.add_in(s.hub, "a");
        s.expect_confirmed(1);
        s.run_ms(2'000);
        BOOST_REQUIRE(s.other.stop());
        s.tab.kill(true);
        s.tab.set_skew_ms(skew_ms);
        s.start(s.tab);
        s.add_in(s.tab, "a");
        s.run_ms(6'000);
        const revert_request request{
            .all = true, .to = {time_text(s.hub->wall_ms())}, .dry_run = true};
        s.run_ms(3'000);
        s.start(s.other);
        s.expect_confirmed(2);
        auto revert_at = [&](host& one, const revert_request& asked) {
            std::optional<result<revert_report>> answer;
            revert(*one->open_area("a").value(), asked,
                   [&](result<revert_report> done) { answer = std::move(done); });
            s.wait_until([&] { return answer.has_value(); });
            return *answer ? "" : answer->error().detail;
        };
        auto expect_refusal = [&](const char* when) {
            const std::string said = revert_at(s.other, request);
            BOOST_TEST(said.find("cannot tell whether they had the change") != said.npos,
                       when << ": " << said);
        };
        expect_refusal("linked");
        s.run_ms(15'000);
        const revert_request later{
            .all = true, .to = {time_text(s.hub->wall_ms())}, .dry_run = true};
        s.run_ms(5'000);
        s.add_in(s.tab, "a");
        s.expect_confirmed(3);
        s.hub.kill(false);
        s.run_ms(10'000);
        expect_refusal("without a link");
        BOOST_TEST(revert_at(s.other, later) == ""); // that change came while all were linked
        s.other.kill(false);
        s.start(s.other);
        expect_refusal("after a kill");
        BOOST_TEST(revert_at(s.other, later) == "");
    }
}

BOOST_AUTO_TEST_CASE(a_revert_names_devices_whose_older_changes_came_after_its_time) {
    writer_story s;
    s.add_in(s.hub, "a");
    s.expect_confirmed(1);
    s.take_offline();
    s.add_in(s.tab, "a");
    s.run_ms(20'000);
    const revert_request request{.all = true, .to = {time_text(s.hub->wall_ms())}, .dry_run = true};
    s.run_ms(5'000);
    s.network().heal_all();
    s.expect_confirmed(2);
    std::optional<result<revert_report>> answer;
    revert(*s.other->open_area("a").value(), request,
           [&](result<revert_report> done) { answer = std::move(done); });
    s.wait_until([&] { return answer.has_value(); });
    BOOST_TEST(answer->value().late_devices == 1U);
}

BOOST_AUTO_TEST_CASE(a_revert_names_a_device_whose_fast_clock_may_hide_a_distant_outage) {
    for (const std::int64_t skew_ms : {0, 15'000, 3'600'000}) {
        BOOST_TEST_INFO_SCOPE(skew_ms);
        writer_story s;
        host& far = s.open("far", {"other"});
        BOOST_REQUIRE(s.hub->area("a").counter("other").increment());
        s.add_in(s.hub, "a");
        s.expect_count(far, "a", 1);
        s.tab.kill(true);
        s.tab.set_skew_ms(skew_ms);
        s.cut("tab", "other");
        s.start(s.tab);
        s.run_ms(20'000);
        if (skew_ms != 0) s.cut("hub", "other");
        if (skew_ms != 0) s.add_in(s.tab, "a");
        s.run_ms(5'000);
        const revert_request request{
            .all = true, .to = {time_text(far->wall_ms())}, .dry_run = true};
        s.run_ms(30'000);
        s.network().heal_all();
        if (skew_ms == 0) s.add_in(s.tab, "a");
        s.expect_count(far, "a", 2);
        std::optional<result<revert_report>> answer;
        revert(*far->open_area("a").value(), request,
               [&](result<revert_report> done) { answer = std::move(done); });
        s.wait_until([&] { return answer.has_value(); });
        BOOST_TEST(answer->value().late_devices == (skew_ms == 0 ? 0U : 1U));
        answer.reset();
        revert(*far->open_area("a").value(), {.keys = {"other"}, .to = request.to, .dry_run = true},
               [&](result<revert_report> done) { answer = std::move(done); });
        s.wait_until([&] { return answer.has_value(); });
        BOOST_TEST(answer->value().late_devices == 0U);
    }
}

BOOST_AUTO_TEST_CASE(a_device_releases_an_area_only_when_a_member_has_its_changes) {
    writer_story s;
    s.grant("tab", {.write = {"a*"}});
    s.run_ms(3'000);
    s.take_offline();
    s.add_in(s.tab, "a");
    auto release = [&] {
        std::optional<result<void>> answer;
        s.tab->release("a", 20'000, [&](result<void> done) { answer = std::move(done); });
        s.wait_until([&] { return answer.has_value(); });
        return *answer;
    };
    BOOST_TEST((release().error().code == errc::timed_out));
    s.network().heal_all();
    BOOST_TEST(release().has_value());
    s.expect_count(s.hub, "a", 1);
}

BOOST_AUTO_TEST_CASE(a_directory_that_was_put_back_loses_no_change) {
    writer_story s;
    s.add_in(s.tab, "a");
    s.expect_confirmed(1);
    BOOST_REQUIRE(s.tab.stop());
    auto earlier = s.tab.directory().copy(s.tab.directory().facts());
    s.start(s.tab);
    s.add_in(s.tab, "a", 10);
    s.expect_confirmed(11);
    BOOST_REQUIRE(s.tab.stop());
    s.tab.replace_directory(std::move(earlier));
    s.take_offline();
    s.start(s.tab);
    s.add_in(s.tab, "a", 100);
    s.run_ms(100);
    s.network().heal_all();
    s.expect_confirmed(111, 90'000);
    s.expect_same_digest(s.hub);
}

// ---- made-up runs

BOOST_AUTO_TEST_CASE(a_reset_of_increments_to_come_is_not_admitted) {
    forger_story s;
    s.forger.add({"n"}, type_kind::counter, action::reset).extra->rows =
        counter_store({s.status_in(s.hub, "tab").id, 0, 0, std::uint64_t{1} << 60U, 0});
    s.send();
    s.expect_refused(errc::forbidden);
}

BOOST_AUTO_TEST_CASE(a_transfer_of_rights_is_not_admitted) {
    forger_story s;
    for (int i = 0; i < 4; ++i) {
        operation& op = s.forger.add({"b"}, type_kind::bounded_counter, action::transfer);
        op.extra->spec = {s.forger.id, 0, 0, false};
        op.extra->to = replica_id{9};
        op.amount = INT64_C(1) << 62;
    }
    s.send();
    s.expect_refused(errc::forbidden);
}

BOOST_AUTO_TEST_CASE(deep_paths_do_not_fill_the_memory_of_other_areas) {
    forger_story s(2'000'000);
    for (int i = 0; i < 3'000; ++i) {
        std::vector<std::string> path(17, "f");
        path[0] = "k" + std::to_string(i);
        s.forger.add(std::move(path), type_kind::lww_register, action::write);
    }
    s.send();
    s.expect_refused(errc::over_budget);
}

BOOST_AUTO_TEST_CASE(many_small_runs_leave_a_quarter_of_the_memory) {
    forger_story s(2'000'000);
    for (int i = 0; i < 30; ++i) {
        s.forger.add({"k" + std::to_string(i)}, type_kind::lww_register, action::write,
                     std::string(100'000, 'x'));
        s.send();
        s.run_ms(100);
    }
    BOOST_TEST((s.admitted() > 5U && s.admitted() < 15U));
    BOOST_TEST(
        s.hub->area("elsewhere").lww_register("large").set(std::string(400'000, 'x')).has_value());
}

BOOST_AUTO_TEST_CASE(many_removes_of_one_map_are_not_admitted) {
    forger_story s;
    for (int i = 0; i < 500; ++i) s.forger.add({"m"}, type_kind::map, action::remove);
    s.send();
    s.expect_refused(errc::over_limit);
}

BOOST_AUTO_TEST_CASE(a_device_that_holds_the_member_up_is_shut_out_until_it_is_allowed) {
    forger_story s;
    std::int64_t step_ns = 1'100'000'000;
    driver_of(s.hub->area("tab")).with_core([&](core& c) {
        c.links.devices->table().begin()->second.device->commons->processor_ns =
            [&step_ns, used_ns = std::int64_t{0}]() mutable { return used_ns += step_ns; };
    });
    s.forger.add({"k"}, type_kind::lww_register, action::write);
    s.send();
    s.run_ms(20'000);
    BOOST_TEST((s.liar.closed && reported(s.hub, "device.shut_out", "1100 ms")));
    BOOST_TEST(!s.other->devices("tab7")->front().settings.shut_out.empty());
    s.liar.dial();
    s.liar.say(s.liar.hello());
    BOOST_TEST(s.liar.closed);
    BOOST_REQUIRE(s.hub->change_device("tab7", [](device_settings& of) { of.shut_out.clear(); }));
    s.liar.link_up();
}

BOOST_AUTO_TEST_CASE(the_time_to_unpack_its_keys_does_not_shut_a_device_out) {
    writer_story s([](replica_options& of) { of.cache_bytes = 0; });
    s.add_in(s.tab, "a");
    s.expect_confirmed(1);
    for (host* member : {&s.hub, &s.other}) {
        driver_of((*member)->area("a")).with_core([](core& c) {
            if (!c.links.devices || c.links.devices->table().size() == 0) return;
            c.links.devices->table().begin()->second.device->commons->processor_ns =
                [&c] { // over 1 s a thaw
                    return static_cast<std::int64_t>(c.state().cold()->work()) * 20'000'000;
                };
        });
    }
    s.add_in(s.tab, "a");
    s.expect_confirmed(2);
    BOOST_TEST(s.hub.count("device.shut_out") + s.other.count("device.shut_out") == 0U);
}

BOOST_AUTO_TEST_CASE(nor_does_the_time_to_thaw_flat_records) {
    writer_story s([](replica_options& of) { of.cache_bytes = unlimited_cache; });
    s.add_in(s.tab, "a");
    s.expect_confirmed(1);
    auto put_in_all = [](replica area, const std::vector<untyped_field>& fields) {
        BOOST_REQUIRE(area.transact([&](transaction& t) {
            for (int at = 0; at < 300; ++at) (void)t.untyped("r" + std::to_string(at)).put(fields);
        }));
    };
    put_in_all(s.hub->area("a"), {{"x", value(1)}, {"y", value(2)}});
    s.run_ms(3'000);
    for (host* member : {&s.hub, &s.other}) {
        driver_of((*member)->area("a")).with_core([](core& c) {
            if (!c.links.devices || c.links.devices->table().size() == 0) return;
            c.links.devices->table().begin()->second.device->commons->processor_ns = [&c] {
                return static_cast<std::int64_t>(c.state().cold()->thawed_bytes()) * 100'000;
            };
        });
    }
    put_in_all(s.tab->area("a"), {{"seen", value(true)}});
    s.run_ms(10'000);
    BOOST_TEST(s.hub->area("a").map("r299").get<bool>("seen").value().value_or(false));
    BOOST_TEST(s.hub.count("device.shut_out") + s.other.count("device.shut_out") == 0U);
}

BOOST_AUTO_TEST_CASE(a_device_that_ignores_its_credit_is_stopped_and_then_cut_off) {
    forger_story s;
    for (int i = 0; i < 60 && !s.liar.closed; ++i) {
        s.forger.add({"k"}, type_kind::lww_register, action::write, std::string(1'000'000, 'x'));
        s.liar.say_at_once_in("tab", runs_message{{s.forger.write(hlc::at_ms(s.hub->wall_ms()))}});
        s.run_ms(10);
    }
    s.run_ms(2'000);
    BOOST_TEST((s.liar.closed && s.admitted() < 5U));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
