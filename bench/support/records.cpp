// What an application does with its records, on weft and on SQLite. Prints a table in Markdown.
// usage: bench_records [ORDERS]      30,000 by default; the files lie in the temporary directory
#include "base/check.hpp"
#include "bench/support/sqlite_orders.hpp"
#include "recovery/open_replica.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <functional>
#include <unistd.h>

namespace {

using namespace weft;
using namespace weft::bench;

constexpr std::size_t rounds = 3;
constexpr std::size_t durable_updates = 2'000; // in each round

std::int64_t resident_bytes() {
    std::int64_t size = 0;
    std::int64_t pages = 0;
    std::ifstream("/proc/self/statm") >> size >> pages;
    return pages * ::sysconf(_SC_PAGESIZE);
}

using work = std::function<void(std::size_t)>;

// Both take turns. Prints the round with the median ratio, and gives the memory that weft's turns took.
std::int64_t compare(const char* name, std::size_t count, const work& ours, const work& theirs) {
    auto rate = [&](std::size_t round, const work& one) {
        const auto began = std::chrono::steady_clock::now();
        for (std::size_t at = 0; at < count; ++at) one(round * count + at);
        const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
        return static_cast<double>(count) / took.count();
    };
    std::vector<std::pair<double, double>> all;
    std::int64_t grown = 0;
    for (std::size_t round = 0; round < rounds; ++round) {
        grown -= resident_bytes();
        const double of_weft = rate(round, ours);
        grown += resident_bytes();
        all.emplace_back(of_weft, rate(round, theirs));
    }
    std::ranges::sort(all, {}, [](const auto& one) { return one.first / one.second; });
    const auto [of_weft, of_sqlite] = all[rounds / 2];
    fmt::print("| {} | {:.0f} | {:.0f} | {:.2f} |\n", name, of_weft, of_sqlite,
               of_weft / of_sqlite);
    return grown;
}

void measure(const std::string& folder, std::size_t all) {
    auto member =
        open_replica(folder + "/weft", {.name = "a", .cache_bytes = unlimited_cache}).value();
    auto orders = member->documents<order>("order:");
    sqlite_orders other(folder + "/sqlite");
    other.pragma("cache_size=-200000"); // it holds all
    auto any = [&](std::size_t at) { return order_key(at * 7'919 % all); };
    auto update = [&](std::size_t at) {
        orders.update(any(at), [](order& one) { ++one.placed; }).value();
    };
    auto update_other = [&](std::size_t at) { other.update(any(at)); };
    const std::size_t each = all / rounds;

    fmt::print(
        "| {} orders | weft, a second | SQLite, a second | ratio |\n| --- | --- | --- | --- |\n",
        all);
    const std::int64_t grown = compare(
        "put a new order", each,
        [&](std::size_t at) { orders.put(order_key(at), order_of(at)).value(); },
        [&](std::size_t at) { other.put(order_key(at), order_of(at)); });
    compare(
        "get an order", each,
        [&](std::size_t at) { WEFT_CHECK(orders.get(any(at)).value().value().lines.size() == 5); },
        [&](std::size_t at) { WEFT_CHECK(other.get(any(at)).lines.size() == 5); });
    compare("update one field", each, update, update_other);
    other.pragma("synchronous=full");
    compare(
        "update one field, and wait for the disk", durable_updates,
        [&](std::size_t at) {
            update(at);
            member->last_commit().value().wait(ack_level::disk()).value();
        },
        update_other);
    other.pragma("wal_checkpoint(truncate)");
    fmt::print("| bytes of an order | {} in memory | {} in its file | |\n\n",
               grown / static_cast<std::int64_t>(all),
               std::filesystem::file_size(folder + "/sqlite") / all);
}

} // namespace

int main(int count, char** given) try {
    std::string folder = std::filesystem::temp_directory_path() / "weft-records-XXXXXX";
    WEFT_CHECK(::mkdtemp(folder.data()) != nullptr);
    const std::size_t orders = count > 1 ? std::stoul(given[1]) : 30'000;
    measure(folder, std::max(orders / rounds, std::size_t{1}) * rounds);
    std::filesystem::remove_all(folder);
} catch (const std::exception& why) {
    std::puts(why.what());
    return 1;
}
