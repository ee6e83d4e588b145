// Structs with containers, in several versions, at members that are cut off from each other.
#include "find/collection.hpp"
#include "tests/sim/story.hpp"

#include <cmath>
#include <map>
#include <set>

namespace weft::struct_tests {

struct item {
    std::string sku;
    int count = 0;
    bool operator==(const item&) const = default;
};
struct basket {
    std::string name = {};
    double price = 0;
    std::vector<item> items = {};
    std::map<int, item> shelves = {};
    std::set<std::string> tags = {};
    std::variant<std::monostate, int, item> paid = {};
    std::optional<item> gift = {};
    int visits = 0;
    std::string notes = {};
    std::optional<int> due = {};
    bool operator==(const basket&) const = default;
};
struct new_item {
    std::string sku;
    std::string colour;
    bool operator==(const new_item&) const = default;
};
struct new_basket {
    std::string title;
    std::int64_t cents = 0;
    std::vector<new_item> lines = {};
    std::optional<int> deadline = {};
};
struct retyped_in_place {
    std::int64_t price = 0;
};
struct tally {
    std::map<std::string, int> sold = {};
    std::map<std::string, std::variant<int, item>> pays = {};
    int credit = 10;
};
inline std::int64_t to_cents(double euros) { return std::llround(euros * 100); }

} // namespace weft::struct_tests

namespace weft {
template <>
struct fields<struct_tests::item> {
    using of = struct_tests::item;
    static constexpr auto list = std::tuple(field("sku", &of::sku), field("count", &of::count));
};
template <>
struct fields<struct_tests::basket> {
    using of = struct_tests::basket;
    static constexpr auto list = std::tuple(
        field("name", &of::name), field("price", &of::price), field("items", &of::items),
        field("shelves", &of::shelves), field("tags", &of::tags), field("paid", &of::paid),
        field("gift", &of::gift), field("visits", &of::visits).as_counter(),
        field("notes", &of::notes).as_text(), field("due", &of::due));
};
template <>
struct fields<struct_tests::new_item> {
    using of = struct_tests::new_item;
    static constexpr auto list =
        std::tuple(field("sku", &of::sku).as_key(), field("colour", &of::colour));
};
template <>
struct fields<struct_tests::new_basket> {
    using of = struct_tests::new_basket;
    static constexpr auto list = std::tuple(
        field("title", &of::title).formerly("name"),
        field("cents", &of::cents)
            .formerly<double>("price", struct_tests::to_cents,
                              [](std::int64_t cents) { return static_cast<double>(cents) / 100; }),
        field("lines", &of::lines).formerly("items"),
        field("deadline", &of::deadline).formerly("due"));
};
template <>
struct fields<struct_tests::retyped_in_place> {
    static constexpr auto list =
        std::tuple(field("price", &struct_tests::retyped_in_place::price)
                       .formerly<std::string>("price", [](const std::string& text) {
                           return std::stoll(text) * 100;
                       }));
};
template <>
struct fields<struct_tests::tally> {
    using of = struct_tests::tally;
    static constexpr auto list =
        std::tuple(field("sold", &of::sold).as_counter(), field("pays", &of::pays),
                   field("credit", &of::credit).as_counter());
};
} // namespace weft

namespace weft::struct_tests {
namespace {

void ok(const result<void>& outcome) {
    BOOST_REQUIRE_MESSAGE(outcome, (outcome ? "" : to_string(outcome.error())));
}
template <class T>
bool fails(const result<T>& outcome, errc code) {
    return !outcome && outcome.error().code == code;
}

// Changes travel only in `sync`, so those between two calls are concurrent.
struct two_members : sim::story {
    sim::host& a = open("a", {"b"});
    sim::host& b = open("b", {"a"});
    collection_handle<basket> here = a->documents<basket>("b:");
    collection_handle<basket> there = b->documents<basket>("b:");
    const basket first{
        "Ada",     2, {{"tea", 1}, {"cake", 2}, {"jam", 3}}, {{1, {"x", 1}}}, {"red"}, 5, {}, 1,
        "one two", 7};

    two_members() {
        run_ms(2'000);
        ok(here.put("b:1", first));
        sync();
    }
    void sync() {
        run_ms(100);
        expect_equal();
    }
    [[nodiscard]] basket now() const { return there.get("b:1").value().value(); }
};

void edit_at_random(basket& one, random_generator& random) {
    auto number = [&] { return static_cast<int>(random.below(4)); };
    auto some = [&] { return item{std::to_string(number()), number()}; };
    auto place = [&](std::size_t size) {
        return one.items.begin() + static_cast<std::ptrdiff_t>(random.below(size));
    };
    for (int edits = number(); edits >= 0; --edits) {
        std::size_t size = one.items.size();
        switch (size == 0 ? 0 : random.below(12)) {
            case 0: one.items.insert(place(size + 1), some()); break;
            case 1: one.items.erase(place(size)); break;
            case 2: place(size)->count = number(); break;
            case 3: std::rotate(one.items.begin(), place(size), one.items.end()); break;
            case 4: one.shelves[-number()] = some(); break;
            case 5: one.shelves.erase(-number()); break;
            case 6: one.tags = {some().sku, some().sku}; break;
            case 7:
                one.paid = std::array<decltype(one.paid), 3>{std::monostate(), number(), some()}.at(
                    random.below(3));
                break;
            case 8: one.gift = number() == 0 ? std::nullopt : std::optional(some()); break;
            case 9: one.visits = number(); break;
            case 10: one.notes = number() == 0 ? "" : "ä" + one.notes + some().sku; break;
            default: one.due = number() == 0 ? std::nullopt : std::optional(number());
        }
    }
}

BOOST_FIXTURE_TEST_SUITE(structs, two_members)

BOOST_AUTO_TEST_CASE(each_write_reads_back_whatever_was_merged_before) {
    random_generator chance(seeds::unit);
    for (int round = 0; round < 600; ++round) {
        const auto& at = chance.chance(0.5) ? here : there;
        const basket before = at.get("b:1").value().value();
        basket wanted = before;
        edit_at_random(wanted, chance);
        ok(round % 3 == 0   ? at.put("b:1", wanted)
           : round % 3 == 1 ? at.update("b:1", before, wanted)
                            : at.update("b:1", [&](basket& one) { one = wanted; }));
        BOOST_REQUIRE_MESSAGE(at.find().value().at(0).content == wanted, "round " << round);
        if (chance.chance(0.3)) sync();
    }
    sync();
    version_vector written = a->freeze()->applied();
    ok(here.put("b:1", now()));
    BOOST_TEST((a->freeze()->applied() == written));
}

BOOST_AUTO_TEST_CASE(a_form_keeps_the_edits_that_came_before_or_after_it_was_saved) {
    for (bool came_before : {false, true}) {
        ok(here.put("b:1", first));
        sync();
        ok(there.put("b:1", {"Bob",
                             2,
                             {{"egg", 6}, {"tea", 9}, {"cake", 2}, {"jam", 3}},
                             {{1, {"y", 1}}},
                             {"red", "blue"},
                             5,
                             {},
                             3,
                             "zero one two",
                             7}));
        if (came_before) sync();
        ok(here.update("b:1", first,
                       {"Ada",
                        4,
                        {{"tea", 1}, {"jam", 4}, {"ham", 1}},
                        {{1, {"x", 2}}},
                        {"green"},
                        5,
                        {},
                        2,
                        "one two three",
                        7}));
        sync();
        BOOST_TEST((now() == basket{"Bob",
                                    4,
                                    {{"egg", 6}, {"tea", 9}, {"jam", 4}, {"ham", 1}},
                                    {{1, {"y", 2}}},
                                    {"blue", "green"},
                                    5,
                                    {},
                                    4,
                                    "zero one two three",
                                    7}));
    }
}

BOOST_AUTO_TEST_CASE(what_is_deleted_or_has_expired_is_not_updated) {
    basket edited = first;
    edited.items.back().count = 9;
    ok(here.update("b:1", [](basket& one) { one.items.pop_back(); }));
    BOOST_TEST(fails(here.update("b:1", first, edited), errc::outdated));
    ok(here.remove("b:1"));
    ok(there.update("b:1", first, edited));
    ok(there.put("b:2", first));
    ok(b->map("b:2").expire_after(std::chrono::milliseconds(50)));
    sync();
    BOOST_TEST(there.find()->empty());
    for (const char* key : {"b:1", "b:2"}) {
        BOOST_TEST(fails(there.update(key, first, edited), errc::not_found));
        ok(there.put(key, edited));
        BOOST_TEST((there.get(key).value() == edited));
    }
}

BOOST_AUTO_TEST_CASE(two_versions_see_and_keep_each_others_writes) {
    auto newer = a->documents<new_basket>("b:");
    ok(newer.update("b:1", [](new_basket& one) {
        one.cents += 49;
        one.lines[0].colour = "green";
        one.deadline = 8;
    }));
    ok(there.update("b:1", [](basket& one) { std::ranges::sort(one.items, {}, &item::sku); }));
    sync();
    basket old = now();
    BOOST_TEST((old.price == 2.49 && old.due == 8));
    old.name = "Bob";
    old.price = 3;
    old.due.reset();
    old.items.back().count = 5;
    ok(there.put("b:1", old));
    sync();
    BOOST_REQUIRE(a->add_index("b:", "cents"));
    sync();
    new_basket seen = newer.find(where(&new_basket::cents) == 300).value().at(0).content;
    BOOST_TEST(
        (seen.title == "Bob" && !seen.deadline && seen.lines.back() == new_item{"tea", "green"}));
    seen.cents = 249; // as the new field still has it
    ok(newer.put("b:1", seen));
    sync();
    old.price = 2.49;
    BOOST_TEST((now() == old));
}

BOOST_AUTO_TEST_CASE(a_field_that_keeps_its_name_is_converted_once) {
    ok(a->map("b:1").put("price", "2"));
    auto newer = a->collection<retyped_in_place>("b:");
    ok(newer.update("b:1", [](retyped_in_place& one) { ++one.price; }));
    BOOST_TEST(newer.get("b:1").value().value().price == 201);
}

BOOST_AUTO_TEST_CASE(counters_add_up_whoever_makes_or_removes_them) {
    auto counts = a->documents<tally>("b:");
    BOOST_TEST(counts.find(where(&tally::credit) == 0).value().at(0).content.credit == 0);
    ok(counts.put("b:1", {{{"tea", 30}}}));
    ok(counts.update("b:1", {{{"jam", 100}}}, {{{"jam", 101}, {"tea", 1}}}));
    BOOST_TEST((counts.get("b:1").value().value().sold ==
                std::map<std::string, int>{{"jam", 1}, {"tea", 31}}));
    auto [name, member] = std::get<2>(fields<tally>::list);
    BOOST_TEST((name == "credit" && member == &tally::credit));
}

BOOST_AUTO_TEST_CASE(an_edit_of_a_variant_neither_undoes_a_choice_nor_breaks_a_removal) {
    const tally shown{.pays = {{"x", item{"card", 1}}}};
    const tally edited{.pays = {{"x", item{"card", 2}}}};
    ok(a->map("b:1").put(shown));
    sync();
    ok(a->map("b:1").put(tally{.pays = {{"x", 5}}}));
    BOOST_TEST(fails(a->map("b:1").update(shown, edited), errc::outdated));
    ok(a->map("b:1").put(tally{}));
    ok(b->map("b:1").update(shown, edited));
    sync();
    BOOST_TEST(std::get<item>(a->map("b:1").get<tally>().value().value().pays.at("x")).count == 2);
}

BOOST_AUTO_TEST_CASE(of_two_elements_with_one_key_the_right_one_goes) {
    ok(here.update("b:1", [](basket& one) { one.items = {{"tea", 2}, {"tea", 5}}; }));
    auto newer = a->documents<new_basket>("b:");
    ok(newer.update("b:1", [](new_basket& one) { one.lines.back().colour = "green"; }));
    ok(newer.update("b:1", [](new_basket& one) { one.lines.erase(one.lines.begin()); }));
    sync();
    BOOST_TEST((now().items == std::vector<item>{{"tea", 5}}));
}

BOOST_AUTO_TEST_CASE(an_unreadable_object_is_left_out_and_named) {
    ok(here.put("b:2", first));
    auto live = here.live(!(where(&basket::price) < 1), order_by(&basket::price).descending(),
                          weft::first(1));
    auto expect = [&](const char* field) {
        BOOST_TEST(live.items().value().at(0).key == "b:2");
        BOOST_TEST(live.gaps().value().unreadable.at(0).field == field);
        result_gaps gaps;
        BOOST_TEST(here.find(&gaps)->size() == 1U);
        BOOST_TEST(gaps.unreadable.at(0).key == "b:1");
        const bool is_of_newer_program = std::string_view(field) == "paid/which";
        BOOST_TEST(fails(here.find(), errc::wrong_type) != is_of_newer_program);
        BOOST_TEST(fails(here.page(weft::first(1)), errc::wrong_type) != is_of_newer_program);
        BOOST_TEST(here.find(where(&basket::name) == "Bob").value().empty());
        BOOST_TEST(
            fails(here.update("b:1", [](basket& one) { one.name = "x"; }), errc::wrong_type));
        ok(here.remove("b:1"));
        ok(here.put("b:1", first));
        BOOST_TEST(live.items().value().at(0).key == "b:1");
        BOOST_TEST(live.gaps()->unreadable.empty());
    };
    map_handle stored = a->map("b:1");
    ok(stored.put("price", "3,49"));
    expect("price");
    ok(stored.list("items").object_at(1)->map().put("count", 1.5));
    expect("items/1/count");
    ok(stored.map("paid").put("which", 3));
    expect("paid/which");
    ok(stored.put("gift", "none"));
    expect("gift");
    sync();
    BOOST_TEST(sim::reported(a, "collection.unreadable", "'b:1' field 'price'"));
}

BOOST_AUTO_TEST_CASE(an_index_hides_no_field_of_another_kind) {
    for (int n = 0; n < 500; ++n) ok(here.put("b:x" + std::to_string(n), {.due = n}));
    ok(a->map("b:y").put("due", "soon"));
    for (const bool is_indexed : {false, true}) {
        if (is_indexed) BOOST_REQUIRE(a->add_index("b:", "due"));
        run_ms(2'000);
        BOOST_TEST(fails(here.find(where(&basket::due) == 3), errc::wrong_type));
        BOOST_TEST(fails(here.find(where(&basket::due) < 3), errc::wrong_type));
        BOOST_TEST(fails(here.find(order_by(&basket::due), weft::first(1)), errc::wrong_type));
        BOOST_TEST(here.count(where(&basket::due) == 3).value() == 1U);
    }
}

BOOST_AUTO_TEST_CASE(a_device_cannot_stop_the_lists_of_a_member) {
    sim::host& office = add("office", {});
    office.options().listen_devices = {"sim:door"};
    start(office);
    run_ms(2'000);
    auto baskets = office->area("shop").documents<basket>("b:");
    ok(baskets.put("b:1", first));
    sim::host& till = simulation::add({.name = "till"}, false);
    till.options().invitation =
        office->add_device("till", {{.write = {"shop"}}}).value().invitation;
    start(till);
    BOOST_REQUIRE(till->open_area("shop"));
    run_ms(20'000);
    auto spoil = [&](sim::host& at, std::size_t position) {
        ok(at->area("shop").map("b:1").list("items").object_at(position)->map().put("count", "x"));
        run_ms(5'000);
    };
    ok(till->area("shop").map("b:1").put("name", 5));
    run_ms(5'000);
    BOOST_TEST(office->area("shop").documents<new_basket>("b:").find().value().empty()); // renamed
    ok(office->area("shop").map("b:1").put("name", "Ada"));
    spoil(till, 1);
    BOOST_TEST(baskets.find().value().empty());
    spoil(office, 0);
    BOOST_TEST(fails(baskets.find(), errc::wrong_type));
}

BOOST_AUTO_TEST_CASE(no_twin_of_a_set_is_made_and_stored_twins_work) {
    ok(a->set<std::string>("tags").add("red"));
    BOOST_TEST(fails(a->set("tags").add("blue"), errc::wrong_type));
    BOOST_TEST(fails(a->map("b:1").set<int>("tags").add(1), errc::wrong_type));
    ok(a->remove_wins_set<int>("ids").add(1));
    BOOST_TEST(fails(a->remove_wins_set("ids").remove_element(1), errc::wrong_type));
    ok(b->set("tags").add("blue"));
    sync();
    ok(a->set("tags").add("green"));
    ok(b->set<std::string>("tags").add("black"));
}

BOOST_AUTO_TEST_CASE(a_new_till_lists_its_own_orders_and_then_gets_rights_by_name) {
    sim::host& office = open("office", {});
    sim::host& till = add("till", {});
    till.options().join = {"sim:office"};
    till.options().hold = {"shop"};
    ok(office.stop());
    start(till);
    auto orders = till->area("shop").documents<basket>("b:");
    auto live = orders.live();
    std::vector<bool> complete;
    auto hold = live.on_gaps([&](const result_gaps& gaps) { complete.push_back(gaps.is_complete); })
                    .value();
    ok(orders.put("b:1", first));
    ok(orders.update("b:1", [](basket& one) { one.items.pop_back(); }));
    BOOST_TEST(live.items().value().at(0).content.items.size() == 2U);
    BOOST_TEST(fails(orders.update("b:2", [](basket&) {}), errc::not_here_yet));
    run_ms(1'000);
    start(office);
    run_ms(20'000);
    BOOST_TEST((complete == std::vector{false, true}));

    auto stock = office->area("shop").bounded_counter("stock");
    ok(stock.create_at_least(0, 10));
    BOOST_TEST(fails(stock.transfer(till->id(), 5), errc::not_found));
    BOOST_TEST(fails(stock.transfer("nobody", 5), errc::not_found));
    ok(stock.transfer("till", 5));
    wait_until([&] { return till->area("shop").bounded_counter("stock").rights() == 5U; });
    ok(office->bounded_counter("seats").create_at_least(0, 10));
    BOOST_TEST(fails(office->bounded_counter("seats").transfer(till->area("shop").id(), 5),
                     errc::not_found));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::struct_tests
