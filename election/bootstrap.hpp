#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Decides who founds the group that elects the primary. Several members may be asked to found it at the same
// time, while others are away. A founder needs the consent of a majority of the members. Each member states
// its consent in the replicated data, to one founder at a time.
//
//   attempt   begins when a founder consents to itself. It is over when the founder takes that back, or
//             replaces it by its next attempt
//   bound     a member stays with its founder while the attempt goes on, also if the founder is away: it may
//             have founded the group by this consent. So no two founders have most members at once
//   yields    of two founders that see each other the one of the later attempt gives up, and consents to the
//             other. So one of them succeeds
//   again     the last group is lost, and most members may be, too. Then all who are linked with the founder
//             have to consent, and members leave an attempt of the other kind for this one
//   lost      a founder that began anew and has no link any more. It may have founded its group, so the
//             others stay bound, until somebody else begins anew
struct consent {
    std::string to;            // the founder
    std::uint64_t attempt = 0; // of the founder; a later one is higher
    bool again = false;

    bool operator==(const consent&) const = default;
};
using consents = std::map<std::string, consent>; // by the member that states it

// Whether the founder still tries what `one` was given for.
[[nodiscard]] bool is_under_way(const consents& all, const consent& one);

// The consent that the member `self` should state now, if any. Only `members` may found. If `self` tries to
// found and the answer names another founder, `self` has to yield.
[[nodiscard]] std::optional<consent> next_consent(const consents& all, const std::string& self,
                                                  const std::vector<std::string>& members);

// The consents without the attempts of `lost` founders, if somebody who is not lost begins anew, or is about
// to.
[[nodiscard]] consents without_lost(consents all, const std::set<std::string>& lost,
                                    bool about_to = false);

// The members that have not consented to the founder's present attempt.
[[nodiscard]] std::vector<std::string> lacking(const consents& all, const std::string& founder,
                                               const std::vector<std::string>& members);

} // namespace weft
