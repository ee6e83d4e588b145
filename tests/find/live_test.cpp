#include "base/random.hpp"
#include "find/collection.hpp"
#include "find/shown_rows.hpp"
#include "tests/replica/place.hpp"

#include <algorithm>
#include <atomic>
#include <future>
#include <mutex>

using namespace weft;
using namespace weft::tests;

namespace {

struct chore {
    std::string owner;
    std::optional<int> due;
    int points = 0;
    bool done = false;
    int unlisted = 0;

    bool operator==(const chore&) const = default;
};

} // namespace

template <>
struct weft::fields<chore> {
    static constexpr auto list =
        std::tuple(field("owner", &chore::owner), field("due", &chore::due),
                   field("points", &chore::points), field("done", &chore::done));
};

namespace {

using chores = std::vector<keyed<chore>>;

std::string keys_of(const chores& all) {
    std::string out;
    for (const auto& one : all) out += (out.empty() ? "" : " ") + one.key.substr(2);
    return out;
}

// What an application keeps of a live result.
struct board {
    std::mutex lock;
    live_list<chore> list;
    chores drawn;
    std::string reported;
    std::function<void(const chores&)> on_drawing = [](const chores&) {};
    scoped_subscription hold;

    explicit board(const live_result<chore>& of, std::function<void(const chores&)> check = {}) {
        if (check) on_drawing = std::move(check);
        hold = of.on_change([this](const live_change& one) { take(one); }).value();
    }
    void take(const live_change& one) {
        std::lock_guard guard(lock);
        list.apply(one);
        reported +=
            std::string(to_string(one.what)) + " " + one.key + " " + std::to_string(one.at) + "; ";
        if (one.is_last) on_drawing(drawn = list);
    }
    // The reported differences, once it has drawn that.
    std::string until(const chores& wanted) {
        wait_until([&] {
            std::lock_guard guard(lock);
            return drawn == wanted;
        });
        std::lock_guard guard(lock);
        return std::exchange(reported, {});
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(live_results)

BOOST_AUTO_TEST_CASE(differences_turn_any_list_into_any_other) {
    random_generator random(7);
    auto some_rows = [&] {
        std::vector<shown_row> out;
        for (char key = 'a'; key < 'k'; ++key) {
            if (random.chance(0.3)) continue;
            std::uint64_t rank = random.below(3);
            out.push_back({{value(static_cast<std::int64_t>(rank)), child_key({{&key, 1}, {}})},
                           {{rank, random.below(2)}}});
        }
        std::ranges::sort(out, rank_less(), &shown_row::place);
        return out;
    };
    auto paged = [](const std::vector<shown_row>& all) {
        shown_rows out;
        for (const shown_row& one : all) out.insert(one);
        return out;
    };
    for (int round = 0; round < 500; ++round) {
        std::vector<shown_row> list = some_rows();
        const std::vector<shown_row> wanted = some_rows();
        std::set<std::string> named;
        for (const live_change& one : differences(paged(list), paged(wanted))) {
            BOOST_REQUIRE(named.insert(one.key).second);
            BOOST_REQUIRE((one.what == live_change::kind::moved) == (one.from != one.at));
            if (one.what != live_change::kind::inserted) {
                BOOST_REQUIRE_EQUAL(list.at(one.from).place.key.name(), one.key);
                list.erase(list.begin() + static_cast<std::ptrdiff_t>(one.from));
            }
            if (one.what == live_change::kind::removed) continue;
            auto now =
                std::ranges::find(wanted, one.key, [](auto& row) { return row.place.key.name(); });
            BOOST_REQUIRE((now != wanted.end() && one.at <= list.size()));
            list.insert(list.begin() + static_cast<std::ptrdiff_t>(one.at), *now);
        }
        BOOST_REQUIRE(std::ranges::equal(list, wanted, [](const auto& a, const auto& b) {
            return a.place.key == b.place.key && a.content == b.content;
        }));
        BOOST_REQUIRE(differences(paged(wanted), paged(wanted)).empty());
    }
}

BOOST_AUTO_TEST_CASE(positions_count_the_pages_that_two_lists_share) {
    random_generator random(8);
    auto row = [](std::uint64_t rank) {
        const std::string key = std::to_string(rank);
        return shown_row{{value(static_cast<std::int64_t>(rank)), child_key({key, {}})}, {}};
    };
    shown_rows rows;
    std::set<std::uint64_t> model;
    for (int round = 0; round < 6'000; ++round) {
        const shown_rows before = rows;
        const std::uint64_t rank =
            round < 3'000 ? random.below(2'000) : std::uint64_t(round) % 2'000;
        const bool goes = model.erase(rank) > 0;
        goes ? rows.erase(row(rank).place) : rows.insert(row(rank));
        const auto position = std::distance(model.begin(), model.lower_bound(rank));
        if (!goes) model.insert(rank);
        const std::vector<live_change> all = differences(before, rows);
        BOOST_REQUIRE(all.size() == 1U && rows.size() == model.size());
        BOOST_REQUIRE((all[0].what == live_change::kind::removed) == goes);
        BOOST_REQUIRE(std::cmp_equal(all[0].at, position));
    }
}

BOOST_AUTO_TEST_CASE(conditions_and_orders_read_members_as_the_struct_has_them) {
    place here;
    auto r = here.open("a");
    auto all = r->collection<chore>("c:");
    BOOST_REQUIRE(all.put("c:1", {"ann", 5, 1}));
    BOOST_REQUIRE(all.put("c:2", {"bob", -2, 1, true}));
    BOOST_REQUIRE(all.put("c:3", {"ann", std::nullopt, 2}));
    BOOST_REQUIRE(r->map("c:4").put("owner", "anna")); // all else by default
    BOOST_REQUIRE(r->lww_register("c:5").set("no map"));
    BOOST_REQUIRE(r->map("d:1").put("owner", "ann"));
    for (int indexed = 0; indexed < 2; ++indexed) {
        auto found = [&](const auto&... parts) { return keys_of(all.find(parts...).value()); };
        BOOST_TEST(found() == "1 2 3 4");
        BOOST_TEST(found(where(&chore::owner) == "ann") == "1 3");
        BOOST_TEST(found(where(&chore::owner) > "ann", where(&chore::done) == false) == "4");
        BOOST_TEST(found(where(&chore::points) == 0) == "4");
        BOOST_TEST(found(where(&chore::due) < 5) == "2");
        BOOST_TEST(found(where(&chore::due) == std::nullopt) == "3 4");
        BOOST_TEST(found(where(&chore::due) >= 5 || where(&chore::owner) == "bob") == "1 2");
        BOOST_TEST(found(!(where(&chore::owner) == "ann")) == "2 4");
        BOOST_TEST(found(order_by(&chore::due)) == "3 4 2 1");
        BOOST_TEST(found(order_by(&chore::owner).descending(), order_by(&chore::due)) == "2 4 3 1");
        BOOST_TEST(found(order_by(&chore::points).descending(), first(2)) == "3 1");
        BOOST_TEST(found(first(0)) == "");
        for (const char* field : {"owner", "points", "due"})
            BOOST_REQUIRE(r->add_index("c", field));
        wait_until([&] { return std::ranges::all_of(r->status()->indexes, &index_status::ready); });
    }
    BOOST_TEST((all.get("c:1")->value() == chore{"ann", 5, 1}));
    BOOST_TEST(code_of(all.get("1")) == errc::invalid_argument);
    BOOST_CHECK_THROW((void)where(&chore::unlisted), std::invalid_argument);
}

BOOST_AUTO_TEST_CASE(each_kind_of_difference_is_told) {
    place here;
    auto r = here.open("a");
    auto all = r->collection<chore>("c:");
    for (int i = 1; i <= 3; ++i) BOOST_REQUIRE(all.put("c:" + std::to_string(i), {"ann", i}));
    auto mine = all.live(where(&chore::owner) == "ann", order_by(&chore::due), first(2));
    board shown(mine);
    auto reported = [&] { return shown.until(mine.items().value()); };
    BOOST_TEST(reported() == "inserted c:1 0; inserted c:2 1; ");
    BOOST_REQUIRE(r->map("c:2").put("due", 0));
    BOOST_TEST(reported() == "moved c:2 0; ");
    BOOST_REQUIRE(r->map("c:3").put("points", 1)); // not shown
    BOOST_TEST(!r->transact([](transaction& t) {
        (void)t.map("c:2").lww_register("points").increment();
        t.abort("no");
    }));
    BOOST_REQUIRE(r->map("c:1").put("points", 1));
    BOOST_TEST(reported() == "changed c:1 1; ");
    BOOST_REQUIRE(all.remove("c:2"));
    BOOST_TEST(reported() == "removed c:2 0; inserted c:3 1; ");
    BOOST_REQUIRE(r->map("c:1").expire_after(std::chrono::milliseconds(30)));
    BOOST_TEST(shown.until({{"c:3", {"ann", 3, 1}}}) == "removed c:1 0; ");
}

// Each change moves points from one chore to another, so a list with half of a change has another sum.
BOOST_AUTO_TEST_CASE(a_result_equals_a_search_and_never_holds_half_of_a_change) {
    place here;
    auto a = here.open("a", {here.socket("a")});
    auto b = here.open("b", {}, {here.socket("a")});
    // A register is not incremented before the peer has said that it can read that.
    BOOST_REQUIRE(b->wait_for_peer(here.socket("a"), peer_wait::until_it_gave_all));
    auto all = a->collection<chore>("c:");
    std::atomic<int> halves = 0;
    board sums(all.live(order_by(&chore::points)), [&](const chores& drawn) {
        int sum = 0;
        for (const auto& one : drawn) sum += one.content.points;
        halves += sum != 0 ? 1 : 0;
    });
    auto some =
        all.live(where(&chore::owner) == "ann", order_by(&chore::due).descending(), first(5));
    board shown(some);
    random_generator random(3);
    for (int round = 0; round < 30; ++round) {
        for (int i = 0; i < 20; ++i) {
            BOOST_REQUIRE((random.chance(0.5) ? a : b)->transact([&](transaction& t) {
                auto any = [&] { return t.map("c:" + std::to_string(random.below(25))); };
                (void)any().lww_register("points").increment(3);
                if (random.chance(0.5))
                    (void)any().put("owner", random.chance(0.6) ? "ann" : "bob");
                if (random.chance(0.5)) (void)any().put("due", random.between(0, 6));
                (void)any().lww_register("points").increment(-3);
            }));
        }
        BOOST_REQUIRE(b->wait_for_peer(here.socket("a"), peer_wait::until_it_has_all));
        chores wanted;
        for (auto one : a->freeze()->objects("c:")) {
            if (one.get<chore>()->owner == "ann")
                wanted.push_back({std::string(one.key()), *one.get<chore>()});
        }
        std::ranges::stable_sort(wanted, std::greater(),
                                 [](const auto& one) { return one.content.due; });
        wanted.resize(std::min<std::size_t>(wanted.size(), 5));
        if (round % 2 == 0) BOOST_TEST((some.items().value() == wanted));
        (void)shown.until(wanted);
    }
    (void)sums.until(all.find(order_by(&chore::points)).value());
    BOOST_TEST(halves == 0);
}

BOOST_AUTO_TEST_CASE(nothing_waits_for_a_slow_callback) {
    place here;
    auto r = here.open("a");
    std::string prefix(1'000, 'c');
    auto all = r->collection<chore>(prefix);
    BOOST_REQUIRE(all.put(prefix + "1", {"ann", 0}));
    std::promise<void> entered;
    std::promise<void> go_on;
    int drawings = 0;
    auto mine = all.live(order_by(&chore::due));
    board shown(mine, [&](const chores&) {
        if (drawings++ > 0) return;
        entered.set_value();
        go_on.get_future().wait();
    });
    entered.get_future().wait();
    // More keys than are kept for it.
    constexpr int writes = limits::touched_keys_bytes_max / 1'000 + 10;
    for (int i = 1; i <= writes; ++i) BOOST_REQUIRE(r->map(prefix + "1").put("due", i));
    go_on.set_value();
    (void)shown.until({{prefix + "1", {"ann", writes}}});
    BOOST_TEST(drawings == 2);
}

BOOST_AUTO_TEST_CASE(a_state_that_comes_whole_is_told) {
    place here;
    auto office = here.open("office", {here.socket("office")});
    BOOST_REQUIRE(office->area("site").collection<chore>("c:").put("c:1", {"ann", 1}));
    auto robot = here.open("robot", {}, {here.socket("office")}, {.hold = {"site"}});
    board shown(robot->area("site").collection<chore>("c:").live());
    BOOST_TEST(shown.until({{"c:1", {"ann", 1}}}) == "inserted c:1 0; ");
    BOOST_TEST(code_of(robot->area("other").collection<chore>("c:").live().items()) ==
               errc::not_held);
}

BOOST_AUTO_TEST_CASE(it_ends_in_its_callback_and_outlives_its_replica) {
    place here;
    std::optional r = here.open("a");
    auto all = (*r)->collection<chore>("c:");
    auto mine = all.live();
    std::atomic<int> calls = 0;
    scoped_subscription hold;
    std::mutex lock;
    {
        std::lock_guard guard(lock);
        hold = mine.on_change([&](const live_change&) {
                       std::lock_guard inside(lock);
                       hold.end();
                       ++calls;
                   })
                   .value();
    }
    BOOST_REQUIRE((*r)->transact([&](transaction& t) {
        for (const char* key : {"c:1", "c:2"}) (void)t.map(key).put("due", 1);
        BOOST_TEST(code_of(mine.items()) == errc::nested_transaction);
        BOOST_TEST(all.find()->size() == 2U);
    }));
    wait_until([&] { return calls > 0; });
    board other(mine);
    r.reset();
    BOOST_TEST(calls == 1);
    BOOST_TEST(code_of(mine.items()) == errc::closed);
    BOOST_TEST(code_of(all.find()) == errc::closed);
}

BOOST_AUTO_TEST_SUITE_END()
