#include "topology/link_survey.hpp"

#include "base/check.hpp"
#include "topology/link_graph.hpp"

#include <algorithm>
#include <numeric>
#include <tuple>

namespace weft {
namespace {

// Members that links have joined so far (union-find).
class joined_groups {
public:
    explicit joined_groups(std::size_t members) : parent_(members) {
        std::iota(parent_.begin(), parent_.end(), std::size_t{0});
    }

    // The same number for all members of a group.
    [[nodiscard]] std::size_t of(std::size_t which) {
        while (parent_[which] != which) which = parent_[which] = parent_[parent_[which]];
        return which;
    }
    void join(std::size_t one, std::size_t other) { parent_[of(one)] = of(other); }

private:
    std::vector<std::size_t> parent_;
};

} // namespace

link_survey::link_survey(const std::vector<member>& members, std::string_view self,
                         const link_map& map, bool partial_joins)
    : members_(members), self_(index_by_name(members, self)),
      partial_joins_(partial_joins || !has_both_kinds(members)), has_record_(members.size()) {
    WEFT_CHECK(self_ < members_.size());
    has_record_[self_] = true;
    for (const mapped_link& found : map.links(way_over::any_links)) {
        const std::size_t one = index_by_name(members_, found.stated_by);
        const std::size_t other = index_by_name(members_, found.peer);
        if (one == members_.size() || other == members_.size()) continue;
        has_record_[one] = true;
        if (found.is_mutual) has_record_[other] = true;
        links_.push_back(
            {std::min(one, other), std::max(one, other), found.is_blocked, found.is_unwanted});
    }
    // For a moment, a member that has restarted may be in the map twice.
    auto ends = [](const link& l) { return std::pair(l.one, l.other); };
    std::ranges::stable_sort(links_, {}, ends);
    links_.erase(std::ranges::unique(links_, {}, ends).begin(), links_.end());
}

std::set<std::string> link_survey::missing() const {
    joined_groups groups(members_.size());
    for (const link& l : links_) {
        if (joins(l.one) && joins(l.other)) groups.join(l.one, l.other);
    }
    std::vector<bool> is_reached(members_.size());
    is_reached[self_] = true;
    for (const link& l : links_) {
        if (!joins(self_) && (l.one == self_ || l.other == self_) && joins(l.one + l.other - self_))
            return {};
        for (std::size_t end : {l.one, l.other}) {
            if (joins(end) && groups.of(end) == groups.of(self_))
                is_reached[l.one] = is_reached[l.other] = true;
        }
    }
    std::set<std::string> out;
    for (std::size_t at = 0; at < members_.size(); ++at) {
        if (!is_reached[at] && (joins(self_) || joins(at))) out.insert(members_[at].name);
    }
    return out;
}

// Kruskal's algorithm: the links are added from the best to the worst, and one whose ends are joined already
// is spare.
std::set<std::string> link_survey::spare(bool metered_joins) const {
    auto relays = [&](std::size_t which) {
        // A member that states no links of its own relays nothing: its disk may be full.
        return joins(which) &&
               (members_[which].metered ? metered_joins
                                        : has_record_[which] || members_[which].partial);
    };
    auto may_go = [this](const link& l) {
        return l.is_unwanted && (l.one == self_ || l.other == self_);
    };
    if (std::ranges::none_of(links_, may_go)) return {};
    std::vector<link> ranked = links_;
    std::ranges::sort(ranked, {}, [this](const link& l) {
        return std::tuple(l.is_blocked, l.is_unwanted,
                          members_[l.one].metered || members_[l.other].metered, l.one, l.other);
    });
    joined_groups groups(members_.size());
    // Where each member touches the groups. One that does not relay does so through its neighbours.
    std::vector<std::vector<std::size_t>> touches(members_.size());
    for (std::size_t at = 0; at < members_.size(); ++at) {
        if (relays(at)) touches[at] = {at};
    }
    auto are_joined = [&](const link& l) {
        return std::ranges::any_of(touches[l.one], [&](std::size_t here) {
            return std::ranges::any_of(touches[l.other], [&](std::size_t there) {
                return groups.of(here) == groups.of(there);
            });
        });
    };
    std::set<std::string> out;
    for (const link& l : ranked) {
        if (may_go(l) && are_joined(l)) out.insert(members_[l.one + l.other - self_].name);
        if (relays(l.one) && relays(l.other)) {
            groups.join(l.one, l.other);
        } else if (relays(l.one)) {
            touches[l.other].push_back(l.one);
        } else if (relays(l.other)) {
            touches[l.one].push_back(l.other);
        }
    }
    return out;
}

std::set<std::string> link_survey::not_linked_with_all() const {
    std::vector<std::size_t> neighbours(members_.size());
    for (const link& l : links_) {
        for (std::size_t end : {l.one, l.other}) neighbours[end] += l.is_blocked ? 0 : 1;
    }
    const auto linked = static_cast<std::size_t>(
        std::ranges::count_if(neighbours, [](std::size_t count) { return count > 0; }));
    std::set<std::string> out;
    for (std::size_t at = 0; at < members_.size(); ++at) {
        if (neighbours[at] > 0 && neighbours[at] + 1 < linked) out.insert(members_[at].name);
    }
    return out;
}

std::map<std::string, std::string> link_survey::ways(const link_plan& planned) const {
    std::vector<planned_link> working;
    for (const link& l : links_) {
        if (l.is_blocked) continue;
        planned_link next{members_[l.other].name, members_[l.one].name};
        if (!std::ranges::binary_search(planned.links(), next))
            std::swap(next.dialer, next.acceptor);
        working.push_back(std::move(next));
    }
    link_graph graph(members_, link_plan(0, std::move(working)));
    for (std::size_t at = 0; at < members_.size(); ++at) {
        if (!has_record_[at]) graph.end_ways_at(at);
    }
    return graph.first_on_ways(members_, self_);
}

} // namespace weft
