#include "replica/areas/area_offers.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

// An area that takes longer to catch up does not keep others waiting any more.
constexpr std::int64_t catching_up_ms_max = 5'000;

} // namespace

void area_offers::add_link(session_id id, std::string name, bool full) {
    peer& fresh = peers_[id];
    fresh.name = std::move(name);
    fresh.full = fresh.named_all = full;
}

area_offers::peer* area_offers::find(session_id id) {
    auto found = peers_.find(id);
    return found == peers_.end() ? nullptr : &found->second;
}

bool area_offers::want(session_id id, const std::string& area, bool urgent) {
    peer* to = find(id);
    if (to == nullptr) return false;
    auto pause = to->retries_.find(area);
    if (pause != to->retries_.end() && pause->second.at != instant::never()) return false;
    auto [place, is_new] = to->waiting_.try_emplace(area, urgent);
    if (!is_new && (!urgent || std::exchange(place->second, true))) return false;
    (urgent ? to->urgent_ : to->wanted_).push_back(area);
    busy_.insert(id);
    return true;
}

void area_offers::want_again(session_id id, const std::string& area, instant now) {
    peer* to = find(id);
    if (to == nullptr) return;
    auto is_forgiven = [now](const auto& e) {
        return e.second.at == instant::never() &&
               now.ms_since(e.second.failed) > 2 * std::int64_t{limits::backoff_ms_max};
    };
    if (!to->retries_.contains(area) || is_forgiven(*to->retries_.find(area)))
        std::erase_if(to->retries_, is_forgiven);
    peer::retry& again = to->retries_[area];
    std::int64_t pause_ms = std::int64_t{limits::backoff_ms_min} << std::min(again.failures++, 8U);
    again.at = now.after_ms(std::min<std::int64_t>(pause_ms, limits::backoff_ms_max));
    again.failed = now;
    busy_.insert(id);
    to->waiting_.erase(area);
}

bool area_offers::is_coming(session_id id, const std::string& area) const {
    const peer& to = peers_.at(id);
    return to.waiting_.contains(area) || to.catching_up_.contains(area);
}

bool area_offers::has_work(session_id id) const {
    const peer& to = peers_.at(id);
    return !to.waiting_.empty() || !to.catching_up_.empty() ||
           std::ranges::any_of(to.retries_,
                               [](const auto& e) { return e.second.at != instant::never(); });
}

std::set<std::string> area_offers::coming(session_id id) const {
    const peer& to = peers_.at(id);
    std::set<std::string> out;
    for (const auto& [area, urgent] : to.waiting_) out.insert(area);
    for (const auto& [area, until] : to.catching_up_) out.insert(area);
    return out;
}

bool area_offers::has_unopened(session_id id, const retry_test& may_open) const {
    const peer& to = peers_.at(id);
    return !to.waiting_.empty() || std::ranges::any_of(to.retries_, [&](const auto& e) {
        return e.second.at != instant::never() && may_open(id, e.first, e.second.failures);
    });
}

std::map<session_id, area_comparison> area_offers::take_answers(const retry_test& may_open) {
    std::map<session_id, area_comparison> out;
    for (const auto& [id, number] : questions_) {
        if (!has_unopened(id, may_open)) out[id] = {number, true};
    }
    for (const auto& [id, given] : out) questions_.erase(id);
    return out;
}

std::optional<area_offers::next_channel> area_offers::next(instant now) {
    for (auto at = busy_.begin(); at != busy_.end();
         at = has_work(*at) ? std::next(at) : busy_.erase(at)) {
        const session_id id = *at;
        peer& to = peers_.at(id);
        for (auto& [area, again] : to.retries_) {
            if (now < again.at) continue;
            again.at = instant::never();
            want(id, area);
        }
        std::erase_if(to.catching_up_, [now](const auto& e) { return now >= e.second; });
        for (;;) {
            bool has_room = to.catching_up_.size() < limits::areas_catching_up_max;
            auto& from = to.urgent_.empty() && has_room ? to.wanted_ : to.urgent_;
            if (from.empty()) break;
            std::string area = std::move(from.front());
            from.pop_front();
            if (to.waiting_.erase(area) == 0 || !to.has(area)) continue;
            to.catching_up_[area] = now.after_ms(catching_up_ms_max);
            return next_channel{id, std::move(area)};
        }
    }
    return std::nullopt;
}

void area_offers::caught_up(session_id id, const std::string& area) {
    if (peer* to = find(id)) to->catching_up_.erase(area);
}

void area_offers::check_invariants() const {
    for (const auto& [id, to] : peers_) WEFT_CHECK(!has_work(id) || busy_.contains(id));
    for (const auto& [id, number] : questions_) WEFT_CHECK(peers_.contains(id));
}

instant area_offers::due() const {
    instant out = instant::never();
    for (session_id id : busy_) {
        const peer& to = peers_.at(id);
        for (const auto& [area, again] : to.retries_) out = std::min(out, again.at);
        if (to.wanted_.empty()) continue;
        for (const auto& [area, until] : to.catching_up_) out = std::min(out, until);
    }
    return out;
}

} // namespace weft
