#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Decides which member bootstraps the group that elects the primary. Several members may be asked to do so at
// the same time, while others are away. Each of them is an initiator, and needs the consent of a majority of
// the members. Each member states its consent in the replicated data, to one initiator at a time.
//
//   attempt   begins when an initiator consents to itself. It is over when the initiator takes that back, or
//             replaces it by its next attempt
//   bound     a member stays with its initiator while the attempt goes on, also if the initiator is away: it
//             may have created the group by this consent. So no two initiators have a majority at once
//   yields    of two initiators that see each other, the one with the later attempt gives up, and consents to
//             the other. So one of them succeeds
//   again     the last group is lost, and most members may be, too. Then all members that are linked with the
//             initiator have to consent, and members leave an attempt of the other kind for this one
//   lost      an initiator with `again` that has no link any more. It may have created its group, so the
//             others stay bound until another member makes an attempt with `again`
struct consent {
    std::string to;            // the initiator
    std::uint64_t attempt = 0; // of the initiator; a later one is higher
    bool again = false;

    bool operator==(const consent&) const = default;
};
using consents = std::map<std::string, consent>; // by the member that states it

// Whether the attempt that `one` consents to is still in progress.
[[nodiscard]] bool is_in_progress(const consents& all, const consent& one);

// The consent that the member `self` should state now, if any. Only `members` may be initiators. If
// `self` is one and the answer names another, `self` has to yield.
[[nodiscard]] std::optional<consent> next_consent(const consents& all, const std::string& self,
                                                  const std::vector<std::string>& members);

// The consents without the attempts of `lost` initiators, if an initiator that is not lost has an
// attempt with `again`, or is `about_to` make one. Otherwise all consents.
[[nodiscard]] consents without_lost(consents all, const std::set<std::string>& lost,
                                    bool about_to = false);

// The members that have not consented to the initiator's present attempt.
[[nodiscard]] std::vector<std::string> lacking(const consents& all, const std::string& initiator,
                                               const std::vector<std::string>& members);

} // namespace weft
