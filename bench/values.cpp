#include "bench/support/support.hpp"

#include <cstdlib>

// What do increments of registers, and expiry, cost?
using namespace weft;

namespace {

using write_one = std::function<result<void>(transaction&, const std::string& key, std::size_t i)>;

// Changes a second at a replica of its own; each change is one `write`, to each key in turn.
double rate_of(std::size_t changes, std::size_t keys, const write_one& write) {
    bench::scratch place;
    durable_replica r = bench::open(place, "a", bench::plain());
    auto began = bench::clock::now();
    for (std::size_t i = 0; i < changes; ++i) {
        std::string key = bench::key(i % keys);
        if (!r->transact([&](transaction& t) { return write(t, key, i); })) std::abort();
    }
    if (!r->last_commit()->wait()) std::abort();
    return static_cast<double>(changes) / bench::seconds_since(began);
}

// Both in turn, five times; the ratio is the median.
void compare(benchmark::State& state, const write_one& fresh, const write_one& plain) {
    std::size_t changes = bench::sized(500'000);
    std::size_t keys = bench::sized(100'000);
    for (auto _ : state) {
        std::vector<double> rates;
        std::vector<double> ratios;
        for (int round = 0; round < 5; ++round) {
            rates.push_back(rate_of(changes, keys, fresh));
            ratios.push_back(rates.back() / rate_of(changes, keys, plain));
        }
        state.counters["changes/s"] = bench::quantile(rates, 0.5);
        state.counters["ratio"] = bench::quantile(ratios, 0.5);
        state.counters["ratio_least"] = bench::quantile(ratios, 0);
        state.counters["ratio_most"] = bench::quantile(ratios, 1);
    }
}

void register_beside_counter(benchmark::State& state) {
    compare(
        state,
        [](transaction& t, const auto& key, auto) { return t.lww_register(key).increment(); },
        [](transaction& t, const auto& key, auto) { return t.counter(key).increment(); });
}
BENCHMARK(register_beside_counter)->Iterations(1)->UseRealTime()->Unit(benchmark::kSecond);

// The moments are spread over a day.
result<void> expire_some_time(register_handle<>& one, std::size_t i) {
    return one.expire_after(std::chrono::hours(1) +
                            std::chrono::milliseconds(i * 7'919 % 86'400'000));
}

void expiring_beside_lasting(benchmark::State& state) {
    const std::string content(100, 'x');
    compare(
        state,
        [&](transaction& t, const auto& key, std::size_t i) {
            auto one = t.lww_register(key);
            auto done = one.set(content);
            return done ? expire_some_time(one, i) : done;
        },
        [&](transaction& t, const auto& key, auto) { return t.lww_register(key).set(content); });
}
BENCHMARK(expiring_beside_lasting)->Iterations(1)->UseRealTime()->Unit(benchmark::kSecond);

// By how much does the memory of a state grow when each of its keys gets an expiry? And how long does it take
// to hide the keys of one second of that day?
void many_expiries(benchmark::State& state) {
    std::size_t keys = bench::sized(2'000'000);
    for (auto _ : state) {
        keyspace all;
        const version_vector nothing;
        dot at{replica_id{1}, 0};
        auto write_each = [&](type_kind kind, auto argument) {
            double before = bench::rss_bytes();
            for (std::size_t i = 0; i < keys; ++i) {
                std::string key = bench::key(i);
                std::string_view path[] = {key};
                ++at.counter;
                all.apply({path, {kind}, action::write, false, argument(i), 0, nullptr}, at, {},
                          nothing, nullptr);
            }
            return (bench::rss_bytes() - before) / static_cast<double>(keys);
        };
        state.counters["object_bytes"] =
            write_each(type_kind::lww_register, [](std::size_t i) { return value(i); });
        state.counters["expiry_bytes"] = write_each(type_kind::expiry, [](std::size_t i) {
            return value::of_time_ms(static_cast<std::int64_t>(1 + i * 7'919 % 86'400'000));
        });
        constexpr std::int64_t seconds = 1'000;
        auto began = bench::clock::now();
        for (std::int64_t second = 1; second <= seconds; ++second)
            all.hide_upto(second * 1'000, {});
        state.counters["hide_a_second_us"] = bench::seconds_since(began) * 1e6 / seconds;
        state.counters["hidden_a_second"] = static_cast<double>(keys - all.objects()) / seconds;
    }
}
BENCHMARK(many_expiries)->Iterations(1)->UseRealTime()->Unit(benchmark::kSecond);

} // namespace
