#include "bench/support/orders.hpp"
#include "crdt/sequence/sequence_edit.hpp"
#include "replica/state/conflicts.hpp"
#include "replica/state/paging/cold_keys.hpp"
#include "simulator/simulation.hpp"
#include "tests/replica/operations.hpp"
#include "tests/sanitized.hpp"

#include <boost/test/unit_test.hpp>

#include <atomic>
#include <cstdlib>
#include <functional>
#include <malloc.h>
#include <new>

// Clang's TSan has its own operator new, which no program can replace.
#if !WEFT_THREAD_SANITIZER

using namespace weft;
using tests::author;

namespace {
// Of this program, with what each block costs beside itself.
std::atomic<std::int64_t> allocated_bytes = 0;

std::int64_t cost_of(void* block) {
    return block == nullptr ? 0 : static_cast<std::int64_t>(malloc_usable_size(block)) + 8;
}
} // namespace

void* operator new(std::size_t size, const std::nothrow_t& /*how*/) noexcept {
    void* out = std::malloc(size);
    allocated_bytes += cost_of(out);
    return out;
}
void* operator new(std::size_t size) {
    void* out = operator new(size, std::nothrow);
    if (out == nullptr) throw std::bad_alloc();
    return out;
}
void operator delete(void* block) noexcept {
    allocated_bytes -= cost_of(block);
    std::free(block);
}
void operator delete(void* block, std::size_t /*size*/) noexcept { operator delete(block); }
// The address sanitizer's own forms for arrays would not call those above.
void* operator new[](std::size_t size) { return operator new(size); }
void operator delete[](void* block) noexcept { operator delete(block); }
void operator delete[](void* block, std::size_t /*size*/) noexcept { operator delete(block); }

BOOST_AUTO_TEST_SUITE(state_size)

namespace {

constexpr std::size_t objects = 3'000;

// It shares its memory with nothing.
keyspace state_of_orders(bool as_trees) {
    sim::simulation world({.seed = 1});
    sim::host& a = world.add({.name = "a"});
    a.start().value();
    auto orders = a->documents<bench::order>("order:");
    for (std::size_t at = 0; at < objects; ++at) {
        orders.put(bench::order_key(at), bench::order_of(at)).value();
        if (at % 100 == 0) world.run_ms(1);
    }
    keyspace out;
    a->read([&](const keyspace& all) { out = as_trees ? all.whole() : all; }).value();
    return out;
}

// A state that grows by one thing at a time.
struct growing {
    author by{1};

    void apply(std::vector<std::string> path, type_kind kind, action what, value argument = {},
               std::int64_t amount = 0) {
        std::vector<std::string_view> names(path.begin(), path.end());
        operation op;
        op.path = names;
        op.type = {kind};
        op.what = what;
        op.argument = std::move(argument);
        op.amount = amount;
        if (what == action::create) {
            op.extra = std::make_unique<operation_extra>();
            op.extra->spec = {by.id, 0, 100, false};
        }
        by.seen.advance(by.id, by.next);
        by.state.apply(op, {by.id, by.next++}, {by.next}, by.seen, nullptr);
    }
    void set(std::vector<std::string> path, value content) {
        apply(std::move(path), type_kind::lww_register, action::write, std::move(content));
    }
    void insert(std::string key, type_kind kind, const value& content, bool behind = false) {
        item_run run;
        run.kind = kind == type_kind::list ? item_kind::element : item_kind::text;
        std::array<value, 1> element = {content};
        if (kind == type_kind::list) run.values = element;
        if (kind == type_kind::text) run.text = *content.as_text();
        byte_writer out;
        encode_insertion(out, run, behind);
        apply({std::move(key)}, kind, action::insert, value::of_bytes(out.view()));
    }
};

std::string name(std::size_t number) { return "name" + std::to_string(10'000 + number); }
value letters(std::size_t size) { return std::string(size, 'x'); }

struct shape {
    std::string_view what;
    std::function<void(growing&, std::size_t)> put;
};
const std::vector<shape>& shapes() {
    using enum type_kind;
    using enum action;
    static const std::vector<shape> all = {
        {"numbers", [](growing& g, std::size_t i) { g.set({name(i)}, 1); }},
        {"texts of 24 bytes", [](growing& g, std::size_t i) { g.set({name(i)}, letters(24)); }},
        {"texts of 1,000 bytes",
         [](growing& g, std::size_t i) { g.set({name(i)}, letters(1'000)); }},
        {"long keys",
         [](growing& g, std::size_t i) { g.set({name(i) + std::string(200, 'k')}, 1); }},
        {"values that were written over",
         [](growing& g, std::size_t i) {
             for (std::size_t size : {100U, 20U, 60U}) g.set({name(i)}, letters(size));
         }},
        {"counters",
         [](growing& g, std::size_t i) { g.apply({name(i)}, counter, increment, {}, 1); }},
        {"bounded counters",
         [](growing& g, std::size_t i) { g.apply({name(i)}, bounded_counter, create); }},
        {"flags", [](growing& g, std::size_t i) { g.apply({name(i)}, enable_wins_flag, enable); }},
        {"sets of one",
         [](growing& g, std::size_t i) { g.apply({name(i)}, add_wins_set, add, 1); }},
        {"members of a set",
         [](growing& g, std::size_t i) { g.apply({"s"}, add_wins_set, add, name(i)); }},
        {"members of a remove-wins set",
         [](growing& g, std::size_t i) { g.apply({"s"}, remove_wins_set, add, name(i)); }},
        {"maps of one field", [](growing& g, std::size_t i) { g.set({name(i), "field"}, 1); }},
        {"maps in maps", [](growing& g, std::size_t i) { g.set({name(i), "in", "field"}, 1); }},
        {"fields of a map", [](growing& g, std::size_t i) { g.set({"m", name(i)}, 1); }},
        {"maps that lost most fields",
         [](growing& g, std::size_t i) {
             for (std::size_t f = 0; f < 9; ++f) g.set({name(i), name(f)}, 1);
             for (std::size_t f = 0; f < 6; ++f) g.apply({name(i), name(f)}, lww_register, remove);
         }},
        {"short texts to edit",
         [](growing& g, std::size_t i) { g.insert(name(i), type_kind::text, "hello"); }},
        {"a text that was edited everywhere",
         [](growing& g, std::size_t) { g.insert("t", type_kind::text, "hello"); }},
        {"a text that was typed",
         [](growing& g, std::size_t i) { g.insert("t", type_kind::text, letters(100), i > 0); }},
        {"a list of texts",
         [](growing& g, std::size_t i) { g.insert("l", list, letters(100), i > 0); }},
    };
    return all;
}

} // namespace

BOOST_AUTO_TEST_CASE(state_bytes_are_the_memory_of_a_state_within_a_quarter) {
    for (const shape& one : shapes()) {
        growing all;
        std::int64_t before = allocated_bytes;
        for (std::size_t i = 0; i < objects; ++i) one.put(all, i);
        double share = static_cast<double>(all.by.state.state_bytes()) /
                       static_cast<double>(allocated_bytes - before);
        BOOST_TEST((share > 0.75 && share < 1.25), one.what << ": " << share);
        all.by.state.check_invariants();
    }
}

BOOST_AUTO_TEST_CASE(a_flat_order_takes_at_most_450_bytes) {
    keyspace flat = state_of_orders(false);
    const auto counted = static_cast<double>(flat.memory_bytes() - flat.cold()->spared_bytes());
    const std::int64_t before = allocated_bytes;
    flat = {};
    const auto freed = static_cast<double>(before - allocated_bytes);
    BOOST_TEST_MESSAGE("bytes of a flat order: " << freed / objects);
    BOOST_TEST(freed / objects <= 450);
    BOOST_TEST((counted / freed > 0.75 && counted / freed < 1.25), counted / freed);
}

BOOST_AUTO_TEST_CASE(open_conflicts_are_counted_within_a_quarter) {
    keyspace state;
    for (std::size_t i = 0; i < objects; ++i) {
        for (std::uint64_t writer : {1U, 2U}) { // who do not know of each other
            std::string key = name(i);
            std::array<std::string_view, 1> path = {key};
            operation op;
            op.path = path;
            op.type = {type_kind::mv_register};
            op.what = action::write;
            op.argument = value(i);
            state.apply(op, {replica_id{writer}, i + 1}, {i + 1}, {}, nullptr);
        }
    }
    conflict_index open;
    std::int64_t before = allocated_bytes;
    open.load(state, 1);
    BOOST_REQUIRE(open.all().size() == objects);
    double share =
        static_cast<double>(open.state_bytes()) / static_cast<double>(allocated_bytes - before);
    BOOST_TEST((share > 0.75 && share < 1.25), "conflicts: " << share);
    conflict_index::outcome out;
    open.rebuild(keyspace(), 1, out);
    BOOST_TEST(open.state_bytes() == 0U);
}

BOOST_AUTO_TEST_CASE(nothing_is_counted_once_all_is_removed) {
    growing all;
    for (std::size_t i = 0; i < objects; ++i) all.set({name(i), "in", "field"}, letters(100));
    for (std::size_t i = 0; i < objects; ++i) all.apply({name(i)}, type_kind::map, action::remove);
    BOOST_TEST(all.by.state.state_bytes() == 0U);
}

BOOST_AUTO_TEST_CASE(an_order_with_five_lines_allocates_less_than_2800_bytes_as_a_tree) {
    keyspace kept = state_of_orders(true);
    const std::int64_t before = allocated_bytes;
    kept = {};
    const std::int64_t each = (before - allocated_bytes) / std::int64_t{objects};
    BOOST_TEST(each > 1'000, "the state is still shared");
    BOOST_TEST(each < 2'800);
}

BOOST_AUTO_TEST_SUITE_END()

#endif
