#include "replica/links/confirmations.hpp"

#include "base/check.hpp"

#include <algorithm>
#include <optional>

namespace weft {

// The log may have lost its end. Operations that are written in its place are not confirmed.
void confirmations::start(version_vector stored) {
    confirmed_ = stored;
    stored.meet(history_.applied());
    follow_sessions(std::move(stored));
}

void confirmations::tick() {
    const std::uint64_t news = membership_.news() + sessions_.durable_news();
    if (std::exchange(followed_news_, news) != news) follow_sessions(confirmed_);
    if (options_.checks_steps) check_invariants();
}

void confirmations::take_back() { follow_sessions({}); }

void confirmations::follow_sessions(version_vector earlier) {
    std::optional<version_vector> shown;
    version_vector next;
    for (const auto& [id, s] : sessions_) {
        if (!s.open || s.is_partial()) continue;
        (shown ? *shown : shown.emplace()).join(s.their_applied);
        if (!s.stands_still()) next.join(s.their_durable);
    }
    if (shown) earlier.meet(*shown);
    next.join(earlier);
    if (next == confirmed_) return;
    // A revert must know, also after a kill, which changes of devices a new link may have brought.
    auto came_with_link = [this](replica_id of) {
        return !options_.is_common() && !options_.is_device() &&
               std::ranges::any_of(sessions_, [&](const auto& e) {
                   return e.second.greeting.their_start.at(of) > confirmed_.at(of);
               });
    };
    auto is_urgent = [&](const auto& e) {
        const std::string writer = history_.member_of(e.replica);
        return writer == options_.name ||
               ((writer.empty() || is_device_name(writer)) && came_with_link(e.replica));
    };
    change made = change::others_confirmed;
    if (std::ranges::any_of(next.above(confirmed_), is_urgent)) made = change::own_confirmed;
    if (!next.covers(confirmed_)) made = change::taken_back;
    unstored_ = std::max(unstored_, made);
    confirmed_ = std::move(next);
}

// Nothing stays confirmed that all linked full members lack.
void confirmations::check_invariants() const {
    std::optional<version_vector> shown;
    for (const auto& [id, s] : sessions_) {
        if (!s.open || s.is_partial()) continue;
        (shown ? *shown : shown.emplace()).join(s.their_applied);
        shown->join(s.their_durable);
    }
    WEFT_CHECK(!shown || shown->covers(confirmed_));
}

} // namespace weft
