// What an application does with its records, on weft and on SQLite, and how fast they reach a second
// replica. Prints tables in Markdown.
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
        open_replica(folder + "/weft",
                     {.name = "a", .ack = ack_level::memory(), .cache_bytes = unlimited_cache})
            .value();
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
    other.pragma("wal_checkpoint(truncate)");
    fmt::print("| bytes of an order | {} in memory | {} in its file | |\n\n",
               grown / static_cast<std::int64_t>(all),
               std::filesystem::file_size(folder + "/sqlite") / all);
}

// One thread writes, a record a transaction. The clock stops when a second replica has all on its disk.
void replicate(const std::string& folder, std::size_t all) {
    auto to = open_replica(
                  folder + "/to",
                  {.name = "to", .listen = {"tcp://127.0.0.1:0"}, .cache_bytes = unlimited_cache})
                  .value();
    auto from = open_replica(folder + "/from", {.name = "from",
                                                .peers = to->listening(),
                                                .ack = ack_level::memory(),
                                                .cache_bytes = unlimited_cache})
                    .value();
    from->wait_for_peer(to->listening().at(0), peer_wait::until_it_gave_all).value();
    auto orders = from->documents<order>("order:");
    auto print_median = [&](const char* name, const work& one) {
        const std::size_t each = all / rounds;
        std::vector<double> rates;
        for (std::size_t round = 0; round < rounds; ++round) {
            const auto began = std::chrono::steady_clock::now();
            for (std::size_t at = 0; at < each; ++at) one(round * each + at);
            from->last_commit()
                .value()
                .wait(ack_level::replicated(2), std::chrono::minutes(10))
                .value();
            const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
            rates.push_back(static_cast<double>(each) / took.count());
        }
        std::ranges::sort(rates);
        fmt::print("| {} | {:.0f} ({:.0f} to {:.0f}) |\n", name, rates[rounds / 2], rates.front(),
                   rates.back());
    };

    fmt::print("| {} orders | reach a second replica, a second |\n| --- | --- |\n", all);
    print_median("new orders",
                 [&](std::size_t at) { orders.put(order_key(at), order_of(at)).value(); });
    print_median("updates of one field", [&](std::size_t at) {
        orders.update(order_key(at * 7'919 % all), [](order& one) { ++one.placed; }).value();
    });
    auto copies = to->documents<order>("order:");
    for (std::size_t at = 0; at < all; ++at)
        WEFT_CHECK(copies.get(order_key(at)).value() == orders.get(order_key(at)).value());
    fmt::print("\n");
}

} // namespace

int main(int count, char** given) try {
    std::string folder = std::filesystem::temp_directory_path() / "weft-records-XXXXXX";
    WEFT_CHECK(::mkdtemp(folder.data()) != nullptr);
    const std::size_t orders = count > 1 ? std::stoul(given[1]) : 30'000;
    const std::size_t all = std::max(orders / rounds, std::size_t{1}) * rounds;
    measure(folder, all);
    replicate(folder, all);
    std::filesystem::remove_all(folder);
} catch (const std::exception& why) {
    std::puts(why.what());
    return 1;
}
