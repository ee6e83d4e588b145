#pragma once
#include "base/check.hpp"
#include "bench/support/orders.hpp"

#include <fmt/format.h>

#include <memory>
#include <sqlite3.h>

namespace weft::bench {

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
    void read(int at, std::string& into) const { into = text(at); }
    void read(int at, std::int64_t& into) const { into = number(at); }
    void read(int at, double& into) const { into = sqlite3_column_double(own_, at); }
    void bind(int at, std::integral auto number) { sqlite3_bind_int64(own_, at, number); }
    void bind(int at, double number) { sqlite3_bind_double(own_, at, number); }
    void bind(int at, const std::string& text) {
        sqlite3_bind_text(own_, at, text.data(), static_cast<int>(text.size()), nullptr);
    }

private:
    sqlite3_stmt* own_ = nullptr;
};

// Two tables with keys, in a database with a write-ahead log.
class sqlite_orders {
public:
    explicit sqlite_orders(const std::string& path) : db_(open(path), sqlite3_close) {}

    void pragma(const char* what) {
        statement(db_.get(), fmt::format("pragma {}", what).c_str()).run();
    }
    [[nodiscard]] sqlite3* db() const { return db_.get(); }
    void transact(const auto& work) {
        begin_.run();
        work();
        commit_.run();
    }
    void put(const std::string& key, const order& one) {
        transact([&] { insert(key, one); });
    }
    order get(const std::string& key) {
        order out;
        transact([&] { out = read(key); });
        return out;
    }
    // These two need a transaction.
    void insert(const std::string& key, const order& one) {
        add_.run(key, one.customer, one.state, one.note, one.placed, one.paid ? 1 : 0);
        for (std::int64_t at = 0; const order_line& line : one.lines)
            add_line_.run(key, at++, line.product, line.quantity, line.cents);
    }
    order read(const std::string& key) {
        order out;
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
        return out;
    }
    void update(const std::string& key) { update_.run(key); }

private:
    static sqlite3* open(const std::string& path) {
        sqlite3* out = nullptr;
        WEFT_CHECK(sqlite3_open(path.c_str(), &out) == SQLITE_OK);
        WEFT_CHECK(sqlite3_exec(out,
                                "pragma journal_mode=wal; pragma synchronous=normal;"
                                "create table if not exists o(k text primary key, customer, state, "
                                "note, placed, paid) without "
                                "rowid;"
                                "create table if not exists l(k text, n int, product, quantity, "
                                "cents, primary key(k, n)) "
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

} // namespace weft::bench
