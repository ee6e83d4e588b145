#pragma once
#include "base/env.hpp"

#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace weft {

// Owns the steps of a job that wait for a timer. Loop thread only.
class delayed_steps {
public:
    // `owner` owns this object. No step runs once it is gone.
    void start(loop& run, std::weak_ptr<void> owner) {
        timer_ = run.make_timer([this, owner = std::move(owner)] {
            auto alive = owner.lock();
            if (!alive) return;
            for (const auto& step : std::exchange(steps_, {})) step();
        });
    }
    // Runs `step` at `when`, after the steps that wait already. Those wait until then, too.
    void add(instant when, std::function<void()> step) {
        steps_.push_back(std::move(step));
        timer_->set(when);
    }

private:
    std::unique_ptr<timer> timer_;
    std::vector<std::function<void()>> steps_;
};

} // namespace weft
