#pragma once
#include "election/primary_record.hpp"
#include "replica/api/options.hpp"
#include "replica/cluster/member_registration.hpp"
#include "replica/cluster/membership.hpp"
#include "replica/history/history.hpp"
#include "replica/history/local_changes.hpp"
#include "replica/links/lags.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/sessions.hpp"
#include "replica/primary/linked_member.hpp"
#include "replica/primary/primary_copy.hpp"

#include <optional>
#include <string>
#include <vector>

namespace weft {

// Owns nothing. Reads and writes what the election of a primary (replica/primary/elector) keeps in the
// replicated state. Decides who has a say in the founding of a group of voters.
class election_state {
public:
    election_state(const replica_options& options, history& history, local_changes& changes,
                   const membership& membership, const peers& peers, const sessions& sessions,
                   const lags& lags, member_registration& member_registration);

    [[nodiscard]] std::vector<linked_member> linked(instant now) const;
    // As it is replicated.
    [[nodiscard]] primary_record primary() const;
    // Writes the record as a change of its own, unless the state has one that is as new.
    [[nodiscard]] result<void> write_primary(const primary_record& what, std::uint64_t wall_ms);
    // Asks the primary for something, or takes the wish back.
    [[nodiscard]] result<void> wish_of_primary(const std::string& who,
                                               const std::optional<primary_request>& what,
                                               std::uint64_t wall_ms);
    // An error unless a group of voters can be founded here. The links between voters need the list of
    // members.
    [[nodiscard]] result<void> check_may_found() const;
    // The members whose consent counts when a group is founded: all except observers, including members that
    // are not listed yet.
    [[nodiscard]] std::vector<std::string> electorate() const;
    // States what this replica consents to, or takes that back.
    [[nodiscard]] result<void> state_consent(const std::optional<consent>& to,
                                             std::uint64_t wall_ms);

private:
    const replica_options& options_;
    history& history_;
    local_changes& changes_;
    const membership& membership_;
    const peers& peers_;
    const sessions& sessions_;
    const lags& lags_;
    member_registration& registration_;
};

} // namespace weft
