#pragma once
#include "election/primary_record.hpp"
#include "replica/cluster/member_registration.hpp"
#include "replica/history/history.hpp"
#include "replica/history/local_changes.hpp"
#include "replica/links/lags.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/sessions.hpp"
#include "replica/primary/linked_member.hpp"
#include "replica/state/primary_copy.hpp"
#include "replica/types/engine_options.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// Owns nothing. Reads and writes what the election of a primary (replica/runtime/elector) keeps in the
// replicated state. Decides whose consent counts in the bootstrap of a group of voters.
class election_state {
public:
    election_state(const engine_options& options, history& history, local_changes& changes,
                   const membership& membership, const peers& peers, const sessions& sessions,
                   const lags& lags, member_registration& member_registration);

    // The members that this replica has a session with.
    [[nodiscard]] std::vector<linked_member> linked(instant now) const;
    // As cluster_view::answered.
    [[nodiscard]] std::map<std::string, instant> answered() const;
    // The record of the primary, as it is replicated.
    [[nodiscard]] primary_record primary() const;
    // Writes the record as a change of its own, unless the state has one that is as new.
    [[nodiscard]] result<void> write_primary(const primary_record& what, std::uint64_t wall_ms);
    // Writes a member's request to the primary, or removes it.
    [[nodiscard]] result<void> put_request(const std::string& member,
                                           const std::optional<primary_request>& what,
                                           std::uint64_t wall_ms);
    // An error unless a group of voters can be bootstrapped here. The links between voters need the list of
    // members.
    [[nodiscard]] result<void> check_may_bootstrap() const;
    // The members whose consent counts when a group is bootstrapped: all except observers, including members
    // that are not listed yet.
    [[nodiscard]] std::vector<std::string> electorate(const stability& counted) const;
    // States what this replica consents to, or takes that back.
    [[nodiscard]] result<void> state_consent(const std::optional<consent>& to,
                                             std::uint64_t wall_ms);

private:
    const engine_options& options_;
    history& history_;
    local_changes& changes_;
    const membership& membership_;
    const peers& peers_;
    const sessions& sessions_;
    const lags& lags_;
    member_registration& registration_;
};

} // namespace weft
