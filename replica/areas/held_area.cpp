#include "replica/areas/held_area.hpp"

#include "replica/areas/area_removal.hpp"
#include "replica/core.hpp"
#include "replica/devices/device_refusal.hpp"
#include "replica/links/device_sessions.hpp"
#include "replica/state/digest_ranges.hpp"
#include "replica/state/limits.hpp"
#include "replica/status_report.hpp"

#include <algorithm>

namespace weft {
namespace {

// A blocked session never catches up, so it is not waited for.
bool channels_caught_up(const core& decisions) {
    const sessions& all = decisions.links.sessions;
    return std::all_of(all.begin(), all.end(),
                       [](const auto& e) { return e.second.caught_up || e.second.blocked; });
}

} // namespace

core_glance glance_at(const core& decisions) {
    core_glance out;
    out.awaits = decisions.data.initial_sync.awaits();
    out.awaited_writes = decisions.links.presence_channel.waiting().revision();
    out.has_attachment_news = decisions.data.history.has_attachment_news();
    const bool is_device = decisions.basics.options.is_device();
    const auto unstored = decisions.links.holders.of_full().unstored();
    out.has_taken_back = unstored == confirmations::change::taken_back;
    // Notes of attachments are operations of others.
    out.has_confirmation_news = unstored >= confirmations::change::own_confirmed ||
                                (unstored == confirmations::change::others_confirmed &&
                                 has_attachment_table(decisions.data.history.objects()));
    if (!decisions.is_area()) {
        if (auto why = is_device ? refusal_by_members(decisions) : std::nullopt)
            out.hears_of_restore =
                why->refusal == device_refusal::paused || why->refusal == device_refusal::unknown;
        out.format_news = decisions.basics.formats.revision();
        out.rule_news = decisions.common->rule_keeper.news();
        out.level_news = decisions.common->old_readers.news();
        out.area_givers = decisions.data.initial_sync.area_givers();
        out.is_removed = decisions.links.membership.knows_removal();
        out.clock = decisions.links.expiry.clock();
        if (is_device) out.time_of_members = decisions.basics.clocks.time_of_members();
        out.member_news = decisions.links.membership.news();
        out.takes_changes = !decisions.data.durability.disk_full();
        out.clock_offset_ms = decisions.basics.clocks.offset_ms();
        out.clock_behind_ms = decisions.basics.clocks.behind_ms();
        return out;
    }
    for (const auto& e : decisions.applied().entries()) out.operations += e.counter;
    out.caught_up = channels_caught_up(decisions);
    for (const auto& [id, s] : decisions.links.sessions) out.has_lag = out.has_lag || s.lag.probing;
    out.expires = decisions.data.history.objects().expiries().size() > 0;
    out.backlogs = decisions.links.expiry.holds().mark_of_backlogs();
    out.has_moved = decisions.links.expiry.holds().has_moved();
    out.stopped = why_stopped(decisions).has_value();
    out.is_to_be_released = is_asked_to_release(decisions.data.history.objects(), decisions.name());
    out.wants_archive_listing = decisions.links.forks.wants_archive_listing();
    out.wants_links = decisions.links.presence_channel.wants_links() ||
                      decisions.links.expiry.outlook().needs_link ||
                      decisions.links.forks.roll().wants_links() ||
                      decisions.links.acks.is_relaying() ||
                      (decisions.links.devices && decisions.links.devices->wants_holders());
    return out;
}

std::optional<error> why_stopped(const core& decisions) {
    for (const peer_entry& p : decisions.links.peers) {
        if (p.blocked) return error{p.blocked->code, p.shown_name() + ": " + p.blocked->detail};
        if (p.digest.mismatch)
            return error{errc::dot_reused, "its state differs from that at " + p.shown_name()};
    }
    if (decisions.data.ids.forked() == replica_id{}) return std::nullopt;
    return error{errc::dot_reused,
                 "replica id " + to_string(decisions.data.ids.forked()) + " has two histories"};
}

std::uint64_t area_hash(const version_vector& seen, const state_digest& digest) {
    return seen.empty() ? 0 : (hash_of_vector(seen) ^ digest.words[0]) | 2U;
}

area_summary summary_of(core& decisions, const version_vector& confirmed, std::uint64_t archive) {
    const keyspace& state = decisions.state();
    version_vector seen = decisions.data.history.seen();
    area_summary out;
    out.awaits_state = decisions.data.initial_sync.awaits();
    out.hash = area_hash(seen, state.digest());
    out.objects = users_objects(state);
    out.removed = is_removed_area(state);
    if (const expiry_index& moments = state.expiries(); moments.size() > 0) {
        auto first = moments.first_hidden();
        out.next_moment_ms = static_cast<std::uint64_t>(moments.next_ms());
        out.first_moment_ms =
            first ? static_cast<std::uint64_t>(first->moment_ms) : out.next_moment_ms;
        out.expired_objects = moments.hidden_objects();
        out.expired_bytes = moments.hidden_bytes();
        if (first) out.expiry = decisions.links.expiry.outlook();
    }
    out.state_bytes = decisions.data.history.state_bytes();
    version_vector elsewhere = decisions.links.holders.elsewhere();
    elsewhere.join(confirmed);
    out.only_here = seen.operations_beyond(elsewhere);
    out.rules_version = decisions.conflicts().rules().effect_version();
    out.conflicts = decisions.conflicts().size();
    out.conflicts_waiting = decisions.conflicts().waiting();
    out.conflicts_failing = decisions.conflicts().failing();
    out.conflicts_out_of_bounds = decisions.conflicts().out_of_bounds();
    out.unclaimed_counters = decisions.data.ids.unclaimed_counters();
    const auto& archived = decisions.data.marks.archived();
    if (seen.empty() || (archived && archived->upto.covers(seen))) out.archived_at = archive;
    out.partial_holders = decisions.area->area_holders.partial();
    return out;
}

bool is_costly_to_link(const core& decisions) {
    const link_parts& links = decisions.links;
    return decisions.applied().size() > limits::device_writers_many &&
           (links.devices ? links.devices->table().size() > 0
                          : decisions.basics.options.is_device() && links.sessions.size() > 0);
}

const char* why_in_use(const core& decisions) {
    const history_parts& data = decisions.data;
    const link_parts& links = decisions.links;
    // Of a transfer without a link, the bytes are in a file.
    const auto& incoming = data.transfer.incoming();
    auto brings = [&](const auto& e) { return e.first == incoming->from; };
    bool has_link = incoming && std::any_of(links.sessions.begin(), links.sessions.end(), brings);
    bool takes_state = has_link || (incoming && incoming->at != transfer_phase::receiving);
    auto waits_for_line = [&](const auto& e) {
        const session& s = e.second;
        return s.flow.undrained_bytes > 0 ||
               s.line_brings_more(decisions.applied(), decisions.basics.step.now);
    };
    if (std::ranges::any_of(links.sessions, waits_for_line)) return "changes wait for a line";
    if (links.devices && links.devices->is_busy()) return "a device is served";
    if (links.differences_in.is_under_way() || links.differences_out.is_under_way())
        return "a difference is under way";
    if (!channels_caught_up(decisions)) return "a channel catches up";
    if (const auto& all = decisions.basics.subscribers;
        all.following().size() > 0 || all.of_changes() || all.of_conflicts())
        return "it has subscribers";
    if (links.progress.is_watched() || data.durability.has_callers()) return "a caller waits";
    if (links.acks.is_relaying()) return "a caller at another member waits";
    if (!decisions.relayed.sessions.is_idle()) return "it has a detour";
    if (data.snapshots.in_progress()) return "a snapshot is written";
    if (takes_state) return "it takes a state";
    if (data.history.held().runs() > 0) return "runs are held back";
    if (links.claims.in_progress()) return "rights are claimed";
    if (links.presence_channel.is_in_use()) return "it has presence or messages";
    if (links.digests.due() != instant::never()) return "digests are compared";
    if (links.tombstone_collection.due() != instant::never()) return "tombstones are collected";
    if (links.expiry.is_removing()) return "expired keys are removed";
    if (links.forks.mends()) return "it starts afresh";
    return links.forks.void_changes() > 0 ? "void changes are listed" : nullptr;
}

} // namespace weft
