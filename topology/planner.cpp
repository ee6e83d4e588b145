#include "topology/planner.hpp"

#include <xxhash.h>

#include <algorithm>

namespace weft {

std::vector<const member*> pointers_to(const std::vector<member>& members) {
    std::vector<const member*> out;
    out.reserve(members.size());
    for (const member& m : members) out.push_back(&m);
    return out;
}

result<planned_link> link_up(const member& lower, const member& upper) {
    if (!upper.url.empty()) return planned_link{lower.name, upper.name};
    if (!lower.url.empty()) return planned_link{upper.name, lower.name};
    return fail(errc::invalid_argument, "neither '" + lower.name + "' nor '" + upper.name +
                                            "' has a URL: give one of them a listener");
}

result<void> link_all(members_view lower, members_view upper, std::vector<planned_link>& links) {
    for (const member* below : lower) {
        for (const member* over : upper) {
            auto made = link_up(*below, *over);
            if (!made) return fail(made.error());
            links.push_back(*std::move(made));
        }
    }
    return {};
}

result<void> link_pairs(members_view members, std::vector<planned_link>& links) {
    for (std::size_t i = 0; i < members.size(); ++i) {
        auto done = link_all(members.subspan(i, 1), members.subspan(i + 1), links);
        if (!done) return done;
    }
    return {};
}

std::uint64_t place_of(const member& one) { return XXH3_64bits(one.name.data(), one.name.size()); }

bool above(const member& one, const member& other) {
    if (one.down != other.down) return other.down;
    if (one.metered != other.metered) return other.metered;
    if (one.url.empty() != other.url.empty()) return other.url.empty();
    if (one.cost != other.cost) return one.cost < other.cost;
    std::uint64_t here = place_of(one);
    std::uint64_t there = place_of(other);
    return here != there ? here < there : one.name < other.name;
}

std::vector<const member*> best_of(members_view members, std::size_t count) {
    count = std::min(count, members.size());
    std::vector<const member*> out(count);
    std::partial_sort_copy(members.begin(), members.end(), out.begin(), out.end(),
                           [](const member* x, const member* y) { return above(*x, *y); });
    return out;
}

} // namespace weft
