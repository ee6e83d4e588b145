#include "replica/links/detours.hpp"

#include "base/check.hpp"
#include "replica/links/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t detour_retry_ms_min = 125;
constexpr std::int64_t free_retry_ms_max = 1'000;
constexpr std::int64_t paid_retry_ms_max = 4'000; // the try may have passed a metered link
constexpr std::int64_t lease_poll_ms = 1'000;     // a lease ends without an event

} // namespace

detour_lease detours::need(const detour_end& with) {
    if (options_.is_device()) return nullptr;
    need_of& one = needs_[with];
    detour_lease out = one.lease.lock();
    if (!out) one.lease = out = std::make_shared<bool>();
    one.closes_at = instant::never();
    one.refused.reset();
    if (!one.is_opening) one.next_try = step_.now;
    return out;
}

session* detours::linked(const std::string& member) const {
    const auto peer = peers_.named(member);
    return peer && peers_[*peer].session ? sessions_.find(*peers_[*peer].session) : nullptr;
}

session* detours::session_with(const detour_end& with) {
    if (session* direct = linked(with.member)) return direct;
    const auto found = needs_.find(with);
    if (found == needs_.end() || !found->second.session) return nullptr;
    session& s = sessions_.at(*found->second.session);
    return s.open ? &s : nullptr;
}

const error* detours::refusal(const detour_end& with) const {
    const auto found = needs_.find(with);
    return found != needs_.end() && found->second.refused ? &*found->second.refused : nullptr;
}

bool detours::on_up(const session& s) {
    const auto found = needs_.find(s.detour->end);
    if (found == needs_.end() || found->second.session) return false;
    found->second.session = s.id;
    found->second.is_opening = false;
    return true;
}

void detours::back_off(need_of& one, const error& why, instant now, std::int64_t pause_ms_max) {
    one.is_opening = false;
    one.refused = why;
    one.next_try =
        now.after_ms(std::min(detour_retry_ms_min << std::min(one.failures++, 8U), pause_ms_max));
}

void detours::on_ended(const session& gone, const error& why) {
    const detour_end& with = gone.detour->end;
    const auto found = needs_.find(with);
    if (found == needs_.end() || found->second.session != gone.id) return;
    need_of& one = found->second;
    one.session.reset();
    if (gone.sending.wanted) one.failures = 0;
    back_off(one, why, step_.now,
             with.purpose == detour_purpose::call ? paid_retry_ms_max : free_retry_ms_max);
}

void detours::on_refused_here(const detour_end& with, const error& why, instant now) {
    const auto found = needs_.find(with);
    if (found == needs_.end() || found->second.session) return;
    back_off(found->second, why, now, free_retry_ms_max);
    step_.again();
}

std::vector<session_id> detours::tick() {
    std::vector<session_id> unused;
    for (auto at = needs_.begin(); at != needs_.end();) {
        auto& [with, one] = *at;
        if (one.lease.expired()) {
            // A detour keeps a named area open at both ends.
            const bool stays = one.session && options_.is_common() &&
                               with.purpose != detour_purpose::votes &&
                               linked(with.member) == nullptr;
            one.closes_at =
                std::min(one.closes_at, step_.now.after_ms(stays ? limits::detour_idle_ms : 0));
        }
        if (step_.now >= one.closes_at) {
            if (one.session) unused.push_back(*one.session);
            at = needs_.erase(at);
            continue;
        }
        if (one.session) {
            if (sessions_.at(*one.session).open) one.refused.reset();
        } else if (step_.now >= one.next_try) {
            one.is_opening = linked(with.member) == nullptr;
            one.next_try =
                step_.now.after_ms(one.is_opening ? limits::detour_open_ms_max : free_retry_ms_max);
            if (one.is_opening) step_.ask(open_detour{with});
        }
        ++at;
    }
    return unused;
}

instant detours::due() const {
    instant out = instant::never();
    for (const auto& [with, one] : needs_) {
        out = std::min(out, one.session ? step_.now.after_ms(lease_poll_ms) : one.next_try);
    }
    return out;
}

void detours::check_invariants() const {
    for (const auto& [with, one] : needs_) {
        if (!one.session) continue;
        const session& s = sessions_.at(*one.session);
        WEFT_CHECK(!one.is_opening && s.detour && s.detour->is_own && s.detour->end == with);
    }
    for (const auto& [id, s] : sessions_.detours())
        WEFT_CHECK(!s.detour->is_own || needs_.at(s.detour->end).session == id);
}

} // namespace weft
