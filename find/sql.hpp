#pragma once
#include "base/limits.hpp"
#include "replica/replica.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

// Questions in SQLite's SQL about a frozen state: docs/finding.md. Keys that begin with "task:" are the rows
// of the table `task`.
//
//   auto open = r.sql("select key, title from task where owner = ? order by due", {.parameters = {"ada"}});
//
//   cost    the query runs in the caller's thread, and writers do not wait for it. Each thread keeps its
//           newest statements prepared
//   errors  invalid_argument: the query is wrong, or would write. timed_out, over_limit: see sql_options.
//           incompatible: weft was built without SQLite. aborted: it was stopped. closed; not_held;
//           not_here_yet
namespace weft {

struct sql_options {
    std::vector<value> parameters = {}; // for each ? of the query
    std::string prefix = {};            // the query sees only keys that begin so
    bool plan = false;                  // only say how it would be answered, in the column "plan"
    std::int64_t time_ms_max = limits::sql_ms_max;
    std::size_t memory_bytes_max = limits::sql_memory_bytes_max; // the answer counts, too
    std::stop_token stop = {};
};

struct sql_answer {
    std::vector<std::string> columns;
    std::vector<std::vector<value>> rows; // of null, integer, real, text and binary
    // Hints for people: names in the query that match no table or field, as after a typo.
    std::vector<std::string> notes;
    std::string prefix; // the answer depends only on keys with this prefix

    bool operator==(const sql_answer&) const = default;
};

// As replica::sql. Several queries of one frozen state get answers that are consistent with each other.
[[nodiscard]] result<sql_answer> sql(const frozen_state& of, std::string_view query,
                                     const sql_options& how = {});

// The sorted names of the tables that have rows among the keys with that prefix. Looks at no more than
// `steps_max` keys. It needs one key of each table, and every key without a ':'.
[[nodiscard]] std::vector<std::string>
table_names(const frozen_state& of, std::string_view prefix = {}, std::size_t steps_max = SIZE_MAX);

// Runs a query again whenever its answer may have changed, in a thread of its own. After each run the thread
// rests as long as the run took. Once this object is destroyed, the callback is not called any more.
class sql_watch {
public:
    // Gets the first answer, and each that differs from the one before. An error is the last call.
    using callback = std::function<void(const result<sql_answer>&)>;
    [[nodiscard]] static result<sql_watch> open(replica& of, std::string query, sql_options how,
                                                callback whom);
    sql_watch(sql_watch&& other) noexcept;
    sql_watch& operator=(sql_watch&& other) noexcept;
    ~sql_watch();

private:
    struct worker;
    explicit sql_watch(std::unique_ptr<worker> running);
    std::unique_ptr<worker> worker_;
};

} // namespace weft
