#pragma once
#include "base/limits.hpp"
#include "server/http/api.hpp"
#include "transport/sockets.hpp"

#include <boost/asio.hpp>

#include <array>
#include <atomic>
#include <charconv>
#include <chrono>
#include <deque>
#include <exception>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

// The queues of the HTTP server: answers from the replica, and changes for watchers.
namespace weft {
namespace net = boost::asio;

// The server's share of the memory budget. Large bodies, large answers and what watchers have not taken get a
// third each.
struct buffers {
    std::size_t bytes_max = 0;
    std::shared_ptr<std::atomic<std::size_t>> bytes; // all of it
    std::size_t large_bodies = 0;
    std::size_t piece_bytes = 0;  // that uploads and downloads of attachments hold
    std::size_t answer_bytes = 0; // of large ones
    std::atomic<std::size_t> watched_bytes = 0;

    [[nodiscard]] std::size_t third() const { return bytes_max / 3; }
    [[nodiscard]] std::size_t large_bodies_max() const {
        return third() / limits::http_body_bytes_max;
    }
};

// A change, or a finished line of text. All watchers that have not received it yet share it, so its memory
// is counted once.
class watched_change {
public:
    watched_change(change_event of, std::shared_ptr<buffers> all)
        : what(std::move(of)), counted_(std::move(all)) {
        counted_->watched_bytes += memory_bytes();
        *counted_->bytes += memory_bytes();
    }
    watched_change(std::string text, std::shared_ptr<buffers> all)
        : line(std::move(text)), counted_(std::move(all)) {
        counted_->watched_bytes += memory_bytes();
        *counted_->bytes += memory_bytes();
    }
    watched_change(const watched_change&) = delete;
    watched_change& operator=(const watched_change&) = delete;
    ~watched_change() {
        counted_->watched_bytes -= memory_bytes();
        *counted_->bytes -= memory_bytes() + text_.size();
    }
    [[nodiscard]] std::size_t memory_bytes() const {
        return what.objects.memory_bytes() + line.size();
    }
    // The change as lines, from its object `at` on; moves `at`. Lines of a small change are made once, for
    // all watchers. The watchers' thread only.
    [[nodiscard]] std::string lines(const change_feed& feed, std::size_t& at) const {
        if (memory_bytes() > limits::watch_slice_bytes || feed.has_own_lines(what))
            return feed.lines(what, at);
        if (text_.empty()) {
            for (std::size_t from = 0; from < what.objects.size();) text_ += feed.lines(what, from);
            *counted_->bytes += text_.size();
        }
        at = what.objects.size();
        return text_;
    }

    const change_event what;
    const std::string line; // if not empty, it stands in place of `what`

private:
    std::shared_ptr<buffers> counted_;
    mutable std::string text_;
};

// The newest change that was queued for a watcher, so that the next watcher shares it. The replica's loop
// only.
struct newest_change {
    std::weak_ptr<const watched_change> what;
};

// Passes results from the replica's loop to a coroutine of the server, and wakes that coroutine. Both own the
// mailbox, because the coroutine and its server may be gone first: a replica that is closed still answers all
// that waits.
class mailbox : public std::enable_shared_from_this<mailbox> {
public:
    explicit mailbox(net::io_context& context)
        : alarm_(
              std::make_unique<net::steady_timer>(context, net::steady_timer::time_point::max())) {}

    // From any thread.
    void wake() {
        std::lock_guard hold(lock_);
        if (!alarm_) return;
        net::post(alarm_->get_executor(), [self = shared_from_this()] {
            if (self->alarm_) self->alarm_->cancel();
        });
    }
    // Only the coroutine calls the functions below.
    net::awaitable<void> woken() { co_await alarm_->async_wait(no_throw); }
    net::awaitable<void> woken_by(net::steady_timer::time_point when) {
        alarm_->expires_at(when);
        co_await alarm_->async_wait(no_throw);
        alarm_->expires_at(net::steady_timer::time_point::max());
    }
    void leave() {
        std::lock_guard hold(lock_);
        alarm_.reset();
    }

private:
    std::mutex lock_;
    std::unique_ptr<net::steady_timer> alarm_; // null when nobody waits here any more
};

// A coroutine's own mailbox, which it leaves when it ends.
template <class Mailbox>
class rented {
public:
    template <class... More>
    explicit rented(net::io_context& context, More... more)
        : box_(std::make_shared<Mailbox>(context, std::move(more)...)) {}
    rented(const rented&) = delete;
    rented& operator=(const rented&) = delete;
    ~rented() { box_->leave(); }
    Mailbox* operator->() const { return box_.get(); }
    [[nodiscard]] const std::shared_ptr<Mailbox>& shared() const { return box_; }

private:
    std::shared_ptr<Mailbox> box_;
};

struct missed_box : mailbox {
    using mailbox::mailbox;
    result<missed_changes> missed;
    std::atomic<bool> arrived = false;
};

struct answer_box : mailbox {
    using mailbox::mailbox;
    http_response response;
    std::atomic<bool> arrived = false; // after that `response` is the coroutine's
};

// The one answer that a request gets. If this object is destroyed without one, because a route threw or
// forgot it, the client gets status 500.
class promised_answer {
public:
    explicit promised_answer(std::shared_ptr<answer_box> where) : where_(std::move(where)) {}
    promised_answer(const promised_answer&) = delete;
    promised_answer& operator=(const promised_answer&) = delete;
    ~promised_answer() {
        try {
            give(std::move(lost_));
        } catch (const std::exception&) { // no memory is left even for that
            return;
        }
    }

    // From any thread. Only the first answer counts.
    void give(http_response response) {
        if (answered_.exchange(true)) return;
        where_->response = std::move(response);
        where_->arrived = true;
        where_->wake();
    }

private:
    std::shared_ptr<answer_box> where_;
    std::atomic<bool> answered_ = false;
    http_response lost_ =
        refusal(500, {errc::aborted, "the node failed to answer; its log says why"});
};

// Counts an operation while it is in progress.
class counted_in {
public:
    explicit counted_in(std::atomic<std::size_t>& all) : all_(all) { ++all_; }
    counted_in(const counted_in&) = delete;
    counted_in& operator=(const counted_in&) = delete;
    ~counted_in() { --all_; }

private:
    std::atomic<std::size_t>& all_;
};

inline std::string chunk_size(std::size_t size) {
    std::array<char, 2 * sizeof size> digits{};
    auto end = std::to_chars(digits.data(), digits.data() + digits.size(), size, 16).ptr;
    return {digits.data(), end};
}

// The output that one watcher has not received yet. Changes are turned into text a slice at a time. If they
// come faster than the watcher reads, they are not kept, and its feed reads them again from the log. A
// watcher of anything but changes is dropped instead.
struct watcher : mailbox {
    // `follows`: the watcher keeps a copy. After a state transfer it gets the whole state, not key by key.
    watcher(net::io_context& context, std::shared_ptr<buffers> all,
            std::shared_ptr<newest_change> latest, bool follows)
        : mailbox(context), counted(std::move(all)), newest(std::move(latest)),
          keeps_copy(follows) {}
    watcher(const watcher&) = delete;
    watcher& operator=(const watcher&) = delete;
    ~watcher() { *counted->bytes -= slice.size(); }

    // When the next keepalive is due.
    [[nodiscard]] std::chrono::steady_clock::time_point alive_due_at() const {
        return alive_every.count() == 0 ? std::chrono::steady_clock::time_point::max()
                                        : last_sent_at + alive_every;
    }

    // On the replica's loop.
    void put(const change_event& change) {
        bool joined = keeps_copy && (change.first.counter == 0 || change.state_follows);
        auto shared = newest->what.lock();
        bool fresh = !shared || !shared->what.objects.shares(change.objects);
        put(change.objects.memory_bytes(), fresh, joined ? kept::no : kept::if_there_is_room, [&] {
            if (fresh) shared = std::make_shared<const watched_change>(change, counted);
            newest->what = shared;
            return shared;
        });
    }
    void put(std::string line) {
        std::size_t size = line.size();
        put(size, true, kept::always,
            [&] { return std::make_shared<const watched_change>(std::move(line), counted); });
    }
    // Ends the watch. The watcher gets the reason after the pending output.
    void end(error why) {
        {
            std::lock_guard hold(lock);
            if (!dropped) dropped = std::move(why);
        }
        wake();
    }
    static error as_dropped(const std::string& why) {
        return {errc::over_limit, "the watcher is dropped: " + why};
    }
    // What is not kept is read from the log.
    enum class kept : std::uint8_t { no, if_there_is_room, always };
    template <class Make>
    void put(std::size_t size, bool fresh, kept how, Make make) {
        {
            std::lock_guard hold(lock);
            bool readable = how != kept::always;
            if (dropped || (readable && missed)) return;
            bool was_empty = pending.empty();
            bool much = !was_empty && pending_bytes + size > limits::watch_bytes_max;
            bool no_room = fresh && counted->watched_bytes + size > counted->third();
            if (how == kept::no || (readable && (much || no_room))) {
                missed = true;
            } else if (much) {
                dropped = as_dropped("more than " + std::to_string(limits::watch_bytes_max >> 20U) +
                                     " MiB wait for it; read faster, or watch a prefix");
            } else if (no_room) {
                dropped =
                    as_dropped("the unread output of all watchers is over the budget for buffers; "
                               "read faster, watch a prefix, or raise --buffer-bytes-max");
            } else {
                pending.push_back(make());
                pending_bytes += size;
            }
            if (!was_empty) return; // the coroutine is awake
        }
        wake();
    }

    // Only the coroutine calls the functions below. `take` makes the next slice, if there is something to
    // send.
    void take() {
        std::string lines;
        while (lines.size() < limits::watch_slice_bytes) {
            const watched_change* first = next();
            if (first == nullptr) break;
            if (first->line.empty()) {
                add_lines(*first, at, lines);
                if (at < first->what.objects.size()) continue;
            } else {
                lines += first->line;
            }
            forget_next();
        }
        if (!lines.empty()) return append_slice(lines, at == 0);
        auto why = reason();
        if (!why) return;
        append_lines(refusal(*why).body);
        gone = true;
    }
    // The same with changes that were missed and have been read from the log.
    void take_from_log() {
        std::string lines;
        while (!from_log.empty() && lines.size() < limits::watch_slice_bytes) {
            add_lines(*from_log.front(), from_log_at, lines);
            if (from_log_at < from_log.front()->what.objects.size()) continue;
            from_log.pop_front();
            from_log_at = 0;
        }
        append_slice(lines, from_log_at == 0);
    }
    void hold(std::vector<change_event> missed_events) {
        for (change_event& one : missed_events)
            from_log.push_back(std::make_shared<const watched_change>(std::move(one), counted));
    }
    void add_lines(const watched_change& from, std::size_t& place, std::string& lines) const {
        std::size_t end = from.what.objects.size();
        if (place == 0 && feed->knows(from.what)) place = end;
        if (place < end) lines += from.lines(*feed, place);
        if (place == end) feed->mark_sent(from.what);
    }
    // A position stands only behind whole changes.
    void append_slice(const std::string& lines, bool whole) {
        if (!lines.empty()) append_lines(lines + (whole && feed ? feed->position_line() : ""));
    }
    // Whether changes were not kept, and are to be read from the log now.
    [[nodiscard]] bool must_catch_up() {
        std::lock_guard hold(lock);
        return feed && missed && pending.empty();
    }
    // From here on changes are kept again. Those that were missed are read from the feed's position on.
    void collect() {
        from_log.clear();
        from_log_at = 0;
        std::lock_guard hold(lock);
        missed = false;
    }
    // Forgets the pending changes of a watcher that does not read. They are read from the log later.
    void fall_behind() {
        std::lock_guard hold(lock);
        missed = true;
        pending.clear();
        from_log.clear();
        pending_bytes = 0;
        at = from_log_at = 0;
    }
    void append_lines(const std::string& lines) {
        if (!lines.empty()) print_line(chunk_size(lines.size()) + "\r\n" + lines + "\r\n");
    }
    void print_line(std::string text) {
        slice = std::move(text);
        *counted->bytes += slice.size();
    }
    void sent(std::size_t size) {
        *counted->bytes -= size;
        slice.erase(0, size);
    }
    void drop(const std::string& why) {
        std::lock_guard hold(lock);
        if (!dropped) dropped = as_dropped(why);
        pending.clear();
        pending_bytes = 0;
    }
    [[nodiscard]] const watched_change* next() {
        std::lock_guard hold(lock);
        return pending.empty() ? nullptr : pending.front().get();
    }
    void forget_next() {
        std::lock_guard hold(lock);
        pending_bytes -= pending.front()->memory_bytes();
        pending.pop_front();
        at = 0;
    }
    [[nodiscard]] std::optional<error> reason() {
        std::lock_guard hold(lock);
        return dropped;
    }

    std::mutex lock;
    std::shared_ptr<buffers> counted;
    std::shared_ptr<newest_change> newest;
    std::deque<std::shared_ptr<const watched_change>> pending;
    std::size_t pending_bytes = 0;
    bool keeps_copy;
    std::chrono::seconds alive_every{0}; // the interval of keepalives; 0: none
    std::chrono::steady_clock::time_point last_sent_at = std::chrono::steady_clock::now();
    std::shared_ptr<change_feed> feed; // null unless changes are watched
    bool missed = true;                // changes are not kept now; a feed begins by reading the log
    std::optional<error> dropped;      // why the watch ends; sent after what is pending

    std::size_t at = 0; // the next object of the first that is pending
    std::deque<std::shared_ptr<const watched_change>> from_log; // what was missed, from the log
    std::size_t from_log_at = 0;
    std::string slice;           // text that is not sent yet
    bool waits_to_write = false; // until the socket takes more
    bool gone = false;           // no more changes are turned into text
};

} // namespace weft
