#include "replica/trees/kept_outline.hpp"
#include "replica/trees/stored_places.hpp"
#include "tests/replica/trees/scene_story.hpp"
#include "tests/sim/device_story.hpp"

#include <boost/test/unit_test.hpp>

#include <string>
#include <vector>

namespace weft::tree_tests {
namespace {

using keys = std::vector<std::string>;

std::uint64_t operations_of(replica& at, const std::function<result<void>(transaction&)>& change) {
    auto counter = [&] {
        const frozen_state now = at.freeze().value();
        return now.applied().at(now.view().self);
    };
    const std::uint64_t first = counter();
    at.transact(change).value();
    return counter() - first;
}

std::string refusal(const auto& outcome) { return outcome ? "done" : to_string(outcome.error()); }

} // namespace

BOOST_AUTO_TEST_SUITE(concurrent_tree_edits)

BOOST_AUTO_TEST_CASE(the_latest_move_of_a_cycle_yields) {
    BOOST_TEST(after_script("1:A>B 2:B>A") == "P(B(A(c))) Q");
    BOOST_TEST(after_script("2:B>A 1:A>B") == "P(A(c B)) Q");
    BOOST_TEST(after_script("1:A>B 2:B>c") == "P(B(A(c))) Q");
    BOOST_TEST(after_script("1:A>B 2:B>Q 3:Q>A") == "P Q(B(A(c)))");
    BOOST_TEST(after_script("1:A>B 2:B>A 2:B>c") == "P(B(A(c))) Q");
}

BOOST_FIXTURE_TEST_CASE(a_node_that_has_yielded_does_not_jump_when_its_cycle_opens, scene_story) {
    play("1:A>B 2:B>A");
    BOOST_TEST(one().scene.view()->yielded() == keys{"n:B"});
    BOOST_TEST(play("1:A>Q") == "P(B) Q(A(c))");
    BOOST_TEST(two().scene.view()->yielded().empty());
}

BOOST_AUTO_TEST_CASE(of_two_moves_or_removals_of_one_node_the_later_wins) {
    BOOST_TEST(after_script("1:A>B 2:A>Q") == "P(B) Q(A(c))");
    BOOST_TEST(after_script("1:A>- 2:A>Q") == "P(B) Q(A(c))");
    BOOST_TEST(after_script("1:A>Q 2:A>-") == "P(B) Q - A(c)");
}

BOOST_AUTO_TEST_CASE(a_child_that_leaves_a_removed_node_stays) {
    BOOST_TEST(after_script("1:A>- 2:c>Q") == "P(B) Q(c) - A");
}

BOOST_AUTO_TEST_CASE(a_child_that_enters_a_removed_node_goes_and_returns_with_it) {
    BOOST_TEST(after_script("1:A>- 2:n>A") == "P(B) Q - A(c n)");
    BOOST_TEST(after_script("1:A>- 2:n>A | 1:u") == "P(A(c n) B) Q");
    BOOST_TEST(after_script("1:A>- 2:B>A | 3:A+") == "P(A(c B)) Q");
}

BOOST_AUTO_TEST_CASE(two_series_do_not_interleave) {
    const std::string both = after_script("1:x>Q 2:u>Q 1:y>Q 2:v>Q 1:z>Q 2:w>Q");
    BOOST_TEST((both == "P(A(c) B) Q(x y z u v w)" || both == "P(A(c) B) Q(u v w x y z)"), both);
}

BOOST_AUTO_TEST_CASE(a_move_through_a_node_does_not_cost_that_node_its_move) {
    BOOST_TEST(after_script("1:A>B 1:A>Q 2:B>A") == "P Q(A(c B))");
}

BOOST_FIXTURE_TEST_CASE(a_purge_wins_over_an_edit_and_a_move, scene_story) {
    BOOST_TEST(play("1:A>- 1:A! 2:A= 2:c>Q") == "P(B) Q");
    BOOST_TEST(sim::reported(two().host, "document.edit_dropped"));
}

BOOST_FIXTURE_TEST_CASE(a_new_child_of_a_purged_node_is_an_orphan, scene_story) {
    BOOST_TEST(play("1:A>- 1:A! 2:n>A 2:m>n") == "P(B) Q ? n(m)");
    BOOST_TEST(one().scene.view()->parent("n:n") == "n:A");
    BOOST_TEST((one().scene.view()->part_of("n:m") == tree_part::orphans));
    BOOST_TEST((one().scene.move("n:B", before("n:n")).error().code == errc::not_found));
    BOOST_TEST(
        (one().scene.insert("n:A", {}, below("n:m")).error().code == errc::invalid_argument));
    BOOST_TEST(play("1:n+") == "P(B) Q n(m)");
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_FIXTURE_TEST_SUITE(tree_calls, scene_story)

BOOST_AUTO_TEST_CASE(targets_name_parents_indexes_and_siblings) {
    const auto& scene = one().scene;
    auto moved = [&](const std::string& key, const tree_target& to) {
        scene.move(key, to).value();
        return shown();
    };
    BOOST_TEST(moved("n:c", before("n:B")) == "P(A c B) Q");
    BOOST_TEST(moved("n:A", after("n:c")) == "P(c A B) Q");
    BOOST_TEST(moved("n:B", after("n:c")) == "P(c B A) Q");
    BOOST_TEST(moved("n:c", before("n:A")) == "P(B c A) Q");
    BOOST_TEST(moved("n:c", after("n:c")) == "P(B c A) Q");
    BOOST_TEST(moved("n:B", below("n:P", 1)) == "P(c B A) Q");
    BOOST_TEST(moved("n:c", below("n:P", 99)) == "P(B A c) Q");
    BOOST_TEST(moved("n:A", at_top(0)) == "A P(B c) Q");
    BOOST_TEST(moved("n:A", below(scene.view()->parent("n:Q"))) == "P(B c) Q A");
    BOOST_TEST(operations_of(*one().host, [&](transaction& t) {
                   return scene.in(t).move("n:A", at_top());
               }) == 0U);
    BOOST_TEST(operations_of(*one().host, [&](transaction& t) {
                   return scene.in(t).move("n:P", below("n:A"));
               }) == 1U);
}

BOOST_AUTO_TEST_CASE(a_view_answers_for_its_moment) {
    const tree_view then = one().scene.view().value();
    const frozen_state frozen = one().host->freeze().value();
    play("1:A>-");
    BOOST_TEST(then.size() == 5U);
    BOOST_TEST(then.roots() == (keys{"n:P", "n:Q"}));
    BOOST_TEST(then.children("n:P", 1, 5) == keys{"n:B"});
    BOOST_TEST(then.child_count("n:P") == 2U);
    BOOST_TEST(then.parent("n:c") == "n:A");
    BOOST_TEST(then.index("n:B").value() == 1U);
    BOOST_TEST(then.get<part>("n:c").value().name == "n:c");
    BOOST_TEST((!then.contains("") && !then.index("x") && !then.part_of("n:x") &&
                then.children("n:\xFF").empty()));
    BOOST_TEST(tree_view::of(frozen, "n:")->has_same_outline(then));
    BOOST_TEST(!one().scene.view()->has_same_outline(then));
    BOOST_TEST((one().scene.view()->part_of("n:c") == tree_part::trash));
}

BOOST_AUTO_TEST_CASE(pages_of_any_size_give_each_row_once) {
    play("1:x>c 1:y>Q 1:z>y 1:B>- 1:u>Q 1:v>u 1:u>- 1:o>Q 1:p>o 1:q>p 1:r>o");
    one().scene.records().remove("n:o").value();
    const tree_view now = one().scene.view().value();
    for (const auto& [range, expected] :
         std::vector<std::pair<tree_range, std::string>>{{{}, "P(A(c(x))) Q(y(z))"},
                                                         {{.levels = 2}, "P(A) Q(y)"},
                                                         {{.below = "n:P"}, "A(c(x))"},
                                                         {{.part = tree_part::trash}, "B u(v)"},
                                                         {{.part = tree_part::orphans}, "p(q) r"},
                                                         {{.levels = 0}, ""}}) {
        for (const std::size_t count : {1U, 2U, 9U}) {
            std::vector<tree_row> all;
            tree_range next = range;
            next.count = count;
            for (auto page = now.page(next).value(); !page.empty(); page = now.page(next).value()) {
                all.insert(all.end(), page.begin(), page.end());
                next.after = page.back().key;
            }
            BOOST_TEST(drawn(all) == expected);
        }
    }
    for (const tree_range& range : std::vector<tree_range>{{.after = "n:B"},
                                                           {.after = "n:o"},
                                                           {.below = "n:P", .after = "n:P"},
                                                           {.below = "n:P", .after = "n:y"},
                                                           {.levels = 1, .after = "n:A"}})
        BOOST_TEST((now.page(range).error().code == errc::outdated));
    BOOST_TEST((now.page({.below = "n:o"}).error().code == errc::not_found));
}

BOOST_AUTO_TEST_CASE(refusals_say_why_and_write_nothing) {
    const auto& scene = one().scene;
    const std::string start = play("1:B>-");
    const std::vector<std::pair<std::string, std::string>> said{
        {refusal(scene.move("n:P", below("n:c"))),
         "invalid_argument: 'n:P' cannot go below 'n:c', which is one of"},
        {refusal(scene.move("n:P", after("n:A"))),
         "invalid_argument: 'n:P' cannot be its own parent"},
        {refusal(scene.insert("n:A", {})), "invalid_argument: the node 'n:A' exists already"},
        {refusal(scene.insert("n:B", {})), "invalid_argument: the node 'n:B' exists in the trash"},
        {refusal(scene.insert("x", {})),
         "invalid_argument: the key lacks this tree's prefix 'n:': give 'n:x'"},
        {refusal(scene.insert("n:\xFE", {})), "invalid_argument: the key of a node is not UTF-8"},
        {refusal(scene.move("n:x", at_top())), "not_found: the node 'n:x' does not exist"},
        {refusal(scene.insert("n:x", {}, below("n:y"))),
         "not_found: the parent 'n:y' does not exist"},
        {refusal(scene.move("n:A", below("n:B"))), "not_found: the parent 'n:B' is in the trash"},
        {refusal(scene.move("n:A", after("n:B"))), "not_found: the sibling 'n:B' is in the trash"},
        {refusal(scene.purge("n:A")), "invalid_argument: the node 'n:A' is not in the trash"},
        {refusal(scene.purge("")), "invalid_argument: purge needs the key"},
        {refusal(one().host->transact([&](transaction&) { return scene.remove("n:A"); })),
         "scene.in(t)"},
        {refusal(two().host->transact([&](transaction& t) { return scene.in(t).remove("n:A"); })),
         "different replicas"},
        {refusal(read_outline(one().host->freeze()->view(), "n:", {.nodes_max = 4})),
         "over_limit: a tree may have 4 nodes"}};
    for (const auto& [got, expected] : said)
        BOOST_TEST(got.find(expected) != std::string::npos, got);
    BOOST_TEST(shown() == start);

    std::optional<tree_handle<part>> stale;
    one().host->transact([&](transaction& t) { stale = scene.in(t); }).value();
    BOOST_TEST((stale.value().remove("n:A").error().code == errc::closed));
    BOOST_TEST((stale.value().view().error().code == errc::closed));
}

BOOST_AUTO_TEST_CASE(a_rollback_takes_back_what_the_tree_has_seen) {
    const auto& scene = one().scene;
    const auto failed = one().host->transact([&](transaction& t) {
        scene.in(t).insert("n:x", {}, below("n:Q")).value();
        scene.in(t).move("n:P", below("n:x")).value();
        BOOST_TEST(shown() == "Q(x(P(A(c) B)))");
        (void)scene.in(t).move("n:Q", below("n:c")); // refused, and the result is ignored
    });
    BOOST_TEST((failed.error().code == errc::invalid_argument));
    BOOST_TEST(shown() == "P(A(c) B) Q");
}

BOOST_AUTO_TEST_CASE(a_restore_takes_the_former_place_or_else_the_top) {
    BOOST_TEST(play("1:A>- 1:A>- 1:A+ 1:A+") == "P(A(c) B) Q");
    BOOST_TEST(play("1:A>- 1:P>- 1:A+") == "Q A(c) - P(B)");
    BOOST_TEST(play("1:B+") == "Q A(c) B - P");
    BOOST_TEST(play("1:c>- 1:A>- 1:A! 1:c+") == "Q B c - P");
    BOOST_TEST(one().scene.empty_trash().value() == 1U);
    BOOST_TEST(one().scene.records().count().value() == 3U);
}

BOOST_AUTO_TEST_CASE(writes_of_a_struct_keep_its_place) {
    const auto& records = one().scene.records();
    records.put("n:c", {"Hand", 1}).value();
    records.update("n:A", [](part& edited) { edited.weight = 2; }).value();
    records.upsert("n:B", [](part& edited) { edited.weight = 3; }).value();
    one().host->map("n:B").put(part{"Leg", 4}).value();
    BOOST_TEST(play("") == "P(A(c) B) Q");
    BOOST_TEST(two().scene.view()->get<part>("n:c").value().name == "Hand");
}

BOOST_AUTO_TEST_CASE(records_without_a_place_stand_at_the_top_and_other_objects_are_no_nodes) {
    replica& at = *one().host;
    at.map("n:y").put("name", "plain").value();
    at.remove_wins_map("n:x").put({{"_place", 7}}).value();
    at.counter("n:count").increment().value();
    at.map("n:c").remove_field("_place").value();
    at.map("n:c").text("_place").append(R"(["Q","0",0])").value();
    BOOST_TEST(play("") == "x y P(A B) Q(c)");
    one().scene.move("n:c", after("n:x")).value();
    BOOST_TEST(play("1:y>- 1:y+") == "x c y P(A B) Q");
    BOOST_TEST(refusal(one().scene.insert("n:count", {})).find("holds a counter") !=
               std::string::npos);
    BOOST_TEST(!at.map("n:c").text("_place").exists().value());
}

BOOST_AUTO_TEST_CASE(the_children_of_an_expired_node_are_orphans) {
    one().host->map("n:A").expire_after(std::chrono::seconds(5)).value();
    BOOST_TEST(play("") == "P(A(c) B) Q");
    run_ms(6'000);
    BOOST_TEST(play("") == "P(B) Q ? c");
}

BOOST_AUTO_TEST_CASE(a_subscription_reports_from_the_top_down_and_removals_last) {
    keys said;
    auto hold = two().scene.on_change([&](const tree_change& one) {
        said.push_back(std::string(to_string(one.what)) + " " + one.key + " " + one.from_parent +
                       "/" + std::to_string(one.from) + " " + one.parent + "/" +
                       std::to_string(one.at) + (one.is_last ? "." : ""));
    });
    tree_mirror trash;
    auto hold_trash =
        two().scene.on_trash_change([&](const tree_change& one) { trash.apply(one); });
    run_ms(100);
    BOOST_TEST(said.size() == 5U);
    auto reported = [&](const std::string& script) {
        said.clear();
        play(script);
        run_ms(100);
        return said;
    };
    BOOST_TEST(reported("1:c>P 1:A>c") ==
               (keys{"moved n:c n:A/0 n:P/2", "moved n:A n:P/0 n:c/0."}));
    BOOST_TEST(reported("1:B=") == keys{"changed n:B n:P/0 n:P/0."});
    BOOST_TEST(reported("1:B>Q 1:P>-") == (keys{"moved n:B n:P/0 n:Q/0", "removed n:A n:c/0 n:c/0",
                                                "removed n:c n:P/0 n:P/0", "removed n:P /0 /0."}));
    BOOST_TEST(trash.size() == 3U);
    BOOST_TEST(reported("1:A= 1:c>- 1:c!").empty());
    BOOST_TEST(trash.size() == 1U);
    (void)two().host->transact([&](transaction& t) {
        (void)two().scene.in(t).move("n:B", at_top());
        t.abort("no");
    });
    BOOST_TEST(reported("").empty());
}

BOOST_AUTO_TEST_CASE(a_chain_of_100000_nodes_is_built_read_and_followed) {
    const auto chain = one().host->tree<part>("deep:");
    auto key = [](std::size_t at) { return "deep:" + std::to_string(at); };
    constexpr std::size_t size = 100'000;
    for (std::size_t first = 0; first < size; first += 500) {
        one()
            .host
            ->transact([&](transaction& t) {
                for (std::size_t at = first; at < first + 500; ++at)
                    chain.in(t)
                        .insert_with(key(at), {}, at == 0 ? at_top() : below(key(at - 1)))
                        .value();
            })
            .value();
        run_ms(1);
    }
    const tree_view fresh = tree_view::of(one().host->freeze().value(), "deep:").value();
    BOOST_TEST(fresh.has_same_outline(chain.view().value()));
    BOOST_TEST((fresh.rows().back() == tree_row{key(size - 1), size - 1}));
    BOOST_TEST((chain.move(key(0), below(key(size - 1))).error().code == errc::invalid_argument));
    const memory_budget tight(20'000'000);
    BOOST_TEST((read_outline(fresh.records().view(), "deep:", {.budget = &tight}).error().code ==
                errc::over_budget));
    tree_feed changes = chain.feed();
    BOOST_TEST(changes.take()->size() == size);
    chain.remove(key(1)).value();
    BOOST_TEST(changes.take()->front().key == key(size - 1));
}

BOOST_AUTO_TEST_SUITE_END()

// The sixty small writes also make the log reserve space, which the reset has to forget with its file.
BOOST_AUTO_TEST_CASE(a_tree_follows_a_reset) {
    sim::story world({.latency_us_min = 1'000, .latency_us_max = 1'000}, true);
    sim::host& a = world.open("a", {});
    sim::host& b = world.open("b", {"a"});
    world.run_ms(3'000);
    const auto scene = b->tree<part>("n:");
    for (int count = 0; count < 60; ++count, world.run_ms(20))
        scene.insert("n:" + std::to_string(count), {}).value();
    b->reset({.from = "a"}).value();
    scene.move("n:1", below("n:0")).value();
    world.expect_equal();
    BOOST_TEST(a->tree<part>("n:").view()->has_same_outline(scene.view().value()));
}

BOOST_FIXTURE_TEST_SUITE(trees_in_areas, sim::device_story)

BOOST_AUTO_TEST_CASE(a_device_removes_and_restores_50000_nodes_with_one_operation_each) {
    constexpr std::size_t size = 50'000;
    auto key = [](std::size_t at) { return "n:" + std::to_string(at); };
    const auto at_hub = hub->area("site").tree<part>("n:");
    for (std::size_t first = 0; first < size; first += 1'000) {
        hub->area("site")
            .transact([&](transaction& t) {
                for (std::size_t at = first; at < first + 1'000; ++at)
                    at_hub.in(t)
                        .insert_with(key(at), {}, at == 0 ? at_top() : below(key((at - 1) / 8)))
                        .value();
            })
            .value();
        run_ms(10);
    }
    sim::host& tablet = open_device("tablet", {.write = {"site"}});
    wait_until([&] { return tablet->area("site").map(key(size - 1)).exists().value_or(false); },
               120'000);
    replica site = tablet->area("site");
    const auto scene = site.tree<part>("n:");
    BOOST_TEST(operations_of(site, [&](transaction& t) {
                   return scene.in(t).move(key(1), below(key(2)));
               }) <= 2U);
    BOOST_TEST(operations_of(site, [&](transaction& t) { return scene.in(t).remove(key(0)); }) ==
               1U);
    wait_until([&] { return at_hub.view()->roots().empty(); });
    BOOST_TEST(operations_of(site, [&](transaction& t) { return scene.in(t).restore(key(0)); }) ==
               1U);
    wait_until([&] { return !at_hub.view()->roots().empty(); });
    BOOST_TEST(at_hub.view()->rows().size() == size);

    scene.remove(key(0)).value();
    BOOST_TEST(scene.purge(key(0)).value() == size); // more than one change of a device may have
    wait_until([&] { return at_hub.view()->size() == 0; }, 120'000);
}

BOOST_AUTO_TEST_CASE(before_the_first_state_calls_are_refused_and_a_subscription_waits) {
    hub->tree<part>("n:").insert("n:P", {}).value();
    sim::host& late = add("late", {"hub"});
    isolate(late);
    start(late);
    const auto scene = late->tree<part>("n:");
    BOOST_TEST((scene.view().error().code == errc::not_here_yet));
    BOOST_TEST((scene.insert("n:P", {}).error().code == errc::not_here_yet));
    tree_mirror widget;
    auto hold = scene.on_change([&](const tree_change& one) { widget.apply(one); });
    heal();
    wait_until([&] { return widget.size() == 1; });
}

BOOST_AUTO_TEST_CASE(a_transaction_over_two_areas_edits_the_tree_of_each) {
    const auto north = hub->area("north").tree<part>("n:");
    const auto south = hub->area("south").tree<part>("n:");
    north.insert("n:P", {}).value();
    BOOST_TEST(refusal(hub->area("south").transact([&](transaction& t) {
                   return north.in(t).remove("n:P");
               })).find("not one of this transaction") != std::string::npos);
    hub->transact({"north", "south"},
                  [&](transaction& t) {
                      north.in(t).remove("n:P").value();
                      south.in(t).insert("n:P", {}).value();
                      BOOST_TEST(south.in(t).view()->size() == 1U);
                  })
        .value();
    BOOST_TEST(drawn(north.view().value()) + "/" + drawn(south.view().value()) == " - P/P");
}

BOOST_AUTO_TEST_CASE(a_feed_keeps_its_area_open) {
    hub->area("north").tree<part>("n:").insert("n:P", {}).value();
    tree_feed changes = hub->area("north").tree<part>("n:").feed();
    run_ms(600'000);
    BOOST_TEST(changes.take()->size() == 1U);
}

BOOST_AUTO_TEST_CASE(an_outline_outlives_its_last_handle_for_a_while_and_keeps_no_area_open) {
    auto with_followers = [&](auto use) {
        return driver_of(*hub).with_core(
            [&](core& c) { return use(c.basics.subscribers.following()); });
    };
    hub->tree<part>("n:").insert("n:P", {}).value();
    const std::weak_ptr<kept_outline> kept =
        with_followers([](followers& all) { return all.find_outline("n:"); });
    BOOST_TEST(with_followers([](followers& all) { return all.size(); }) == 0U);
    run_ms(limits::unused_outline_ms / 2);
    BOOST_TEST(!kept.expired());
    run_ms(limits::unused_outline_ms);
    BOOST_TEST(kept.expired());
    BOOST_TEST(with_followers([](followers& all) { return all.empty(); }));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::tree_tests
