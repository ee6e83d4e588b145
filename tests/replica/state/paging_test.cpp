// Three simulated members write all types concurrently. Their logs are then applied to a plain keyspace, and
// to one that packs or flattens keys at random. No reader may see a difference.
#include "include/weft/weft.hpp"
#include "replica/state/digest_ranges.hpp"
#include "replica/state/paging/cold_keys.hpp"
#include "replica/state/scan_cursor.hpp"
#include "replica/state/state_join.hpp"
#include "replica/state/undo_log.hpp"
#include "simulator/simulation.hpp"
#include "tests/replica/state/packed_objects.hpp"
#include "tests/sim/difference_check.hpp"

#include <boost/test/unit_test.hpp>

namespace weft::paging_tests {
namespace {

using run_list = std::vector<shared_bytes>;

void write_anything(replica& at, random_generator& dice) {
    const std::uint64_t number = dice.below(60);
    const std::string key = "k" + std::to_string(number);
    const auto n = static_cast<int>(dice.below(4));
    const std::string word = "w" + std::to_string(dice.below(3));
    if (dice.chance(0.12)) return (void)at.remove(key);
    if (dice.chance(0.12)) {
        const std::chrono::milliseconds life(dice.between(1, 900));
        (void)at.map(key).expire_after(life);
        (void)at.lww_register(key).expire_after(life);
        (void)at.counter(key).expire_after(life);
        return (void)at.sorted_set(key).expire_after(life);
    }
    auto edit = [&](auto set) { n > 1 ? (void)set.add(word) : (void)set.remove_element(word); };
    auto single = at.lww_register<int>(key);
    switch (dice.chance(0.05) ? dice.below(12) : number % 12) {
        case 0: return (void)single.set(n);
        case 1: return n > 0 ? (void)single.increment(n) : (void)single.set(7);
        case 2: return (void)at.mv_register<int>(key).set(n);
        case 3: return n > 0 ? (void)at.counter(key).increment(n) : (void)at.counter(key).reset();
        case 4: return edit(at.set<std::string>(key));
        case 5: return edit(at.remove_wins_set<std::string>(key));
        case 6: return (void)at.text(key).replace(0, n > 0 ? 0 : 2, n > 0 ? word : "");
        case 7:
            (void)at.map(key).map(word).put("a", n);
            (void)at.map(key).counter("rank").increment();
            return (void)at.map(key).flag("f").enable();
        case 8:
            if (n > 0) return (void)at.remove_wins_map(key).text("t").append(word);
            return (void)at.remove_wins_map(key).put({{"rank", word}});
        case 9: {
            auto list = at.map(key).list("l");
            if (n > 1) return n == 2 ? (void)list.move(0, 1) : (void)list.erase(0);
            if (auto made = list.insert_object(0, type_kind::map)) (void)made->map().put("a", n);
            return;
        }
        case 10:
            for (int left = 8; left > 0; --left)
                (void)at.sorted_set(key).increment(std::to_string(dice.below(30)), n);
            return;
        default:
            if (n > 0) return (void)at.bounded_counter(key).decrement(1);
            return (void)at.bounded_counter(key).create_at_least(0, 9);
    }
}

std::array<run_list, 2> two_logs(random_generator& dice) {
    sim::simulation world({});
    world.add({.name = "a"}).start().value();
    for (const char* name : {"b", "c"})
        world.add({.name = name, .join = {"sim:a"}}).start().value();
    world.run_ms(3'000);
    for (int writes = 1; writes <= 1'000; ++writes) {
        write_anything(*world.all()[dice.below(3)]->operator->(), dice);
        if (writes % 40 == 0) world.run_ms(dice.between(0, 100));
    }
    std::array<run_list, 2> out;
    world.at("a")->make_bundle(
        {}, [&](const result<bundle_content>& all) { out[0] = all.value().runs; });
    world.at("b")->make_bundle(
        {}, [&](const result<bundle_content>& all) { out[1] = all.value().runs; });
    world.run_ms(500);
    return out;
}

std::vector<bytes> chunks_of(const keyspace& state, std::size_t size = 1U << 20U) {
    std::vector<bytes> out;
    for (image_chunks all(state, size); !all.done();) out.push_back(all.next());
    return out;
}

struct twin_states {
    keyspace plain;
    keyspace paged;
    version_vector seen;

    void compare() const {
        paged.check_invariants();
        BOOST_REQUIRE(chunks_of(paged) == chunks_of(plain) &&
                      chunks_of(paged.whole()) == chunks_of(plain));
        keyspace loaded;
        for (const bytes& chunk : chunks_of(paged, 100)) {
            read_image_chunk(chunk, [&](image_part&& part) {
                return load_received(loaded, seen, std::move(part));
            }).value();
        }
        BOOST_REQUIRE(loaded.digest() == plain.digest());
        key_cursor walk(paged);
        auto next_object = [&] {
            while (walk && walk->key.type().kind == type_kind::expiry) ++walk;
            return static_cast<bool>(walk);
        };
        for (const child_entry& one : plain.root().children()) {
            if (one.key.type().kind == type_kind::expiry)
                continue; // the other may have it as a timer
            BOOST_REQUIRE(next_object() && walk->key == one.key);
            const std::string_view key = one.key.name();
            const read_scope pins(paged);
            BOOST_REQUIRE(walk->value == one.value &&
                          *paged.root_of(key).children().find(one.key) == one.value);
            BOOST_REQUIRE(paged.moments_of(key) == plain.moments_of(key) &&
                          paged.order_of(key).size() == plain.order_of(key).size());
            ++walk;
        }
        BOOST_REQUIRE(!next_object());
    }

    void compare_walks(random_generator& dice) const {
        const std::string first = "k" + std::to_string(dice.below(60));
        const std::size_t count = dice.below(40);
        BOOST_REQUIRE(paged.keys_from(first, count) == plain.keys_from(first, count));
        std::vector<std::string> all = plain.keys_from("", SIZE_MAX);
        const std::string any = paged.any_key(dice.next());
        BOOST_REQUIRE(all.empty() ? any.empty() : std::ranges::binary_search(all, any));
        for (std::string key = "\xFF"; !(key = paged.key_before(key)).empty(); all.pop_back())
            BOOST_REQUIRE(!all.empty() && key == all.back());
        BOOST_REQUIRE(all.empty());

        auto scanned = [&](const keyspace& state) {
            std::vector<std::pair<std::string, object>> out;
            for (scan_cursor at(state, first, "k7"); at; ++at) {
                if (at->type().kind != type_kind::expiry)
                    out.emplace_back(at->key(), at->entry().value);
            }
            return out;
        };
        BOOST_REQUIRE(scanned(paged) == scanned(plain));

        auto digests = [&](const keyspace& state) {
            digest_count counted(state, {{"", first}, {first, "k6"}, {"k6", ""}}, 4);
            while (!counted.done()) counted.step(1 + dice.below(20));
            return counted.take();
        };
        BOOST_REQUIRE(digests(paged) == digests(plain));
    }

    [[nodiscard]] state_image image_of(const keyspace& state) const {
        state_image out{{}, state};
        out.header.objects = state.stored_objects();
        out.header.digest = state.digest();
        for (const auto& e : seen.entries())
            out.header.origins.push_back({e.replica, e.counter, {}, {}});
        return out;
    }

    void apply(const operation& op, dot at, hlc stamp, const version_vector& causes) {
        auto report = [&](keyspace& state) {
            const contested out = state.apply(op, at, stamp, causes, nullptr);
            return std::tuple(out.object, out.names, out.flipped, out.came_or_went, out.dropped,
                              state.digest(), state.objects(), state.expiries().size());
        };
        BOOST_REQUIRE(report(plain) == report(paged));
        seen.advance(at.replica, at.counter);
    }

    void pass_time(std::int64_t now_ms) {
        auto flips = [&](keyspace& state) {
            std::vector<std::string> out;
            state.hide_upto(now_ms, [&](std::string_view key, bool) { out.emplace_back(key); });
            return out;
        };
        BOOST_REQUIRE(flips(plain) == flips(paged));
    }

    void remove_and_roll_back(std::string_view key) {
        undo_log undo;
        for (type_id type : paged.types_at({&key, 1})) {
            if (type.kind == type_kind::bounded_counter) continue;
            operation op;
            op.path = {&key, 1};
            op.type = type;
            op.what = action::remove;
            (void)paged.apply(op, {replica_id{1}, 1}, {}, seen, &undo);
        }
        paged.roll_back(std::move(undo));
    }
};

// How likely a state does these after a change.
struct paging_chances {
    double evicts = 0.1;
    double flattens = 0;
    double unpacks = 0;
};

// Gives copies from along the way.
std::vector<twin_states> replay(const run_list& log, random_generator& dice,
                                const paging_chances& chances = {}) {
    const auto cache = std::make_shared<key_cache>(std::uint64_t{512} << dice.below(9));
    twin_states now;
    std::vector<twin_states> copies;
    std::map<replica_id, version_vector> causes;
    field_index& index = now.paged.indexes().emplace_back("k", "rank", nullptr);
    for (const shared_bytes& run : log) {
        const run_header header = read_run_header(run.view).value();
        const auto decoded = decode_run(header, run.view).value();
        for (const change_view& change : decoded->changes) {
            for (const auto& e : change.dependencies)
                causes[header.origin].advance(e.replica, e.counter);
            for (std::uint64_t counter = change.first; const operation& op : change.operations)
                now.apply(op, {header.origin, counter++}, change.stamp, causes[header.origin]);
            now.pass_time(static_cast<std::int64_t>(change.stamp.ms())); // it also steps back
            if (dice.chance(0.1)) now.remove_and_roll_back("k" + std::to_string(dice.below(60)));
            if (dice.chance(chances.evicts)) now.paged.evict(cache, 0, dice.below(30'000), 0);
            if (dice.chance(chances.flattens)) now.paged.flatten();
            if (chances.unpacks > 0 && dice.chance(chances.unpacks) && now.paged.packs_keys())
                now.paged.unpack(dice.below(60'000));
        }
        if (now.paged.objects() > 10) index.build(now.paged, 2);
        if (dice.chance(0.1)) copies.push_back(now);
    }
    copies.push_back(now);
    return copies;
}

// Gives how many objects of the result are packed.
std::size_t compare_joins(const twin_states& mine, const twin_states& theirs,
                          random_generator& dice) {
    state_join plain({mine.plain, mine.seen}, {theirs.plain, theirs.seen});
    plain.step(SIZE_MAX);
    const std::size_t large = dice.chance(0.5) ? 2 : state_join::large_entries;
    state_join paged({mine.paged, mine.seen}, {theirs.paged, theirs.seen}, large,
                     {std::make_shared<key_cache>(512 * dice.below(20))});
    while (!paged.done()) paged.step(1 + dice.below(20));
    const twin_states both{plain.take(), paged.take(), {}};
    both.paged.check_invariants();
    BOOST_REQUIRE(chunks_of(both.paged) == chunks_of(both.plain) &&
                  both.paged.objects() == both.plain.objects() &&
                  paged.changed() == plain.changed());
    return packed_objects(both.paged);
}

void compare_differences(const twin_states& mine, const twin_states& theirs, std::uint64_t salt) {
    sim::difference_trial paged(mine.image_of(mine.paged), theirs.image_of(theirs.paged), mine.seen,
                                salt);
    BOOST_REQUIRE_EQUAL(paged.problem(theirs.image_of(theirs.plain)), "");
}

// A loader packs most keys beyond its budget. Gives how many objects are cold.
std::size_t compare_loads(const std::vector<bytes>& chunks, random_generator& dice) {
    const std::string unwanted = dice.chance(0.7) ? "" : "k" + std::to_string(dice.below(6));
    auto is_wanted = [&](std::string_view key) {
        return unwanted.empty() || !key.starts_with(unwanted);
    };
    auto totals = [](const keyspace& of) {
        return std::tuple(of.digest(), of.state_bytes(), of.objects(), of.expiries().size(),
                          of.expiries().had_carried(), of.may_hold_level_4(), of.may_hold_sums());
    };
    std::size_t packed = 0;
    for (const paging& pages :
         {paging(), paging{std::make_shared<key_cache>(512 * dice.below(20))}}) {
        twin_states both;
        const auto load = part_loader(both.paged, pages, is_wanted);
        auto load_part = [&](image_part&& part) {
            return is_wanted(part.path.front())
                       ? paging_tests::tree_loader(both.plain)(std::move(part))
                       : result<void>();
        };
        for (const bytes& chunk : chunks) {
            read_image_chunk(chunk, load).value();
            read_image_chunk(chunk, load_part).value();
        }
        packed = packed_objects(both.paged);
        BOOST_REQUIRE(totals(both.paged) == totals(both.plain));
        both.paged.check_invariants();
        BOOST_REQUIRE(chunks_of(both.paged) == chunks_of(both.plain));
        both.pass_time(never_ms - 1);
    }
    return packed;
}

struct packing_member {
    sim::simulation world{{}};
    sim::host& a =
        world.add({.name = "a", .memory_bytes_max = 1U << 20U, .cache_bytes = 64U << 10U});

    packing_member() { a.start().value(); }
    bool is_packed(std::string_view key) {
        return a->freeze()->view().objects.decoded(key) != nullptr;
    }
    void fill(const std::string& area) {
        for (int number = 1'000; number < 2'500; ++number) {
            a->area(area)
                .map("k" + std::to_string(number))
                .put("text", std::string(900, 'x'))
                .value();
            if (number % 50 == 0) world.run_ms(1);
        }
        world.run_ms(2'000);
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(paging)

BOOST_AUTO_TEST_CASE(packing_cannot_be_observed) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        random_generator dice(seed);
        const auto logs = two_logs(dice);
        const auto others = replay(logs[1], dice);
        std::size_t packed = 0;
        std::size_t packed_by_joins = 0;
        for (const twin_states& mine : replay(logs[0], dice)) {
            const twin_states& theirs = others[dice.below(others.size())];
            mine.compare();
            theirs.compare();
            mine.compare_walks(dice);
            packed_by_joins += compare_joins(mine, theirs, dice);
            compare_differences(mine, theirs, dice.next());
            packed += packed_objects(mine.paged);
        }
        BOOST_TEST((packed > 0U && packed_by_joins > 0U));
    }
}

BOOST_AUTO_TEST_CASE(flattening_cannot_be_observed) {
    constexpr std::array<paging_chances, 4> all{{{0, 1}, {0.1, 1}, {0.02, 0.02}, {0.1, 0, 0.1}}};
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        random_generator dice(seed);
        const paging_chances& chances = all.at(seed % all.size());
        const auto logs = two_logs(dice);
        const auto others = replay(logs[1], dice, chances);
        std::size_t flat = 0;
        std::size_t blocks = 0;
        for (const twin_states& mine : replay(logs[0], dice, chances)) {
            const twin_states& theirs = others[dice.below(others.size())];
            mine.compare();
            mine.compare_walks(dice);
            (void)compare_joins(mine, theirs, dice);
            compare_differences(mine, theirs, dice.next());
            if (!mine.paged.is_paged()) continue;
            flat += mine.paged.cold()->flat().records().size();
            blocks += mine.paged.cold()->table().blocks().size();
        }
        BOOST_TEST((flat > 0U && (blocks > 0U) == (chances.evicts > 0)));
    }
}

BOOST_AUTO_TEST_CASE(a_load_beyond_the_budget_gives_the_same_state) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        random_generator dice(seed);
        std::size_t packed = 0;
        for (const twin_states& one : replay(two_logs(dice)[0], dice)) {
            for (const std::size_t chunk_bytes : {1'000U, 4'000U, 1U << 20U})
                packed += compare_loads(chunks_of(one.plain, chunk_bytes), dice);
        }
        BOOST_TEST(packed > 0U);
    }
}

BOOST_AUTO_TEST_CASE(a_load_beyond_the_budget_joins_parts_that_are_out_of_order) {
    random_generator dice(1);
    for (int round = 0; round < 200; ++round) {
        BOOST_TEST_INFO_SCOPE("round " << round);
        bytes chunk;
        for (std::uint64_t counter = 1; counter <= 60; ++counter) {
            const std::string key = "k" + std::to_string(10 + counter / 4 + dice.below(3));
            const std::string field(1, static_cast<char>('a' + dice.below(3)));
            const std::array<std::string_view, 2> path{key, field};
            keyspace alone;
            (void)alone.apply(
                operation_at(path, type_kind::lww_register, action::write, value(round)),
                {replica_id{counter}, 1}, {}, {}, nullptr);
            std::ranges::copy(chunks_of(alone).at(0), std::back_inserter(chunk));
        }
        (void)compare_loads({chunk, chunk}, dice);
    }
}

BOOST_AUTO_TEST_CASE(a_job_packs_only_a_state_that_does_not_fit) {
    constexpr std::uint64_t budget_bytes = 2U << 20U;
    keyspace source;
    auto loaded = [&] {
        keyspace out;
        const auto load = part_loader(out, {std::make_shared<key_cache>(budget_bytes)});
        for (const bytes& chunk : chunks_of(source, 10'000)) {
            read_image_chunk(chunk, load).value();
            BOOST_REQUIRE(out.evictable_bytes() <= budget_bytes / 2 + 2'000);
        }
        BOOST_REQUIRE(out.digest() == source.digest());
        return out;
    };
    auto grow_to = [&, counter = std::uint64_t{0}](std::uint64_t state_bytes) mutable {
        while (source.state_bytes() < state_bytes) {
            const std::string key = "k" + std::to_string(++counter);
            const std::string_view name = key;
            (void)source.apply(operation_at({&name, 1}, type_kind::lww_register, action::write,
                                            value(std::string(900, 'x'))),
                               {replica_id{1}, counter}, {}, {}, nullptr);
        }
    };
    grow_to(budget_bytes / 3);
    BOOST_TEST(!loaded().is_paged());
    grow_to(3 * budget_bytes);
    const keyspace large = loaded();
    BOOST_TEST(large.evictable_bytes() <= budget_bytes / 4 + 2'000);
    // An eviction would have begun with older keys, so most of these have never been in the tree.
    BOOST_TEST(std::ranges::count_if(large.keys_from("k99", 10), [&](const auto& key) {
                   return large.decoded(key) != nullptr;
               }) >= 7);
}

BOOST_FIXTURE_TEST_CASE(areas_hold_more_than_the_memory_limit_also_after_a_start, packing_member) {
    fill("");
    a->snapshot([](const auto& done) { BOOST_TEST(done.has_value()); });
    fill("shop");
    for (int starts = 0; starts < 2; ++starts) {
        BOOST_TEST(a->status()->state_bytes > 1'500'000U);
        BOOST_TEST(a->area("shop").keys("k")->size() == 1'500U);
        BOOST_TEST((is_packed("k1000") && a->status()->memory_bytes < 400'000U));
        a.stop().value();
        a.start().value();
    }
}

BOOST_FIXTURE_TEST_CASE(keys_and_objects_of_a_frozen_state_outlive_their_loop, packing_member) {
    fill("");
    const frozen_state before = a->freeze().value();
    std::vector<std::string_view> keys;
    for (const frozen_object one : before.objects("k1", "k1499")) keys.push_back(one.key());
    const frozen_object kept = *before.between("k1200", "").begin();
    a->remove("k1200").value();
    a.stop().value();
    BOOST_TEST((keys.size() == 500 && keys.front() == "k1500" && keys.back() == "k1999"));
    BOOST_TEST(
        (before.size() == 1'500 && kept.field<std::string>("text") == std::string(900, 'x')));
}

BOOST_FIXTURE_TEST_CASE(a_large_key_is_packed_only_after_a_minute_without_writes, packing_member) {
    fill("");
    a->map("large").put("text", std::string(large_key_bytes, 'x')).value();
    fill("");
    BOOST_TEST(!is_packed("large"));
    world.run_ms(large_key_stays_ms + 3'000);
    BOOST_TEST(is_packed("large"));
}

BOOST_FIXTURE_TEST_CASE(removed_keys_free_their_memory_and_their_budget, packing_member) {
    a.directory().overwrite("other", bytes(36'000'000)); // so the blocks stay in memory
    a.directory().limit_to(40'000'000);
    a->map("large").put("text", std::string(2 * large_key_bytes, 'x')).value();
    world.run_ms(100);
    a->remove("large").value();
    fill("");
    const std::uint64_t full = a->status()->memory_bytes;
    BOOST_TEST(full < 200'000U);
    for (int number = 1'000; number < 1'500; ++number)
        a->remove("k" + std::to_string(number)).value();
    world.run_ms(1);
    BOOST_TEST(a->status()->memory_bytes < full - 10'000);
}

BOOST_FIXTURE_TEST_CASE(a_closed_area_does_not_count_as_if_it_were_unpacked, packing_member) {
    fill("shop");
    world.run_ms(120'000);
    BOOST_TEST(a->counter("new").increment().has_value());
}

BOOST_FIXTURE_TEST_CASE(keys_are_packed_before_a_limit_below_the_budget_refuses_writes,
                        packing_member) {
    a.stop().value();
    a.options().cache_bytes = 8U << 20U;
    a.start().value();
    a->map("large").put("text", std::string(600'000, 'x')).value();
    a->map("large").expire_after(std::chrono::hours(1)).value();
    fill("");
    BOOST_TEST(a->status()->state_bytes > 1'500'000U);
}

BOOST_FIXTURE_TEST_CASE(packed_keys_that_expire_reserve_their_memory, packing_member) {
    auto write = [&](int number) {
        auto one = a->lww_register<std::string>("k" + std::to_string(number));
        auto done = one.set(std::string(4'000, 'x'));
        if (done) (void)one.expire_after(std::chrono::seconds(30));
        world.run_ms(1);
        return done;
    };
    int taken = 0;
    while (taken < 1'000 && write(taken)) ++taken;
    BOOST_TEST((taken > 200 && taken < 270 && is_packed("k0")), taken);
    const std::uint64_t full_bytes = a->status()->memory_bytes;
    BOOST_TEST(write(taken).error().detail.find("Keys that expire") != std::string::npos);
    a.stop().value();
    a.start().value();
    BOOST_TEST(a->status()->memory_bytes > full_bytes * 9 / 10);
    world.run_ms(40'000);
    BOOST_TEST(a->status()->memory_bytes < 50'000U);
    BOOST_TEST(write(0).has_value());
}

BOOST_AUTO_TEST_CASE(small_areas_close_early_when_they_take_too_much_memory) {
    sim::simulation world({});
    sim::host& a = world.add({.name = "a", .cache_bytes = 64U << 20U});
    a.start().value();
    const std::string content(1'000'000, 'x');
    auto file_of = [&](int area) {
        return a->area("shop" + std::to_string(area)).lww_register<std::string>("file");
    };
    for (int area = 0; area < 60; ++area) {
        file_of(area).set(content).value();
        world.run_ms(30);
        BOOST_REQUIRE_LT(a->status()->areas.open, 45U);
    }
    BOOST_TEST(a->status()->areas.open > 25U);
    BOOST_TEST((file_of(0).get() == content));

    std::vector<register_handle<std::string>> held;
    for (int area = 1; area < 60; ++area) (void)held.emplace_back(file_of(area)).get();
    (void)file_of(0).get();
    world.run_ms(1'000);
    BOOST_TEST(a->status()->areas.open == 60U); // those that cannot close push out no other
}

BOOST_FIXTURE_TEST_CASE(reads_unpack_a_key_and_the_root_only_once, packing_member) {
    fill("");
    a->read([](const state_view& now) {
         const map_store* first = &now.objects.root_of("k1000");
         for (int number = 1'001; number < 1'200; ++number)
             (void)now.objects.root_of("k" + std::to_string(number));
         BOOST_TEST(&now.objects.root_of("k1000") == first);
     }).value();
    a->read([](const state_view& now) { (void)now.objects.root(); }).value();
    const frozen_state one = a->freeze().value();
    const frozen_state other = a->freeze().value();
    BOOST_TEST(&one.view().objects.root() == &other.view().objects.root());
    a->counter("new").increment().value();
    BOOST_TEST(a->freeze()->view().objects.root().find({"new", {type_kind::counter}}) != nullptr);
}

BOOST_FIXTURE_TEST_CASE(unconfirmed_changes_are_reported_after_a_start_from_a_checkpoint,
                        packing_member) {
    sim::host& b = world.add({.name = "b", .join = {"sim:a"}});
    b.start().value();
    world.run_ms(3'000);
    b.stop().value();
    fill("");
    a.stop().value();
    a.start().value();
    const missing_part unsafe = a->status()->only_here;
    BOOST_TEST((unsafe.changes >= 1'500 && unsafe.bytes > 0));
}

BOOST_FIXTURE_TEST_CASE(a_run_that_goes_round_its_keys_unpacks_each_of_them_once, packing_member) {
    fill("");
    sim::host& b = world.add({.name = "b", .join = {"sim:a"}});
    b.start().value();
    world.run_ms(5'000);
    auto work = [&] { return a->freeze()->view().objects.cold()->work(); };
    const std::uint64_t before = work();
    b->transact([](transaction& t) {
         for (int turn = 0; turn < 2'000; ++turn)
             (void)t.map("k" + std::to_string(1'000 + (turn % 100))).put("n", turn);
     }).value();
    world.run_ms(500);
    BOOST_TEST((work() > before + 4'000 && work() < before + 20'000), work() - before);
}

BOOST_FIXTURE_TEST_CASE(a_packed_area_closes_however_large_it_is, packing_member) {
    const std::string content(100'000, 'x');
    auto file_at = [&](int number) {
        return a->area("shop").lww_register<std::string>("file" + std::to_string(number));
    };
    for (int number = 0; number < 60; ++number) {
        file_at(number).set(content).value();
        world.run_ms(50);
    }
    BOOST_REQUIRE_GT(a->area("shop").status()->state_bytes, limits::area_stays_bytes);
    world.run_ms(2 * limits::area_idle_ms);
    BOOST_TEST(a->status()->areas.open == 0U);
    a.stop().value();
    a.start().value();
    BOOST_TEST(a->status()->areas.open == 0U);
    BOOST_TEST((file_at(7).get() == content));
}

// Else the audit trail would depend on the budget, if the rules changed while the area is closed.
BOOST_FIXTURE_TEST_CASE(a_large_area_with_a_conflict_stays_open, packing_member) {
    sim::host& b = world.add({.name = "b", .join = {"sim:a"}});
    b.start().value();
    for (int number = 0; number < 60; ++number) {
        a->area("shop").map(std::to_string(number)).put("text", std::string(100'000, 'x')).value();
        world.run_ms(50);
    }
    world.isolate(b);
    a->area("shop").mv_register<int>("price").set(1).value();
    b->area("shop").mv_register<int>("price").set(2).value();
    world.heal();
    world.run_ms(4 * limits::area_idle_ms);
    BOOST_TEST(a->status()->areas.open == 1U);
    a.stop().value();
    a.start().value();
    BOOST_TEST(a->status()->areas.open == 1U);
    BOOST_TEST(a->area("shop").status()->conflicts == 1U);
}

BOOST_AUTO_TEST_CASE(a_decided_conflict_of_a_packed_key_takes_little_memory) {
    constexpr std::size_t tiles = 2'000;
    sim::simulation world({});
    sim::host& a = world.add({.name = "a", .cache_bytes = 64U << 10U});
    a.options().conflict_rules =
        rules::make({rule{.key = "tile:*", .how = parse_resolver("max").value()}}).value();
    a.start().value();
    sim::host& b = world.add({.name = "b", .join = {"sim:a"}});
    b.start().value();
    world.run_ms(3'000);
    world.isolate(b);
    for (std::size_t number = 0; number < tiles; ++number) {
        const std::string key = "tile:" + std::to_string(number);
        a->lww_register<std::string>(key).set(std::string(1'024, 'z')).value();
        b->lww_register<std::string>(key).set(std::string(1'024, 'b')).value();
    }
    world.heal();
    BOOST_REQUIRE(world.run_until([&] { return world.equal(); }, 120'000));
    for (const bool has_restarted : {false, true}) {
        BOOST_TEST_INFO_SCOPE("restarted: " << has_restarted);
        world.run_ms(5'000);
        BOOST_TEST(a->status()->conflicts == tiles);
        BOOST_TEST(a->status()->memory_bytes < 200 * tiles);
        BOOST_TEST((a->lww_register<std::string>("tile:7").get() == std::string(1'024, 'z')));
        a.kill(false);
        a.start().value();
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::paging_tests
