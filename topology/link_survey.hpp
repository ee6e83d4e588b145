#pragma once
#include "topology/link_map.hpp"
#include "topology/plan.hpp"

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// What one member concludes from the links in its map: whom it lacks, which of its links it can do without,
// and which way the changes of each member take.
class link_survey {
public:
    // `members` are sorted by name, include `self`, and must outlive the survey. Others are left out.
    // A partial member passes on only some areas. So it joins its neighbours only with `partial_joins`, or
    // if all members are partial.
    link_survey(const std::vector<member>& members, std::string_view self, const link_map& map,
                bool partial_joins);

    // The members that no chain of links joins with this one. A partial member lacks nobody while it has a
    // link with a full one, and else all full ones.
    [[nodiscard]] std::set<std::string> missing() const;

    // The neighbours whose link neither end wants, and that better links join with this member. Links rank
    // in this order: working before blocked, wanted before unwanted, unmetered before metered, and then by
    // the names of their ends. All members rank alike, so they can close spare links at the same time.
    // Without `metered_joins`, the better links may not lead through a metered member.
    [[nodiscard]] std::set<std::string> spare(bool metered_joins = true) const;

    // The members that lack a working link with some member that has links.
    [[nodiscard]] std::set<std::string> not_linked_with_all() const;

    // For each member that working links lead to, the first member on the shortest way. Of equally short
    // ways it takes the same one as link_graph does for the plan `planned`.
    [[nodiscard]] std::map<std::string, std::string> ways(const link_plan& planned) const;

private:
    struct link {
        std::size_t one = 0; // the lower place in members_
        std::size_t other = 0;
        bool is_blocked = false;
        bool is_unwanted = false;
    };

    [[nodiscard]] bool joins(std::size_t which) const {
        return partial_joins_ || !members_[which].partial;
    }

    const std::vector<member>& members_;
    std::size_t self_;
    bool partial_joins_;
    std::vector<link> links_;
    std::vector<bool> has_record_; // the member has stated its own links, and knows the ways
};

} // namespace weft
