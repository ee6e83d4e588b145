// Objects that move in lists.
#include "tests/records/members.hpp"

namespace weft::records {
namespace {

struct list_of_three : two_members {
    list_handle<value> here = a->list("l");
    list_handle<value> there = b->list("l");

    list_of_three() {
        for (unsigned at = 0; at < 3; ++at)
            must(must(here.insert_object(at, type_kind::map)).map().counter("n").increment(at + 1));
        sync();
    }
    // The counters, as the list handle at `b` reads them.
    std::string counts() {
        sync();
        std::string out;
        for (std::size_t at = 0; at < must(there.size()); ++at)
            out += std::to_string(must(must(there.object_at(at)).map().counter("n").read()));
        return out;
    }
};

BOOST_FIXTURE_TEST_SUITE(moves, list_of_three)

BOOST_AUTO_TEST_CASE(the_element_stands_at_the_second_position_afterwards) {
    must(here.move(0, 2));
    BOOST_TEST(counts() == "231");
    must(here.move(2, 1));
    BOOST_TEST(counts() == "213");
    version_vector before = a->freeze()->applied();
    must(here.move(1, 1));
    BOOST_TEST((a->freeze()->applied() == before));
    BOOST_TEST(
        to_string(here.move(0, 3).error()).find("element 3 is past the end of a list of 3") !=
        std::string::npos);
    must(here.push_back(7));
    BOOST_TEST((here.move(3, 0).error().code == errc::wrong_type));
}

BOOST_AUTO_TEST_CASE(concurrent_moves_leave_one_object_with_the_concurrent_edits) {
    must(here.move(0, 2));
    must(there.move(0, 1));
    must(must(there.object_at(1)).map().counter("n").increment(4));
    BOOST_TEST(counts() == "253");
    BOOST_TEST(shown_at(a, "l") == R"([{"n":2},{"n":5},{"n":3}])");
    must(here.insert_object(3, type_kind::map));
    must(here.erase(1)); // with its second place, or it would show there
    BOOST_TEST(counts() == "230");
    BOOST_TEST(!here.erase(3));
    BOOST_TEST(!here.insert(4, 1));
}

BOOST_AUTO_TEST_CASE(a_delete_wins_over_a_move) {
    must(here.move(0, 2));
    must(there.erase(0));
    BOOST_TEST(counts() == "23");
    must(here.move(0, 1));
    BOOST_TEST(counts() == "32");
}

BOOST_AUTO_TEST_CASE(setting_another_order_writes_no_content) {
    must(must(there.object_at(0)).map().counter("n").increment(4));
    apply_json(
        *a, {{"op", "set"}, {"key", "l"}, {"value", json::parse(R"([{"n":2},{"n":3},{"n":1}])")}});
    BOOST_TEST(counts() == "235");
}

BOOST_AUTO_TEST_CASE(an_undo_of_a_move_changes_only_the_order) {
    edit_history history;
    here.remember(history);
    must(here.move(0, 2));
    must(here.undo());
    BOOST_TEST(counts() == "123");
    must(here.redo());
    BOOST_TEST(counts() == "231");
    must(there.erase(2));
    sync();
    must(here.undo());
    BOOST_TEST(counts() == "23");
}

BOOST_AUTO_TEST_CASE(an_empty_object_survives_a_move_and_an_undo) {
    edit_history history;
    here.remember(history);
    must(here.insert_object(0, type_kind::map));
    must(here.undo());
    must(here.redo());
    BOOST_TEST(counts() == "0123");
    must(here.move(0, 3));
    BOOST_TEST(counts() == "1230");
    must(here.undo());
    BOOST_TEST(counts() == "0123");
}

BOOST_AUTO_TEST_CASE(a_write_into_an_empty_object_is_not_lost_by_a_concurrent_move) {
    must(here.insert_object(0, type_kind::map));
    sync();
    must(here.move(0, 3));
    must(must(there.object_at(0)).map().counter("n").increment(9));
    BOOST_TEST(counts() == "12309");
}

BOOST_AUTO_TEST_CASE(a_deleted_list_comes_back_with_its_objects) {
    must(here.insert_object(1, type_kind::map));
    sync();
    must(here.erase(0));
    must(must(there.object_at(0)).map().put("unseen", 1)); // stays hidden
    BOOST_TEST(counts() == "023");
    std::string moment = to_string(a->freeze()->applied());
    for (bool deleted : {true, false}) {
        must(a->remove("l"));
        go_back({.keys = {"l"}, .to = {moment}, .deleted = deleted});
        BOOST_TEST(counts() == "023");
    }
}

BOOST_AUTO_TEST_CASE(a_deleted_list_comes_back_although_a_concurrent_move_has_kept_it) {
    std::string moment = to_string(a->freeze()->applied());
    must(a->remove("l"));
    must(there.move(0, 2));
    BOOST_TEST(counts() == "");
    go_back({.keys = {"l"}, .to = {moment}, .deleted = true});
    BOOST_TEST(counts() == "123");
}

BOOST_AUTO_TEST_CASE(a_tool_that_empties_a_moved_object_does_not_shift_the_others) {
    must(here.move(0, 1));
    apply_json(*a, {{"op", "delete"}, {"key", "l"}, {"field", {1, "n"}}});
    apply_json(*a, {{"op", "incr"}, {"key", "l"}, {"field", {1, "n"}}, {"by", 7}});
    BOOST_TEST(counts() == "273");
}

BOOST_AUTO_TEST_CASE(a_reversed_list_keeps_its_objects_and_its_values) {
    must(here.insert(1, "plain"));
    must(must(there.object_at(0)).map().counter("n").increment(4));
    must(a->untyped("l").reverse());
    sync();
    BOOST_TEST(shown_at(b, "l") == R"([{"n":3},{"n":2},"plain",{"n":5}])");
}

BOOST_AUTO_TEST_CASE(a_watch_reports_no_value_for_a_write_into_a_deleted_element) {
    std::vector<bool> absent;
    auto watch = must(a->subscribe_key("l", [&](const change_event& event) {
        if (!event.local) absent.push_back(event.objects[0].now.is_absent());
    }));
    must(here.erase(0));
    for (std::uint64_t at : {0U, 1U}) must(must(there.object_at(at)).map().put("x", 1));
    sync();
    BOOST_TEST((absent == std::vector{true, false}));
    a->unsubscribe(watch);
}

BOOST_AUTO_TEST_CASE(a_long_list_comes_back_although_a_revert_takes_several_changes) {
    must(a->transact([](transaction& t) {
        for (int at = 0; at < 1'500; ++at)
            must(must(t.list("long").insert_object(0, type_kind::map)).map().put("n", at));
    }));
    sync();
    const std::string before = shown_at(a, "long");
    std::string moment = to_string(a->freeze()->applied());
    must(a->remove("long"));
    go_back({.keys = {"long"}, .to = {moment}});
    BOOST_TEST((shown_at(a, "long") == before));
}

BOOST_AUTO_TEST_CASE(a_watch_gets_the_whole_list_once_in_each_change) {
    std::vector<std::size_t> sizes;
    auto watch = must(b->subscribe_key("l", [&](const change_event& event) {
        for (const object_change& one : event.objects) {
            if (one.type.kind == type_kind::list && !one.shown)
                sizes.push_back(json::parse(*one.now.as_json()).as_array().size());
            BOOST_TEST((!one.shown || one.shown->empty()));
        }
    }));
    must(here.move(0, 2));
    sync();
    must(there.erase(2));
    must(here.move(2, 0));
    later();
    sync();
    BOOST_TEST(sizes == (std::vector<std::size_t>{3, 2, 2}), boost::test_tools::per_element());
    b->unsubscribe(watch);
}

BOOST_AUTO_TEST_CASE(structs_leave_out_and_report_a_moved_element_without_its_key) {
    using first = order<1>;
    must(a->map("o").put(first{.lines = {{"tea"}, {"cake"}, {"milk"}}}));
    sync();
    must(a->map("o").update<first>([](first& one) { one.lines.pop_back(); }));
    must(b->map("o").update<first>(
        [](first& one) { one.lines = {{"milk", "cold"}, {"tea"}, {"cake"}}; }));
    sync();
    auto found = must(b->collection<first>("o").find());
    BOOST_TEST((found.at(0).content == first{.lines = {{"tea"}, {"cake"}}}));
    sync();
    BOOST_TEST(sim::reported(b, "struct.element_left_out", "'o' field 'lines/0'"));
    must(a->map("o").put(first{.lines = {{"cake"}}}));
    BOOST_TEST(must(a->map("o").get<first>())->lines.size() == 1U);
    sync();
    BOOST_TEST(sim::reported(a, "struct.element_left_out"));
    apply_json(*a, {{"op", "set"}, {"key", "o"}, {"field", {"lines", 0, "id"}}, {"value", "milk"}});
    BOOST_TEST((must(a->map("o").get<first>())->lines ==
                std::vector<line<1>>{{"milk", "cold"}, {"cake"}}));
}

BOOST_AUTO_TEST_CASE(a_struct_writes_the_key_of_an_element_that_it_moves) {
    using first = order<1>;
    apply_json(*a, json::parse(R"({"op":"insert","key":"o","field":"lines","as":"map",
                                   "values":[{"note":"no key"},{"id":"x"},{"id":"y"}]})")
                       .as_object());
    first wanted = *must(a->map("o").get<first>());
    std::ranges::rotate(wanted.lines, wanted.lines.begin() + 1);
    must(a->map("o").update<first>([&](first& one) { one = wanted; }));
    BOOST_TEST((must(a->map("o").get<first>()) == wanted));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::records
