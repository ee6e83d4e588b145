#include "replica/primary/cluster_view.hpp"

#include <algorithm>

namespace weft {

const linked_member* cluster_view::link_with(const std::string& member) const {
    auto found = std::ranges::find(links, member, &linked_member::name);
    return found == links.end() ? nullptr : &*found;
}

bool cluster_view::wants_as_voter(const std::string& member) const {
    return std::ranges::count(copy.wanted, member) > 0;
}

bool cluster_view::voters_removed(const primary_record& record) const {
    if (record.group == 0 || members.empty() || copy.voting.empty()) return false;
    auto left = std::count_if(copy.voting.begin(), copy.voting.end(),
                              [&](const std::string& one) { return members.contains(one); });
    return removed || static_cast<std::size_t>(left) <= copy.voting.size() / 2;
}

bool cluster_view::is_in_force(const primary_record& record) const {
    return record.group != 0 && !record.off && !voters_removed(record);
}

} // namespace weft
