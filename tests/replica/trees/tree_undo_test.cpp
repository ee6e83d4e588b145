#include "tests/replica/trees/scene_story.hpp"

#include <boost/test/unit_test.hpp>

#include <string>
#include <vector>

namespace weft::tree_tests {
namespace {

// The tree after a script, and what its last undo has left: "P Q; A changed".
std::string with_kept(const std::string& script) {
    scene_story world;
    std::string out = world.play(script);
    for (const kept_part& one : world.kept)
        out += "; " + one.path.at(0).substr(2) + " " + std::string(to_string(one.why));
    return out;
}

} // namespace

BOOST_AUTO_TEST_SUITE(tree_undo)

BOOST_AUTO_TEST_CASE(a_node_moves_back_to_its_index) {
    BOOST_TEST(with_kept("1:A>Q 1:u") == "P(A(c) B) Q");
    BOOST_TEST(with_kept("1:A>P 1:u") == "P(A(c) B) Q");
    BOOST_TEST(with_kept("1:A>- 1:u 1:r") == "P(B) Q - A(c)");
    BOOST_TEST(with_kept("1:A>- 1:c+ 1:u") == "P(B) Q - A(c)");
}

BOOST_FIXTURE_TEST_CASE(an_inserted_node_goes_to_the_trash_with_its_content, scene_story) {
    BOOST_TEST(play("1:n>P 1:m>n 1:n= 1:u 1:u 1:u") == "P(A(c) B) Q - m n");
    BOOST_TEST(play("1:r 1:r") == "P(A(c) B n(m)) Q");
    BOOST_TEST(two().scene.view()->get<part>("n:m").value().name == "n:m");
    BOOST_TEST(play("1:u 2:x>n | 1:u") == "P(A(c) B n(x)) Q - m");
}

BOOST_AUTO_TEST_CASE(an_inserted_node_stays_if_it_has_the_work_of_others) {
    BOOST_TEST(with_kept("1:n>Q | 2:B>n | 1:u") == "P(A(c)) Q(n(B)); n changed");
    BOOST_TEST(with_kept("1:n>Q | 2:n= | 1:u") == "P(A(c) B) Q(n); n changed");
    BOOST_TEST(with_kept("1:n>Q | 2:n>P | 1:u") == "P(A(c) B n) Q; n changed");
    BOOST_TEST(with_kept("1:n>Q | 2:n>P 2:u | 1:u") == "P(A(c) B) Q - n");
}

BOOST_AUTO_TEST_CASE(a_node_stays_if_moving_back_would_close_a_cycle) {
    BOOST_TEST(with_kept("1:A>Q | 2:P>c | 1:u") == "Q(A(c(P(B)))); A changed");
}

BOOST_AUTO_TEST_CASE(a_node_stays_if_its_old_parent_is_removed) {
    BOOST_TEST(with_kept("1:A>Q | 2:P>- | 1:u") == "Q(A(c)) - P(B); A removed");
    BOOST_TEST(with_kept("1:A>Q | 2:P>- 2:P! | 1:u") == "Q(A(c)); A removed");
}

BOOST_AUTO_TEST_CASE(a_later_move_or_removal_of_another_person_stays) {
    BOOST_TEST(with_kept("1:A>Q | 2:A>B | 1:u") == "P(B(A(c))) Q; A changed");
    BOOST_TEST(with_kept("1:A>Q | 2:A>- | 1:u") == "P(B) Q - A(c); A removed");
    BOOST_TEST(with_kept("1:A>- | 2:A! | 1:u") == "P(B) Q; A removed");
    BOOST_TEST(with_kept("1:A>- | 2:A! 2:A>Q 2:A>- | 1:u") == "P(B) Q - A; A removed");
}

BOOST_AUTO_TEST_CASE(an_undo_does_not_replace_a_concurrent_move_that_has_lost) {
    BOOST_TEST(with_kept("2:A>B 1:A>Q | 1:u") == "P(B) Q(A(c)); A changed");
    BOOST_TEST(with_kept("2:A>- 1:A>Q | 1:u") == "P(B) Q(A(c)); A removed");
    BOOST_TEST(with_kept("2:A>- 1:A>- | 1:u") == "P(A(c) B) Q");
}

BOOST_AUTO_TEST_CASE(two_undos_of_one_removal_double_nothing) {
    BOOST_TEST(with_kept("1:A>- 2:A>- 1:u 2:u") == "P(A(c) B) Q");
}

BOOST_AUTO_TEST_CASE(the_undo_of_a_move_that_has_yielded_withdraws_it) {
    BOOST_TEST(with_kept("1:A>B 2:B>A | 2:u | 1:u") == "P(A(c) B) Q");
    BOOST_TEST(with_kept("1:A>B 2:B>A | 1:u") == "P(A(c) B) Q");
}

BOOST_FIXTURE_TEST_CASE(a_drag_remembers_only_its_two_ends, scene_story) {
    {
        const undo_group drag = one().edits.group("Drag");
        play("1:c>B");
        const std::size_t bytes_after_one = one().edits.memory_bytes();
        play("1:c>Q 1:c>B 1:c>Q 1:c>B 1:c>Q");
        BOOST_TEST(one().edits.memory_bytes() == bytes_after_one);
    }
    BOOST_TEST(play("2:B>- | 1:u") == "P(A(c)) Q - B");
    one().edits.check_invariants();
}

BOOST_FIXTURE_TEST_CASE(renumbered_siblings_go_back_too, scene_story) {
    std::vector<std::string> states;
    for (std::size_t count = 0; count < 600; ++count) {
        states.push_back(shown());
        one()
            .edits
            .transact("Insert",
                      [&](transaction& t) {
                          return one().scene.in(t).insert("n:" + std::to_string(count), {},
                                                          below("n:Q", count / 2));
                      })
            .value();
    }
    for (; !states.empty(); states.pop_back()) {
        BOOST_REQUIRE(one().edits.undo().value().kept.empty());
        BOOST_REQUIRE(drawn(one().scene.view()->rows()) == states.back());
    }
}

BOOST_FIXTURE_TEST_CASE(a_record_that_was_put_and_then_moved_goes_with_its_undos, scene_story) {
    one()
        .edits
        .transact("Put", [](transaction& t) { return t.remove_wins_map("n:x").put(part{"x"}); })
        .value();
    BOOST_TEST(play("1:x>Q 1:u 1:u") == "P(A(c) B) Q");
}

BOOST_FIXTURE_TEST_CASE(steps_that_mix_records_and_moves_go_back_and_forth, scene_story) {
    const auto& scene = one().scene;
    const std::vector<std::function<void(transaction&)>> steps{
        [&](transaction& t) {
            (void)t.remove("n:A");
            (void)scene.in(t).move("n:c", below("n:P"));
        },
        [&](transaction& t) { (void)scene.in(t).insert("n:A", {"second"}, below("n:Q")); },
        [&](transaction& t) {
            (void)t.remove_wins_map("n:x").put(part{"x"});
            (void)scene.in(t).insert("n:g", {"g"});
            (void)scene.in(t).move("n:x", below("n:g"));
        },
        [&](transaction& t) { (void)t.remove("n:g"); }};
    std::vector<std::string> states{shown()};
    for (const auto& step : steps) {
        one().edits.transact("step", step).value();
        states.push_back(shown());
    }
    BOOST_TEST(states.back() == "P(B c) Q(A) ? x");
    for (int round = 0; round < 2; ++round) {
        for (std::size_t at = steps.size(); at > 0; --at) {
            BOOST_TEST(one().edits.undo().value().kept.empty());
            BOOST_TEST(states[at - 1].starts_with(drawn(scene.view()->rows())));
        }
        BOOST_TEST(shown() == "P(A(c) B) Q - g");
        BOOST_TEST(scene.view()->get<part>("n:A").value().name == "n:A");
        for (std::size_t at = 1; at <= steps.size(); ++at)
            BOOST_TEST(one().edits.redo().value().kept.empty());
        BOOST_TEST(shown() == states.back());
    }
}

BOOST_FIXTURE_TEST_CASE(a_record_that_was_put_stays_if_others_have_moved_it_or_work_into_it,
                        scene_story) {
    for (const char* key : {"n:x", "n:y"})
        one()
            .edits
            .transact("Put", [&](transaction& t) { return t.remove_wins_map(key).put(part{key}); })
            .value();
    BOOST_TEST(play("| 2:Q>x 2:y>P | 1:u 1:u") == "x(Q) P(A(c) B y)");
}

BOOST_FIXTURE_TEST_CASE(a_deleted_parent_returns_although_a_new_node_has_taken_its_key,
                        scene_story) {
    play("1:A=");
    one().edits.transact("Delete", [](transaction& t) { return t.remove("n:A"); }).value();
    BOOST_TEST(play("1:A>Q") == "P(B) Q(A(c))");
    BOOST_TEST(play("1:u 1:u") == "P(A(c) B) Q");
    BOOST_TEST(one().scene.view()->get<part>("n:A").value().weight == 7);
    BOOST_TEST(play("1:r 1:r") == "P(B) Q(A(c))");
    // The undo of the insertion alone deletes nothing, and the work of another person then keeps the key.
    BOOST_TEST(play("1:u 2:A= 2:x>A | 1:u") == "P(B) Q - A(c x)");
    BOOST_TEST(kept.size() == 1U);
}

BOOST_FIXTURE_TEST_CASE(the_redo_of_a_deletion_leaves_a_parent_with_other_children, scene_story) {
    one().edits.transact("Delete", [](transaction& t) { return t.remove("n:A"); }).value();
    BOOST_TEST(play("1:u | 2:c>P 2:Q>A | 1:r") == "P(A(Q) B c)");
}

BOOST_FIXTURE_TEST_CASE(an_insertion_hides_no_other_write, scene_story) {
    const auto& scene = one().scene;
    const std::string start = play("1:B>-");
    for (const auto& hidden : std::vector<std::function<void(transaction&)>>{
             [](transaction& t) { (void)t.counter("count").increment(); },
             [&](transaction& t) { (void)scene.in(t).move("n:Q", below("n:P")); },
             [&](transaction& t) { (void)scene.in(t).purge("n:B"); }}) {
        BOOST_TEST(!one()
                        .edits
                        .transact("Insert",
                                  [&](transaction& t) {
                                      return scene.in(t).insert_with(
                                          "n:x", [&](const document_handle&) {
                                              return hidden(t), result<void>();
                                          });
                                  })
                        .has_value());
        BOOST_TEST(shown() == start);
    }
}

BOOST_FIXTURE_TEST_CASE(a_purge_is_no_step, scene_story) {
    play("1:A>-");
    const auto refused = one().edits.transact(
        "Purge", [&](transaction& t) { (void)one().scene.in(t).purge("n:A"); });
    BOOST_TEST((refused.error().code == errc::wrong_type));
    BOOST_TEST(play("1:u") == "P(A(c) B) Q");
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::tree_tests
