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

// An id that is not known here yet may be a device's.
void confirmations::note_brought(const session& s) {
    if (options_.is_common() || options_.is_device()) return;
    for (const auto& e : s.greeting.their_start.above(s.greeting.our_start)) {
        const std::string writer = history_.member_of(e.replica);
        if (brought_.at(e.replica) >= e.counter || !(writer.empty() || is_device_name(writer)))
            continue;
        brought_.advance(e.replica, e.counter);
        unstored_ = std::max(unstored_, change::own_confirmed);
    }
}

void confirmations::follow_sessions(version_vector earlier) {
    std::optional<version_vector> shown;
    version_vector next;
    for (const auto& [id, s] : sessions_) {
        if (!s.open || s.is_partial()) continue;
        (shown ? *shown : shown.emplace()).join(s.their_applied);
        note_brought(s);
        if (!s.stands_still()) next.join(s.their_durable);
    }
    if (shown) earlier.meet(*shown);
    next.join(earlier);
    if (next == confirmed_) return;
    auto is_own = [this](const auto& e) { return history_.member_of(e.replica) == options_.name; };
    change made = change::others_confirmed;
    if (std::ranges::any_of(next.above(confirmed_), is_own)) made = change::own_confirmed;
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
