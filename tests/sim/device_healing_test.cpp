#include "replica/core.hpp"
#include "tests/sim/attaching.hpp"
#include "tests/sim/restoring_story.hpp"

namespace weft::sim {
namespace {

struct healing_story : restoring_story {
    healing_story() : ada(device("ada")) {}

    // The sale builds on the hub's note of the photo.
    void work(host& at) {
        photo = attach_in(*this, at, "a", {at.name(), "photo"}, noise_of(5'000, random().next()));
        run_ms(10'000);
        add_in(at, "a");
        run_ms(1'000);
    }
    void write_at_hub() {
        add_in(hub, "a", 1'000);
        run_ms(10'000);
    }
    void lose_hub(const resume_options& decided = {}) {
        restore_hub({.replace = "hub"});
        must_be(hub->resume_devices(decided));
    }
    device_status seen(host& at) { return must_be(hub->devices(at.name())).front(); }
    void expect_healed(host& at, std::int64_t count) {
        wait_until([&] { return seen(at).recovery == device_recovery::healed; }, 180'000);
        run_ms(5'000);
        BOOST_TEST(count_in(hub, "a") == count);
        BOOST_TEST(count_in(at, "a") == count);
        BOOST_TEST(must_be(at->pending()).uploaded);
        BOOST_TEST(at->status()->device->waits.empty());
    }
    void expect_untouched(host& at, std::string_view words, std::int64_t count) {
        run_ms(100'000);
        expect_wait(at, "a", words);
        expect_wait(at, "a", "weft reset");
        BOOST_TEST((seen(at).recovery == device_recovery::waits));
        BOOST_TEST(count_in(at, "a") == count);
        BOOST_TEST(listed_in(*this, at).empty());
    }

    host& ada;
    attachment photo;
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(devices_heal, healing_story)

BOOST_AUTO_TEST_CASE(a_writer_heals_and_then_a_device_that_holds_its_changes) {
    host& bob = device("bob");
    keep_backup();
    work(ada);
    must_be(ada.stop());
    lose_hub();
    expect_untouched(bob, "lost changes of other devices", 101);
    BOOST_TEST((seen(ada).recovery == device_recovery::unheard));
    start(ada);
    expect_healed(ada, 101);
    BOOST_TEST(read_in(*this, hub, "a", photo).has_value());
    BOOST_TEST(ada.count("device.healed") == 1U);
    expect_healed(bob, 101);
}

BOOST_AUTO_TEST_CASE(a_decision_covers_the_named_devices_and_one_restore) {
    host& bob = device("bob");
    keep_backup();
    write_at_hub();
    work(ada);
    lose_hub();
    expect_untouched(ada, "--accept-loss", 1'101);
    BOOST_TEST(fails_with(hub->resume_devices({true, {"x*"}}), errc::not_found));
    must_be(hub->resume_devices({true, {"ad*"}}));
    expect_healed(ada, 101);
    expect_untouched(bob, "last copy", 1'101);
    must_be(bob.stop());
    must_be(hub->resume_devices({.accept_loss = true}));
    must_be(hub.stop());
    hub.options().archive = {.url = "sim", .interval_ms = 200};
    start(hub);
    keep_backup();
    BOOST_TEST(seen(bob).accepts_loss);
    lose_hub();
    start(bob);
    expect_untouched(bob, "last copy", 1'101);
}

BOOST_AUTO_TEST_CASE(an_absent_member_holds_it_up_even_if_the_backup_lacks_that_member) {
    keep_backup();
    host& laptop = gateway("laptop", "a");
    work(ada);
    must_be(laptop.stop());
    lose_hub({.accept_loss = true});
    expect_untouched(ada, "count twice", 101);
    BOOST_TEST(seen(ada).waits.at(0).why.detail.find("--gone laptop") != std::string::npos);
    must_be(hub->resume_devices({.accept_loss = true, .gone = {"laptop"}}));
    expect_healed(ada, 101);
}

BOOST_AUTO_TEST_CASE(a_member_that_returns_makes_healing_needless) {
    host& laptop = gateway("laptop", "a");
    keep_backup();
    work(ada);
    must_be(laptop.stop());
    lose_hub({.accept_loss = true});
    expect_untouched(ada, "count twice", 101);
    BOOST_TEST(ada->status()->device->waits.at(0).why.detail.find("laptop") == std::string::npos);
    start(laptop);
    expect_healed(ada, 101);
    BOOST_TEST(ada.count("device.healed") == 0U);
}

BOOST_AUTO_TEST_CASE(a_second_office_answers_for_the_gateways_that_only_it_reaches) {
    host& branch = add("branch", {});
    branch.options().join = {"sim:hub"};
    start(branch);
    host& holder = gateway("holder", "a");
    host& other = gateway("other", "b");
    keep_backup();
    for (host* one : {&holder, &other, &branch}) must_be(one->stop());
    work(ada);
    for (host* one : {&holder, &other}) {
        cut("hub", one->name());
        one->options().peers = {"sim:branch"};
    }
    lose_hub();
    start(branch);
    start(other);
    expect_untouched(ada, "count twice", 101);
    BOOST_TEST(seen(ada).waits.at(0).why.detail.find("'holder'") != std::string::npos);
    start(holder);
    expect_healed(ada, 101);
    BOOST_TEST(count_in(holder, "a") == 101);
}

BOOST_AUTO_TEST_CASE(no_decision_lists_an_own_change) {
    keep_backup();
    write_at_hub();
    must_be(ada->area("a").mv_register<std::int64_t>("state").set(1));
    lose_hub({.accept_loss = true});
    must_be(hub->area("a").mv_register<std::int64_t>("state").set(2));
    expect_untouched(ada, "would stay listed", 1'100);
}

BOOST_AUTO_TEST_CASE(changes_of_two_devices_keep_their_order) {
    host& bob = device("bob");
    auto orders = [](host& at) { return at->area("a").set<std::string>("orders"); };
    keep_backup();
    write_at_hub();
    must_be(orders(ada).add({"tea", "milk"}));
    run_ms(1'000);
    must_be(orders(bob).remove_element("tea"));
    must_be(ada.stop());
    lose_hub({.accept_loss = true});
    expect_untouched(bob, "another device", 1'100);
    start(ada);
    expect_healed(bob, 100);
    BOOST_TEST((must_be(orders(hub).contains("milk")) && !must_be(orders(hub).contains("tea"))));
}

BOOST_AUTO_TEST_CASE(two_linked_writers_need_no_decision) {
    host& bob = device("bob");
    keep_backup();
    work(ada);
    work(bob);
    lose_hub();
    run_ms(60'000);
    for (host* one : {&ada, &bob}) expect_healed(*one, 102);
}

BOOST_AUTO_TEST_CASE(a_removal_is_not_written_again_if_its_object_came_as_state) {
    host& bob = device("bob");
    must_be(bob.stop());
    bob.replace_directory(std::make_unique<sim_directory>(fresh_facts(78)));
    keep_backup();
    write_at_hub();
    must_be(ada->area("a").lww_register("job").set("open"));
    run_ms(1'000);
    start(bob);
    run_ms(10'000);
    must_be(bob->area("a").lww_register("job").remove());
    lose_hub({.accept_loss = true});
    expect_untouched(bob, "would stay listed", 1'100);
    BOOST_TEST(must_be(reset_in(*this, bob, {.accept_loss = true, .write_again = true})).listed ==
               1U);
}

BOOST_AUTO_TEST_CASE(a_better_restore_after_healing_counts_a_change_once) {
    run_ms(5'000);
    const std::string before = time_text(hub->wall_ms());
    run_ms(5'000);
    work(ada);
    keep_backup();
    for (const std::string& moment : {before, std::string("latest")}) {
        restore_hub({.when = {moment}});
        must_be(hub->resume_devices({.accept_loss = true}));
        expect_healed(ada, 101);
    }
    BOOST_TEST(ada.count("device.healed") == 2U);
}

BOOST_AUTO_TEST_CASE(a_member_at_a_second_address_holds_it_up_and_a_decision_is_used_up) {
    host& tab = device("tab", {"sim:hub-door", "sim:branch-door"});
    keep_backup();
    host& branch = add("branch", {});
    branch.options().join = {"sim:hub"};
    branch.options().listen_devices = {"sim:branch-door"};
    start(branch);
    run_ms(60'000);
    write_at_hub();
    add_in(tab, "a");
    run_ms(1'000);
    must_be(branch.stop());
    must_be(tab.stop());
    lose_hub({.accept_loss = true});
    start(tab);
    expect_untouched(tab, "count twice", 1'101);
    must_be(hub->resume_devices({.accept_loss = true, .gone = {"branch"}}));
    expect_healed(tab, 101);

    must_be(hub.stop());
    auto copy = hub.directory().copy(fresh_facts(79));
    start(hub);
    add_in(tab, "a");
    run_ms(30'000);
    must_be(tab.stop());
    hub.kill(true);
    hub.replace_directory(std::move(copy));
    start(hub);
    expect_untouched(ada, "--accept-loss", 102);
}

BOOST_AUTO_TEST_CASE(a_decision_ends_when_a_later_member_is_lost) {
    must_be(gateway("earlier", "a").stop());
    must_be(hub->resume_devices({.accept_loss = true}));
    must_be(gateway("later", "a").stop());
    for (const std::string name : {"earlier", "later"}) {
        must_be(hub->remove_member(name));
        run_ms(1'000);
        BOOST_TEST(seen(ada).accepts_loss == (name == "earlier"));
    }
}

BOOST_AUTO_TEST_CASE(an_option_turns_it_off) {
    must_be(ada.stop());
    ada.options().manual_reset = true;
    start(ada);
    keep_backup();
    work(ada);
    lose_hub({.accept_loss = true});
    expect_untouched(ada, "manual_reset", 101);
}

BOOST_AUTO_TEST_CASE(a_power_cut_or_a_reset_in_the_middle_loses_and_doubles_nothing) {
    for (std::int64_t after_ms = 0; after_ms < 120; after_ms += 10) {
        healing_story s;
        s.keep_backup();
        s.work(s.ada);
        s.lose_hub();
        s.wait_until(
            [&] {
                return driver_of(s.ada->area("a")).with_core([](core& c) {
                    return c.links.forks.mends();
                });
            },
            60'000);
        s.run_ms(after_ms);
        if (after_ms == 0) {
            must_be(reset_in(s, s.ada, {.write_again = true}));
        } else {
            s.ada.kill(true);
            s.start(s.ada);
        }
        s.expect_healed(s.ada, 101);
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
