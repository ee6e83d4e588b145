// What members know and report of those that they have no link with.
#include "health/report.hpp"
#include "replica/cluster/map_frame.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "tests/sim/member_story.hpp"
#include "tests/sim/sparse_world.hpp"

#include <boost/test/unit_test.hpp>

namespace weft::sim {
namespace {

struct relay_story : member_story {
    relay_story() {
        network().on_frame = [this, before = network().on_frame](
                                 const std::string& from, const std::string& to, byte_view body) {
            before(from, to, body);
            const std::size_t size = limits::frame_header_bytes + body.size();
            bytes_of[from] += size;
            bytes_of[to] += size;
            auto what = decode_message(shared_bytes(bytes(body.begin(), body.end())));
            const auto* of_map = what ? std::get_if<link_map_message>(&*what) : nullptr;
            if (of_map == nullptr) return;
            const map_frame frame = decode_map_frame(of_map->content.view).value();
            map_bytes += size;
            map_records += frame.passed.size() + (frame.own ? 1 : 0);
        };
    }
    // Each reaches only the one before it and the one after it. Names choose the kind of member.
    void chain(const std::vector<std::string>& names,
               const std::function<void(host&)>& prepare = {}) {
        std::vector<planned_link> dials;
        for (std::size_t place = 0; place < names.size(); ++place) {
            host& fresh = add(names[place], {});
            if (names[place].starts_with("partial")) fresh.options().hold = {""};
            if (names[place].starts_with("metered")) fresh.options().line = line_kind::metered;
            if (prepare) prepare(fresh);
            if (place == 0) continue;
            fresh.options().join = {"sim:" + names[place - 1]};
            dials.push_back({names[place], names[place - 1]});
            dials.push_back({names[place - 1], names[place]});
        }
        set_reach(dials, sim_reach::refused);
        for (const std::string& name : names) {
            start(at(name));
            run_ms(1'000);
        }
        wait_until([&] { return lists_all(names.size()); });
        plan_shape shape{.kind = plan_kind::links};
        for (std::size_t place = 0; place < dials.size(); place += 2)
            shape.links.push_back(dials[place]);
        // Past the check of plans, which refuses a partial member as the only way.
        BOOST_REQUIRE(driver_of(*at(names.front())).with_core([&](core& c) {
            return c.data.changes.make(at(names.front())->wall_ms(), [&] {
                return c.common->member_registration.write_catalogue(writes_of(shape));
            });
        }));
        run_ms(30'000);
    }
    cluster_status asked(const std::string& by) {
        std::optional<cluster_status> out;
        at(by)->ask_cluster([&](const result<cluster_status>& seen) { out = seen.value(); });
        wait_until([&] { return out.has_value(); });
        return out.value_or(cluster_status{});
    }
    // "relayed via b", "away, stopped".
    std::string seen(const std::string& by, const std::string& name) {
        const cluster_status now = asked(by);
        const member_status& m = *std::ranges::find(now.members, name, &member_status::name);
        return std::string(to_string(m.state)) + (m.via.empty() ? "" : " via " + m.via) +
               (m.stopped ? ", stopped" : "") + (m.lag == lag_level::normal ? "" : ", behind");
    }
    std::string warnings(const std::string& by) {
        health_facts facts;
        facts.status = at(by)->status().value();
        const health_report report{findings_of(facts)};
        BOOST_TEST(report.ready());
        std::string out;
        for (const health_finding& one : report.findings) {
            if (one.level != health_level::pass) out += one.name + ": " + one.text + "\n";
        }
        return out;
    }
    result<void> claim(const std::string& by, const std::string& gone,
                       const std::string& area = "") {
        std::optional<result<void>> out;
        at(by)->area(area).claim_rights({gone}, [&](const result<void>& how) { out = how; });
        wait_until([&] { return out.has_value(); }, 70'000);
        return out.value_or(result<void>());
    }
    std::size_t records_at(const std::string& name) {
        return driver_of(*at(name)).with_core(
            [](core& c) { return c.common->map_exchange.map().records().size(); });
    }

    std::map<std::string, std::size_t> bytes_of;
    std::size_t map_bytes = 0;
    std::size_t map_records = 0;
};

BOOST_FIXTURE_TEST_SUITE(map_of_links, relay_story)

BOOST_AUTO_TEST_CASE(a_dead_member_behind_relays_is_away_everywhere_within_15_s) {
    chain({"partial", "a", "b", "c", "d"});
    BOOST_TEST(seen("a", "d") == "relayed via b");
    BOOST_TEST(seen("partial", "d") == "relayed via a");
    BOOST_TEST(seen("d", "partial") == "relayed via c");
    BOOST_TEST(warnings("a") + warnings("partial") == "");
    at("d").kill(true);
    run_ms(15'000);
    for (const char* name : {"partial", "a", "b"}) {
        BOOST_TEST(seen(name, "d") == "away");
        BOOST_TEST(warnings(name) == "members: 'd' is away: see 'weft members'\n");
    }
    start(at("d"));
    run_ms(8'000);
    BOOST_TEST(seen("partial", "d") == "relayed via a");
    BOOST_TEST(warnings("a") + warnings("partial") == "");
}

BOOST_AUTO_TEST_CASE(a_short_break_on_the_way_is_no_absence) {
    chain({"partial", "a", "b", "c"});
    network().cut("b", "c");
    for (int tenths = 0; tenths < 100; ++tenths) {
        run_ms(100);
        BOOST_REQUIRE(seen("a", "c") + seen("partial", "c") == "relayed via brelayed via a");
    }
}

BOOST_AUTO_TEST_CASE(a_clean_stop_is_no_warning_but_a_later_crash_is) {
    chain({"partial", "a", "b", "c"});
    BOOST_REQUIRE(at("c").stop());
    run_ms(100'000);
    BOOST_TEST(seen("a", "c") == "away, stopped");
    BOOST_TEST(warnings("a") + warnings("partial") == "");
    for (const char* name : {"a", "b"}) BOOST_REQUIRE(at(name).stop());
    for (const char* name : {"a", "b"}) start(at(name));
    run_ms(30'000);
    BOOST_TEST(warnings("a") + warnings("partial") == "");
    start(at("c"));
    run_ms(10'000);
    at("c").kill(false);
    run_ms(10'000);
    BOOST_TEST(seen("a", "c") + seen("partial", "c") == "awayaway");
    BOOST_TEST(warnings("a") != "");
}

BOOST_AUTO_TEST_CASE(a_metered_member_asks_and_its_absence_is_no_warning) {
    chain({"metered", "a", "b", "c"});
    BOOST_TEST(seen("metered", "c") == "relayed via a");
    at("c").kill(true);
    run_ms(65'000);
    BOOST_TEST(!at("metered")->cluster()->knows_reach);
    BOOST_TEST(seen("metered", "c") == "away");
    BOOST_TEST(warnings("metered") == "");
    start(at("c"));
    at("metered").kill(true);
    run_ms(50'000 + 30'000);
    BOOST_TEST(seen("c", "metered") == "away");
    BOOST_TEST(warnings("c") == "");
}

BOOST_AUTO_TEST_CASE(partial_and_metered_members_pass_the_map_on_if_nobody_else_can) {
    chain({"a", "b", "partial", "c", "metered", "d", "e"});
    BOOST_TEST(seen("a", "e") == "relayed via b");
    BOOST_TEST(asked("e").open_links.size() == 6U);
    at("e").kill(true);
    run_ms(15'000 + 2 * 50'000);
    BOOST_TEST(seen("a", "e") == "away");
    BOOST_TEST(seen("a", "d") == "relayed via b");
}

BOOST_AUTO_TEST_CASE(a_planned_link_that_is_down_is_no_lag) {
    chain({"a", "b", "c", "d"});
    for (plan_kind kind : {plan_kind::mesh, plan_kind::tree}) {
        set_plan(at("a"), {.kind = kind, .fan_out = 3});
        add_to(at("a"), "n");
        run_ms(120'000);
        const peer_status far = peer_of(at("a"), "d");
        BOOST_TEST((far.state == peer_state::failed && far.lag == lag_level::normal));
        BOOST_TEST((at("a")->status()->way_to("d") == "b" && far.lag_ms == 0 && far.lag_ops == 0));
        BOOST_TEST(seen("a", "d") == "relayed via b");
        BOOST_TEST(warnings("a").find("it is reached through 'b'") != std::string::npos);
        BOOST_TEST(!reported(at("a"), "lag.warning"));
    }
}

BOOST_AUTO_TEST_CASE(a_planned_peer_stops_and_runs_again_behind_others) {
    chain({"a", "b", "c", "d"});
    set_plan(at("a"), {});
    run_ms(30'000);
    auto warns_of = [&](const char* peer) { return warnings("a").find(peer) != std::string::npos; };
    BOOST_REQUIRE(at("d").stop());
    run_ms(30'000);
    BOOST_TEST((seen("a", "d") == "away, stopped" && !warns_of("peer:d")));

    BOOST_REQUIRE(at("b").stop());
    set_reach({{"a", "c"}, {"b", "c"}}, sim_reach::refused);
    start(at("b"));
    run_ms(30'000);
    at("b").kill(false);
    run_ms(30'000);
    BOOST_TEST((seen("a", "b") == "away" && !peer_of(at("a"), "b").stopped));
}

BOOST_AUTO_TEST_CASE(a_relayed_member_has_the_lag_of_its_way) {
    chain({"a", "b", "c", "d"}, [](host& one) { one.options().packed = codec::none; });
    network().slow("b", "c", 5);
    BOOST_REQUIRE(at("a")->lww_register("large").set(std::string(200'000, 'x')));
    run_ms(15'000);
    BOOST_TEST(seen("a", "d") == "relayed via b, behind");
    BOOST_TEST(warnings("a").find("'d' is behind on the way through 'b'") != std::string::npos);
    run_ms(60'000);
    BOOST_TEST(warnings("a") == "");
}

BOOST_AUTO_TEST_CASE(the_rights_of_a_living_member_are_not_claimed) {
    for (const std::string kind : {"full", "partial", "metered"}) {
        relay_story s;
        s.chain({kind, "office", "till"});
        const result<void> refused = s.claim(kind, "till");
        BOOST_REQUIRE(!refused);
        BOOST_TEST(refused.error().detail.find("reached through 'office'") != std::string::npos);
        s.at("till").kill(true); // the office has yet to notice
        BOOST_TEST(s.claim(kind, "till").has_value());
    }
}

BOOST_AUTO_TEST_CASE(a_claim_in_a_named_area_follows_the_map_too) {
    chain({"a", "office", "till"});
    BOOST_REQUIRE(at("till")->area("shop").counter("n").increment());
    run_ms(5'000);
    const result<void> refused = claim("a", "till", "shop");
    BOOST_TEST((!refused && refused.error().code == errc::invalid_argument));
    at("till").kill(false);
    BOOST_TEST(claim("a", "till", "shop").has_value());
}

BOOST_AUTO_TEST_CASE(a_break_at_any_moment_of_a_claim_is_no_death) {
    chain({"a", "office", "till"});
    auto let_till_reach = [&](sim_reach how) {
        network().set_reach("till", "office", how);
        network().set_reach("office", "till", how);
    };
    for (std::int64_t break_at_ms = 0; break_at_ms < 9'000; break_at_ms += 500) {
        std::optional<result<void>> outcome;
        at("a")->claim_rights({"till"}, [&](const result<void>& how) { outcome = how; });
        run_ms(break_at_ms);
        let_till_reach(sim_reach::refused);
        run_ms(1'500);
        let_till_reach(sim_reach::open);
        wait_until([&] { return outcome.has_value(); });
        BOOST_TEST((outcome && !*outcome && outcome->error().code == errc::invalid_argument));
        run_ms(30'000);
    }
}

BOOST_AUTO_TEST_CASE(a_link_that_the_other_side_refuses_is_no_way) {
    chain({"a", "b", "c"});
    BOOST_REQUIRE(at("c")->pause_peer("b"));
    run_ms(6'000);
    for (int tenths = 0; tenths < 300; ++tenths) {
        run_ms(100);
        BOOST_REQUIRE(seen("a", "c") == "away");
    }
}

BOOST_AUTO_TEST_CASE(a_crash_just_after_a_restart_is_no_clean_stop) {
    chain({"a", "b"});
    BOOST_REQUIRE(at("b").stop());
    run_ms(10);
    start(at("b"));
    wait_until([&] { return linked(at("a")) == "b"; });
    run_ms(10);
    at("b").kill(false);
    run_ms(10'000);
    BOOST_TEST((seen("a", "b") == "away" && !peer_of(at("a"), "b").stopped));
}

BOOST_AUTO_TEST_CASE(a_stop_is_remembered_when_its_witness_stops_too) {
    chain({"a", "b", "c", "d"});
    for (const char* name : {"d", "c", "a"}) {
        BOOST_REQUIRE(at(name).stop());
        run_ms(10'000);
    }
    start(at("a"));
    run_ms(20'000);
    BOOST_TEST(seen("a", "d") == "away, stopped");
}

BOOST_AUTO_TEST_CASE(a_member_that_comes_back_during_a_claim_keeps_its_rights) {
    chain({"a", "office", "till"});
    for (const char* name : {"till", "office"}) at(name).kill(false);
    run_ms(10'000);
    network().set_reach("a", "office", sim_reach::refused);
    network().set_reach("office", "a", sim_reach::refused);
    std::optional<result<void>> outcome;
    at("a")->claim_rights({"till"}, [&](const result<void>& how) { outcome = how; });
    run_ms(10'000);
    start(at("office"));
    network().set_reach("a", "office", sim_reach::open);
    wait_until([&] { return linked(at("a")) == "office"; });
    run_ms(4'000); // a running till dials again within that time
    start(at("till"));
    wait_until([&] { return outcome.has_value(); });
    BOOST_TEST((outcome && !*outcome && outcome->error().code == errc::invalid_argument));
}

BOOST_AUTO_TEST_CASE(an_idle_cluster_sends_nothing_and_restarts_leave_nothing) {
    chain({"partial", "a", "b", "c", "d", "metered"});
    run_ms(70'000);
    const std::size_t records = records_at("a");
    map_bytes = 0;
    run_ms(300'000);
    BOOST_TEST(map_bytes == 0U);
    for (int restarts = 0; restarts < 500; ++restarts) {
        at("c").kill(false);
        start(at("c"));
        run_ms(1'000);
    }
    BOOST_TEST(records_at("a") <= records + 61);
    run_ms(200'000);
    BOOST_TEST(records_at("a") == records);
}

BOOST_AUTO_TEST_CASE(a_quiet_link_carries_nothing_while_others_flap) {
    chain({"metered", "a", "b", "c"});
    auto bytes_in = [&](int rounds, const std::function<void()>& each) {
        bytes_of.clear();
        for (; rounds > 0; --rounds) {
            each();
            run_ms(10'000);
        }
        return static_cast<double>(bytes_of["metered"]);
    };
    const double quiet = bytes_in(200, [] {});
    bool is_in_reach = true;
    const double flapping = bytes_in(200, [&] {
        is_in_reach = !is_in_reach;
        network().set_reach("b", "c", is_in_reach ? sim_reach::open : sim_reach::refused);
        network().set_reach("c", "b", is_in_reach ? sim_reach::open : sim_reach::refused);
    });
    BOOST_TEST_MESSAGE("40 keep-alives: " << quiet << " bytes, beside flaps " << flapping);
    BOOST_TEST(flapping <= quiet * 1.02);
}

BOOST_AUTO_TEST_CASE(a_new_metered_link_has_no_frame_of_the_map) {
    chain({"metered", "a", "b"}, [](host& one) { one.options().packed = codec::none; });
    std::size_t frames = 0;
    network().on_frame = [&](const std::string& from, const std::string& to, byte_view body) {
        auto what = decode_message(shared_bytes(bytes(body.begin(), body.end())));
        frames += (from == "metered" || to == "metered") && what &&
                  std::holds_alternative<link_map_message>(*what);
    };
    network().cut("metered", "a");
    run_ms(60'000);
    BOOST_TEST((linked(at("metered")) == "a" && frames == 0U));
    (void)asked("metered");
    BOOST_TEST(frames == 2U);
}

BOOST_AUTO_TEST_CASE(one_death_in_a_mesh_costs_each_link_one_small_frame) {
    // WEFT_MESH=100 gives the figure of docs/internals/protocol.md.
    const char* given = std::getenv("WEFT_MESH");
    const std::size_t members = given == nullptr ? 20 : std::stoul(given);
    std::vector<std::string> names;
    for (std::size_t number = 0; number < members; ++number)
        names.push_back("member-" + std::to_string(number));
    join_all(names);
    run_ms(30'000);
    BOOST_TEST_MESSAGE("the start: " << map_records << " records, " << map_bytes << " bytes");
    for (const bool is_silent : {false, true}) {
        map_bytes = map_records = 0;
        at(names[is_silent ? 0 : 7]).kill(is_silent);
        run_ms(70'000);
        BOOST_TEST_MESSAGE("a death: " << map_records << " records, " << map_bytes << " bytes");
        BOOST_TEST(map_records < members * members * 3 / 2);
        BOOST_TEST(map_bytes < members * members * 100);
    }
    BOOST_TEST(records_at(names[1]) == members - 3);
}

BOOST_AUTO_TEST_CASE(sparse_worlds) {
    for (const std::uint64_t seed : seeds::sparse) {
        sparse_world world({.seed = seed});
        world.run();
        BOOST_TEST(world.converged(), "./dev sim "
                                          << seed << " --reach: "
                                          << (world.converged() ? "" : world.found().front()));
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::sim
