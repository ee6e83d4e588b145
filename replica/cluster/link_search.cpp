#include "replica/cluster/link_search.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"

#include <algorithm>
#include <tuple>

namespace weft {
namespace {

constexpr std::int64_t hurry_ms_min = 30'000;
constexpr std::int64_t same_target_ms = 5'000; // between two dials
// A dead member would else cost a metered one as much as its idle link does.
constexpr std::int64_t keep_alives_after_first_round = 8;

bool was_refused_login(const peer_entry& p) {
    return p.dialing.refused_logins > 0 && p.last_error &&
           p.last_error->code == errc::unauthenticated;
}

} // namespace

void link_search::follow(bool is_allowed) {
    const member_reach::missing_members& missing = peers_.reach.missing();
    std::erase_if(targets_, [&](const auto& e) {
        return !is_allowed || !missing.contains(e.first) ||
               membership_.listed().find(e.first) == nullptr;
    });
    if (!is_allowed || missing.empty()) {
        due_ = next_free_ = next_paid_ = instant::never();
        return;
    }
    const auto& all = membership_.listed().members;
    auto full = std::ranges::count(all, false, [](const auto& one) { return one.what.partial; });
    const bool are_all_partial = full == 0;
    if (are_all_partial) full = std::ssize(all);
    std::ptrdiff_t full_missing = 0;
    bool has_new_free = false;
    for (const auto& [name, since] : missing) {
        const listed_member* one = membership_.listed().find(name);
        if (one == nullptr) continue;
        full_missing += are_all_partial || !one->what.partial ? 1 : 0;
        const bool is_paid = one->what.metered || options_.line == line_kind::metered;
        auto [at, is_new] = targets_.try_emplace(name);
        if (!is_new && at->second.is_paid == is_paid) continue;
        const std::int64_t wait_ms =
            is_paid ? limits::metered_search_after_ms : limits::search_after_ms;
        at->second = {random_.next(), is_paid, since.after_ms(wait_ms)};
        has_new_free = has_new_free || !is_paid;
        if (!is_paid) continue;
        const auto keep_alive_ms = static_cast<std::int64_t>(options_.keep_alive_ms);
        next_paid_ = std::min(next_paid_, step_.now.after_ms(std::max(wait_ms, keep_alive_ms)));
    }
    const bool was_minority = std::exchange(is_minority_, 2 * full_missing >= full);
    if (has_new_free || (is_minority_ && !was_minority)) start_hurry(limits::search_after_ms);
    due_ = std::min(next_free_, next_paid_);
    if (options_.checks_steps) check_invariants();
}

void link_search::hurry() {
    if (targets_.empty()) return;
    start_hurry(0);
    due_ = std::min(next_free_, next_paid_);
}

void link_search::start_hurry(std::int64_t after_ms) {
    const std::int64_t round_ms = std::ssize(targets_) * limits::search_hurried_ms;
    hurries_until_ = step_.now.after_ms(after_ms + std::max(hurry_ms_min, round_ms));
    const auto pause_ms = static_cast<std::uint64_t>(is_minority_ ? limits::search_hurried_ms
                                                                  : limits::search_majority_ms);
    const auto jitter_ms = static_cast<std::int64_t>(random_.below(pause_ms));
    next_free_ = std::min(next_free_, step_.now.after_ms(after_ms + jitter_ms));
}

const member* link_search::take_target() {
    const bool is_paid = next_paid_ < next_free_;
    named_target* next = next_of(is_paid);
    std::int64_t pause_ms = !is_minority_                ? limits::search_majority_ms
                            : step_.now < hurries_until_ ? limits::search_hurried_ms
                                                         : limits::search_calm_ms;
    if (is_paid) {
        const bool repeats = next == nullptr || next->second.turn > 0;
        pause_ms = static_cast<std::int64_t>(options_.keep_alive_ms);
        if (repeats && options_.line == line_kind::metered)
            pause_ms *= keep_alives_after_first_round;
    }
    const bool has_such = std::ranges::any_of(
        targets_, [&](const named_target& one) { return one.second.is_paid == is_paid; });
    (is_paid ? next_paid_ : next_free_) =
        has_such ? step_.now.after_ms(pause_ms) : instant::never();
    due_ = std::min(next_free_, next_paid_);
    if (next == nullptr) return nullptr;
    next->second.turn = ++turns_;
    next->second.from = step_.now.after_ms(same_target_ms);
    return &membership_.listed().find(next->first)->what;
}

// A proxy that refuses one login refuses them all, and may lock the account. So until it takes one again,
// only the members for which it has refused are dialed, after their growing pauses.
link_search::named_target* link_search::next_of(bool is_paid) {
    const bool only_refused = std::ranges::any_of(peers_, [this](const peer_entry& p) {
        return was_refused_login(p) && !p.paused && options_.check_public(p.url) &&
               (p.dialing.dials || targets_.contains(p.name));
    });
    auto order = [](const target& one) { return std::tie(one.turn, one.place); };
    named_target* out = nullptr;
    for (named_target& one : targets_) {
        if (one.second.is_paid != is_paid || step_.now < one.second.from) continue;
        if (out != nullptr && order(out->second) <= order(one.second)) continue;
        if (can_dial(one.first, only_refused)) out = &one;
    }
    return out;
}

bool link_search::can_dial(const std::string& name, bool only_refused) const {
    const listed_member* listed = membership_.listed().find(name);
    if (listed == nullptr) return false;
    const auto entry = peers_.named(name);
    if (!entry) return !only_refused && !listed->what.url.empty();
    const peer_entry& p = peers_[*entry];
    return (p.given || !listed->what.url.empty()) && !p.dialing.dials && !p.paused &&
           !p.dialing.connecting && !p.session && step_.now >= p.dialing.next_dial &&
           (!only_refused || was_refused_login(p));
}

// A dial of a URL that is not known to mislead could replace the link with the member that answers there.
bool link_search::needs(const peer_entry& p) const {
    return (was_refused_login(p) || p.dialing.misleads) && targets_.contains(p.name);
}

void link_search::check_invariants() const {
    WEFT_CHECK(due_ == std::min(next_free_, next_paid_));
    for (const auto& [name, one] : targets_) {
        WEFT_CHECK(name != options_.name && one.turn <= turns_);
        WEFT_CHECK((one.is_paid ? next_paid_ : next_free_) != instant::never());
    }
}

} // namespace weft
