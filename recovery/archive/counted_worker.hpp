#pragma once
#include "base/worker.hpp"

#include <functional>
#include <memory>
#include <utility>

namespace weft {

// Reports each job that begins (1) or ends (-1), whoever runs it. `by` may outlive this worker.
class counted_worker final : public worker {
public:
    counted_worker(std::shared_ptr<worker> by, std::function<void(int)> changed)
        : by_(std::move(by)),
          changed_(std::make_shared<std::function<void(int)>>(std::move(changed))) {}

    void run(std::function<void()> job, std::function<void()> done) override {
        (*changed_)(1);
        by_->run(std::move(job), [weak = std::weak_ptr(changed_), done = std::move(done)] {
            auto changed = weak.lock();
            if (!changed) return;
            (*changed)(-1);
            done();
        });
    }

private:
    std::shared_ptr<worker> by_;
    std::shared_ptr<std::function<void(int)>> changed_;
};

} // namespace weft
