// What an area_set says of the work that is not uploaded.
#include "base/file_owner.hpp"
#include "base/limits.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/areas/attachment_keeper.hpp"
#include "replica/areas/pending_watch.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/runtime/mender.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

constexpr std::int64_t counted_at_once_bytes = 2 << 20; // in one task of the loop

std::string about_area(const std::string& area, const std::string& text) {
    return area.empty() ? text : "area '" + area + "': " + text;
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
        if (p.last_error) out.why_none = p.last_error->detail;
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

} // namespace

std::string_view to_string(sync_state state) {
    constexpr std::array<std::string_view, 4> names{"offline", "syncing", "idle", "blocked"};
    return names.at(static_cast<std::size_t>(state));
}

// Of an open area. False if the budget was too little; `into` then has what is known.
bool area_set::count_pending(driver& engine, std::int64_t& budget_bytes, area_pending& into) {
    into = {};
    const bool is_counted = engine.ties().pending.count(engine, budget_bytes, into);
    attachments_->for_each_only_here(engine, [&](const attachment_entry& one) {
        ++into.attachments;
        into.attachment_bytes += one.size;
    });
    into.needs_channel = !into.empty() && !is_confirmed(engine);
    return is_counted;
}

// A full member that is alone has a long unconfirmed log, and its close must not read all of that.
area_pending area_set::pending_at_close(driver& engine) {
    area_pending out;
    std::int64_t budget_bytes = partial_ ? INT64_MAX : counted_at_once_bytes;
    (void)count_pending(engine, budget_bytes, out);
    return out;
}

// A summary of 0.4.0 does not say who has confirmed, but for a device that was a full member.
area_pending area_set::pending_while_closed(const held_area& area) const {
    const area_summary& known = area.summary;
    if (known.closed && known.pending) return *known.pending;
    const bool is_clear =
        known.hash == 0 || (devices_.own && known.only_here == 0 && known.attachments &&
                            known.attachments->only_here == 0);
    return known.closed && is_clear ? area_pending()
                                    : area_pending{.is_exact = false, .needs_channel = true};
}

// Adds one area. `reason` gets the first thing that blocks.
bool area_set::add_pending(const std::string& name, std::int64_t& budget_bytes,
                           std::uint64_t& weight, pending_status& sum) {
    area_pending work;
    std::string why;
    bool has_void = false;
    if (std::shared_ptr<driver> engine = engine_of(name)) {
        if (!count_pending(*engine, budget_bytes, work)) return false;
        if (work.empty() &&
            engine->with_core([](core& c) { return glance_at(c).has_confirmation_news; }))
            store_confirmations(*engine); // so a kill does not change the answer
        has_void = engine->mending() && engine->mending()->has_set_aside();
        engine->with_core([&](core& c) {
            sum.void_changes += c.links.forks.void_changes();
            if (c.links.forks.void_changes() > 0)
                why = "a reset has left changes listed: see 'weft void" +
                      (name.empty() ? "" : " --area " + word_for_shell(name)) + "'";
            if (auto stopped = why_stopped(c)) why = stopped->detail;
        });
    } else {
        const held_area& area = *find(name);
        work = pending_while_closed(area);
        if (area.stopped && sum.reason.empty()) sum.reason = area.stopped->detail;
    }
    if (!work.empty() && !name.empty() && !may_read(name))
        why = "without a grant to read, no member confirms this device's work there";
    if (sum.reason.empty() && !why.empty()) sum.reason = about_area(name, why);
    if (!work.empty() || has_void) sum.areas.push_back(name);
    weight += work.weight;
    sum.is_exact = sum.is_exact && work.is_exact;
    sum.attachments += work.attachments;
    sum.attachment_bytes += work.attachment_bytes;
    return true;
}

std::optional<pending_status> area_set::pending() {
    if (member_ == nullptr) return std::nullopt;
    pending_status out;
    out.reason = pending_->rejoin.value_or("");
    if (is_removed()) out.reason = "this member was removed from its cluster";
    if (devices_.own) {
        const std::vector<device_wait> waits = status_of_device(*member_).waits;
        if (!waits.empty()) out.reason = about_area(waits.front().area, waits.front().why.detail);
    }
    std::int64_t budget_bytes = counted_at_once_bytes;
    std::uint64_t weight = 0;
    if (!add_pending("", budget_bytes, weight, out)) return std::nullopt;
    for (const auto& [name, area] : held_) {
        if (!add_pending(name, budget_bytes, weight, out)) return std::nullopt;
    }
    out.changes = (weight + change_weight - 1) / change_weight;
    // A full member that asks for a file may be the successor of the one that has noted it.
    out.uploaded = out.areas.empty() && !pending_->rejoin && !devices_.fears_restore &&
                   !view_.glance().hears_of_restore &&
                   !(partial_ && attachments_->is_asked_by_full_member());
    const attachment_traffic files = attachments_->measure_traffic();
    out.incoming_attachments = files.wanted;
    out.incoming_bytes = files.wanted_bytes;

    const full_links full = member_->with_core([](core& c) { return full_links_of(c); });
    out.uploaded = out.uploaded && !full.are_all_removed;
    if (full.heard) {
        const auto ago_ms = static_cast<std::uint64_t>(now().ms_since(*full.heard));
        out.last_contact_ms = std::max(member_->wall_ms(), ago_ms) - ago_ms;
    }
    if (out.reason.empty()) out.reason = files.why_stuck;
    if (!out.reason.empty()) {
        out.state = sync_state::blocked;
    } else if (full.linked.empty()) {
        out.reason = full.why_none;
    } else {
        const bool gets_more =
            files.wanted > 0 || std::ranges::any_of(full.linked, [this](const std::string& name) {
                return !progress_of(name).gave_all;
            });
        out.state = gets_more || !out.uploaded ? sync_state::syncing : sync_state::idle;
    }
    return out;
}

// A member with the sync policy `none` syncs only if it is asked.
void area_set::ask_for_confirmations() {
    std::vector<std::shared_ptr<driver>> all = open_engines();
    all.push_back(engine_of(""));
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

// ---- single peers

bool area_set::has_areas_or_files() const { return in_use() || attachments_->store().has_folder(); }

// A device has no channel for an area that it may not read.
std::optional<std::string> area_set::area_without_grant() {
    for (auto& [name, area] : held_) {
        if (!devices_.own) break;
        if (!may_read(name) && summary_now(area).only_here > 0) return name;
    }
    return std::nullopt;
}

peer_progress area_set::progress_of(const std::string& peer) {
    peer_progress out = member_->with_core([&](core& c) { return progress_in(c, peer); });
    out.has_all =
        out.has_all && attachments_->unnoted_for(peer, "").empty() && !area_without_grant();
    if (in_use() && view_.is_stale()) return {peer};
    for (const auto& [id, link] : offers_.links()) {
        if (link.name != peer) continue;
        if (!link.named_all || offers_.has_work(id)) return {peer};
        for (const std::string& name : open_) {
            const held_area::in_memory& open = *find(name)->open;
            if (!link.has(name) || !may_read(name)) continue;
            const bool has_channel = channels_->has(id, name);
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

std::vector<peer_progress> area_set::progress_of_peers() {
    std::vector<peer_progress> out;
    member_->with_core([&](core& c) {
        for (const auto& [id, s] : c.links.sessions) {
            if (s.open) out.push_back({s.name});
        }
    });
    for (peer_progress& one : out) one = progress_of(one.peer);
    return out;
}

void area_set::when_peer_has_rest(const std::string& peer, const std::string& area, instant until,
                                  answer done) {
    if (member_ == nullptr) return done(fail(errc::closed, "the replica is closed"));
    auto is_over = [this, area, files = attachments_->unnoted_for(peer, area)]() mutable {
        while (!files.empty() && !attachments_->is_unnoted(files.back())) files.pop_back();
        return files.empty() && !(area.empty() && area_without_grant());
    };
    if (is_over()) return done({});
    wait({is_over, until, [this, done = std::move(done)](bool in_time) {
              if (in_time) return done({});
              if (member_ == nullptr) return done(fail(errc::closed, "the replica is closed"));
              auto name = area_without_grant();
              done(fail(errc::timed_out,
                        name ? about_area(*name, "this device has changes there, and no grant")
                             : "the peer has all changes, but not all attachments yet"));
          }});
}

// ---- for the simulator

bool engine_port::has_same_areas(engine_port& other) {
    area_set& ours = *driver_.ties().all;
    area_set& theirs = *other.driver_.ties().all;
    auto is_shared = [&](const std::string& area) {
        return theirs.holds(area) && ours.may_read(area) && theirs.may_read(area);
    };
    for (const std::string& area : ours.names()) {
        if (is_shared(area) && ours.state_hash_of(area) != theirs.state_hash_of(area)) return false;
    }
    return std::ranges::none_of(ours.attachments().wanted_parts(), [&](const part_id& part) {
        return is_shared(part.area) && other.has_part(part);
    });
}

} // namespace weft
