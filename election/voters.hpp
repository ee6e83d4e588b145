#pragma once
#include "election/hard_state.hpp"

#include <optional>
#include <string>
#include <vector>

namespace weft {

// A member that may become a voter.
struct eligible_member {
    std::string name;
    std::string region;
    std::uint32_t priority = 100; // a higher one is preferred as the primary
    bool votes = false;           // it was chosen before
};

// The members that are to vote, best first, at most limits::voters_max. Members that were chosen before stay.
// The others are picked round-robin by region, so that most voters are left if a region is lost. Within a
// region the priority counts, then the name.
[[nodiscard]] std::vector<std::string> choose_voters(std::vector<eligible_member> all);

// Like choose_voters, but where the regions allow it, no region gets half of the voters. For that, there may
// be fewer voters, and one of `now` is left out at a time. That happens only while all others are `here`.
[[nodiscard]] std::vector<std::string> spread_voters(std::vector<eligible_member> all,
                                                     const std::vector<voter>& now,
                                                     const std::string& leader,
                                                     const std::vector<voter>& here);

// The next list of voters on the way from `now` to those members of `wanted` that are `here`; nothing if
// `now` is to stay. `wanted` has the best first. One voter comes or goes at a time, and never `self`.
//
//   odd    the number of voters should be odd. Four voters bear the loss of one, as three do, but there is
//          one more that can be lost. So voters come in pairs, one after the other, and a voter that is left
//          over goes
//   gone   a voter that is not wanted any more goes. So does an old vote file of a member that has a new one
//   away   a voter that is away stays, because it may hold what the others lack
[[nodiscard]] std::optional<std::vector<voter>> next_voters(const std::vector<voter>& now,
                                                            voter_id self,
                                                            const std::vector<std::string>& wanted,
                                                            const std::vector<voter>& here);

} // namespace weft
