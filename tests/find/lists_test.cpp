// Pages, searches and counts must give what filtering and sorting a plain vector gives.
#include "find/collection.hpp"
#include "find/sql.hpp" // IWYU pragma: keep
#include "simulator/simulation.hpp"
#include "tests/sanitized.hpp"

#include <boost/test/unit_test.hpp>

#include <map>
#include <set>

namespace weft::list_tests {

struct address {
    std::string city = "Bahn";
    bool operator==(const address&) const = default;
};
struct site {
    std::string name;
    std::string note;
    int state = 2;
    std::optional<int> due;
    float size = 0;
    std::set<std::string> tags;
    std::vector<int> floors;
    address place{"Zeche"};
    std::optional<address> office;

    [[nodiscard]] bool is_late() const { return due > state; }
    bool operator==(const site&) const = default;
};

} // namespace weft::list_tests

template <>
struct weft::fields<weft::list_tests::address> {
    static constexpr auto list =
        std::tuple(field("city", &list_tests::address::city).formerly("town"));
};
template <>
struct weft::fields<weft::list_tests::site> {
    using of = list_tests::site;
    static constexpr auto list =
        std::tuple(field("name", &of::name), field("note", &of::note).as_text(),
                   field("state", &of::state), field("due", &of::due), field("size", &of::size),
                   field("tags", &of::tags), field("floors", &of::floors).as_list(),
                   field("place", &of::place), field("office", &of::office).as_whole());
};

namespace weft::list_tests {
namespace {

using row = std::pair<std::string, site>;

// The texts of this test, each with its folded form.
const std::map<std::string, std::string>& vocabulary() {
    static const std::map<std::string, std::string> all{{"", ""},
                                                        {"Bahn", "bahn"},
                                                        {"Zeche", "zeche"},
                                                        {"alter Hof", "alter hof"},
                                                        {"Ölmühle", "olmuhle"},
                                                        {"Café", "cafe"},
                                                        {"cafe", "cafe"},
                                                        {"Bahnhof", "bahnhof"}};
    return all;
}
std::string any_text(random_generator& dice) {
    return std::next(vocabulary().begin(), static_cast<int>(dice.below(vocabulary().size())))
        ->first;
}
int any_number(random_generator& dice) { return static_cast<int>(dice.below(5)); }

// As weft is asked, and as the vector is filtered.
struct twin_condition {
    condition<site> asked;
    std::function<bool(const site&)> holds;
};

twin_condition any_search(random_generator& dice) {
    const std::string one = any_text(dice);
    const std::string other = dice.chance(0.5) ? "ho" : "";
    return {search(one + " " + other, &site::name, &site::note, &site::tags,
                   std::tuple(&site::place, &address::city)),
            [=](const site& of) {
                std::set<std::string> texts{of.name, of.note, of.place.city};
                texts.insert(of.tags.begin(), of.tags.end());
                std::string all;
                for (const std::string& text : texts) all += " " + vocabulary().at(text);
                return all.find(" " + vocabulary().at(one)) != all.npos &&
                       all.find(" " + other) != all.npos;
            }};
}

twin_condition any_condition(random_generator& dice) {
    const int n = any_number(dice);
    const std::string text = any_text(dice);
    switch (dice.below(15)) {
        case 0: return {where(&site::state) == n, [=](const site& s) { return s.state == n; }};
        case 1:
            return {where(&site::state).is_one_of({n, 4}),
                    [=](const site& s) { return s.state == n || s.state == 4; }};
        case 2:
            return {where(&site::name).is_one_of(std::set<std::string_view>{text, "Bahn"}),
                    [=](const site& s) { return s.name == text || s.name == "Bahn"; }};
        case 3:
            return {where(&site::tags).contains(text),
                    [=](const site& s) { return s.tags.contains(text); }};
        case 4:
            return {where(&site::floors).contains(n),
                    [=](const site& s) { return std::ranges::count(s.floors, n) > 0; }};
        case 5:
            return {where(&site::place, &address::city) >= text,
                    [=](const site& s) { return s.place.city >= text; }};
        case 6:
            return {where(&site::office, &address::city) != text,
                    [=](const site& s) { return s.office != address{text}; }};
        case 7: return {where<site>(&site::is_late), &site::is_late};
        case 8:
            return {where(&site::office, &address::city) != std::nullopt,
                    [](const site& s) { return s.office.has_value(); }};
        case 9: return any_search(dice);
        case 10: {
            const twin_condition a = any_condition(dice);
            const twin_condition b = any_condition(dice);
            if (n < 3)
                return {a.asked && b.asked,
                        [=](const site& s) { return a.holds(s) && b.holds(s); }};
            return {a.asked || !b.asked, [=](const site& s) { return a.holds(s) || !b.holds(s); }};
        }
        default: return {search("", &site::name), [](const site&) { return true; }};
    }
}

struct twin_order {
    ordering<site> asked;
    std::function<std::pair<float, std::string>(const site&)> rank;
};

twin_order any_order(random_generator& dice) {
    using rank = std::pair<float, std::string>;
    const std::array<twin_order, 6> all{{
        {order_by(&site::name), [](const site& s) { return rank(0, s.name); }},
        {order_by(&site::name).folded(),
         [](const site& s) { return rank(0, vocabulary().at(s.name)); }},
        {order_by(&site::place, &address::city).folded(),
         [](const site& s) { return rank(0, vocabulary().at(s.place.city)); }},
        {order_by(&site::state), [](const site& s) { return rank(s.state, ""); }},
        {order_by(&site::due), [](const site& s) { return rank(s.due.value_or(-1), ""); }},
        {order_by(&site::size), [](const site& s) { return rank(s.size, ""); }},
    }};
    twin_order out = all.at(dice.below(all.size()));
    if (dice.chance(0.5)) out.asked = out.asked.descending();
    return out;
}

struct twin_query {
    twin_condition test;
    std::vector<twin_order> order;
    std::size_t size;
    std::string cursor;
    std::optional<row> last; // of the page before, as it was then

    explicit twin_query(random_generator& dice)
        : test(any_condition(dice)), size(1 + dice.below(12)) {
        for (std::uint64_t left = (dice.below(4) + 1) / 2; left > 0; --left)
            order.push_back(any_order(dice));
    }
    auto ask(const auto& call) const {
        auto with = [&](const auto&... by) {
            return call(test.asked, by..., first(size), start_after(cursor));
        };
        return order.empty()       ? with()
               : order.size() == 1 ? with(order[0].asked)
                                   : with(order[0].asked, order[1].asked);
    }
    [[nodiscard]] bool is_before(const row& a, const row& b) const {
        for (const twin_order& by : order) {
            if (by.rank(a.second) != by.rank(b.second))
                return (by.rank(a.second) < by.rank(b.second)) != by.asked.by.descends;
        }
        return a.first < b.first;
    }
    void check(const std::map<std::string, site>& model, const result_page<site>& page,
               std::size_t count) const {
        std::vector<row> wanted(model.begin(), model.end());
        std::erase_if(wanted, [&](const row& one) { return !test.holds(one.second); });
        BOOST_REQUIRE_EQUAL(count, wanted.size());
        std::erase_if(wanted, [&](const row& one) { return last && !is_before(*last, one); });
        std::ranges::sort(wanted, [&](const row& a, const row& b) { return is_before(a, b); });
        BOOST_REQUIRE_EQUAL(page.has_more, wanted.size() > size);
        BOOST_REQUIRE_EQUAL(page.rows.size(), std::min(size, wanted.size()));
        for (std::size_t at = 0; at < page.rows.size(); ++at) {
            BOOST_REQUIRE_EQUAL(page.rows[at].key, wanted[at].first);
            BOOST_REQUIRE(page.rows[at].content == wanted[at].second);
        }
    }
};

struct office {
    sim::simulation world{{}};
    sim::host& a;
    collection_handle<site> sites;
    std::map<std::string, site> model;

    explicit office(replica_options options = {.name = "a"})
        : a(started(std::move(options))), sites(a->collection<site>("s:")) {}
    sim::host& started(replica_options options) {
        sim::host& out = world.add(std::move(options));
        out.start().value();
        world.run_ms(1'000);
        return out;
    }
    void add_indexes() {
        for (const char* field : {"name", "state", "due", "size", "place"})
            a->add_index("s:", field).value();
        world.run_ms(1'000);
    }
    void write(const std::string& key, random_generator& dice) {
        const int n = any_number(dice);
        const std::string text = any_text(dice);
        site& now = model[key];
        switch (dice.below(10)) {
            case 0: model.erase(key); return (void)sites.remove(key);
            case 1:
            case 2: // other fields may be missing, and this one is rounded when it is read
                now.size = static_cast<float>(n + 1);
                return a->map(key).put("size", n + 1 + (1e-9 * (any_number(dice) - 2))).value();
            case 3: now.note = text, now.tags = {any_text(dice)}; break;
            case 4: now.floors = {n, n + 1}; break;
            case 5: now.place.city = text; break;
            case 6: now.office = n > 1 ? std::optional(address{text}) : std::nullopt; break;
            case 7: now.due = n; break;
            default: now.name = text, now.state = n;
        }
        sites.put(key, now).value();
    }
    void write(random_generator& dice) { write("s:" + std::to_string(dice.below(60)), dice); }

    // Follows one page while others write. False if it is the last one.
    bool compare_page(twin_query& query, random_generator& dice) {
        const auto live = query.ask([&](const auto&... parts) { return sites.live(parts...); });
        live_list<site> list;
        std::size_t count = SIZE_MAX;
        const auto rows = live.on_change([&](const live_change& one) { list.apply(one); }).value();
        std::optional<std::vector<keyed<site>>> items;
        const auto whole = live.on_items([&](const auto& now) { items = now; }).value();
        const auto counts = live.on_count([&](std::size_t now) { count = now; }).value();
        result_page<site> page;
        for (int round = 0; round < 2; ++round) {
            write(dice);
            if (!page.rows.empty()) write(page.rows.back().key, dice);
            world.run_ms(30);
            page = query.ask([&](const auto&... parts) { return sites.page(parts...); }).value();
            query.check(model, page, sites.count(query.test.asked).value());
            query.check(model, {page, {list.begin(), list.end()}}, count);
            query.check(model, {page, items.value()}, count);
            query.check(model, live.page().value(), live.count().value());
            BOOST_REQUIRE_EQUAL(live.page()->cursor, page.cursor);
        }
        if (!page.has_more) return false;
        query.cursor = page.cursor;
        query.last = {page.rows.back().key, page.rows.back().content};
        if (dice.chance(0.3)) write(page.rows.back().key, dice);
        return true;
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(lists_on_a_screen)

BOOST_AUTO_TEST_CASE(queries_and_live_results_answer_as_a_plain_vector) {
    const std::uint64_t first_seed = 4 * tests::this_turn();
    for (std::uint64_t seed = first_seed; seed < first_seed + (tests::in_parts ? 4 : 40); ++seed) {
        random_generator dice(seed);
        office at({.name = "a", .cache_bytes = seed % 4 < 2 ? unlimited_cache : 4'096});
        if (seed % 2 == 0) at.add_indexes();
        for (int left = 200; left > 0; --left) at.write(dice);
        for (int number = 0; number < 30; ++number) {
            BOOST_TEST_INFO_SCOPE("seed " << seed << ", query " << number);
            twin_query query(dice);
            for (int pages = 0; pages < 12 && at.compare_page(query, dice);) ++pages;
        }
    }
}

BOOST_FIXTURE_TEST_CASE(with_an_index_a_late_page_reads_as_little_as_the_first, office) {
    add_indexes();
    for (int number = 0; number < 600; ++number)
        a->remove_wins_map("s:" + std::to_string(number))
            .put({{"due", number}, {"state", number % 2}})
            .value();
    for (auto order : {order_by(&site::due), order_by(&site::due).descending(),
                       order_by(&site::state), order_by(&site::state).descending()}) {
        std::size_t reads = 0;
        order.by.member.read = [&reads, read = order.by.member.read](const frozen_object& one) {
            ++reads;
            return read(one);
        };
        const std::string late = sites.page(order, first(500))->cursor;
        reads = 0;
        BOOST_TEST(sites.page(order, first(10), start_after(late))->rows.size() == 10U);
        BOOST_TEST(reads <= 16U);
    }
}

BOOST_FIXTURE_TEST_CASE(a_cursor_of_another_order_is_refused, office) {
    sites.put("s:1", {}).value();
    const auto by = order_by(&site::name);
    const std::string cursor = sites.page(by, first(1))->cursor;
    BOOST_TEST(sites.page(by, start_after(cursor))->cursor == cursor);
    for (const auto& other : {by.folded(), by.descending(), order_by(&site::note)})
        BOOST_TEST((sites.find(other, start_after(cursor)).error().code == errc::invalid_argument));
    for (std::size_t size = 1; size < cursor.size(); ++size)
        BOOST_TEST(!sites.live(by, start_after(cursor.substr(0, size))).items());
    BOOST_TEST(!sites.page(first(0)));
}

BOOST_FIXTURE_TEST_CASE(an_unreadable_field_that_decides_is_a_gap_and_is_not_counted, office) {
    a->remove_wins_map("s:1").put({{"name", 7}, {"tags", 7}, {"place", 7}}).value();
    for (const auto& test :
         {search("x", &site::name), where(&site::tags).contains("x"),
          where(&site::place, &address::city) == "x", where<site>(&site::is_late)}) {
        result_gaps gaps;
        BOOST_TEST((sites.find(test, &gaps)->empty() && gaps.unreadable.size() == 1));
        BOOST_TEST(sites.count(test).value() + sites.count(!test).value() == 0U);
    }
    BOOST_TEST(sites.count([](const auto& one) { return one.state == 2; }).value() == 0U);
}

BOOST_FIXTURE_TEST_CASE(sql_searches_and_orders_by_the_same_rule, office) {
    for (const auto& [text, folded] : vocabulary()) a->map("s:" + text).put("name", text).value();
    add_indexes();
    if (!a->sql("select 1")) return; // a build without SQLite
    auto names = [&](const std::string& rest) {
        const sql_answer answer = a->sql("select name from s " + rest).value();
        std::string out;
        for (const auto& one : answer.rows) out += std::string(one[0].as_text().value()) + ",";
        return out;
    };
    BOOST_TEST(names("order by name collate folded, key") ==
               ",alter Hof,Bahn,Bahnhof,Café,cafe,Ölmühle,Zeche,");
    BOOST_TEST(names("order by name collate folded desc limit 2") == "Zeche,Ölmühle,");
    BOOST_TEST(names("where name = 'CAFE' collate folded") == "Café,cafe,");
    BOOST_TEST(names("where search('HO alt', null, name)") == "alter Hof,");
    BOOST_TEST(names("where search(name, 'bahnhofstraße')") == ",Bahn,Bahnhof,");
    BOOST_TEST(!a->sql("select search('a')"));
}

BOOST_FIXTURE_TEST_CASE(the_last_write_names_its_member_also_under_a_former_name, office) {
    sim::host& b = started({.name = "b", .join = {"sim:a"}});
    site content;
    content.note = "a text";
    content.office.emplace();
    sites.put("s:1", content).value();
    world.run_ms(5'000);
    b->map("s:1").map("place").put("town", "Hof").value();
    b->map("s:1").lww_register("state").increment(1).value();
    world.run_ms(1'000);
    auto of = [&](auto... path) { return sites.last_write("s:1", path...).value().value(); };
    BOOST_TEST(
        (of(&site::name).member == "a" && of(&site::office, &address::city) == of(&site::name)));
    BOOST_TEST((of(&site::place, &address::city).member == "b" && of(&site::state).member == "b"));
    BOOST_TEST((of(&site::state).time - of(&site::name).time).count() == 5'000);
    BOOST_TEST(!sites.last_write("s:1", &site::due).value());
    BOOST_TEST((sites.last_write("s:1", &site::note).error().code == errc::wrong_type));
    BOOST_TEST((sites.last_write("s:1", &site::place).error().code == errc::wrong_type));
    BOOST_TEST((sites.last_write("s:2", &site::name).error().code == errc::not_found));
}

BOOST_AUTO_TEST_CASE(the_last_write_is_the_one_that_a_rule_shows) {
    const rules highest =
        rules::make({{.field = "state", .how = parse_resolver("max").value()}}).value();
    office at({.name = "a", .conflict_rules = highest});
    sim::host& b = at.started({.name = "b", .join = {"sim:a"}, .conflict_rules = highest});
    at.a->map("s:1").put("state", 9).value();
    b->map("s:2").put("state", 9).value();
    b->map("s:1").put("state", 1).value();
    at.a->map("s:2").put("state", 1).value();
    at.world.run_ms(1'000);
    BOOST_TEST(at.sites.last_write("s:1", &site::state).value().value().member == "a");
    BOOST_TEST(at.sites.last_write("s:2", &site::state).value().value().member == "b");
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::list_tests
