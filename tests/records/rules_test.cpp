// Records under conflict rules.
#include "replica/api/area_move.hpp"
#include "tests/records/members.hpp"

namespace weft::records {
namespace {

resolver by(std::string_view how) { return must(parse_resolver(how)); }

// The old program at `a` and, later, the new program at `b` change the renamed members.
void rename_concurrently(two_members& all) {
    must(all.a->map("o").put(order<1>{.name = "nobody"}));
    all.sync();
    must(all.a->map("o").put(order<1>{.name = "office", .price = 1.5}));
    all.later();
    must(all.b->map("o").put(order<2>{.name = "laptop", .price = 275}));
    all.sync();
}

// The remove of the map "k" has won against a write of its field "n".
struct removed_by_rule : two_members {
    dot removal;
    removed_by_rule() : two_members({{.how = by("priority(a)"), .keeps_removes = true}}) {
        must(a->map("k").put("n", 1));
        must(a->map("k").expire_after(std::chrono::hours(1)));
        sync();
        must(b->map("k").put("n", 3));
        removal = must(a->transact([](transaction& t) { return t.remove("k"); })).id();
        sync();
        BOOST_REQUIRE(shown_at(a, "k") == "null");
    }
};

BOOST_AUTO_TEST_SUITE(ruled_records)

BOOST_FIXTURE_TEST_CASE(an_increment_of_what_a_rule_has_removed_counts_from_zero, removed_by_rule) {
    must(b->map("k").lww_register<int>("n").increment(5));
    sync();
    BOOST_TEST(shown_at(a, "k") == R"({"n":5})");
    BOOST_TEST(!must(a->map("k").expires_at()));
}

BOOST_FIXTURE_TEST_CASE(a_key_that_a_rule_has_removed_takes_another_type, removed_by_rule) {
    BOOST_TEST(
        (a->untyped("k").expire_after(std::chrono::hours(1)).error().code == errc::not_found));
    must(a->untyped("k").set(7));
    sync();
    BOOST_TEST(shown_at(b, "k") == "7");
    BOOST_TEST(must(b->conflicts("", true)).empty());
}

BOOST_FIXTURE_TEST_CASE(a_key_that_a_rule_has_removed_becomes_a_document_and_moves,
                        removed_by_rule) {
    must(a->remove_wins_map("k").put({{"x", 1}}));
    sync();
    BOOST_TEST(must(move_to_area(*a, {.prefix = "", .to = "site"})).keys == 1U);
    BOOST_TEST(must(a->area("site").map("k").names()) == std::vector<std::string>{"x"});
}

BOOST_FIXTURE_TEST_CASE(a_remove_that_has_won_can_be_undone, removed_by_rule) {
    go_back({.change = to_string(removal)});
    BOOST_TEST(shown_at(a, "k") == R"({"n":3})"); // the write that had lost
}

BOOST_AUTO_TEST_CASE(all_versions_read_what_the_rule_chose) {
    two_members all({{.how = by("priority(a)")}});
    rename_concurrently(all);
    BOOST_TEST((must(all.b->map("o").get<order<1>>()) == order<1>{.name = "office", .price = 1.5}));
    BOOST_TEST((must(all.b->map("o").get<order<2>>()) == order<2>{.name = "office", .price = 150}));
    BOOST_TEST(!sim::reported(all.b, "struct.rules_differ"));
}

BOOST_AUTO_TEST_CASE(a_former_field_that_is_stale_or_missing_is_reported) {
    for (bool is_removed : {false, true}) {
        two_members all;
        must(all.a->map("o").put(order<2>{.name = "Ada"}));
        all.later();
        must(all.a->map("o").put("customer", "Ada"));
        must(all.a->map("o").get<order<2>>());
        all.sync();
        BOOST_TEST(all.a.count("struct.versions_differ") == 0U);
        must(is_removed ? all.a->map("o").remove_field("name")
                        : all.a->map("o").put("customer", "Bob"));
        for (int reads = 0; reads < 2; ++reads) must(all.a->map("o").get<order<2>>());
        all.sync();
        BOOST_TEST(sim::reported(all.a, "struct.versions_differ", "'o' field 'customer'"));
        BOOST_TEST(all.a.count("struct.versions_differ") == 1U);
    }
}

BOOST_AUTO_TEST_CASE(a_rule_for_the_former_name_is_enough) {
    two_members all({{.field = "name", .how = by("priority(a)")}});
    rename_concurrently(all);
    BOOST_TEST(must(all.b->map("o").get<order<2>>())->name == "office");
    BOOST_TEST(!sim::reported(all.b, "struct.rules_differ"));
}

BOOST_AUTO_TEST_CASE(a_rule_for_the_new_name_alone_holds_for_new_programs_and_is_reported) {
    two_members all({{.field = "customer", .how = by("priority(a)")}});
    must(all.a->map("o").put(order<2>{.name = "office"}));
    all.later();
    must(all.b->map("o").put(order<2>{.name = "laptop"}));
    must(all.b->map("other").put(order<2>{.name = "laptop"}));
    all.sync();
    BOOST_TEST(must(all.b->map("o").get<order<2>>())->name == "office");
    BOOST_TEST(sim::reported(all.b, "struct.rules_differ", "give the rule to 'name'"));
    BOOST_TEST(all.b.count("struct.rules_differ") == 1U);
}

BOOST_AUTO_TEST_CASE(a_record_whose_remove_wins_is_absent_and_can_be_made_again) {
    two_members all({{.how = by("last_writer_wins"), .keeps_removes = true}});
    auto seals = all.a->collection<seal>("seal:");
    must(seals.put("seal:1", {"Olga", "lead"}));
    must(all.a->documents<order<1>>("").put("o", {.seal = seal{"Olga", "lead"}}));
    all.sync();
    auto live = all.b->collection<seal>("seal:").live();
    must(all.b->map("seal:1").put("role", "chief"));
    must(all.b->map("o").map("seal").put("role", "chief"));
    all.later();
    must(seals.remove("seal:1"));
    must(all.a->map("o").update<order<1>>([](order<1>& one) { one.seal.reset(); }));
    all.sync();
    BOOST_TEST(must(live.items()).empty());
    BOOST_TEST(!must(seals.get("seal:1")));
    BOOST_TEST(all.shown_at(all.a, "seal:1") == "null");
    BOOST_TEST(must(all.a->freeze()).size() == 1U);
    BOOST_TEST(!must(all.a->map("o").get<order<1>>())->seal);
    BOOST_TEST((seals.update("seal:1", [](seal&) {}).error().code == errc::not_found));
    must(all.a->map("seal:1").put("by", "Ida"));
    all.sync();
    BOOST_TEST((must(live.items()).at(0).content == seal{"Ida", ""}));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::records
