// What a transaction costs through an undo_stack, beside the same transaction without one.
#include "bench/support/orders.hpp"
#include "bench/support/support.hpp"
#include "replica/undo/undo_stack.hpp"

#include <functional>
#include <string>
#include <vector>

using namespace weft;

namespace {

constexpr std::size_t text_bytes = 1'000'000;
constexpr std::size_t known_orders = 1'000;

// `side` begins each key, and `turn` counts the transactions of that side.
using work = std::function<void(transaction&, const std::string& side, std::size_t turn)>;

void fill(replica& into, const std::string& side) {
    into.text(side + "text").append(std::string(text_bytes, 'x')).value();
    for (std::size_t at = 0; at < known_orders; ++at)
        into.remove_wins_map(side + bench::order_key(at)).put(bench::order_of(at)).value();
}

// Both sides take turns. The ratio is the median of the rounds.
void recorded(benchmark::State& state, const work& one) {
    constexpr std::size_t rounds = 15;
    const std::size_t each = bench::sized(1'000);
    const bench::scratch place;
    auto member = bench::open(place, "a", bench::plain());
    const std::string plain_side = "p:";
    const std::string recorded_side = "r:";
    fill(*member, plain_side);
    fill(*member, recorded_side);
    undo_stack edits(*member);
    std::vector<double> plain_us;
    std::vector<double> ratios;
    auto time_us = [&](std::size_t round, const std::string& side, const auto& transact) {
        const auto began = bench::clock::now();
        for (std::size_t turn = round * each; turn < (round + 1) * each; ++turn)
            transact([&](transaction& t) { one(t, side, turn); }).value();
        return 1e6 * bench::seconds_since(began) / static_cast<double>(each);
    };
    for ([[maybe_unused]] auto _ : state) {
        for (std::size_t round = 0; round < rounds; ++round) {
            plain_us.push_back(time_us(
                round, plain_side, [&](const auto& change) { return member->transact(change); }));
            ratios.push_back(
                time_us(round, recorded_side,
                        [&](const auto& change) { return edits.transact("Edit", change); }) /
                plain_us.back());
        }
    }
    state.counters["plain_us"] = bench::quantile(plain_us, 0.5);
    state.counters["recorded_by_plain"] = bench::quantile(ratios, 0.5);
}

std::string known_order(const std::string& side, std::size_t turn) {
    return side + bench::order_key(turn % known_orders);
}
std::size_t place_in_text(std::size_t turn) {
    return (turn / 20 * 7'919 % (text_bytes / 2)) + (turn % 20);
}

void write_register(transaction& t, const std::string& side, std::size_t turn) {
    t.lww_register<std::size_t>(side + std::to_string(turn % known_orders)).set(turn).value();
}
void write_field(transaction& t, const std::string& side, std::size_t turn) {
    t.map(known_order(side, turn)).put("placed", turn).value();
}
void increment(transaction& t, const std::string& side, std::size_t turn) {
    t.counter(side + std::to_string(turn % known_orders)).increment().value();
}
void update_order(transaction& t, const std::string& side, std::size_t turn) {
    t.remove_wins_map(known_order(side, turn))
        .update<bench::order>([](bench::order& one) { ++one.placed; })
        .value();
}
void put_or_remove_order(transaction& t, const std::string& side, std::size_t turn) {
    document_handle stored = t.remove_wins_map(side + bench::order_key(known_orders + (turn / 2)));
    (turn % 2 == 0 ? stored.put(bench::order_of(turn)) : stored.remove()).value();
}
void type_letter(transaction& t, const std::string& side, std::size_t turn) {
    t.text(side + "text").insert(place_in_text(turn), "y").value();
}
void erase_letter(transaction& t, const std::string& side, std::size_t turn) {
    t.text(side + "text").erase(place_in_text(turn)).value();
}
void format_word(transaction& t, const std::string& side, std::size_t turn) {
    t.text(side + "text").format(turn % 200 * 1'000, 5, "size", turn).value();
}

BENCHMARK_CAPTURE(recorded, write_register, write_register)->Iterations(1);
BENCHMARK_CAPTURE(recorded, write_field, write_field)->Iterations(1);
BENCHMARK_CAPTURE(recorded, increment, increment)->Iterations(1);
BENCHMARK_CAPTURE(recorded, update_order, update_order)->Iterations(1);
BENCHMARK_CAPTURE(recorded, put_or_remove_order, put_or_remove_order)->Iterations(1);
BENCHMARK_CAPTURE(recorded, type_letter, type_letter)->Iterations(1);
BENCHMARK_CAPTURE(recorded, erase_letter, erase_letter)->Iterations(1);
BENCHMARK_CAPTURE(recorded, format_word, format_word)->Iterations(1);

} // namespace
