// Members search for those that they do not reach, keep the only way to them, and acknowledge over it.
#include "tests/sim/fork_story.hpp"
#include "tests/sim/member_story.hpp"
#include "transport/message.hpp"

#include <boost/test/unit_test.hpp>

#include <cmath>
#include <complex>
#include <cstdlib>
#include <map>
#include <optional>
#include <set>

namespace weft::sim {
namespace {

struct search_story : member_story {
    using names = std::vector<std::string>;

    search_story() {
        network().on_dial = [this](const std::string& from, const std::string& to) {
            ++dials[{from, to}];
        };
    }
    static names numbered(std::size_t count) {
        names out;
        for (std::size_t at = 0; at < count; ++at) out.push_back("m" + std::to_string(100 + at));
        return out;
    }
    // On a whole network. Names choose the kind of member.
    void begin_as(const plan_shape& shape, const names& all_names) {
        for (const std::string& name : all_names) {
            host& fresh = add(name, {});
            if (name.starts_with("partial")) fresh.options().hold = {""};
            if (name.starts_with("metered")) fresh.options().line = line_kind::metered;
            if (name != all_names.front()) fresh.options().join = {"sim:" + all_names.front()};
            start(fresh);
            // Many members would else be a mesh at first.
            if (all().size() == 1) set_plan(fresh, {.kind = plan_kind::star, .hub = name});
        }
        wait_until([&] { return lists_all(all_names.size()); });
        set_plan(at(all_names.front()), shape);
        run_ms(30'000);
    }
    // All pairs within each group can dial each other. Besides, only the dials in `more` arrive.
    void reach_within(const std::vector<names>& groups, std::vector<planned_link> more = {}) {
        for (const names& group : groups) {
            for (const std::string& one : group) {
                for (const std::string& other : group) more.push_back({one, other});
            }
        }
        set_reach(more);
    }
    bool is_linked(const std::string& one, const std::string& other) {
        return network().linked_hosts().contains(std::minmax(one, other));
    }
    std::size_t dials_in(std::int64_t ms) {
        dials.clear();
        run_ms(ms);
        std::size_t out = 0;
        for (const auto& [pair, count] : dials) out += count;
        return out;
    }
    commit written(const std::string& by, const std::string& area = "") {
        auto add_one = [](transaction& t) { (void)t.counter("n").increment(); };
        return at(by)->area(area).transact(add_one).value();
    }
    bool is_acknowledged(const std::string& by, const std::string& area, std::uint32_t disks) {
        std::optional<result<void>> out;
        written(by, area).when(ack_level::replicated(disks), 5'000,
                               [&](const result<void>& how) { out = how; });
        wait_until([&] { return out.has_value(); });
        return out && *out;
    }
    std::size_t relay_frames_in(std::int64_t ms) {
        std::size_t out = 0;
        auto before = network().on_frame;
        network().on_frame = [&](const std::string& from, const std::string& to, byte_view body) {
            before(from, to, body);
            auto what = decode_message(shared_bytes(bytes(body.begin(), body.end())));
            out += what && std::holds_alternative<relay_message>(*what) ? 1 : 0;
        };
        run_ms(ms);
        network().on_frame = before;
        return out;
    }

    std::map<std::pair<std::string, std::string>, std::size_t> dials;
};

// A chain a - b - c - d - e of listed links. Then b and c lose each other, and only a and e could step in.
struct broken_chain : search_story {
    void begin(bool search) {
        begin_as({.kind = plan_kind::links,
                  .links = {{"a", "b"}, {"b", "c"}, {"c", "d"}, {"d", "e"}},
                  .search = search},
                 {"a", "b", "c", "d", "e"});
    }
    void split(std::vector<planned_link> bridge = {{"a", "e"}, {"e", "a"}}) {
        dials.clear();
        reach_within({{"a", "b"}, {"c", "d", "e"}}, std::move(bridge));
        add_to(at("b"), "n");
    }
};

// Robots drive at 1 m/s between random places in a hall of 100 m by 100 m. Their radios reach 35 m.
struct moving_fleet : search_story {
    struct figures {
        double joined = 0; // the share of the pairs that the network connects
        double links = 0;
        double dials_each_minute = 0; // of one robot
    };

    static std::size_t joined_pairs(const names& robots,
                                    const std::set<std::pair<std::string, std::string>>& links) {
        std::map<std::string, std::string> group;
        for (const std::string& one : robots) group[one] = one;
        for (std::size_t round = 0; round < robots.size(); ++round) {
            for (const auto& [one, other] : links)
                group[one] = group[other] = std::string(std::min(group[one], group[other]));
        }
        std::size_t out = 0;
        for (const auto& [one, its] : group)
            out += static_cast<std::size_t>(std::ranges::count_if(
                group, [&](const auto& e) { return e.first < one && e.second == its; }));
        return out;
    }
    figures drive(const plan_shape& shape, int seconds) {
        const names robots = numbered(16);
        begin_as(shape, robots);
        random_generator way(seeds::unit); // the same for each plan
        auto anywhere = [&] {
            const auto x = static_cast<double>(way.below(100));
            return std::complex(x, static_cast<double>(way.below(100)));
        };
        std::map<std::string, std::pair<std::complex<double>, std::complex<double>>> drives;
        for (const std::string& one : robots) drives[one] = {anywhere(), anywhere()};
        double joined = 0;
        double connected = 0;
        figures out;
        for (int second = -30; second < seconds; ++second) {
            for (auto& [name, its] : drives) {
                auto& [here, goal] = its;
                while (std::abs(goal - here) < 1) goal = anywhere();
                here += (goal - here) / std::abs(goal - here);
            }
            std::vector<planned_link> in_range;
            std::set<std::pair<std::string, std::string>> pairs;
            for (const auto& [one, here] : drives) {
                for (const auto& [other, there] : drives) {
                    if (std::abs(here.first - there.first) > 35) continue;
                    in_range.push_back({one, other});
                    pairs.emplace(one, other);
                }
            }
            set_reach(in_range);
            const auto dialed = static_cast<double>(dials_in(1'000));
            if (second < 0) continue;
            const auto links = network().linked_hosts();
            joined += static_cast<double>(joined_pairs(robots, links));
            connected += static_cast<double>(joined_pairs(robots, pairs));
            out.links += static_cast<double>(links.size()) / seconds;
            out.dials_each_minute += dialed * 60 / seconds / static_cast<double>(robots.size());
        }
        out.joined = joined / connected;
        return out;
    }
};

BOOST_FIXTURE_TEST_SUITE(search_for_members, search_story)

BOOST_FIXTURE_TEST_CASE(listed_links_are_not_left_unless_the_plan_asks_for_it, broken_chain) {
    begin(false);
    split();
    run_ms(120'000);
    BOOST_TEST((dials.size() >= 2U && dials.contains({"b", "c"}) && dials.contains({"c", "b"})));
    for (const auto& [pair, count] : dials) // "a" is the address to join by
        BOOST_TEST((pair.first + pair.second == "bc" || pair.first == "c"));
    BOOST_TEST((at("a")->cluster()->members.back().state == member_state::away));
    plan_shape shape = at("a")->cluster()->shape;
    shape.search = true;
    set_plan(at("a"), shape);
    expect_equal();
}

BOOST_FIXTURE_TEST_CASE(an_address_to_join_by_ends_a_split_only_with_a_search, broken_chain) {
    begin(false);
    split({{"c", "a"}});
    run_ms(60'000);
    BOOST_TEST(count_of(at("c"), "n") == 0);
}

BOOST_FIXTURE_TEST_CASE(a_found_link_stays_until_the_planned_one_is_back, broken_chain) {
    begin(true);
    split();
    expect_equal(15'000);
    BOOST_TEST(is_acknowledged("b", "", 5));
    BOOST_TEST(is_acknowledged("c", "x", 5));
    run_ms(60'000);
    BOOST_TEST(is_linked("a", "e"));
    BOOST_TEST(!reported(at("a"), "peer.unreachable", "sim:d"));
    reach_within({{"a", "b", "c", "d", "e"}});
    wait_until([&] { return follows(at("a")->cluster()->shape); });
    BOOST_TEST(dials_in(60'000) == 0U);
}

BOOST_FIXTURE_TEST_CASE(the_majority_finds_a_link_that_only_it_can_dial, broken_chain) {
    begin(true);
    split({{"e", "a"}});
    expect_equal(75'000);
}

BOOST_FIXTURE_TEST_CASE(a_paused_member_is_not_searched_for, broken_chain) {
    begin(true);
    split();
    expect_equal();
    BOOST_REQUIRE(at("a")->pause_peer("e"));
    dials.clear();
    add_to(at("b"), "n");
    run_ms(120'000);
    BOOST_TEST(!dials.contains({"a", "e"}));
    BOOST_TEST(count_of(at("e"), "n") == 1);
    BOOST_REQUIRE(at("a")->resume_peer("e"));
    expect_equal();
}

BOOST_FIXTURE_TEST_CASE(a_change_of_the_network_makes_the_search_hurry_again, broken_chain) {
    begin(true);
    split({});
    run_ms(100'000);
    split();
    at("a")->network_changed();
    expect_equal(7'000); // the last dial of that member may still wait for its answer
}

BOOST_AUTO_TEST_CASE(a_late_bridge_between_halves_of_24_is_found_within_150_s) {
    const names all_names = numbered(24);
    const plan_shape tree{.kind = plan_kind::tree, .fan_out = 2};
    begin_as(tree, all_names);
    const std::vector<names> halves{{all_names.begin(), all_names.begin() + 11},
                                    {all_names.begin() + 11, all_names.end()}};
    reach_within(halves);
    add_to(at("m100"), "n");
    run_ms(120'000);
    reach_within(halves, {{"m105", "m117"}, {"m117", "m105"}});
    expect_equal(150'000);
    reach_within({all_names});
    wait_until([&] { return follows(tree); }, 180'000);
}

BOOST_AUTO_TEST_CASE(a_metered_member_is_told_whom_to_search_for) {
    begin_as({.kind = plan_kind::links,
              .links = {{"metered", "a"}, {"a", "b"}, {"b", "c"}},
              .search = true},
             {"a", "b", "c", "metered"});
    reach_within({{"a", "metered"}, {"b", "c"}}, {{"metered", "c"}});
    add_to(at("a"), "n");
    dials.clear();
    run_ms(60'000);
    for (const auto& [pair, count] : dials)
        BOOST_TEST((pair.first != "metered" && pair.second != "metered"));
    expect_equal(180'000);
    BOOST_TEST(is_acknowledged("a", "", 4));
}

BOOST_AUTO_TEST_CASE(a_dead_member_costs_a_metered_one_few_dials) {
    begin_as({.kind = plan_kind::star, .hub = "a"}, {"a", "b", "metered"});
    at("b").kill(true);
    (void)dials_in(1'800'000);
    BOOST_TEST((dials[{"metered", "b"}]) <= 6U);
}

BOOST_AUTO_TEST_CASE(full_members_are_not_left_joined_by_a_partial_one_alone) {
    begin_as({.kind = plan_kind::links,
              .links = {{"a", "b"}, {"b", "partial"}, {"partial", "c"}, {"c", "d"}},
              .search = true},
             {"a", "b", "c", "d", "partial"});
    BOOST_TEST(network().linked_hosts().size() == 5U);
    BOOST_TEST(is_acknowledged("a", "x", 4));
}

BOOST_AUTO_TEST_CASE(a_new_plan_keeps_the_only_bridge) {
    begin_as({}, {"hub", "a", "b", "c"});
    reach_within({{"hub", "a"}, {"a", "b"}, {"b", "c"}});
    run_ms(10'000);
    set_plan(at("hub"), {.kind = plan_kind::star, .hub = "hub"});
    for (int tenths = 0; tenths < 600; ++tenths) {
        run_ms(100);
        BOOST_REQUIRE(network().linked_hosts().size() == 3U);
    }
    BOOST_TEST(is_acknowledged("c", "", 4));
}

BOOST_AUTO_TEST_CASE(a_mesh_relays_acknowledgements_only_while_links_are_missing) {
    begin_as({}, {"depot", "a", "b", "c", "d"});
    written("a").when(ack_level::replicated(5), 5'000, [](const auto&) {});
    BOOST_TEST(relay_frames_in(3'000) == 0U);
    reach_within({{"depot", "a"}, {"depot", "b"}, {"depot", "c"}, {"c", "d"}});
    run_ms(10'000);
    for (const char* area : {"", "x"}) {
        for (const char* by : {"a", "d", "depot"}) BOOST_TEST(is_acknowledged(by, area, 5));
    }
    at("b").kill(true);
    BOOST_TEST(!is_acknowledged("a", "", 5));
}

BOOST_AUTO_TEST_CASE(a_ring_with_one_break_acknowledges_at_all_members) {
    begin_as({.kind = plan_kind::links,
              .links = {{"a", "b"}, {"b", "c"}, {"c", "d"}, {"d", "e"}, {"e", "a"}}},
             {"a", "b", "c", "d", "e"});
    reach_within({{"b", "c"}, {"c", "d"}, {"d", "e"}, {"e", "a"}});
    run_ms(10'000);
    for (const char* area : {"", "x"}) {
        for (const char* by : {"a", "b", "d"}) BOOST_TEST(is_acknowledged(by, area, 5));
    }
}

BOOST_FIXTURE_TEST_CASE(a_late_wait_opens_an_idle_area_along_its_way, broken_chain) {
    begin(false);
    const commit early = written("a", "x");
    run_ms(100'000);
    std::optional<result<void>> outcome;
    early.when(ack_level::replicated(5), 10'000, [&](const result<void>& how) { outcome = how; });
    wait_until([&] { return outcome.has_value(); });
    BOOST_TEST((outcome && *outcome));
    run_ms(10'000);
    BOOST_TEST(relay_frames_in(5'000) == 0U);
}

BOOST_AUTO_TEST_CASE(a_planned_metered_relay_takes_over_from_a_found_link) {
    const plan_shape shape{.kind = plan_kind::links,
                           .links = {{"a", "b"}, {"b", "metered"}, {"metered", "c"}, {"c", "d"}},
                           .search = true};
    begin_as(shape, {"a", "b", "c", "d", "metered"});
    at("metered").kill(false);
    run_ms(30'000);
    start(at("metered"));
    run_ms(180'000);
    BOOST_TEST(follows(shape));
    BOOST_TEST(dials_in(300'000) == 0U);
}

BOOST_AUTO_TEST_CASE(a_relay_does_not_confirm_a_disk_with_another_history) {
    begin_as({}, {"a", "b", "c"});
    BOOST_REQUIRE(is_acknowledged("a", "", 3));
    forking::lose(at("a"), [&] {
        reach_within({{"a", "c"}});
        run_ms(10'000);
        BOOST_REQUIRE(is_acknowledged("a", "", 2));
    });
    reach_within({{"a", "b"}});
    start(at("a"));
    wait_until([&] { return is_linked("a", "b"); });
    std::optional<result<void>> outcome;
    written("a").when(ack_level::replicated(3), 30'000,
                      [&](const result<void>& how) { outcome = how; });
    run_ms(1'000);
    reach_within({{"a", "b"}, {"b", "c"}});
    wait_until([&] { return outcome.has_value(); }, 40'000);
    BOOST_TEST(reported(at("b"), "session.blocked", "dot_reused"));
    BOOST_TEST((outcome && !*outcome));
}

BOOST_AUTO_TEST_CASE(the_question_of_a_dead_writer_does_not_circle) {
    begin_as({.kind = plan_kind::links,
              .links = {{"w", "a"}, {"a", "b"}, {"b", "c"}, {"c", "a"}, {"c", "gone"}}},
             {"a", "b", "c", "gone", "w"});
    at("gone").kill(true);
    written("w").when(ack_level::replicated(5), 60'000, [](const auto&) {});
    BOOST_TEST(relay_frames_in(3'000) > 0U);
    at("w").kill(true);
    run_ms(15'000);
    BOOST_TEST(relay_frames_in(5'000) == 0U);
}

BOOST_AUTO_TEST_CASE(a_tree_has_its_root_on_top_also_after_a_death) {
    const names all_names = numbered(9);
    plan_shape tree{.kind = plan_kind::tree, .fan_out = 2};
    begin_as(tree, all_names);
    const cluster_status before = at("m100")->cluster().value();
    tree.hub = std::ranges::find(before.members.rbegin(), before.members.rend(), false,
                                 &member_status::relays)
                   ->name;
    set_plan(at("m100"), tree);
    wait_until([&] { return follows(tree); });
    BOOST_TEST(linked(at(tree.hub)).find(' ') != std::string::npos);
    BOOST_TEST((at("m108")->cluster()->shape == tree));
    at(tree.hub).kill(true);
    add_to(at("m100"), "n");
    expect_equal();
    start(at(tree.hub));
    wait_until([&] { return follows(tree); });
}

// WEFT_TREE=100 gives the figure of docs/details/topologies.md.
BOOST_AUTO_TEST_CASE(a_tenth_of_a_tree_dead_costs_at_most_six_dials_a_minute) {
    const char* wanted = std::getenv("WEFT_TREE");
    const names all_names = numbered(wanted != nullptr ? std::stoul(wanted) : 30);
    begin_as({.kind = plan_kind::tree, .hub = "m100"}, all_names);
    // Dials of a machine with power fail at once, and so are repeated sooner.
    for (std::size_t dead = 0; dead < all_names.size(); dead += 10) at(all_names[dead]).kill(false);
    run_ms(60'000);
    const double each =
        static_cast<double>(dials_in(60'000)) / (0.9 * static_cast<double>(all_names.size()));
    BOOST_TEST_MESSAGE(each << " dials for each member and minute");
    BOOST_TEST(each <= 6);
    add_to(at("m101"), "n");
    expect_equal();
}

// WEFT_FLEET_S=1200 gives the figures of docs/topologies.md.
BOOST_AUTO_TEST_CASE(a_mesh_joins_moving_robots_best) {
    const char* wanted = std::getenv("WEFT_FLEET_S");
    const int seconds = wanted != nullptr ? std::stoi(wanted) : 60;
    std::map<plan_kind, double> joined;
    for (const plan_kind kind : {plan_kind::mesh, plan_kind::star, plan_kind::tree}) {
        const moving_fleet::figures came =
            moving_fleet().drive({.kind = kind, .fan_out = 2}, seconds);
        BOOST_TEST_MESSAGE(to_string(kind)
                           << ": " << 100 * came.joined << " % joined, " << came.links << " links, "
                           << came.dials_each_minute << " dials for each robot and minute");
        BOOST_TEST(came.joined > 0.5);
        joined[kind] = came.joined;
    }
    BOOST_TEST(joined[plan_kind::mesh] >= joined[plan_kind::tree]);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::sim
