#pragma once
#include "find/sql.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>

struct sqlite3;

namespace weft {

struct close_database {
    void operator()(sqlite3* database) const;
};
using database_pointer = std::unique_ptr<sqlite3, close_database>;

// A database in memory, with SQLite's own functions. Null if there is no memory for it.
[[nodiscard]] database_pointer open_plain_database();
// A database in memory that reaches nothing else: no file, extension, pragma or other database. Its only
// tables are json_each and json_tree. Null if there is no memory for it.
[[nodiscard]] database_pointer open_sandboxed_database();

// Bounds the time and the memory of what SQLite does in this thread, for as long as it lives.
//
// Memory is counted exactly if weft is the first in the process to use SQLite. Otherwise all memory that
// SQLite takes in the process meanwhile counts, and it is checked only between the steps of a query.
class query_bounds {
public:
    explicit query_bounds(const sql_options& options);
    query_bounds(const query_bounds&) = delete;
    query_bounds& operator=(const query_bounds&) = delete;
    ~query_bounds();

    // Counts memory that is taken; a negative `size` gives it back. False if the bound would be exceeded.
    [[nodiscard]] bool take(std::int64_t size);
    // False once a bound is crossed.
    [[nodiscard]] bool may_go_on();
    // may_go_on for the query of this thread; true if there is none.
    [[nodiscard]] static bool running_may_go_on();
    [[nodiscard]] const std::optional<error>& crossed() const { return crossed_; }
    // A function of this thread's query has left out edits of a Yjs document.
    static void running_has_hidden_edits();
    // The sql_options::sort_keys of this thread's query.
    [[nodiscard]] static std::span<const sort_key> running_sort_keys();
    [[nodiscard]] bool has_hidden_edits() const { return has_hidden_edits_; }

private:
    const sql_options& options_;
    std::chrono::steady_clock::time_point end_;
    std::int64_t taken_ = 0;
    std::int64_t used_before_ = 0; // by SQLite in the process
    bool is_full_ = false;
    bool has_hidden_edits_ = false;
    std::optional<error> crossed_;
};

} // namespace weft
