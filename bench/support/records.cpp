// What an application does with its records, on weft and on SQLite, and how fast they reach a second
// replica. Prints tables in Markdown.
// usage: bench_records [COUNT [PLACES]]      30,000 by default; the files lie in the temporary directory
//        PLACES has JSON Lines with the fields of a place_record; without it, places are made up
#include "base/check.hpp"
#include "bench/support/record_shapes.hpp"
#include "recovery/open_replica.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <ctime>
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

struct turn {
    double seconds = 0;
    double processor_seconds = 0; // of all threads
};

turn time_of(std::size_t first, std::size_t count, const work& one) {
    const auto began = std::chrono::steady_clock::now();
    const std::clock_t before = std::clock();
    for (std::size_t at = 0; at < count; ++at) one(first + at);
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
    return {took.count(), static_cast<double>(std::clock() - before) / CLOCKS_PER_SEC};
}

// Both take turns. Prints the round with the median ratio, and gives the memory that weft's turns took.
std::int64_t compare(const std::string& name, std::size_t count, const work& ours,
                     const work& theirs) {
    std::vector<std::pair<turn, turn>> all;
    std::int64_t grown = 0;
    for (std::size_t round = 0; round < rounds; ++round) {
        grown -= resident_bytes();
        const turn of_weft = time_of(round * count, count, ours);
        grown += resident_bytes();
        all.emplace_back(of_weft, time_of(round * count, count, theirs));
    }
    std::ranges::sort(all, {},
                      [](const auto& one) { return one.first.seconds / one.second.seconds; });
    const auto [of_weft, of_sqlite] = all[rounds / 2];
    fmt::print("| {} | {:.0f} | {:.0f} | {:.2f} | {:.2f} |\n", name,
               static_cast<double>(count) / of_weft.seconds,
               static_cast<double>(count) / of_sqlite.seconds, of_sqlite.seconds / of_weft.seconds,
               of_sqlite.processor_seconds / of_weft.processor_seconds);
    return grown;
}

// A new replica and a new database, both of which hold all in memory.
struct contest {
    contest(const std::string& folder, std::size_t count, const rules& in_force = {})
        : all(count), place(folder + "/" + std::to_string(++made)),
          member(open_replica(place + ".weft", {.name = "a",
                                                .conflict_rules = in_force,
                                                .ack = ack_level::memory(),
                                                .cache_bytes = unlimited_cache})
                     .value()),
          other(place) {
        other.pragma("cache_size=-2000000");
    }
    [[nodiscard]] std::string any(std::size_t at) const { return order_key(at * 7'919 % all); }

    // Gives the memory that the puts took.
    template <class Record>
    std::int64_t run(const std::string& what, auto& theirs, const auto& record_of,
                     const auto& change) {
        auto ours = member->documents<Record>("order:");
        const std::size_t each = all / rounds;
        const std::int64_t grown = compare(
            "put: " + what, each,
            [&](std::size_t at) { ours.put(order_key(at), record_of(at)).value(); },
            [&](std::size_t at) { theirs.put(order_key(at), record_of(at)); });
        compare(
            "get: " + what, each, [&](std::size_t at) { WEFT_CHECK(ours.get(any(at)).value()); },
            [&](std::size_t at) { (void)theirs.get(any(at)); });
        compare(
            "update: " + what, each, [&](std::size_t at) { ours.update(any(at), change).value(); },
            [&](std::size_t at) { theirs.update(any(at)); });
        return grown;
    }
    std::int64_t with_orders(const std::string& what) {
        return run<order>(what, other, order_of, [](order& one) { ++one.placed; });
    }
    template <class Record>
    void with(const std::string& what, const std::function<Record(std::size_t)>& record_of) {
        sqlite_records<Record> theirs(other.db());
        run<Record>(what, theirs, record_of, [](Record& one) { raise_first_number(one); });
    }

    static inline int made = 0;
    std::size_t all;
    std::string place;
    durable_replica member;
    sqlite_orders other;
};

std::vector<place_record> places_in_file(const char* name) {
    std::vector<place_record> out;
    std::ifstream in(name);
    for (std::string line; std::getline(in, line);) {
        const std::array<std::string_view, 1> path{"place"};
        std::optional<unreadable_object> failure;
        const stored_fields none(nullptr, path, nullptr, failure);
        struct_codec::read_map(none.opened(value::of_json(line).value()).value(),
                               out.emplace_back());
        WEFT_CHECK(!failure);
    }
    WEFT_CHECK(!out.empty());
    return out;
}

void measure(const std::string& folder, std::size_t all, const char* places_file) {
    fmt::print("| {} records | weft, a second | SQLite, a second | ratio | by processor time |\n"
               "| --- | --- | --- | --- | --- |\n",
               all);
    {
        contest plain(folder, all);
        const std::int64_t grown = plain.with_orders("an order");
        plain.other.pragma("wal_checkpoint(truncate)");
        fmt::print("| bytes of an order | {} in memory | {} in its file | | |\n",
                   grown / static_cast<std::int64_t>(all),
                   std::filesystem::file_size(plain.place) / all);
    }
    {
        constexpr std::size_t together = 100;
        contest batches(folder, all);
        auto in_batch = [](std::size_t batch, const auto& put) {
            for (std::size_t at = batch * together; at < (batch + 1) * together; ++at)
                put(order_key(at), order_of(at));
        };
        compare(
            "put: 100 orders in a transaction", std::max<std::size_t>(all / rounds / together, 1),
            [&](std::size_t batch) {
                batches.member
                    ->transact([&](transaction& t) {
                        in_batch(batch, [&](const auto& key, const order& one) {
                            t.remove_wins_map(key).put(one).value();
                        });
                    })
                    .value();
            },
            [&](std::size_t batch) {
                batches.other.transact([&] {
                    in_batch(batch, [&](const auto& key, const order& one) {
                        batches.other.insert(key, one);
                    });
                });
            });
    }
    {
        contest indexed(folder, all);
        indexed.member->add_index("order:", "placed").value();
        statement(indexed.other.db(), "create index by_placed on o(placed)").run();
        indexed.with_orders("an order, with an index");
    }
    {
        contest watched(folder, all);
        watched.member->subscribe_prefix("order:", [](const change_event&) {}).value();
        watched.with_orders("an order, with a subscriber");
    }
    contest(folder, all,
            rules::make({{.key = "order:*", .field = "placed", .min = value(0)}}).value())
        .with_orders("an order, with a conflict rule");
    const auto places =
        places_file != nullptr ? places_in_file(places_file) : std::vector<place_record>();
    contest(folder, all).with<place_record>("a place", [&](std::size_t at) {
        return places.empty() ? made_up<place_record>(at) : places[at % places.size()];
    });
    contest(folder, all).with<wide_record>("40 fields", made_up<wide_record>);
    contest(folder, all).with<nested_record>("nested structs", made_up<nested_record>);
    contest(folder, all).with<ticket_record>("a counter and a text", made_up<ticket_record>);
    fmt::print("\n");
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
    measure(folder, all, count > 2 ? given[2] : nullptr);
    replicate(folder, all);
    std::filesystem::remove_all(folder);
} catch (const std::exception& why) {
    std::puts(why.what());
    return 1;
}
