// What is special about sessions through relays. relayed_calls_test.cpp has what is not.
#include "health/report.hpp"
#include "replica/api/verification.hpp"
#include "tests/sim/attaching.hpp"
#include "tests/sim/fork_story.hpp"
#include "tests/sim/line_story.hpp"
#include "tests/sim/relay_world.hpp"

namespace weft::sim {

BOOST_AUTO_TEST_SUITE(detour_stories)

constexpr peer_wait has_all = peer_wait::until_it_has_all;
constexpr peer_wait gave_all = peer_wait::until_it_gave_all;

BOOST_AUTO_TEST_CASE(a_wait_outlives_its_relay_and_leaves_nothing_behind) {
    line_story s;
    for (int at = 0; at < 40; ++at) s.add_in(s.a(), "site:" + std::to_string(at));
    std::optional<result<void>> outcome;
    s.a()->when_peer("z", has_all, 60'000, [&](const result<void>& how) { outcome = how; });
    s.run_ms(35);
    s.at("c").kill(true);
    s.run_ms(10'000);
    BOOST_TEST(!outcome);
    s.start(s.at("c"));
    s.wait_until([&] { return outcome.has_value(); });
    must_be(*outcome);
    for (int at = 0; at < 40; ++at)
        BOOST_TEST(s.count_in(s.z(), "site:" + std::to_string(at)) == 1);
    BOOST_TEST(s.detours_at(s.at("b")) > 0U);
    s.run_ms(2 * limits::detour_idle_ms);
    for (const auto& one : s.all())
        BOOST_TEST(s.detours_at(*one) + archiving_office::open_areas(*one) == 0U);
    // Equal areas stay closed, and a new one of the peer is found.
    s.add_in(s.z(), "new");
    must_be(s.a()->wait_for_peer("z", gave_all));
    BOOST_TEST(s.count_in(s.a(), "new") == 1);
    BOOST_TEST(archiving_office::open_areas(s.a()) == 1U);
}

BOOST_AUTO_TEST_CASE(only_a_call_passes_a_metered_link_and_a_wait_costs_under_5_kilobytes) {
    for (const std::string metered : {"a", "z"}) {
        line_story s({"a", "b", "c", "z"}, plan_kind::links, [&](replica_options& its) {
            if (its.name == metered) its.line = line_kind::metered;
        });
        for (const auto& one : s.all()) s.add_in(*one, "site");
        s.expect_equal();
        const std::vector<std::string> unknown = must_be(s.a()->exposure()).at(0).unknown;
        BOOST_TEST(unknown.back() == "z");
        must_be(s.a()->known_to("z"));
        BOOST_TEST(must_be(verify_members(*s.a(), {.only_linked = true})).left_out.size() == 2U);
        BOOST_TEST(s.detours_at(s.at(metered)) == 0U);
        s.run_ms(3'000);
        std::size_t size = 0;
        const auto watch = std::exchange(s.network().on_frame,
                                         [&](const auto& from, const auto& to, byte_view body) {
                                             if (from == metered || to == metered)
                                                 size += limits::frame_header_bytes + body.size();
                                         });
        s.at("c").set_sync_ms(500, 500); // so that the area differs when it is surveyed
        s.z().set_sync_ms(500, 500);
        s.add_in(s.a(), "site");
        must_be(s.a()->wait_for_peer("z", has_all));
        BOOST_TEST(s.count_in(s.z(), "site") == 5);
        s.run_ms(limits::detour_idle_ms + 5'000);
        s.network().on_frame = watch;
        BOOST_TEST_MESSAGE("a wait with '" << metered << "' metered: " << size << " bytes");
        BOOST_TEST(size < 5'000U);
    }
}

BOOST_AUTO_TEST_CASE(a_partial_member_hears_of_no_other_area_and_relays_no_session) {
    line_story s({"a", "b", "c", "z"}, plan_kind::mesh, [](replica_options& its) {
        its.packed = codec::none;
        if (its.name == "c") its.hold = {"site"};
    });
    s.network().on_frame = [](const std::string&, const std::string& to, byte_view body) {
        if (to == "c") BOOST_REQUIRE(as_text(body).find("payroll") == std::string_view::npos);
    };
    s.add_in(s.a(), "payroll");
    s.add_in(s.a(), "site");
    must_be(s.a()->wait_for_peer("c", has_all));
    BOOST_TEST(s.count_in(s.at("c"), "site") == 1);
    must_be(s.at("c")->wait_for_peer("a", gave_all));
    BOOST_TEST(code_text(s.a()->area("payroll").wait_for_peer("c", has_all)) == "not_found");
    const result<void> behind = s.a()->area("payroll").wait_for_peer("z", has_all, 1'000);
    BOOST_REQUIRE(!behind);
    BOOST_TEST(behind.error().detail.ends_with("no way through full members leads to 'z'"));
}

BOOST_AUTO_TEST_CASE(a_pause_at_either_end_binds_a_detour) {
    line_story s;
    must_be(s.a()->wait_for_peer("z", gave_all));
    must_be(s.z()->pause_peer("a"));
    s.run_ms(100);
    for (const auto& [from, to] : {std::pair("a", "z"), {"z", "a"}}) {
        const result<void> waited = s.at(from)->wait_for_peer(to, gave_all, 1'000);
        BOOST_REQUIRE(!waited);
        BOOST_TEST(waited.error().detail.ends_with("is paused at 'z'"));
    }
    must_be(s.z()->resume_peer("a"));
    must_be(s.a()->wait_for_peer("z", gave_all));
}

BOOST_AUTO_TEST_CASE(verify_names_an_absent_member_apart_from_those_that_it_compares) {
    line_story s({"a", "b", "c", "z"}, plan_kind::links);
    s.z().kill(true); // nobody knows yet
    const verification found = must_be(verify_members(*s.a()));
    BOOST_TEST((found.peers.size() == 2 && found.left_out.size() == 1));
    BOOST_TEST(found.left_out.at(0).peer == "z");
    BOOST_TEST(must_be(s.a()->verify()).size() == 2U);
}

BOOST_AUTO_TEST_CASE(all_members_of_a_star_verify_at_once) {
    constexpr std::size_t members = 16;
    member_story s;
    std::vector<std::string> names;
    for (std::size_t n = 0; n < members; ++n) names.push_back("m" + std::to_string(n));
    s.join_all(names);
    s.set_plan(s.at("m0"), {.kind = plan_kind::star, .hub = "m0"});
    s.run_ms(60'000);
    std::size_t answers = 0;
    std::size_t equal = 0;
    for (const auto& one : s.all()) {
        verify_members(**one, {}, [&](const result<verification>& found) {
            ++answers;
            for (const peer_verification& each : found.value().peers)
                equal += each.outcome && each.outcome->equal ? 1 : 0;
        });
    }
    s.wait_until([&] { return answers == members; });
    BOOST_TEST(equal == members * (members - 1));
}

BOOST_AUTO_TEST_CASE(a_full_member_behind_a_partial_one_is_no_success_and_no_plan) {
    line_story s({"a", "b", "gate", "z"}, plan_kind::mesh, [](replica_options& its) {
        if (its.name == "gate") its.hold = {"site:1"};
    });
    for (const auto& [at, behind] : {std::pair("a", "'z'"), {"z", "'a', 'b'"}}) {
        health_facts facts;
        facts.status = must_be(s.at(at)->status());
        const std::vector<health_finding> all = findings_of(facts);
        const auto found = std::ranges::find(all, "relays", &health_finding::name);
        BOOST_REQUIRE(found != all.end());
        BOOST_TEST(found->text.find(behind) != std::string::npos, found->text);
    }
    const verification found = must_be(verify_members(*s.a()));
    BOOST_TEST(found.left_out.empty());
    BOOST_TEST(!found.peers.back().outcome.has_value());

    plan_shape shape{.kind = plan_kind::links, .links = {{"a", "b"}, {"b", "gate"}, {"gate", "z"}}};
    BOOST_TEST(fails_with(s.a()->set_topology(shape), errc::invalid_argument, "'a' and 'z'"));
    shape.links.push_back({"a", "z"});
    must_be(s.a()->set_topology(shape));
    s.set_reach({{"a", "b"}, {"b", "gate"}, {"gate", "z"}, {"a", "z"}});
    s.wait_until([&] { return must_be(s.at("b")->status()).behind_partial.empty(); }, 120'000);
}

BOOST_AUTO_TEST_CASE(verify_skips_only_relayed_members) {
    line_story s({"a", "b", "c", "z"}, plan_kind::links);
    const verification found = must_be(verify_members(*s.a(), {.skip = {"b", "z"}}));
    BOOST_TEST(found.peers.size() == 2U);
    BOOST_TEST(found.left_out.at(0).peer == "z");
    BOOST_TEST(s.detours_at(s.z()) == 0U);
}

BOOST_AUTO_TEST_CASE(a_member_is_compared_as_soon_as_its_changes_come_although_the_map_is_slower) {
    line_story s({"a", "b", "c", "z"}, plan_kind::tree);
    s.z().kill(false);
    s.run_ms(20'000);
    s.start(s.z());
    s.add_in(s.z(), "");
    s.wait_until([&] { return s.count_in(s.a(), "") == 1; });
    BOOST_TEST(code_text(must_be(s.a()->verify("z")).at(0).outcome) == "done");
    s.network().set_reach("a", "y", sim_reach::refused);
    s.network().set_reach("y", "a", sim_reach::refused);
    s.join("y", "z");
    s.wait_until([&] { return s.a()->cluster()->members.size() == 5; });
    BOOST_TEST(code_text(must_be(s.a()->verify("y")).at(0).outcome) == "done");
}

// Without the tombstone, the late increment would bring back the 5 that the write has replaced.
BOOST_AUTO_TEST_CASE(a_tombstone_stays_while_a_relayed_member_may_have_more_of_its_row) {
    line_story s({"a", "b", "c", "z", "y"}, plan_kind::links);
    auto sum_at = [&](const char* name) { return s.at(name)->lww_register<std::int64_t>("sum"); };
    must_be(sum_at("y").increment(5));
    s.expect_equal();
    s.cut("c", "z");
    s.run_ms(10'000);
    must_be(sum_at("y").increment(2));
    s.run_ms(1'000);
    s.at("y").kill(true);
    must_be(s.a()->remove_member("y"));
    must_be(sum_at("a").set(100));
    s.run_ms(60'000);
    BOOST_TEST(s.sum_rows(s.a(), "") == 1U);
    s.heal();
    s.expect_equal(90'000);
    for (const char* name : {"a", "z"}) BOOST_TEST((must_be(sum_at(name).get()) == 102));
}

BOOST_AUTO_TEST_CASE(a_relayed_holder_that_never_wrote_keeps_the_rights_that_it_has_claimed) {
    line_story s({"a", "b", "c", "z"}, plan_kind::links);
    must_be(s.z()->area("shop").bounded_counter("stock").create_at_least(0, 10));
    s.expect_equal();
    s.z().kill(true);
    for (const auto& [name, rights] : {std::pair("c", 10U), {"a", 0U}}) {
        replica shop = s.at(name)->area("shop");
        s.run_ms(15'000);
        must_be(shop.claim_rights({"z"}));
        BOOST_TEST(must_be(shop.bounded_counter("stock").rights()) == rights);
    }
}

BOOST_AUTO_TEST_CASE(a_fork_fails_a_wait_and_a_reset_passes_the_link_that_it_has_blocked) {
    line_story s({"b", "a", "c", "z"}, plan_kind::links);
    must_be(s.at("b").stop());
    forking::lose(s.a(), [&] {
        for (const char* word : {"lost", "and", "more"}) forking::add_word(s.a(), word);
        s.expect_equal();
    });
    s.cut("a", "c");
    s.start(s.a());
    s.start(s.at("b"));
    forking::add_word(s.a(), "forked");
    s.run_ms(10'000);
    s.heal();
    s.run_ms(30'000);
    BOOST_REQUIRE(!s.equal());
    // Its counters cover those of "b".
    BOOST_TEST(code_text(s.at("b")->wait_for_peer("z", has_all, 2'000)) == "timed_out");
    BOOST_TEST(code_text(must_be(s.at("b")->verify("z")).at(0).outcome) == "dot_reused");
    must_be(s.a()->reset({.from = "z"}));
    s.expect_equal(90'000);
    BOOST_TEST(forking::members(s.at("b")).size() == 4U);
}

BOOST_AUTO_TEST_CASE(voters_behind_a_relay_fail_over_and_say_that_they_depend_on_it) {
    line_story s({"a", "b", "c", "z"}, plan_kind::mesh,
                 [](replica_options& its) { its.observer = its.name == "z"; });
    must_be(s.enable_primary());
    s.run_ms(5'000);
    BOOST_TEST(s.a()->primary().voters.at(2).via == "b");
    BOOST_TEST(reported(s.a(), "primary.one_relay", "only through 'b'"));
    BOOST_TEST(sole_relay(s.at("b")->primary()).empty());
    BOOST_TEST(s.z()->primary().name == "a");
    s.a().kill(true);
    s.wait_until([&] { return s.at("b")->primary().here || s.at("c")->primary().here; }, 10'000);
    s.run_ms(15'000);
    BOOST_TEST(!s.z()->primary().voters.at(0).relayed);
    // A link replaces the detour without an election.
    s.start(s.a());
    s.wait_until([&] { return s.a()->primary().heard && s.detours_at(s.at("b")) == 1; });
    must_be(s.transfer_primary("a"));
    s.run_ms(2'000);
    const std::uint64_t token = s.a()->primary().token;
    s.network().set_reach("a", "c", sim_reach::open);
    s.run_ms(30'000);
    BOOST_TEST((s.detours_at(s.at("b")) == 0 && s.a()->primary().token == token));
}

BOOST_AUTO_TEST_CASE(votes_pass_a_large_change_on_each_thin_link) {
    line_story s({"a", "b", "c", "z"}, plan_kind::links, [](replica_options& its) {
        its.observer = its.name == "b";
        its.rate_bytes_per_s = 50'000;
    });
    must_be(s.enable_primary());
    s.run_ms(10'000);
    const primary_status before = s.a()->primary();
    BOOST_REQUIRE(before.voters.size() == 3U);
    must_be(s.a()->map("large").put("noise", value::of_bytes(noise_of(600'000, 3))));
    s.expect_equal(120'000);
    BOOST_TEST((s.a()->primary().token == before.token && !reported(s.a(), "primary.lost")));
}

BOOST_AUTO_TEST_CASE(what_a_relayed_member_confirmed_before_it_lost_its_disk_is_missing) {
    for (const char* area : {"", "site"}) {
        line_story s;
        replica there = s.a()->area(area);
        for (std::uint64_t at = 0; at < 5; ++at) {
            auto put = [&](transaction& t) {
                return t.map(std::to_string(at))
                    .put("noise", value::of_bytes(noise_of(100'000, at)));
            };
            must_be(must_be(there.transact(put)).wait(ack_level::replicated(4)));
        }
        auto missing = [&] { return must_be(s.a()->exposure()).at(1).missing.operations; };
        BOOST_TEST(missing() == 0U);
        s.z().kill(true);
        s.z().replace_directory(std::make_unique<sim_directory>(fresh_facts(77)));
        s.network().slow("c", "z", 10);
        s.start(s.z());
        s.run_ms(9'000);
        BOOST_TEST(missing() >= 5U);
        s.z().kill(true);
        s.run_ms(7'000);
        BOOST_TEST(missing() >= 5U);
    }
}

BOOST_AUTO_TEST_CASE(without_a_list_a_wait_for_a_relayed_member_includes_attachments) {
    story s({.latency_us_min = 2'000, .latency_us_max = 2'000}, true);
    s.open("b", {});
    host& a = s.open("a", {"b"});
    add_to(s.open("z", {"b"}), "n");
    s.expect_equal();
    s.run_ms(3'000);
    s.network().slow("a", "b", 100);
    (void)attach_in(s, a, "", "photo", noise_of(1'000'000, 1));
    BOOST_TEST(code_text(a->wait_for_peer("z", has_all, 5'000)) == "timed_out");
    must_be(a->wait_for_peer("z", has_all, 60'000));
}

BOOST_AUTO_TEST_CASE(a_metered_member_names_the_primary_that_is_back) {
    line_story s({"a", "b", "z"}, plan_kind::links, [](replica_options& its) {
        its.observer = its.name == "b";
        if (its.name == "z") its.line = line_kind::metered;
    });
    must_be(s.enable_primary());
    s.a().kill(true);
    s.run_ms(15'000);
    (void)s.z()->cluster(); // it asks who is away, and remembers that
    s.run_ms(1'000);
    s.start(s.a());
    s.wait_until([&] { return s.a()->primary().here; });
    s.run_ms(3'000);
    BOOST_TEST(s.z()->primary().name == "a");
}

BOOST_AUTO_TEST_CASE(worlds_with_dying_relays) {
    for (const std::uint64_t seed : seeds::relays) {
        relay_world world({.seed = seed});
        world.run();
        BOOST_TEST(world.converged(), "./dev sim "
                                          << seed << " --relays: "
                                          << (world.converged() ? "" : world.found().front()));
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
