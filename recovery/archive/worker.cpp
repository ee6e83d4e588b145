#include "recovery/archive/worker.hpp"

#include "base/system/threads.hpp"
#include "base/thread_safety.hpp"
#include "base/unreadable_block.hpp"

#include <condition_variable>
#include <deque>
#include <thread>
#include <utility>

namespace weft {
namespace {

struct task {
    std::function<void()> job;
    std::function<void()> done;
};

// What the thread and its owner share: the thread may outlive the owner by one job.
struct job_queue {
    checked_mutex mutex;
    std::condition_variable changed;
    std::deque<task> tasks WEFT_GUARDED_BY(mutex);
    loop* answers = nullptr; // null once nobody wants any
};

void work(const std::shared_ptr<job_queue>& from) {
    mutex_lock hold(from->mutex);
    for (;;) {
        while (from->answers != nullptr && from->tasks.empty()) hold.wait(from->changed);
        if (from->answers == nullptr) return;
        task next = std::move(from->tasks.front());
        from->tasks.pop_front();
        hold.unlock();
        if (!run_replica_task(next.job)) return; // later jobs may build on this one
        next.job = nullptr;                      // what it holds is freed here, and not on the loop
        hold.lock();
        if (from->answers == nullptr) return;
        from->answers->post([still = std::weak_ptr(from), done = std::move(next.done)] {
            auto queue = still.lock();
            if (queue && queue->answers != nullptr) done();
        });
    }
}

class thread_worker final : public worker {
public:
    explicit thread_worker(loop& answers) { queue_->answers = &answers; }

    ~thread_worker() override {
        std::deque<task> left; // freed without the lock
        mutex_lock hold(queue_->mutex);
        queue_->answers = nullptr;
        std::swap(left, queue_->tasks);
        queue_->changed.notify_one();
    }

    void run(std::function<void()> job, std::function<void()> done) override {
        mutex_lock hold(queue_->mutex);
        queue_->tasks.push_back({std::move(job), std::move(done)});
        if (!std::exchange(begun_, true)) start_thread([queue = queue_] { work(queue); }).detach();
        queue_->changed.notify_one();
    }

private:
    std::shared_ptr<job_queue> queue_ = std::make_shared<job_queue>();
    bool begun_ = false;
};

} // namespace

std::unique_ptr<worker> make_thread_worker(loop& answers) {
    return std::make_unique<thread_worker>(answers);
}

} // namespace weft
