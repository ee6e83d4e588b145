#include "topology/planner.hpp"

#include <algorithm>
#include <limits>
#include <string_view>

namespace weft {
namespace {

// A tree that a single death hardly changes. The hashes of the names spread the members over a range of
// numbers. The best member of a range stands on top of it; the rest of the range is divided in `fan_out`
// equal parts, each of which has its own top. So the place of a member depends on few others: when it dies,
// the best one below it takes its place, and so on down. (A search tree by hash that is a heap by cost;
// compare McCreight, "Priority search trees", SIAM J. Comput. 1985.)
//
// With a redundancy of r the r best members of a range share its top, and each member is linked with all r
// above it.
class tree_planner {
public:
    explicit tree_planner(const plan_shape& shape)
        : fan_out_(shape.fan_out), tops_(shape.redundancy),
          root_(shape.root == tree_root::on_top ? shape.hub : std::string_view()) {}

    // `members` are those whose hash is in [first, first + width], in order of their hash.
    result<void> place(members_view members, members_view over, std::uint64_t first,
                       std::uint64_t width) {
        std::vector<const member*> tops = best_of(members, tops_);
        if (over.empty()) add_root(members, tops);
        while (!tops.empty() && (tops.back()->url.empty() ||
                                 ((tops.back()->down || tops.back()->metered) && !over.empty())))
            tops.pop_back();
        if (tops.size() < tops_ && !over.empty()) return link_all(members, over, links);
        if (tops.empty()) return link_pairs(members, links); // fails unless there is only one
        auto done = over.empty() ? link_pairs(tops, links) : link_all(tops, over, links);
        if (!done) return done;
        std::vector<const member*> rest;
        rest.reserve(members.size() - tops.size());
        std::copy_if(
            members.begin(), members.end(), std::back_inserter(rest),
            [&](const member* m) { return std::find(tops.begin(), tops.end(), m) == tops.end(); });
        if (rest.size() <= fan_out_ || width < fan_out_) return link_all(rest, tops, links);

        std::uint64_t part = width / fan_out_ + 1;
        for (auto at = rest.begin(); at != rest.end();) {
            std::uint64_t begin = first + (place_of(**at) - first) / part * part;
            auto end = std::find_if(at, rest.end(),
                                    [&](const member* m) { return place_of(*m) - begin >= part; });
            done = place({at, end}, tops, begin, part - 1);
            if (!done) return done;
            at = end;
        }
        return {};
    }

    std::vector<planned_link> links;

private:
    void add_root(members_view members, std::vector<const member*>& tops) const {
        auto root = std::ranges::find_if(members, [this](const member* m) {
            return m->name == root_ && !m->down && !m->url.empty();
        });
        if (root == members.end() || std::ranges::count(tops, *root) > 0) return;
        tops.pop_back();
        tops.insert(tops.begin(), *root);
    }

    std::size_t fan_out_;
    std::size_t tops_;
    std::string_view root_;
};

} // namespace

links_made tree_links(members_view members, const plan_shape& shape) {
    std::vector<const member*> by_place(members.begin(), members.end());
    std::sort(by_place.begin(), by_place.end(),
              [](const member* x, const member* y) { return place_of(*x) < place_of(*y); });
    if (members.empty()) return std::vector<planned_link>{};
    tree_planner tree(shape);
    tree.links.reserve(members.size() * std::min<std::size_t>(shape.redundancy, members.size()));
    auto done = tree.place(by_place, {}, 0, std::numeric_limits<std::uint64_t>::max());
    if (!done) return fail(done.error());
    return std::move(tree.links);
}

} // namespace weft
