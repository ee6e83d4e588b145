#include "topology/link_map.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"

#include <algorithm>
#include <unordered_map>
#include <utility>

namespace weft {
namespace {

bool can_pass(const stated_link& link, way_over links) {
    return links == way_over::working_links ? link.state == link_state::open : link.is_linked();
}

// Whether records come over that link without delay.
bool is_prompt_relay(const stated_link& link) { return link.relays && !link.is_edge; }

// The first member that has such a link with both; null if there is none.
const stated_link* first_common_relay(const link_record& one, const link_record& other) {
    for (const stated_link& link : one.links()) {
        if (!is_prompt_relay(link)) continue;
        const stated_link* theirs = other.link_with(link.peer, link.nonce);
        if (theirs != nullptr && is_prompt_relay(*theirs)) return &link;
    }
    return nullptr;
}

// A process that the search has reached.
struct reached_process {
    std::string_view name;
    std::uint64_t nonce = 0;
    std::string_view via = {};
    std::uint32_t hops = 0;
    std::uint8_t lag = 0;
    std::uint32_t edges = 0; // on the way, with this one
    std::uint64_t rules_version = 0;
    bool is_edge = false;
    bool is_followed = false;

    [[nodiscard]] bool is_better_than(const reached_process& other) const {
        return hops == other.hops && std::pair(edges, lag) < std::pair(other.edges, other.lag);
    }
};

} // namespace

link_map::link_map(std::string name, std::uint64_t nonce) : name_(std::move(name)), nonce_(nonce) {}

const link_record* link_map::find(std::string_view name, std::uint64_t nonce) const {
    auto found = records_.find(nonce);
    return found != records_.end() && found->second.name == name ? &found->second.record : nullptr;
}

link_record::outcome link_map::apply(const std::string& name, std::uint64_t nonce,
                                     const record_update& update, std::uint64_t source) {
    using outcome = link_record::outcome;
    auto found = records_.find(nonce);
    const bool is_new = found == records_.end();
    if (nonce == nonce_ || (!is_new && found->second.name != name)) return outcome::known;
    if (is_new && update.from > 0) return outcome::gap;
    if (is_new && records_.size() >= limits::map_records_max) return outcome::known;
    if (!is_new && update.number <= found->second.record.number()) return outcome::known;
    entry next = is_new ? entry{name, {}} : found->second;
    const std::size_t others = statements_ - next.record.links().size();
    if (outcome how = next.record.apply(update); how != outcome::applied) return how;
    const std::size_t size = next.record.links().size();
    if (size > limits::record_links_max || others + size > limits::map_links_max)
        return outcome::known;
    next.source = source;
    statements_ = others + size;
    records_.insert_or_assign(nonce, std::move(next));
    return outcome::applied;
}

std::vector<std::uint64_t> link_map::forget_unused(const std::set<std::uint64_t>& used,
                                                   std::int64_t now_ms) {
    std::vector<std::uint64_t> out;
    for (auto& [nonce, one] : records_) {
        if (used.contains(nonce)) {
            one.unused_since_ms.reset();
        } else if (!one.unused_since_ms) {
            one.unused_since_ms = now_ms;
        } else if (now_ms - *one.unused_since_ms >= limits::map_forget_ms) {
            statements_ -= one.record.links().size();
            out.push_back(nonce);
        }
    }
    for (std::uint64_t nonce : out) records_.erase(nonce);
    return out;
}

// Whether a link that this process states counts. A peer that relays must state it, too.
bool link_map::counts(std::string_view name, std::uint64_t nonce, const stated_link& link,
                      way_over links) const {
    if (!can_pass(link, links)) return false;
    const link_record* theirs = link.nonce == nonce_ ? &own_
                                : link.relays        ? find(link.peer, link.nonce)
                                                     : nullptr;
    const stated_link* back = theirs != nullptr ? theirs->link_with(name, nonce) : &link;
    return back != nullptr && can_pass(*back, links) &&
           !(links == way_over::wanted_links && link.is_unwanted && back->is_unwanted);
}

map_reach link_map::reach(way_over links) const {
    map_reach out;
    const bool avoids_edges = links == way_over::no_edges || links == way_over::wanted_links;
    std::vector<reached_process> all{{.name = name_, .nonce = nonce_, .is_followed = true}};
    std::unordered_map<std::uint64_t, std::size_t> places{{nonce_, 0}};
    std::vector<std::pair<std::size_t, const link_record*>> queue{{0, &own_}};
    for (std::size_t next = 0; next < queue.size(); ++next) {
        const auto [place, record] = queue[next];
        const reached_process from = all[place];
        for (const stated_link& link : record->links()) {
            if (link.state == link_state::stopped) out.stopped.emplace(link.peer, link.nonce);
            out.meets_blocked = out.meets_blocked || link.state == link_state::blocked;
            const reached_process way{link.peer,
                                      link.nonce,
                                      place == 0 ? link.peer : from.via,
                                      from.hops + 1,
                                      std::max(from.lag, link.lag),
                                      from.edges + (link.is_edge ? 1 : 0),
                                      link.rules_version,
                                      link.is_edge};
            const bool leads_on = link.relays && !(avoids_edges && link.is_edge);
            auto known = places.find(link.nonce);
            if (known != places.end()) {
                const reached_process& before = all[known->second];
                if (!way.is_better_than(before) && (before.is_followed || !leads_on)) continue;
            }
            if (!counts(from.name, from.nonce, link, links)) continue;
            if (known == places.end()) {
                known = places.emplace(link.nonce, all.size()).first;
                all.push_back(way);
            }
            reached_process& to = all[known->second];
            if (way.is_better_than(to)) {
                to.edges = way.edges;
                to.via = way.via;
                to.lag = way.lag;
            }
            if (!leads_on || std::exchange(to.is_followed, true)) continue;
            const link_record* theirs = find(link.peer, link.nonce);
            (theirs != nullptr ? out.relays : out.missing).insert(link.nonce);
            if (theirs != nullptr) queue.emplace_back(known->second, theirs);
        }
    }
    for (const reached_process& one : all) {
        if (one.name == name_) continue;
        out.members.try_emplace(std::string(one.name),
                                member_way{one.nonce, std::string(one.via), one.hops, one.lag,
                                           one.rules_version, one.is_edge,
                                           one.edges > (one.is_edge ? 1U : 0U)});
    }
    return out;
}

std::vector<mapped_link> link_map::links(way_over which) const {
    std::set<std::uint64_t> followed = reach(which).relays;
    followed.insert(nonce_);
    std::vector<mapped_link> out;
    for (std::uint64_t nonce : followed) {
        const std::string& name = nonce == nonce_ ? name_ : records_.at(nonce).name;
        const link_record& record = nonce == nonce_ ? own_ : records_.at(nonce).record;
        for (const stated_link& link : record.links()) {
            if (link.peer == name || !counts(name, nonce, link, which)) continue;
            const link_record* theirs = link.nonce == nonce_ ? &own_ : find(link.peer, link.nonce);
            const stated_link* back = theirs != nullptr ? theirs->link_with(name, nonce) : nullptr;
            const bool is_mutual =
                back != nullptr && can_pass(*back, which) && followed.contains(link.nonce);
            if (is_mutual && link.nonce < nonce) continue; // it was taken at the other end
            // The record of a distant edge is not passed on, so one that is here may be old.
            if (!is_mutual && nonce != nonce_) back = nullptr;
            if (back == nullptr) back = &link;
            out.push_back({name, link.peer,
                           link.state == link_state::blocked || back->state == link_state::blocked,
                           link.is_unwanted && back->is_unwanted, is_mutual});
        }
    }
    return out;
}

std::vector<planned_link> link_map::open_links() const {
    std::vector<planned_link> out;
    for (const mapped_link& link : links(way_over::working_links)) {
        const auto [one, other] = std::minmax(link.stated_by, link.peer);
        out.push_back({std::string(one), std::string(other)});
    }
    std::sort(out.begin(), out.end());
    out.erase(std::unique(out.begin(), out.end()), out.end());
    return out;
}

// Every reader gets the newest record. The origin sends it to its own neighbours. Two hops away, all holders
// of the newest record see the same common neighbours, and so choose the same one. Further away, a holder
// relies only on a member that had the record earlier, and the earliest one can rely on nobody.
bool link_map::serves(std::uint64_t origin, const link_record& reader) const {
    const entry& theirs = records_.at(origin);
    if (reader.link_with(theirs.name, origin) != nullptr) return false;
    if (const stated_link* first = first_common_relay(reader, theirs.record))
        return first->nonce == nonce_;
    return std::ranges::none_of(reader.links(), [&](const stated_link& link) {
        return link.nonce == theirs.source && is_prompt_relay(link);
    });
}

void link_map::check_invariants() const {
    own_.check_invariants();
    std::size_t statements = 0;
    for (const auto& [nonce, one] : records_) {
        one.record.check_invariants();
        WEFT_CHECK(nonce != nonce_ && one.record.number() > 0);
        statements += one.record.links().size();
    }
    WEFT_CHECK(statements == statements_ && statements <= limits::map_links_max);
    WEFT_CHECK(records_.size() <= limits::map_records_max);
}

} // namespace weft
