#pragma once
#include "find/sqlite/query_bounds.hpp"
#include "find/sqlite/table_rows.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

struct sqlite3_index_info;

namespace weft {

// How SQLite reads a table in one loop of a query.
struct table_access {
    enum class way : std::uint8_t {
        by_key,
        by_index,
        // By key at first. If the loop repeats often, by an index that is built for this query.
        by_equal_field,
    };
    struct condition {
        int column;
        int relation; // SQLITE_INDEX_CONSTRAINT_...
        bool operator==(const condition&) const = default;
    };
    way how{};
    int column = 0; // of the field, unless it goes by key
    bool backwards = false;
    std::vector<condition> conditions = {}; // one for each value that SQLite gives

    bool operator==(const table_access&) const = default;
};

// The keys with one prefix as a table; or the function weft(PREFIX).
struct sql_table {
    static constexpr int key_column = 0;
    static constexpr int first_field = 2; // a table has `key`, `json`, and then its fields
    static constexpr int type_column = 1; // the function has `key`, `type`, `json` and `prefix`
    static constexpr int prefix_column = 3;

    std::string name;   // as the query spells it
    std::string prefix; // empty for the function
    bool has_rows = false;
    bool has_more_rows = false; // than were sampled for their fields
    std::string twin = {};      // a table with rows whose name differs only in its capitals
    // The first `found_fields` were found in the sampled rows. The others are only names that a query uses,
    // and `select *` does not show them.
    std::vector<std::string> fields = {};
    std::size_t found_fields = 0;
    std::vector<std::string> indexed = {};   // fields
    std::vector<table_access> accesses = {}; // offered to SQLite; idxNum is the position
    // Which conditions of the query that is being prepared may narrow a range. SQLite 3.40 offers a pattern
    // of an outer join for the wrong table. It also does not say that a cast makes it compare texts as
    // numbers.
    bool narrows_by_patterns = true;
    bool narrows_by_fields = true;
    bool is_planned = false; // `plan` was called since this was reset

    // Finds the table's prefix, fields and indexes in that state. `scope` is as sql_options::prefix.
    [[nodiscard]] static sql_table find(const frozen_state& in, std::string name,
                                        std::string_view scope);
    [[nodiscard]] static std::vector<std::string> indexed_fields(const keyspace& in,
                                                                 std::string_view prefix);
    [[nodiscard]] bool is_function() const { return prefix.empty(); }
    [[nodiscard]] bool has_column(std::string_view column) const;
    [[nodiscard]] const std::string& field_at(int column) const {
        return fields[static_cast<std::size_t>(column - first_field)];
    }
    [[nodiscard]] bool is_found(int column) const {
        return std::cmp_less(column - first_field, found_fields);
    }
    [[nodiscard]] std::string declaration() const;
    // Answers SQLite's question how the table is best read.
    [[nodiscard]] int plan(sqlite3_index_info& asked);
    // For people.
    [[nodiscard]] std::string describe(const table_access& access) const;
};

// What the tables share while one query runs.
struct query_run {
    using column_of = std::pair<const sql_table*, int>;
    struct field_order {
        int loops = 0;
        std::optional<ranked_keys> keys;
    };

    const state_view& state;
    std::string_view scope;
    query_bounds& bounds;
    std::map<column_of, field_order> orders = {};
    // For fields that the sample lacked: whether a row that was read had the field.
    std::map<column_of, bool> met = {};
};

// Makes `table` known to SQLite. It reads `*run`. The table and `run` must outlive the database.
[[nodiscard]] bool add_table(sqlite3* database, sql_table& table, query_run* const* run);

} // namespace weft
