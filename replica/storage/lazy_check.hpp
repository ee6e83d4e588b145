#pragma once
#include "base/result.hpp"

#include <mutex>
#include <optional>

namespace weft {

// Files of which a start has not read all. The rest is checked when it is needed, and in the background.
class lazy_check {
public:
    virtual ~lazy_check() = default;

    // Whether `check_some` has work left. It has none after damage was found. Both on the loop.
    [[nodiscard]] virtual bool has_unchecked() const { return false; }
    // Reads and checks about so many bytes. After another error than damage, the next call tries again.
    [[nodiscard]] virtual result<void> check_some(std::size_t /*size*/) { return {}; }
    // The first damage that was found there, with file, offset and remedy. From any thread.
    [[nodiscard]] std::optional<error> found_damage() const {
        std::lock_guard hold(mutex_);
        return damage_;
    }
    // That damage, or else why the check cannot go on; empty if all is well. From any thread.
    [[nodiscard]] std::string problem() const {
        std::lock_guard hold(mutex_);
        return damage_ ? damage_->detail : why_unreadable_;
    }
    void set_unreadable(std::string why) {
        std::lock_guard hold(mutex_);
        why_unreadable_ = std::move(why);
    }

protected:
    // The damaged file is gone.
    void forget_damage() {
        std::lock_guard hold(mutex_);
        damage_.reset();
    }
    // False if some damage was known before.
    bool note_damage(const error& why) {
        std::lock_guard hold(mutex_);
        if (damage_) return false;
        damage_ = why;
        return true;
    }

private:
    mutable std::mutex mutex_;
    std::optional<error> damage_;
    std::string why_unreadable_;
};

} // namespace weft
