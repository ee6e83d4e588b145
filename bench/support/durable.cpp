// Updates that return only when they are on the disk: weft with its default options, beside SQLite with a
// write-ahead log and full syncs. Prints a table in Markdown.
// usage: bench_durable [ROUNDS]      5 by default; the files lie in the temporary directory
#include "base/check.hpp"
#include "bench/support/sqlite_orders.hpp"
#include "recovery/open_replica.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <deque>
#include <filesystem>
#include <functional>
#include <thread>
#include <unistd.h>

namespace {

using namespace weft;
using namespace weft::bench;

constexpr std::size_t order_count = 10'000;
constexpr std::chrono::milliseconds round_time{500};

// Gets the number of its thread, and the key of an order.
using update = std::function<void(std::size_t, const std::string&)>;

double rate_of(std::size_t threads, const update& one) {
    std::atomic<std::size_t> begun = 0;
    const auto began = std::chrono::steady_clock::now();
    {
        std::vector<std::jthread> all;
        for (std::size_t number = 0; number < threads; ++number) {
            all.emplace_back([&, number] {
                while (std::chrono::steady_clock::now() < began + round_time)
                    one(number, order_key(begun++ * 7'919 % order_count));
            });
        }
    }
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
    return static_cast<double>(begun) / took.count();
}

void compare(const std::string& folder, const std::string& area, std::size_t threads,
             std::size_t rounds) {
    const std::string place = fmt::format("{}/{}{}", folder, area, threads);
    const auto member = open_replica(place, {.name = "a", .cache_bytes = unlimited_cache}).value();
    const auto held = member->open_area(area).value();
    for (std::size_t first = 0; first < order_count; first += 1'000) {
        held->transact([&](transaction& t) {
                for (std::size_t at = first; at < first + 1'000; ++at)
                    t.remove_wins_map(order_key(at)).put(order_of(at)).value();
            })
            .value();
    }
    std::deque<sqlite_orders> connections;
    for (std::size_t at = 0; at < threads; ++at) {
        connections.emplace_back(place + ".sqlite").pragma("synchronous=full");
        connections.back().pragma("busy_timeout=60000");
    }
    connections.front().transact([&] {
        for (std::size_t at = 0; at < order_count; ++at)
            connections.front().insert(order_key(at), order_of(at));
    });

    auto ours = [&](std::size_t, const std::string& key) {
        held->documents<order>("order:").update(key, [](order& one) { ++one.placed; }).value();
    };
    auto theirs = [&](std::size_t thread, const std::string& key) {
        connections[thread].update(key);
    };
    std::vector<std::pair<double, double>> all;
    for (std::size_t round = 0; round < rounds; ++round) {
        const double of_weft = rate_of(threads, ours);
        all.emplace_back(of_weft, rate_of(threads, theirs));
    }
    auto ratio = [](const auto& one) { return one.first / one.second; };
    std::ranges::sort(all, {}, ratio);
    const auto median = all[rounds / 2];
    fmt::print("| {} | {} | {:.0f} | {:.0f} | {:.2f} ({:.2f} to {:.2f}) |\n",
               area.empty() ? "common" : "named", threads, median.first, median.second,
               ratio(median), ratio(all.front()), ratio(all.back()));
}

} // namespace

int main(int count, char** given) try {
    std::string folder = std::filesystem::temp_directory_path() / "weft-durable-XXXXXX";
    WEFT_CHECK(::mkdtemp(folder.data()) != nullptr);
    const std::size_t rounds = std::max(count > 1 ? std::stoul(given[1]) : 5UL, 1UL);
    fmt::print("| area | threads | weft, a second | SQLite, a second | ratio |\n"
               "| --- | --- | --- | --- | --- |\n");
    for (const char* area : {"", "site"}) {
        for (const std::size_t threads : {1U, 2U, 16U, 64U}) compare(folder, area, threads, rounds);
    }
    std::filesystem::remove_all(folder);
} catch (const std::exception& why) {
    std::puts(why.what());
    return 1;
}
