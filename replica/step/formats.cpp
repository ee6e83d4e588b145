#include "replica/step/formats.hpp"

#include "base/limits.hpp"
#include "replica/types/devices.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

// Stored data can have a statement under such a name, for peers that an earlier release could not name.
bool is_search(std::string_view name) { return name.starts_with("readers that dial "); }

} // namespace

void member_formats::start(std::string self, std::span<const member_format> kept) {
    self_ = std::move(self);
    (void)learn(kept);
    state_own();
}

void member_formats::uncount(std::span<member_format> kept, const std::string& member) {
    for (member_format& one : kept) {
        if (one.member == member) one = {member, uncounted, one.version + 2}; // as in `remove`
    }
}

void member_formats::know(replica_id id, const incarnation& who) {
    if (of_area_ || is_device_name(who.member)) return; // a device is no member
    if (who.member.empty() || !names_.emplace(id, who.member).second) return;
    knowledge& member = members_[who.member];
    member.wrote = true;
    member.newest += replaced_.contains(id) ? 0 : 1;
    if (who.predecessor == replica_id{} || !replaced_.insert(who.predecessor).second) return;
    auto before = names_.find(who.predecessor);
    if (before != names_.end()) --members_[before->second].newest;
}

// Others may have an older statement about this replica. A statement that it is uncounted may be about the
// release that ran here before, so it is corrected once. If the data is of a higher level than this release
// reads, members of a later release repeat the statement, and then it stays.
void member_formats::state_own() {
    knowledge& own = members_[self_];
    if (own.version > 0 && own.level == format_level) return;
    if (own.level == uncounted && std::exchange(own_level_corrected_, true)) return;
    take(own, format_level, own.version + 1);
}

void member_formats::take(knowledge& member, std::uint32_t level, std::uint64_t version) {
    member.level = level;
    member.version = version;
    member.revision = ++revision_;
}

bool member_formats::learn(std::span<const member_format> stated) {
    if (of_area_) return false;
    std::uint64_t before = revision_;
    for (const member_format& statement : stated) {
        auto found = members_.find(statement.member);
        if (found == members_.end()) {
            if (members_.size() >= limits::vector_entries_max) continue;
            found = members_.emplace(statement.member, knowledge{}).first;
        }
        knowledge& here = found->second;
        bool newer = statement.version > here.version ||
                     (statement.version == here.version && statement.level < here.level);
        if (newer) take(here, statement.level, statement.version);
    }
    if (revision_ == before) return false;
    state_own();
    return true;
}

bool member_formats::remove(const std::string& member) {
    if (std::ranges::count(counted(), member) == 0) return false;
    // That member may meanwhile state its level with version + 1. At equal versions the lower level wins, so
    // this takes version + 2.
    return learn(std::vector<member_format>{{member, uncounted, members_.at(member).version + 2}});
}

std::vector<std::string> member_formats::counted() const {
    std::vector<std::string> out;
    for (const auto& [name, member] : members_) {
        bool renamed = member.wrote && member.newest == 0;
        if (member.level != uncounted && !renamed && name != self_ && !is_search(name))
            out.push_back(name);
    }
    return out;
}

std::vector<std::string> member_formats::known_below(std::uint32_t level) const {
    std::vector<std::string> out = counted();
    std::erase_if(out, [&](const std::string& name) {
        const knowledge& member = members_.at(name);
        return member.version == 0 || member.level >= level;
    });
    return out;
}

bool member_formats::reads(const std::string& member, std::uint32_t level) const {
    const auto found = members_.find(member);
    return found != members_.end() && found->second.level >= level;
}

std::vector<member_format> member_formats::stated(std::uint64_t since) const {
    std::vector<member_format> out;
    for (const auto& [name, member] : members_) {
        if (member.version > 0 && member.revision > since)
            out.push_back({name, member.level, member.version});
    }
    return out;
}

std::vector<member_format> member_formats::stated_in_hello() const {
    std::vector<member_format> out = stated();
    for (member_format& one : out) {
        if (one.member == self_ && one.level == uncounted) one = {self_, format_level, 1};
    }
    return out;
}

} // namespace weft
