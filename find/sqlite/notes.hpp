#pragma once
#include "find/sqlite/statements.hpp"

// Says where an answer may not be what the query meant, and what a query that failed may have meant.
namespace weft {

// After the query has run.
void add_notes(sql_answer& to, const prepared_statements::statement& asked, query_run& run,
               const std::vector<value>& parameters);

// Adds a hint to an error of SQLite's, where there is one.
[[nodiscard]] error with_hint(error why, std::string_view query);

[[nodiscard]] bool is_sql_keyword(std::string_view word);

} // namespace weft
