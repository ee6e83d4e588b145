#pragma once
#include "topology/plan.hpp"

#include <cstddef>
#include <span>
#include <vector>

namespace weft {

// What the plans share. They work on pointers to members, because they sort and divide the members often, and
// there may be 10,000.
using members_view = std::span<const member* const>;
// The links of a plan, or why the members cannot be linked so.
using links_made = result<std::vector<planned_link>>;

// In the same order. `members` must outlive the result.
[[nodiscard]] std::vector<const member*> pointers_to(const std::vector<member>& members);

// `lower` dials `upper`, unless only `lower` can be dialed.
[[nodiscard]] result<planned_link> link_up(const member& lower, const member& upper);

// Links each of `lower` with each of `upper`.
[[nodiscard]] result<void> link_all(members_view lower, members_view upper,
                                    std::vector<planned_link>& links);
// Links every two of them. The one that comes first dials, unless only that one can be dialed.
[[nodiscard]] result<void> link_pairs(members_view members, std::vector<planned_link>& links);

// Whether `one` should stand above `other` in a plan. A member that is up comes before one that is down, then
// one that can be dialed, then the cheaper one. Between equals the hash of the name decides: by the name
// itself, the work would go to the beginning of the alphabet.
[[nodiscard]] bool above(const member& one, const member& other);
[[nodiscard]] std::uint64_t place_of(const member& one); // that hash
// The `count` members that are best on top, best first.
[[nodiscard]] std::vector<const member*> best_of(members_view members, std::size_t count);

// The hubs of a star of these members. There must be a member.
[[nodiscard]] std::vector<const member*> hubs_of(members_view members, const plan_shape& shape);

// Links each partial member with full members, whose own links are planned without the partial ones.
//
//   mesh      with all full members; a metered member, partial or not, with `redundancy` of them
//   star      with the hubs
//   tree      with `redundancy` of the cheapest full members
//   regions   as the plan inside says, in its own region. If that region has too few full members that are
//             up, also with full members elsewhere
[[nodiscard]] result<void> link_ends(members_view partial, members_view full,
                                     const plan_shape& shape, std::vector<planned_link>& links);

// One function a plan. `members` are sorted by name.
[[nodiscard]] links_made star_links(members_view members, const plan_shape& shape);
// Each member is linked with those above it; the cheapest members are on top.
[[nodiscard]] links_made tree_links(members_view members, const plan_shape& shape);
// One plan inside each region, and one between the regions' gateways.
[[nodiscard]] links_made region_links(members_view members, const plan_shape& shape);
// The links that `shape` lists.
[[nodiscard]] links_made listed_links(members_view members, const plan_shape& shape);
// The plan that `shape` names.
[[nodiscard]] links_made links_for(members_view members, const plan_shape& shape);

} // namespace weft
