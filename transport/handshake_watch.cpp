#include "transport/handshake_watch.hpp"

#include "base/limits.hpp"

#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <optional>
#include <utility>

namespace weft {

struct handshake_watch::progress {
    using clock = std::chrono::steady_clock;

    boost::asio::steady_timer timer;
    std::chrono::milliseconds answer_max;
    std::function<void(byte_stream::socket_type&, const std::string&)> on_late;
    clock::time_point begun = clock::now();
    std::optional<clock::time_point> heard = {};
    byte_stream::socket_type* socket = nullptr; // null once a layer has destroyed the stream

    [[nodiscard]] clock::time_point end_of_answer() const {
        return heard.value_or(begun) + answer_max;
    }
    [[nodiscard]] clock::time_point end_of_all() const {
        return begun +
               std::max(answer_max, std::chrono::milliseconds(limits::whole_handshake_ms_max));
    }
    [[nodiscard]] std::string why_late() const {
        std::string limit = std::to_string(answer_max.count()) + " ms";
        if (!heard) return "no answer within " + limit + ", though the connection was accepted";
        if (end_of_answer() <= end_of_all())
            return "it began the handshake, and then was silent for " + limit;
        return "the handshake took more than " + std::to_string(limits::whole_handshake_ms_max) +
               " ms";
    }
};

class handshake_watch::watched_stream final : public plain_stream {
public:
    watched_stream(socket_type socket, const std::shared_ptr<progress>& notes)
        : plain_stream(std::move(socket)), notes_(notes) {
        notes->socket = &plain_stream::socket();
    }
    ~watched_stream() override {
        if (auto notes = notes_.lock()) notes->socket = nullptr;
    }
    watched_stream(const watched_stream&) = delete;
    watched_stream& operator=(const watched_stream&) = delete;

    std::size_t read(boost::asio::mutable_buffer into, error_code& failure) override {
        std::size_t size = plain_stream::read(into, failure);
        if (auto notes = notes_.lock(); notes && size > 0) notes->heard = progress::clock::now();
        return size;
    }

private:
    std::weak_ptr<progress> notes_;
};

handshake_watch::handshake_watch(
    byte_stream::socket_type socket, std::chrono::milliseconds answer_max,
    std::function<void(byte_stream::socket_type&, const std::string&)> on_late)
    : progress_(std::make_shared<progress>(progress{
          boost::asio::steady_timer(socket.get_executor()), answer_max, std::move(on_late)})),
      stream_(std::make_unique<watched_stream>(std::move(socket), progress_)) {
    wait(progress_);
}

void handshake_watch::wait(const std::shared_ptr<progress>& of) {
    of->timer.expires_at(std::min(of->end_of_answer(), of->end_of_all()));
    of->timer.async_wait([weak = std::weak_ptr(of)](const boost::system::error_code& cancelled) {
        auto still = weak.lock();
        if (cancelled || !still || still->socket == nullptr) return;
        if (progress::clock::now() < std::min(still->end_of_answer(), still->end_of_all()))
            return wait(still);
        still->on_late(*still->socket, still->why_late());
    });
}

} // namespace weft
