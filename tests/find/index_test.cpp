#include "replica/api/replica.hpp"
#include "replica/state/index_cursor.hpp"
#include "tests/replica/operations.hpp"
#include "tests/replica/place.hpp"

#include <cmath>
#include <set>

using namespace weft;
using namespace weft::tests;

namespace {

index_status ready_index(const replica& at) {
    wait_until([&] { return !at.status()->indexes.empty() && at.status()->indexes[0].ready; });
    return at.status()->indexes[0];
}

std::string ranked_keys_of(const replica& at) {
    std::string out;
    frozen_state state = at.freeze().value();
    state.view().objects.check_invariants();
    for (const auto& one : state.view().objects.indexes().at(0).keys())
        out += std::string(one.key.key.name()) + "=" + to_string(one.key.rank) + " ";
    return out;
}

} // namespace

BOOST_AUTO_TEST_SUITE(field_indexes)

BOOST_AUTO_TEST_CASE(values_have_one_order_as_values_heads_and_bytes) {
    using namespace std::string_literals;
    constexpr std::int64_t exact = std::int64_t{1} << 53U;
    const std::vector<std::vector<value>> equal_ones = {{value(), std::nan("")},
                                                        {-HUGE_VAL},
                                                        {-1e19},
                                                        {INT64_MIN, -0x1p63},
                                                        {INT64_MIN + 1},
                                                        {-1.5},
                                                        {0, 0.0, -0.0, false},
                                                        {1, 1.0, true, value::of_time_ms(1)},
                                                        {exact, 0x1p53},
                                                        {exact + 1},
                                                        {INT64_MAX - 1},
                                                        {INT64_MAX},
                                                        {0x1p63},
                                                        {UINT64_MAX},
                                                        {HUGE_VAL},
                                                        {""},
                                                        {"\0"s},
                                                        {"1"},
                                                        {"[1]", *value::of_json("[ 1 ]")},
                                                        {"a"},
                                                        {"a\0"s},
                                                        {"a\0\1"s},
                                                        {"a\1"},
                                                        {"ä"},
                                                        {value::of_bytes({})},
                                                        {value::of_bytes(as_bytes("a"))}};
    auto bytes_of = [](const value& one) {
        std::string out;
        append_in_order(out, one);
        return out;
    };
    for (std::size_t i = 0; i < equal_ones.size(); ++i) {
        for (std::size_t k = 0; k < equal_ones.size(); ++k) {
            for (const value& input : equal_ones[i]) {
                value a = comparable(input);
                value b = comparable(equal_ones[k][0]);
                BOOST_TEST_INFO_SCOPE(to_string(a) << " and " << to_string(b));
                BOOST_TEST((compare_as_sql(a, b) == (i <=> k)));
                BOOST_TEST(((bytes_of(a) <=> bytes_of(b)) == (i <=> k)));
                BOOST_TEST((i == k || !bytes_of(a).starts_with(bytes_of(b))));
                const std::string with_key = bytes_of(a) + "key";
                std::string_view rest = with_key;
                BOOST_TEST(
                    (compare_as_sql(take_in_order(rest).value(), b) == (i <=> k) && rest == "key"));
                BOOST_TEST((i > k || head_as_sql(a) <= head_as_sql(b)));
            }
        }
    }
}

BOOST_AUTO_TEST_CASE(the_last_entry_below_a_key_is_found_across_leaves) {
    random_generator random(1);
    ordered_map<std::uint64_t, no_payload> tree;
    std::set<std::uint64_t> model;
    BOOST_TEST((tree.last() == nullptr && tree.last_below(1U) == nullptr));
    for (int i = 0; i < 6'000; ++i) {
        std::uint64_t key = random.below(3'000);
        if (random.chance(0.3)) {
            BOOST_REQUIRE_EQUAL(tree.erase(key), model.erase(key) > 0);
        } else {
            (void)tree.find_or_insert(key, [] { return no_payload{}; });
            model.insert(key);
        }
    }
    BOOST_TEST(tree.last()->key == *model.rbegin());
    for (std::uint64_t key = 0; key <= 3'000; ++key) {
        auto above = model.lower_bound(key);
        const auto* found = tree.last_below(key);
        BOOST_REQUIRE_EQUAL(found == nullptr, above == model.begin());
        if (found != nullptr) BOOST_REQUIRE_EQUAL(found->key, *std::prev(above));
    }
}

BOOST_AUTO_TEST_CASE(packed_entries_read_as_a_set_in_memory_does) {
    using namespace std::string_literals;
    const std::vector<value> ranks{value::absent(),      value(), -1.5, 3, "", "a", "a\0"s,
                                   std::string(300, 'z')};
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
        random_generator dice(seed);
        auto any_entry = [&] {
            return ranked_key{ranks[dice.below(ranks.size())],
                              child_key({std::to_string(dice.below(30)), {}})};
        };
        const block_table keys(std::size_t{32} << seed % 4, nullptr);
        index_entries entries;
        std::set<ranked_key, rank_less> model;
        auto is_at = [&](const ranked_key* got, auto wanted) {
            if (got == nullptr || wanted == model.end())
                return got == nullptr && wanted == model.end();
            return !rank_less()(*got, *wanted) && !rank_less()(*wanted, *got);
        };
        auto before = [&](auto at) { return at == model.begin() ? model.end() : std::prev(at); };
        for (int round = 0; round < 600; ++round) {
            if (const ranked_key one = any_entry(); model.erase(one) > 0) {
                entries.erase(rank_less::probe(one));
            } else if (round < 400) {
                entries.insert(*model.insert(one).first);
            }
            if (dice.chance(0.1)) (void)entries.pack(keys, dice.below(1'000), dice.below(2'000));
            const ranked_key from = any_entry();
            index_cursor at(entries);
            auto wanted = model.lower_bound(from);
            BOOST_REQUIRE(is_at(at.last(), before(model.end())));
            BOOST_REQUIRE(is_at(at.last_below(rank_less::probe(from)), before(wanted)));
            BOOST_REQUIRE(is_at(at.first_from(rank_less::probe(from)), wanted));
            for (int left = 9; left > 0 && wanted != model.end(); --left)
                BOOST_REQUIRE(is_at(at.next(), ++wanted));
            if (round % 50 == 0) entries.check_invariants();
        }
        BOOST_TEST((entries.size() == model.size() && entries.unpacked().size() < model.size()));
    }
}

// check_invariants builds each index anew, and compares the two.
BOOST_AUTO_TEST_CASE(an_index_follows_all_operations_also_while_it_is_built) {
    for (std::uint64_t seed = 1; seed <= 60; ++seed) {
        operation_source source(seed);
        author a(1);
        a.state.indexes() = {{"", "a", nullptr}, {"b", "c", nullptr}};
        std::list<operation> kept;
        for (int round = 0; round < 60; ++round) {
            undo_log undo;
            for (std::size_t left = source.random().below(4); left > 0; --left) {
                operation& op = kept.emplace_back(source.next(a.id));
                if (allowed(a, op)) (void)a.write(op, 100 + a.next, &undo);
                a.state.check_invariants();
            }
            if (source.random().chance(0.3)) a.state.roll_back(std::move(undo));
            for (field_index& one : a.state.indexes()) one.build(a.state, round % 10 == 9 ? 1 : 0);
            a.state.check_invariants();
        }
        BOOST_TEST(a.state.indexes()[0].is_whole());
    }
}

BOOST_AUTO_TEST_CASE(every_member_builds_an_index_from_its_own_state) {
    place here;
    std::optional a = here.open("a", {here.socket("a")});
    for (int i = 0; i < 2'500; ++i) BOOST_REQUIRE((*a)->map("t:" + std::to_string(i)).put("n", i));
    BOOST_REQUIRE((*a)->map("u:1").put("n", 1));
    BOOST_REQUIRE((*a)->add_index("t:", "n"));
    BOOST_REQUIRE((*a)->add_index("t:", "n"));
    BOOST_TEST(ready_index(**a).entries == 2'500U);
    BOOST_TEST((*a)->status()->indexes.size() == 1U);
    BOOST_TEST((*a)->keys()->size() == 2'501U, "the list of indexes is no object of users");

    auto b = here.open("b", {}, {here.socket("a")});
    const std::uint64_t memory_bytes = ready_index(*b).memory_bytes;
    if (!sim::given_cache_bytes()) BOOST_TEST(memory_bytes == 100'000U);
    BOOST_REQUIRE((*a)->snapshot());
    a.reset();
    a = here.open("a", {here.socket("a")});
    BOOST_TEST(ready_index(**a).entries == 2'500U);

    BOOST_TEST(code_of(b->remove_index("t:", "m")) == errc::not_found);
    BOOST_REQUIRE(b->remove_index("t:", "n"));
    wait_until([&] { return (*a)->freeze()->view().objects.indexes().empty(); });
    BOOST_TEST((*a)->status()->indexes.empty());
}

BOOST_AUTO_TEST_CASE(a_frozen_state_keeps_its_index_and_a_transaction_can_be_taken_back) {
    place here;
    auto r = here.open("a");
    BOOST_REQUIRE(r->add_index("t:", "n"));
    (void)ready_index(*r);
    BOOST_REQUIRE(r->map("t:1").put("n", 5));
    BOOST_REQUIRE(r->map("t:2").put("other", 1));
    BOOST_REQUIRE(r->untyped("t:3").as(type_id{type_kind::remove_wins_map}).put({{"n", value(2)}}));
    frozen_state before = r->freeze().value();
    BOOST_TEST(!r->transact([&](transaction& t) {
        (void)t.map("t:1").lww_register("n").increment(-4);
        (void)t.remove("t:3");
        BOOST_TEST(ranked_keys_of(*r) == "t:2=null t:1=1 ");
        t.abort("no");
    }));
    BOOST_TEST(ranked_keys_of(*r) == "t:2=null t:3=2 t:1=5 ");
    BOOST_REQUIRE(r->map("t:2").remove_field("other"));
    BOOST_REQUIRE(r->map("t:1").expire_at(1));
    BOOST_REQUIRE(r->map("t:1").put("other", 1)); // a new object
    BOOST_TEST(ranked_keys_of(*r) == "t:1=null t:3=2 ");
    BOOST_TEST(before.view().objects.indexes()[0].keys().size() == 3U);
}

BOOST_AUTO_TEST_CASE(wrong_and_too_many_indexes_are_refused) {
    place here;
    auto r = here.open("a");
    BOOST_TEST(code_of(r->add_index("t:", "")) == errc::invalid_argument);
    BOOST_TEST(code_of(r->add_index("t:", "key")) == errc::invalid_argument);
    BOOST_TEST(code_of(r->add_index("\xFF", "n")) == errc::invalid_argument);
    for (std::size_t i = 0; i < limits::indexes_max; ++i)
        BOOST_REQUIRE(r->add_index("t:", std::to_string(i)));
    BOOST_TEST(code_of(r->add_index("t:", "more")) == errc::over_limit);
}

BOOST_AUTO_TEST_SUITE_END()
