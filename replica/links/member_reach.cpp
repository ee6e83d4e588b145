#include "replica/links/member_reach.hpp"

#include "base/limits.hpp"

#include <algorithm>

namespace weft {

bool member_reach::follow(findings found, instant now) {
    const map_reach& working = found.working;
    std::erase_if(members_, [&](const auto& e) {
        return !found.listed.contains(e.first) && !working.members.contains(e.first) &&
               now >= e.second.away_from;
    });
    for (const std::string& name : found.listed) members_.try_emplace(name);
    for (const auto& [name, way] : working.members) {
        known_member& one = members_[name];
        // The news of a stop may come before the last link of that process is withdrawn.
        one = {way, true, one.stopped && one.way.nonce == way.nonce};
    }
    for (auto& [name, one] : members_) {
        one.is_reached = working.members.contains(name);
        if (found.lost.contains(name)) {
            one.away_from = instant::never();
        } else if (!one.is_reached) {
            one.away_from =
                std::min(one.away_from, now.after_ms(found.is_second_hand ? 0 : limits::away_ms));
        }
        // The stop of an earlier process does not excuse the one that was reached last.
        for (auto [at, end] = working.stopped.equal_range(name); at != end; ++at) {
            one.stopped = one.stopped || at->second == one.way.nonce ||
                          (!one.is_reached && (one.way.nonce == 0 || found.is_second_hand));
        }
    }
    alive_ = std::move(found.alive);
    behind_partial_ = std::move(found.behind_partial);
    is_complete_ = found.is_complete;
    const auto before = std::exchange(distant_, {});
    for (const auto& [name, one] : members_) {
        if (relayed(name) != nullptr || is_away(name, now)) distant_[name] = one.is_reached;
    }
    return distant_ != before;
}

bool member_reach::note_missing(const std::set<std::string>& names, instant now) {
    const std::size_t found =
        std::erase_if(missing_, [&](const auto& e) { return !names.contains(e.first); });
    const std::size_t still = missing_.size();
    for (const std::string& name : names) missing_.try_emplace(name, now);
    return found > 0 || missing_.size() > still;
}

const member_reach::known_member* member_reach::find(std::string_view name) const {
    auto found = members_.find(name);
    return found == members_.end() ? nullptr : &found->second;
}

const member_way* member_reach::relayed(std::string_view name) const {
    const known_member* one = find(name);
    return one != nullptr && one->is_reached && one->way.hops > 1 ? &one->way : nullptr;
}

bool member_reach::is_away(std::string_view name, instant now) const {
    const known_member* one = find(name);
    return is_complete_ && one != nullptr && now >= one->away_from;
}

instant member_reach::next_away(instant now) const {
    instant out = instant::never();
    for (const auto& [name, one] : members_) {
        if (one.away_from > now) out = std::min(out, one.away_from);
    }
    return out;
}

} // namespace weft
