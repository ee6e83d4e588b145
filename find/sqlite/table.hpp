#pragma once
#include "find/sqlite/query_bounds.hpp"
#include "find/sqlite/query_text.hpp"
#include "find/sqlite/table_rows.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

struct sqlite3_index_info;

namespace weft {

// How SQLite reads a table in one loop of a query.
struct table_access {
    enum class method : std::uint8_t {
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
    method how{};
    int column = 0; // of the field, unless it goes by key
    bool backwards = false;
    std::vector<condition> conditions = {}; // one for each value that SQLite gives

    bool operator==(const table_access&) const = default;
};

struct query_context;

// The keys with one prefix as a table; or the function weft(PREFIX).
struct sql_table {
    static constexpr int key_column = 0;
    static constexpr int first_field = 2; // a table has `key`, `json`, and then its fields
    static constexpr int type_column = 1; // the function has `key`, `type`, `json` and `prefix`
    static constexpr int prefix_column = 3;
    static constexpr int no_column = -2;

    std::string name;   // as the query spells it
    std::string prefix; // empty for the function
    bool is_common =
        false; // the table is read from the common area, though the query is about another area
    // The column that holds the area's name. In a table it comes before the fields. In the function it
    // follows `prefix`.
    int area_column = no_column;
    bool has_rows = false;
    bool has_more_rows = false; // there are more rows than were sampled for fields
    std::string twin = {};      // a table with rows whose name differs only in its capitals
    // The first `found_fields` were found in the sampled rows. The others are only names that a query uses,
    // and `select *` does not show them.
    std::vector<std::string> fields = {};
    std::size_t found_fields = 0;
    std::vector<std::string> shadowed = {};  // sampled fields whose name another column has
    std::vector<std::string> indexed = {};   // fields
    std::vector<table_access> accesses = {}; // offered to SQLite; idxNum is the position
    // Which conditions of the query that is being prepared may narrow a range. SQLite 3.40 offers a pattern
    // of an outer join for the wrong table. It also does not say that a cast makes it compare texts as
    // numbers, nor that the values of an `in` have a collation.
    bool narrows_by_patterns = true;
    bool narrows_by_keys = true;
    bool narrows_by_fields = true;
    // SQLite need not check the rows of an index again, so a count asks for no column. Only a query of one
    // table trusts the index so far, where no other column can lend a value its affinity.
    bool trusts_ranks = false;
    bool is_planned = false; // `plan` was called since this was reset

    // Finds the table's prefix, fields and indexes. With `may_be_common`, a table that has rows only in the
    // common area is read from there.
    [[nodiscard]] static result<sql_table> find(query_context& in, std::string name,
                                                bool may_be_common);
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
    // Describes an access, for people.
    [[nodiscard]] std::string describe(const table_access& access) const;
};

// One area that a query reads.
struct table_part {
    std::string_view area;
    const frozen_state& frozen;
    state_view state;
};

// What a query has met in one column.
struct column_findings {
    bool is_read = false;
    bool has_field = false;
    bool has_number = false;
    bool has_time = false;
    std::string number_as_text = {}; // an example
    std::string date_as_text = {};   // the same
    std::string other_spelling = {}; // of the field, in a row that lacks it

    void note(const value& content);
};

// What the tables share while one query runs.
struct query_context {
    struct field_order {
        int loops = 0;
        std::optional<index_entries> keys;
        bool has_reals = false;
    };
    struct table_findings {
        std::vector<column_findings> fields;
        std::set<std::string, std::less<>> left_out; // some fields that `select *` does not show
    };

    query_context(const sql_sources& of, std::string_view key_scope, query_bounds& limits_of_query);
    [[nodiscard]] std::span<const table_part> parts_of(const sql_table& table) const {
        return table.is_common ? std::span(&*common, 1) : std::span(areas);
    }
    // Sets `common`.
    [[nodiscard]] result<void> freeze_common();

    const sql_sources& sources;
    std::string_view scope;
    query_bounds& bounds;
    std::vector<table_part> areas;
    std::optional<frozen_state> common_state;
    std::optional<table_part> common;
    bool shows_all_columns = false;
    bool reads_all_rows = false; // it counts, and has no limit
    std::map<std::tuple<const sql_table*, const table_part*, int>, field_order> orders; // by column
    std::map<const sql_table*, table_findings> found;
    std::optional<error> unreadable; // a block that has ended the query
};

// Makes `table` known to SQLite. It reads `*run`. The table and `context` must outlive the database.
[[nodiscard]] bool add_table(sqlite3* database, sql_table& table, query_context* const* context);

} // namespace weft
