#include "topology/link_graph.hpp"

#include <algorithm>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace weft {

link_graph::link_graph(const std::vector<member>& members, const link_plan& plan)
    : linked_(members.size()), is_end_(members.size()) {
    if (has_both_kinds(members)) {
        for (std::size_t i = 0; i < members.size(); ++i) is_end_[i] = members[i].partial;
    }
    std::unordered_map<std::string_view, std::size_t> places;
    for (std::size_t i = 0; i < members.size(); ++i) places.emplace(members[i].name, i);
    for (const planned_link& link : plan.links()) {
        auto dialer = places.find(link.dialer);
        auto acceptor = places.find(link.acceptor);
        if (dialer == places.end() || acceptor == places.end()) continue;
        linked_[dialer->second].push_back(acceptor->second);
        linked_[acceptor->second].push_back(dialer->second);
        ++links_;
    }
}

void link_graph::find_ways(std::size_t origin, ways& out) const {
    out.hops.assign(size(), unreached);
    out.before.assign(size(), origin);
    out.order.assign(1, origin);
    out.hops[origin] = 0;
    auto go_on_from = [&](std::size_t here) {
        if (out.order.size() == size()) return; // in a mesh, after the first member
        for (std::size_t there : linked_[here]) {
            if (out.hops[there] != unreached) continue;
            out.hops[there] = out.hops[here] + 1;
            out.before[there] = here;
            out.order.push_back(there);
        }
    };
    // Breadth first, in rounds. Each round starts at the partial members at which the round before stopped.
    std::vector<std::size_t> stops{origin};
    std::size_t next = 1;
    while (!stops.empty() && out.order.size() < size()) {
        const std::vector<std::size_t> starts = std::exchange(stops, {});
        for (auto start = starts.begin(); start != starts.end() || next < out.order.size();) {
            bool start_is_nearer =
                start != starts.end() &&
                (next == out.order.size() || out.hops[*start] <= out.hops[out.order[next]]);
            if (start_is_nearer) {
                go_on_from(*start++);
            } else if (std::size_t here = out.order[next++]; is_end_[here]) {
                stops.push_back(here);
            } else {
                go_on_from(here);
            }
        }
    }
    auto nearer = [&](std::size_t one, std::size_t other) {
        return out.hops[one] < out.hops[other];
    };
    if (!std::is_sorted(out.order.begin(), out.order.end(), nearer))
        std::stable_sort(out.order.begin(), out.order.end(), nearer);
}

std::map<std::string, std::string> link_graph::first_on_ways(const std::vector<member>& members,
                                                             std::size_t origin) const {
    ways found;
    find_ways(origin, found);
    std::vector<std::size_t> first(size(), origin);
    std::map<std::string, std::string> out;
    for (std::size_t to : found.order) {
        if (to == origin) continue;
        first[to] = found.before[to] == origin ? to : first[found.before[to]];
        out[members[to].name] = members[first[to]].name;
    }
    return out;
}

bool link_graph::relays(std::size_t which) const {
    const std::vector<std::size_t>& neighbours = linked_[which];
    std::vector<bool> is_neighbour(size());
    for (std::size_t one : neighbours) is_neighbour[one] = true;
    bool between = std::any_of(neighbours.begin(), neighbours.end(), [&](std::size_t one) {
        auto shared = std::count_if(linked_[one].begin(), linked_[one].end(),
                                    [&](std::size_t other) { return is_neighbour[other]; });
        return static_cast<std::size_t>(shared) + 1 < neighbours.size();
    });
    if (!between || !is_end_[which]) return between;
    ways found;
    find_ways(neighbours.front(), found);
    return std::find(found.before.begin(), found.before.end(), which) != found.before.end();
}

std::size_t link_graph::busiest() const {
    auto most =
        std::max_element(linked_.begin(), linked_.end(), [](const auto& one, const auto& other) {
            return one.size() < other.size();
        });
    return static_cast<std::size_t>(most - linked_.begin());
}

std::size_t link_graph::middle() const {
    ways found;
    find_ways(busiest(), found);
    std::size_t one_end = found.order.back();
    find_ways(one_end, found);
    std::size_t at = found.order.back();
    for (std::uint32_t left = found.hops[at] / 2; left > 0; --left) at = found.before[at];
    return at;
}

} // namespace weft
