// Attachments: a large file beside `cp` and `sha256sum`, as medians of interleaved rounds.
// bench/attachments.py measures many clients and many files.
#include "bench/support/support.hpp"
#include "recovery/attach.hpp"
#include "tests/seeds.hpp"

#include <cstdlib>
#include <fstream>
#include <unistd.h>

using namespace weft;

namespace {

constexpr std::int64_t patience_ms = 600'000;

void write_noise(const std::filesystem::path& to, std::size_t size, random_generator& random) {
    std::ofstream out(to, std::ios::binary);
    std::vector<std::uint64_t> piece(1U << 17U);
    for (std::size_t left = size; left > 0;) {
        for (std::uint64_t& one : piece) one = random.next();
        std::size_t some = std::min(left, piece.size() * sizeof piece.front());
        out.write(reinterpret_cast<const char*>(piece.data()), static_cast<std::streamsize>(some));
        left -= some;
    }
}

// `passes` ends when the other member has the file on its disk, and begins when the two link. `attaches` is
// the time before that, in which the first member stores it.
void large_file(benchmark::State& state) {
    bench::scratch source;
    random_generator random(seeds::bench);
    const std::string file = source.path / "file";
    write_noise(file, bench::sized(1U << 30U), random);
    std::vector<double> copies;
    std::vector<double> attaches;
    std::vector<double> passes;
    std::vector<double> ratios;
    for (auto _ : state) {
        bench::scratch place;
        ::sync();
        auto began = bench::clock::now();
        const std::string copy = place.path / "copy";
        std::string command = "cp --reflink=never '" + file + "' '" + copy;
        command += "' && sha256sum '" + copy + "' >/dev/null";
        if (std::system(command.c_str()) != 0)
            return state.SkipWithError("cp or sha256sum failed"); // NOLINT(cert-env33-c)
        copies.push_back(bench::seconds_since(began));
        std::filesystem::remove(copy);

        auto a = bench::open(place, "a", bench::plain({"tcp://127.0.0.1:0"}));
        began = bench::clock::now();
        attachment what = attach(*a, "file", file).value().what;
        attaches.push_back(bench::seconds_since(began));
        began = bench::clock::now();
        auto b = bench::open(place, "b", bench::plain({}, a->listening()));
        wait_until_kept(*a, what, 1, patience_ms).value();
        passes.push_back(bench::seconds_since(began));
        ratios.push_back(copies.back() / passes.back());
    }
    state.counters["cp_and_sha256sum_s"] = bench::quantile(copies, 0.5);
    state.counters["attaches_s"] = bench::quantile(attaches, 0.5);
    state.counters["passes_s"] = bench::quantile(passes, 0.5);
    state.counters["rate_ratio"] = bench::quantile(ratios, 0.5);
}
BENCHMARK(large_file)->Iterations(3);

} // namespace
