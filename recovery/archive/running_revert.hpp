#pragma once
#include <mutex>
#include <set>

namespace weft {

class driver;

// Keeps two reverts of one replica apart. True if no other revert ran there when this object was made.
class running_revert {
public:
    running_revert(const driver* of, bool only_looks) : of_(of) {
        if (only_looks) return;
        std::lock_guard hold(mutex);
        first_ = running.insert(of).second;
    }
    ~running_revert() {
        if (!first_) return;
        std::lock_guard hold(mutex);
        running.erase(of_);
    }
    running_revert(const running_revert&) = delete;
    running_revert& operator=(const running_revert&) = delete;
    explicit operator bool() const { return first_; }

private:
    static inline std::mutex mutex;
    static inline std::set<const driver*> running;

    const driver* of_;
    bool first_ = false;
};

} // namespace weft
