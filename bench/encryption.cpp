// An encrypted directory beside a plain one. Each benchmark takes turns between the two, and gives the median
// rates and the median of the rounds' ratios.
#include "bench/support/process.hpp"
#include "bench/support/support.hpp"
#include "tests/seeds.hpp"

using namespace weft;

namespace {

constexpr int rounds = 11;

replica_options options_with(bool encrypted) {
    replica_options out{.snapshot_log_bytes = 0};
    if (encrypted) out.dir_key = encryption_key::of_bytes(bytes(32, std::byte{1}));
    return out;
}

// Runs `work` on the replica in a process of its own. Gives the seconds of the start, and of the work.
std::pair<double, double> run_alone(const bench::scratch& place, bool encrypted,
                                    const std::function<void(replica&)>& work) {
    bench::process alone([&](bench::channel line) {
        auto began = bench::clock::now();
        double start_s = 0;
        double work_s = 0;
        {
            auto r = bench::open(place, encrypted ? "encrypted" : "plain", options_with(encrypted));
            start_s = bench::seconds_since(began);
            work(*r);
            work_s = bench::seconds_since(began) - start_s;
        }
        line.tell(start_s);
        line.tell(work_s);
    });
    double start_s = alone.line().hear_number();
    return {start_s, alone.line().hear_number()};
}

void compare(benchmark::State& state, std::size_t count,
             const std::function<double(bool)>& seconds) {
    std::vector<double> plain;
    std::vector<double> encrypted;
    std::vector<double> ratios;
    for (auto _ : state) {
        plain.push_back(static_cast<double>(count) / seconds(false));
        encrypted.push_back(static_cast<double>(count) / seconds(true));
        ratios.push_back(encrypted.back() / plain.back());
    }
    state.counters["plain/s"] = bench::quantile(plain, 0.5);
    state.counters["encrypted/s"] = bench::quantile(encrypted, 0.5);
    state.counters["ratio"] = bench::quantile(ratios, 0.5);
}

// Writes registers of 100 bytes, and waits for the disk after every `wait_every` transactions.
void write_registers(replica& r, std::size_t count, std::size_t in_one, std::size_t wait_every) {
    random_generator random(seeds::bench);
    bench::noise values;
    for (std::size_t done = 0, made = 1; done < count; ++made) {
        auto change = r.transact([&](transaction& t) {
            for (std::size_t i = 0; i < in_one; ++i)
                (void)t.lww_register(bench::key(done++ % 100'000)).set(values.fresh(random, 100));
        });
        if (!change || ((made % wait_every == 0 || done >= count) && !change->wait()))
            std::_Exit(1);
    }
}

void writes(benchmark::State& state, std::size_t all, std::size_t in_one, std::size_t wait_every) {
    std::size_t count = bench::sized(all);
    compare(state, count, [&](bool encrypted) {
        bench::scratch place;
        return run_alone(place, encrypted,
                         [&](replica& r) { write_registers(r, count, in_one, wait_every); })
            .second;
    });
}
BENCHMARK_CAPTURE(writes, 100_a_transaction, 1'000'000, 100, SIZE_MAX)->Iterations(rounds);
BENCHMARK_CAPTURE(writes, one_a_transaction, 1'000'000, 1, SIZE_MAX)->Iterations(rounds);
BENCHMARK_CAPTURE(writes, each_waits_for_the_disk, 3'000, 1, 1)->Iterations(rounds);

void start(benchmark::State& state, bool from_snapshot) {
    std::size_t count = bench::sized(1'000'000);
    bench::scratch place;
    for (bool encrypted : {false, true}) {
        run_alone(place, encrypted, [&](replica& r) {
            if (!from_snapshot) return write_registers(r, count, 100, SIZE_MAX);
            bench::fill(r, count);
            if (!r.snapshot()) std::_Exit(1);
        });
    }
    compare(state, count,
            [&](bool encrypted) { return run_alone(place, encrypted, [](replica&) {}).first; });
}
BENCHMARK_CAPTURE(start, from_the_log, false)->Iterations(rounds);
BENCHMARK_CAPTURE(start, from_a_snapshot, true)->Iterations(rounds);

} // namespace
