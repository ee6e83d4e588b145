// Two simulated members get the same writes, and one of them packs its keys. Each write goes to two
// collections, and one of them has indexes. All four must answer as a sort of all objects does.
#include "find/collection.hpp"
#include "find/sql.hpp"
#include "simulator/simulation.hpp"
#include "tests/sanitized.hpp"

#include <boost/test/unit_test.hpp>
#include <fmt/format.h> // IWYU pragma: keep

#include <cmath>
#include <deque>
#include <future>
#include <set>

namespace weft::paged_find_tests {

struct job {
    std::string owner = "m";
    std::optional<int> due;
    double weight = 1.5;
    std::int64_t visits = 0;
    std::string title = {};
};

} // namespace weft::paged_find_tests

template <>
struct weft::fields<weft::paged_find_tests::job> {
    using of = paged_find_tests::job;
    static constexpr auto list = std::tuple(
        field("owner", &of::owner), field("due", &of::due), field("weight", &of::weight),
        field("visits", &of::visits).as_counter(), field("title", &of::title).formerly("name"));
};

namespace weft::paged_find_tests {
namespace {

constexpr std::array prefixes{"ia:", "n:"}; // the indexes cover the first, and may cover "ib:"

std::string word(random_generator& dice) { return {static_cast<char>('k' + dice.below(5))}; }

// `dice` is a copy, so that both collections get the same write.
void write(transaction& t, const std::string& prefix, random_generator dice) {
    const std::string key = prefix + std::to_string(dice.below(50));
    const auto n = static_cast<int>(dice.below(8));
    auto map = t.map(key);
    switch (dice.below(24)) {
        case 0: return (void)t.remove(key);
        case 1: return (void)map.expire_after(std::chrono::seconds(1 + n));
        case 2: return (void)map.remove_field(n % 2 == 0 ? "due" : "owner");
        case 3: return (void)t.lww_register(key).set(n);
        case 4: return (void)(n < 4 ? map.put("due", "soon") : map.put("due", n + 0.5));
        case 5: return (void)map.put("weight", n < 4 ? value(std::nan("")) : value(n));
        case 6: return (void)map.put("name", word(dice));
        case 7: return (void)map.put("title", word(dice));
        case 8: return (void)map.list("notes").push_back(word(dice));
        case 9:
        case 10: return (void)map.counter("visits").increment(n - 2);
        case 11:
        case 12: return (void)map.put("weight", n / 2.0);
        case 13: return (void)t.remove_wins_map(key).put({{"due", n}, {"owner", word(dice)}});
        default:
            return (void)(n % 2 == 0 ? map.put("owner", word(dice))
                                     : map.put("due", dice.between(0, 9)));
    }
}

struct query {
    object_query asked;

    explicit query(random_generator& dice) {
        const std::array members{member_of(&job::owner), member_of(&job::due),
                                 member_of(&job::weight), member_of(&job::visits),
                                 member_of(&job::title)};
        for (std::size_t left = dice.below(3); left > 0; --left) {
            const struct_member& member = members.at(dice.below(members.size()));
            const value wanted =
                member.absent.as_text() ? value(word(dice)) : value(dice.between(0, 6));
            const auto how =
                static_cast<object_test::relation>(dice.chance(0.4) ? 0 : dice.below(6));
            asked.test = object_test::both(asked.test, object_test::of(member, how, wanted));
        }
        for (std::size_t left = dice.below(3); left > 0; --left)
            asked.order.push_back({members.at(dice.below(members.size())), dice.chance(0.5)});
        if (dice.chance(0.8)) asked.count = dice.below(8);
        asked.check = [](const frozen_object& one) {
            job content;
            return one.read_into(content);
        };
    }
    [[nodiscard]] object_query in(const char* prefix) const {
        object_query out = asked;
        out.prefix = prefix;
        return out;
    }
    [[nodiscard]] std::string by_sorting(const frozen_state& state) const {
        std::vector<frozen_object> all;
        for (const frozen_object one : state.objects(prefixes[1])) {
            if (one.get<job>() && (!asked.test.holds || asked.test.holds(one))) all.push_back(one);
        }
        std::ranges::stable_sort(all, [&](const frozen_object& a, const frozen_object& b) {
            for (const member_order& by : asked.order) {
                const auto order = compare_as_sql(by.member.read(a), by.member.read(b));
                if (std::is_neq(order)) return std::is_lt(order) != by.descends;
            }
            return false;
        });
        std::string out;
        for (std::size_t at = 0; at < std::min(all.size(), asked.count); ++at)
            out += line_of(all[at]);
        return out;
    }
    static std::string line_of(const frozen_object& one) {
        const job content = one.get<job>().value();
        return fmt::format("{} {} {} {} {} {}; ", one.key().substr(one.key().find(':')),
                           content.owner, content.due.value_or(-1), content.weight, content.visits,
                           content.title);
    }
};

// What a live result has reported.
struct followed {
    live_objects result;
    std::string changes = {};
    scoped_subscription hold =
        result
            .on_change([this](const live_change& one) {
                changes += fmt::format("{} {} {} {}; ", to_string(one.what),
                                       one.key.substr(one.key.find(':')), one.from, one.at);
            })
            .value();
};

bool are_ready(const replica& at, std::size_t indexes) {
    const std::vector<index_status> all = at.status()->indexes;
    return all.size() == indexes && std::ranges::all_of(all, &index_status::ready);
}

struct two_members {
    sim::simulation world;
    random_generator dice;
    sim::host& plain;
    sim::host& paged;
    query watched{dice};
    std::deque<followed> live;

    explicit two_members(std::uint64_t seed)
        : world({.seed = seed}), dice(seed), plain(world.add({.name = "a"})),
          paged(world.add({.name = "b", .join = {"sim:a"}, .cache_bytes = seed % 2 * 4'096})) {
        for (sim::host* one : {&plain, &paged}) {
            if (seed % 3 != 0) {
                one->options().conflict_rules =
                    rules::make({{.field = "due", .how = parse_resolver("max").value()},
                                 {.field = "weight", .min = value(0), .max = value(2)}})
                        .value();
            }
            one->start().value();
        }
        world.run_ms(3'000);
        for (int left = 150; left > 0; --left) write_at(plain);
        for (const char* field : {"owner", "due", "weight", "visits"})
            plain->add_index(seed % 4 < 2 ? "i" : "ia:", field).value();
        BOOST_REQUIRE(world.run_until([&] { return are_ready(*paged, 4); }));
        follow();
    }
    void write_at(sim::host& one) {
        const random_generator same(dice.next());
        (void)one->transact([&](transaction& t) {
            for (const char* prefix : prefixes) write(t, prefix, same);
            write(t, "ib:", random_generator(dice.next()));
        });
    }
    void follow() {
        live.clear();
        watched = query(dice);
        for (const sim::host* one : {&plain, &paged}) {
            for (const char* prefix : prefixes)
                live.emplace_back(live_objects(weak_replica(**one), watched.in(prefix)));
        }
        world.run_ms(100);
        compare_live(true);
    }
    // A member sees concurrent writes one after the other, so then the reported changes may differ.
    void compare_live(bool with_changes) {
        const std::string wanted = watched.by_sorting(plain->freeze().value());
        for (const followed& one : live) {
            std::string got;
            one.result.for_each([&](const frozen_object& row) { got += query::line_of(row); })
                .value();
            BOOST_REQUIRE_EQUAL(got, wanted);
            if (with_changes) BOOST_REQUIRE_EQUAL(one.changes, live.front().changes);
        }
        for (followed& one : live) one.changes.clear();
    }
    void compare_find() {
        const query one(dice);
        const std::string wanted = one.by_sorting(plain->freeze().value());
        std::size_t count = 0;
        for (const frozen_object row : plain->freeze()->objects(prefixes[1]))
            count += one.asked.test.surely_holds(row) ? 1 : 0;
        std::optional<std::ptrdiff_t> first_texts;
        for (const sim::host* at : {&plain, &paged}) {
            for (const char* prefix : prefixes) {
                BOOST_REQUIRE_EQUAL(count_objects(weak_replica(**at), one.in(prefix)).value(),
                                    count);
                std::string got;
                result_gaps gaps;
                auto add = [&](const frozen_object& row) { got += query::line_of(row); };
                find_objects(weak_replica(**at), one.in(prefix), add, &gaps).value();
                BOOST_REQUIRE_EQUAL(got, wanted);
                const bool succeeds =
                    find_objects(weak_replica(**at), one.in(prefix), {}).has_value();
                BOOST_REQUIRE_EQUAL(succeeds, gaps.unreadable.empty());
                // An index may rule out a fraction, but no text.
                const auto texts = std::ranges::count(gaps.unreadable, "a value of kind string",
                                                      &unreadable_object::holds);
                BOOST_REQUIRE_EQUAL(texts, first_texts.value_or(texts));
                first_texts = texts;
            }
        }
    }
    void compare_sql() {
        constexpr std::array columns{"owner", "due", "weight", "visits"};
        constexpr std::array relations{"=", "<", ">=", "is not"};
        const char* by = columns.at(dice.below(4));
        const bool has_ties = dice.chance(0.5); // which an index breaks in its own way
        const std::string rest = fmt::format(
            "where {} {} {} order by {} {}{} limit {}",
            dice.chance(0.5) ? by : columns.at(dice.below(4)), relations.at(dice.below(4)),
            dice.chance(0.3) ? "'m'" : std::to_string(dice.below(6)), by,
            dice.chance(0.5) ? "desc" : "", has_ties ? "" : ", key", 1 + dice.below(20));
        auto ask = [&](const sim::host& at, std::string_view what, const char* table) {
            const auto answer = at->sql(fmt::format("select {} from {} {}", what, table, rest));
            BOOST_REQUIRE(answer || answer.error().code == errc::incompatible); // without SQLite
            return answer.value_or(sql_answer());
        };
        BOOST_TEST_INFO_SCOPE(rest);
        BOOST_REQUIRE(ask(paged, "*", "ia") == ask(plain, "*", "ia"));
        BOOST_REQUIRE(ask(paged, "key, notes, json", "n") == ask(plain, "key, notes, json", "n"));
        BOOST_REQUIRE(ask(paged, "count(*)", "ia").rows == ask(plain, "count(*)", "n").rows);
        const std::string what = has_ties ? fmt::format("{} + 0.0", by) : "json";
        BOOST_REQUIRE(ask(paged, what, "ia").rows == ask(plain, what, "n").rows);
    }
};

struct many_jobs {
    static constexpr int count = 3'000;
    sim::simulation world{{}};
    sim::host& a = world.add({.name = "a", .cache_bytes = 64U << 10U});

    many_jobs() {
        a.start().value();
        for (const char* field : {"owner", "due"}) a->add_index("j:", field).value();
        for (int number = 0; number < count; ++number) {
            a->collection<job>("j:")
                .put(fmt::format("j:{:04}", number),
                     {.owner = fmt::format("o{}", number % 500), .due = number * 7 % 1'000})
                .value();
            if (number % 50 == 0) world.run_ms(1);
        }
        world.run_ms(100);
    }
    // How many objects a query of 10 has looked at.
    std::size_t read_by(std::vector<member_order> order, object_test test = {}) {
        std::set<std::string> read;
        object_query asked{"j:", std::move(test), std::move(order), 10};
        asked.test.holds = [&, holds = asked.test.holds](const frozen_object& one) {
            read.emplace(one.key());
            return !holds || holds(one);
        };
        for (member_order& by : asked.order) {
            by.member.read = [&, member = by.member.read](const frozen_object& one) {
                read.emplace(one.key());
                return member(one);
            };
        }
        find_objects(weak_replica(*a), std::move(asked), {}).value();
        return read.size();
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(finding_in_packed_keys)

BOOST_AUTO_TEST_CASE(neither_packing_nor_an_index_changes_an_answer) {
    const std::uint64_t first_seed = tests::in_parts ? 1 + tests::this_turn() % 6 * 4 : 1;
    for (std::uint64_t seed = first_seed; seed < first_seed + (tests::in_parts ? 4 : 24); ++seed) {
        two_members both(seed);
        for (int round = 1; round <= 120; ++round) {
            BOOST_TEST_INFO_SCOPE("seed " << seed << ", round " << round);
            const bool is_concurrent = both.dice.chance(0.3);
            both.write_at(both.dice.chance(0.5) ? both.plain : both.paged);
            for (int left = is_concurrent ? 10 : 0; left > 0; --left)
                both.write_at(left % 2 == 0 ? both.plain : both.paged);
            both.world.run_ms(431); // so that no key expires while a change is on its way
            both.compare_live(!is_concurrent);
            both.compare_find();
            both.compare_sql();
            if (round % 20 != 0) continue;
            both.paged.check_invariants();
            both.live.clear();
            if (round % 40 == 0) {
                both.paged.kill(false);
            } else {
                both.paged.stop().value();
            }
            both.paged.start().value();
            BOOST_REQUIRE(are_ready(*both.paged, 4));
            both.world.run_ms(3'000);
            both.follow();
        }
    }
}

BOOST_FIXTURE_TEST_CASE(a_query_with_a_limit_reads_about_what_it_returns, many_jobs) {
    const member_order by_due = order_by(&job::due).by;
    BOOST_TEST(read_by({}) == 10U);
    BOOST_TEST(read_by({by_due}) <= 12U);
    BOOST_TEST(read_by({order_by(&job::due).descending().by}) <= 12U);
    BOOST_TEST(read_by({by_due, order_by(&job::title).by}) <= 13U);
    BOOST_TEST(read_by({by_due}, (where(&job::owner) == "o7").test) == 6U);
    BOOST_TEST(read_by({order_by(&job::weight).by}) == std::size_t{count});
    // The walk gives up, and a scan finds them.
    const auto last =
        a->collection<job>("j:").find(!(where(&job::due) <= 997), order_by(&job::due), first(4));
    BOOST_TEST(
        (last->size() == 4 && last->front().key == "j:0714" && last->back().key == "j:0857"));
}

BOOST_FIXTURE_TEST_CASE(a_small_collection_is_read_without_the_wide_index, many_jobs) {
    const std::uint64_t before = a->status()->cache->misses;
    const auto found = a->collection<job>("j:001").find(order_by(&job::due).descending(), first(8));
    BOOST_TEST((found->size() == 8 && found->front().key == "j:0019"));
    BOOST_TEST(a->status()->cache->misses - before == 8U); // a walk reads all ten
}

BOOST_FIXTURE_TEST_CASE(readers_of_a_queue_pass_over_few_removed_entries, many_jobs) {
    a.stop().value();
    a.options().cache_bytes = 16U << 20U; // so the hand has no reason to come
    a.start().value();
    for (int number = 0; number < count; ++number) {
        if (number * 7 % 1'000 < 500) a->remove(fmt::format("j:{:04}", number)).value();
    }
    const index_status by_due = a->status()->indexes.at(0);
    BOOST_TEST((by_due.field == "due" && by_due.entries == count / 2));
    BOOST_TEST(by_due.memory_bytes < count / 8 * field_index::entry_bytes);
    a.check_invariants();
}

BOOST_FIXTURE_TEST_CASE(starts_do_not_add_files, many_jobs) {
    auto files = [&] {
        return std::ranges::count_if(a.directory().names(), [](const std::string& name) {
            return name.starts_with("blocks/");
        });
    };
    const auto before = files();
    for (int number = count; number < count + 1'200; ++number) {
        a->map(fmt::format("j:{}", number)).put("due", number).value();
        if (number % 100 != 0) continue;
        a.stop().value();
        a.start().value();
    }
    BOOST_TEST(files() <= before + 6);
}

BOOST_FIXTURE_TEST_CASE(a_live_result_reads_on_when_its_objects_leave, many_jobs) {
    auto jobs = a->collection<job>("j:");
    const auto next = jobs.live(order_by(&job::due), first(2));
    for (int removed = 0; removed < 60; ++removed) {
        const auto now = next.items().value();
        BOOST_REQUIRE((now.size() == 2 && now[0].content.due == removed / 3));
        jobs.remove(now[0].key).value();
    }
}

BOOST_FIXTURE_TEST_CASE(an_index_lies_on_disk_and_is_ready_at_a_start_with_the_same_rules,
                        many_jobs) {
    for (int starts = 0; starts < 2; ++starts) {
        const index_status index = a->status()->indexes.at(0);
        BOOST_TEST((index.ready && index.finds_field && index.entries == count));
        BOOST_TEST(index.memory_bytes < count * field_index::entry_bytes / 10);
        a.stop().value();
        a.start().value();
    }
    a.stop().value();
    a.options().conflict_rules = rules::make({{.field = "due", .min = value(5)}}).value();
    a.start().value();
    BOOST_TEST(!are_ready(*a, 2));
    BOOST_REQUIRE(world.run_until([&] { return are_ready(*a, 2); }));
    a.check_invariants();
    BOOST_TEST(a.count("blocks.rebuilding") == 0U);
}

BOOST_FIXTURE_TEST_CASE(a_scan_decodes_only_the_fields_that_it_reads, many_jobs) {
    a->map("j:0000").put("large", std::string(50'000, 'x')).value(); // so it cannot be flat
    world.run_ms(3'000);
    const frozen_state now = a->freeze().value();
    (*now.objects("j:0001").begin()).with_field("due", {}, [](const stored_fields& all) {
        BOOST_TEST(all.find("due").is_flat());
    });
    const frozen_object one = *now.objects("j:").begin();
    one.with_field("due", {}, [](const stored_fields& all) {
        BOOST_TEST((all.names() == std::vector<std::string_view>{"due"}));
    });
    one.with_fields([](const stored_fields& all) { BOOST_TEST(all.names().size() > 3U); });
}

BOOST_FIXTURE_TEST_CASE(two_threads_read_the_fields_of_one_packed_object, many_jobs) {
    std::vector<frozen_object> all;
    for (frozen_object one : a->freeze().value().objects("j:")) all.push_back(std::move(one));
    auto read_all = [&all] {
        std::vector<std::pair<const value*, value>> out; // a flat record gives a copy
        for (const frozen_object& one : all) {
            one.with_fields([&](const stored_fields& fields) {
                value made;
                const value* due = fields.value_of("due", {}, made);
                out.emplace_back(fields.find("due").is_flat() ? nullptr : due, made);
            });
        }
        return out;
    };
    auto beside = std::async(std::launch::async, read_all);
    BOOST_TEST((read_all() == beside.get()));
}

BOOST_FIXTURE_TEST_CASE(the_status_shows_how_the_cache_is_used, many_jobs) {
    world.run_ms(20'000);
    const cache_status before = a->status()->cache.value();
    std::uint64_t disk_bytes = 0;
    for (const std::string& name : a.directory().names())
        disk_bytes += name.starts_with("blocks/") ? a.directory().contents(name).size() : 0;
    BOOST_TEST(before.disk_bytes == disk_bytes);
    BOOST_TEST((before.hot_bytes > 0 && before.hot_bytes <= before.budget_bytes / 2));
    for (int reads = 0; reads < 3; ++reads)
        BOOST_TEST((a->map("j:0100").get<int>("due").value() == 700));
    for (const char* key : {"j:0200", "j:new"}) a->map(key).put("due", 1).value();
    const cache_status after = a->status()->cache.value();
    BOOST_TEST(after.misses == before.misses + 1);
    BOOST_TEST(after.hits == before.hits + 2);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::paged_find_tests
