#pragma once
#include "find/sqlite/table.hpp"

#include <chrono>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

struct sqlite3_stmt;

namespace weft {

// Owns one database, the tables that are declared in it, and its prepared statements. Tables and columns are
// found on demand: SQLite's error names a missing one, it is added, and the query is prepared again.
class prepared_statements {
public:
    struct finalize_statement {
        void operator()(sqlite3_stmt* statement) const;
    };
    struct statement {
        std::unique_ptr<sqlite3_stmt, finalize_statement> code;
        std::vector<const sql_table*> tables = {};
        query_traits traits = {};
    };

    // Valid until the next call. `context` has to outlive each step of the statement.
    [[nodiscard]] result<const statement*> prepare(const std::string& text, query_context& context);

private:
    struct known_table {
        sql_table table;
        // This and `objects` identify the state in which the columns were found.
        state_digest digest;
        std::size_t objects = 0;
        std::chrono::steady_clock::time_point found_at;
    };

    [[nodiscard]] bool is_current(const sql_table& table, bool exactly);
    [[nodiscard]] result<statement> prepare_anew(const std::string& text);
    [[nodiscard]] result<statement> compile(const std::string& text);
    [[nodiscard]] bool learn_shadowed(const std::vector<const sql_table*>& used);
    [[nodiscard]] result<bool> learn_table(std::string_view name);
    [[nodiscard]] bool learn_column(std::string_view name, const std::string& text,
                                    const error& why);
    void close();
    void forget();

    replica_id of_replica_{};
    std::string scope_;
    query_context* context_ = nullptr;
    query_traits traits_; // of the query that is being prepared
    std::list<known_table> tables_;
    database_pointer database_;
    std::map<std::string, statement> statements_;
};

} // namespace weft
