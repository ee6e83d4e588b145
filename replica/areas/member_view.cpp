#include "replica/areas/member_view.hpp"

#include "replica/areas/held_area.hpp"
#include "replica/core.hpp"
#include "replica/state/device_list.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

// The full members as the common area counts them: see neighbours::count_known.
std::set<std::string> counted_of(const core& c, std::set<std::string> full) {
    const stability& counted = c.data.durability.of_members();
    for (const peer_entry& p : c.links.peers) {
        if (p.name.empty() && !counted.has_member(p.url)) full.erase(p.url);
    }
    if (c.links.membership.has_list()) return full;
    for (std::string& name : c.basics.formats.counted()) {
        if (counted.has_member(name) && !c.links.peers.named(name)) full.insert(std::move(name));
    }
    return full;
}

// A peer that never answered may be a full member. So it counts as one.
member_circle circle_of(const core& c, const std::map<std::string, bool>& is_full) {
    member_circle out;
    const catalogue& list = c.links.membership.listed();
    for (const listed_member& one : list.members) {
        auto stated = is_full.find(one.what.name);
        if (stated == is_full.end() ? !one.what.partial : stated->second)
            out.full.insert(one.what.name);
    }
    for (const peer_entry& p : c.links.peers) {
        auto stated = is_full.find(p.name);
        bool counts = !p.counted_as.empty() && !p.listed;
        if (counts && (stated == is_full.end() || stated->second)) out.full.insert(p.shown_name());
        if (p.plan.should_link || p.session) out.should_link.insert(p.shown_name());
    }
    out.full.erase(c.name());
    if (!c.basics.options.is_partial()) out.full.insert(c.name());
    out.has_list = list.exists;
    out.counted = counted_of(c, out.full);
    for (const removal& one : list.removals) {
        if (list.is_gone(one.member)) out.gone.insert(one.member);
    }
    out.other_rules = c.links.handshake.rules_of_peers().linked_others();
    out.awaits_rules =
        c.data.initial_sync.awaits() && std::ranges::any_of(c.links.sessions, [&](const auto& e) {
            return e.second.greeting.rules_revision > c.conflicts().rules().revision();
        });
    out.ways = c.links.interests.ways();
    out.complete_mesh = c.links.membership.complete_mesh();
    out.knows_members = c.links.membership.knows_members();
    out.distant = c.links.expiry.distant_members();
    out.clock = c.links.expiry.clock();
    out.start_number = c.start_number();
    out.blockers = c.common->old_readers.current();
    return out;
}

} // namespace

bool member_view::on_step(const core_glance& glance, time_source& time) {
    if (device_clock_ && glance.time_of_members) device_clock_->follow(*glance.time_of_members);
    core_glance before = std::exchange(last_, glance);
    before.awaited_writes = glance.awaited_writes;
    before.has_attachment_news = glance.has_attachment_news;
    before.has_confirmation_news = glance.has_confirmation_news;
    before.has_taken_back = glance.has_taken_back;
    if (before == glance) return false;
    is_removed_ = glance.is_removed;
    clock_behind_.set(static_cast<std::int64_t>(glance.clock_behind_ms), time.wall_ms(),
                      time.now());
    is_stale_ = true;
    return true;
}

std::uint64_t member_view::wall_ms_of_areas(time_source& time) const {
    return device_clock_ ? static_cast<std::uint64_t>(device_clock_->bounds_ms(time).first)
                         : clock_behind_.corrected_ms(time);
}

std::vector<std::string> member_view::devices_writing(core& common, const std::string& area,
                                                      std::size_t count_max) {
    if (area.empty()) return {};
    const bool is_settled = !common.data.history.reserved_changed();
    if (std::exchange(writers_news_, common.links.membership.news()) != writers_news_ ||
        !is_settled) {
        writers_.clear();
        for (const listed_device& one : devices_in(common.state(), {})) {
            for (const std::string& grant : one.settings.grants.write)
                writers_.emplace(grant, one.name);
        }
    }
    std::set<std::string> out;
    for (std::size_t size = 0; size <= area.size() + 1; ++size) {
        auto [at, end] =
            writers_.equal_range(size > area.size() ? area : area.substr(0, size) + "*");
        for (; at != end && out.size() < count_max; ++at) out.insert(at->second);
    }
    return {out.begin(), out.end()};
}

void member_view::on_all_offered(const std::string& name) {
    if (offered_all_->insert(name).second) is_stale_ = true;
}

member_circle member_view::refresh(core& common) {
    is_stale_ = false;
    for (const auto& [id, s] : common.links.sessions) {
        if (s.open) is_full_[s.name] = s.is_full();
    }
    std::erase_if(is_full_, [&](const auto& e) { return !common.links.peers.named(e.first); });
    std::uint64_t awaited_writes = last_.awaited_writes; // only on_step changes that
    last_ = glance_at(common);
    last_.awaited_writes = awaited_writes;
    is_removed_ = last_.is_removed;
    unoffered_.clear();
    for (const listed_member& one : common.links.membership.listed().members) {
        if (one.what.partial && !offered_all_->contains(one.what.name))
            unoffered_.insert(one.what.name);
    }
    member_circle out = circle_of(common, is_full_);
    out.offered = offered_all_;
    lists_full_peer_ = std::ranges::any_of(
        common.links.membership.listed().members, [&](const listed_member& one) {
            return one.what.name != common.name() && out.full.contains(one.what.name);
        });
    return out;
}

bool member_view::publish_awaits() {
    return std::exchange(published_awaits_, last_.awaits) != last_.awaits;
}

// The wall clock of an area is corrected already where this machine's is behind, and on a device.
bool member_view::publish_offset() {
    if (device_clock_) return false;
    std::int64_t offset_ms =
        last_.clock_offset_ms - static_cast<std::int64_t>(last_.clock_behind_ms);
    return std::exchange(published_offset_ms_, offset_ms) != offset_ms;
}

} // namespace weft
