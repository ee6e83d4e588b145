// What an application does with its records, on weft and on SQLite. Prints a table in Markdown.
// usage: bench_records [ORDERS]      30,000 by default; the files lie in the temporary directory
#include "base/check.hpp"
#include "bench/support/orders.hpp"
#include "recovery/open_replica.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <functional>
#include <sqlite3.h>
#include <unistd.h>

namespace {

using namespace weft;
using namespace weft::bench;

constexpr std::size_t rounds = 3;
constexpr std::size_t durable_updates = 2'000; // in each round

// A prepared statement.
class statement {
public:
    statement(sqlite3* db, const char* sql) {
        WEFT_CHECK(sqlite3_prepare_v2(db, sql, -1, &own_, nullptr) == SQLITE_OK);
    }
    statement(const statement&) = delete;
    statement& operator=(const statement&) = delete;
    ~statement() { sqlite3_finalize(own_); }

    // Calls `row` for each row of the answer.
    template <class Row, class... Values>
    void ask(Row row, const Values&... values) {
        [[maybe_unused]] int at = 0;
        (bind(++at, values), ...);
        int status = 0;
        while ((status = sqlite3_step(own_)) == SQLITE_ROW) row();
        WEFT_CHECK(status == SQLITE_DONE);
        sqlite3_reset(own_);
    }
    void run(const auto&... values) {
        ask([] {}, values...);
    }
    [[nodiscard]] std::string text(int at) const {
        return reinterpret_cast<const char*>(sqlite3_column_text(own_, at));
    }
    [[nodiscard]] std::int64_t number(int at) const { return sqlite3_column_int64(own_, at); }

private:
    void bind(int at, std::int64_t number) { sqlite3_bind_int64(own_, at, number); }
    void bind(int at, const std::string& text) {
        sqlite3_bind_text(own_, at, text.data(), static_cast<int>(text.size()), nullptr);
    }

    sqlite3_stmt* own_ = nullptr;
};

// Two tables with keys, in a database with a write-ahead log that its cache holds whole.
class sqlite_orders {
public:
    explicit sqlite_orders(const std::string& path) : db_(open(path), sqlite3_close) {}

    void pragma(const char* what) {
        statement(db_.get(), fmt::format("pragma {}", what).c_str()).run();
    }
    void put(const std::string& key, const order& one) {
        begin_.run();
        add_.run(key, one.customer, one.state, one.note, one.placed, one.paid ? 1 : 0);
        for (std::int64_t at = 0; const order_line& line : one.lines)
            add_line_.run(key, at++, line.product, line.quantity, line.cents);
        commit_.run();
    }
    order get(const std::string& key) {
        order out;
        begin_.run();
        one_.ask(
            [&] {
                out = {one_.text(0), one_.text(1), one_.text(2), one_.number(3),
                       one_.number(4) != 0};
            },
            key);
        lines_.ask(
            [&] {
                out.lines.push_back(
                    {lines_.text(0), static_cast<int>(lines_.number(1)), lines_.number(2)});
            },
            key);
        commit_.run();
        return out;
    }
    void update(const std::string& key) { update_.run(key); }

private:
    static sqlite3* open(const std::string& path) {
        sqlite3* out = nullptr;
        WEFT_CHECK(sqlite3_open(path.c_str(), &out) == SQLITE_OK);
        WEFT_CHECK(
            sqlite3_exec(
                out,
                "pragma journal_mode=wal; pragma synchronous=normal; pragma cache_size=-200000;"
                "create table o(k text primary key, customer, state, note, placed, paid) without "
                "rowid;"
                "create table l(k text, n int, product, quantity, cents, primary key(k, n)) "
                "without rowid",
                nullptr, nullptr, nullptr) == SQLITE_OK);
        return out;
    }

    std::unique_ptr<sqlite3, int (*)(sqlite3*)> db_;
    statement begin_{db_.get(), "begin"};
    statement commit_{db_.get(), "commit"};
    statement add_{db_.get(), "insert into o values(?,?,?,?,?,?)"};
    statement add_line_{db_.get(), "insert into l values(?,?,?,?,?)"};
    statement one_{db_.get(), "select customer, state, note, placed, paid from o where k=?"};
    statement lines_{db_.get(), "select product, quantity, cents from l where k=?"};
    statement update_{db_.get(), "update o set placed=placed+1 where k=?"};
};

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
    auto member = open_replica(folder + "/weft", {.name = "a"}).value();
    auto orders = member->documents<order>("order:");
    sqlite_orders other(folder + "/sqlite");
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
