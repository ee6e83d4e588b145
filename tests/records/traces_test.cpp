// What is left of an edit that a removed document takes along.
#include "tests/records/members.hpp"

namespace weft::records {
namespace {

// Each dropped write as "FIELD=VALUE by MEMBER".
std::set<std::string> dropped_at(sim::story& world, sim::host& member) {
    std::set<std::string> out;
    for (const audit_entry& one : audited_at(world, *member, {.strategy = "remove_wins"})) {
        BOOST_TEST(
            (one.kind == conflict_kind::delete_write && one.outcome == audit_outcome::resolved));
        for (const audited_sibling& each : one.siblings) {
            if (!each.content) continue;
            auto [unused, is_new] = out.insert(
                one.path.back() + '=' + to_string(each.content->content) + " by " + each.member);
            BOOST_TEST(is_new, "recorded twice: " << one.path.back());
        }
    }
    return out;
}

// The moment in the command that the newest event gives.
std::string advised_moment(const sim::host& member) {
    std::string out;
    for (const log_event& one : member.events()) {
        if (one.what != std::string_view("document.edit_dropped")) continue;
        out = one.text.substr(one.text.find("--to '") + 6);
        out.pop_back();
    }
    return out;
}

void edit_job(sim::host& at) {
    document_handle job = at->remove_wins_map("job");
    must(job.put("result", "fail"));
    must(job.counter("hours").increment(8));
    must(job.text("notes").append("rust"));
    must(job.set<std::string>("tags").add("urgent"));
    must(job.remove_field("due"));
}

const std::set<std::string> edits_of_b{R"(result="fail" by b)", "hours=8 by b",
                                       R"(notes="rust" by b)", R"(tags=["urgent"] by b)"};

struct removed_job : two_members {
    removed_job() {
        must(a->remove_wins_map("job").put({{"site", "Pier"}, {"result", "open"}, {"due", "May"}}));
        sync();
        must(b->remove_wins_map("job").put("seen", true));
        sync();
        later();
    }
    void remove_while_b_edits() {
        must(a->remove("job"));
        run_ms(10);
        edit_job(b);
        sync();
        run_ms(6'000); // for the event about the last edit
    }
    void expect_back_by_advice_of(sim::host& member) {
        std::optional<result<revert_report>> answer;
        revert(*member, {.keys = {"job"}, .to = {advised_moment(member)}, .deleted = true},
               [&](result<revert_report> done) { answer = std::move(done); });
        wait_until([&] { return answer.has_value(); });
        must(answer.value());
        sync();
        BOOST_TEST(shown_at(a, "job") == R"({"hours":8,"notes":"rust","result":"fail","seen":true,)"
                                         R"("site":"Pier","tags":["urgent"]})");
        BOOST_TEST(must(a->remove_wins_map("job").exists()));
    }
};

BOOST_AUTO_TEST_SUITE(traces)

BOOST_FIXTURE_TEST_CASE(both_members_audit_each_dropped_write_once, removed_job) {
    remove_while_b_edits();
    for (sim::host* one : {&a, &b}) {
        BOOST_TEST(dropped_at(*this, *one) == edits_of_b, boost::test_tools::per_element());
        BOOST_TEST(
            sim::reported(*one, "document.edit_dropped", "'job' was removed while 'b' edited it"));
        const std::size_t events = one->events().size();
        must(one->stop());
        start(*one);
        run_ms(100);
        BOOST_TEST(dropped_at(*this, *one) == edits_of_b, boost::test_tools::per_element());
        for (const log_event& later : std::span(one->events()).subspan(events))
            BOOST_TEST(later.what != std::string_view("document.edit_dropped"));
    }
}

BOOST_FIXTURE_TEST_CASE(the_advice_at_the_member_that_removed_brings_the_edit_back, removed_job) {
    remove_while_b_edits();
    expect_back_by_advice_of(a);
}

BOOST_FIXTURE_TEST_CASE(the_advice_at_the_member_that_edited_brings_the_edit_back, removed_job) {
    remove_while_b_edits();
    expect_back_by_advice_of(b);
}

BOOST_FIXTURE_TEST_CASE(the_newest_advice_has_the_edits_of_all_members, removed_job) {
    sim::host& c = open("c", {"a"});
    sync();
    later();
    cut("a", "c");
    must(a->remove_wins_map("job").put("office", 1));
    must(a->remove("job"));
    must(b->remove_wins_map("job").put("first", 2));
    must(c->remove_wins_map("job").put("second", 3));
    run_ms(10);
    must(c.stop());
    must(a.stop());
    start(a);
    network().heal_all();
    wait_until([&] { return sim::reported(a, "document.edit_dropped", "while 'b' edited"); });
    start(c);
    wait_until([&] { return sim::reported(a, "document.edit_dropped", "while 'b', 'c' edited"); });
    go_back({.keys = {"job"}, .to = {advised_moment(a)}, .deleted = true});
    BOOST_TEST(shown_at(a, "job") == R"({"due":"May","first":2,"office":1,"result":"open",)"
                                     R"("second":3,"seen":true,"site":"Pier"})");
}

BOOST_FIXTURE_TEST_CASE(a_remove_that_has_seen_all_leaves_no_trace, removed_job) {
    edit_job(b);
    sync();
    must(a->remove("job"));
    sync();
    for (sim::host* one : {&a, &b}) {
        BOOST_TEST(dropped_at(*this, *one).empty());
        BOOST_TEST(!sim::reported(*one, "document.edit_dropped"));
    }
}

BOOST_AUTO_TEST_CASE(a_remove_or_an_edit_that_comes_in_a_state_is_audited_too) {
    for (bool remover_is_ahead : {true, false}) {
        sim::story world;
        sim::host& a = sim::open_forgetful(world, "a", {"b"});
        sim::host& b = sim::open_forgetful(world, "b", {"a"});
        world.run_ms(2'000);
        must(a->remove_wins_map("job").put({{"result", "open"}, {"due", "May"}}));
        world.expect_equal();
        world.cut("a", "b");
        must(a->remove("job"));
        edit_job(b);
        sim::host& ahead = remover_is_ahead ? a : b;
        sim::host& behind = remover_is_ahead ? b : a;
        for (int each = 0; each < 200; ++each) {
            must(ahead->map("filler").put("x",
                                          std::string(500, static_cast<char>('a' + each % 26))));
            world.run_ms(200);
        }
        world.network().heal_all();
        world.expect_equal(120'000);
        world.run_ms(100);
        BOOST_REQUIRE(sim::reported(behind, "transfer.done"));
        BOOST_TEST(dropped_at(world, behind) == edits_of_b, boost::test_tools::per_element());
        BOOST_TEST(sim::reported(behind, "document.edit_dropped"));
    }
}

BOOST_AUTO_TEST_CASE(the_edit_of_a_removed_element_is_audited_if_it_comes_in_a_state) {
    sim::story world;
    sim::host& a = sim::open_forgetful(world, "a", {"b"});
    sim::host& b = sim::open_forgetful(world, "b", {"a"});
    world.run_ms(2'000);
    map_handle element = must(b->list("all").insert_object(0, type_kind::map)).map();
    must(element.put("id", 1));
    must(b->map("job").map("seal").put(seal{"Ada", "boss"}));
    world.expect_equal();
    world.cut("a", "b");
    must(a->list("all").erase(0));
    must(element.put("remark", "leak"));
    must(a->map("job").map("seal").put("role", "clerk"));
    must(b->map("job").remove_field("seal"));
    for (int each = 0; each < 200; ++each) {
        must(b->map("filler").put("x", std::string(500, static_cast<char>('a' + each % 26))));
        world.run_ms(200);
    }
    world.network().heal_all();
    world.expect_equal(120'000);
    world.run_ms(100);
    BOOST_REQUIRE(sim::reported(a, "transfer.done"));
    BOOST_TEST((dropped_at(world, a) == std::set<std::string>{R"(remark="leak" by b)"}));
    BOOST_TEST(sim::reported(a, "element.edit_dropped"));
    BOOST_TEST(sim::reported(a, "field.partly_removed"));
}

BOOST_AUTO_TEST_CASE(dropped_edits_among_many_changed_keys_are_audited_with_the_transfer) {
    sim::story world;
    sim::host& a = sim::open_forgetful(world, "a", {"b"});
    sim::host& b = sim::open_forgetful(world, "b", {"a"});
    world.run_ms(2'000);
    constexpr std::array lists{"a", "k500 and more", "z"};
    std::vector<map_handle> elements;
    for (const char* key : lists) {
        elements.push_back(must(b->list(key).insert_object(0, type_kind::map)).map());
        must(elements.back().put("id", 1));
    }
    world.expect_equal();
    world.cut("a", "b");
    for (std::size_t at = 0; at < lists.size(); ++at) {
        must(a->list(lists.at(at)).erase(0));
        must(elements[at].put("remark", static_cast<int>(at)));
    }
    for (int each = 100; each < 1'000; ++each) {
        must(b->map("k" + std::to_string(each)).put("x", std::string(100, 'x')));
        if (each % 5 == 0) world.run_ms(200);
    }
    world.network().heal_all();
    for (int left_ms = 120'000; left_ms > 0 && !sim::reported(a, "transfer.done"); --left_ms)
        world.run_ms(1);
    BOOST_REQUIRE(sim::reported(a, "transfer.done"));
    BOOST_TEST((dropped_at(world, a) ==
                std::set<std::string>{"remark=0 by b", "remark=1 by b", "remark=2 by b"}));
}

BOOST_AUTO_TEST_CASE(agreement_settles_equal_values_and_leaves_others_to_a_person) {
    two_members both({{.how = must(parse_resolver("agreement > manual"))}});
    both.later();
    for (sim::host* one : {&both.a, &both.b}) {
        must((*one)->map("job").put("result", "pass"));
        must((*one)->map("job").put("size", one == &both.a ? value(7) : value(7.0)));
        must((*one)->map("job").put("grade", one->name()));
    }
    both.sync();
    const auto waiting = must(both.a->conflicts());
    BOOST_REQUIRE(waiting.size() == 1U);
    BOOST_TEST(waiting.front().what.path.back() == "grade");
    BOOST_TEST(audited_at(both, *both.a, {.strategy = "agreement"}).size() == 2U);
    const strategy own =
        custom("agreement", [](const conflict&) { return std::optional(value(7)); });
    BOOST_TEST(
        must(parse_resolver("agreement", {own})).resolve(waiting.front().what).read.has_value());
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::records
