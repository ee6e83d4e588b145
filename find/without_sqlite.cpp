// Built in the place of find/sqlite/ where SQLite is not installed.
#include "find/sql.hpp"

namespace weft {

result<sql_answer> sql(const sql_sources& /*of*/, std::string_view /*query*/,
                       const sql_options& /*how*/) {
    return fail(errc::incompatible,
                "this weft was built without SQLite, so it answers no SQL. Install SQLite 3.38 or "
                "later with its headers (on Debian: libsqlite3-dev), and build weft again");
}

} // namespace weft
