// Records that simulated members write are flattened, and must come back as they were.
#include "include/weft/weft.hpp"
#include "replica/state/flat/limits.hpp"
#include "replica/state/flat/record_outline.hpp"
#include "replica/state/paging/cold_keys.hpp"
#include "replica/state/state_image.hpp"
#include "simulator/simulation.hpp"
#include "tests/replica/state/packed_objects.hpp"

#include <boost/test/unit_test.hpp>

#include <map>
#include <set>

namespace weft::flat_tests {
namespace {

value any_value(random_generator& dice) {
    switch (dice.below(9)) {
        case 0: return {};
        case 1: return dice.chance(0.5);
        case 2: return static_cast<std::int64_t>(dice.next());
        case 3: return dice.next() | (std::uint64_t{1} << 63U);
        case 4: return static_cast<double>(dice.between(-99, 99)) / 8;
        case 5: return value::of_time_ms(dice.between(0, 1'900'000'000'000));
        case 6: return value::of_bytes(bytes(dice.below(20), std::byte{0xFF}));
        case 7: return value::of_json(R"({"a":[1,2]})").value();
        default: return std::string(dice.below(200), 'x') + "\xC3\xA9";
    }
}

void write_fields(map_handle map, random_generator& dice, int depth);

void append_element(list_handle<value> list, random_generator& dice, int depth) {
    const std::uint64_t kind = dice.below(depth < 2 ? 5 : 1);
    if (kind == 0) return list.push_back(any_value(dice)).value();
    constexpr std::array kinds{type_kind::map, type_kind::map, type_kind::text, type_kind::list};
    const auto made = list.insert_object(list.size().value(), kinds.at(kind - 1)).value();
    if (kind <= 2 && dice.chance(0.9)) write_fields(made.map(), dice, depth + 1);
    if (kind == 3) made.text().append("in a list").value();
    if (kind == 4) append_element(made.list(), dice, depth + 1);
}

// Each name has one type, because a clash keeps a key in the tree.
void write_fields(map_handle map, random_generator& dice, int depth) {
    for (std::int64_t left = dice.between(1, 3); left > 0; --left) {
        const std::uint64_t type = dice.below(depth < 2 ? 15 : 14);
        const std::string name = "f" + std::to_string(type);
        const auto number = dice.between(1, 5);
        switch (type) {
            case 0: map.mv_register(name).set(any_value(dice)).value(); break;
            case 1: map.counter(name).increment(number - 3).value(); break;
            case 2: map.grow_counter(name).increment(static_cast<unsigned>(number)).value(); break;
            case 3: map.flag(name).enable().value(); break;
            case 4: map.disable_wins_flag(name).enable().value(); break;
            case 5: map.set<std::int64_t>(name).add(number).value(); break;
            case 6:
                map.remove_wins_set(name).add(any_value(dice)).value();
                map.remove_wins_set(name).remove_element(number).value();
                break;
            case 7: map.grow_set(name).add(any_value(dice)).value(); break;
            case 8:
                map.text(name).insert(0, "some words").value();
                map.text(name).format(2, static_cast<std::uint64_t>(number), "bold", true).value();
                break;
            case 9: map.lww_register(name).increment(number).value(); break;
            case 10:
                map.list(name).insert(0, {any_value(dice), number}).value();
                if (number == 1) map.list(name).insert(1, "between").value();
                break;
            case 11:
                for (auto more = number; more > 0; --more)
                    append_element(map.list(name), dice, depth);
                break;
            case 14: write_fields(map.map(name), dice, depth + 1); break;
            default: map.put(name, any_value(dice)).value();
        }
    }
}

std::vector<bytes> image_of(const keyspace& state) {
    std::vector<bytes> out;
    for (image_chunks all(state, 1U << 20U); !all.done();) out.push_back(all.next());
    return out;
}

const flat_keys& flat_part(const keyspace& of) { return of.cold()->flat(); }

// Views of the map at `path` give the same for a tree and a flat record, also for the maps below it.
void compare_views(const keyspace& trees, const keyspace& flat,
                   std::vector<std::string_view> path) {
    const map_view wanted = trees.find_map(path);
    const map_view got = flat.find_map(path);
    BOOST_REQUIRE(static_cast<bool>(got) == static_cast<bool>(wanted) &&
                  got.is_empty() == wanted.is_empty());
    std::size_t fields = 0;
    got.for_each([&](const field_view&) { ++fields; });
    std::optional<unreadable_object> ignored;
    const stored_fields wanted_fields(wanted, path, nullptr, ignored);
    const stored_fields got_fields(got, path, nullptr, ignored);
    wanted.for_each([&](const field_view& one) {
        --fields;
        const field_view other = got.find(one.name());
        BOOST_REQUIRE(other && other.type() == one.type() && other.writes() == one.writes() &&
                      other.written_at() == one.written_at() &&
                      other.entry().value == one.entry().value);
        auto content = [&](const stored_fields& in) {
            value made;
            const value* there = in.value_of(one.name(), {}, made);
            return there == nullptr ? value::absent() : *there;
        };
        BOOST_REQUIRE(content(got_fields) == content(wanted_fields));
        std::vector<std::string_view> below = path;
        below.push_back(one.name());
        if (one.type().kind == type_kind::map) compare_views(trees, flat, below);
        const auto wanted_list = wanted_fields.list(one.name());
        const auto got_list = got_fields.list(one.name());
        BOOST_REQUIRE_EQUAL(got_list.size(), wanted_list.size());
        below.emplace_back();
        for (std::size_t at = 0; at < got_list.size(); ++at) {
            below.back() = wanted_list[at].name();
            BOOST_REQUIRE(got_list[at].name() == below.back() &&
                          got_list[at].item() == wanted_list[at].item() &&
                          got_list[at].names() == wanted_list[at].names());
            if (!below.back().empty()) compare_views(trees, flat, below);
        }
    });
    BOOST_REQUIRE(fields == 0 && !got.find("f") && !got.find("z"));
}

// An outline must give the bytes and the weight that the tree has given. Counts the records that it took.
void compare_outlines(const std::vector<bytes>& image, const keyspace& flattened, std::size_t& maps,
                      std::size_t& documents) {
    record_outline outline;
    expiry_store moments;
    std::string key;
    bool is_taken = false;
    auto compare = [&] {
        const flat_record* wanted = flat_part(flattened).records().find(child_ref{key, {}});
        if (!is_taken || wanted == nullptr) return;
        outline.finish();
        flat_tables tables = flat_part(flattened).tables();
        flat_tables::numbering numbers(tables);
        const std::optional<bytes> got = encode_flat(outline.top(), moments, numbers);
        BOOST_REQUIRE(got && std::ranges::equal(*got, wanted->content()));
        if (moments.empty()) BOOST_REQUIRE(outline.weight().state_bytes == wanted->state_bytes());
        ++(outline.has(type_kind::remove_wins_map) ? documents : maps);
    };
    auto take = [&](image_part&& part) {
        if (part.path.front() != key) {
            compare();
            outline.clear();
            moments = {};
            key = part.path.front();
            is_taken = true;
        }
        if (part.type.kind == type_kind::expiry) {
            moments = part.fragment.as<expiry_store>();
        } else {
            is_taken = is_taken && outline.add(part.path, part.type, part.fragment);
        }
        return result<void>();
    };
    for (const bytes& chunk : image) read_image_chunk(chunk, take).value();
    compare();
}

struct two_members {
    sim::simulation world{{}};
    sim::host& a = world.add({.name = "a"});
    sim::host& b = world.add({.name = "b", .join = {"sim:a"}});

    two_members() {
        a.start().value();
        b.start().value();
        world.run_ms(3'000);
    }
    [[nodiscard]] keyspace flattened() const {
        keyspace out = a->freeze()->view().objects;
        out.flatten();
        out.check_invariants();
        return out;
    }
    [[nodiscard]] bool is_flat(std::string_view key) {
        world.run_ms(500);
        return flat_part(flattened()).find(key).has_value();
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(flat_records, two_members)

BOOST_AUTO_TEST_CASE(seeded_records_of_all_types_come_back_the_same) {
    constexpr std::uint64_t records_at_once = 1'000;
    std::size_t flat = 0;
    std::size_t outlined_maps = 0;
    std::size_t outlined_documents = 0;
    std::set<cell_form> forms;
    for (std::uint64_t seed = 1; flat < 10'000; ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        random_generator dice(seed);
        two_members all;
        // The second member changes some records, after it has seen them.
        for (sim::host* writer : {&all.a, &all.b}) {
            for (std::uint64_t number = 0; number < records_at_once; ++number) {
                if (writer == &all.b && dice.chance(0.8)) continue;
                const std::string key = "k" + std::to_string(number);
                (*writer)
                    ->transact([&](transaction& t) {
                        if (number % 2 == 0) return write_fields(t.map(key), dice, 0);
                        document_handle document = t.remove_wins_map(key);
                        if (writer == &all.a) document.put({{"first", 1}}).value();
                        write_fields(document, dice, 0);
                    })
                    .value();
            }
            all.world.run_ms(1'000);
        }
        // The memory of a text depends on its history, which no image has.
        keyspace tree;
        const auto image = image_of(all.a->freeze()->view().objects);
        for (const bytes& chunk : image)
            read_image_chunk(chunk, paging_tests::tree_loader(tree)).value();

        keyspace state = tree;
        state.flatten();
        state.check_invariants();
        const keyspace& back = state.whole();
        BOOST_REQUIRE(back.resident() == tree.resident());
        BOOST_REQUIRE(image_of(state) == image && image_of(back) == image);
        BOOST_REQUIRE(state.digest() == tree.digest() && back.digest() == tree.digest());
        BOOST_REQUIRE_EQUAL(state.state_bytes(), tree.state_bytes());
        BOOST_REQUIRE_EQUAL(back.state_bytes(), tree.state_bytes());

        compare_outlines(image, state, outlined_maps, outlined_documents);
        keyspace loaded;
        const auto load = part_loader(loaded, {std::make_shared<key_cache>(0)});
        for (const bytes& chunk : image) read_image_chunk(chunk, load).value();
        loaded.check_invariants();
        BOOST_REQUIRE(image_of(loaded) == image && loaded.digest() == tree.digest());
        BOOST_REQUIRE(loaded.state_bytes() == tree.state_bytes() &&
                      loaded.objects() == tree.objects());

        const flat_keys& records = flat_part(state);
        for (const auto& one : records.records()) compare_views(tree, state, {one.key.name()});
        BOOST_REQUIRE_GT(records.records().size(), records_at_once * 9 / 10);
        flat += records.records().size();
        for (std::size_t number = 0; number < records.tables().shapes(); ++number) {
            for (const flat_field& one : *records.tables().shape(number)) forms.insert(one.form);
        }
    }
    BOOST_TEST(forms.size() == 5U);
    BOOST_TEST(std::min(outlined_maps, outlined_documents) > 1'000U);
}

BOOST_AUTO_TEST_CASE(concurrent_writes_keep_a_record_in_the_tree_until_they_are_settled) {
    a->map("k").map("inner").put("n", 1).value();
    b->map("k").map("inner").put("n", 2).value();
    BOOST_TEST(!is_flat("k"));
    a->map("k").map("inner").put("n", 3).value();
    BOOST_TEST(is_flat("k"));
}

BOOST_AUTO_TEST_CASE(a_list_of_objects_is_flat_while_one_replica_only_appends) {
    auto append = [](replica& at, const char* key) {
        auto list = at.map(key).list("l");
        list.insert_object(list.size().value(), type_kind::map)->map().put("n", 1).value();
    };
    for (const char* key : {"moved", "erased", "shared", "appended"}) {
        for (int times = 0; times < 3; ++times) append(*a.operator->(), key);
        BOOST_TEST(is_flat(key));
    }
    a->map("moved").list("l").move(0, 2).value();
    a->map("erased").list("l").erase(1).value();
    append(*b.operator->(), "shared");
    BOOST_TEST((!is_flat("moved") && !is_flat("erased") && !is_flat("shared")));
    BOOST_TEST(is_flat("appended"));
}

BOOST_AUTO_TEST_CASE(a_text_with_erased_items_stays_a_tree) {
    a->map("k").text("t").append("some words").value();
    BOOST_TEST(is_flat("k"));
    a->map("k").text("t").replace(5, 5, "more").value();
    BOOST_TEST(!is_flat("k"));
}

BOOST_AUTO_TEST_CASE(a_key_that_expires_or_has_two_types_stays_a_tree) {
    for (const char* key : {"expires", "clashes"}) a->map(key).put("n", 1).value();
    a->map("expires").expire_after(std::chrono::hours(1)).value();
    b->counter("clashes").increment().value();
    BOOST_TEST((!is_flat("expires") && !is_flat("clashes")));
    a->map("expires").persist().value();
    BOOST_TEST(is_flat("expires"));
}

BOOST_AUTO_TEST_CASE(a_record_beyond_a_limit_stays_a_tree_and_adds_no_shape) {
    for (std::size_t field = 0; field < limits::flat_fields_max; ++field)
        a->map("wide").put(std::to_string(field), 1).value();
    a->map("long").map("a").put("n", 1).value();
    a->map("long").put("text", std::string(limits::flat_record_bytes_max - 100, 'x')).value();
    BOOST_TEST((is_flat("wide") && is_flat("long")));
    a->map("wide").put("more", 1).value();
    a->map("long").put("more", std::string(100, 'x')).value();
    BOOST_TEST((!is_flat("wide") && !is_flat("long")));
    BOOST_TEST(flat_part(flattened()).tables().shapes() == 0U);
}

BOOST_AUTO_TEST_CASE(the_table_of_shapes_is_bounded_by_count_and_by_size) {
    for (const std::size_t name_bytes : {0U, 1'000U}) {
        two_members all;
        auto key = [](std::size_t number) { return "k" + std::to_string(10'000 + number); };
        auto name = [&](std::size_t number) { return key(number) + std::string(name_bytes, 'n'); };
        for (std::size_t number = 0; number < limits::flat_shapes_max + 10; ++number)
            all.a->map(key(number)).put(name(number), 1).value();
        all.a->map("last").put(name(0), 2).value();
        const keyspace state = all.flattened();
        const flat_tables& tables = flat_part(state).tables();
        BOOST_TEST((tables.shapes() == limits::flat_shapes_max) == (name_bytes == 0));
        BOOST_TEST(tables.memory_bytes() < limits::flat_shapes_bytes_max + 1'000);
        BOOST_TEST(flat_part(state).records().size() == tables.shapes() + 1);
        BOOST_TEST(flat_part(state).find("last").has_value());
        BOOST_TEST((image_of(state) == image_of(all.a->freeze()->view().objects)));
    }
}

BOOST_AUTO_TEST_CASE(copies_of_a_state_number_their_new_shapes_apart) {
    for (const char* key : {"k", "unchanged"}) a->map(key).put("first", 1).value();
    const keyspace first = flattened();
    std::map<std::string_view, keyspace> copies{{"left", first}, {"right", first}};
    for (auto& [name, copy] : copies) {
        const std::array<std::string_view, 2> path{"k", name};
        (void)copy.apply(operation_at(path, type_kind::lww_register, action::write, value(1)),
                         {replica_id{hash_of(name)}, 1}, {}, {}, nullptr);
        copy.flatten();
    }
    for (auto& [name, copy] : copies) {
        copy.check_invariants();
        const std::array<std::string_view, 2> path{"k", name};
        BOOST_TEST((flat_part(copy).find("k") && copy.find(path, {}) != nullptr));
        BOOST_TEST(flat_part(copy).tables().shapes() == 2U);
    }
}

BOOST_AUTO_TEST_CASE(the_sweep_packs_flat_records) {
    keyspace state;
    for (std::uint64_t number = 1; number <= 100; ++number) {
        const std::string key = "k" + std::to_string(number);
        const std::array<std::string_view, 3> path{key, "inner", "n"};
        (void)state.apply(operation_at(path, type_kind::lww_register, action::write, value(1)),
                          {replica_id{1}, number}, {}, {}, nullptr);
    }
    const auto image = image_of(state);
    const auto cache = std::make_shared<key_cache>(1U << 20U);
    state.flatten();
    state.evict(cache, flat_part(state).memory_bytes() * 2 / 3, UINT64_MAX, 0);
    BOOST_TEST((!flat_part(state).records().empty() && !state.cold()->table().blocks().empty()));
    state.check_invariants();
    state.evict(cache, 0, UINT64_MAX, 0);
    BOOST_TEST((flat_part(state).records().empty() && state.resident().empty()));
    state.check_invariants();
    BOOST_TEST((image_of(state) == image));
}

BOOST_AUTO_TEST_CASE(a_map_is_flat_at_all_members_if_one_change_has_written_several_fields) {
    replica shop = a->area("shop");
    for (const char* name : {"m", "n"}) shop.map("grown").put(name, 1).value();
    shop.transact([](transaction& t) {
            for (const char* name : {"m", "n"}) (void)t.map("whole").put(name, 1);
        })
        .value();
    world.run_ms(1'000);
    for (sim::host* one : {&a, &b}) {
        const frozen_state now = (*one)->area("shop").freeze().value();
        BOOST_TEST((now.view().objects.is_flat("whole") && !now.view().objects.is_flat("grown")));
    }
}

BOOST_AUTO_TEST_CASE(without_a_budget_the_memory_limit_counts_trees_and_shapes) {
    sim::host& c = world.add({.name = "c", .cluster = "apart", .memory_bytes_max = 64U << 20U});
    c.start().value();
    auto beyond_trees = [&] {
        world.run_ms(100);
        const replica_status now = c->status().value();
        return static_cast<std::int64_t>(now.memory_bytes - now.state_bytes);
    };
    for (int number = 0; number < 100; ++number)
        c->untyped(std::to_string(number))
            .put({{std::string(1'000, 'n') + std::to_string(number), value(1)}, {"m", value(2)}})
            .value();
    BOOST_TEST(beyond_trees() > std::int64_t{limits::flat_shapes_free_bytes} - 3'000);
    for (int number = 0; number < 100; ++number) c->remove(std::to_string(number)).value();
    BOOST_TEST(std::abs(beyond_trees()) < 10'000);
}

BOOST_AUTO_TEST_CASE(areas_that_are_small_only_when_flat_stay_within_the_budget) {
    constexpr std::uint64_t budget_bytes = 400'000;
    sim::host& c = world.add({.name = "c", .cluster = "apart", .cache_bytes = budget_bytes});
    c.start().value();
    for (int area = 0; area < 40; ++area) {
        for (int key = 0; key < 100; ++key) {
            c->area("a" + std::to_string(area))
                .remove_wins_map(std::to_string(key))
                .put({{"a", 1}, {"b", 2}, {"c", 3}, {"d", 4}, {"e", 5}, {"f", 6}})
                .value();
        }
        world.run_ms(100);
    }
    world.run_ms(2'000);
    BOOST_TEST(c->status()->memory_bytes < budget_bytes);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::flat_tests
