#include "transport/adapter/stream_linker.hpp"

#include "transport/handshake_watch.hpp"

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

namespace weft {

struct stream_linker::handshake {
    std::string url;
    link_timeouts timeouts;
    std::shared_ptr<void> slot; // null on the side that dialed
    dial_handler done;          // null once the linker is gone
    std::shared_ptr<stream_links> shared = {};
    stream_upgrade upgrade = {};
    std::optional<handshake_watch> watch = {};
    std::string why_late = {};
};

stream_linker::stream_linker(std::shared_ptr<stream_links> shared, stream_upgrade upgrade,
                             std::uint32_t answer_ms_min)
    : shared_(std::move(shared)), upgrade_(std::move(upgrade)), answer_ms_min_(answer_ms_min),
      refused_([events = shared_->events](const log_event& event) {
          if (events != nullptr) events->on(event);
      }) {}

// NOLINTNEXTLINE(bugprone-exception-escape): of lack of memory only, and then it should end
stream_linker::~stream_linker() {
    for (const auto& weak : handshakes_) {
        const auto one = weak.lock();
        if (!one) continue;
        one->done = nullptr;
        if (one->watch) one->watch->close();
    }
}

void stream_linker::link_dialed(std::unique_ptr<byte_stream> raw, const std::string& url,
                                link_timeouts timeouts, dial_handler done) {
    auto answer = [url, done = std::move(done)](result<std::unique_ptr<link>> made) {
        if (made) return done(std::move(made));
        const bool is_login = made.error().code == errc::unauthenticated;
        done(fail(is_login ? errc::unauthenticated : errc::unreachable,
                  url + ": " + made.error().detail));
    };
    begin(std::move(raw),
          std::make_shared<handshake>(handshake{url, timeouts, nullptr, std::move(answer)}));
}

void stream_linker::link_accepted(result<std::unique_ptr<byte_stream>> raw, const std::string& url,
                                  link_timeouts timeouts, link_taker on_link) {
    if (slots_.full()) return refused_.add(url, "there are too many links");
    if (!raw) return refused_.add(url, raw.error().detail);
    auto answer = [this, url, on_link = std::move(on_link)](result<std::unique_ptr<link>> made) {
        if (!made) return refused_.add(url, made.error().detail);
        on_link(std::move(*made));
    };
    begin(std::move(*raw),
          std::make_shared<handshake>(handshake{url, timeouts, slots_.take(), std::move(answer)}));
}

void stream_linker::begin(std::unique_ptr<byte_stream> raw, std::shared_ptr<handshake> one) {
    if (!upgrade_) {
        return one->done(make_stream_link(std::move(raw), one->url, shared_, std::move(one->slot),
                                          one->timeouts));
    }
    const auto executor = raw->socket().get_executor();
    one->shared = shared_;
    one->upgrade = upgrade_;
    one->watch.emplace(
        std::move(raw),
        std::chrono::milliseconds(std::max(one->timeouts.handshake_ms, answer_ms_min_)),
        [late = &one->why_late](byte_stream& slow, const std::string& why) {
            *late = why + "; if the line is that slow, raise its `handshake_ms`";
            slow.close();
        });
    std::erase_if(handshakes_, [](const auto& weak) { return weak.expired(); });
    handshakes_.push_back(one);
    boost::asio::co_spawn(executor, shake_hands(std::move(one)), rethrow);
}

// As at a TCP listener, only a few accepted streams agree on keys at a time, and silent ones take no turn.
boost::asio::awaitable<void> stream_linker::shake_hands(std::shared_ptr<handshake> one) {
    if (!one->watch) co_return;
    std::unique_ptr<byte_stream> raw = one->watch->stream();
    const bool is_accepted = one->slot != nullptr;
    if (is_accepted) {
        co_await raw->readable();
        if (auto turn = one->shared->handshakes.enter(raw->socket().get_executor()))
            co_await turn->async_wait(no_throw);
    }
    std::string dialed = is_accepted ? std::string() : one->url;
    auto made = co_await one->upgrade(std::move(raw), std::move(dialed));
    if (is_accepted) one->shared->handshakes.leave();
    one->watch.reset();
    const dial_handler done = std::exchange(one->done, nullptr);
    if (!done) co_return;
    if (!one->why_late.empty()) made = fail(errc::unreachable, one->why_late);
    if (made) {
        done(make_stream_link(std::move(*made), one->url, one->shared, std::move(one->slot),
                              one->timeouts));
    } else {
        done(fail(made.error()));
    }
}

} // namespace weft
