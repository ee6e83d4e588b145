#include "topology/planner.hpp"

#include <xxhash.h>

#include <algorithm>
#include <map>
#include <string_view>
#include <tuple>

namespace weft {
namespace {

bool can_link(const member& one, const member& other) {
    return !one.url.empty() || !other.url.empty();
}

// The full members that a plan of this kind links with every partial member. A tree has none.
std::vector<const member*> common_servers(members_view full, plan_kind kind,
                                          const plan_shape& shape) {
    if (kind == plan_kind::mesh) return {full.begin(), full.end()};
    if (kind == plan_kind::star) return hubs_of(full, shape);
    return {};
}

// Adds full members until `redundancy` of the servers are up, or none is left. Between equal candidates a
// hash of both names decides. So the partial members spread evenly, and a death moves only those that the
// dead member served (rendezvous hashing).
void add_servers(const member& end, members_view full, const plan_shape& shape,
                 std::vector<const member*>& servers) {
    auto up = static_cast<std::size_t>(
        std::count_if(servers.begin(), servers.end(), [](const member* m) { return !m->down; }));
    if (up >= shape.redundancy) return;
    using rank = std::tuple<std::pair<bool, bool>, bool, std::uint32_t, std::uint64_t, std::size_t>;
    std::vector<rank> candidates;
    const std::uint64_t seed = place_of(end);
    for (std::size_t i = 0; i < full.size(); ++i) {
        const member& one = *full[i];
        bool serves = std::find(servers.begin(), servers.end(), &one) != servers.end();
        if (serves || !can_link(end, one)) continue;
        bool abroad = shape.kind == plan_kind::regions && one.region != end.region;
        candidates.emplace_back(std::pair(one.down, one.metered), abroad, one.cost,
                                XXH3_64bits_withSeed(one.name.data(), one.name.size(), seed), i);
    }
    auto last = candidates.begin() +
                static_cast<std::ptrdiff_t>(std::min(candidates.size(), shape.redundancy - up));
    std::partial_sort(candidates.begin(), last, candidates.end());
    for (auto at = candidates.begin(); at != last; ++at) {
        const member* one = full[std::get<4>(*at)];
        if (!one->down || servers.empty()) servers.push_back(one);
    }
}

} // namespace

result<void> link_ends(members_view partial, members_view full, const plan_shape& shape,
                       std::vector<planned_link>& links) {
    bool by_region = shape.kind == plan_kind::regions;
    auto group_of = [&](const member& m) { return by_region ? m.region : std::string_view(); };
    std::map<std::string_view, std::vector<const member*>> common;
    for (const member* m : full) common[group_of(*m)].push_back(m);
    for (auto& [group, there] : common)
        there = common_servers(there, by_region ? shape.inside : shape.kind, shape);

    for (const member* end : partial) {
        std::vector<const member*> servers = common[group_of(*end)];
        if (end->metered && (by_region ? shape.inside : shape.kind) == plan_kind::mesh)
            servers.clear();
        std::erase_if(servers, [&](const member* m) { return !can_link(*end, *m); });
        add_servers(*end, full, shape, servers);
        if (servers.empty()) {
            return fail(errc::invalid_argument,
                        "neither the partial member '" + end->name +
                            "' nor any full member has a URL: give a full member a listener");
        }
        if (auto done = link_all({&end, 1}, servers, links); !done) return done;
    }
    return {};
}

} // namespace weft
