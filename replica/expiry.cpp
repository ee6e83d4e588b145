#include "replica/expiry.hpp"

#include "base/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t removed_at_once = 500;
constexpr std::int64_t turn_of_a_name_ms = 2 * limits::expiry_look_ms;
// Moments that follow each other closely share a step. Readers do not wait for it.
constexpr std::int64_t hiding_pause_ms = 20;
constexpr std::int64_t expiry_sleep_ms_max = 60'000; // the wall clock may be set meanwhile

} // namespace

expiry::expiry(const replica_options& options, turn& turn, const clocks& clocks, history& history,
               const first_state& first_state, local_changes& changes, const membership& membership,
               const peers& peers, const sessions& sessions)
    : options_(options), turn_(turn), clocks_(clocks), history_(history), first_state_(first_state),
      changes_(changes), membership_(membership), peers_(peers), sessions_(sessions) {}

// In a ring or a tree nobody hears most members. There all neighbours must confirm the time.
std::int64_t expiry::removable_upto_ms(std::uint64_t wall_ms) const {
    if (!options_.area.empty()) return told_upto_ms_;
    if (options_.is_partial() || !membership_.knows_members() || !clocks_.is_like_median())
        return 0;
    std::size_t members = 1;
    std::size_t confirming = 1;
    bool neighbours_confirm = true;
    for (const peer_entry& p : peers_) {
        if (!peers_.is_member(p)) continue;
        ++members;
        const session* s = p.session ? &sessions_.at(*p.session) : nullptr;
        bool confirms = s != nullptr && clocks_.confirms(p.name, wall_ms);
        if (confirms && s->is_full() && p.name < options_.name) return 0;
        confirming += confirms ? 1 : 0;
        neighbours_confirm = neighbours_confirm && (confirms || (p.listed && !p.plan.should_link));
    }
    if (2 * confirming <= members && !(neighbours_confirm && confirming > 1)) return 0;
    auto names_before = std::ranges::count_if(membership_.listed().members, [&](const auto& one) {
        return !one.what.partial && one.what.name < options_.name;
    });
    return clocks_.shared_ms(wall_ms) - limits::expired_kept_ms - names_before * turn_of_a_name_ms;
}

bool expiry::has_what_peers_have() const {
    return !first_state_.awaits() && std::ranges::all_of(sessions_, [](const auto& e) {
        return !e.second.open || e.second.caught_up || e.second.too_old;
    });
}

result<void> expiry::remove(std::string_view key) {
    return changes_.make(turn_.wall_ms, [&] { return changes_.remove_expired(key); });
}

void expiry::tend() {
    const expiry_index& all = history_.objects().expiries();
    if (!all.hides_any() || turn_.now < next_look_) return;
    next_look_ = turn_.now.after_ms(limits::expiry_look_ms);
    std::int64_t upto_ms = std::min(removable_upto_ms(turn_.wall_ms), all.hidden_upto_ms());
    bool allowed = all.first()->moment_ms <= upto_ms && has_what_peers_have();
    if (!std::exchange(was_allowed_, allowed) || !allowed) return after_.reset();
    for (std::size_t count = 0; count < removed_at_once; ++count) {
        after_ = all.first(after_);
        if (!after_ || after_->moment_ms > upto_ms) {
            was_allowed_ = false;
            return after_.reset();
        }
        std::string key(after_->key.name());
        if (auto removed = remove(key); !removed) {
            turn_.report_seldom(severity::warning, "expiry.not_removed", "'" + key + "'",
                                "it has expired, and stays hidden: " + removed.error().detail);
        }
    }
    next_look_ = turn_.now.after_ms(1);
}

instant expiry::due() const {
    const expiry_index& all = history_.objects().expiries();
    if (all.size() == 0) return instant::never();
    std::int64_t now_ms = clocks_.shared_ms(turn_.wall_ms);
    auto after = [&](std::int64_t at_ms) {
        return turn_.now.after_ms(std::clamp(at_ms - now_ms, hiding_pause_ms, expiry_sleep_ms_max));
    };
    instant out = after(all.next_ms());
    if (!all.hides_any() || options_.is_partial()) return out;
    std::int64_t removal_ms = all.first()->moment_ms + limits::expired_kept_ms;
    return std::min(out, removal_ms <= now_ms ? next_look_ : after(removal_ms));
}

} // namespace weft
