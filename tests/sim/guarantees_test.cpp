#include "tests/sim/member_story.hpp"

// Promises that hold only if two features know of each other.
namespace weft::sim::guarantee_tests {
namespace {

struct fleet : member_story {
    host& join_holding(const std::string& name, const std::string& by, const std::string& area) {
        host& fresh = add(name, {});
        fresh.options().join = {"sim:" + by};
        fresh.options().hold = {area};
        start(fresh);
        return fresh;
    }
    result<void> release(host& at, std::int64_t timeout_ms) {
        std::optional<result<void>> out;
        at->release("site", timeout_ms, [&](result<void> done) { out = std::move(done); });
        wait_until([&] { return out.has_value(); }, timeout_ms + 5'000);
        return *out;
    }
};

template <class T>
bool is_refused(const result<T>& outcome, errc why, std::string_view words = "") {
    return !outcome && outcome.error().code == why &&
           outcome.error().detail.find(words) != std::string::npos;
}

result<commit> write_default(replica&& at) {
    return at.transact([](transaction& t) {
        if (!t.map("settings").lww_register("limit").exists().value_or(false))
            (void)t.map("settings").put("limit", 20);
    });
}

BOOST_FIXTURE_TEST_SUITE(guarantees_test, fleet)

BOOST_AUTO_TEST_CASE(a_release_waits_for_a_majority_of_the_remaining_holders_also_in_a_star) {
    join_all({"a", "b"});
    host& gateway = join_holding("gateway", "a", "site");
    wait_until([&] { return lists_all(3); });
    set_plan(at("a"), {.kind = plan_kind::star, .hub = "a"});
    run_ms(30'000);
    BOOST_REQUIRE(linked(gateway) == "a");
    BOOST_REQUIRE(at("b").stop());
    BOOST_REQUIRE(gateway->area("site").lww_register("order").set("paid"));
    BOOST_TEST(is_refused(release(gateway, 5'000), errc::timed_out, "'b' did not confirm"));
    start(at("b"));
    BOOST_REQUIRE(release(gateway, 30'000));
    at("a").kill(true);
    at("b").kill(true);
    start(at("b"));
    BOOST_TEST(at("b")->area("site").lww_register("order").exists().value());
}

BOOST_AUTO_TEST_CASE(a_set_of_another_type_does_not_read_as_empty) {
    host& a = join("a", "");
    BOOST_REQUIRE(a->set<int>("banned").add(7));
    BOOST_REQUIRE(a->map("user").set<int>("banned").add(7));
    BOOST_TEST(is_refused(a->set<std::string>("banned").contains("7"), errc::wrong_type, "int"));
    BOOST_TEST(is_refused(a->set<value>("banned").size(), errc::wrong_type));
    BOOST_TEST(is_refused(a->remove_wins_set<int>("banned").elements(), errc::wrong_type));
    BOOST_TEST(is_refused(a->map("user").set<double>("banned").size(), errc::wrong_type));
    BOOST_TEST(!a->set<std::string>("banned").exists().value());
    BOOST_REQUIRE(a->set<int>("banned").remove());
    BOOST_TEST(a->set<std::string>("banned").size().value() == 0U);
}

BOOST_AUTO_TEST_CASE(a_read_that_finds_nothing_decides_no_write_before_the_first_state) {
    host& office = join("office", "");
    for (const char* area : {"", "site"})
        BOOST_REQUIRE(office->area(area).map("settings").put("limit", 75));
    run_ms(1'000);
    BOOST_REQUIRE(office.stop());
    host& gateway = join_holding("gateway", "office", "site");
    for (const char* area : {"", "site"}) {
        BOOST_TEST(is_refused(write_default(gateway->area(area)), errc::not_here_yet));
        BOOST_TEST(gateway->area(area).map("settings").put("own", 1).has_value());
        BOOST_TEST(is_refused(write_default(gateway->area(area)), errc::not_here_yet), "a field");
        BOOST_TEST(!gateway->area(area).bounded_counter("stock").create_at_least(0, 5));
    }
    start(office);
    run_ms(20'000);
    for (const char* area : {"", "site"}) {
        BOOST_TEST(write_default(gateway->area(area)).has_value());
        BOOST_TEST((office->area(area).map("settings").lww_register("limit").get().value() == 75));
    }
}

BOOST_AUTO_TEST_CASE(a_new_full_member_awaits_an_area_that_it_opened_before_its_first_state) {
    host& office = join("office", "");
    BOOST_REQUIRE(office->area("site").map("settings").put("limit", 75));
    run_ms(1'000);
    BOOST_REQUIRE(office.stop());
    host& second = join("second", "office");
    for (const char* area : {"site", "own"})
        BOOST_REQUIRE(second->area(area).counter("n").increment());
    start(office);
    for (int ms = 0; !write_default(second->area("site")); ++ms) {
        BOOST_REQUIRE(ms < 20'000);
        run_ms(1);
    }
    run_ms(2'000);
    BOOST_TEST((office->area("site").map("settings").lww_register("limit").get().value() == 75));
    BOOST_TEST(write_default(second->area("own")).has_value());
}

BOOST_AUTO_TEST_CASE(the_first_member_of_a_new_cluster_says_so_and_then_waits_for_nobody) {
    host& first = open("first", {"second"});
    run_ms(2'000);
    BOOST_TEST(is_refused(write_default(first->area("")), errc::not_here_yet, "--new-cluster"));
    BOOST_REQUIRE(first.stop());
    first.options().new_cluster = true;
    start(first);
    BOOST_TEST(write_default(first->area("")).has_value());
    BOOST_TEST(first->bounded_counter("stock").create_at_least(0, 5).has_value());
}

BOOST_AUTO_TEST_CASE(messages_and_presence_come_after_the_earlier_writes_of_their_sender) {
    join_all({"a", "b"});
    host& other = join_holding("other", "a", "elsewhere");
    wait_until([&] { return lists_all(3); });
    at("a").set_sync_ms(40, 60);
    auto price_in = [&](const char* area) {
        return at("b")->area(area).counter("price").read().value_or(0);
    };
    std::vector<std::int64_t> at_message;
    std::vector<std::int64_t> at_step;
    int heard_elsewhere = 0;
    auto messages = at("b")->on_message(
        "*", [&](const message_event&) { at_message.push_back(price_in("") + price_in("site")); });
    auto steps =
        at("b")->on_presence([&](const presence_event&) { at_step.push_back(price_in("")); });
    auto elsewhere = other->on_message("*", [&](const message_event&) { ++heard_elsewhere; });
    for (int i = 1; i <= 3; ++i) {
        BOOST_REQUIRE(at("a")->counter("price").increment());
        BOOST_REQUIRE(at("a")->presence().put("version", i));
        run_ms(500);
        const replica site = at("a")->area("site");
        BOOST_REQUIRE(site.counter("price").increment(10));
        BOOST_REQUIRE(at("a")->publish("changed", "price", std::array{&site}));
        run_ms(2'000);
    }
    BOOST_TEST(at_step == (std::vector<std::int64_t>{1, 2, 3}));
    BOOST_TEST(at_message == (std::vector<std::int64_t>{11, 22, 33}));
    BOOST_TEST(heard_elsewhere == 3, "who does not hold an area does not wait for it");
}

BOOST_AUTO_TEST_CASE(all_areas_share_one_budget_of_memory) {
    host& a = add("a", {});
    a.options().memory_bytes_max = 100'000;
    start(a);
    const std::string content(10'000, 'x');
    result<void> written;
    int areas = 0;
    for (; written && areas < 50; ++areas) {
        written = a->area("site:" + std::to_string(areas)).lww_register("k").set(content);
        run_ms(10);
    }
    BOOST_TEST(is_refused(written, errc::over_budget, "--memory-bytes-max"));
    BOOST_TEST((areas >= 9 && areas <= 12));
    BOOST_TEST(a->status().value().memory_bytes > 100'000U);
    for (const char* area : {"site:0", "site:1"}) BOOST_REQUIRE(a->area(area).remove("k"));
    run_ms(10);
    BOOST_TEST(a->lww_register("k").set(1).has_value());
}

BOOST_AUTO_TEST_CASE(a_removed_member_warns_when_it_writes) {
    join_all({"a", "b"});
    BOOST_TEST(at("b")->check_member().has_value());
    BOOST_REQUIRE(at("a")->remove_member("b"));
    wait_until([&] { return !at("b")->check_member(); });
    BOOST_TEST(at("b")->area("site").counter("sales").increment().has_value());
    BOOST_TEST(reported(at("b"), "member.removed_writes", "no other member will get this write"));
}

BOOST_AUTO_TEST_CASE(a_write_into_an_object_whose_element_was_deleted_is_refused) {
    host& a = open("a", {});
    edit_history history;
    auto list = a->list("tasks");
    map_handle task = list.insert_object(0, type_kind::map).value().map();
    BOOST_REQUIRE(task.put("title", "Pump"));
    list.remember(history);
    BOOST_REQUIRE(list.erase(0, 1));
    BOOST_TEST(is_refused(task.put("done", true), errc::not_found, "deleted from its list"));
    BOOST_REQUIRE(list.undo().value());
    BOOST_TEST(task.put("done", true).has_value());
    BOOST_TEST(task.names().value().size() == 2U);
}

BOOST_AUTO_TEST_CASE(a_text_that_one_takes_and_another_drops_is_a_conflict_again_and_an_event) {
    host& a = open("a", {"b"});
    host& b = open("b", {"a"});
    run_ms(2'000);
    BOOST_REQUIRE(a->text("note").append("Milk"));
    BOOST_REQUIRE(b->counter("note").increment());
    expect_equal();
    const conflict clash = a->conflicts().value().at(0).what;
    BOOST_REQUIRE(a->resolve(clash, {.take = clash.siblings.at(1).at}));
    BOOST_REQUIRE(b->resolve(clash, {.take = clash.siblings.at(0).at}));
    BOOST_REQUIRE(a->text("note").str().value() == "Milk");
    expect_equal();
    BOOST_TEST(a->conflicts().value().size() == 1U);
    BOOST_TEST(reported(a, "conflict.text_dropped", "weft revert --change"));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::sim::guarantee_tests
