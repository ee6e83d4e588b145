// An index finds and counts ranges of members that round, have limits, or meet values of other kinds. Each
// answer must be that of a member without indexes and packed keys.
#include "find/collection.hpp"
#include "find/sql.hpp"
#include "simulator/simulation.hpp"
#include "tests/sanitized.hpp"

#include <boost/test/unit_test.hpp>
#include <fmt/format.h> // IWYU pragma: keep

#include <cmath>

namespace weft::range_tests {

using moment = std::chrono::sys_time<std::chrono::milliseconds>;

struct reading {
    std::int8_t small = 3;
    std::int64_t wide = 0;
    double exact = 0.5;
    float rounded = 0;
    bool is_good = false;
    std::optional<moment> at = {};
    std::chrono::sys_seconds coarse = {};
    std::string place = "m";
};

} // namespace weft::range_tests

template <>
struct weft::fields<weft::range_tests::reading> {
    using of = range_tests::reading;
    static constexpr auto list =
        std::tuple(field("small", &of::small), field("wide", &of::wide), field("exact", &of::exact),
                   field("rounded", &of::rounded), field("good", &of::is_good),
                   field("at", &of::at), field("coarse", &of::coarse), field("place", &of::place));
};

namespace weft::range_tests {
namespace {

const std::array<struct_member, 8>& all_members() {
    static const std::array all{member_of(&reading::small),   member_of(&reading::wide),
                                member_of(&reading::exact),   member_of(&reading::rounded),
                                member_of(&reading::is_good), member_of(&reading::at),
                                member_of(&reading::coarse),  member_of(&reading::place)};
    return all;
}

value usual_value(std::string_view field, random_generator& dice) {
    constexpr std::int64_t gaps_from = std::int64_t{1} << 53U; // of doubles
    const std::int64_t n = dice.between(-20, 20);
    if (field == "small") return n * 7; // some do not fit
    if (field == "wide") return n < 15 ? n : gaps_from + n;
    if (field == "exact") return n < 15 ? value(static_cast<double>(n) / 2) : value(gaps_from + n);
    if (field == "rounded") return n < 19 ? static_cast<double>(n) / 10 : 1e300;
    if (field == "good") return n > 10;
    if (field == "place") return std::string(1, static_cast<char>('m' + n / 2));
    return value::of_time_ms(n * 300);
}

value odd_value(random_generator& dice) {
    const std::array<value, 10> all{
        1,   1.0,     2.5,          true,       value::of_time_ms(1),
        "n", value(), std::nan(""), UINT64_MAX, value::of_bytes(as_bytes("n"))};
    return all.at(dice.below(all.size()));
}

// What a member can be compared with: what it reads of a usual value.
value operand_for(const struct_member& member, random_generator& dice) {
    if (dice.chance(0.1)) return member.absent;
    const value stored = usual_value(member.field, dice);
    if (member.field == "rounded")
        return stored.as_double() > 9 ? HUGE_VAL
                                      : double{value_traits<float>::unwrap(stored).value()};
    if (member.field == "exact") return value_traits<double>::unwrap(stored).value();
    if (member.field == "coarse") return stored.as_time_ms().value() / 1'000 * 1'000;
    return comparable(stored);
}

struct twin_replicas {
    sim::simulation world;
    random_generator dice;
    double odd_share;
    bool lets_expire;
    sim::host& plain = world.add({.name = "a"});
    sim::host& indexed;

    explicit twin_replicas(std::uint64_t seed)
        : world({.seed = seed}), dice(seed), odd_share(seed % 2 == 0 ? 0.01 : 0),
          lets_expire(seed % 3 == 0),
          indexed(world.add({.name = "b", .cache_bytes = seed % 4 == 0 ? 1U << 30U : 32U << 10U})) {
        plain.start().value();
        indexed.start().value();
        for (const struct_member& member : all_members())
            indexed->add_index("r:", member.field).value();
        write(1'200);
    }
    void write(int count) {
        for (; count > 0; --count) {
            const std::uint64_t same = dice.next();
            for (sim::host* one : {&plain, &indexed})
                (*one)
                    ->transact([&](transaction& t) { write_key(t, random_generator(same)); })
                    .value();
            if (count % 50 == 0) world.run_ms(1);
        }
        world.run_ms(2'000);
    }
    void write_key(transaction& t, random_generator own) const {
        const std::string key = fmt::format("r:{:03}", own.below(900));
        if (own.chance(0.05)) return (void)t.remove(key);
        if (own.chance(odd_share)) return (void)t.lww_register(key).set(1);
        for (const struct_member& member : all_members()) {
            if (own.chance(0.05)) continue;
            (void)t.map(key).put(member.field, own.chance(odd_share)
                                                   ? odd_value(own)
                                                   : usual_value(member.field, own));
        }
        if (lets_expire && own.chance(0.05)) (void)t.map(key).expire_after(std::chrono::seconds(1));
    }

    object_query any_query() {
        object_query out{dice.chance(0.7) ? "r:" : "r:3"};
        const struct_member* member = &all_members().at(dice.below(8));
        for (std::size_t left = dice.below(4); left > 0; --left) {
            if (dice.chance(0.25)) member = &all_members().at(dice.below(8));
            const value wanted = operand_for(*member, dice);
            out.test = object_test::both(
                out.test,
                dice.chance(0.2)
                    ? object_test::one_of(*member, {wanted, operand_for(*member, dice)})
                    : object_test::of(*member, static_cast<object_test::relation>(dice.below(6)),
                                      wanted));
        }
        if (dice.chance(0.2)) member = &all_members().at(dice.below(8));
        if (dice.chance(0.5)) out.order.push_back({*member, dice.chance(0.5)});
        if (dice.chance(0.7)) out.count = 1 + dice.below(20);
        out.check = [](const frozen_object& one) {
            reading content;
            return one.read_into(content);
        };
        return out;
    }
    // The counts, and the first three pages. Without an index, an empty page can follow the last one, to name
    // unreadable objects that an index rules out.
    static std::string answer(const sim::host& at, object_query asked) {
        const weak_replica in(*at);
        std::string out = fmt::format("{} {}:", count_objects(in, asked).value(),
                                      live_objects(in, asked).count().value());
        for (int left = 3; left > 0; --left) {
            result_gaps gaps;
            const std::size_t size = out.size();
            const page_end end =
                find_page(
                    in, asked,
                    [&](const frozen_object& one) { out.append(" ").append(one.borrowed_key()); },
                    &gaps)
                    .value();
            if (out.size() > size) out += ';';
            if (!end.has_more) break;
            asked.cursor = end.cursor;
        }
        return out;
    }
    void compare_sql() {
        const struct_member& member = all_members().at(dice.below(8));
        constexpr std::array forms{
            "select count(*) from r", "select count(*) from r where {0} = ?",
            "select count(*) from r where {0} = ? and key like 'r:3%'",
            "select count(*) from r where {0} > ?",
            "select count(*) from r where {0} <= ? and key > 'r:2'",
            "select count(*) from r where {0} between 0 and ? or {0} in (1, 'n')",
            "select count(*) from r where ({0}, key) > (?, 'r:5')",
            "select count(*), max(key) from r where {0} >= ?",
            "select typeof({0}), count(*) from r where {0} = ? group by 1",
            "select typeof({0}), count(*) from r where {0} < ? group by 1",
            // These ask for a row after many that they did not ask for.
            "select key, {0} from r limit 3 offset 200",
            "select count(*), count(case when n % 13 = 0 then json end) from (select row_number() "
            "over () as n, json from r where {0} = ?)"};
        const std::string query =
            fmt::format(fmt::runtime(forms.at(dice.below(forms.size()))), member.field);
        sql_options how;
        if (query.find('?') != query.npos) how.parameters = {operand_for(member, dice)};
        const auto wanted = plain->sql(query, how);
        if (!wanted && wanted.error().code == errc::incompatible) return; // without SQLite
        BOOST_REQUIRE_MESSAGE(indexed->sql(query, how).value().rows == wanted.value().rows, query);
    }
};

struct time_series {
    static constexpr int count = 4'000;
    sim::simulation world{{}};
    sim::host& a = world.add({.name = "a", .cache_bytes = 64U << 10U});
    std::size_t read = 0;

    time_series() {
        a.start().value();
        for (const char* field : {"wide", "good", "place"}) a->add_index("r:", field).value();
        for (int number = 0; number < count; ++number) {
            a->collection<reading>("r:")
                .put(fmt::format("r:{:04}", number),
                     {.wide = number, .is_good = number % 2 == 0, .place = "north"})
                .value();
            if (number % 50 == 0) world.run_ms(1);
        }
        world.run_ms(100);
    }
    // The same condition, which counts in `read` the objects that it is asked about.
    condition<reading> watched(condition<reading> plain) {
        read = 0;
        for (auto* test : {&plain.test.holds, &plain.test.fails}) {
            *test = [this, inner = *test](const frozen_object& one) {
                ++read;
                return inner(one);
            };
        }
        return plain;
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(ranges_of_an_index)

BOOST_AUTO_TEST_CASE(an_index_changes_no_page_and_no_count) {
    const std::uint64_t first_seed = tests::in_parts ? 1 + tests::this_turn() % 6 : 1;
    for (std::uint64_t seed = first_seed; seed < first_seed + (tests::in_parts ? 1 : 6); ++seed) {
        twin_replicas both(seed);
        for (int round = 1; round <= 400; ++round) {
            BOOST_TEST_INFO_SCOPE("seed " << seed << ", round " << round);
            const object_query asked = both.any_query();
            BOOST_REQUIRE_EQUAL(both.answer(both.indexed, asked), both.answer(both.plain, asked));
            both.compare_sql();
            if (round % 40 == 0) both.write(20);
            if (round % 200 != 0) continue;
            both.indexed.stop().value();
            both.indexed.start().value();
            both.world.run_ms(1'000);
            both.indexed.check_invariants();
        }
    }
}

BOOST_FIXTURE_TEST_CASE(a_range_reads_about_what_it_returns, time_series) {
    const auto all = a->collection<reading>("r:");
    const auto wide = where(&reading::wide);
    BOOST_TEST(all.find(watched(wide >= count - 20))->size() == 20U);
    BOOST_TEST(read == 20U);
    BOOST_TEST(
        all.find(watched(wide > 99 && where(&reading::place) == "north" && wide < 120))->size() ==
        20U);
    BOOST_TEST(read == 20U);
    for (const auto& by : {order_by(&reading::wide), order_by(&reading::wide).descending()}) {
        const auto page = all.page(watched(wide >= 1'000 && wide < 3'000), by, first(10)).value();
        BOOST_TEST(page.rows.at(0).content.wide == (by.by.descends ? 2'999 : 1'000));
        BOOST_TEST(read <= 12U);
        (void)all.page(watched(wide >= 1'000 && wide < 3'000), by, first(10),
                       start_after(page.cursor));
        BOOST_TEST(read <= 12U);
    }
    // In the order of the keys, a scan wins for a wide range, and the index for a late one.
    BOOST_TEST(all.find(watched(wide >= 0), first(5))->size() == 5U);
    BOOST_TEST(read == 5U);
    BOOST_TEST(all.find(watched(wide >= count - 300), first(5))->at(0).content.wide == count - 300);
    BOOST_TEST(read <= 50U);
}

BOOST_FIXTURE_TEST_CASE(a_count_that_an_index_decides_reads_no_object, time_series) {
    const auto all = a->collection<reading>("r:");
    BOOST_TEST(all.count(watched(where(&reading::wide) >= 500)).value() == count - 500U);
    BOOST_TEST(read == 0U);
    BOOST_TEST(all.live(watched(where(&reading::is_good) == false), first(0)).count().value() ==
               count / 2U);
    BOOST_TEST(read == 0U);
    // 1 has the rank of true, and is no bool. The index is sure again once that field is mended.
    for (const bool is_mended : {false, true}) {
        a->map("r:0000").put("good", is_mended ? value(true) : value(1)).value();
        BOOST_TEST(all.count(watched(where(&reading::is_good) == true)).value() ==
                   count / 2U - (is_mended ? 0 : 1));
        BOOST_TEST((read == 0) == is_mended);
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::range_tests
