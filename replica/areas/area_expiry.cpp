// How an area_set looks after the objects of its areas that expire.
#include "base/limits.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/driver.hpp"

#include <algorithm>

namespace weft {

// An area that is closed has no timer. It is opened when its summary counts an object that has expired, or
// when this member removes one.
void area_set::look_at_expiries() {
    constexpr std::size_t opened_for_expiry_max = 64;
    std::uint64_t wall_ms = member_->wall_ms();
    auto [now_ms, removable_ms] = member_->with_core([&](core& c) {
        return std::pair(c.basics.clocks.shared_ms(wall_ms),
                         c.links.expiry.removable_upto_ms(wall_ms));
    });
    bool any = false;
    std::vector<std::string> due;
    for (auto& [name, area] : held_) {
        if (area.open) {
            if (!area.open->last.expires) continue;
            // An extension may be on its way over a channel that is not open yet.
            bool lacks =
                area.open->channels_to_come > 0 ||
                std::ranges::any_of(offers_.links(), [this, &which = area.name](const auto& e) {
                    return !e.second.named_all || offers_.is_coming(e.first, which);
                });
            bool removes = area.open->engine->with_core([&, upto_ms = removable_ms](core& c) {
                c.links.expiry.follow(lacks ? 0 : upto_ms);
                auto first = c.data.history.objects().expiries().first();
                return first && first->moment_ms <= upto_ms;
            });
            if (removes) area.open->used = now();
        } else if (area.summary.first_moment_ms == 0 || area.stopped) {
            continue;
        } else if (static_cast<std::int64_t>(area.summary.first_moment_ms) <= removable_ms ||
                   static_cast<std::int64_t>(area.summary.next_moment_ms) <= now_ms) {
            if (due.size() < opened_for_expiry_max) due.push_back(name);
        }
        any = true;
    }
    pace_.next_expiry_look = any ? now().after_ms(limits::expiry_look_ms) : instant::never();
    for (const std::string& name : due) {
        if (member_ != nullptr) (void)open_area(name);
    }
}

} // namespace weft
