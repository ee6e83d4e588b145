#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "tests/sim/attaching.hpp"
#include "tests/sim/device_story.hpp"
#include "tests/sim/fork_story.hpp"
#include "tests/sim/restoring_story.hpp"

// A device is often the last place that has the work which a restore has lost.
namespace weft::sim {
namespace {

std::uint64_t unconfirmed_at(host& device) { return device->status()->areas.only_here; }

result<void> release_at(story& s, host& device, const std::string& area) {
    return answer_in<void>(s, [&](auto done) { device->release(area, 3'000, done); });
}

// Each sale counts in "n", and takes 4 KB of the log.
void sell(story& s, host& till, std::uint64_t sales) {
    for (std::uint64_t i = 0; i < sales; ++i) {
        must_be(till->area("a").transact([&](transaction& t) {
            (void)t.counter("n").increment();
            (void)t.lww_register("number").set("receipt " + std::to_string(i) + ".");
            (void)t.lww_register("scan").set(value::of_bytes(noise_of(4'000, i)));
        }));
        s.run_ms(100);
    }
    s.run_ms(15'000);
}

// "tab" has made an order that builds on a lost change. Only "laptop", which is away, has both.
struct absent_holder_story : restoring_story {
    explicit absent_holder_story(bool holds_before_backup = true)
        : laptop(add("laptop", {})), tab(device("tab")) {
        laptop.options().join = {"sim:hub"};
        laptop.options().hold = {holds_before_backup ? "a" : ""};
        start(laptop);
        run_ms(10'000);
        keep_backup();
        must_be(laptop->hold("a"));
        add_in(hub, "a", 1'000);
        wait_until([this] { return count_in(tab, "a") == 1'100; });
        must_be(tab->area("a").transact([](transaction& t) {
            (void)t.counter("n").increment(5);
            (void)t.set<std::string>("orders").add("tea");
            (void)t.text("note").insert(0, "tea");
        }));
        wait_until([this] { return count_in(laptop, "a") == 1'105; });
        must_be(laptop.stop());
        restore_hub({.replace = "hub"});
        must_be(hub->resume_devices());
        expect_wait(tab, "a", "weft reset");
        must_be(tab->area("a").transact([](transaction& t) {
            (void)t.set<std::string>("orders").remove_element("tea");
            (void)t.text("note").insert(3, ", cancelled");
        }));
        reset_summary done =
            must_be(reset_in(*this, tab, {.accept_loss = true, .write_again = true}));
        BOOST_TEST((done.listed == 2U && done.written_again == 0U));
    }
    void expect_cancelled(std::int64_t count) {
        run_ms(15'000);
        BOOST_TEST(listed_in(*this, tab).empty());
        BOOST_TEST(count_in(hub, "a") == count);
        BOOST_TEST(!must_be(hub->area("a").set<std::string>("orders").contains("tea")));
        BOOST_TEST(must_be(hub->area("a").text("note").str()) == "tea, cancelled");
    }

    host& laptop;
    host& tab;
};

} // namespace

BOOST_AUTO_TEST_SUITE(devices_lose_nothing)

BOOST_AUTO_TEST_CASE(a_confirmation_outlives_a_stop_a_kill_and_an_idle_area) {
    restoring_story s;
    host& tab = s.device("tab");
    sell(s, tab, 5);
    s.hub.kill(false);
    tab.kill(false);
    s.start(tab);
    BOOST_TEST(unconfirmed_at(tab) == 0U);
    s.add_in(tab, "a");
    const std::uint64_t of_one_write = unconfirmed_at(tab);
    BOOST_TEST((of_one_write > 0U && of_one_write < 5U));
    s.wait_until([&] { return tab->status()->areas.open == 0; }, 90'000);
    must_be(tab.stop());
    s.start(tab);
    BOOST_TEST(s.count_in(tab, "a") == 106);
    BOOST_TEST(unconfirmed_at(tab) == of_one_write);
}

BOOST_AUTO_TEST_CASE(a_confirmation_is_taken_back_when_the_linked_member_lacks_the_change) {
    device_story s;
    host& tab = s.open_device("tab", {.write = {"a"}}, {"sim:hub-door", "sim:other-door"});
    s.cut("hub", "other");
    s.add_in(s.other, "a", 100);
    s.expect_count(tab, "a", 100);
    sell(s, tab, 1);
    BOOST_TEST(unconfirmed_at(tab) == 0U);
    s.other.kill(false);
    s.wait_until([&] { return unconfirmed_at(tab) > 0; });
    s.run_ms(1'000);
    s.hub.kill(false);
    tab.kill(true);
    s.start(tab);
    BOOST_TEST(unconfirmed_at(tab) > 0U);
    s.start(s.other);
    s.wait_until([&] { return unconfirmed_at(tab) == 0; });
}

BOOST_AUTO_TEST_CASE(a_release_never_erases_what_a_restore_has_lost) {
    for (bool loses_grant : {false, true}) {
        restoring_story s;
        host& tab = s.device("tab");
        auto grant = [&] {
            must_be(s.hub->change_device("tab",
                                         [](device_settings& of) { of.grants.write = {"job:*"}; }));
        };
        if (!loses_grant) grant();
        s.keep_backup();
        grant();
        s.add_in(s.hub, "job:1");
        s.wait_until([&] { return tab->hold("job:1") && s.count_in(tab, "job:1") == 1; });
        s.add_in(tab, "job:1");
        s.wait_until([&] { return tab->status()->areas.open == 0; }, 90'000);
        s.restore_hub({.replace = "hub"});
        s.expect_wait(tab, "", "weft devices resume");
        BOOST_TEST(fails_with(release_at(s, tab, "job:1"), errc::timed_out, "restored"));
        must_be(tab.stop());
        must_be(s.hub->resume_devices());
        must_be(s.hub.stop());
        s.start(tab);
        BOOST_TEST(fails_with(release_at(s, tab, "job:1"), errc::timed_out, "restored"));
        s.start(s.hub);
        s.expect_wait(tab, "job:1", loses_grant ? "may not write" : "weft reset");
        BOOST_TEST(
            fails_with(release_at(s, tab, "job:1"), errc::timed_out, "no member has confirmed"));
        BOOST_TEST(s.count_in(tab, "job:1") == 2);
    }
}

BOOST_AUTO_TEST_CASE(a_device_is_told_at_once_when_a_member_that_went_back_uses_its_dots_again) {
    restoring_story s;
    host& tab = s.device("tab");
    s.keep_backup();
    forking::lose(s.hub, [&] {
        s.add_in(s.hub, "a", 1);
        s.wait_until([&] { return s.count_in(tab, "a") == 101; });
    });
    s.start(s.hub);
    s.expect_wait(tab, "a", "--accept-loss");
    s.add_in(s.hub, "a", 10);
    s.wait_until([&] { return s.hub.count("device.forked") == 1; }, 1'000);
    s.run_ms(100'000);
    BOOST_TEST(tab.count("digest.mismatch") + s.hub.count("identity.changed") == 0U);
    BOOST_TEST(s.count_in(tab, "a") == 101); // it has the only copy of that change
    s.expect_wait(tab, "a", "--accept-loss");
}

BOOST_AUTO_TEST_CASE(a_device_that_waits_for_a_reset_falls_quiet) {
    restoring_story s;
    host& tab = s.device("tab");
    s.keep_backup();
    s.add_in(s.hub, "a", 1);
    s.wait_until([&] { return s.count_in(tab, "a") == 101; });
    s.restore_hub({.replace = "hub"});
    must_be(s.hub->resume_devices());
    s.expect_wait(tab, "a", "--accept-loss");
    s.run_ms(2 * limits::area_idle_ms);
    auto channel = [&] {
        return driver_of(tab->area("a")).with_core([](core& c) {
            return c.links.sessions.size() == 1 ? c.links.sessions.begin()->second.opened.ns : -1;
        });
    };
    const std::int64_t opened_ns = channel();
    s.run_ms(10 * limits::area_idle_ms);
    BOOST_TEST(opened_ns > 0);
    BOOST_TEST(channel() == opened_ns);
}

BOOST_AUTO_TEST_CASE(a_released_file_whose_only_keeper_is_lost_is_named_until_it_is_deleted) {
    restoring_story s;
    host& tab = s.device("tab");
    must_be(s.hub->change_device("tab", [](device_settings& of) { of.grants.write = {"job:*"}; }));
    host& gate = s.gateway("gate", "job:1");
    s.wait_until([&] { return tab->hold("job:1").has_value(); });
    s.run_ms(5'000);
    attach_in(s, tab, "job:1", "photo", noise_of(900, 1));
    // The gateway gets the reference, but not the note that the hub keeps the file.
    const version_vector attached = must_be(tab->area("job:1").status()).vector;
    s.wait_until([&] { return must_be(gate->area("job:1").status()).vector.covers(attached); });
    s.cut("hub", "gate");
    s.wait_until([&] { return must_be(tab->pending()).uploaded; });
    must_be(release_at(s, tab, "job:1"));
    s.run_ms(5'000);
    s.hub.kill(true);
    s.hub.replace_directory(std::make_unique<sim_directory>(fresh_facts(77)));
    s.hub.options().archive = {};
    s.hub.options().join = {"sim:" + gate.name()};
    s.heal();
    s.start(s.hub);
    s.run_ms(60'000);
    must_be(tab->hold("job:1"));
    s.wait_until(
        [&] { return must_be(tab->pending()).reason.find("'photo' is lost") != std::string::npos; },
        120'000);
    must_be(tab->area("job:1").untyped("photo").remove());
    s.wait_until([&] { return must_be(tab->pending()).uploaded; }, 120'000);
}

BOOST_AUTO_TEST_CASE(confirmed_changes_stay_in_the_log_and_are_sent_again) {
    restoring_story s;
    host& till = s.device("till");
    s.keep_backup();
    sell(s, till, 200);
    till.kill(true);
    s.start(till);
    s.restore_hub({.replace = "hub"});
    must_be(s.hub->resume_devices());
    s.wait_until([&] { return s.count_in(s.hub, "a") == 300; });
}

BOOST_AUTO_TEST_CASE(own_changes_that_left_a_full_log_are_erased_only_by_their_own_option) {
    restoring_story s;
    host& till = s.device("till");
    must_be(till.stop());
    till.options().log_bytes_max = 300'000;
    s.start(till);
    s.keep_backup();
    sell(s, till, 200);
    s.restore_hub({.replace = "hub"});
    must_be(s.hub->resume_devices());
    s.expect_wait(till, "a", "weft reset");
    const std::uint64_t lost = must_be(reset_in(s, till, {.dry_run = true})).lost_own_operations;
    BOOST_TEST(fails_with(reset_in(s, till, {.accept_loss = true, .write_again = true}),
                          errc::outdated,
                          "lacks " + std::to_string(lost) + " operations of this device"));
    BOOST_TEST(s.count_in(till, "a") == 300);
    reset_summary done = must_be(reset_in(s, till, {.write_again = true, .accept_own_loss = true}));
    BOOST_TEST(done.written_again == 200 - lost / 3);
}

BOOST_AUTO_TEST_CASE(a_repaired_device_delivers_the_changes_before_the_damage) {
    for (auto [sales, damaged] : {std::pair(20U, 15), {110U, 105}, {100U, 15}}) {
        restoring_story s;
        host& till = s.device("till");
        must_be(till.stop());
        till.options().packed = codec::none;
        s.start(till);
        must_be(s.hub.stop());
        sell(s, till, sales);
        must_be(till.stop());
        for (const std::string& name : till.directory().names()) {
            bytes content = till.directory().contents(name);
            const std::size_t at =
                as_text(content).rfind("receipt " + std::to_string(damaged) + ".");
            if (at == std::string::npos) continue;
            content[at] ^= std::byte{1};
            till.directory().alter(name, std::move(content));
        }
        till.options().cluster = s.hub.options().cluster;
        BOOST_TEST(must_be(till.repair()).needed);
        s.start(till);
        const bool has_gap =
            s.count_in(till, "a") > 100 + damaged; // a snapshot has the damaged sale
        BOOST_TEST(has_gap == (sales == 100U && damaged == 15));
        s.add_in(till, "a", 1'000);
        s.start(s.hub);
        if (has_gap) {
            s.expect_wait(till, "a", "weft reset");
            BOOST_TEST(s.count_in(s.hub, "a") == 100 + damaged);
            BOOST_TEST(must_be(reset_in(s, till, {.write_again = true, .accept_own_loss = true}))
                           .lost_own_operations == 3U);
        }
        s.run_ms(20'000);
        BOOST_TEST(s.count_in(s.hub, "a") == 1'100 + (has_gap ? 99 : damaged));
    }
}

BOOST_AUTO_TEST_CASE(a_change_that_an_absent_member_has_counts_once_and_keeps_its_order) {
    for (bool holds_before_backup : {true, false}) {
        absent_holder_story s(holds_before_backup);
        BOOST_TEST(settle_in(s, s.tab, void_action::retry) == 0U);
        s.start(s.laptop);
        s.wait_until([&] { return s.count_in(s.tab, "a") == 1'105; });
        BOOST_TEST(settle_in(s, s.tab, void_action::retry) == 1U);
        s.expect_cancelled(1'105);
    }
}

BOOST_AUTO_TEST_CASE(
    a_retry_writes_in_order_once_the_absent_member_is_removed_or_the_user_insists) {
    for (bool insists : {false, true}) {
        absent_holder_story s;
        if (insists) {
            BOOST_TEST(settle_in(s, s.tab, void_action::retry) == 0U);
        } else {
            must_be(s.hub->remove_member("laptop"));
        }
        s.run_ms(60'000);
        const dot later = listed_in(s, s.tab).at(1).first;
        BOOST_TEST(must_be(answer_in<std::uint64_t>(s, [&](auto done) {
                       s.tab->area("a").settle_void(void_action::retry, {later}, done);
                   })) == 0U);
        BOOST_TEST(settle_in(s, s.tab, void_action::retry) == 2U);
        s.expect_cancelled(105);
    }
}

BOOST_AUTO_TEST_CASE(a_first_retry_does_not_undo_a_deletion_after_the_reset) {
    absent_holder_story s;
    must_be(s.hub->remove_member("laptop"));
    must_be(s.tab->area("a").counter("n").remove());
    s.run_ms(10'000);
    BOOST_TEST(settle_in(s, s.tab, void_action::retry) == 0U);
    BOOST_TEST(listed_in(s, s.tab).at(0).why.find("deleted after the reset") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(changes_of_two_devices_keep_their_order_whichever_is_reset_first) {
    for (bool is_reversed : {false, true}) {
        restoring_story s;
        std::array both{&s.device("ada"), &s.device("bob")};
        auto orders = [](host& at) { return at->area("a").set<std::string>("orders"); };
        s.keep_backup();
        s.add_in(s.hub, "a");
        s.run_ms(10'000);
        must_be(orders(*both[0]).add({"tea", "milk"}));
        s.run_ms(1'000);
        must_be(orders(*both[1]).remove_element("tea"));
        s.run_ms(1'000);
        s.restore_hub({.replace = "hub"});
        must_be(s.hub->resume_devices());
        if (is_reversed) std::ranges::reverse(both);
        for (host* one : both) {
            s.expect_wait(*one, "a", "weft reset");
            must_be(reset_in(s, *one, {.accept_loss = true, .write_again = true}));
            s.run_ms(15'000);
        }
        BOOST_TEST((*orders(s.hub).contains("milk") && !*orders(s.hub).contains("tea")));
    }
}

BOOST_AUTO_TEST_CASE(confirmed_changes_take_a_small_share_of_the_disk_also_in_a_closed_area) {
    restoring_story s;
    host& till = s.device("till");
    sell(s, till, 600);
    s.wait_until([&] { return till->status()->areas.open == 0; }, 90'000);
    BOOST_TEST(till->areas()->at(0).disk_bytes > 2'400'000U);
    till.directory().limit_to(12'000'000);
    s.add_in(till, "later");
    s.wait_until([&] { return till->areas()->at(0).disk_bytes < 600'000U; });
}

BOOST_AUTO_TEST_CASE(a_device_catches_up_with_a_single_member_whose_log_has_moved_on) {
    story s;
    host& hub = s.add("hub", {});
    hub.options().listen_devices = {"sim:hub-door"};
    s.start(hub);
    host& tab = s.simulation::add({.name = "tab"}, false);
    tab.options().invitation = must_be(hub->add_device("tab", {{.read = {"a"}}})).invitation;
    s.start(tab);
    sell(s, hub, 1);
    must_be(tab.stop());
    sell(s, hub, 200);
    s.start(tab);
    s.wait_until([&] { return device_story::count_in(tab, "a") == 201; });
}

BOOST_AUTO_TEST_CASE(grants_and_waits_of_a_member_end_with_its_link) {
    device_story s;
    host& tab = s.open_device("tab", {.write = {"a"}}, {"sim:hub-door", "sim:other-door"});
    s.cut("hub", "other");
    must_be(s.other.stop());
    s.add_in(s.hub, "a");
    s.grant("tab", {.write = {"a", "b"}});
    s.expect_count(tab, "b", 0);
    s.start(s.other);
    s.wait_until([&] { return !tab->status()->device->waits.empty(); });
    s.other.kill(false);
    s.wait_until([&] { return tab->status()->device->waits.empty(); });
    s.add_in(tab, "b");
    s.expect_count(s.hub, "b", 1);
}

BOOST_AUTO_TEST_CASE(a_field_says_why_a_device_is_refused) {
    restoring_story s;
    host& tab = s.device("tab");
    s.keep_backup();
    host& late = s.device("late");
    auto expect = [&](host& at, device_refusal why, errc code) {
        s.wait_until([&] {
            const std::vector<device_wait> all = at->status()->device->waits;
            return !all.empty() && all[0].refusal == why && all[0].why.code == code;
        });
    };
    s.restore_hub({.replace = "hub"});
    expect(late, device_refusal::unknown, errc::unauthenticated);
    expect(tab, device_refusal::paused, errc::unauthenticated);
    BOOST_TEST(!answer_in<void>(s, [&](auto done) { tab->discard("a", done); }));
    must_be(s.hub->resume_devices());
    must_be(s.hub->change_device(
        "tab", [](device_settings& of) { of.shut_out = "this device was revoked"; }));
    expect(tab, device_refusal::shut_out, errc::forbidden);
    must_be(s.hub->change_device("tab", [](device_settings& of) { of.until_ms = 1; }));
    expect(tab, device_refusal::expired, errc::forbidden);
    must_be(s.hub->revoke_device("tab"));
    expect(tab, device_refusal::revoked, errc::forbidden);
}

BOOST_AUTO_TEST_CASE(a_restored_member_manages_and_serves_devices_while_all_others_are_away) {
    restoring_story s;
    host& tab = s.device("tab");
    for (const char* name : {"gw1", "gw2"}) {
        host& gateway = s.add(name, {});
        gateway.options().join = {"sim:hub"};
        gateway.options().hold = {"a"};
        s.start(gateway);
        s.run_ms(5'000);
        must_be(gateway.stop());
    }
    s.keep_backup();
    s.restore_hub({.replace = "hub"});
    must_be(s.hub->resume_devices());
    s.add_in(tab, "a");
    s.add_in(s.device("late"), "a");
    s.wait_until([&] { return s.count_in(s.hub, "a") == 102; });
    must_be(s.hub->revoke_device("tab"));
    must_be(s.hub->remove_member("gw1"));
}

BOOST_AUTO_TEST_CASE(a_file_counts_as_kept_only_when_a_linked_member_shows_it) {
    restoring_story s;
    host& tab = s.device("tab");
    const attachment photo = attach_in(s, tab, "a", "k", noise_of(1'000, 1));
    auto kept = [&] {
        return answer_in<void>(
            s, [&](auto done) { when_kept(tab->area("a"), photo, 1, 5'000, done); });
    };
    must_be(kept());
    s.hub.kill(true);
    BOOST_TEST(fails_with(kept(), errc::timed_out, "no linked member has shown it"));
}

BOOST_AUTO_TEST_CASE(a_device_takes_a_difference_from_a_renamed_cluster) {
    restoring_story s;
    host& tab = s.device("tab");
    for (std::uint64_t i = 0; i < 200; ++i)
        must_be(s.hub->area("a")
                    .lww_register(std::to_string(i))
                    .set(value::of_bytes(noise_of(1'000, i))));
    s.run_ms(5'000);
    must_be(tab.stop());
    s.add_in(s.hub, "a");
    s.keep_backup();
    s.restore_hub({.name = "hub"});
    must_be(s.hub->resume_devices());
    s.start(tab);
    s.wait_until([&] { return s.count_in(tab, "a") == 101; });
    BOOST_TEST(tab.count("transfer.failed") == 0U);
    BOOST_TEST(tab->area("a").status()->peers.at(0).bytes_in < 50'000U);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
