#include "topology/cost.hpp"

#include "topology/link_graph.hpp"

#include <algorithm>

namespace weft {
namespace {

// Of more members than these, a sample is measured: the time for all of them grows with their square.
constexpr std::size_t origins_max = 512;

double mean(std::uint64_t sum, std::uint64_t count) {
    return count == 0 ? 0 : static_cast<double>(sum) / static_cast<double>(count);
}

} // namespace

plan_cost cost_of(const std::vector<member>& members, const link_plan& plan) {
    plan_cost out;
    if (members.empty()) return out;
    link_graph graph(members, plan);
    out.links = graph.links();
    std::size_t busiest = graph.busiest();
    out.busiest = members[busiest].name;
    out.links_of_busiest = graph.links_of(busiest);

    link_graph::ways ways;
    graph.find_ways(busiest, ways);
    out.cut_off = members.size() - ways.order.size();

    std::size_t origins = std::min(members.size(), origins_max);
    out.sampled = origins < members.size();
    std::uint64_t reached = 0;
    std::uint64_t hops = 0;
    std::uint64_t between_regions = 0;
    for (std::size_t i = 0; i < origins; ++i) {
        graph.find_ways(i * members.size() / origins, ways);
        reached += ways.order.size() - 1;
        out.hops_max = std::max(out.hops_max, ways.hops[ways.order.back()]);
        for (std::size_t there : ways.order) {
            hops += ways.hops[there];
            bool leaves = members[there].region != members[ways.before[there]].region;
            between_regions += leaves ? 1 : 0;
        }
    }
    out.hops_mean = mean(hops, reached);
    out.copies = mean(reached, origins);
    out.copies_between_regions = mean(between_regions, origins);
    return out;
}

std::map<std::string, std::string> sole_servers(const std::vector<member>& members,
                                                const link_plan& plan) {
    std::map<std::string_view, std::vector<std::string_view>> neighbours; // of partial members
    for (const member& one : members) {
        if (one.partial) neighbours[one.name];
    }
    for (const planned_link& link : plan.links()) {
        if (auto at = neighbours.find(link.dialer); at != neighbours.end())
            at->second.push_back(link.acceptor);
        if (auto at = neighbours.find(link.acceptor); at != neighbours.end())
            at->second.push_back(link.dialer);
    }
    std::map<std::string, std::string> out;
    for (auto& [name, servers] : neighbours) {
        if (servers.size() > 1)
            std::erase_if(servers,
                          [&](std::string_view other) { return neighbours.contains(other); });
        if (servers.size() == 1) out.emplace(name, servers.front());
    }
    return out;
}

result<void> check_hub(const std::vector<member>& members, const plan_shape& shape) {
    bool partial = std::any_of(members.begin(), members.end(),
                               [&](const member& m) { return m.partial && m.name == shape.hub; });
    if (!partial || !has_both_kinds(members)) return {};
    return fail(errc::invalid_argument,
                "'" + shape.hub +
                    "' cannot be the hub: it is a partial member, and passes on only the areas "
                    "that it holds. Name a full member");
}

result<void> check_name(const std::vector<member>& members, std::string_view name) {
    constexpr std::size_t names_bytes_max = 200;
    std::string names;
    for (const member& one : members) {
        if (one.name == name) return {};
        if (names.size() < names_bytes_max) names += (names.empty() ? "" : ", ") + one.name;
    }
    if (names.empty()) names = "none: nobody joined yet. 'weft topology set mesh' begins the list";
    return fail(errc::not_found, "no member '" + std::string(name) + "'; there are: " + names);
}

result<void> check_names(const std::vector<member>& members, const plan_shape& shape) {
    if (!shape.hub.empty()) {
        if (auto known = check_name(members, shape.hub); !known) return known;
    }
    for (const planned_link& link : shape.links) {
        for (const std::string* end : {&link.dialer, &link.acceptor}) {
            if (auto known = check_name(members, *end); !known) return known;
        }
    }
    return {};
}

namespace {

result<void> check_full_joined(const std::vector<member>& members, const link_plan& made) {
    if (!has_both_kinds(members)) return {};
    link_graph graph(members, made);
    for (std::size_t at = 0; at < members.size(); ++at) {
        if (members[at].partial) graph.end_ways_at(at);
    }
    const auto first = std::ranges::find(members, false, &member::partial);
    link_graph::ways ways;
    graph.find_ways(static_cast<std::size_t>(first - members.begin()), ways);
    for (std::size_t at = 0; at < members.size(); ++at) {
        if (members[at].partial || ways.hops[at] != link_graph::unreached) continue;
        return fail(errc::invalid_argument,
                    "only partial members would join the full members '" + first->name + "' and '" +
                        members[at].name +
                        "', and those pass on only the areas that they hold. Add a link between "
                        "full members");
    }
    return {};
}

} // namespace

result<void> check_possible(const std::vector<member>& members, const plan_shape& shape) {
    if (auto known = check_names(members, shape); !known) return known;
    if (auto full = check_hub(members, shape); !full) return full;
    auto made = plan(members, shape, 0);
    if (!made) return fail(made.error());
    std::uint64_t lost = members.empty() ? 0 : cost_of(members, *made).cut_off;
    if (lost == 0)
        return shape.allows_search() ? result<void>{} : check_full_joined(members, *made);
    return fail(errc::invalid_argument, std::to_string(lost) + " of " +
                                            std::to_string(members.size()) +
                                            " members would be cut off: no path leads to them");
}

} // namespace weft
