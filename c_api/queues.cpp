// Events wait here until the application takes them.
#include "c_api/queues.hpp"

#include "base/before_wait.hpp"
#include "base/one_line.hpp"
#include "base/system/sockets.hpp"
#include "c_api/calls.hpp"
#include "c_api/limits.hpp"
#include "c_api/replicas.hpp"
#include "c_api/transactions.hpp"
#include "c_api/values.hpp"
#include "server/config/config_file.hpp"

#include <atomic>
#include <deque>
#include <sstream>

namespace weft::c {
namespace {

// A JSON line, or a change that becomes lines when it is taken.
using queued_event = std::variant<std::string, change_event>;

std::size_t bytes_of(const queued_event& one) {
    const auto* line = std::get_if<std::string>(&one);
    return sizeof one +
           (line != nullptr ? line->size() : std::get<change_event>(one).objects.memory_bytes());
}

} // namespace

// Its pipe holds a byte while there is an event or the end. From any thread.
class event_queue {
public:
    event_queue() {
        if (!open_poll_flag(pipe_))
            throw error{errc::io_failed,
                        "the pipe of a queue: " + system_error_text(last_socket_error())};
    }
    event_queue(const event_queue&) = delete;
    event_queue& operator=(const event_queue&) = delete;
    ~event_queue() {
        for (int end : pipe_) close_socket(end);
    }

    [[nodiscard]] int descriptor() const { return pipe_[0]; }
    // False if the queue has ended.
    bool put(queued_event one) {
        std::lock_guard hold(mutex_);
        if (!end_ && bytes_ > limits::c_queue_bytes_max)
            end_ = {errc::over_budget, "events came faster than they were taken, and later ones "
                                       "are missing: watch anew, and then read the state"};
        if (end_) return false;
        bytes_ += bytes_of(events_.emplace_back(std::move(one)));
        signal();
        return true;
    }
    // For a queue whose events are made when they are taken. One empty line stands for any number of them.
    void wake() {
        std::lock_guard hold(mutex_);
        const auto* last = events_.empty() ? nullptr : std::get_if<std::string>(&events_.back());
        if (!end_ && (last == nullptr || !last->empty())) events_.emplace_back();
        signal();
    }
    void put_first(const std::vector<std::string>& lines) {
        std::lock_guard hold(mutex_);
        for (auto line = lines.rbegin(); line != lines.rend(); ++line)
            bytes_ += bytes_of(events_.emplace_front(*line));
        signal();
    }
    void end(error why) {
        std::lock_guard hold(mutex_);
        if (!end_) end_ = std::move(why);
        signal();
    }
    // False if neither an event nor the end has come by then.
    bool wait_until(std::chrono::steady_clock::time_point last) {
        std::unique_lock hold(mutex_);
        if (!is_ready_ && std::chrono::steady_clock::now() < last) announce_wait();
        return changed_.wait_until(hold, last, [this] { return is_ready_; });
    }
    // Throws the end, after the last event.
    std::optional<queued_event> take() {
        std::lock_guard hold(mutex_);
        if (events_.empty() && end_) throw error(*end_);
        if (events_.empty()) return std::nullopt;
        bytes_ -= std::min(bytes_, bytes_of(events_.front()));
        queued_event out = std::move(events_.front());
        events_.pop_front();
        signal();
        return out;
    }

private:
    void signal() {
        bool is_ready = !events_.empty() || end_;
        if (std::exchange(is_ready_, is_ready) == is_ready) return;
        set_poll_flag(pipe_, is_ready);
        changed_.notify_all();
    }

    std::array<int, 2> pipe_{};
    std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<queued_event> events_;
    std::size_t bytes_ = 0;
    std::optional<error> end_;
    bool is_ready_ = false;
};

void failure_notice::add(const std::shared_ptr<event_queue>& queue) {
    const std::lock_guard hold(mutex_);
    if (cause_) return queue->end(*cause_);
    if (queues_.size() == queues_.capacity())
        std::erase_if(queues_, [](const auto& one) { return one.expired(); });
    queues_.push_back(queue);
}

void failure_notice::announce(const error& cause) {
    const std::lock_guard hold(mutex_);
    cause_ = cause;
    for (const auto& one : std::exchange(queues_, {})) {
        if (const auto queue = one.lock()) queue->end(cause);
    }
}

namespace {

struct queue_handle final : owned {
    static constexpr const char* noun = "queue";

    [[nodiscard]] member::use use() const {
        auto there = of.lock();
        if (!there) throw error{errc::closed, "the replica is closed"};
        return member::use(there);
    }
    void on_free() override try {
        events->end({errc::closed, "the queue was freed"});
        member::use open = use();
        // `make` calls the application, which may wait for the thread that frees the queue.
        std::unique_lock no_lines(taking, std::defer_lock);
        if (!make) no_lines.lock();
        std::lock_guard hold(open->mutex);
        if (auto watch = open->watches.extract(events.get())) watch.mapped()();
    } catch (const error&) { // the replica's close ends the watch
        return;
    }
    [[nodiscard]] std::vector<std::string> lines_of(const change_event& change) const {
        member::use open = use();
        std::vector<std::string> out;
        auto of_watch = feed.lock();
        for (std::size_t at = 0; of_watch && at < change.objects.size();) {
            std::istringstream some(of_watch->lines(change, at));
            for (std::string line; std::getline(some, line);) out.push_back(line);
        }
        return out;
    }
    // Puts the next lines in front of an empty one, which asks for more.
    void fetch_lines() const {
        const member::use open = use();
        const auto text = more_lines();
        if (!text) return events->end(text.error());
        std::vector<std::string> lines;
        std::istringstream some(*text);
        for (std::string line; std::getline(some, line);) lines.push_back(line);
        if (!lines.empty()) events->wake();
        events->put_first(lines);
    }
    [[nodiscard]] const weft_value* made_event() const try {
        const member::use open = use();
        return make();
    } catch (const error& why) {
        events->end(why);
        throw;
    }

    const std::shared_ptr<event_queue> events = std::make_shared<event_queue>();
    std::mutex taking; // keeps the events in order while a change becomes lines
    // Of a watch. A queue keeps no replica open.
    std::weak_ptr<member> of;
    std::weak_ptr<change_feed> feed;
    std::function<const weft_value*()> make;         // as in queue_on_touch
    std::function<result<std::string>()> more_lines; // as in api::watching
};

// The queue of weft_log. Never destroyed: a program may exit with open replicas.
struct log_target {
    std::weak_ptr<event_queue> events;
    home_process home;
    const log_target* earlier; // another thread may still read it
};
std::atomic<log_target*> newest_log_target = nullptr;

} // namespace

std::function<bool(const log_event&)> queue_of_log(std::string directory) {
    const log_target* target = newest_log_target;
    if (target == nullptr || target->home.left()) return {};
    return [events = target->events,
            directory = is_utf8(directory) ? std::move(directory)
                                           : one_line(directory)](const log_event& event) {
        auto to = events.lock();
        return to && to->put(boost::json::serialize(boost::json::object{
                         {"level", to_string(event.level)},
                         {"event", event.what},
                         {"text", is_utf8(event.text) ? event.text : one_line(event.text)},
                         {"directory", directory}}));
    };
}

weft_queue* queue_on_touch(replica_call& call, const std::string& prefix,
                           std::function<const weft_value*()> make) {
    auto queue = std::make_shared<queue_handle>();
    queue->of = call.handle->of;
    queue->make = std::move(make);
    queue->events->wake();
    call.open->failure->add(queue->events);
    auto end = [to = queue->events](error why) { to->end(std::move(why)); };
    auto touches = std::make_shared<std::optional<scoped_subscription>>(
        must(call.area().on_touch(prefix, [to = queue->events] { to->wake(); })));
    std::lock_guard hold(call.open->mutex);
    const subscription_id ends = must(call.open->routes.on_end_of(call.handle->area_name, end));
    call.open->watches[queue->events.get()] = [touches, end, ends, &node = *call.open->opened] {
        node.unsubscribe(ends);
        touches->reset();
        end({errc::closed, "the replica is closed"});
    };
    return static_cast<weft_queue*>(hand_out(queue));
}

extern "C" weft_code weft_log(weft_queue** out) {
    return guarded([&] {
        given(out, "out");
        auto queue = std::make_shared<queue_handle>();
        newest_log_target = new log_target{queue->events, {}, newest_log_target};
        *out = static_cast<weft_queue*>(hand_out(queue));
    });
}

extern "C" weft_code weft_watch(weft_replica* replica, weft_names parameters, weft_queue** out) {
    return guarded([&] {
        replica_call call(replica);
        given(out, "out");
        http_request request = call.request("GET", {"watch"}, parameters);
        if (request.query.contains("topic")) request.path[1] = "messages";
        if (request.query.contains("from") || request.query.contains("alive"))
            misuse("weft_watch takes neither 'from' nor 'alive': begin to watch, and then read the "
                   "state");
        auto queue = std::make_shared<queue_handle>();
        auto put = [to = queue->events](queued_event one) {
            const auto* line = std::get_if<std::string>(&one);
            line != nullptr && line->empty() ? to->wake() : void(to->put(std::move(one)));
        };
        auto end = [to = queue->events](error why) { to->end(std::move(why)); };
        std::lock_guard hold(call.open->mutex);
        api::watching begun = must(call.open->routes.watch(request, put, put, end));
        queue->of = call.handle->of;
        queue->feed = begun.feed;
        queue->more_lines = std::exchange(begun.more_lines, {});
        call.open->failure->add(queue->events);
        call.open->watches[queue->events.get()] = [begun, end] {
            begun.end();
            end({errc::closed, "the replica is closed"});
        };
        *out = static_cast<weft_queue*>(hand_out(queue));
    });
}

extern "C" weft_code weft_when(weft_change* change, const char* ack, int64_t timeout_ms,
                               weft_queue** out) {
    return guarded([&] {
        auto handle = find_outside<change_handle>(change);
        given(out, "out");
        auto queue = std::make_shared<queue_handle>();
        handle->made.when(
            ack_of(ack), wait_ms(timeout_ms), [to = queue->events](const result<void>& done) {
                if (done) to->put(R"({"acknowledged":true})");
                to->end(done ? error{errc::closed, "this queue has only one event"} : done.error());
            });
        *out = static_cast<weft_queue*>(hand_out(queue));
    });
}

extern "C" weft_code weft_when_failed(weft_replica* replica, weft_queue** out) {
    return guarded([&] {
        const replica_call call(replica);
        given(out, "out");
        auto queue = std::make_shared<queue_handle>();
        queue->of = call.handle->of;
        call.open->failure->add(queue->events);
        const std::lock_guard hold(call.open->mutex);
        call.open->watches[queue->events.get()] = [to = queue->events] {
            to->end({errc::closed, "the replica is closed"});
        };
        *out = static_cast<weft_queue*>(hand_out(queue));
    });
}

extern "C" weft_code weft_next(weft_queue* queue, int64_t timeout_ms, const weft_value** out) {
    return guarded([&] {
        auto from = find_outside<queue_handle>(queue);
        given(out, "out");
        auto last =
            std::chrono::steady_clock::now() + std::chrono::milliseconds(wait_ms(timeout_ms));
        const weft_value* taken = nullptr;
        for (bool has_time = true;
             taken == nullptr && has_time && from->events->wait_until(last);) {
            std::lock_guard hold(from->taking);
            std::optional<queued_event> next = from->events->take();
            if (!next) continue;
            if (from->make) {
                taken = from->made_event();
                has_time = std::chrono::steady_clock::now() < last; // touches may never end
            } else if (const auto* line = std::get_if<std::string>(&*next)) {
                if (line->empty()) from->fetch_lines();
                if (!line->empty()) taken = hand_out_json(*line);
            } else {
                from->events->put_first(from->lines_of(std::get<change_event>(*next)));
            }
        }
        *out = taken;
    });
}

extern "C" weft_code weft_descriptor(weft_queue* queue, int* out) {
    return guarded([&] { *given(out, "out") = find<queue_handle>(queue)->events->descriptor(); });
}

} // namespace weft::c
