#include "tests/sim/electing_story.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>

#include <array>

// A cluster that has a primary, and everything that can become of it.
namespace weft::sim {
namespace {

const std::vector<std::string> three = {"a", "b", "c"};

constexpr auto some_seeds = [] {
    std::array<std::uint64_t, 40> out{};
    for (std::size_t i = 0; i < out.size(); ++i) out[i] = i + 1;
    return out;
}();

} // namespace

BOOST_AUTO_TEST_SUITE(simulated_election)

BOOST_AUTO_TEST_CASE(nobody_is_the_primary_until_somebody_asks_for_one) {
    electing s;
    s.join_all(three);
    s.run_ms(10'000);
    BOOST_TEST(!s.at("a")->primary().enabled);
    auto refused = s.transfer(s.at("a"), "b");
    BOOST_REQUIRE(!refused.has_value());
    BOOST_TEST((refused.error().code == errc::not_found));
    for (const auto& one : s.all()) {
        auto names = one->directory().names();
        BOOST_TEST((std::find(names.begin(), names.end(), "votes.weft") == names.end()));
    }
}

BOOST_AUTO_TEST_CASE(when_the_primary_dies_the_next_one_follows_at_once) {
    electing s;
    s.elect(three, 3);
    BOOST_TEST(s.primary() == &s.at("a"));
    std::uint64_t token = s.at("a")->primary().token;
    s.run_ms(2'000);
    s.at("a").kill(false);
    BOOST_TEST(s.wait_for_next(s.at("a")) < 150);
    host& next = *s.primary();
    s.run_ms(2'000);
    primary_status now = next->primary();
    BOOST_TEST(now.token > token);
    BOOST_TEST(now.past.front().from == "a");
    BOOST_TEST(now.past.front().caught_up_ms > 0);
    // Who is no voter any more, or was away, knows it too.
    s.start(s.at("a"));
    s.wait_until([&] { return s.at("a")->primary().name == next.name(); }, 10'000);
    BOOST_TEST(!s.at("a")->check_fencing_token(token).has_value());
    BOOST_TEST((s.at("a")->check_fencing_token(token).error().code == errc::stale_token));
    BOOST_TEST(s.at("a")->check_fencing_token(now.token).has_value());
    s.expect_equal();
}

BOOST_AUTO_TEST_CASE(a_primary_whose_disk_hangs_gives_up_its_role) { // etcd 13527
    electing s;
    s.elect(three, 3);
    for (const auto& one : s.all()) s.run_program(*one);
    s.run_ms(10'000);
    BOOST_TEST(s.programs["a"].runs);
    s.at("a").set_sync_ms(10'000, 10'000);
    BOOST_TEST(s.wait_for_next(s.at("a")) < 2'000);
    BOOST_TEST(!s.at("a")->primary().here);
    BOOST_TEST(!s.programs["a"].runs);
    s.run_ms(20'000);
    BOOST_TEST(s.programs[s.primary()->name()].runs);
    s.expect_sound_election();
}

BOOST_AUTO_TEST_CASE(a_disk_that_hangs_ends_the_role_also_where_no_program_runs) {
    for (bool written : {true, false}) {
        electing s;
        s.elect(three, 3);
        s.run_ms(20'000);
        s.at("a").set_sync_ms(200'000, 200'000);
        if (written) (void)add_to(s.at("b"), "n");
        std::int64_t asked_ms = written ? 0 : 60'000; // an idle disk is asked so seldom
        BOOST_TEST(s.wait_for_next(s.at("a"), 100'000) < asked_ms + 2'000);
    }
}

BOOST_AUTO_TEST_CASE(where_nothing_happens_a_primary_leaves_its_disk_alone) { // etcd 2486
    electing s;
    s.elect(three, 3);
    s.run_ms(120'000); // until what the election brought about is written
    std::map<std::string, std::uint64_t> before;
    for (const auto& one : s.all()) before[one->name()] = one->directory().operations();
    constexpr std::uint64_t minutes = 10;
    s.run_ms(minutes * 60'000);
    for (const auto& one : s.all()) {
        std::uint64_t most =
            one.get() == s.primary() ? 3 * minutes : 0; // the vote file twice, and a sync
        BOOST_TEST_CONTEXT(one->name())
        BOOST_TEST(one->directory().operations() - before[one->name()] <= most);
    }
}

BOOST_AUTO_TEST_CASE(one_broken_link_among_three_changes_nothing_for_the_primary) { // etcd 8129
    electing s;
    s.elect(three, 3);
    std::uint64_t token = s.at("a")->primary().token;
    s.cut("a", "b");
    s.run_ms(60'000);
    BOOST_TEST(s.primary() == &s.at("a"));
    for (const auto& one : s.all()) BOOST_TEST(add_to(*one, "n").counter > 0);
    s.network().heal_all();
    s.run_ms(10'000);
    BOOST_TEST(s.at("a")->primary().token == token);
}

BOOST_AUTO_TEST_CASE(a_priority_is_a_preference_and_no_veto) { // NuRaft 30
    electing s;
    for (const std::string& name : three) {
        host& fresh = s.add(name, {});
        if (name != "a") fresh.options().join = {"sim:a"};
        fresh.options().priority = name == "a" ? 100 : name == "b" ? 50 : 0;
        s.start(fresh);
    }
    s.wait_until([&] { return s.lists_all(3); }, 20'000);
    primary_settings how;
    how.failback_ms = 2'000;
    s.enable(s.at("a"), how);
    s.wait_until([&] { return s.at("a")->primary().voters.size() == 3; }, 30'000);
    s.run_ms(2'000);
    s.at("a").kill(false);
    s.at("b").kill(false);
    s.run_ms(500);
    s.start(s.at("b"));
    BOOST_TEST(s.wait_for_next(s.at("a")) < 3'000);
    s.wait_until([&] { return s.primary() == &s.at("b"); }, 10'000);
    s.start(s.at("a"));
    s.wait_until([&] { return s.primary() == &s.at("a"); }, 20'000);
    BOOST_TEST(s.at("a")->primary().why.find("preferred") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(a_primary_that_was_frozen_is_refused_by_who_remembers_tokens) { // client-go
    electing s;
    s.elect(three, 3);
    std::uint64_t old = s.at("a")->primary().token;
    BOOST_TEST(s.write_register(old, "a"));
    s.at("a").pause();
    BOOST_TEST(s.wait_for_next(s.at("a")) < 2'000);
    host& next = *s.primary();
    BOOST_TEST(s.write_register(next->primary().token, next.name()));
    s.at("a").resume();
    s.run_ms(100);
    BOOST_TEST(!s.write_register(old, "a"));
    BOOST_TEST(!s.at("a")->primary().here);
    BOOST_TEST(!s.at("a")->check_fencing_token(old).has_value());
}

BOOST_AUTO_TEST_CASE(a_clock_that_jumps_keeps_nobody_from_following) { // Redis 14161
    for (std::int64_t skew_ms : {3'600'000, -3'600'000}) {
        electing s;
        s.elect(three, 3);
        s.at("b").set_skew_ms(skew_ms);
        s.run_ms(5'000);
        replica_status now = *s.at("c")->status();
        BOOST_TEST((!now.clocks_ahead.empty() || !now.clocks_differ.empty() ||
                    s.at("b")->status()->clock_behind_ms > 0));
        s.at("a").kill(false);
        BOOST_TEST(s.wait_for_next(s.at("a")) < 150);
    }
}

BOOST_AUTO_TEST_CASE(one_that_lags_follows_all_the_same_and_says_what_is_missing) { // Patroni 1849
    electing s;
    primary_settings how;
    how.by = promotion::lag;
    s.elect(three, 3, how);
    s.run_ms(2'000);
    // What the primary wrote last is not on its disk yet, and so at nobody else.
    s.at("a").set_sync_ms(400, 400);
    for (int i = 0; i < 50; ++i) (void)add_to(s.at("a"), "n");
    s.run_ms(200);
    s.at("a").kill(false);
    BOOST_TEST(s.wait_for_next(s.at("a")) < 150);
    host& next = *s.primary();
    s.run_ms(1'000);
    const failover how_it_went = next->primary().past.front();
    BOOST_TEST(how_it_went.missing == 50);
    BOOST_TEST(how_it_went.caught_up_ms > 0);
    s.at("a").set_sync_ms(0, 3);
    s.start(s.at("a"));
    s.wait_until([&] { return count_of(next, "n") == 50; }, 30'000);
    s.expect_equal();
}

// A cluster that begins anew from its data, without its record of primaries.
BOOST_AUTO_TEST_CASE(a_register_takes_the_tokens_of_a_restored_cluster) {
    electing s;
    s.elect(three, 3);
    for (const char* name : {"b", "c", "b"}) BOOST_TEST(s.transfer(s.at("a"), name).has_value());
    BOOST_TEST(s.write_register(s.at("b")->primary().token, "b"));
    s.run_ms(5'000);
    for (const auto& one : s.all()) {
        one->kill(true);
        one->replace_directory(std::make_unique<sim_directory>(fresh_facts(80), one->name()));
        one->options().join.clear();
    }
    s.start(s.at("a"));
    s.enable(s.at("a"));
    BOOST_TEST(s.write_register(s.at("a")->primary().token, "a"));
}

BOOST_AUTO_TEST_CASE(a_role_that_stays_in_its_region_waits_for_a_word) { // GitHub 2018
    electing s;
    for (const char* name : {"n1", "n2", "s1", "s2", "w"}) {
        host& fresh = s.add(name, {});
        if (std::string_view(name) != "n1") fresh.options().join = {"sim:n1"};
        fresh.options().region = name[0] == 'n' ? "north" : name[0] == 's' ? "south" : "west";
        s.start(fresh);
    }
    s.wait_until([&] { return s.lists_all(5); }, 20'000);
    primary_settings how;
    how.stays_in_region = true;
    s.enable(s.at("n1"), how);
    s.wait_until([&] { return s.at("n1")->primary().voters.size() == 5; }, 30'000);
    for (const char* north : {"n1", "n2"}) {
        for (const char* south : {"s1", "s2"}) s.cut(north, south);
    }
    s.run_ms(43'000);
    BOOST_TEST(s.primary()->options().region == "north");
    for (const auto& one : s.all()) BOOST_TEST(add_to(*one, "n").counter > 0);
    s.network().heal_all();
    s.expect_equal(10'000);
    s.at("n1").kill(true);
    s.at("n2").kill(true);
    s.run_ms(20'000);
    BOOST_TEST(s.primary() == nullptr);
    BOOST_TEST(s.at("s1")->primary().why.find("region 'north'") != std::string::npos);
    BOOST_TEST(s.transfer(s.at("s1"), "s2").has_value());
    BOOST_TEST(s.primary() == &s.at("s2"));
}

// Whoever leads the voters then, the primary is of the region that the last one was of.
BOOST_AUTO_TEST_CASE(a_role_that_stays_in_its_region_goes_to_who_is_left_there) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        electing s(seed);
        primary_settings how;
        how.stays_in_region = true;
        for (const std::string& name : three) {
            host& fresh = s.add(name, {});
            if (name != "a") fresh.options().join = {"sim:a"};
            fresh.options().region = name == "c" ? "south" : "north";
            s.start(fresh);
        }
        s.wait_until([&] { return s.lists_all(3); }, 20'000);
        s.enable(s.at("a"), how);
        s.wait_until([&] { return s.at("a")->primary().voters.size() == 3; }, 30'000);
        s.run_ms(static_cast<std::int64_t>(seed) * 50);
        s.at("a").kill(false);
        s.cut("b", "c"); // so c may be the first to be elected
        s.run_ms(static_cast<std::int64_t>(seed) * 20);
        s.network().heal_all();
        s.wait_until([&] { return s.primary() == &s.at("b"); }, 20'000);
    }
}

BOOST_AUTO_TEST_CASE(the_role_is_handed_over_and_nothing_runs_twice) {
    electing s;
    s.elect({"a", "b", "c", "d", "e"}, 5);
    for (const auto& one : s.all()) s.run_program(*one);
    s.run_ms(10'000);
    for (const char* to : {"d", "b", "e", "a"}) {
        auto done = s.transfer(s.at("c"), to);
        BOOST_REQUIRE_MESSAGE(done, to_string(done ? error{} : done.error()));
        BOOST_TEST(s.primary() == &s.at(to));
        s.run_ms(500); // what ran on the last one has ended, so it begins here at once
        BOOST_TEST(s.programs[to].runs);
    }
    auto unknown = s.transfer(s.at("b"), "nobody");
    BOOST_REQUIRE(!unknown.has_value());
    BOOST_TEST(unknown.error().detail.find("there are") != std::string::npos);
    s.expect_sound_election();
}

BOOST_AUTO_TEST_CASE(voters_have_links_with_each_other_in_every_plan) {
    electing s;
    s.join_all({"a", "b", "c", "d"});
    s.set_plan(s.at("a"), {.kind = plan_kind::star, .hub = "d"});
    s.run_ms(30'000);
    BOOST_TEST(s.linked(s.at("a")) == "d");
    s.enable(s.at("a"));
    s.wait_until([&] { return s.at("a")->primary().voters.size() == 3; }, 60'000);
    s.run_ms(20'000);
    for (const voter_status& one : s.at("a")->primary().voters) BOOST_TEST(one.linked);
}

BOOST_AUTO_TEST_CASE(an_observer_never_votes_and_who_is_read_only_takes_no_writes) {
    electing s;
    for (const std::string& name : three) {
        host& fresh = s.add(name, {});
        if (name != "a") fresh.options().join = {"sim:a"};
        fresh.options().read_only = name == "c";
        s.start(fresh);
    }
    s.wait_until([&] { return s.lists_all(3); }, 20'000);
    s.enable(s.at("a"));
    s.run_ms(20'000);
    BOOST_TEST(s.at("a")->primary().voters.size() == 1);
    auto refused = s.at("c")->counter("n").increment();
    BOOST_REQUIRE(!refused.has_value());
    BOOST_TEST((refused.error().code == errc::read_only));
    (void)add_to(s.at("a"), "n");
    s.expect_equal();
    BOOST_TEST(count_of(s.at("c"), "n") == 1);
    BOOST_TEST(s.at("c")->primary().name == "a");
}

BOOST_AUTO_TEST_CASE(a_voter_that_lost_its_directory_is_another_voter) {
    electing s;
    s.elect(three, 3);
    s.at("c").kill(true);
    s.at("c").replace_directory(std::make_unique<sim_directory>(fresh_facts(77), "c"));
    s.at("c").options().join = {"sim:a"};
    s.start(s.at("c"));
    s.run_ms(60'000);
    BOOST_TEST(s.at("a")->primary().voters.size() == 3);
    s.at("a").kill(true);
    BOOST_TEST(s.wait_for_next(s.at("a")) < 10'000);
}

BOOST_AUTO_TEST_CASE(where_most_voters_are_lost_somebody_begins_anew) {
    electing s;
    s.elect(three, 3);
    std::uint64_t token = s.at("a")->primary().token;
    s.at("a").kill(true);
    s.at("b").kill(true);
    s.run_ms(20'000);
    BOOST_TEST(s.primary() == nullptr);
    std::optional<result<void>> answer;
    s.at("c")->enable_primary({}, true, [&](result<void> done) { answer = std::move(done); });
    s.wait_until([&] { return answer.has_value(); }, 5'000);
    BOOST_TEST(answer->has_value());
    BOOST_TEST(s.primary() == &s.at("c"));
    BOOST_TEST(s.at("c")->primary().token > token);
    s.start(s.at("a"));
    s.start(s.at("b"));
    s.wait_until(
        [&] {
            primary_status now = s.at("a")->primary();
            return now.name == "c" && now.voters.size() == 3;
        },
        60'000);
}

BOOST_AUTO_TEST_CASE(there_is_no_primary_any_more_once_it_is_disabled) {
    electing s;
    s.elect(three, 3);
    std::optional<result<void>> answer;
    s.at("b")->disable_primary([&](result<void> done) { answer = std::move(done); });
    s.wait_until([&] { return answer.has_value(); }, 20'000);
    BOOST_TEST(answer->has_value());
    s.run_ms(5'000);
    for (const auto& one : s.all()) BOOST_TEST(!(*one)->primary().enabled);
    s.at("a").kill(false);
    s.run_ms(10'000);
    BOOST_TEST(s.primary() == nullptr);
    s.enable(s.at("b"));
    BOOST_TEST(s.primary() == &s.at("b"));
}

// Kills, frozen processes, broken links, slow disks: no two programs run at once, and no old token is taken.
BOOST_DATA_TEST_CASE(whatever_goes_wrong_one_program_runs_and_tokens_only_rise,
                     boost::unit_test::data::make(some_seeds), seed) {
    electing s(seed);
    primary_settings how;
    how.stop_ms = 2'000;
    std::vector<std::string> names = {"a", "b", "c", "d", "e"};
    names.resize(s.random.chance(0.5) ? 3 : 5);
    s.elect(names, names.size(), how);
    for (const auto& one : s.all()) s.run_program(*one);
    std::map<std::uint64_t, std::string> holders;
    auto look = [&] {
        for (const auto& one : s.all()) {
            if (!one->active()) continue;
            primary_status now = (*one)->primary();
            if (!now.here) continue;
            auto [holder, fresh] = holders.emplace(now.token, one->name());
            if (holder->second != one->name()) s.problems.push_back("two primaries have one token");
            (void)s.write_register(now.token, one->name());
        }
    };
    auto any = [&]() -> host& {
        host* now = s.primary();
        return now != nullptr && s.random.chance(0.6) ? *now
                                                      : *s.all()[s.random.below(names.size())];
    };
    for (int faults = 0; faults < 25 && s.problems.empty(); ++faults) {
        host& one = any();
        host& other = any();
        std::int64_t lasts_ms = s.random.between(10, 8'000);
        switch (s.random.below(7)) {
            case 0:
            case 1:
                if (!one.up()) break;
                s.kill(one, s.random.chance(0.4));
                s.run_ms(lasts_ms);
                s.start(one);
                s.run_program(one);
                break;
            case 2:
                if (!one.up() || one.paused()) break;
                one.pause();
                s.run_ms(lasts_ms);
                one.resume();
                break;
            case 3:
                if (&one == &other) break;
                s.cut(one.name(), other.name());
                s.run_ms(lasts_ms);
                s.network().heal_all();
                break;
            case 4:
                one.set_sync_ms(lasts_ms, lasts_ms);
                s.run_ms(3'000);
                one.set_sync_ms(0, 3);
                break;
            case 5: {
                primary_settings next = how;
                next.stop_ms = s.random.between(100, 6'000);
                next.times.silence_ms = s.random.between(500, 3'000);
                one->change_primary(next, [](const auto&) {});
                break;
            }
            default:
                one->transfer_primary(other.name(), s.random.between(0, 3'000), [](const auto&) {});
        }
        for (int slices = 0; slices < 20; ++slices) {
            s.run_ms(s.random.between(1, 200));
            look();
        }
    }
    s.wait_until([&] { return s.primary() != nullptr; }, 30'000);
    s.run_ms(20'000);
    look();
    BOOST_TEST(s.programs[s.primary()->name()].runs);
    s.expect_equal();
    s.expect_sound_election();
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
