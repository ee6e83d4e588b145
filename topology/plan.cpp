#include "topology/plan.hpp"

#include "topology/planner.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

namespace weft {
namespace {

constexpr std::array plan_names{
    std::pair{plan_kind::mesh, "mesh"}, std::pair{plan_kind::star, "star"},
    std::pair{plan_kind::tree, "tree"}, std::pair{plan_kind::regions, "regions"},
    std::pair{plan_kind::links, "links"}};

// Adds the links between voters that the shape lacks. Two voters that both have no URL stay unlinked.
void link_voters(members_view members, std::vector<planned_link>& links) {
    std::vector<const member*> voters;
    std::copy_if(members.begin(), members.end(), std::back_inserter(voters),
                 [](const member* m) { return m->votes; });
    if (voters.size() < 2) return;
    std::sort(links.begin(), links.end());
    auto there = [&, size = links.size()](const planned_link& link) {
        auto end = links.begin() + static_cast<std::ptrdiff_t>(size);
        return std::binary_search(links.begin(), end, link);
    };
    for (std::size_t i = 0; i < voters.size(); ++i) {
        for (std::size_t j = i + 1; j < voters.size(); ++j) {
            const std::string& one = voters[i]->name;
            const std::string& other = voters[j]->name;
            if (there({one, other}) || there({other, one})) continue;
            if (auto made = link_up(*voters[i], *voters[j])) links.push_back(*std::move(made));
        }
    }
}

// Full members are inside and partial ones at the ends. Listed links stay as they are listed. In a mesh,
// metered members are at the ends too, or each of their changes would pass their line once for every member.
links_made links_of_all(members_view members, const plan_shape& shape) {
    bool spares_metered =
        shape.kind == plan_kind::mesh &&
        std::ranges::any_of(members, [](const member* m) { return can_serve_metered(*m); });
    std::vector<const member*> inside;
    std::vector<const member*> ends;
    for (const member* m : members)
        (m->partial || (spares_metered && m->metered) ? ends : inside).push_back(m);
    if (inside.empty() || ends.empty() || shape.kind == plan_kind::links)
        return links_for(members, shape);
    auto links = links_for(inside, shape);
    if (!links) return links;
    if (auto done = link_ends(ends, inside, shape, *links); !done) return fail(done.error());
    return links;
}

result<void> check_shape(const plan_shape& shape) {
    auto refuse = [](const char* why) { return fail(errc::invalid_argument, why); };
    if (shape.kind == plan_kind::tree && shape.fan_out < 2)
        return refuse("a tree needs a fan-out of at least 2");
    if (shape.redundancy < 1) return refuse("the redundancy must be at least 1");
    if (shape.kind != plan_kind::regions) return {};
    for (plan_kind part : {shape.inside, shape.between}) {
        if (part == plan_kind::regions || part == plan_kind::links)
            return refuse(
                "the plan inside regions and between them must be a mesh, a star or a tree");
    }
    return {};
}

} // namespace

std::string_view to_string(plan_kind kind) {
    for (auto [known, name] : plan_names) {
        if (known == kind) return name;
    }
    return "unknown";
}

std::optional<plan_kind> parse_plan_kind(std::string_view name) {
    for (auto [kind, known] : plan_names) {
        if (known == name) return kind;
    }
    return std::nullopt;
}

links_made links_for(members_view members, const plan_shape& shape) {
    switch (shape.kind) {
        case plan_kind::mesh: {
            // Not link_pairs: two members that nobody can dial reach each other through a third.
            std::vector<planned_link> links;
            for (std::size_t i = 0; i < members.size(); ++i) {
                for (const member* other : members.subspan(i + 1)) {
                    if (auto made = link_up(*members[i], *other)) links.push_back(*std::move(made));
                }
            }
            return links;
        }
        case plan_kind::star: return star_links(members, shape);
        case plan_kind::tree: return tree_links(members, shape);
        case plan_kind::regions: return region_links(members, shape);
        case plan_kind::links: return listed_links(members, shape);
    }
    return fail(errc::invalid_argument, "no such kind of plan");
}

link_plan::link_plan(std::uint64_t epoch, std::vector<planned_link> links)
    : epoch_(epoch), links_(std::move(links)) {
    std::sort(links_.begin(), links_.end());
}

bool link_plan::linked(std::string_view one, std::string_view other) const {
    auto dials = [this](std::string_view dialer, std::string_view acceptor) {
        auto at = std::lower_bound(links_.begin(), links_.end(), std::pair(dialer, acceptor),
                                   [](const planned_link& link, const auto& wanted) {
                                       return std::pair<std::string_view, std::string_view>(
                                                  link.dialer, link.acceptor) < wanted;
                                   });
        return at != links_.end() && at->dialer == dialer && at->acceptor == acceptor;
    };
    return dials(one, other) || dials(other, one);
}

std::vector<std::string> link_plan::neighbours(std::string_view name) const {
    std::vector<std::string> out;
    for (const planned_link& link : links_) {
        if (link.dialer == name) out.push_back(link.acceptor);
        if (link.acceptor == name) out.push_back(link.dialer);
    }
    std::sort(out.begin(), out.end());
    return out;
}

bool link_plan::forwards(std::string_view sender, std::string_view origin,
                         std::string_view receiver) const {
    if (!linked(sender, receiver) || origin == receiver) return false;
    return origin == sender || !linked(origin, receiver);
}

result<link_plan> plan(std::vector<member> members, const plan_shape& shape, std::uint64_t epoch) {
    if (auto sensible = check_shape(shape); !sensible) return fail(sensible.error());
    std::sort(members.begin(), members.end(),
              [](const member& x, const member& y) { return x.name < y.name; });
    auto twice =
        std::adjacent_find(members.begin(), members.end(),
                           [](const member& x, const member& y) { return x.name == y.name; });
    if (twice != members.end()) {
        return fail(errc::invalid_argument, "two members are named '" + twice->name + "'");
    }
    std::vector<const member*> each = pointers_to(members);
    auto links = links_of_all(each, shape);
    if (!links) return fail(links.error());
    link_voters(each, *links);
    return link_plan(epoch, *std::move(links));
}

result<link_plan> plan(std::vector<member> members, plan_kind kind, std::uint64_t epoch) {
    return plan(std::move(members), plan_shape{.kind = kind}, epoch);
}

} // namespace weft
