#include "replica/member/pending_work.hpp"

#include "base/limits.hpp"
#include "base/shell_word.hpp"
#include "replica/areas/area_report.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/attachments/attachment_keeper.hpp"
#include "replica/core.hpp"
#include "replica/devices/device_areas.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

constexpr std::int64_t counted_at_once_bytes = 2 << 20; // in one task of the loop
constexpr std::string_view feared_restore =
    "a member may have been restored, and has not confirmed this device's changes since";

std::string about_area(const std::string& area, const std::string& text) {
    return area.empty() ? text : "area '" + area + "': " + text;
}

obstacle blocking(std::string why) {
    return {sync_state::blocked, obstacle::upload::unaffected, std::move(why)};
}

obstacle unconfirmed(std::string why) {
    return {sync_state::syncing, obstacle::upload::unfinished, std::move(why)};
}

// The links with other full members.
struct full_links {
    std::set<std::string> linked;
    std::optional<instant> heard;
    std::string why_none = "no other full member is linked";
    bool are_all_removed = false; // so their confirmations mean nothing
};

full_links full_links_of(const core& common) {
    full_links out;
    auto is_partial = [&](const std::string& name) {
        const listed_member* listed = common.links.membership.listed().find(name);
        return listed != nullptr && listed->what.partial;
    };
    auto hear = [&](instant at) { out.heard = std::max(at, out.heard.value_or(at)); };
    for (const auto& [id, s] : common.links.sessions) {
        if (!s.open || s.is_partial()) continue;
        out.linked.insert(s.name);
        hear(s.last_heard);
    }
    for (const auto& [name, before] : common.links.peers.recalled()) {
        if (!is_partial(name)) hear(before.heard);
    }
    for (const peer_entry& p : common.links.peers) {
        if (p.session || is_partial(p.name)) continue;
        if (p.ever_open) hear(p.heard);
        if (p.last_error && !p.last_error->detail.empty()) out.why_none = p.last_error->detail;
        if (p.paused) out.why_none = "the link with '" + p.shown_name() + "' is paused";
    }
    const catalogue& all = common.links.membership.listed();
    out.are_all_removed = out.linked.empty() && !all.removals.empty() &&
                          std::ranges::all_of(all.members, [&](const listed_member& one) {
                              return one.what.partial || one.what.name == common.name();
                          });
    if (out.are_all_removed) out.why_none = "the cluster has no other full member";
    return out;
}

// Both are false without a session.
peer_progress progress_in(const core& c, const std::string& peer) {
    for (const auto& [id, s] : c.links.sessions) {
        if (s.open && s.name == peer && !s.forked)
            return {peer, s.their_applied.covers(c.data.history.seen()),
                    c.applied().covers(s.their_applied)};
    }
    return {peer};
}

// Whether one member cannot take what another has confirmed. That other member may be lost, although its link
// has not timed out yet. A wait can outlive its reason, so the sessions decide.
bool confirmed_change_waits(area_set& areas, const std::vector<device_wait>& told) {
    auto is_lacked = [](core& c) {
        return std::ranges::any_of(c.links.sessions, [&](const auto& e) {
            return e.second.open &&
                   !e.second.their_applied.covers(c.links.holders.of_full().confirmed());
        });
    };
    return std::ranges::any_of(told, [&](const device_wait& one) {
        const std::shared_ptr<driver> engine = areas.engine_of(one.area);
        return one.why.code == errc::not_here_yet && engine && engine->with_core(is_lacked);
    });
}

} // namespace

std::string_view to_string(sync_state state) {
    constexpr std::array<std::string_view, 4> names{"offline", "syncing", "idle", "blocked"};
    return names.at(static_cast<std::size_t>(state));
}

// Of an open area. False if the budget was too little; `into` then has what is known.
bool pending_work::count_pending(driver& engine, std::int64_t& budget_bytes, area_pending& into) {
    into = {};
    const bool is_counted = ties_of(engine).pending.count(engine, budget_bytes, into);
    attachments_.for_each_only_here(engine, [&](const attachment_entry& one) {
        ++into.attachments;
        into.attachment_bytes += one.size;
    });
    into.needs_channel = !into.empty() && !is_confirmed(engine);
    return is_counted;
}

// A full member that is alone has a long unconfirmed log, and its close must not read all of that.
area_pending pending_work::pending_at_close(driver& engine) {
    area_pending out;
    std::int64_t budget_bytes = areas_.is_partial() ? INT64_MAX : counted_at_once_bytes;
    (void)count_pending(engine, budget_bytes, out);
    return out;
}

// Adds one area.
bool pending_work::add_pending(const std::string& name, std::int64_t& budget_bytes, tally& all) {
    pending_status& sum = all.sum;
    area_pending work;
    std::string why;
    bool has_void = false;
    if (std::shared_ptr<driver> engine = areas_.engine_of(name)) {
        if (!count_pending(*engine, budget_bytes, work)) return false;
        if (work.empty() &&
            engine->with_core([](core& c) { return glance_at(c).has_confirmation_news; }))
            areas_.confirmations().store(*engine); // so a kill does not change the answer
        has_void = areas_.hooks().has_set_aside(*engine);
        engine->with_core([&](core& c) {
            sum.void_changes += c.links.forks.void_changes();
            if (c.links.forks.void_changes() > 0)
                why = "a reset has left changes listed: see 'weft void" +
                      (name.empty() ? "" : " --area " + word_for_shell(name)) + "'";
            if (auto stopped = why_stopped(c)) why = stopped->detail;
        });
    } else {
        const held_area& area = *areas_.find(name);
        work = pending_while_closed(areas_, area);
        if (area.stopped) all.obstacles.push_back(blocking(area.stopped->detail));
    }
    if (!work.empty() && !name.empty() && !areas_.hooks().may_read(name))
        why = "without a grant to read, no member confirms this device's work there";
    if (why.empty() && work.attachments > 0) why = attachments_.why_lost(name);
    if (!why.empty()) all.obstacles.push_back(blocking(about_area(name, why)));
    if (!work.empty() || has_void) sum.areas.push_back(name);
    all.weight += work.weight;
    sum.is_exact = sum.is_exact && work.is_exact;
    sum.attachments += work.attachments;
    sum.attachment_bytes += work.attachment_bytes;
    return true;
}

// Why work may be missing at the other members, though they have confirmed it.
void pending_work::add_doubts(std::vector<obstacle>& to) {
    if (rejoin) to.push_back(unconfirmed("a rejoin is writing the old member's changes again"));
    if (areas_.view().glance().hears_of_restore || (device_ != nullptr && device_->fears_restore()))
        to.push_back(unconfirmed(std::string(feared_restore)));
    if (device_ != nullptr && confirmed_change_waits(areas_, device_->own().status().waits))
        to.push_back(unconfirmed("a linked member lacks changes that another one has confirmed"));
    // It may be the successor of the one that has noted the file.
    if (areas_.is_partial() && attachments_.is_asked_by_full_member())
        to.push_back(unconfirmed("a full member is still fetching a file from here"));
}

void pending_work::add_links(tally& all) {
    using enum obstacle::upload;
    const full_links full = areas_.member().with_core([](core& c) { return full_links_of(c); });
    all.sum.incoming_attachments += attachments_.undecided_files();
    if (full.heard) {
        const auto ago_ms = static_cast<std::uint64_t>(areas_.now().ms_since(*full.heard));
        all.sum.last_contact_ms = std::max(areas_.member().wall_ms(), ago_ms) - ago_ms;
    }
    if (full.linked.empty())
        return all.obstacles.push_back(
            {sync_state::offline, full.are_all_removed ? unfinished : unaffected, full.why_none});
    if (all.sum.incoming_attachments > 0 ||
        !std::ranges::all_of(
            full.linked, [this](const std::string& name) { return progress_of(name).gave_all; }))
        all.obstacles.push_back({sync_state::syncing, unaffected, ""});
    if (!all.obstacles.empty() && (areas_.is_disk_full() || areas_.member().with_core([](core& c) {
            return c.data.durability.disk_full();
        })))
        all.obstacles.push_back(blocking("this replica's disk is full: make space"));
}

std::optional<pending_work::tally> pending_work::count_all() {
    if (!areas_.is_running()) return std::nullopt;
    tally all;
    if (device_ != nullptr) {
        for (const device_wait& one : device_->status_of_device(areas_.member()).waits)
            all.obstacles.push_back(blocking(about_area(one.area, one.why.detail)));
    }
    if (auto served = check_all_served(); !served)
        all.obstacles.push_back(blocking(served.error().detail));
    if (areas_.view().is_removed())
        all.obstacles.push_back(blocking("this member was removed from its cluster"));
    if (rejoin && !rejoin->empty()) all.obstacles.push_back(blocking(*rejoin));
    std::int64_t budget_bytes = counted_at_once_bytes;
    if (!add_pending("", budget_bytes, all)) return std::nullopt;
    for (const auto& [name, area] : areas_.held()) {
        if (!add_pending(name, budget_bytes, all)) return std::nullopt;
    }
    all.sum.changes = (all.weight + change_weight - 1) / change_weight;
    if (!all.sum.areas.empty())
        all.obstacles.push_back(unconfirmed("no other full member has confirmed all work yet"));
    add_doubts(all.obstacles);
    const attachment_traffic files = attachments_.measure_traffic();
    all.sum.incoming_attachments = files.wanted;
    all.sum.incoming_bytes = files.wanted_bytes;
    if (!files.why_stuck.empty()) all.obstacles.push_back(blocking(files.why_stuck));
    add_links(all);
    judge_by(all.obstacles, all.sum);
    return all;
}

std::optional<pending_status> pending_work::pending() {
    std::optional<tally> all = count_all();
    return all ? std::optional(std::move(all->sum)) : std::nullopt;
}

// A member with the sync policy `none` syncs only if it is asked.
void pending_work::ask_for_confirmations() {
    std::vector<std::shared_ptr<driver>> all = open_engines(areas_);
    all.push_back(areas_.engine_of(""));
    for (const auto& engine : all) {
        engine->with_core([](core& c) {
            const version_vector& confirmed = c.links.holders.of_full().confirmed();
            for (auto& [id, s] : c.links.sessions) {
                if (s.open && !s.is_partial() && !confirmed.covers(s.their_applied))
                    c.links.acks.ask_for_durable(s);
            }
        });
    }
}

// Why this device may have the only copy of something in that open area.
std::optional<std::string> pending_work::why_not_confirmed(held_area& area) {
    tally all;
    const pending_status& left = all.sum;
    std::int64_t budget_bytes = INT64_MAX;
    (void)add_pending(area.name, budget_bytes, all);
    if (all.weight > 0 || !left.is_exact)
        return "no member has confirmed all of this device's changes there";
    if (left.attachments > 0)
        return "no member has all bytes of " + std::to_string(left.attachments) +
               " of its attachments yet";
    if (!left.areas.empty()) return "a reset has left changes that only this device has";
    if (device_->fears_restore()) return std::string(feared_restore);
    for (const device_wait& one : device_->status_of_device(areas_.member()).waits) {
        if (one.area == area.name) return one.why.detail;
    }
    if (areas_.links().peers().empty() || !areas_.hooks().may_read(area.name)) return std::nullopt;
    bool is_shown = area.open->engine->with_core([](core& c) {
        return std::ranges::any_of(c.links.sessions, [](const auto& e) {
            const session& s = e.second;
            return s.open && !s.stands_still() && s.their_applied.covers(s.greeting.our_start);
        });
    });
    if (is_shown) return std::nullopt;
    return "no linked member has shown that it has all changes that this device has there";
}

// ---- single peers

result<void> pending_work::check_all_served() const {
    return device_ != nullptr ? device_->check_all_served() : result<void>();
}

bool pending_work::has_areas_or_files() const {
    return areas_.in_use() || attachments_.store().has_folder();
}

// A device has no channel for an area that it may not read.
std::optional<std::string> pending_work::area_without_grant() {
    for (auto& [name, area] : areas_.held()) {
        if (device_ == nullptr) break;
        if (!areas_.hooks().may_read(name) && summary_now(areas_, area).only_here > 0) return name;
    }
    return std::nullopt;
}

peer_progress pending_work::progress_of(const std::string& peer) {
    peer_progress out = areas_.member().with_core([&](core& c) { return progress_in(c, peer); });
    out.has_all =
        out.has_all && attachments_.unnoted_for(peer, "").empty() && !area_without_grant();
    out.gave_all = out.gave_all && check_all_served();
    if (areas_.in_use() ? areas_.view().is_stale() : areas_.links().awaits_first_offers(peer))
        return {peer};
    for (const auto& [id, link] : areas_.links().peers()) {
        if (link.name != peer) continue;
        if (!areas_.links().is_compared(id) || areas_.links().offers().has_work(id)) return {peer};
        for (const std::string& name : areas_.open_names()) {
            const held_area::in_memory& open = *areas_.find(name)->open;
            if (!link.has(name) || !areas_.hooks().may_read(name)) continue;
            const bool has_channel = areas_.links().has_channel(id, name);
            const peer_progress there = open.engine->with_core([&](core& c) {
                if (has_channel) return progress_in(c, peer);
                // The next step asks for a channel if something was written.
                return peer_progress{
                    peer, c.data.history.seen().operations_beyond({}) == open.last.operations,
                    true};
            });
            out.has_all = out.has_all && there.has_all;
            out.gave_all = out.gave_all && there.gave_all;
        }
    }
    return out;
}

std::vector<peer_progress> pending_work::progress_of_peers() {
    std::vector<peer_progress> out;
    areas_.member().with_core([&](core& c) {
        for (const auto& [id, s] : c.links.sessions) {
            if (s.open) out.push_back({s.name});
        }
    });
    for (peer_progress& one : out) one = progress_of(one.peer);
    return out;
}

void pending_work::when_peer_has_rest(const std::string& peer, const std::string& area,
                                      instant until, area_answer done) {
    if (!areas_.is_running()) return done(fail(errc::closed, "the replica is closed"));
    auto is_over = [this, area, files = attachments_.unnoted_for(peer, area)]() mutable {
        while (!files.empty() && !attachments_.is_unnoted(files.back())) files.pop_back();
        return files.empty() && !(area.empty() && area_without_grant());
    };
    if (is_over()) return done({});
    areas_.wait(
        {is_over, until, [this, done = std::move(done)](bool in_time) {
             if (in_time) return done({});
             if (!areas_.is_running()) return done(fail(errc::closed, "the replica is closed"));
             auto name = area_without_grant();
             done(fail(errc::timed_out,
                       name ? about_area(*name, "this device has changes there, and no grant")
                            : "the peer has all changes, but not all attachments yet"));
         }});
}

} // namespace weft
