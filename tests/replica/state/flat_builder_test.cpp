// A record that is built flat must be what its operations make of a tree, and a put must log the same
// operations either way.
#include "bench/support/orders.hpp"
#include "crdt/sequence/sequence_edit.hpp"
#include "include/weft/weft.hpp"
#include "replica/state/paging/cold_keys.hpp"
#include "replica/state/undo_log.hpp"
#include "simulator/simulation.hpp"
#include "tests/replica/state/built_both_ways.hpp"

#include <boost/test/unit_test.hpp>
#include <fmt/core.h>

#include <deque>
#include <unordered_map>

namespace weft::flat_builder_tests {

using bench::order;

struct postal_address {
    std::string street;
    std::optional<int> floor;
    static constexpr auto weft_fields = std::tuple(field("street", &postal_address::street),
                                                   field("floor", &postal_address::floor));
};
struct customer_file {
    std::string name;
    postal_address home = {};
    std::optional<postal_address> office = {};
    std::vector<order> orders = {};
    std::unordered_map<std::string, int> points = {};
    std::variant<int, postal_address> pickup = {};
    std::set<std::string> tags = {};
    static constexpr auto weft_fields =
        std::tuple(field("name", &customer_file::name), field("home", &customer_file::home),
                   field("office", &customer_file::office), field("orders", &customer_file::orders),
                   field("points", &customer_file::points), field("pickup", &customer_file::pickup),
                   field("tags", &customer_file::tags));
};

namespace {

// The operations of a change that creates a key. Now and then one of them is not for the builder.
class made_up_record {
public:
    made_up_record(random_generator& dice, const std::string& key, replica_id writer)
        : dice_(dice), author_(author_of(writer)), is_document_(dice.chance(0.5)) {
        if (is_document_) {
            add({key, std::string(creations_field)}, type_kind::remove_wins_map, action::create);
            all.back().in_document = false;
        }
        add_map({key});
        if (dice.chance(0.6)) {
            const std::int64_t moment = is_odd() ? 4'000'000'000'000 : never_ms;
            add({key}, type_kind::expiry, action::write, value::of_time_ms(moment));
            all.back().in_document = false;
            std::swap(all.back(), all[is_document_ ? 1 : all.size() - 1]);
        }
        if (is_odd()) std::swap(all[dice.below(all.size())], all[dice.below(all.size())]);
        if (is_odd()) all.back().moment = never_ms;
    }

    std::vector<operation> all;

private:
    using names = std::vector<std::string>;

    bool is_odd() { return dice_.chance(0.03); }
    value any_value() {
        if (dice_.chance(0.5)) return dice_.between(-999, 999);
        return std::string(dice_.below(is_odd() ? 5'000 : 40), 'x');
    }
    void add(names path, type_kind kind, action what, value argument = {}) {
        const names& kept = names_.emplace_back(std::move(path));
        all.push_back(operation_at(views_.emplace_back(kept.begin(), kept.end()), kind, what,
                                   std::move(argument)));
        all.back().in_document = is_document_ != dice_.chance(0.003);
    }
    void add_map(const names& map) {
        const std::uint64_t count = 1 + dice_.below(map.size() == 1 && is_odd() ? 80 : 4);
        for (std::uint64_t number = 0; number < count; ++number) {
            names path = map;
            path.push_back(number == 0 || dice_.chance(0.01) ? "a" : std::to_string(99 - number));
            if (path.size() < 6 && dice_.chance(0.15)) {
                add_map(path);
            } else if (path.size() < 5 && dice_.chance(0.2)) {
                add_list(path);
            } else if (dice_.chance(0.01)) {
                add(path, type_kind::enable_wins_flag, action::enable);
            } else {
                add(path, dice_.chance(0.9) ? type_kind::lww_register : type_kind::mv_register,
                    action::write, any_value());
            }
        }
    }
    void add_list(const names& list) {
        auto name_of = [this](std::uint64_t clock) {
            return object_name(static_cast<std::uint8_t>(type_kind::map), {author_, clock});
        };
        std::vector<value> elements(dice_.below(4));
        for (std::size_t at = 0; at < elements.size(); ++at)
            elements[at] =
                dice_.chance(0.2) ? any_value() : value::of_object(name_of(is_odd() ? 0 : at));
        item_run run;
        run.first.author = author_;
        run.values = elements;
        if (!elements.empty()) run.kind = item_kind::element;
        byte_writer edit;
        encode_insertion(edit, run, false);
        add(list, type_kind::list, action::insert, value::of_bytes(edit.view()));
        for (std::size_t at = 0; at <= elements.size(); ++at) {
            const bool is_map = at < elements.size() && elements[at].as_object();
            if (!dice_.chance(is_map ? 0.9 : 0.02)) continue;
            names path = list;
            path.push_back(name_of(at));
            add_map(path);
        }
    }

    random_generator& dice_;
    author_id author_;
    bool is_document_;
    std::deque<names> names_;
    std::deque<std::vector<std::string_view>> views_;
};

customer_file some_customer(random_generator& dice) {
    auto words = [&] {
        if (dice.chance(0.01)) return std::string("\xFF");
        return std::string(dice.below(dice.chance(0.02) ? 5'000 : 20), 'x');
    };
    customer_file out{.name = words(), .home = {words(), {}}};
    if (dice.chance(0.5)) out.office = {words(), 3};
    if (dice.chance(0.5)) out.pickup = postal_address{words(), {}};
    if (dice.chance(0.1)) out.tags = {"new"};
    for (std::uint64_t left = dice.below(3); left > 0; --left) {
        out.orders.push_back(bench::order_of(left));
        out.orders.back().lines.resize(dice.below(3));
    }
    for (std::uint64_t left = dice.below(4); left > 0; --left) out.points[words()] = 1;
    return out;
}

// Passes writes on to a transaction, but creates no record in one call.
class field_by_field final : public store_access {
public:
    field_by_field(replica& area, transaction& to) : area_(area), to_(to) {}

    result<void> write(operation&& op) override { return to_.apply(std::move(op)); }
    result<void> together(const std::function<result<void>(store_access&)>& what) override {
        return what(*this);
    }
    result<void> read(const std::function<void(const state_view&)>& visitor) const override {
        return area_.read(visitor);
    }

private:
    replica& area_;
    transaction& to_;
};

result<void> put_somehow(const object_scope& in, random_generator& dice, const std::string& key) {
    const customer_file content = some_customer(dice);
    const std::vector<untyped_field> below{{"street", value(content.home.street)}};
    std::vector<untyped_field> fields{{"name", value(content.name)}, {"home", below}};
    if (dice.chance(0.2)) fields.push_back({dice.chance(0.5) ? "name" : "", value(1)});
    switch (dice.below(7)) {
        case 0: return in.untyped(key).put(fields);
        case 1: return in.untyped(key).as(type_id{type_kind::remove_wins_map}).put(fields);
        case 2: return in.remove_wins_map(key).put({{"name", content.name}, {"n", 1}});
        case 3: return in.remove_wins_map(key).put("home", content.home); // not_found if it is new
        case 4: return in.map(key).put(content);
        default: return in.remove_wins_map(key).put(content);
    }
}

struct scope_of_access : object_scope {
    explicit scope_of_access(store_access& to) : object_scope(to, {}) {}
};

// What users and peers can see of some puts.
struct seen_puts {
    std::vector<std::string> answers;
    std::vector<std::string> events;
    std::vector<bytes> runs;
    state_digest digest;
    std::array<std::size_t, 2> flat_keys{}; // at the writer, and at its peer
};

seen_puts put_records(std::uint64_t seed, bool in_one_call) {
    seen_puts out;
    random_generator dice(seed);
    sim::simulation world({.seed = seed});
    sim::host& a = world.add({.name = "a"});
    sim::host& b = world.add({.name = "b", .join = {"sim:a"}});
    a.start().value();
    b.start().value();
    world.run_ms(3'000);
    a->add_index("k", "name").value();
    auto note = [&out](const change_event& what) {
        for (const object_change& one : what.objects)
            out.events.push_back(
                fmt::format("{} {} {} {} {} {} {}", one.key, one.fields.size(), one.what,
                            to_string(one.now), one.key_came, one.may_change_list,
                            one.shown && !one.shown->empty() ? one.shown->front().inserted : 0));
    };
    for (sim::host* one : {&a, &b}) (*one)->subscribe_prefix("k", note).value();
    for (int left = 150; left > 0; --left) {
        const auto done = a->transact([&](transaction& t) -> result<void> {
            for (std::uint64_t puts = 1 + dice.below(2); puts > 0; --puts) {
                const std::string key = "k" + std::to_string(dice.below(400));
                field_by_field slowly(*a.operator->(), t);
                auto put = in_one_call ? put_somehow(t, dice, key)
                                       : put_somehow(scope_of_access(slowly), dice, key);
                if (!put) return put;
                if (dice.chance(0.2)) (void)t.map(key).put("name", "changed at once");
            }
            return dice.chance(0.1) ? fail(errc::outdated, "taken back") : result<void>();
        });
        out.answers.push_back(done ? "" : to_string(done.error()));
        world.run_ms(100);
    }
    a->make_bundle({}, [&](const result<bundle_content>& all) {
        for (const shared_bytes& run : all.value().runs)
            out.runs.emplace_back(run.view.begin(), run.view.end());
    });
    world.run_ms(500);
    for (std::size_t which = 0; sim::host* one : {&a, &b}) {
        const frozen_state now = (*one)->freeze().value();
        const keyspace& state = now.view().objects;
        state.check_invariants();
        BOOST_TEST((which == 0 || state.digest() == out.digest));
        out.digest = state.digest();
        out.flat_keys.at(which++) = state.is_paged() ? state.cold()->flat().records().size() : 0;
    }
    return out;
}

} // namespace

BOOST_AUTO_TEST_SUITE(flat_builder_takes)

BOOST_AUTO_TEST_CASE(seeded_changes_give_the_states_and_reports_of_the_tree) {
    std::size_t built = 0;
    constexpr std::size_t rounds = 80;
    constexpr std::size_t records = 50;
    for (std::uint64_t seed = 1; seed <= rounds; ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        random_generator dice(seed);
        tests::built_both_ways now;
        dot at{replica_id{seed}, 1};
        for (std::size_t number = 0; number < records; ++number) {
            const std::string key = "k" + std::to_string(number);
            made_up_record one(dice, key, at.replica);
            const std::array before{now.trees.state_bytes(), now.flat.state_bytes()};
            now.apply(one.all, at, {1'000 + number}, {});
            BOOST_REQUIRE(now.trees.state_bytes() - before[0] ==
                          now.flat.state_bytes() - before[1]);
            built += now.flat.is_flat(key) ? 1 : 0;
            at.counter += one.all.size();
        }
        now.compare();
    }
    BOOST_TEST(built > rounds * records / 2);
    BOOST_TEST(built < rounds * records * 9 / 10);
}

BOOST_AUTO_TEST_CASE(a_rollback_leaves_nothing_of_a_built_record) {
    random_generator dice(1);
    tests::built_both_ways now;
    std::size_t built = 0;
    for (int left = 200; left > 0; --left) {
        const made_up_record one(dice, "k", replica_id{1});
        undo_log undo;
        built += now.flat.build(one.all, {{replica_id{1}, 1}, {1}}, &undo).empty() ? 0 : 1;
        now.flat.roll_back(std::move(undo));
        BOOST_REQUIRE(now.flat.may_build("k"));
        BOOST_REQUIRE(now.flat.state_bytes() == now.trees.state_bytes());
        now.compare();
    }
    BOOST_TEST(built > 100U);
}

BOOST_AUTO_TEST_CASE(a_put_in_one_call_has_the_same_runs_refusals_and_events) {
    for (std::uint64_t seed = 1; seed <= 2; ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        const seen_puts trees = put_records(seed, false);
        const seen_puts flat = put_records(seed, true);
        BOOST_TEST(flat.answers == trees.answers, boost::test_tools::per_element());
        BOOST_TEST(flat.events == trees.events, boost::test_tools::per_element());
        BOOST_TEST((flat.runs == trees.runs && !flat.runs.empty() && flat.digest == trees.digest));
        BOOST_TEST(std::set(trees.answers.begin(), trees.answers.end()).size() > 4U);
        BOOST_TEST(std::ranges::min(flat.flat_keys) > 40U);
        BOOST_TEST(trees.flat_keys[0] < flat.flat_keys[0] / 2);
    }
}

BOOST_AUTO_TEST_CASE(dictionaries_with_keys_of_their_own_take_little_more_room_than_as_trees) {
    constexpr std::uint64_t limit_bytes = 2'000'000;
    sim::simulation world({});
    sim::host& a =
        world.add({.name = "a", .memory_bytes_max = limit_bytes, .cache_bytes = unlimited_cache});
    a.start().value();
    for (std::size_t number = 0;; ++number) {
        customer_file one;
        for (int at = 0; at < 8; ++at) one.points[fmt::format("{:030}-{}", number, at)] = at;
        if (!a->map(std::to_string(number)).put(one)) break;
        world.run_ms(1);
    }
    BOOST_TEST(a->status()->state_bytes > limit_bytes * 9 / 10);
}

BOOST_AUTO_TEST_CASE(a_run_that_thaws_all_records_stays_within_the_budget) {
    constexpr std::uint64_t budget_bytes = 1'000'000;
    constexpr std::size_t count = 800;
    sim::simulation world({});
    sim::host& a = world.add({.name = "a", .cache_bytes = unlimited_cache});
    sim::host& b = world.add({.name = "b", .join = {"sim:a"}, .cache_bytes = budget_bytes});
    a.start().value();
    b.start().value();
    world.run_ms(3'000);
    for (std::size_t at = 0; at < count; ++at)
        a->map(bench::order_key(at)).put(bench::order_of(at)).value();
    world.run_ms(3'000);

    // Subscribers are told in the step that applies the run.
    std::uint64_t held_bytes = 0;
    b->subscribe_key(bench::order_key(count - 1), [&](const change_event&) {
         held_bytes = b->freeze()->view().objects.evictable_bytes();
     }).value();
    a->transact([](transaction& t) {
         for (std::size_t at = 0; at < count; ++at)
             (void)t.map(bench::order_key(at)).put("seen", 1);
     }).value();
    world.run_ms(3'000);
    BOOST_TEST(b->status()->state_bytes > 2 * budget_bytes);
    BOOST_TEST((held_bytes > 0 && held_bytes < budget_bytes), held_bytes);
}

BOOST_AUTO_TEST_CASE(a_replay_makes_flat_records) {
    sim::simulation world({});
    sim::host& a = world.add({.name = "a"});
    a.start().value();
    for (std::size_t at = 0; at < 3; ++at)
        a->documents<order>("order:").put(bench::order_key(at), bench::order_of(at)).value();
    world.run_ms(1'000);
    a.kill(false);
    a.start().value();
    BOOST_TEST(a->freeze()->view().objects.is_flat(bench::order_key(2)));
    BOOST_TEST((a->map(bench::order_key(2)).get<order>().value() == bench::order_of(2)));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::flat_builder_tests
