#pragma once
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// The shapes in which members can be linked.
enum class plan_kind : std::uint8_t {
    mesh,    // every pair linked
    star,    // everybody linked with a hub
    tree,    // each member linked with the one above it, the cheap ones on top
    regions, // a plan inside each region, and one between their gateways
    links,   // those that were listed
};

[[nodiscard]] std::string_view to_string(plan_kind kind); // mesh, star, tree, regions, links
// Reads what to_string writes. Nothing for any other text.
[[nodiscard]] std::optional<plan_kind> parse_plan_kind(std::string_view name);

// One link of a plan, by the names of its two members.
struct planned_link {
    std::string dialer;
    std::string acceptor;

    auto operator<=>(const planned_link&) const = default;
};

// What a tree does with plan_shape::hub.
enum class tree_root : std::uint8_t {
    on_top,  // it is the root
    waits,   // it becomes the root once no member is of a release before 0.6.0
    ignored, // such a release has set the plan, and the tree stays as it was there
};

// What an operator chooses; the members are the other half of a plan.
struct plan_shape {
    plan_kind kind = plan_kind::mesh;
    // The hub of a star, or the root of a tree. If it is empty, gone or down: the cheapest member.
    std::string hub{};
    std::uint32_t fan_out = 8;          // of a tree: how many members are below each
    std::uint32_t redundancy = 1;       // the death of any `redundancy` - 1 members cuts nobody off
    plan_kind inside = plan_kind::mesh; // regions: the plan inside each region
    plan_kind between = plan_kind::mesh; // regions: the plan of the gateways; mesh, star or tree
    std::vector<planned_link> links{};   // of the kind `links`
    bool search = false; // links: members also dial pairs that are not listed, to end a split
    tree_root root = tree_root::on_top; // replica::cluster sets the other values

    // Whether members dial outside the plan while it leaves some of them apart.
    [[nodiscard]] bool allows_search() const { return kind != plan_kind::links || search; }
    // Whether it is a tree whose `hub` is the root, or is going to be.
    [[nodiscard]] bool has_root() const {
        return kind == plan_kind::tree && !hub.empty() && root != tree_root::ignored;
    }
    bool operator==(const plan_shape&) const = default;
};

} // namespace weft
