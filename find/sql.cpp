#include "find/sql.hpp"

#include "base/reserved_key.hpp"
#include "base/system/threads.hpp"
#include "replica/api/weak_replica.hpp"
#include "replica/state/shown_objects.hpp"

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>

namespace weft {

namespace {

// The areas that a pattern names. Those that are not in memory yet count as memory of the query.
result<std::vector<std::shared_ptr<replica>>> open_areas(const replica& member, sql_options& how) {
    if (how.areas.find('*') != how.areas.size() - 1) {
        return fail(errc::invalid_argument,
                    "the pattern of areas '" + how.areas + "' must have one '*', at its end");
    }
    auto held = member.areas();
    if (!held) return fail(held.error());
    std::string_view prefix(how.areas.data(), how.areas.size() - 1);
    std::erase_if(*held, [&](const area_status& one) { return !one.name.starts_with(prefix); });
    if (held->empty()) {
        return fail(errc::not_found, "this member holds no area like '" + how.areas +
                                         "'; 'weft areas' lists those that it holds");
    }
    std::uint64_t closed_bytes = 0;
    for (const area_status& one : *held) { // a larger area has closed only if it is packed
        if (!one.open && one.state_bytes <= limits::area_stays_bytes)
            closed_bytes += one.state_bytes;
    }
    if (held->size() > limits::sql_areas_max || closed_bytes >= how.memory_bytes_max) {
        return fail(errc::over_limit, "'" + how.areas + "' names " + std::to_string(held->size()) +
                                          " areas, and " + std::to_string(closed_bytes >> 20U) +
                                          " MiB of them are not in memory. One query takes " +
                                          std::to_string(limits::sql_areas_max) + " areas and " +
                                          std::to_string(how.memory_bytes_max >> 20U) +
                                          " MiB: name fewer");
    }
    how.memory_bytes_max -= closed_bytes;
    std::vector<std::shared_ptr<replica>> out;
    for (const area_status& one : *held) {
        if (how.stop.stop_requested()) return fail(errc::aborted, "the query was stopped");
        auto opened = member.open_area(one.name);
        if (!opened) return fail(opened.error());
        out.push_back(std::move(*opened));
    }
    return out;
}

result<frozen_state> freeze_common(const replica& member) {
    auto common = member.open_area("");
    return common ? (*common)->freeze() : fail(common.error());
}

result<sql_answer> ask_areas(const replica& member, std::string_view query, sql_options how) {
    auto opened = open_areas(member, how);
    if (!opened) return fail(opened.error());
    auto states = replica::freeze_together(*opened);
    if (!states) return fail(states.error());
    sql_sources of{{}, true, [&] { return freeze_common(member); }};
    for (std::size_t at = 0; at < states->size(); ++at)
        of.areas.push_back({(*opened)[at]->area_name(), (*states)[at]});
    auto out = sql(of, query, how);
    if (out && member.area("").status().value_or(replica_status()).areas.partial) {
        out->notes.push_back("this is a partial member: the answer has only the " +
                             std::to_string(of.areas.size()) + " such areas that it holds");
    }
    return out;
}

result<sql_answer> ask_now(const replica& area, std::string_view query, const sql_options& how) {
    if (!how.areas.empty()) return ask_areas(area, query, how);
    auto state = area.freeze();
    if (!state) return fail(state.error());
    sql_sources of{{{area.area_name(), *state}}};
    if (!area.area_name().empty()) of.common = [&area] { return freeze_common(area); };
    return sql(of, query, how);
}

} // namespace

std::shared_ptr<void> sql_limiter::take(const std::stop_token& stop) {
    std::unique_lock hold(mutex_);
    if (!freed_.wait(hold, stop, [this] { return free_ > 0 && waiting_for_all_ == 0; }))
        return nullptr;
    --free_;
    hold.unlock();
    return holding(1);
}

std::shared_ptr<void> sql_limiter::take_all(const std::stop_token& stop) {
    std::unique_lock hold(mutex_);
    ++waiting_for_all_;
    const bool are_free = freed_.wait(hold, stop, [this] { return free_ == at_once_; });
    --waiting_for_all_;
    if (!are_free) {
        freed_.notify_all();
        return nullptr;
    }
    free_ = 0;
    hold.unlock();
    return holding(at_once_);
}

std::shared_ptr<void> sql_limiter::holding(std::size_t slots) {
    return {this, [slots](sql_limiter* all) {
                std::lock_guard again(all->mutex_);
                all->free_ += slots;
                all->freed_.notify_all();
            }};
}

result<sql_answer> sql(const frozen_state& of, std::string_view query, const sql_options& how) {
    return sql(sql_sources{{{"", of}}}, query, how);
}

result<sql_answer> replica::sql(std::string_view query, const sql_options& how) const {
    if (!how.turns) return ask_now(*this, query, how);
    auto ask_in = [&](const std::shared_ptr<void>& slots,
                      std::size_t budget) -> result<sql_answer> {
        if (!slots) return fail(errc::aborted, "the query was stopped");
        sql_options bounded = how;
        bounded.memory_bytes_max = std::min(how.memory_bytes_max, budget);
        return ask_now(*this, query, bounded);
    };
    sql_limiter& all = *how.turns;
    std::shared_ptr<void> slots = all.take(how.stop);
    const std::size_t slot_bytes = all.slot_bytes();
    auto out = ask_in(std::exchange(slots, nullptr), slot_bytes);
    if (out || out.error().code != errc::over_limit || slot_bytes >= how.memory_bytes_max)
        return out;
    slots = all.take_all(how.stop);
    return ask_in(slots, all.memory_bytes());
}

result<sql_answer> replica::sql(std::string_view query) const { return sql(query, {}); }

std::vector<std::string> table_names(const frozen_state& of, std::string_view prefix,
                                     std::size_t steps_max) {
    std::vector<std::string> out;
    const state_view state = of.view();
    // Only names are listed, because a key without a ':' may be large. While no table comes, the lists grow.
    constexpr std::size_t listed_max = 256;
    std::string next(prefix);
    for (std::size_t listed = 1; steps_max > 0; listed = std::min(2 * listed, listed_max)) {
        const auto keys = state.objects.keys_from(next, std::min(listed, steps_max));
        if (keys.empty()) break;
        for (const std::string& key : keys) {
            steps_max = key.starts_with(prefix) ? steps_max - 1 : 0;
            if (!key.starts_with(prefix)) break;
            next = key + '\0';
            const std::size_t colon = key.find(':');
            if (colon == key.npos || colon == 0 || is_reserved(key) ||
                !map_or_first(state.objects, key, &state.conflicts))
                continue;
            next = out.emplace_back(key.substr(0, colon)) + ';'; // ';' follows ':'
            listed = 1;
            break;
        }
    }
    std::ranges::sort(out);
    return out;
}

namespace {

// Notifies the thread of a watch that something has changed.
class change_bell {
public:
    void ring() {
        std::lock_guard hold(mutex_);
        rang_ = true;
        changed_.notify_one();
    }
    // `wait` and `rest` give false once the watch is to stop.
    bool wait(const std::stop_token& stop, bool at_most_a_second) {
        std::unique_lock hold(mutex_);
        auto has_rung = [this] { return std::exchange(rang_, false); };
        at_most_a_second ? changed_.wait_for(hold, stop, std::chrono::seconds(1), has_rung)
                         : changed_.wait(hold, stop, has_rung);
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

std::uint64_t hash_of_answer(const sql_answer& of) {
    std::uint64_t out = of.rows.size();
    auto add = [&out](std::string_view part) { out = out * 0x9E37'79B9'7F4A'7C15 + hash_of(part); };
    for (const std::string& name : of.columns) add(name);
    for (const std::string& note : of.notes) add(note);
    for (const auto& row : of.rows) {
        for (const value& cell : row) {
            byte_writer written;
            encode(written, cell);
            add(as_text(written.view()));
        }
    }
    return out;
}

// What the thread of a watch owns.
struct watched_query {
    weak_replica of;
    std::string query;
    sql_options how;
    sql_watch::callback on_answer;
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
        std::optional<std::uint64_t> reported_hash;
        for (bool polls = false; bell->wait(stop, polls);) {
            auto began = std::chrono::steady_clock::now();
            result<sql_answer> answer = ask();
            auto took = std::chrono::steady_clock::now() - began;
            if (stop.stop_requested()) return;
            if (!answer) return on_answer(answer);
            std::uint64_t hash = hash_of_answer(*answer);
            if (std::exchange(reported_hash, hash) != hash) on_answer(answer);
            polls = answer->depends_on_more;
            answer = sql_answer(); // its memory is not kept during the rest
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

result<sql_watch> sql_watch::open(replica& of, std::string query, sql_options how,
                                  callback on_answer) {
    watched_query watched{weak_replica(of), std::move(query), std::move(how), std::move(on_answer)};
    if (auto follows = watched.follow(of, watched.how.prefix); !follows)
        return fail(follows.error());
    auto running = std::make_unique<worker>();
    running->thread = start_thread<std::jthread>(
        [own = std::move(watched)](const std::stop_token& stop) mutable { own.run(stop); });
    return sql_watch(std::move(running));
}

sql_watch::sql_watch(std::unique_ptr<worker> running) : worker_(std::move(running)) {}
sql_watch::sql_watch(sql_watch&& other) noexcept = default;
sql_watch& sql_watch::operator=(sql_watch&& other) noexcept = default;
sql_watch::~sql_watch() = default;

} // namespace weft
