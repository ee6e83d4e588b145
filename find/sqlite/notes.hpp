#pragma once
#include "find/sqlite/statements.hpp"

// Notes and hints for the user: where an answer may differ from what the query meant, and why a query failed.
namespace weft {

// Adds the notes to an answer. Call it after the query has run.
void add_notes(sql_answer& to, const prepared_statements::statement& asked, query_context& context,
               const std::vector<value>& parameters);

// Adds a hint to an error of SQLite's, where there is one.
[[nodiscard]] error with_hint(error why, std::string_view query);

[[nodiscard]] bool is_sql_keyword(std::string_view word);

} // namespace weft
