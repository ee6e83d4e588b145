// The pure rules of trees of records, beside a model that follows docs/internals/formats.md word for word.
#include "base/limits.hpp"
#include "base/random.hpp"
#include "crdt/tree/outline_edits.hpp"
#include "crdt/tree/outline_steps.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace weft::tree_rule_tests {
namespace {

using stored_tree = std::map<std::string, value>;
const std::string top(tree_top);
const std::string trash(tree_trash);

outline outline_of(const stored_tree& stored) {
    std::vector<stored_node> all;
    for (const auto& [id, places] : stored) all.push_back({id, places});
    outline out;
    out.update(all);
    return out;
}

void store(outline& into, const place_write& one) {
    into.update(std::vector<stored_node>{{one.id, encode_places(one.places)}});
}

std::vector<std::string> ids_below(const outline& tree, std::string_view parent) {
    std::vector<std::string> out;
    for (const node_entry child : tree.order().entries_below(parent)) out.emplace_back(child.id());
    return out;
}

// Gives the number of renumbered nodes.
std::size_t put_at(outline& tree, const std::string& id, std::size_t index, replica_id writer) {
    planned_position room = plan_position(tree, id, top, index, writer);
    for (const child_node& one : room.renumbered)
        store(tree, plan_place(tree, one.id, top, one.position, 1).value());
    store(tree, plan_place(tree, id, top, room.position, 1).value());
    BOOST_REQUIRE(child_position_text(room.position).size() <=
                  position_bytes_max + (3 * (id == "new" ? limits::key_bytes_max : 5)));
    BOOST_REQUIRE(tree.order().index_of(tree.entry_of(id).value()) == index);
    return room.renumbered.size();
}

// The children of each parent, by the rules of the manual, without any shortcut.
std::map<std::string, std::vector<std::string>> model_of(const stored_tree& stored) {
    std::map<std::string, std::vector<node_place>> places;
    for (const auto& [id, content] : stored) {
        places[id] = decode_places(content);
        places[id].emplace_back();
    }
    for (auto start = places.begin(); start != places.end();) {
        std::set<std::pair<std::int64_t, std::string>> way;
        std::string at = start->first;
        while (places.contains(at) && way.emplace(places[at].front().rank, at).second)
            at = places[at].front().parent;
        if (at != start->first) {
            ++start;
            continue;
        }
        std::vector<node_place>& loser = places[way.rbegin()->second];
        loser.erase(loser.begin());
        start = places.begin();
    }
    std::map<std::string, std::vector<std::string>> out;
    for (const auto& [id, all] : places) out[all.front().parent].push_back(id);
    for (auto& [parent, children] : out) {
        std::ranges::sort(children, {}, [&](const std::string& id) {
            return child_node{id, places[id].front().position}.sort_key();
        });
    }
    return out;
}

std::string any_id(random_generator& dice) { return "n" + std::to_string(dice.below(12)); }

stored_node any_node(random_generator& dice) {
    if (dice.chance(0.08)) return {any_id(dice), std::nullopt};
    if (dice.chance(0.05)) return {any_id(dice), dice.chance(0.5) ? value() : value("[0]")};
    std::vector<node_place> places(1 + dice.below(places_max));
    for (node_place& one : places) {
        one.parent = dice.chance(0.2) ? top : dice.chance(0.1) ? trash : any_id(dice);
        one.position = {dice.between(-2, 2) * (dice.chance(0.5) ? 1 : 70'000)};
        if (dice.chance(0.3)) one.position.push_back(dice.between(-130, 130));
        one.rank = dice.between(0, 4);
    }
    return {any_id(dice), encode_places(places)};
}

// Lists of children that follow steps.
struct step_follower {
    std::map<std::string, std::vector<std::string>> children;
    std::map<std::string, std::string> parents = {};

    void apply(const outline_step& step) {
        BOOST_REQUIRE(step.from.has_value() == parents.contains(step.id));
        if (step.from) {
            std::vector<std::string>& list = children.at(step.from->parent);
            BOOST_REQUIRE(list.at(step.from->index) == step.id);
            list.erase(list.begin() + static_cast<std::ptrdiff_t>(step.from->index));
            parents.erase(step.id);
        }
        if (!step.to) {
            BOOST_REQUIRE(children.at(step.id).empty());
            children.erase(step.id);
            return;
        }
        for (std::string at = step.to->parent; at != top && at != trash; at = parents.at(at))
            BOOST_REQUIRE(at != step.id);
        std::vector<std::string>& list = children.at(step.to->parent);
        BOOST_REQUIRE(step.to->index <= list.size());
        list.insert(list.begin() + static_cast<std::ptrdiff_t>(step.to->index), step.id);
        parents[step.id] = step.to->parent;
        children.try_emplace(step.id);
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(tree_rules)

BOOST_AUTO_TEST_CASE(places_have_the_text_that_the_manual_describes) {
    const std::vector<node_place> places{
        {"a\"rm", {0, 5'746'322, 1'296}, 1'800'000'000'000}, {trash, {-36}, 1}, {}};
    const value text = R"(["a\"rm","0.3f5w2.100",1800000000000,1,"-10",1,0,"0",0])";
    BOOST_TEST(to_string(encode_places(places)) == to_string(text));
    BOOST_TEST((decode_places(text) == places));
    BOOST_TEST((decode_places(value::of_json(*text.as_text()).value()) == places));
    BOOST_TEST(decode_places(R"( [ "0" , "z" , 7 ] )").at(0).parent == "0");
}

BOOST_AUTO_TEST_CASE(a_malformed_value_has_no_places) {
    const std::string long_position =
        "[0,\"0" + std::string(read_position_bytes_max, '0') + "\",0]";
    const std::string long_parent = "[\"" + std::string(1'025, 'x') + "\",\"0\",0]";
    for (const value& one : std::vector<value>{{},
                                               7,
                                               true,
                                               "",
                                               "text",
                                               "{}",
                                               "[]",
                                               "[0]",
                                               R"([0,"0"])",
                                               R"([2,"0",0])",
                                               R"([null,"0",0])",
                                               R"([0,0,0])",
                                               R"([0,"",0])",
                                               R"([0,"0.",0])",
                                               R"([0,"-",0])",
                                               R"([0,"A",0])",
                                               R"([0,"+1",0])",
                                               R"([0,"12345678901",0])",
                                               R"([0,"0",-1])",
                                               R"([0,"0",0.5])",
                                               R"([0,"0",1125899906842625])",
                                               R"([0,"0",0,1])",
                                               R"([0,"0",0]x)",
                                               R"([0,"0",01])",
                                               R"([00,"0",0])",
                                               R"([0,"0",1e3])",
                                               R"([0,"0",0,])",
                                               R"(["\q","0",0])",
                                               R"([0,"0)",
                                               R"([0,"0",0,0,"0",0,0,"0",0,0,"0",0])",
                                               "[\"\xFE\",\"0\",0]",
                                               std::string(100'000, '['),
                                               long_position,
                                               long_parent})
        BOOST_TEST(decode_places(one).empty(), to_string(one).substr(0, 60));
}

BOOST_AUTO_TEST_CASE(any_pattern_of_insertions_keeps_its_order_in_short_positions) {
    random_generator dice(1);
    const std::vector<std::function<std::size_t(std::size_t)>> patterns{
        [](std::size_t size) { return size; }, [](std::size_t) { return 0; },
        [](std::size_t size) { return std::min<std::size_t>(size, 1); },
        [&](std::size_t size) { return dice.below(size + 1); },
        [](std::size_t size) { return size / 2; }};
    for (const auto& index_in : patterns) {
        for (const std::uint64_t writers : {1U, 3U}) {
            outline tree;
            std::vector<std::string> expected;
            std::size_t renumbered = 0;
            while (expected.size() < 2'000) {
                const std::size_t index = index_in(expected.size());
                const std::string id = "n" + std::to_string(expected.size());
                renumbered += put_at(tree, id, index, replica_id{99'991 * dice.below(writers)});
                expected.insert(expected.begin() + static_cast<std::ptrdiff_t>(index), id);
            }
            BOOST_TEST(ids_below(tree, top) == expected);
            BOOST_TEST(renumbered < (&index_in == &patterns.back() ? 10 * expected.size() : 1));
        }
    }
}

BOOST_AUTO_TEST_CASE(there_is_room_between_any_two_nodes) {
    const std::string nul(1, '\0');
    for (const stored_tree& pair : std::vector<stored_tree>{
             {{"a", {}}, {"b", {}}},
             {{"", {}}, {nul, {}}},
             {{nul + "a", R"([0,"5",0])"}, {"a", R"([0,"5.0",0])"}},
             {{"a", R"([0,"zzzzzzzzzz",0])"}, {"b", R"([0,"zzzzzzzzzz.zzzzzzzzzz",0])"}},
             {{"a", R"([0,"-zzzzzzzzzz",0])"}, {"b", R"([0,"-zzzzzzzzzy",0])"}},
             {{std::string(900, 'k') + "a", {}}, {std::string(900, 'k') + "b", {}}}}) {
        for (const std::size_t index : {0U, 1U, 2U}) {
            outline tree = outline_of(pair);
            std::vector<std::string> expected = ids_below(tree, top);
            expected.insert(expected.begin() + static_cast<std::ptrdiff_t>(index), "new");
            (void)put_at(tree, "new", index, replica_id{7});
            BOOST_TEST((ids_below(tree, top) == expected));
        }
    }
}

BOOST_AUTO_TEST_CASE(records_without_places_are_not_renumbered_however_long_their_ids_are) {
    stored_tree stored;
    for (int at = 100; at < 200; ++at) stored[std::string(1'000, 'k') + std::to_string(at)] = {};
    outline tree = outline_of(stored);
    BOOST_TEST(put_at(tree, "new", 50, replica_id{7}) == 0U);
}

BOOST_AUTO_TEST_CASE(an_edit_settles_a_limited_number_of_nodes) {
    stored_tree stored;
    for (std::size_t at = 0; at <= limits::settled_nodes_max; ++at)
        stored[std::to_string(at)] = encode_places(std::vector<node_place>{{std::to_string(at)}});
    outline tree = outline_of(stored);
    for (const place_write& one : plan_settling(tree)) store(tree, one);
    BOOST_TEST(tree.yielded().size() == 1U);
}

BOOST_AUTO_TEST_CASE(any_stored_values_read_as_the_model_says_and_steps_follow_them) {
    std::size_t yielded = 0;
    for (std::uint64_t seed = 0; seed < 2'000; ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        random_generator dice(seed);
        stored_tree stored;
        outline kept;
        const std::string& root = seed % 4 == 0 ? trash : top;
        step_follower follower{{{root, {}}}};
        for (int round = 0; round < 12; ++round) {
            std::vector<stored_node> changed;
            std::vector<std::string> touched;
            for (std::uint64_t left = dice.chance(0.6) ? 1 : 1 + dice.below(8); left > 0; --left) {
                const stored_node& one = changed.emplace_back(any_node(dice));
                one.places ? (void)(stored[one.id] = *one.places) : (void)stored.erase(one.id);
                touched.push_back(one.id);
            }
            const outline earlier = kept;
            kept.update(changed);
            kept.check_invariants();
            BOOST_REQUIRE(kept == outline_of(stored) && kept.size() == stored.size());
            for (const auto& [parent, children] : model_of(stored))
                BOOST_REQUIRE(ids_below(kept, parent) == children);
            for (const outline_step& step : steps_between(earlier, kept, root, touched))
                follower.apply(step);
            for (const auto& [parent, children] : follower.children)
                BOOST_REQUIRE(ids_below(kept, parent) == children);
            yielded += kept.yielded().size();
        }
    }
    BOOST_TEST(yielded > 10'000U);
}

// Each node of the ring closes a cycle through almost all others, three times over.
BOOST_AUTO_TEST_CASE(nested_cycles_of_100000_nodes_are_broken) {
    constexpr std::int64_t size = 100'000;
    auto id = [](std::int64_t at) { return "n" + std::to_string((at + size) % size); };
    stored_tree stored;
    for (std::int64_t at = 0; at < size; ++at) {
        // The newest place of a node leads to the next one. Its former ones lead back to the first.
        stored[id(at)] =
            encode_places(std::vector<node_place>{{id(at + 1), {0}, size + at},
                                                  {id(0), {0}, 2 * size},
                                                  {id(at == 0 ? 0 : 1), {0}, 2 * size}});
    }
    const outline nested = outline_of(stored);
    nested.check_invariants();
    BOOST_TEST(nested.size() == stored.size());
    BOOST_TEST(nested.root_of(id(0)) == top);

    for (std::int64_t at = 0; at < size; ++at) {
        // A chain whose every node first tries the lowest one.
        const std::string parent = at == 0 ? top : id(at - 1);
        stored[id(at)] =
            encode_places(std::vector<node_place>{{id(-1), {0}, 2 * size - at}, {parent, {0}, 0}});
    }
    const outline chain = outline_of(stored);
    chain.check_invariants();
    BOOST_TEST(chain.root_of(id(-1)) == top);
    BOOST_TEST(chain.yielded().size() == stored.size());
}

BOOST_AUTO_TEST_CASE(a_move_yields_to_the_moves_that_it_has_seen_whatever_the_clock_says) {
    const outline tree =
        outline_of({{"a", R"([0,"0",9000])"}, {"b", R"(["a","0",5])"}, {"c", R"([0,"1",70])"}});
    BOOST_TEST(plan_place(tree, "c", "b", {0}, 10).value().places.at(0).rank == 9'001);
    BOOST_TEST(plan_place(tree, "c", trash, {0}, 10).value().places.at(0).rank == 71);
    BOOST_TEST(plan_place(tree, "c", top, {-1}, 10'000).value().places.at(0).rank == 70);
    BOOST_TEST(plan_place(tree, "new", "b", {0}, 10'000).value().places.at(0).rank == 0);
    BOOST_TEST(plan_place(tree, "c", "b", {0}, INT64_MAX).value().places.at(0).rank ==
               place_rank_max);
    BOOST_TEST(!plan_place(tree, "a", "b", {0}, 10).has_value());
    BOOST_TEST(!plan_place(outline_of({{"orphan", R"(["x","0",0])"}}), "x", "orphan", {0}, 10)
                    .has_value());
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::tree_rule_tests
