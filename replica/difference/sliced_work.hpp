#pragma once
#include "replica/difference/entries.hpp"

#include <deque>
#include <functional>
#include <memory>
#include <utility>

namespace weft {

// Tasks that take turns with the loop's other work. A task may add further ones.
class sliced_work {
public:
    sliced_work() = default;
    sliced_work(const sliced_work&) = delete; // tasks point to their owner
    sliced_work& operator=(const sliced_work&) = delete;
    ~sliced_work() = default;

    [[nodiscard]] bool is_busy() const { return !tasks_.empty() && !is_stopped_; }
    // About a millisecond of work. Only while it is busy.
    void step() {
        for (left_ = slice_entries; left_ > 0 && is_busy() && tasks_.front()(); spend(1))
            tasks_.pop_front();
    }

protected:
    static constexpr std::size_t slice_entries = 1'000;

    // `slice` is called once in each step, until it returns true.
    void repeat(std::function<bool()> slice) { tasks_.push_back(std::move(slice)); }
    void then(std::function<void()> task) {
        repeat([task = std::move(task)] {
            task();
            return true;
        });
    }
    // Visits the entries that `state` has when this task's turn comes; with `key`, only those of that key.
    void for_each_entry(const keyspace& state, std::function<void(const state_entry&)> visit,
                        std::string key = {}) {
        repeat([this, &state, visit = std::move(visit), key = std::move(key),
                walk = std::shared_ptr<entry_walk>()]() mutable {
            if (!walk) walk = std::make_shared<entry_walk>(state, key);
            for (; left_ > 0 && !is_stopped_; spend(1)) {
                const state_entry* one = walk->next();
                if (one == nullptr || (!key.empty() && one->path.front() != key)) return true;
                visit(*one);
            }
            return false;
        });
    }
    // Large entries end the step sooner.
    void spend_bytes(std::size_t size) { spend(size / 256); }
    void stop() { is_stopped_ = true; }

private:
    void spend(std::size_t entries) { left_ -= std::min(left_, entries); }

    std::deque<std::function<bool()>> tasks_;
    std::size_t left_ = 0; // of the step
    bool is_stopped_ = false;
};

} // namespace weft
