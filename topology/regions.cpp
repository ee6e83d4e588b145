#include "topology/planner.hpp"

#include <algorithm>
#include <map>
#include <string>

namespace weft {

// With a redundancy of r the r best members of a region are its gateways. The same members are the hubs of
// the region's star or the top of its tree, and a dead one is replaced. Between two regions the gateways are
// linked one to one; if a region has fewer than r gateways, each of them is linked with all on the other
// side. So whichever r-1 members die, one of these links is left, unless all gateways of a region died.
links_made region_links(members_view members, const plan_shape& shape) {
    std::map<std::string, std::vector<const member*>> regions;
    for (const member* m : members) regions[m->region].push_back(m);

    std::vector<planned_link> links;
    std::map<std::string, std::vector<const member*>> gateways;
    std::vector<member> stand_for; // one for each region
    stand_for.reserve(regions.size());
    plan_shape inside = shape;
    inside.kind = shape.inside;
    inside.root = tree_root::ignored; // the gateways are on top
    for (const auto& [name, there] : regions) {
        auto made = links_for(there, inside);
        if (!made) return made;
        links.insert(links.end(), made->begin(), made->end());
        auto& best = gateways[name] = best_of(there, shape.redundancy);
        while (best.size() > 1 &&
               (best.back()->down || best.back()->metered || best.back()->url.empty()))
            best.pop_back();
        stand_for.push_back(*best.front());
        stand_for.back().name = name;
    }

    plan_shape between = inside;
    between.kind = shape.between;
    auto joined = links_for(pointers_to(stand_for), between);
    if (!joined) return joined;
    for (const planned_link& link : *joined) {
        const auto& dialers = gateways[link.dialer];
        const auto& acceptors = gateways[link.acceptor];
        if (std::min(dialers.size(), acceptors.size()) < shape.redundancy) {
            auto done = link_all(dialers, acceptors, links);
            if (!done) return fail(done.error());
            continue;
        }
        for (std::size_t i = 0; i < dialers.size(); ++i) {
            auto made = link_up(*dialers[i], *acceptors[i]);
            if (!made) return fail(made.error());
            links.push_back(*std::move(made));
        }
    }
    return links;
}

} // namespace weft
