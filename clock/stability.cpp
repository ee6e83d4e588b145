#include "clock/stability.hpp"

#include <algorithm>

namespace weft {

void stability::add_member(const std::string& name) { seen_.try_emplace(name); }

void stability::remove_member(const std::string& name) { seen_.erase(name); }

void stability::keep_members(const std::set<std::string>& names) {
    std::erase_if(seen_, [&](const auto& member) { return !names.contains(member.first); });
    for (const std::string& name : names) add_member(name);
}

void stability::seen_by(const std::string& name, const version_vector& durable) {
    auto member = seen_.find(name);
    if (member != seen_.end()) member->second.join(durable);
}

void stability::has_at_most(const std::string& name, const version_vector& applied) {
    auto member = seen_.find(name);
    if (member != seen_.end()) member->second.meet(applied);
}

const version_vector& stability::seen_by(const std::string& name) const {
    static const auto& nothing = *new version_vector();
    auto member = seen_.find(name);
    return member == seen_.end() ? nothing : member->second;
}

version_vector stability::frontier() const {
    version_vector out;
    bool first = true;
    for (const auto& [name, seen] : seen_) {
        if (first) {
            out = seen;
        } else {
            out.meet(seen);
        }
        first = false;
    }
    return out;
}

std::size_t stability::members_with(dot d, const std::vector<std::string>& among) const {
    if (!among.empty())
        return static_cast<std::size_t>(std::ranges::count_if(
            among, [&](const std::string& name) { return seen_by(name).covers(d); }));
    return static_cast<std::size_t>(std::count_if(
        seen_.begin(), seen_.end(), [d](const auto& member) { return member.second.covers(d); }));
}

std::vector<std::string> stability::members_without(dot d) const {
    std::vector<std::string> out;
    for (const auto& [name, seen] : seen_) {
        if (!seen.covers(d)) out.push_back(name);
    }
    return out;
}

} // namespace weft
