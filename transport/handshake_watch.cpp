#include "transport/handshake_watch.hpp"

#include "base/limits.hpp"
#include "transport/link_timeouts.hpp"

#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <optional>
#include <utility>

namespace weft {

struct handshake_watch::progress {
    using clock = std::chrono::steady_clock;

    boost::asio::steady_timer timer;
    std::chrono::milliseconds answer_max;
    std::function<void(byte_stream&, const std::string&)> on_late;
    clock::time_point begun = clock::now();
    std::optional<clock::time_point> heard = {};
    byte_stream* stream = nullptr; // null once a layer has destroyed it

    [[nodiscard]] clock::time_point end_of_answer() const {
        return heard.value_or(begun) + answer_max;
    }
    // A line with a longer limit for each answer gets time for as many answers.
    [[nodiscard]] std::chrono::milliseconds all_max() const {
        const auto answer_ms = static_cast<std::uint32_t>(answer_max.count());
        const link_timeouts scaled{std::max(answer_ms, limits::handshake_ms_max)};
        return std::chrono::milliseconds(scaled.whole_handshake_ms());
    }
    [[nodiscard]] clock::time_point end_of_all() const { return begun + all_max(); }
    [[nodiscard]] std::string why_late() const {
        std::string limit = std::to_string(answer_max.count()) + " ms";
        if (!heard) return "no answer within " + limit + ", though the connection was accepted";
        if (end_of_answer() <= end_of_all())
            return "it began the handshake, and then was silent for " + limit;
        return "the handshake took more than " + std::to_string(all_max().count()) + " ms";
    }
};

class handshake_watch::watched_stream final : public byte_stream {
public:
    watched_stream(std::unique_ptr<byte_stream> below, const std::shared_ptr<progress>& notes)
        : below_(std::move(below)), notes_(notes) {
        notes->stream = below_.get();
    }
    ~watched_stream() override {
        if (auto notes = notes_.lock()) notes->stream = nullptr;
    }
    watched_stream(const watched_stream&) = delete;
    watched_stream& operator=(const watched_stream&) = delete;

    std::size_t read(boost::asio::mutable_buffer into, error_code& failure) override {
        const std::size_t size = below_->read(into, failure);
        if (auto notes = notes_.lock(); notes && size > 0) notes->heard = progress::clock::now();
        return size;
    }

    socket_type& socket() override { return below_->socket(); }
    std::size_t write(const buffers& parts, error_code& failure) override {
        return below_->write(parts, failure);
    }
    boost::asio::awaitable<std::tuple<error_code>> readable() override {
        return below_->readable();
    }
    boost::asio::awaitable<std::tuple<error_code>> writable() override {
        return below_->writable();
    }
    boost::asio::awaitable<std::tuple<error_code, std::size_t>>
    write_some(const buffers& parts) override {
        return below_->write_some(parts);
    }
    boost::asio::awaitable<void> end_writing() override { return below_->end_writing(); }
    void close() override { below_->close(); }
    std::optional<error> why_ended() const override { return below_->why_ended(); }

private:
    std::unique_ptr<byte_stream> below_;
    std::weak_ptr<progress> notes_;
};

handshake_watch::handshake_watch(std::unique_ptr<byte_stream> raw,
                                 std::chrono::milliseconds answer_max,
                                 std::function<void(byte_stream&, const std::string&)> on_late)
    : progress_(std::make_shared<progress>(
          progress{boost::asio::steady_timer(raw->socket().get_executor()), answer_max,
                   std::move(on_late)})),
      stream_(std::make_unique<watched_stream>(std::move(raw), progress_)) {
    wait(progress_);
}

void handshake_watch::close() const {
    if (progress_->stream != nullptr) progress_->stream->close();
}

void handshake_watch::wait(const std::shared_ptr<progress>& of) {
    of->timer.expires_at(std::min(of->end_of_answer(), of->end_of_all()));
    of->timer.async_wait([weak = std::weak_ptr(of)](const boost::system::error_code& cancelled) {
        auto still = weak.lock();
        if (cancelled || !still || still->stream == nullptr) return;
        if (progress::clock::now() < std::min(still->end_of_answer(), still->end_of_all()))
            return wait(still);
        still->on_late(*still->stream, still->why_late());
    });
}

} // namespace weft
