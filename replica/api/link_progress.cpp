#include "replica/api/link_progress.hpp"

#include "replica/areas/area_report.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "transport/pieces/paced_line.hpp"

#include <algorithm>
#include <map>

namespace weft {
namespace {

constexpr std::uint64_t tail_runs_summed_max = 8'192; // of more, a sample is taken

// The runs behind the session's cursor. Of those on the disk it is not known which the peer has already.
std::uint64_t unsent_run_bytes(const core& c, const session& s) {
    const log_tail& tail = c.data.history.tail();
    bool reads_disk = s.sending.cursor < tail.begin();
    if (!s.sending.wanted || (reads_disk && s.sending.unread_end == log_index{}))
        return c.data.history.lacked_by(s.known).bytes;
    std::uint64_t out = reads_disk ? s.sending.unread_bytes : 0;
    auto end = static_cast<std::uint64_t>(tail.end());
    auto at = static_cast<std::uint64_t>(reads_disk ? std::max(s.sending.unread_end, tail.begin())
                                                    : s.sending.cursor);
    for (std::uint64_t step = 1 + (end - at) / tail_runs_summed_max; at < end; at += step) {
        const logged_run& run = tail.at(log_index{at});
        if (s.lacks({run.origin, run.end - 1}, c.data.ids.id())) out += step * run.size;
    }
    return out;
}

// A line with pieces counts what it was handed. Without one, all counts that the peer has not confirmed.
std::uint64_t bytes_to_send(const core& c, const session& s, bool has_line) {
    if (s.state.difference.is_given) return s.state.difference.unsent_bytes;
    if (s.state.serving && !s.known.covers(c.data.history.floor()))
        return s.state.serving->size - std::min(s.state.serving->size, s.state.serve_next);
    return unsent_run_bytes(c, s) + (has_line ? 0 : s.flow.sent_bytes - s.flow.acked_bytes);
}

} // namespace

void add_lags_in_areas(driver& member, replica_status& status) {
    std::vector<peer_status>& peers = status.peers;
    auto add = [&](core& c) -> result<void> {
        for (const peer_entry& p : c.links.peers) {
            if (!p.session) continue;
            const version_vector& has = c.links.sessions.at(*p.session).their_applied;
            if (has.covers(c.applied())) continue;
            auto sum = std::ranges::find(peers, p.name, &peer_status::name);
            if (sum == peers.end()) continue;
            missing_part lacks = c.data.history.lacked_by(has);
            sum->lag_ms = std::max(sum->lag_ms, c.links.lags.lag_ms(p, member.now()));
            sum->lag_ops += lacks.operations;
            sum->lag_changes += lacks.changes;
            sum->lag_bytes += lacks.bytes;
        }
        return {};
    };
    if (peers.empty() || !ties_of(member).all->in_use()) return;
    for (const auto& area : open_engines(*ties_of(member).all)) (void)area->with_open_core(add);

    std::map<std::string, instant> absent; // since when
    for (const peer_status& one : peers) {
        if (one.state == peer_state::failed) absent[one.name] = member.now().after_ms(-one.lag_ms);
    }
    if (!absent.empty())
        status.areas.lacked_by_absent = changed_since(*ties_of(member).all, absent);
}

std::vector<link_progress> progress_of_links(driver& member, const attachment_traffic& files) {
    struct open_link {
        std::shared_ptr<const line_gauge> line;
        std::uint64_t waiting_bytes = 0;
    };
    std::map<std::string, open_link> links;
    auto count = [&](core& c) -> result<void> {
        for (const peer_entry& p : c.links.peers) {
            if (!p.session) continue;
            if (!c.is_area()) links[p.name].line = member.links().table().gauge(*p.session);
            auto link = links.find(p.name);
            if (link != links.end())
                link->second.waiting_bytes +=
                    bytes_to_send(c, c.links.sessions.at(*p.session), link->second.line != nullptr);
        }
        return {};
    };
    if (!member.with_open_core(count) || links.empty()) return {};
    area_set& areas = *ties_of(member).all;
    for (const auto& area : open_engines(areas)) (void)area->with_open_core(count);
    std::vector<link_progress> all;
    for (const auto& [name, link] : links) {
        const auto& [line, waiting_bytes] = link;
        link_progress& out = all.emplace_back();
        out.peer = name;
        out.pieces = line != nullptr;
        out.waiting_bytes = waiting_bytes + (line ? line->waiting_bytes.load() : 0);
        if (auto unsent = files.unsent_bytes.find(name); unsent != files.unsent_bytes.end())
            out.waiting_bytes += unsent->second;
        out.bytes_per_s = line ? line->delivered_bytes_per_s.load() : 0;
        if (out.waiting_bytes == 0) {
            out.remaining_ms = 0;
        } else if (out.bytes_per_s >= 1) {
            out.remaining_ms = static_cast<std::int64_t>(
                1'000 * static_cast<double>(out.waiting_bytes) / out.bytes_per_s);
        }
    }
    return all;
}

} // namespace weft
