#pragma once
#include "base/env.hpp"
#include "base/thread_safety.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace weft {

// Those at this member who may run a named job: calls of replica::once, and connected processes of 'weft
// primary run --job'. Each has a random id. Any thread.
class job_runners {
public:
    void add(const std::string& id, instant now) {
        constexpr std::int64_t day_ms = 86'400'000;
        mutex_lock hold(lock_);
        std::erase_if(all_, [&](const auto& one) {
            return one.second.links == 0 && now.ms_since(one.second.left_at) > day_ms;
        });
        ++all_[id].links;
    }
    void remove(const std::string& id, instant now) {
        mutex_lock hold(lock_);
        entry& one = all_[id];
        --one.links;
        one.left_at = now;
    }
    // Whether that runner's job may still be running. After the runner has left, the job has `stop_ms` to
    // end.
    [[nodiscard]] bool may_run(const std::string& id, std::int64_t stop_ms, instant now) const {
        mutex_lock hold(lock_);
        auto found = all_.find(id);
        if (found == all_.end()) return false;
        return found->second.links > 0 || now.ms_since(found->second.left_at) < stop_ms;
    }

private:
    struct entry {
        int links = 0;
        instant left_at;
    };

    mutable checked_mutex lock_;
    std::map<std::string, entry> all_ WEFT_GUARDED_BY(lock_);
};

} // namespace weft
