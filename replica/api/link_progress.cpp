#include "replica/api/link_progress.hpp"

#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "transport/pieces/paced_line.hpp"

#include <map>

namespace weft {
namespace {

// A line with pieces counts what it was handed. Without one, all counts that the peer has not confirmed.
std::uint64_t bytes_to_send(const core& c, const session& s, bool has_line) {
    const history& kept = c.data.history;
    if (s.state.serving && !s.known.covers(kept.floor()))
        return s.state.serving->size - std::min(s.state.serving->size, s.state.serve_next);
    version_vector has = has_line ? s.known : s.their_applied;
    for (const auto& e : kept.applied().above(has)) {
        if (!s.wants(e.replica, c.data.ids.id())) has.advance(e.replica, e.counter);
    }
    return kept.lacked_by(has).bytes;
}

} // namespace

std::vector<link_progress> progress_of_links(driver& member) {
    struct open_link {
        std::shared_ptr<const line_gauge> line;
        std::uint64_t waiting_bytes = 0;
    };
    std::map<std::string, open_link> links;
    auto count = [&](core& c) -> result<void> {
        for (const peer_entry& p : c.links.peers) {
            if (!p.session) continue;
            if (!c.is_area()) links[p.name].line = member.links().gauge(*p.session);
            auto link = links.find(p.name);
            if (link != links.end())
                link->second.waiting_bytes +=
                    bytes_to_send(c, c.links.sessions.at(*p.session), link->second.line != nullptr);
        }
        return {};
    };
    if (!member.with_open_core(count) || links.empty()) return {};
    for (const auto& area : member.ties().all->open_engines()) (void)area->with_open_core(count);
    std::vector<link_progress> all;
    for (const auto& [name, link] : links) {
        const auto& [line, waiting_bytes] = link;
        link_progress& out = all.emplace_back();
        out.peer = name;
        out.pieces = line != nullptr;
        out.waiting_bytes = waiting_bytes + (line ? line->waiting_bytes.load() : 0);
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
