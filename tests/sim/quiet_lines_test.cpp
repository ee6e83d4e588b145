// Metered links that have nothing to say.
#include "health/report.hpp"
#include "tests/sim/archiving_office.hpp"

#include <boost/test/unit_test.hpp>

namespace weft::sim {
namespace {

struct metered_van : archiving_office {
    metered_van() {
        network().on_frame = [this, before = network().on_frame](
                                 const std::string& from, const std::string& to, byte_view body) {
            before(from, to, body);
            if (from != "van" && to != "van") return;
            ++frames;
            sent += limits::frame_header_bytes + body.size();
        };
        van.options().join = {"sim:hub"};
        van.options().listen = {};
        van.options().hold = {"site"};
        van.options().line = line_kind::metered;
        start(van);
        run_ms(5'000);
        add_in(van, "site");
        run_ms(70'000);
    }
    // Counts only what passes from now on.
    void count_for(std::int64_t ms) {
        frames = sent = 0;
        run_ms(ms);
    }
    static std::string warnings_at(host& one) {
        std::string out;
        health_facts facts;
        facts.status = one->status().value();
        for (const health_finding& found : findings_of(facts)) {
            if (found.level != health_level::pass) out += found.name + " ";
        }
        return out;
    }
    void lose_link_unnoticed() {
        network().silence("van", "hub");
        network().silence("hub", "van");
    }

    host& van = add("van", {});
    std::size_t frames = 0;
    std::size_t sent = 0;
};

BOOST_FIXTURE_TEST_SUITE(quiet_lines, metered_van)

BOOST_AUTO_TEST_CASE(one_keep_alive_in_50_s_and_changes_at_once) {
    count_for(300'000);
    BOOST_TEST(frames == 12U);
    BOOST_TEST(sent < 12U * 50);
    BOOST_TEST(warnings_at(hub) + warnings_at(van) == "");
    BOOST_TEST(peer_of(van, "hub").digest_compared_ms <= 50'000);
    add_in(hub, "site");
    add_in(van, "");
    wait_until([&] { return count_in(van, "site") == 2 && count_in(hub, "") == 1; }, 500);
}

BOOST_AUTO_TEST_CASE(keep_alives_come_sooner_where_idle_links_are_dropped) {
    for (bool is_told : {true, false}) { // by a proxy, or else by a NAT
        van->network_changed();
        auto drop_idle_links_for = [&](int seconds) {
            int drops = 0;
            for (int idle_s = 0; seconds-- > 0;) {
                count_for(1'000);
                idle_s = frames == 0 ? idle_s + 1 : 0;
                if (idle_s != 30) continue;
                ++drops;
                if (is_told) network().cut("van", "hub");
                if (!is_told) lose_link_unnoticed();
            }
            return drops;
        };
        run_ms(1'000);
        network().cut("van", "hub");
        BOOST_TEST(drop_idle_links_for(400) == 2);
        BOOST_TEST(drop_idle_links_for(400) == 0);
        BOOST_TEST(
            reported(van, "link.idle_cut", is_told ? "--keep-alive 24s" : "--keep-alive 25s"));
    }
}

BOOST_AUTO_TEST_CASE(a_line_that_breaks_now_and_then_keeps_its_keep_alive) {
    for (int breaks = 0; breaks < 6; ++breaks) {
        run_ms(130'000);
        if (breaks < 3) network().cut("van", "hub");
        if (breaks >= 3) lose_link_unnoticed();
    }
    BOOST_TEST(!reported(van, "link.idle_cut"));
}

BOOST_AUTO_TEST_CASE(an_upload_passes_the_line_once_and_another_office_takes_over) {
    host& second = join("second", "hub");
    host& third = join("third", "hub");
    auto upload = [&](std::initializer_list<host*> offices) {
        bytes noise(100'000);
        for (std::byte& one : noise) one = static_cast<std::byte>(random().next());
        sent = 0;
        must_be(van->area("site").lww_register("photo").set(value::of_bytes(noise)));
        add_in(van, "site");
        run_ms(30'000);
        for (host* one : offices) BOOST_TEST(count_in(*one, "site") == count_in(van, "site"));
        BOOST_TEST(sent < 110'000U);
    };
    run_ms(30'000);
    upload({&hub, &second, &third});
    BOOST_TEST(warnings_at(hub) + warnings_at(second) + warnings_at(third) + warnings_at(van) ==
               "");
    host& serving = linked(van) == "hub" ? hub : linked(van) == "second" ? second : third;
    must_be(serving.stop());
    run_ms(30'000);
    upload({&serving == &hub ? &second : &hub});
}

BOOST_AUTO_TEST_CASE(the_primary_is_known_over_a_single_link) {
    join("second", "hub");
    join("third", "hub");
    run_ms(30'000);
    for (const char* chosen : {"hub", "second", "third"}) {
        if (!hub->primary().enabled)
            must_be(answer<void>([&](auto done) { hub->enable_primary({}, false, done); }));
        run_ms(15'000);
        must_be(answer<void>([&](auto done) { hub->transfer_primary(chosen, 0, done); }));
        run_ms(15'000);
        primary_status seen = van->primary();
        BOOST_TEST(seen.name == chosen);
        BOOST_TEST(std::ranges::count(seen.voters, true, &voter_status::relayed) == 2);
    }
}

BOOST_AUTO_TEST_CASE(a_change_without_an_answer_ends_the_link) {
    for (const char* area : {"", "site"}) {
        run_ms(10'000);
        lose_link_unnoticed();
        add_in(van, area, 10);
        wait_until([&] { return count_in(hub, area) >= 10; }, 18'000);
    }
}

BOOST_AUTO_TEST_CASE(absence_is_no_warning_and_a_changed_network_is_tried_at_once) {
    cut("van", "hub");
    add_in(hub, "");
    run_ms(400'000);
    BOOST_TEST(linked(hub) + linked(van) + warnings_at(hub) == "");
    must_be(hub.stop());
    network().heal_all();
    run_ms(200'000);
    start(hub);
    van->network_changed();
    wait_until([&] { return count_in(van, "") == 1; }, 500);

    run_ms(10'000);
    lose_link_unnoticed();
    add_in(hub, "");
    van->network_changed();
    wait_until([&] { return count_in(van, "") == 2; }, 4'000);
}

BOOST_AUTO_TEST_CASE(another_cluster_at_its_address_is_a_warning) {
    host& ship = add("ship", {});
    ship.options().join = {"sim:hub"};
    ship.options().line = line_kind::metered;
    start(ship);
    run_ms(10'000);
    ship.kill(true);
    run_ms(10'000);
    BOOST_TEST(warnings_at(hub) == "");
    ship.replace_directory(std::make_unique<sim_directory>(fresh_facts(77)));
    ship.options().cluster = "other";
    ship.options().join = {};
    start(ship);
    run_ms(130'000);
    BOOST_TEST(warnings_at(hub) == "peer:ship ");
}

BOOST_AUTO_TEST_CASE(no_second_link_is_tried_for_an_office_that_stops) {
    must_be(van.stop());
    must_be(hub.stop());
    hub.options().listen = {"sim:hub", "sim:outer"}; // as a forwarded port
    van.options().join = {"sim:outer"};
    start(hub);
    start(van);
    host& second = join("second", "hub");
    run_ms(200'000);
    must_be(second.stop());
    std::size_t hellos = 0;
    network().on_frame = [&](const std::string& from, const std::string& to, byte_view body) {
        auto message = decode_message(shared_bytes(bytes(body.begin(), body.end())));
        hellos += from == "van" && to == "hub" && message &&
                  std::holds_alternative<hello_message>(*message);
    };
    run_ms(60'000);
    network().on_frame = nullptr;
    BOOST_TEST(hellos == 0U);
}

BOOST_AUTO_TEST_CASE(expiry_and_the_archive_go_on) {
    for (const char* area : {"", "site"}) {
        must_be(van->area(area).lww_register("brief").set(1));
        must_be(van->area(area).untyped("brief").expire_after(std::chrono::seconds(100)));
    }
    run_ms(125'000);
    for (const char* area : {"", "site"}) {
        BOOST_TEST(hub->area(area).status()->expired_objects == 0U);
        BOOST_TEST(!hub->area(area).lww_register("brief").exists().value());
    }
    restore_options moment{.when = {now()}};
    add_in(van, "site");
    run_ms(5'000);
    BOOST_TEST(count_in(restored(moment), "site") == 1);
}

BOOST_AUTO_TEST_CASE(a_new_link_lists_nothing_that_both_know) {
    auto relink = [&] {
        run_ms(3'000);
        network().cut("van", "hub");
        count_for(3'000);
        BOOST_TEST(linked(van) == "hub");
        return sent;
    };
    std::size_t of_two = relink();
    for (int number = 0; number < 30; ++number)
        join_partial("shop" + std::to_string(number), "hub");
    wait_until([&] { return lists_all(32); });
    BOOST_TEST(relink() < of_two + 300);
    add_in(hub, "");
    network().cut("van", "hub");
    wait_until([&] { return count_in(van, "") == 1; }, 2'000);
}

BOOST_AUTO_TEST_CASE(usage_is_counted_by_day_and_month_across_restarts) {
    BOOST_TEST(van->status()->usage.at(0).today_bytes == sent);
    must_be(van.stop());
    cut("van", "hub");
    start(van);
    std::uint64_t before = van->status()->usage.at(0).month_bytes;
    BOOST_TEST(before >= sent);
    van.set_skew_ms(86'400'000);
    BOOST_TEST(van->status()->usage.at(0).today_bytes == 0U);
    BOOST_TEST(van->status()->usage.at(0).month_bytes == before);
    van.set_skew_ms(std::int64_t{31} * 86'400'000);
    BOOST_TEST(van->status()->usage.empty());
}

BOOST_AUTO_TEST_CASE(a_metered_member_neither_votes_nor_relays) {
    host& ship = add("a_ship", {});
    ship.options().join = {"sim:hub"};
    ship.options().line = line_kind::metered;
    start(ship);
    join("port", "hub");
    wait_until([&] { return lists_all(4); });
    for (plan_kind kind : {plan_kind::star, plan_kind::tree}) {
        set_plan(hub, {.kind = kind});
        run_ms(1'000);
        member_status listed = hub->cluster()->members.front();
        BOOST_TEST((listed.metered && listed.observer && !listed.relays));
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::sim
