#include "base/limits.hpp"
#include "replica/api/area_move.hpp"
#include "tests/sanitized.hpp"
#include "tests/sim/story.hpp"
#include "tests/sim/value_world.hpp"

// Numbers that add up, documents that stay deleted, and values that expire.
namespace weft::value_tests {
struct note {
    std::string title;
    int stars = 0;
};
} // namespace weft::value_tests
template <>
struct weft::fields<weft::value_tests::note> {
    static constexpr auto list = std::tuple(weft::field("title", &weft::value_tests::note::title),
                                            weft::field("stars", &weft::value_tests::note::stars));
};

namespace weft::value_tests {
namespace {

using namespace std::chrono_literals;
using sim::host;

constexpr std::int64_t an_hour_ms = limits::expired_kept_ms;

// Three members, all linked.
struct three : sim::story {
    host& a = open("a", {"b", "c"});
    host& b = open("b", {"a", "c"});
    host& c = open("c", {"a", "b"});

    three() { run_ms(2'000); }
    void cut_off(host& one) { partition(std::array{one.name()}, sim_partition::stall); }
    void heal_and_meet() {
        network().heal_all();
        expect_equal(60'000);
    }
    void set_clocks(std::int64_t skew_ms) {
        for (host* one : {&a, &b, &c}) one->set_skew_ms(skew_ms);
    }
};

std::string read_at(host& at, std::string_view key = "k") {
    auto read = at->lww_register(key).get().value();
    return read ? to_string(*read) : "nothing";
}

// With what is hidden, and with leftovers.
std::size_t records_in(const replica& r) {
    std::size_t out = 0;
    BOOST_REQUIRE(r.read([&](const keyspace& state) {
        for (const auto& child : state.root().children())
            out += is_reserved(child.key.name()) ? 0 : 1;
    }));
    return out;
}

template <class T>
errc refusal_of(const result<T>& outcome) {
    BOOST_REQUIRE(!outcome);
    return outcome.error().code;
}

BOOST_AUTO_TEST_SUITE(values_test)

BOOST_AUTO_TEST_CASE(worlds_agree_with_the_model) {
    std::uint64_t step = tests::in_parts ? 5 : 1;
    sim::world_options options;
    options.values = true;
    for (options.seed = 1 + tests::this_turn() % step; options.seed <= 20; options.seed += step) {
        sim::value_world world(options);
        world.run();
        for (const std::string& one : world.found())
            BOOST_ERROR(one << "; replay: ./dev sim " << command_line(options));
    }
}

// ---- numbers

BOOST_FIXTURE_TEST_CASE(an_expiry_goes_with_the_value_that_it_was_set_with, three) {
    auto set_briefly = [](host& at, const char* key) {
        BOOST_REQUIRE(at->transact([&](transaction& t) {
            (void)t.lww_register(key).set("trial");
            (void)t.lww_register(key).expire_after(5s);
        }));
    };
    cut_off(a);
    for (const char* key : {"plan", "written"}) set_briefly(a, key);
    BOOST_REQUIRE(b->lww_register("lock").set("old"));
    run_ms(10);
    for (const char* key : {"plan", "written"}) BOOST_REQUIRE(b->lww_register(key).set("paid"));
    set_briefly(a, "lock");
    heal_and_meet();
    BOOST_REQUIRE(c->lww_register("written").set("paid"));
    run_ms(10'000);
    BOOST_REQUIRE(a.stop());
    start(a);
    for (host* one : {&a, &b, &c}) {
        for (const char* key : {"plan", "written"})
            BOOST_TEST(((*one)->lww_register(key).get().value() == value("paid")), key);
        BOOST_TEST(!(*one)->lww_register("lock").exists().value());
        (*one)->read([](const keyspace& state) { state.check_invariants(); }).value();
    }
    expect_equal();
}

BOOST_FIXTURE_TEST_CASE(a_write_replaces_the_increments_that_it_has_seen, three) {
    BOOST_REQUIRE(a->lww_register("k").set(5));
    BOOST_REQUIRE(a->lww_register("k").increment());
    expect_equal();
    BOOST_TEST(read_at(b) == "6");
    cut_off(a);
    BOOST_REQUIRE(a->lww_register("k").increment(2));
    BOOST_REQUIRE(b->lww_register("k").set(100));
    BOOST_REQUIRE(c->lww_register("k").increment(10));
    heal_and_meet();
    for (host* one : {&a, &b, &c}) BOOST_TEST(read_at(*one) == "112");
}

BOOST_FIXTURE_TEST_CASE(zero_means_zero_after_huge_fractions, three) {
    BOOST_REQUIRE(a->lww_register("k").increment(1e300));
    expect_equal();
    BOOST_REQUIRE(b->lww_register("k").set(0));
    expect_equal();
    BOOST_TEST(read_at(a) == "0");
    BOOST_REQUIRE(a->lww_register("k").increment(0.5));
    expect_equal();
    BOOST_TEST(read_at(c) == "0.5");
}

BOOST_FIXTURE_TEST_CASE(integers_stay_exact_and_within_their_range, three) {
    auto n = a->lww_register("k");
    BOOST_REQUIRE(n.set(INT64_MAX - 1));
    BOOST_REQUIRE(n.increment());
    BOOST_TEST(read_at(a) == "9223372036854775807");
    BOOST_TEST((refusal_of(n.increment()) == errc::over_limit));
    BOOST_REQUIRE(n.increment(INT64_MIN));
    BOOST_REQUIRE(n.increment(INT64_MIN + 1)); // the sum of the increments alone leaves 64 bits
    BOOST_TEST(read_at(a) == "-9223372036854775808");
    BOOST_REQUIRE(n.set("five"));
    BOOST_TEST((refusal_of(n.increment()) == errc::wrong_type));
    BOOST_TEST((refusal_of(a->lww_register("other").increment("1")) == errc::invalid_argument));
}

BOOST_FIXTURE_TEST_CASE(deleted_rate_limits_leave_nothing_also_after_a_crash, three) {
    for (int i = 0; i < 50; ++i) {
        for (host* one : {&a, &b, &c})
            BOOST_REQUIRE((*one)->lww_register("limit:" + std::to_string(i)).increment());
    }
    expect_equal();
    run_ms(1'000);
    replica_id before = c->id();
    c.kill(true);
    for (int i = 0; i < 50; ++i) BOOST_REQUIRE(b->remove("limit:" + std::to_string(i)));
    run_ms(10'000);
    BOOST_TEST(records_in(*a) == 50U, "c may have more of its increments");
    start(c);
    BOOST_REQUIRE(c->lww_register("k").set(1));
    BOOST_TEST_MESSAGE("c has " << (c->id() == before ? "its id" : "a new id"));
    for (host* one : {&a, &b, &c}) wait_until([&] { return records_in(**one) == 1; });
}

// ---- documents

BOOST_FIXTURE_TEST_CASE(a_new_note_under_the_same_key_is_only_itself, three) {
    BOOST_TEST(
        (refusal_of(b->remove_wins_map("note").text("body").append("x")) == errc::not_found));
    BOOST_REQUIRE(b->remove_wins_map("note").put(note{"Shopping", 3}));
    text_handle editor = b->remove_wins_map("note").text("body");
    BOOST_REQUIRE(editor.append("Milk."));
    expect_equal();
    cut_off(b);
    BOOST_REQUIRE(editor.append(" Eggs."));
    BOOST_REQUIRE(b->remove_wins_map("note").put(note{"Shopping", 5}));
    BOOST_REQUIRE(b->map("note").counter("views").increment()); // as a plain map
    BOOST_REQUIRE(a->remove("note"));
    BOOST_REQUIRE(a->remove_wins_map("note").put({{"title", "Diary"}}));
    BOOST_REQUIRE(a->remove_wins_map("note").text("body").append("Dear"));
    heal_and_meet();
    for (host* one : {&a, &b, &c}) {
        auto it = (*one)->remove_wins_map("note");
        BOOST_TEST(it.names().value() == (std::vector<std::string>{"body", "title"}));
        BOOST_TEST(it.text("body").str().value() == "Dear");
    }
    BOOST_REQUIRE(c->remove("note"));
    expect_equal();
    BOOST_TEST((refusal_of(editor.append("!")) == errc::not_found));
    BOOST_TEST(b->keys().value().empty());
}

BOOST_FIXTURE_TEST_CASE(a_document_is_there_without_fields_and_is_no_plain_map, three) {
    BOOST_REQUIRE(a->remove_wins_map("empty").put({}));
    BOOST_TEST(a->keys().value() == std::vector<std::string>{"empty"});
    BOOST_TEST(a->map("empty").names().value().empty());
    BOOST_REQUIRE(a->map("plain").put("x", 1));
    BOOST_TEST((refusal_of(a->remove_wins_map("plain").put({})) == errc::wrong_type));
    BOOST_TEST(
        (refusal_of(a->map("plain").remove_wins_map("inner").put({})) == errc::invalid_argument));
}

// ---- expiry

BOOST_FIXTURE_TEST_CASE(a_moment_hides_everywhere_and_changes_no_digest, three) {
    std::vector<std::string> told;
    auto watch = b->subscribe_key("k", [&](const change_event& e) {
        for (const object_change& o : e.objects)
            told.push_back(o.what + (o.now.is_absent() ? " gone" : ""));
    });
    BOOST_REQUIRE(a->lww_register("k").set(1));
    BOOST_REQUIRE(a->lww_register("k").expire_after(10s));
    run_ms(9'990);
    state_digest before = b.digest();
    BOOST_TEST(read_at(b) == "1");
    BOOST_TEST(b->lww_register("k").expires_at().value().has_value());
    run_ms(10);
    for (host* one : {&a, &b, &c}) BOOST_TEST(read_at(*one) == "nothing");
    BOOST_TEST(b->status().value().objects == 0U);
    BOOST_TEST((b.digest() == before));
    run_ms(500);
    BOOST_TEST(told == (std::vector<std::string>{"write", "expire", "state gone"}));
    BOOST_TEST((refusal_of(b->lww_register("k").persist()) == errc::not_found));
    BOOST_TEST(b->untyped("k").increment().value() == 1);
    BOOST_TEST(!b->counter("k").expires_at().value());
}

BOOST_FIXTURE_TEST_CASE(fields_and_bounded_counters_do_not_expire, three) {
    BOOST_REQUIRE(a->bounded_counter("stock").create_at_least(0, 5));
    BOOST_TEST((refusal_of(a->bounded_counter("stock").expire_after(1s)) == errc::wrong_type));
    BOOST_REQUIRE(a->map("m").put("x", 1));
    BOOST_TEST(
        (refusal_of(a->map("m").lww_register("x").expire_after(1s)) == errc::invalid_argument));
}

BOOST_FIXTURE_TEST_CASE(an_expired_text_is_written_anew, three) {
    BOOST_REQUIRE(a->list("k").insert_object(0, type_kind::map).value().map().put("old", 1));
    BOOST_REQUIRE(a->text("t").append("old"));
    BOOST_REQUIRE(a->list("k").expire_after(1s));
    BOOST_REQUIRE(a->text("t").expire_after(1s));
    run_ms(1'000);
    BOOST_REQUIRE(a->text("t").append("new"));
    map_handle fresh = a->list("k").insert_object(0, type_kind::map).value().map();
    BOOST_TEST(fresh.names().value().empty());
    expect_equal();
    BOOST_TEST(b->text("t").str().value() == "new");
    BOOST_TEST(b->list("k").size().value() == 1U);
}

BOOST_FIXTURE_TEST_CASE(undo_brings_nothing_back_of_an_expired_text, three) {
    edit_history history;
    text_handle text = a->text("t");
    text.remember(history);
    BOOST_REQUIRE(text.append("secret words"));
    run_ms(2'000);
    BOOST_REQUIRE(text.erase(0, 7));
    BOOST_REQUIRE(text.expire_after(1s));
    run_ms(2'000);
    BOOST_TEST(!text.undo().value());
    BOOST_REQUIRE(text.append("x"));
    BOOST_TEST(text.undo().value());
    BOOST_TEST(text.str().value() == "");
}

BOOST_FIXTURE_TEST_CASE(a_moment_for_a_deleted_document_leaves_the_new_one, three) {
    BOOST_REQUIRE(a->remove_wins_map("note").put({}));
    expect_equal();
    cut_off(b);
    BOOST_REQUIRE(b->remove_wins_map("note").expire_after(1s));
    BOOST_REQUIRE(a->remove("note"));
    BOOST_REQUIRE(a->remove_wins_map("note").put({{"title", "new"}}));
    run_ms(2'000);
    heal_and_meet();
    BOOST_TEST(b->remove_wins_map("note").exists().value());
}

BOOST_AUTO_TEST_CASE(a_remove_that_is_kept_and_takes_a_moment_is_the_same_everywhere) {
    sim::story s;
    host& a = s.add("a", {"b"});
    host& b = s.add("b", {"a"});
    for (host* one : {&a, &b}) {
        one->options().conflict_rules = rules::make({{.key = "*", .keeps_removes = true}}).value();
        s.start(*one);
    }
    s.run_ms(2'000);
    BOOST_REQUIRE(a->map("draft").put("title", "x"));
    BOOST_REQUIRE(a->map("draft").expire_after(1h));
    s.expect_equal();
    BOOST_REQUIRE(a->remove("draft"));
    BOOST_REQUIRE(b->map("draft").put("title", "y"));
    s.expect_equal();
}

BOOST_AUTO_TEST_CASE(of_two_clocks_that_differ_each_member_believes_its_own) {
    sim::story s;
    host& a = s.open("a", {"b"});
    s.open("b", {"a"}).set_skew_ms(-3 * an_hour_ms);
    s.run_ms(10'000);
    BOOST_REQUIRE(a->lww_register("k").set(1));
    BOOST_REQUIRE(a->lww_register("k").expire_after(30min));
    s.at("b").kill(false);
    s.run_ms(10'000);
    BOOST_TEST(read_at(a) == "1");
}

BOOST_FIXTURE_TEST_CASE(the_first_member_removes_within_seconds, three) {
    std::vector<std::string> removers;
    auto watch = b->subscribe_key("k", [&](const change_event& e) {
        if (e.objects[0].what == "remove") removers.push_back(e.member);
    });
    BOOST_REQUIRE(c->lww_register("k").set(1));
    BOOST_REQUIRE(c->lww_register("k").expire_after(1s));
    run_ms(5'000);
    for (host* one : {&a, &b, &c}) BOOST_TEST(records_in(**one) == 0U);
    run_ms(30'000);
    BOOST_TEST(removers == std::vector<std::string>{"a"});
    version_vector quiet = a.applied();
    run_ms(60'000);
    BOOST_TEST((a.applied() == quiet));
}

BOOST_FIXTURE_TEST_CASE(a_write_with_an_expiry_is_one_operation, three) {
    auto done = a->transact([](transaction& t) {
        (void)t.lww_register("k").set(1);
        (void)t.lww_register("k").expire_after(1h);
    });
    BOOST_TEST(done.value().end() - done->id().counter == 1U);
    expect_equal();
    BOOST_TEST(b->lww_register("k").expires_at().value().has_value());
    BOOST_REQUIRE(
        b->read([](const keyspace& state) { BOOST_TEST(state.expiries().has_timers()); }));
}

BOOST_FIXTURE_TEST_CASE(what_survives_a_remove_keeps_its_expiry_unless_a_write_saw_none, three) {
    for (const char* key : {"kept", "anew"}) {
        BOOST_REQUIRE(a->lww_register(key).increment());
        BOOST_REQUIRE(a->lww_register(key).expire_after(10min));
    }
    expect_equal();
    auto moment = a->lww_register("kept").expires_at().value();
    cut_off(b);
    for (const char* key : {"kept", "anew"}) {
        BOOST_REQUIRE(a->remove(key));
        BOOST_REQUIRE(b->lww_register(key).increment());
    }
    BOOST_REQUIRE(a->lww_register("anew").set(7));
    heal_and_meet();
    c->snapshot([](const result<snapshot_info>& made) { BOOST_TEST(made.has_value()); });
    run_ms(2'000);
    BOOST_REQUIRE(c.stop());
    start(c);
    for (host* one : {&a, &b, &c}) {
        BOOST_TEST(((*one)->lww_register("kept").expires_at().value() == moment));
        BOOST_TEST(!(*one)->lww_register("anew").expires_at().value());
        one->check_invariants();
    }
}

BOOST_FIXTURE_TEST_CASE(a_member_that_is_away_keeps_what_it_renews, three) {
    BOOST_REQUIRE(c->remove_wins_map("order").put({{"bread", 1}}));
    BOOST_REQUIRE(c->remove_wins_map("order").expire_after(20s));
    expect_equal();
    cut_off(c);
    BOOST_REQUIRE(c->remove_wins_map("order").put("tea", 2));
    BOOST_REQUIRE(c->remove_wins_map("order").expire_after(48h));
    set_clocks(24 * an_hour_ms);
    run_ms(30'000);
    BOOST_TEST(a->status().value().expiry_waits.starts_with("'c' may have renewed"));
    heal_and_meet();
    BOOST_TEST(a->map("order").names().value() == (std::vector<std::string>{"bread", "tea"}));
}

BOOST_FIXTURE_TEST_CASE(after_thirty_days_an_absent_member_is_passed_over_with_an_event, three) {
    BOOST_REQUIRE(c->lww_register("k").set(1));
    BOOST_REQUIRE(c->lww_register("k").expire_after(20s));
    expect_equal();
    cut_off(c);
    set_clocks(an_hour_ms * 24 * 29);
    run_ms(30'000);
    BOOST_TEST(a->status().value().expired_objects == 1U);
    set_clocks(an_hour_ms * 24 * 31);
    run_ms(30'000);
    BOOST_TEST(records_in(*a) == 0U);
    BOOST_TEST(reported(a, "expiry.removed_without_holder", "1 expired objects"));
    BOOST_TEST(c->status().value().expired_objects == 1U, "who is cut off removes nothing");
}

BOOST_AUTO_TEST_CASE(a_write_takes_the_memory_of_expired_objects_while_a_member_is_away) {
    sim::story s;
    host& a = s.add("a", {"b"});
    a.options().state_bytes_max = 50'000;
    s.start(a);
    host& b = s.open("b", {"a"});
    s.run_ms(3'000);
    b.kill(false);
    for (int i = 0; i < 300; ++i) {
        auto one = a->lww_register("page:" + std::to_string(i));
        BOOST_REQUIRE(one.set(std::string(1'000, 'x')));
        BOOST_REQUIRE(one.expire_after(1s));
        s.run_ms(100);
    }
    BOOST_TEST(reported(a, "expiry.removed_without_holder"));
    BOOST_TEST(a->status().value().expired_objects > 10U, "no more go than are needed");
}

BOOST_FIXTURE_TEST_CASE(a_report_holds_after_a_restart_with_a_clock_that_stepped_back, three) {
    BOOST_REQUIRE(a->lww_register("k").set(1));
    BOOST_REQUIRE(a->lww_register("k").expire_after(20s));
    expect_equal();
    BOOST_REQUIRE(c.stop());
    run_ms(30'000);
    BOOST_REQUIRE(b.stop());
    cut_off(b);
    b.set_skew_ms(-25'000);
    start(b);
    BOOST_TEST(read_at(b) == "nothing");
}

BOOST_AUTO_TEST_CASE(a_lone_member_whose_clock_jumped_waits_an_hour_also_across_a_restart) {
    sim::story s;
    host& a = s.open("a", {});
    auto put = [&](const char* key, auto life) {
        BOOST_REQUIRE(a->lww_register(key).set(1));
        BOOST_REQUIRE(a->lww_register(key).expire_after(life));
    };
    put("k", 5h);
    s.run_ms(1'000);
    a.set_skew_ms(100 * an_hour_ms);
    put("after the jump", 1s);
    s.run_ms(3'000);
    put("later", 1s);
    s.run_ms(70'000);
    BOOST_TEST(a->status().value().expiry_waits.find("the clock is") != std::string::npos);
    BOOST_TEST(a->status().value().expired_objects <= 2U, "what has really lived its time goes");
    BOOST_REQUIRE(a.stop());
    s.start(a);
    s.run_ms(70'000);
    a.set_skew_ms(0);
    BOOST_TEST(read_at(a) == "1");
    a.set_skew_ms(100 * an_hour_ms);
    s.run_ms(an_hour_ms + 70'000);
    BOOST_TEST(records_in(*a) == 0U);
}

BOOST_FIXTURE_TEST_CASE(a_moved_document_keeps_an_edit_that_the_mover_had_not_seen, three) {
    for (const char* key : {"job:1", "job:2"})
        BOOST_REQUIRE(a->remove_wins_map(key).put({{"title", "Pump"}}));
    expect_equal();
    cut_off(c);
    BOOST_REQUIRE(c->remove_wins_map("job:1").put("report", "done"));
    BOOST_TEST(move_to_area(*a, {.prefix = "job:", .to = "billing"}).value().keys == 2U);
    BOOST_TEST(a->keys().value().empty());
    run_ms(20'000);
    heal_and_meet();
    run_ms(20'000);
    for (host* one : {&a, &b, &c}) {
        BOOST_TEST((*one)->map("job:1").names().value() == std::vector<std::string>{"report"});
        BOOST_TEST(!(*one)->map("job:1").expires_at().value());
        BOOST_TEST((*one)->status().value().expired_objects == 0U);
        BOOST_TEST((*one)->keys().value() == std::vector<std::string>{"job:1"});
        one->check_invariants();
    }
}

BOOST_FIXTURE_TEST_CASE(a_wrong_clock_hides_too_much_and_deletes_nothing, three) {
    BOOST_REQUIRE(c->lww_register("k").set(1));
    BOOST_REQUIRE(c->lww_register("k").expire_after(1h));
    expect_equal();
    a.set_skew_ms(5 * an_hour_ms);
    run_ms(30'000);
    BOOST_TEST(read_at(a) == "1", "by the median");
    cut_off(a);
    run_ms(60'000);
    BOOST_TEST(read_at(a) == "nothing", "alone, by its own clock");
    heal_and_meet();
    run_ms(30'000);
    for (host* one : {&a, &b, &c}) BOOST_TEST(read_at(*one) == "1");
}

BOOST_FIXTURE_TEST_CASE(an_extension_counts_also_where_the_remover_was_away, three) {
    BOOST_REQUIRE(c->lww_register("k").set(1));
    BOOST_REQUIRE(c->lww_register("k").expire_after(20s));
    expect_equal();
    BOOST_REQUIRE(a.stop());
    cut_off(c);
    BOOST_REQUIRE(c->lww_register("k").expire_after(9h));
    BOOST_REQUIRE(b->lww_register("k").expire_after(10s));
    run_ms(30'000);
    BOOST_TEST(read_at(b) == "nothing");
    heal_and_meet();
    BOOST_TEST(read_at(b) == "1");
    set_clocks(2 * an_hour_ms);
    start(a);
    run_ms(60'000);
    for (host* one : {&a, &b, &c}) BOOST_TEST(read_at(*one) == "1");
}

BOOST_AUTO_TEST_CASE(an_area_that_left_the_memory_expires_and_is_cleared) {
    sim::story s;
    host& office = s.open("office", {});
    host& gateway = s.add("gateway", {"office"});
    gateway.options().hold = {"site"};
    s.start(gateway);
    s.run_ms(3'000);
    BOOST_REQUIRE(gateway->area("site").lww_register("k").set(1));
    BOOST_REQUIRE(gateway->area("site").lww_register("k").expire_after(100s));
    s.run_ms(90'000);
    auto site = [&] { return office->areas().value().front(); };
    BOOST_TEST((!site().open && site().objects == 1U));
    s.run_ms(20'000);
    BOOST_TEST(site().objects == 0U);
    s.run_ms(90'000);
    BOOST_TEST(!site().open);
    BOOST_TEST(records_in(*gateway->open_area("site").value()) == 0U);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::value_tests
