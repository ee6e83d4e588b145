#pragma once
#include "topology/plan.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace weft {

// Who is linked with whom. A member is named by its place in the list of members. A link is left out if one
// of its ends is not in that list.
class link_graph {
public:
    link_graph(const std::vector<member>& members, const link_plan& plan);

    // In ways::hops: no way leads to that member.
    static constexpr auto unreached = static_cast<std::uint32_t>(-1);
    // The result of find_ways.
    struct ways {
        std::vector<std::size_t> order;  // who is reached, nearest first; the first is the origin
        std::vector<std::uint32_t> hops; // how far each member is from the origin, or `unreached`
        std::vector<std::size_t> before; // the last stop on the way to each member that is reached
    };
    // The shortest ways from `origin` to all others. A way leads through a partial member only where every
    // way does. A later call with the same `out` uses its memory again.
    void find_ways(std::size_t origin, ways& out) const;
    // For each other member that is reached, the first member on its way from `origin`, both by name.
    // `members` are those that the graph was made of.
    [[nodiscard]] std::map<std::string, std::string>
    first_on_ways(const std::vector<member>& members, std::size_t origin) const;
    // From now on ways lead to that member, but not through it.
    void end_ways_at(std::size_t which) { linked_[which].clear(); }

    [[nodiscard]] std::size_t size() const { return linked_.size(); }
    // How many links there are. `size` counts the members.
    [[nodiscard]] std::size_t links() const { return links_; }
    // How many neighbours that member has.
    [[nodiscard]] std::size_t links_of(std::size_t which) const { return linked_[which].size(); }
    // The member with the most links. There must be a member, as for `middle`.
    [[nodiscard]] std::size_t busiest() const;
    // Whether changes of others pass through this member: two of its neighbours have no link with each other.
    // A partial member relays only if there is no way around it.
    [[nodiscard]] bool relays(std::size_t which) const;
    // The middle of a long way through the graph: the hub of a star, the top of a tree.
    [[nodiscard]] std::size_t middle() const;

private:
    std::vector<std::vector<std::size_t>> linked_;
    std::vector<bool> is_end_; // partial, in a cluster that has full members
    std::size_t links_ = 0;
};

} // namespace weft
