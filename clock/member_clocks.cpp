#include "clock/member_clocks.hpp"

#include "base/limits.hpp"

#include <algorithm>
#include <cstdlib>

namespace weft {
namespace {

constexpr std::int64_t drift_ms = limits::clock_drift_ms_max;
constexpr std::uint64_t wall_ms_end = std::uint64_t{1} << 48U; // what a stamp can hold

std::int64_t from_to(std::uint64_t wall_ms, std::uint64_t other_ms) {
    return static_cast<std::int64_t>(other_ms) - static_cast<std::int64_t>(wall_ms);
}

} // namespace

void member_clocks::hear(const std::string& member, const clock_report& heard,
                         std::uint64_t wall_ms, instant now) {
    if (heard.wall_ms == 0 || heard.wall_ms >= wall_ms_end || heard.agreed_ms >= wall_ms_end)
        return;
    linked_[member] = {from_to(wall_ms, heard.wall_ms), from_to(wall_ms, heard.newest.ms()),
                       from_to(wall_ms, heard.agreed_ms), heard.clocks, heard.wall_ms};
    agree();
    // A member that the peer does not name any more is not ahead any more. If it is, a peer that knows better
    // will say so.
    std::erase_if(hearsay_, [&](const auto& e) {
        bool reported_again =
            heard.clocks == 0 || std::any_of(heard.ahead.begin(), heard.ahead.end(),
                                             [&](auto& one) { return one.member == e.first; });
        return !reported_again || now.ms_since(e.second.found) > limits::clock_hearsay_ms_max;
    });
    for (const clock_ahead& one : heard.ahead) {
        if (one.age_ms > std::uint64_t{limits::clock_hearsay_ms_max}) continue;
        hearsay fresh{one.ahead_ms, now.after_ms(-static_cast<std::int64_t>(one.age_ms))};
        auto known = hearsay_.find(one.member);
        if (known == hearsay_.end()) {
            if (hearsay_.size() < limits::clocks_ahead_max) hearsay_.emplace(one.member, fresh);
        } else if (known->second.found < fresh.found) {
            known->second = fresh;
        }
    }
}

void member_clocks::forget(const std::string& member) {
    if (linked_.erase(member) > 0) agree();
}

void member_clocks::wall_clock_was_set(std::int64_t by_ms) {
    for (auto& [member, its] : linked_) {
        its.wall -= by_ms;
        its.newest -= by_ms;
        its.agreed -= by_ms;
    }
    agreed_ -= by_ms; // without links it is what is_at_least said
    if (!linked_.empty()) agree();
}

void member_clocks::agree() {
    std::vector<std::int64_t> all{0};
    for (const auto& [member, its] : linked_) all.push_back(its.wall);
    auto middle = all.begin() + static_cast<std::ptrdiff_t>((all.size() - 1) / 2);
    std::nth_element(all.begin(), middle, all.end());
    agreed_ = own_median_ = *middle;
    latest_ = *std::max_element(all.begin(), all.end());
    auto alike = std::count_if(all.begin(), all.end(),
                               [&](std::int64_t ms) { return std::abs(ms - agreed_) <= drift_ms; });
    std::size_t most = all.size();
    in_doubt_ = 2 * static_cast<std::size_t>(alike) <= most;
    clocks_ = in_doubt_ ? 1 : static_cast<std::uint32_t>(most);
    for (const auto& [member, its] : linked_) {
        if (its.clocks <= most) continue;
        most = its.clocks;
        agreed_ = its.agreed;
        in_doubt_ = false;
    }
}

void member_clocks::is_at_least(std::uint64_t time_ms, std::uint64_t wall_ms) {
    agreed_ = std::max(agreed_, from_to(wall_ms, time_ms));
}

std::uint64_t member_clocks::time_ms(std::uint64_t wall_ms) const {
    if (std::abs(agreed_) <= drift_ms) return wall_ms;
    return static_cast<std::uint64_t>(
        std::max<std::int64_t>(static_cast<std::int64_t>(wall_ms) + agreed_, 0));
}

std::uint64_t member_clocks::behind_ms() const {
    return agreed_ > drift_ms && !in_doubt_ ? static_cast<std::uint64_t>(agreed_) : 0;
}

bool member_clocks::confirms(const std::string& member, std::uint64_t time_ms) const {
    auto found = linked_.find(member);
    if (found == linked_.end()) return false;
    const linked& its = found->second;
    std::int64_t later = from_to(time_ms, its.reported_ms);
    return std::abs(later) <= drift_ms ||
           (its.clocks > 1 && std::abs(later + its.agreed - its.wall) <= drift_ms);
}

std::vector<clock_difference> member_clocks::differing() const {
    std::vector<clock_difference> out;
    if (!in_doubt_) return out;
    for (const auto& [member, its] : linked_) {
        if (std::abs(its.wall) > drift_ms) out.push_back({member, its.wall});
    }
    return out;
}

std::vector<clock_ahead> member_clocks::ahead(const std::string& self, hlc newest,
                                              std::uint64_t wall_ms, instant now) const {
    std::vector<clock_ahead> out;
    std::int64_t time = in_doubt_ ? latest_ : agreed_;
    auto check = [&](const std::string& member, std::int64_t wall, std::int64_t its_newest) {
        std::int64_t by = std::max(wall, its_newest) - time;
        if (by > drift_ms) out.push_back({member, static_cast<std::uint64_t>(by), 0});
    };
    check(self, 0, from_to(wall_ms, newest.ms()));
    for (const auto& [member, its] : linked_) check(member, its.wall, its.newest);
    for (const auto& [member, its] : hearsay_) {
        std::int64_t age_ms = now.ms_since(its.found);
        if (member == self || linked_.contains(member) || age_ms > limits::clock_hearsay_ms_max)
            continue;
        out.push_back({member, its.ahead_ms, static_cast<std::uint64_t>(age_ms)});
    }
    std::sort(out.begin(), out.end(),
              [](const clock_ahead& a, const clock_ahead& b) { return a.member < b.member; });
    if (out.size() > limits::clocks_ahead_max) out.resize(limits::clocks_ahead_max);
    return out;
}

clock_report member_clocks::report(const std::string& self, hlc newest, std::uint64_t wall_ms,
                                   instant now) const {
    return {wall_ms, newest,
            static_cast<std::uint64_t>(static_cast<std::int64_t>(wall_ms) + own_median_), clocks_,
            ahead(self, newest, wall_ms, now)};
}

} // namespace weft
