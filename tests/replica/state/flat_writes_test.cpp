// A write in place must leave a flat record as the same write leaves a tree.
#include "bench/support/orders.hpp"
#include "include/weft/weft.hpp"
#include "replica/state/change_codec.hpp"
#include "replica/state/paging/cold_keys.hpp"
#include "replica/state/undo_log.hpp"
#include "simulator/simulation.hpp"

#include <boost/test/unit_test.hpp>

#include <map>

namespace weft::flat_write_tests {
namespace {

using bench::order;

// Mostly it overwrites one register: in a record, in a map below it, or in an element of its list.
void edit_some_record(replica& at, random_generator& dice) {
    const std::uint64_t number = dice.below(16);
    const std::string key = "k" + std::to_string(number);
    auto orders = number % 2 == 0 ? at.documents<order>("k") : at.collection<order>("k");
    if (dice.chance(0.02)) return (void)orders.remove(key);
    if (!orders.get(key).value_or(std::nullopt))
        return (void)orders.put(key, bench::order_of(number));
    const std::string words(dice.below(dice.chance(0.03) ? 4'200 : 300), 'x');
    const auto amount = dice.between(-99'999, 99'999);
    if (dice.chance(0.1)) return (void)at.map(key).map("address").put("street", words);
    if (dice.chance(0.05)) return (void)at.map(key).mv_register("tag").set(amount);
    if (dice.chance(0.02)) return (void)at.map(key).lww_register("placed").increment(1);
    (void)orders.update(key, [&](order& one) {
        if (dice.chance(0.3)) one.note = words;
        if (dice.chance(0.5)) one.placed = amount;
        if (dice.chance(0.5) && !one.lines.empty())
            one.lines[dice.below(one.lines.size())].cents = amount;
    });
}

std::vector<shared_bytes> log_of_three_writers(random_generator& dice) {
    sim::simulation world({});
    world.add({.name = "a"}).start().value();
    for (const char* name : {"b", "c"})
        world.add({.name = name, .join = {"sim:a"}}).start().value();
    world.run_ms(3'000);
    for (int left = 500; left > 0; --left) {
        edit_some_record(*world.all()[dice.below(3)]->operator->(), dice);
        if (dice.chance(0.4)) world.run_ms(100);
    }
    std::vector<shared_bytes> out;
    world.at("a")->make_bundle({},
                               [&](const result<bundle_content>& all) { out = all.value().runs; });
    world.run_ms(500);
    return out;
}

struct both_forms {
    keyspace trees;
    keyspace flat;
    std::map<std::string, int> in_place = {}; // how often, by the kind of write

    void compare() const {
        flat.check_invariants(); // it also builds the index again
        BOOST_REQUIRE(flat.whole().resident() == trees.resident() &&
                      flat.digest() == trees.digest());
    }

    void apply(const operation& op, dot at, hlc stamp, const version_vector& causes,
               undo_log* undo) {
        const std::string_view key = op.path.front();
        const bool was_flat = flat.is_flat(key);
        const bool is_first = op.in_document && trees.creations_of(key) != nullptr &&
                              trees.creations_of(key)->newest_beginning(at.replica) == UINT64_MAX;
        auto report = [&](keyspace& state, undo_log* steps) {
            const std::uint64_t before = state.state_bytes();
            const contested out = state.apply(op, at, stamp, causes, steps);
            const bool overwrites = op.what == action::write; // a thawed list has other spare room
            return std::tuple(out.object, out.names, out.came_or_went, out.in_list, out.dropped,
                              state.digest(), overwrites ? state.state_bytes() - before : 0);
        };
        (void)flat.find_record(op.path, op.type); // pins the old form
        const auto got = report(flat, undo);
        const auto wanted = report(trees, nullptr);
        const bool stays_flat = was_flat && flat.is_flat(key);
        BOOST_REQUIRE(std::get<0>(got) == std::get<0>(wanted) && flat.digest() == trees.digest());
        if (!stays_flat) return;
        BOOST_REQUIRE(got == wanted &&
                      *flat.find(op.path, op.type) == *trees.find(op.path, op.type));
        ++in_place["depth " + std::to_string(op.path.size())];
        in_place["new writer"] += is_first ? 1 : 0;
        in_place["local"] += undo != nullptr ? 1 : 0;
    }

    // A fourth replica, which has seen everything, makes the writes of that change, and takes them back.
    void write_and_roll_back(const change_view& like, const version_vector& seen) {
        const keyspace before = trees;
        undo_log undo;
        for (dot at{replica_id{4}, 1}; const operation& op : like.operations) {
            if (op.what != action::write || op.moment != 0 ||
                trees.find(op.path, op.type) == nullptr)
                continue;
            apply(op, at, like.stamp, seen, &undo);
            ++at.counter;
        }
        flat.roll_back(std::move(undo));
        trees = before;
        compare();
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(flat_writes)

BOOST_AUTO_TEST_CASE(three_writers_and_rollbacks_give_the_states_and_conflicts_of_the_tree) {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        random_generator dice(seed);
        const auto cache = std::make_shared<key_cache>(1U << 20U);
        both_forms now;
        now.flat.indexes().emplace_back("k", "placed", nullptr).build(now.flat, 1);
        std::vector<both_forms> frozen;
        std::map<replica_id, version_vector> causes;
        version_vector seen;
        for (const shared_bytes& run : log_of_three_writers(dice)) {
            const run_header header = read_run_header(run.view).value();
            const auto decoded = decode_run(header, run.view).value();
            for (const change_view& change : decoded->changes) {
                for (const auto& e : change.dependencies)
                    causes[header.origin].advance(e.replica, e.counter);
                if (dice.chance(0.1)) now.write_and_roll_back(change, seen);
                now.flat.flatten();
                if (seed == 4 && dice.chance(0.1)) now.flat.evict(cache, 0, 5'000, 0);
                if (seed == 5) now.flat.evict(cache, 0, UINT32_MAX, 0); // each write meets a block
                for (dot at{header.origin, change.first}; const operation& op : change.operations) {
                    now.apply(op, at, change.stamp, causes[header.origin], nullptr);
                    seen.advance(at.replica, at.counter++);
                }
                if (dice.chance(0.05)) frozen.push_back(now);
            }
        }
        frozen.push_back(now);
        for (const both_forms& one : frozen) one.compare();
        for (const char* kind : {"depth 2", "depth 3", "depth 4", "new writer", "local"})
            BOOST_TEST(now.in_place[kind] > 0, kind);
    }
}

BOOST_AUTO_TEST_CASE(updates_frozen_states_undo_and_rollbacks_read_the_same_in_both_forms) {
    for (const bool is_flat : {false, true}) {
        sim::simulation world({});
        sim::host& a = world.add({.name = "a"});
        sim::host& b = world.add({.name = "b", .join = {"sim:a"}});
        a.start().value();
        b.start().value();
        auto thawed_bytes = [](sim::host& at) {
            const frozen_state now = at->freeze().value();
            const cold_keys* cold = now.view().objects.cold();
            return cold == nullptr ? 0 : cold->thawed_bytes();
        };
        auto orders = a->documents<order>("order:");
        const order first = bench::order_of(1);
        orders.put("order:0", first).value(); // an area's first document is a tree
        if (!is_flat) a->remove_wins_map("order:1").put({{"paid", true}}).value();
        orders.put("order:1", first).value();
        world.run_ms(3'000);
        const frozen_state before = a->freeze().value();
        const std::array thawed{thawed_bytes(a), thawed_bytes(b)};

        order wanted = first;
        auto edit = [](order& one) {
            one.note += " and ring twice";
            ++one.lines[3].cents;
        };
        for (sim::host* writer : {&a, &b}) {
            edit(wanted);
            (*writer)->documents<order>("order:").update("order:1", edit).value();
            world.run_ms(500);
            BOOST_TEST((orders.get("order:1").value() == wanted &&
                        b->documents<order>("order:").get("order:1").value() == wanted));
        }
        BOOST_TEST((thawed == std::array{thawed_bytes(a), thawed_bytes(b)}));
        BOOST_TEST(a->freeze()->view().objects.is_flat("order:1") == is_flat);
        BOOST_TEST((before.map("order:1").get<order>().value() == first));

        const auto refused = a->transact([&](transaction& t) -> result<void> {
            t.map("order:1").update<order>(edit).value();
            BOOST_TEST((t.map("order:1").get<order>().value() != wanted));
            return fail(errc::outdated, "no");
        });
        BOOST_TEST((!refused && orders.get("order:1").value() == wanted));

        undo_stack edits(*a.operator->());
        edits.transact("Edit", [&](transaction& t) { return t.map("order:1").update<order>(edit); })
            .value();
        BOOST_TEST((edits.undo()->kept.empty() && orders.get("order:1").value() == wanted));
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::flat_write_tests
