#include "transport/stream_link.hpp"

#include "base/check.hpp"
#include "base/frame.hpp"
#include "base/limits.hpp"
#include "base/system/machine.hpp"
#include "transport/link_over.hpp"
#include "transport/send_queue.hpp"
#include "transport/sockets.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

namespace weft {
namespace {

namespace net = boost::asio;
using boost::system::error_code;
using stream = net::generic::stream_protocol;
using milliseconds = std::chrono::milliseconds;

constexpr milliseconds arrival_retry{10};

instant now() {
    return {
        std::chrono::nanoseconds(net::steady_timer::clock_type::now().time_since_epoch()).count()};
}

constexpr std::size_t protocol_prefix_bytes = 6; // bytes

// Whether these bytes begin TLS: a record with a ClientHello (RFC 8446, 4 and 5.1). A frame of ours could
// begin so, but only with one length in millions and one checksum in 256.
bool begins_tls(byte_view first) {
    return first.size() == protocol_prefix_bytes && as_text(first).starts_with("\x16\x03") &&
           std::to_integer<int>(first[2]) <= 4 && first[5] == std::byte{1};
}

// Which other protocol these first bytes belong to, for the error message; empty if it is not known.
std::string other_protocol(byte_view first) {
    auto starts = [&](std::string_view with) { return as_text(first).starts_with(with); };
    if (begins_tls(first) || starts("\x15\x03\x03"))
        return "the other side speaks TLS: give both the same scheme, tls: or wss:";
    if (starts("GET ") || starts("POST") || starts("HTTP"))
        return "the other side speaks HTTP, as a ws: listener or the port of --http does: give the "
               "URL of its --listen";
    auto is_text = [](char one) { return one >= ' ' && one <= '~'; };
    if (first.size() == protocol_prefix_bytes && std::ranges::all_of(as_text(first), is_text))
        return "the other side sends text that begins with '" + std::string(as_text(first)) +
               "', and no frames of weft";
    return {};
}

// One connection. It outlives its link for as long as a coroutine works on it: to send what is queued,
// and to let the peer read it before the connection is reset.
class connection : public std::enable_shared_from_this<connection> {
public:
    connection(std::unique_ptr<byte_stream> over, std::string peer,
               std::shared_ptr<stream_links> shared, std::shared_ptr<void> slot,
               link_timeouts timeouts)
        : stream_(std::move(over)), socket_(stream_->socket()), linger_(socket_.get_executor()),
          peer_(std::move(peer)), shared_(std::move(shared)), slot_(std::move(slot)),
          timeouts_(timeouts) {
        error_code ignored;
        socket_.set_option(net::ip::tcp::no_delay(true), ignored); // Unix sockets have none
    }

    void start(link_handlers handlers) {
        WEFT_CHECK(!started_ && handlers.on_frame && handlers.on_closed);
        if (closed_) return;
        started_ = true;
        handlers_ = std::make_shared<const link_handlers>(std::move(handlers));
        if (lost_) {
            notify_lost();
        } else {
            spawn(read(shared_from_this()));
        }
    }

    template <class Body> // bytes, or parts of them
    void send(Body body) {
        std::size_t size = send_queue::frame_size(body);
        WEFT_CHECK(size <= limits::frame_header_bytes + limits::frame_bytes_max);
        if (closed_ || lost_ || write_failure_) return;
        if (queue_.bytes() + size > limits::link_queue_bytes_max) {
            lose(errc::over_limit, "the peer does not read; send queue above " +
                                       std::to_string(limits::link_queue_bytes_max) + " bytes");
            return;
        }
        enqueue(std::move(body));
    }

    [[nodiscard]] std::size_t queued_bytes() const { return queue_.bytes(); }
    [[nodiscard]] std::uint64_t taken_bytes() {
        std::uint64_t waiting = queue_.bytes() + unsent_bytes(descriptor_of(socket_));
        std::uint64_t taken = sent_bytes_ - std::min(waiting, sent_bytes_);
        if (const auto acknowledged = acknowledged_bytes(descriptor_of(socket_))) {
            // The peer cannot have more frames than were written, so the rest is overhead.
            overhead_bytes_ =
                std::max(overhead_bytes_, *acknowledged - std::min(taken, *acknowledged));
            taken = *acknowledged - std::min(overhead_bytes_, *acknowledged);
        }
        // For a Unix socket the system counts more than the bytes, so the difference may shrink.
        taken_bytes_ = std::max(taken_bytes_, taken);
        return taken_bytes_;
    }
    [[nodiscard]] const std::string& peer() const { return peer_; }
    [[nodiscard]] auto certified() const { return stream_->certified(); }
    [[nodiscard]] link_timeouts timeouts() const { return timeouts_; }

    void close() {
        if (closed_) return;
        closed_ = true;
        handlers_.reset();
        shared_->arriving->forget(part_);
        if (lost_) return;
        linger_.expires_after(milliseconds(timeouts_.silence_ms));
        linger_.async_wait([self = shared_from_this()](error_code cancelled) {
            if (!cancelled) self->shut();
        });
        if (!started_) spawn(read(shared_from_this()));
        if (!writing_) end_sending();
    }

    void close_with(bytes last) {
        if (!closed_ && !lost_ && !write_failure_) {
            queue_.drop_unbegun();
            enqueue(std::move(last));
        }
        close();
    }

private:
    template <class Body>
    void enqueue(Body body) {
        std::size_t size = send_queue::frame_size(body);
        queue_.add(std::move(body));
        sent_bytes_ += size;
        peak_bytes_ = std::max(peak_bytes_, queue_.bytes());
        if (!writing_) {
            writing_ = true;
            spawn(write(shared_from_this()));
        }
    }

    void spawn(net::awaitable<void> coroutine) {
        net::co_spawn(socket_.get_executor(), std::move(coroutine), rethrow);
    }

    // The only reader. After close it drops what arrives, up to the peer's end: closing a socket
    // that holds unread bytes resets the connection, and takes what we sent last away from the
    // peer. All links share the buffer, so that idle ones cost none.
    net::awaitable<void> read([[maybe_unused]] std::shared_ptr<connection> self) {
        for (;;) {
            while (room() == 0) {
                // The peer is not silent: this side does not read.
                if (auto handlers = handlers_; handlers->on_progress) handlers->on_progress();
                if (!handlers_) break; // its owner closed it meanwhile
                linger_.expires_after(arrival_retry);
                co_await linger_.async_wait(no_throw);
            }
            auto [failure] = co_await stream_->readable();
            std::size_t size = 0;
            std::size_t most = room();
            if (!failure && most == 0) continue;
            if (!failure) size = stream_->read(net::buffer(shared_->scratch, most), failure);
            if (would_block(failure)) continue;
            if (failure) {
                std::string stranger = frames_read_ == 0 ? other_protocol(first_) : std::string();
                if (auto why = stream_->why_ended(); why && stranger.empty()) {
                    lose(why->code, why->detail);
                    co_return;
                }
                lose(errc::link_lost, !stranger.empty()            ? stranger
                                      : write_failure_             ? write_failure_->message()
                                      : failure == net::error::eof ? "closed by the peer"
                                                                   : stream_->explain(failure));
                co_return;
            }
            if (handlers_) deliver(byte_view(shared_->scratch).first(size));
        }
    }

    [[nodiscard]] std::size_t room() {
        return handlers_ ? shared_->arriving->room(part_, stream_links::read_bytes, now())
                         : stream_links::read_bytes;
    }

    void deliver(byte_view arrived) {
        std::uint64_t before = frames_read_;
        if (before == 0 && first_.empty()) {
            byte_view begin = arrived.first(std::min(arrived.size(), protocol_prefix_bytes));
            first_.assign(begin.begin(), begin.end());
            if (begins_tls(first_)) return lose(errc::bad_frame, other_protocol(first_));
        }
        take_frames(arrived);
        if (!handlers_) return; // it was closed, or lost
        shared_->arriving->arrived(part_, frames_.held_bytes(), frames_.frame_bytes(),
                                   frames_read_ > before, now());
        if (auto why = shared_->arriving->overdue(part_, now())) lose(errc::over_limit, *why);
    }

    void take_frames(byte_view arrived) {
        frames_.add(arrived);
        std::uint64_t before = frames_read_;
        while (auto handlers = handlers_) { // a copy: the owner may destroy the link in its handler
            auto next = frames_.next();
            if (!next) {
                std::string stranger = frames_read_ == 0 ? other_protocol(first_) : std::string();
                lose(next.error().code, stranger.empty() ? "frame " + std::to_string(frames_read_) +
                                                               ": " + next.error().detail
                                                         : stranger);
                return;
            }
            std::optional<bytes>& body = *next;
            if (!body) {
                if (frames_read_ == before && handlers->on_progress) handlers->on_progress();
                return;
            }
            ++frames_read_;
            handlers->on_frame(std::move(*body));
        }
    }

    // The only writer. It starts one task of the loop after the first `send`, so frames that are
    // sent together leave together.
    net::awaitable<void> write([[maybe_unused]] std::shared_ptr<connection> self) {
        std::vector<byte_view> parts;
        std::vector<net::const_buffer> gathered;
        while (!queue_.empty()) {
            queue_.gather(parts);
            gathered.clear();
            // Winsock takes a write of any size at once, and a slow link would then show no progress.
            std::size_t room = is_windows ? 64U << 10U : SIZE_MAX;
            for (auto part = parts.begin(); part != parts.end() && room > 0; ++part)
                room -= gathered.emplace_back(part->data(), std::min(room, part->size())).size();
            auto [failure, size] = co_await stream_->write_some(gathered);
            queue_.written(size);
            if (failure) {
                stop_writing(failure);
                break;
            }
            notify_drained();
        }
        writing_ = false;
        if (closed_) end_sending();
    }

    // The reader still reads what the peer sent before it went away, and then reports the end.
    void stop_writing(error_code failure) {
        queue_.clear();
        write_failure_ = failure;
        break_off(socket_);
    }

    void notify_drained() {
        if (is_shut_ || queue_.bytes() > peak_bytes_ / 2) return;
        peak_bytes_ = queue_.bytes();
        if (auto handlers = handlers_; handlers && handlers->on_drained) handlers->on_drained();
    }

    void end_sending() {
        auto end = [](std::shared_ptr<connection> self) -> net::awaitable<void> {
            co_await self->stream_->end_writing();
        };
        spawn(end(shared_from_this()));
    }

    void lose(errc code, const std::string& why) {
        shut();
        if (closed_ || lost_) return;
        lost_ = error{code, peer_ + ": " + why};
        notify_lost();
    }

    void notify_lost() {
        net::post(socket_.get_executor(), [self = shared_from_this()] {
            if (auto handlers = std::exchange(self->handlers_, nullptr)) {
                handlers->on_closed(*self->lost_);
            }
        });
    }

    void shut() {
        is_shut_ = true;
        frames_ = {};
        shared_->arriving->forget(part_);
        stream_->close();
        linger_.cancel();
        queue_.clear();
        slot_.reset();
    }

    std::unique_ptr<byte_stream> stream_;
    stream::socket& socket_; // of it
    net::steady_timer linger_;
    std::string peer_;
    std::shared_ptr<stream_links> shared_;
    std::shared_ptr<void> slot_; // of the listener that accepted it
    link_timeouts timeouts_;
    std::shared_ptr<const link_handlers> handlers_;
    frame_decoder frames_;
    arrivals::part part_; // of the next frame
    std::uint64_t frames_read_ = 0;
    bytes first_; // the first bytes that came
    send_queue queue_{shared_->checksums};
    std::uint64_t sent_bytes_ = 0;     // all that was queued, or dropped from the queue
    std::uint64_t taken_bytes_ = 0;    // how many of them the peer took, when that was last asked
    std::uint64_t overhead_bytes_ = 0; // of TLS, WebSocket and resending, among those acknowledged
    std::size_t peak_bytes_ = 0;       // since on_drained was last due
    std::optional<error_code> write_failure_;
    std::optional<error> lost_;
    bool started_ = false;
    bool writing_ = false;
    bool closed_ = false; // by the owner
    bool is_shut_ = false;
};

class stream_link final : public link_over<connection> {
public:
    using link_over::link_over;
    void send_parts(std::vector<shared_bytes> parts) override { end_->send(std::move(parts)); }
    std::optional<std::vector<std::string>> certified() const override { return end_->certified(); }
    link_timeouts timeouts() const override { return end_->timeouts(); }
};

} // namespace

std::unique_ptr<link> make_stream_link(std::unique_ptr<byte_stream> over, std::string peer,
                                       std::shared_ptr<stream_links> shared,
                                       std::shared_ptr<void> slot, link_timeouts timeouts) {
    return std::make_unique<stream_link>(std::make_shared<connection>(
        std::move(over), std::move(peer), std::move(shared), std::move(slot), timeouts));
}

void rethrow(const std::exception_ptr& thrown) {
    if (thrown) std::rethrow_exception(thrown);
}

} // namespace weft
