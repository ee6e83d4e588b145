#include "find/sql.hpp"

#include "base/reserved_key.hpp"
#include "replica/weak_replica.hpp"

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>

namespace weft {

result<sql_answer> replica::sql(std::string_view query, const sql_options& how) const {
    auto state = freeze();
    if (!state) return fail(state.error());
    return weft::sql(*state, query, how);
}

result<sql_answer> replica::sql(std::string_view query) const { return sql(query, {}); }

std::vector<std::string> table_names(const frozen_state& of, std::string_view prefix,
                                     std::size_t steps_max) {
    std::vector<std::string> out;
    const auto& all = of.view().objects.root().children();
    auto at = all.lower_bound(child_ref{prefix, before_all_types});
    for (; steps_max > 0 && at != all.end() && at->key.name().starts_with(prefix); --steps_max) {
        std::string_view key = at->key.name();
        std::size_t colon = key.find(':');
        if (!at->value.live() || colon == key.npos || colon == 0 || is_reserved(key)) {
            ++at;
            continue;
        }
        const std::string& name = out.emplace_back(key.substr(0, colon));
        at = all.lower_bound(child_ref{name + ';', before_all_types}); // ';' follows ':'
    }
    std::ranges::sort(out);
    return out;
}

namespace {

// Tells the thread of a watch that something has changed.
class change_bell {
public:
    void ring() {
        std::lock_guard hold(mutex_);
        rang_ = true;
        changed_.notify_one();
    }
    // `wait` and `rest` give false once the watch is to stop.
    bool wait(const std::stop_token& stop) {
        std::unique_lock hold(mutex_);
        changed_.wait(hold, stop, [this] { return std::exchange(rang_, false); });
        return !stop.stop_requested();
    }
    bool rest(const std::stop_token& stop, std::chrono::steady_clock::duration time) {
        std::unique_lock hold(mutex_);
        changed_.wait_for(hold, stop, time, [] { return false; });
        return !stop.stop_requested();
    }

private:
    std::mutex mutex_;
    std::condition_variable_any changed_;
    bool rang_ = false;
};

// What the thread of a watch owns.
struct watched_query {
    weak_replica of;
    std::string query;
    sql_options how;
    sql_watch::callback whom;
    std::shared_ptr<change_bell> bell = std::make_shared<change_bell>();
    scoped_subscription touches = {};
    std::optional<std::string> followed = {}; // the prefix of `touches`

    // A new subscription rings once by itself, so no change falls between two of them.
    result<void> follow(replica& open, const std::string& prefix) {
        if (followed == prefix) return {};
        auto made = open.on_touch(prefix, [to = bell] { to->ring(); });
        if (!made) return fail(made.error());
        touches = std::move(*made);
        followed = prefix;
        return {};
    }
    result<sql_answer> ask() {
        auto open = of.lock();
        if (!open) return fail(open.error());
        auto answer = (*open)->sql(query, how);
        if (!answer) return answer;
        if (auto follows = follow(**open, answer->prefix); !follows) return fail(follows.error());
        return answer;
    }
    void run(const std::stop_token& stop) {
        how.stop = stop;
        std::optional<sql_answer> told;
        while (bell->wait(stop)) {
            auto began = std::chrono::steady_clock::now();
            result<sql_answer> answer = ask();
            auto took = std::chrono::steady_clock::now() - began;
            if (stop.stop_requested()) return;
            if (!answer) return whom(answer);
            if (!told || told->rows != answer->rows || told->columns != answer->columns)
                whom(answer);
            told = std::move(*answer);
            if (!bell->rest(stop, took)) return;
        }
    }
};

} // namespace

struct sql_watch::worker {
    std::jthread thread;

    worker() = default;
    worker(const worker&) = delete;
    worker& operator=(const worker&) = delete;
    ~worker() {
        thread.request_stop();
        if (thread.get_id() == std::this_thread::get_id()) thread.detach(); // in its callback
    }
};

result<sql_watch> sql_watch::open(replica& of, std::string query, sql_options how, callback whom) {
    watched_query watched{weak_replica(of), std::move(query), std::move(how), std::move(whom)};
    if (auto follows = watched.follow(of, watched.how.prefix); !follows)
        return fail(follows.error());
    auto running = std::make_unique<worker>();
    running->thread = std::jthread(
        [own = std::move(watched)](const std::stop_token& stop) mutable { own.run(stop); });
    return sql_watch(std::move(running));
}

sql_watch::sql_watch(std::unique_ptr<worker> running) : worker_(std::move(running)) {}
sql_watch::sql_watch(sql_watch&& other) noexcept = default;
sql_watch& sql_watch::operator=(sql_watch&& other) noexcept = default;
sql_watch::~sql_watch() = default;

} // namespace weft
