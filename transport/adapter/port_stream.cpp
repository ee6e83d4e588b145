#include "transport/adapter/port_stream.hpp"

#include "base/check.hpp"
#include "transport/limits.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <deque>
#include <exception>
#include <mutex>
#include <utility>

namespace weft {
namespace net = boost::asio;
namespace {

// Lets the application's threads post to a loop, which may be destroyed at any time.
class loop_gate {
public:
    explicit loop_gate(net::io_context& context) : context_(&context) {}
    void post(std::function<void()> task) {
        const std::lock_guard hold(mutex_);
        if (context_ != nullptr) net::post(*context_, std::move(task));
    }
    void close() {
        const std::lock_guard hold(mutex_);
        context_ = nullptr;
    }

private:
    std::mutex mutex_;
    net::io_context* context_;
};

// Closes the gate of a loop before Asio destroys the loop's tasks, which it does without a lock.
class gate_keeper final : public net::io_context::service {
public:
    static inline net::io_context::id id;
    explicit gate_keeper(net::io_context& context)
        : service(context), gate(std::make_shared<loop_gate>(context)) {}
    const std::shared_ptr<loop_gate> gate;

private:
    void shutdown() override { gate->close(); }
};

// One direction of a port.
class port_buffer {
public:
    [[nodiscard]] bool empty() const { return bytes_.empty(); }
    [[nodiscard]] bool full() const { return bytes_.size() == limits::stream_port_bytes; }
    std::size_t push(byte_view more) {
        more = more.first(std::min(more.size(), limits::stream_port_bytes - bytes_.size()));
        bytes_.insert(bytes_.end(), more.begin(), more.end());
        WEFT_CHECK(bytes_.size() <= limits::stream_port_bytes);
        return more.size();
    }
    std::size_t pop(std::span<std::byte> into) {
        const std::size_t size = std::min(into.size(), bytes_.size());
        const auto end = bytes_.begin() + static_cast<std::ptrdiff_t>(size);
        std::copy(bytes_.begin(), end, into.data());
        bytes_.erase(bytes_.begin(), end);
        return size;
    }

private:
    std::deque<std::byte> bytes_;
};

// How many calls of `on_ready` this thread is inside.
unsigned& ready_calls() {
    thread_local unsigned count = 0;
    return count;
}

} // namespace

struct stream_port::state : std::enable_shared_from_this<state> {
    std::recursive_mutex calling; // held while `on_ready` runs, and taken before `mutex`
    std::mutex mutex;             // for all fields below, but the last two
    std::shared_ptr<const std::function<void(const stream_port&)>> on_ready;
    port_buffer arrived;
    port_buffer leaving;
    bool is_given = false;     // the application has taken weft's end
    bool is_closed = false;    // by the application
    bool has_written = false;  // weft writes no more
    bool is_abandoned = false; // weft reads no more, either
    bool is_awaited = false;   // weft waits for bytes or for room, and no task is posted to wake it
    std::shared_ptr<loop_gate> gate;
    std::optional<error> failure; // of `on_ready`
    // Loop thread only.
    port_stream* on_loop = nullptr;
    bool is_notice_posted = false;

    // With `mutex` held.
    void wake_loop() {
        if (!std::exchange(is_awaited, false)) return;
        gate->post([weak = weak_from_this()] {
            const auto self = weak.lock();
            if (self && self->on_loop != nullptr) self->on_loop->wake();
        });
    }

    void notify() {
        const std::lock_guard one_call(calling);
        std::unique_lock hold(mutex);
        const auto callback = on_ready;
        hold.unlock();
        if (!callback || !*callback) return;
        const stream_port port(shared_from_this());
        ++ready_calls();
        try {
            (*callback)(port);
        } catch (const std::exception& why) {
            hold.lock();
            failure = error{errc::link_lost, why.what()};
            hold.unlock();
            port.close();
        }
        --ready_calls();
    }

    // The callback often holds the line, and the line holds this port.
    void release_callback() {
        std::unique_lock hold(mutex);
        const auto released = std::move(on_ready);
        hold.unlock();
    }
};

// Tells the application when weft lets go of its end, whether that has reached a loop or not.
class port_end {
public:
    explicit port_end(std::shared_ptr<stream_port::state> of) : shared(std::move(of)) {}
    // NOLINTNEXTLINE(bugprone-exception-escape): only if `on_ready` throws what is no std::exception
    ~port_end() {
        std::unique_lock hold(shared->mutex);
        shared->has_written = shared->is_abandoned = true;
        hold.unlock();
        shared->notify();
        shared->release_callback();
    }
    port_end(const port_end&) = delete;
    port_end& operator=(const port_end&) = delete;

    const std::shared_ptr<stream_port::state> shared;
};

// ---- the application's end

stream_port::stream_port(std::function<void(const stream_port&)> on_ready)
    : state_(std::make_shared<state>()) {
    state_->on_ready = std::make_shared<const decltype(on_ready)>(std::move(on_ready));
}

own_stream stream_port::stream() {
    own_stream out(-1);
    const std::lock_guard hold(state_->mutex);
    if (!std::exchange(state_->is_given, true)) out.port_ = std::make_shared<port_end>(state_);
    return out;
}

std::size_t stream_port::feed(byte_view arrived) const {
    const std::lock_guard hold(state_->mutex);
    // Nobody will read these bytes. If they were refused, the caller would wait for room for ever.
    if (state_->is_closed || state_->is_abandoned) return arrived.size();
    const std::size_t size = state_->arrived.push(arrived);
    if (size > 0) state_->wake_loop();
    return size;
}

std::size_t stream_port::take(std::span<std::byte> into) const {
    const std::lock_guard hold(state_->mutex);
    if (state_->is_closed) return 0;
    const bool was_full = state_->leaving.full();
    const std::size_t size = state_->leaving.pop(into);
    if (was_full && size > 0) state_->wake_loop();
    return size;
}

bool stream_port::has_ended() const {
    const std::lock_guard hold(state_->mutex);
    return state_->is_closed || (state_->has_written && state_->leaving.empty());
}

void stream_port::close() const {
    // This object may belong to the callback, and be destroyed with it.
    const auto shared = state_;
    std::unique_lock hold(shared->mutex);
    shared->is_closed = true;
    shared->wake_loop();
    hold.unlock();
    shared->release_callback();
    // Two callbacks that close each other's ports would wait for each other.
    if (ready_calls() > 0) return;
    const std::lock_guard after_call(shared->calling);
}

// ---- weft's end

port_stream::port_stream(net::io_context& context, own_stream from)
    : end_(std::move(from.port_)), shared_(end_->shared), no_socket_(context), read_wait_(context),
      write_wait_(context) {
    take_extras(from);
    shared_->on_loop = this;
    const std::lock_guard hold(shared_->mutex);
    shared_->gate = net::use_service<gate_keeper>(context).gate;
}

port_stream::~port_stream() { shared_->on_loop = nullptr; }

std::size_t port_stream::read(net::mutable_buffer into, error_code& failure) {
    const std::lock_guard hold(shared_->mutex);
    if (shared_->is_abandoned) {
        failure = net::error::operation_aborted;
    } else if (shared_->arrived.empty()) {
        failure = shared_->is_closed ? error_code(net::error::eof) : net::error::would_block;
    } else {
        failure = {};
        if (shared_->arrived.full()) notify_soon();
        return shared_->arrived.pop({static_cast<std::byte*>(into.data()), into.size()});
    }
    return 0;
}

std::size_t port_stream::write(const buffers& parts, error_code& failure) {
    const std::lock_guard hold(shared_->mutex);
    std::size_t size = 0;
    if (shared_->is_closed || shared_->has_written) {
        failure = net::error::broken_pipe;
    } else if (shared_->leaving.full()) {
        failure = net::error::would_block;
    } else {
        failure = {};
        for (const net::const_buffer& part : parts)
            size +=
                shared_->leaving.push({static_cast<const std::byte*>(part.data()), part.size()});
        notify_soon();
    }
    return size;
}

net::awaitable<std::tuple<byte_stream::error_code>> port_stream::readable() { return wait(false); }
net::awaitable<std::tuple<byte_stream::error_code>> port_stream::writable() { return wait(true); }

net::awaitable<std::tuple<byte_stream::error_code>> port_stream::wait(bool to_write) {
    // Other tasks get a turn, also if the application keeps up with this link from another thread.
    co_await net::post(no_socket_.get_executor(), net::use_awaitable);
    net::steady_timer& waiting = to_write ? write_wait_ : read_wait_;
    for (;;) {
        {
            const std::lock_guard hold(shared_->mutex);
            if (shared_->is_abandoned)
                co_return std::tuple(error_code(net::error::operation_aborted));
            const bool is_ready = to_write ? !shared_->leaving.full() : !shared_->arrived.empty();
            if (is_ready || shared_->is_closed) co_return std::tuple(error_code());
            shared_->is_awaited = true;
        }
        waiting.expires_at(net::steady_timer::time_point::max());
        co_await waiting.async_wait(no_throw);
    }
}

void port_stream::wake() {
    read_wait_.cancel();
    write_wait_.cancel();
}

net::awaitable<void> port_stream::end_writing() {
    const std::lock_guard hold(shared_->mutex);
    shared_->has_written = true;
    notify_soon();
    co_return;
}

void port_stream::close() {
    const std::lock_guard hold(shared_->mutex);
    shared_->has_written = shared_->is_abandoned = true;
    notify_soon();
    wake();
}

std::optional<error> port_stream::why_ended() const {
    std::unique_lock hold(shared_->mutex);
    if (shared_->failure) return shared_->failure;
    hold.unlock();
    return adopted_stream::why_ended();
}

// In a task of its own, so that the application is never called from inside a call to the link.
void port_stream::notify_soon() {
    if (std::exchange(shared_->is_notice_posted, true)) return;
    net::post(no_socket_.get_executor(), [shared = shared_] {
        shared->is_notice_posted = false;
        shared->notify();
    });
}

} // namespace weft
