#include "find/sqlite/query_bounds.hpp"

#include "base/system/process.hpp"
#include "find/sqlite/functions.hpp"

#include <array>
#include <sqlite3.h>
#include <string>
#include <thread>

namespace weft {
namespace {

thread_local query_bounds* running_query = nullptr;

// ---- memory

sqlite3_mem_methods plain_allocator; // NOLINT(*-avoid-non-const-global-variables): SQLite has one

bool may_take(std::int64_t size) { return running_query == nullptr || running_query->take(size); }

// Puts a counter in front of SQLite's allocator. False if somebody has used SQLite already.
bool count_allocations() {
    if (sqlite3_config(SQLITE_CONFIG_GETMALLOC, &plain_allocator) != SQLITE_OK) return false;
    sqlite3_mem_methods counting = plain_allocator;
    counting.xMalloc = [](int size) {
        return may_take(size) ? plain_allocator.xMalloc(size) : nullptr;
    };
    counting.xFree = [](void* block) {
        (void)may_take(-plain_allocator.xSize(block));
        plain_allocator.xFree(block);
    };
    counting.xRealloc = [](void* block, int size) {
        bool may = may_take(size - plain_allocator.xSize(block));
        return may ? plain_allocator.xRealloc(block, size) : nullptr;
    };
    return sqlite3_config(SQLITE_CONFIG_MALLOC, &counting) == SQLITE_OK;
}

bool counts_allocations() {
    static const bool counts = count_allocations();
    return counts;
}

// ---- fork: a child must not inherit a lock of SQLite's that another thread held

constexpr int first_lock = SQLITE_MUTEX_STATIC_MAIN;
constexpr int locks_end = SQLITE_MUTEX_STATIC_PMEM + 1;

void unlock_before(int end) {
    for (int id = first_lock; id < end; ++id) sqlite3_mutex_leave(sqlite3_mutex_alloc(id));
}

// SQLite takes them in any order, so this never waits while it holds one.
void lock_all() {
    for (int id = first_lock; id < locks_end;) {
        if (sqlite3_mutex_try(sqlite3_mutex_alloc(id)) == SQLITE_OK) {
            ++id;
        } else {
            unlock_before(std::exchange(id, first_lock));
            std::this_thread::yield();
        }
    }
}

void unlock_all() { unlock_before(locks_end); }

// ---- what a query may do

// Writes are allowed here, because declaring a table asks for them, too. Statements that write are refused
// after they are prepared.
int authorize(void* /*own*/, int action, const char* /*first*/, const char* second,
              const char* /*database*/, const char* /*view*/) {
    switch (action) {
        case SQLITE_ATTACH:
        case SQLITE_DETACH:
        case SQLITE_PRAGMA:
        case SQLITE_TRANSACTION:
        case SQLITE_SAVEPOINT: return SQLITE_DENY;
        case SQLITE_FUNCTION:
            return sqlite3_stricmp(second, "load_extension") == 0 ||
                           sqlite3_stricmp(second, "fts3_tokenizer") == 0
                       ? SQLITE_DENY
                       : SQLITE_OK;
        default: return SQLITE_OK;
    }
}

} // namespace

void close_database::operator()(sqlite3* database) const { sqlite3_close_v2(database); }

database_pointer open_plain_database() {
    (void)counts_allocations();
    [[maybe_unused]] static const bool registered = call_around_fork(lock_all, unlock_all);
    sqlite3* opened = nullptr;
    int status =
        sqlite3_open_v2(":memory:", &opened, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nullptr);
    database_pointer out(opened);
    if (status != SQLITE_OK) return nullptr;
    sqlite3_limit(opened, SQLITE_LIMIT_LENGTH, static_cast<int>(limits::sql_value_bytes_max));
    sqlite3_limit(opened, SQLITE_LIMIT_LIKE_PATTERN_LENGTH, limits::sql_pattern_bytes_max);
    return out;
}

database_pointer open_sandboxed_database() {
    database_pointer out = open_plain_database();
    sqlite3* database = out.get();
    if (!out || !replace_functions(database) ||
        sqlite3_exec(database, "pragma temp_store = memory", nullptr, nullptr, nullptr) !=
            SQLITE_OK)
        return nullptr;
    std::array<const char*, 3> kept{"json_each", "json_tree", nullptr};
    sqlite3_drop_modules(database, kept.data());
    sqlite3_limit(database, SQLITE_LIMIT_ATTACHED, 0);
    sqlite3_limit(database, SQLITE_LIMIT_WORKER_THREADS, 0);
    sqlite3_db_config(database, SQLITE_DBCONFIG_DEFENSIVE, 1, nullptr);
    // Else a field in double quotes that no object has yet would be a text.
    sqlite3_db_config(database, SQLITE_DBCONFIG_DQS_DML, 0, nullptr);
    sqlite3_set_authorizer(database, authorize, nullptr);
    constexpr int steps_between_checks = 200;
    sqlite3_progress_handler(
        database, steps_between_checks,
        [](void*) { return query_bounds::running_may_go_on() ? 0 : 1; }, nullptr);
    return out;
}

query_bounds::query_bounds(const sql_options& options)
    : options_(options),
      end_(std::chrono::steady_clock::now() +
           std::chrono::milliseconds(std::min<std::int64_t>(options.time_ms_max, INT32_MAX))),
      used_before_(counts_allocations() ? 0 : sqlite3_memory_used()) {
    running_query = this;
}

query_bounds::~query_bounds() { running_query = nullptr; }

void query_bounds::running_has_hidden_edits() {
    if (running_query != nullptr) running_query->has_hidden_edits_ = true;
}

std::span<const sort_key> query_bounds::running_sort_keys() {
    if (running_query == nullptr) return {};
    return running_query->options_.sort_keys;
}

bool query_bounds::running_may_go_on() {
    return running_query == nullptr || running_query->may_go_on();
}

// SQLite holds its own lock when it calls this, so `may_go_on` makes the error later. SQLite checks the time
// only between rows, and one row may call many functions on large values. These fail here.
bool query_bounds::take(std::int64_t size) {
    constexpr std::int64_t large_bytes = 100'000;
    if (size > large_bytes &&
        (options_.stop.stop_requested() || std::chrono::steady_clock::now() > end_))
        return false;
    bool fits = size <= 0 || std::cmp_less_equal(taken_ + size, options_.memory_bytes_max);
    taken_ += fits ? size : 0;
    is_full_ = is_full_ || !fits;
    return fits;
}

bool query_bounds::may_go_on() {
    if (crossed_) return false;
    if (!counts_allocations()) {
        std::int64_t now = sqlite3_memory_used();
        (void)take(now - std::exchange(used_before_, now));
    }
    if (is_full_) {
        crossed_ =
            error{errc::over_limit,
                  "the query needs more than " + std::to_string(options_.memory_bytes_max >> 20U) +
                      " MiB of memory; ask for fewer rows or columns, or sort and group less"};
    } else if (options_.stop.stop_requested()) {
        crossed_ = error{errc::aborted, "the query was stopped"};
    } else if (std::chrono::steady_clock::now() > end_) {
        crossed_ = error{errc::timed_out,
                         "the query took more than " + std::to_string(options_.time_ms_max) +
                             " ms; a condition on key, or an index, makes it read less"};
    }
    return !crossed_;
}

} // namespace weft
