#pragma once
// Stands in for the library of a radio's maker. It has an event loop, and connections that carry small
// packets reliably. All its functions but `post` and `stop` belong to the thread of `air::run`.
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

class air;
class modem;

// One end of a connection.
class channel {
public:
    explicit channel(air& of) : air_(of) {}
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

    air& air_;
    std::weak_ptr<channel> other_;
    std::vector<std::byte> received_;
};

// The event loop that all radios share.
class air {
public:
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
    friend class modem;

    std::mutex mutex_;
    std::condition_variable posted_;
    std::deque<std::function<void()>> tasks_;
    std::map<std::string, modem*> stations_;
    bool is_stopped_ = false;
};

// One radio.
class modem {
public:
    using channel_handler = std::function<void(std::shared_ptr<channel>)>;
    explicit modem(air& in) : air_(in) {}

    void post(std::function<void()> task) { air_.post(std::move(task)); }
    void listen(const std::string& station, channel_handler on_call) {
        air_.stations_[station] = this;
        on_call_ = std::move(on_call);
    }
    // `done` gets null if nobody answers.
    void connect(const std::string& station, const channel_handler& done) {
        const auto found = air_.stations_.find(station);
        if (!is_on_ || found == air_.stations_.end() || !found->second->is_on_)
            return done(nullptr);
        const auto here = new_channel();
        const auto there = found->second->new_channel();
        here->other_ = there;
        there->other_ = here;
        found->second->on_call_(there);
        done(here);
    }
    // A radio that is off loses its connections, and makes no new ones.
    void set_power(bool is_on) {
        is_on_ = is_on;
        if (is_on) return;
        for (const auto& weak : std::exchange(channels_, {})) {
            const auto lost = weak.lock();
            const auto handler = lost ? lost->on_event : nullptr;
            if (lost) lost->close();
            if (handler) handler();
        }
    }

private:
    std::shared_ptr<channel> new_channel() {
        std::erase_if(channels_, [](const auto& one) { return one.expired(); });
        auto fresh = std::make_shared<channel>(air_);
        channels_.push_back(fresh);
        return fresh;
    }

    air& air_;
    channel_handler on_call_;
    std::vector<std::weak_ptr<channel>> channels_;
    bool is_on_ = true;
};

inline void channel::wake_other() {
    air_.post([weak = other_] {
        const auto other = weak.lock();
        if (auto handler = other ? other->on_event : nullptr) handler();
    });
}

} // namespace radio
