#pragma once
#include "base/thread_safety.hpp"
#include "replica/types/subscription.hpp"

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

namespace weft {

// The first id of each kind of subscription. The ranges lie apart, so one call can end any subscription.
namespace first_subscription {
inline constexpr std::uint64_t of_changes = 1; // and of conflicts
inline constexpr std::uint64_t of_pending = std::uint64_t{1} << 58U;
inline constexpr std::uint64_t of_messages = std::uint64_t{1} << 59U;
inline constexpr std::uint64_t of_presence = std::uint64_t{1} << 60U;
inline constexpr std::uint64_t of_waits = std::uint64_t{3} << 59U;
inline constexpr std::uint64_t of_areas = std::uint64_t{1} << 61U;
inline constexpr std::uint64_t of_progress = std::uint64_t{1} << 62U;
inline constexpr std::uint64_t of_primary = std::uint64_t{1} << 63U;
} // namespace first_subscription

// The subscribers of one kind that are kept outside of a core's lock. From any thread.
template <class Subscriber>
class subscription_table {
public:
    explicit subscription_table(std::uint64_t first_id) : next_id_(first_id) {}

    [[nodiscard]] subscription_id add(Subscriber one) {
        mutex_lock hold(mutex_);
        const subscription_id id{next_id_++};
        all_.emplace(id, std::move(one));
        return id;
    }
    // For a subscription that has its id from a core.
    void add_as(subscription_id id, Subscriber one) {
        mutex_lock hold(mutex_);
        all_.insert_or_assign(id, std::move(one));
    }
    void remove(subscription_id id) {
        mutex_lock hold(mutex_);
        all_.erase(id);
    }
    void clear() {
        mutex_lock hold(mutex_);
        all_.clear();
    }

    [[nodiscard]] bool empty() const {
        mutex_lock hold(mutex_);
        return all_.empty();
    }
    // Copies, oldest first. Call the subscribers through these, because a callback may unsubscribe.
    [[nodiscard]] std::vector<Subscriber> all() const {
        mutex_lock hold(mutex_);
        std::vector<Subscriber> out;
        out.reserve(all_.size());
        for (const auto& [id, one] : all_) out.push_back(one);
        return out;
    }
    // `change` runs under the table's lock, so it must not call a subscriber.
    template <class Change>
    void update(Change change) {
        mutex_lock hold(mutex_);
        for (auto& [id, one] : all_) change(one);
    }

private:
    mutable checked_mutex mutex_;
    std::map<subscription_id, Subscriber> all_ WEFT_GUARDED_BY(mutex_);
    std::uint64_t next_id_ WEFT_GUARDED_BY(mutex_);
};

} // namespace weft
