#include "health/recovery_point.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t areas_a_task = 256;
constexpr std::int64_t first_round_ms_max = 10'000;

} // namespace

void recovery_point::refresh() {
    if (!to_look_at_.empty()) return;
    // After a start, the first round of the archive tells what is there.
    const auto archived = member_.archived();
    if (archived && archived->upto.empty() && archived->status.error.empty() &&
        member_.now().ms_since(started_) < first_round_ms_max)
        return;
    to_look_at_ = member_.held_areas();
    to_look_at_.emplace_back();
    look_at_some();
}

void recovery_point::look_at_some() {
    for (std::size_t i = 0; i < areas_a_task && !to_look_at_.empty(); ++i, to_look_at_.pop_back()) {
        const std::string& area = to_look_at_.back();
        auto since = member_.exposed_since(area, archive_region_);
        // A closed area counts from the time at which it was last known, or else from now.
        if (since == UINT64_MAX)
            since = since_ms_.try_emplace(area, member_.wall_ms()).first->second;
        if (since) found_ms_[area] = *since;
    }
    if (to_look_at_.empty()) {
        since_ms_ = std::exchange(found_ms_, {});
        return;
    }
    member_.run().post([weak = weak_from_this()] {
        if (auto self = weak.lock(); self && !self->member_.closed()) self->look_at_some();
    });
}

std::uint64_t recovery_point::age_ms() const {
    const std::uint64_t now_ms = member_.wall_ms();
    std::uint64_t oldest_ms = now_ms;
    for (const auto& [area, since] : since_ms_) oldest_ms = std::min(oldest_ms, since);
    return now_ms - oldest_ms;
}

} // namespace weft
