#pragma once
#include <chrono>
#include <map>
#include <mutex>
#include <string>

namespace weft {

// The processes of 'weft primary run --job' that are connected with this node, by their random ids. Any
// thread.
class job_processes {
public:
    void connected(const std::string& process_id) {
        std::lock_guard hold(lock_);
        std::erase_if(all_, [](const auto& one) {
            return one.second.links == 0 && one.second.left_at + std::chrono::hours(24) < now();
        });
        ++all_[process_id].links;
    }
    void disconnected(const std::string& process_id) {
        std::lock_guard hold(lock_);
        entry& one = all_[process_id];
        --one.links;
        one.left_at = now();
    }
    // Whether the program of that process may still be running. After its process has disconnected, it has
    // the time `stop` to end.
    [[nodiscard]] bool may_run(const std::string& process_id,
                               std::chrono::milliseconds stop) const {
        std::lock_guard hold(lock_);
        auto found = all_.find(process_id);
        if (found == all_.end()) return false;
        return found->second.links > 0 || now() < found->second.left_at + stop;
    }

private:
    using time = std::chrono::steady_clock::time_point;
    static time now() { return std::chrono::steady_clock::now(); }
    struct entry {
        int links = 0;
        time left_at;
    };

    mutable std::mutex lock_;
    std::map<std::string, entry> all_;
};

} // namespace weft
