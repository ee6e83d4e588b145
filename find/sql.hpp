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
    std::size_t memory_bytes_max = limits::sql_memory_bytes_max; // with the answer
    std::stop_token stop = {};
};

struct sql_answer {
    std::vector<std::string> columns;
    std::vector<std::vector<value>> rows; // of null, integer, real, text and binary
    // For people: names of the query that nothing has, as after a slip of the pen.
    std::vector<std::string> notes;
    std::string prefix; // no key that begins otherwise has a part in this answer

    bool operator==(const sql_answer&) const = default;
};

// As replica::sql. Several questions to one frozen state get answers that fit together.
[[nodiscard]] result<sql_answer> sql(const frozen_state& of, std::string_view query,
                                     const sql_options& how = {});

// The tables that have rows among the keys with that prefix, by name. Looks at no more than `steps_max` keys:
// one of each table, and all without a ':'.
[[nodiscard]] std::vector<std::string>
table_names(const frozen_state& of, std::string_view prefix = {}, std::size_t steps_max = SIZE_MAX);

// Asks again whenever the answer may have changed, in a thread of its own. After each query the thread rests
// as long as the query took. It ends with this object: then the callback is not called any more.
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
