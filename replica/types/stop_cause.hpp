#pragma once
#include "base/result.hpp"

#include <atomic>

namespace weft {

// The failure that has stopped a member, if there was one. All areas of the member share it.
class stop_cause {
public:
    // On the loop. Only the first failure counts.
    void set(const error& why) {
        if (is_set_) return;
        why_ = why;
        is_set_ = true;
    }

    // These are for any thread.
    [[nodiscard]] bool is_set() const { return is_set_; }
    [[nodiscard]] result<void> outcome() const { return is_set_ ? fail(why_) : result<void>(); }
    // The answer to a call of a replica that has stopped, cleanly or not.
    [[nodiscard]] error why_closed() const {
        return is_set_ ? why_ : error{errc::closed, "the replica is closed"};
    }
    // Puts the failure in the place of the error `closed`.
    template <class Outcome>
    void explain(Outcome& outcome) const {
        if constexpr (is_expected<Outcome>) {
            if (!outcome && outcome.error().code == errc::closed && is_set_) outcome = fail(why_);
        }
    }

private:
    error why_{};
    std::atomic<bool> is_set_{false};
};

} // namespace weft
