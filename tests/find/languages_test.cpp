// Orders by sort keys, and the cursors of folded orders.
#include "base/system/machine.hpp"
#include "find/collection.hpp"
#include "find/sql.hpp"
#include "simulator/simulation.hpp"

#include <boost/test/unit_test.hpp>

namespace weft::language_tests {

struct town {
    std::string name;
};

} // namespace weft::language_tests

template <>
struct weft::fields<weft::language_tests::town> {
    static constexpr auto list = std::tuple(field("name", &language_tests::town::name));
};

namespace weft::language_tests {
namespace {

// Enough for the first letters of these towns.
sort_key swedish() {
    return {"swedish", [](std::string_view name) {
                const std::size_t late = std::string_view("ÅÄÖ").find(name.substr(0, 2));
                return late == name.npos ? std::string(name) : '\xF0' + std::to_string(late);
            }};
}

struct atlas {
    sim::simulation world{{}};
    sim::host& a = world.add({.name = "a"});

    atlas() { a.start().value(); }
    void add(std::initializer_list<const char*> names) {
        for (int number = 0; const char* name : names)
            a->collection<town>("t:").put("t:" + std::to_string(number++), {name}).value();
    }
    [[nodiscard]] std::string pages(const ordering<town>& by) const {
        std::string out;
        for (result_page<town> page{{"", true}, {}}; page.has_more;) {
            page = a->collection<town>("t:").page(by, first(1), start_after(page.cursor)).value();
            for (const auto& [key, one] : page.rows) out += one.name + ' ';
        }
        return out;
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(orders_of_languages, atlas)

BOOST_AUTO_TEST_CASE(a_sort_key_orders_pages_live_results_and_sql) {
    add({"Örebro", "Ystad", "Ängelholm", "Arboga", "Åmål", "Ystad"});
    a->add_index("t:", "name").value();
    world.run_ms(1'000);
    const auto by = order_by(&town::name).collated(swedish());
    BOOST_TEST(pages(by) == "Arboga Ystad Ystad Åmål Ängelholm Örebro ");
    BOOST_TEST(pages(by.descending()) == "Örebro Ängelholm Åmål Ystad Ystad Arboga ");

    const auto towns = a->collection<town>("t:");
    const auto last = towns.live(by.descending(), first(1));
    towns.remove("t:0").value();
    BOOST_TEST(last.items()->at(0).content.name == "Ängelholm");

    const auto cursor = start_after(towns.page(by, first(1))->cursor);
    for (const auto& other : {order_by(&town::name), by.collated({"finnish", swedish().of})})
        BOOST_TEST((towns.page(other, cursor).error().code == errc::invalid_argument));

    const char* query = "select name from t order by sort_key(name, 'swedish') desc limit 1";
    const auto answer = a->sql(query, {.sort_keys = {swedish()}});
    if (!answer && answer.error().code == errc::incompatible) return; // without SQLite
    BOOST_TEST((answer.value().rows.at(0).at(0) == value("Ängelholm")));
    BOOST_TEST(a->sql(query).error().detail.find("no locale swedish.UTF-8") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(only_a_plain_name_is_looked_up_as_a_locale) {
    for (const char* name : {"", "/tmp/sv_SE", "../sv_SE", "LC_ALL=C"})
        BOOST_TEST(sort_key::of_locale(name).error().detail.find("is no name") !=
                   std::string::npos);
}

BOOST_AUTO_TEST_CASE(a_locale_gives_its_order_or_is_refused) {
    const auto german = sort_key::of_locale("de_DE");
    if (german && !is_windows)
        BOOST_TEST((german->of("Bonn") < german->of("Öhringen")));
    else
        BOOST_TEST((german.error().code == errc::invalid_argument));
}

BOOST_AUTO_TEST_CASE(a_cursor_of_another_folding_is_refused) {
    add({"L'Aquila", "Lyon", "L’Aquila", "Metz"});
    const auto by = order_by(&town::name).folded();
    BOOST_TEST(pages(by) == "L'Aquila L’Aquila Lyon Metz ");
    // What 0.5.0 gives for its first page.
    const auto refused = a->collection<town>("t:").page(
        by, first(1), start_after("0b036c27617175696c61000003743a304835a852"));
    BOOST_TEST((refused.error().code == errc::invalid_argument));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::language_tests
