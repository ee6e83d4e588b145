#include "tests/sim/member_story.hpp"

#include <algorithm>

// Members whose addresses change, or that have no link with each other.
namespace weft::sim {
namespace {

std::size_t count_all(const story& s, std::string_view what) {
    std::size_t out = 0;
    for (const auto& one : s.all()) out += one->count(what);
    return out;
}

bool all_are_linked(member_story& s) {
    return std::all_of(s.all().begin(), s.all().end(), [&](const auto& one) {
        cluster_status now = *(*one)->cluster();
        return now.members.size() == s.all().size() &&
               std::none_of(now.members.begin(), now.members.end(), [](const member_status& m) {
                   return m.state != member_state::linked && m.state != member_state::self;
               });
    });
}

} // namespace

// As containers do that get their addresses in the order in which they start.
BOOST_AUTO_TEST_CASE(members_that_swapped_addresses_link_again_and_dial_with_a_pause) {
    member_story s;
    s.join_all({"a", "b", "c"});
    s.run_ms(20'000);
    for (const auto& one : s.all()) one->kill(false);
    std::size_t before = 0;
    for (const auto& one : s.all()) before += one->events().size();
    for (auto [name, address] : {std::pair("a", "b"), {"b", "c"}, {"c", "a"}}) {
        s.at(name).options().listen = {std::string("sim:") + address};
        s.at(name).options().join = {"sim:a"}; // which is another member now
    }
    for (const auto& one : s.all()) s.start(*one);
    s.wait_until([&] { return all_are_linked(s); }, 2'000);
    s.run_ms(60'000);
    BOOST_TEST(all_are_linked(s));
    std::size_t events = 0;
    for (const auto& one : s.all()) events += one->events().size();
    BOOST_TEST(events - before < 100U, events - before << " events");
    cluster_status listed = *s.at("a")->cluster();
    for (const member_status& m : listed.members)
        BOOST_TEST(m.url == s.at(m.name).options().listen[0], m.name << " is listed at " << m.url);
}

// Two sides that dial each other at the same time make two links, of which one is closed again.
BOOST_AUTO_TEST_CASE(many_that_start_together_on_a_slow_network_dial_each_other_once) {
    constexpr int members = 30;
    member_story s;
    s.network().traits_of = [](const std::string&, const std::string&) {
        return sim_network::link_traits{400'000, 100'000};
    };
    s.join("m0", "");
    for (int i = 1; i < members; ++i) s.join("m" + std::to_string(i), "m0");
    s.wait_until([&] { return all_are_linked(s); }, 30'000);
    std::size_t links = members * (members - 1) / 2;
    BOOST_TEST(count_all(s, "session.closed") < links / 10);
}

BOOST_AUTO_TEST_CASE(who_has_all_through_a_third_is_not_behind) {
    member_story s;
    s.join_all({"a", "b", "c"});
    s.run_ms(20'000);
    s.network().partition("a", "b", sim_partition::lose);
    s.network().partition("b", "a", sim_partition::lose);
    for (int i = 0; i < 60; ++i) {
        (void)add_to(s.at("a"), "n");
        s.run_ms(1'000);
    }
    s.run_ms(60'000);
    BOOST_TEST(s.linked(s.at("a")) == "c");
    BOOST_TEST(!reported(s.at("a"), "lag.warning"));
    BOOST_TEST(peer_of(s.at("a"), "b").lag_ms < 5'000);
    s.at("b").kill(true);
    s.run_ms(30'000);
    BOOST_TEST(reported(s.at("a"), "lag.warning", "b was last heard"));
}

BOOST_AUTO_TEST_CASE(each_member_without_a_link_is_asked_about_where_it_is_known) {
    member_story s;
    s.join_all({"a", "b", "c", "x", "y"});
    s.run_ms(20'000);
    using ends = std::pair<const char*, const char*>;
    for (auto [one, other] : {ends{"a", "x"}, {"a", "y"}, {"b", "y"}, {"c", "x"}}) {
        s.network().partition(one, other, sim_partition::lose);
        s.network().partition(other, one, sim_partition::lose);
    }
    for (int i = 0; i < 60; ++i) {
        (void)add_to(s.at("a"), "n");
        s.run_ms(1'000);
    }
    BOOST_TEST(s.linked(s.at("a")) == "b c");
    BOOST_TEST(!reported(s.at("a"), "lag.warning"));
    for (const char* name : {"x", "y"}) BOOST_TEST(peer_of(s.at("a"), name).lag_ms < 5'000);
}

// The question who has all through a third makes its readers sync.
BOOST_AUTO_TEST_CASE(a_dead_leaf_of_a_star_makes_nobody_sync) {
    member_story s;
    for (const char* name : {"a", "b", "c"}) {
        host& fresh = s.add(name, {}, sync_policy::none);
        if (fresh.name() != "a") fresh.options().join = {"sim:a"};
        s.start(fresh);
    }
    s.wait_until([&] { return s.lists_all(3); });
    s.set_plan(s.at("a"), {.kind = plan_kind::star, .hub = "a"});
    s.run_ms(20'000);
    s.at("c").kill(false);
    s.run_ms(10'000);
    s.at("b").directory().fail(sim_fault{.at = UINT64_MAX, .of = sim_operations::syncs}); // counts
    for (int i = 0; i < 40; ++i) {
        (void)add_to(s.at("a"), "n");
        s.run_ms(500);
    }
    std::uint64_t syncs = s.at("b").directory().operations();
    BOOST_TEST(syncs < 10U, syncs << " syncs in 20 s");
    BOOST_TEST(count_of(s.at("b"), "n") == 40);
}

} // namespace weft::sim
