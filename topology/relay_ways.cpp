#include "topology/relay_ways.hpp"

#include <compare>
#include <set>

namespace weft {

std::map<std::string, std::string>
first_relays(std::string_view self, const std::vector<mapped_link>& links,
             const std::function<relay_kind(std::string_view member)>& kind_of) {
    std::map<std::string_view, std::vector<std::string_view>> linked;
    for (const mapped_link& link : links) {
        linked[link.stated_by].push_back(link.peer);
        if (link.is_mutual) linked[link.peer].push_back(link.stated_by);
    }
    struct way {
        unsigned metered = 0;
        unsigned hops = 0;
        std::string_view to;
        std::string_view first;

        auto operator<=>(const way&) const = default;
    };
    std::set<way> queue; // Dijkstra's algorithm
    for (std::string_view neighbour : linked[self]) queue.insert({0, 1, neighbour, neighbour});
    std::set<std::string_view> reached{self};
    std::map<std::string, std::string> out;
    while (!queue.empty()) {
        const way best = queue.extract(queue.begin()).value();
        if (!reached.insert(best.to).second) continue;
        out.emplace(best.to, best.first);
        const relay_kind kind = kind_of(best.to);
        if (kind == relay_kind::none) continue;
        const unsigned metered = best.metered + (kind == relay_kind::metered ? 1 : 0);
        for (std::string_view next : linked[best.to]) {
            if (!reached.contains(next)) queue.insert({metered, best.hops + 1, next, best.first});
        }
    }
    return out;
}

} // namespace weft
