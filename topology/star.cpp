#include "topology/planner.hpp"

#include <algorithm>

namespace weft {

std::vector<const member*> hubs_of(members_view members, const plan_shape& shape) {
    std::vector<const member*> hubs = best_of(members, shape.redundancy);
    auto named = std::find_if(members.begin(), members.end(),
                              [&](const member* m) { return m->name == shape.hub && !m->down; });
    if (named != members.end() && std::find(hubs.begin(), hubs.end(), *named) == hubs.end())
        hubs.back() = *named;
    return hubs;
}

// With a redundancy of r there are r hubs, linked with each other: whichever r-1 members die, one hub is
// left.
links_made star_links(members_view members, const plan_shape& shape) {
    std::vector<const member*> hubs = hubs_of(members, shape);
    std::vector<const member*> others;
    for (const member* m : members) {
        if (std::find(hubs.begin(), hubs.end(), m) == hubs.end()) others.push_back(m);
    }
    std::vector<planned_link> links;
    links.reserve(others.size() * hubs.size());
    auto done = link_pairs(hubs, links);
    if (done) done = link_all(others, hubs, links);
    if (!done) return fail(done.error());
    return links;
}

} // namespace weft
