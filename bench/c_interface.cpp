#include "bench/support/support.hpp"

#include <weft/weft.h>

using namespace weft;

namespace {

// How many registers of 100 bytes a second does C write, 100 a transaction, beside C++? They take turns.
void c_beside_cpp(benchmark::State& state) {
    bench::scratch place;
    auto of_cpp = bench::open(place, "a", bench::plain());
    weft_replica* of_c = nullptr;
    weft_batch* batch = nullptr;
    const char* plain = "name='b'\nsync='interval'\ncodec='none'\nsnapshot_log_bytes=0";
    if (weft_open((place.path / "b").c_str(), plain, &of_c) != WEFT_OK ||
        weft_batch_new(&batch) != WEFT_OK)
        return state.SkipWithError(weft_why());
    const std::string content(100, 'x');
    random_generator random(1);
    auto key = [&] { return bench::key(random.below(100'000)); };
    auto rate = [](const auto& change) {
        std::size_t changes = bench::sized(1'000);
        auto began = bench::clock::now();
        for (std::size_t i = 0; i < changes; ++i)
            if (!change()) std::abort();
        return 100 * static_cast<double>(changes) / bench::seconds_since(began);
    };
    std::vector<double> rates;
    std::vector<double> shares;
    for (auto _ : state) {
        double cpp = rate([&] {
            return of_cpp->transact([&](transaction& t) {
                for (int i = 0; i < 100; ++i) (void)t.lww_register<std::string>(key()).set(content);
            });
        });
        rates.push_back(rate([&] {
            for (int i = 0; i < 100; ++i) {
                std::string name = key();
                const std::array<const char*, 2> path{name.c_str(), nullptr};
                weft_set_register(batch, path.data(), weft_text(content.c_str()));
            }
            return weft_commit(of_c, batch, nullptr) == WEFT_OK;
        }));
        shares.push_back(rates.back() / cpp);
    }
    state.counters["c_writes/s"] = bench::quantile(rates, 0.5);
    state.counters["of_cpp"] = bench::quantile(shares, 0.5);
    weft_free(batch);
    weft_free(of_c);
}
BENCHMARK(c_beside_cpp)->Iterations(21)->Unit(benchmark::kMillisecond)->UseRealTime();

} // namespace
