#pragma once
#include "base/thread_safety.hpp"

#include <set>

namespace weft {

class engine_port;

// Keeps two reverts of one replica apart. True if no other revert ran there when this object was made.
class running_revert {
public:
    running_revert(const engine_port* of, bool is_dry_run) : of_(of) {
        if (is_dry_run) return;
        mutex_lock hold(mutex);
        first_ = running.insert(of).second;
    }
    ~running_revert() {
        if (!first_) return;
        mutex_lock hold(mutex);
        running.erase(of_);
    }
    running_revert(const running_revert&) = delete;
    running_revert& operator=(const running_revert&) = delete;
    explicit operator bool() const { return first_; }

private:
    static inline checked_mutex mutex;
    static inline std::set<const engine_port*> running WEFT_GUARDED_BY(mutex);

    const engine_port* of_;
    bool first_ = false;
};

} // namespace weft
