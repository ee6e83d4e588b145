#pragma once
#include "base/check.hpp"
#include "base/limits.hpp"

#include <boost/asio/steady_timer.hpp>

#include <deque>
#include <memory>

namespace weft {

// Lets limits::listener_handshakes_max connections agree on keys at a time. The others wait in their order,
// and cost nothing meanwhile. Loop thread only.
class handshake_queue {
public:
    // Null if the caller may begin. Else it waits for that timer, which is cancelled when its turn comes.
    [[nodiscard]] std::shared_ptr<boost::asio::steady_timer>
    enter(const boost::asio::any_io_executor& executor) {
        if (active_ < limits::listener_handshakes_max) {
            WEFT_CHECK(waiting_.empty());
            ++active_;
            return nullptr;
        }
        auto turn = std::make_shared<boost::asio::steady_timer>(
            executor, boost::asio::steady_timer::time_point::max());
        waiting_.push_back(turn);
        return turn;
    }
    void leave() {
        WEFT_CHECK(active_ > 0);
        while (!waiting_.empty()) {
            auto next = waiting_.front().lock();
            waiting_.pop_front();
            if (next && next->cancel() > 0) return;
        }
        --active_;
    }

private:
    std::size_t active_ = 0;
    std::deque<std::weak_ptr<boost::asio::steady_timer>>
        waiting_; // timers must not outlive their loop
};

} // namespace weft
