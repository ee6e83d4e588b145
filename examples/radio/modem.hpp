#pragma once
// Stands in for the library of a radio's maker. It has an event loop, and connections that carry small
// packets reliably. All its functions but `post` and `stop` belong to the thread of `run`.
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace radio {

inline constexpr std::size_t packet_bytes = 200;

class modem;

// One end of a connection.
class channel {
public:
    explicit channel(modem& of) : modem_(of) {}
    std::function<void()>
        on_event; // bytes have arrived, there is room to send, or the other end has closed

    [[nodiscard]] bool can_send() const {
        const auto other = other_.lock();
        return other && other->received_.size() < 20 * packet_bytes;
    }
    void send(std::span<const std::byte> packet) {
        const auto other = other_.lock();
        other->received_.insert(other->received_.end(), packet.begin(), packet.end());
        wake_other();
    }
    [[nodiscard]] std::span<const std::byte> received() const { return received_; }
    void consume(std::size_t size) {
        received_.erase(received_.begin(), received_.begin() + static_cast<std::ptrdiff_t>(size));
        if (size > 0) wake_other();
    }
    [[nodiscard]] bool has_ended() const { return other_.expired() && received_.empty(); }
    void close() {
        wake_other();
        if (const auto other = std::exchange(other_, {}).lock()) other->other_.reset();
        on_event = nullptr;
    }

private:
    friend class modem;
    void wake_other();

    modem& modem_;
    std::weak_ptr<channel> other_;
    std::vector<std::byte> received_;
};

class modem {
public:
    using channel_handler = std::function<void(std::shared_ptr<channel>)>;

    void listen(const std::string& station, channel_handler on_call) {
        stations_[station] = std::move(on_call);
    }
    // `done` gets null if nobody answers.
    void connect(const std::string& station, const channel_handler& done) {
        if (!stations_.contains(station)) return done(nullptr);
        const auto here = std::make_shared<channel>(*this);
        const auto there = std::make_shared<channel>(*this);
        here->other_ = there;
        there->other_ = here;
        stations_[station](there);
        done(here);
    }

    void post(std::function<void()> task) {
        const std::lock_guard hold(mutex_);
        tasks_.push_back(std::move(task));
        posted_.notify_one();
    }
    // Ends `run` when nothing is left to do.
    void stop() {
        post([this] { is_stopped_ = true; });
    }
    void run() {
        for (std::unique_lock hold(mutex_); !is_stopped_ || !tasks_.empty(); hold.lock()) {
            posted_.wait(hold, [this] { return !tasks_.empty(); });
            auto task = std::move(tasks_.front());
            tasks_.pop_front();
            hold.unlock();
            task();
        }
    }

private:
    std::mutex mutex_;
    std::condition_variable posted_;
    std::deque<std::function<void()>> tasks_;
    std::map<std::string, channel_handler> stations_;
    bool is_stopped_ = false;
};

inline void channel::wake_other() {
    modem_.post([weak = other_] {
        const auto other = weak.lock();
        if (auto handler = other ? other->on_event : nullptr) handler();
    });
}

} // namespace radio
