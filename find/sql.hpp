#pragma once
#include "base/limits.hpp"
#include "find/sort_key.hpp" // IWYU pragma: export
#include "replica/api/replica.hpp"

#include <algorithm>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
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

// Lets only so many queries run at once, so that their memory has a bound. The others wait.
class sql_limiter {
public:
    // The queries share `memory_bytes` in equal parts. A query that needs more than its part runs again
    // alone. `spare`, if given, says how much memory is left now, which bounds them further.
    explicit sql_limiter(std::size_t at_once, std::size_t memory_bytes = SIZE_MAX,
                         std::size_t (*spare)() = nullptr)
        : at_once_(at_once), memory_bytes_(memory_bytes), spare_(spare), free_(at_once) {}
    // Waits for a free slot, and holds it as long as the result lives. Null if `stop` came first.
    [[nodiscard]] std::shared_ptr<void> take(const std::stop_token& stop);
    // The same for all slots. Later callers of `take` wait for it.
    [[nodiscard]] std::shared_ptr<void> take_all(const std::stop_token& stop);
    // The memory that all queries share.
    [[nodiscard]] std::size_t memory_bytes() const {
        return spare_ == nullptr ? memory_bytes_ : std::min(memory_bytes_, spare_());
    }
    // The memory of one query that runs beside others.
    [[nodiscard]] std::size_t slot_bytes() const { return memory_bytes() / at_once_; }

private:
    [[nodiscard]] std::shared_ptr<void> holding(std::size_t slots);

    std::size_t at_once_;
    std::size_t memory_bytes_;
    std::size_t (*spare_)();
    std::size_t waiting_for_all_ = 0;
    std::mutex mutex_;
    std::condition_variable_any freed_;
    std::size_t free_;
};

// The parameters of one query, and its bounds. Beyond them it fails with timed_out or over_limit.
struct sql_options {
    std::vector<value> parameters = {}; // for each ? of the query
    std::string prefix = {};            // the query sees only keys with this prefix
    bool plan = false;                  // only say how it would be answered, in the column "plan"
    std::int64_t time_ms_max = limits::sql_ms_max;
    std::size_t memory_bytes_max = limits::sql_memory_bytes_max; // the answer counts, too
    std::stop_token stop = {};
    // For replica::sql and sql_watch. Such as "shop:*": the query reads all areas of this member whose names
    // begin with "shop:", and each table has the column `area`.
    std::string areas = {};
    std::shared_ptr<sql_limiter> turns = {}; // for both, too; null: it starts at once
    // The query ends when the texts and binaries of its answer exceed this.
    std::size_t answer_bytes_max = SIZE_MAX;
    // For `order by sort_key(name, 'swedish')`. Any other name there is that of a locale.
    std::vector<sort_key> sort_keys = {};
};

// The whole result of a query. Each row has one value for each column.
struct sql_answer {
    std::vector<std::string> columns;
    std::vector<std::vector<value>> rows; // of null, integer, real, text and binary
    // For people: why the answer may not be what was meant, as after a typo.
    std::vector<std::string> notes;
    std::string prefix;           // the answer depends only on keys with this prefix
    bool depends_on_more = false; // and on the time, or on other areas

    bool operator==(const sql_answer&) const = default;
};

// As replica::sql. Several queries of one frozen state get answers that are consistent with each other.
[[nodiscard]] result<sql_answer> sql(const frozen_state& of, std::string_view query,
                                     const sql_options& how = {});

// What a query reads.
struct sql_sources {
    // The frozen state of one area.
    struct area {
        std::string name;
        frozen_state state;
    };
    std::vector<area> areas;  // sorted by name
    bool shows_areas = false; // each table has the column `area`
    // Gives the common area, if the query asks for its tables. Without it `areas` has the common area alone.
    std::function<result<frozen_state>()> common = {};
};
// Answers a query about the frozen states of several areas.
[[nodiscard]] result<sql_answer> sql(const sql_sources& of, std::string_view query,
                                     const sql_options& how = {});

// The sorted names of the tables that have rows among the keys with that prefix. Looks at no more than
// `steps_max` keys. It needs one key of each table, and every key without a ':'.
[[nodiscard]] std::vector<std::string>
table_names(const frozen_state& of, std::string_view prefix = {}, std::size_t steps_max = SIZE_MAX);

// Runs a query again whenever its answer may have changed, in a thread of its own. After each run the thread
// rests as long as the run took. A query that reads the time or other areas runs each second, too. Once this
// object is destroyed, the callback is not called any more.
class sql_watch {
public:
    // Gets the first answer, and each that differs from the one before. An error is the last call.
    using callback = std::function<void(const result<sql_answer>&)>;
    // Starts the thread, which calls `on_answer`. An error in the query is passed to `on_answer`, too.
    [[nodiscard]] static result<sql_watch> open(replica& of, std::string query, sql_options how,
                                                callback on_answer);
    sql_watch(sql_watch&& other) noexcept;
    sql_watch& operator=(sql_watch&& other) noexcept;
    ~sql_watch();

private:
    struct worker;
    explicit sql_watch(std::unique_ptr<worker> running);
    std::unique_ptr<worker> worker_;
};

} // namespace weft
