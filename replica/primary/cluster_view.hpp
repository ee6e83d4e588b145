#pragma once
#include "base/env.hpp"
#include "election/bootstrap.hpp"
#include "election/primary_record.hpp"
#include "election/voters.hpp"
#include "replica/primary/linked_member.hpp"
#include "replica/state/primary_copy.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace weft {

enum class member_kind : std::uint8_t { full, metered, partial };

// What the election knows of the cluster. The elector reads it from the replica's core whenever the links,
// the list of members or the replicated data about the primary may have changed.
struct cluster_view {
    std::vector<linked_member> links;
    bool all_linked = true;                          // the plan links every two members
    bool removed = false;                            // this replica was removed from the cluster
    std::map<std::string, eligible_member> members;  // all except observers
    primary_record copy;                             // the record as it is replicated
    std::map<std::string, primary_request> requests; // by the member that made each
    dot last_operation;                              // of this replica
    version_vector applied;
    weft::consents consents;
    std::set<std::string> planned;       // the members that this replica is to link with
    std::vector<std::string> electorate; // the members whose consent counts
    // As in member_reach. It decides what is shown and who is waited for, and nothing about votes.
    std::map<std::string, bool> distant;
    std::map<std::string, member_kind> listed;       // all members
    std::map<std::string, std::string> service_urls; // of those that have one
    // When the newest question was sent that a member has answered, over a link or a detour.
    std::map<std::string, instant> answered;

    // Null if there is no link with that member.
    [[nodiscard]] const linked_member* link_with(const std::string& member) const;
    [[nodiscard]] bool is_linked(const std::string& member) const {
        return link_with(member) != nullptr;
    }
    [[nodiscard]] bool is_relayed(const std::string& member) const {
        return distant.contains(member) && distant.at(member);
    }
    // Whether others pass on what that member writes. Where the map does not say, the plan is believed.
    [[nodiscard]] bool may_be_relayed(const std::string& member) const {
        return !links.empty() && (distant.contains(member) ? distant.at(member) : !all_linked);
    }
    // Whether the replicated record wants that member to vote.
    [[nodiscard]] bool wants_as_voter(const std::string& member) const;
    // Whether most voters of the record's group were removed from the cluster for good.
    [[nodiscard]] bool voters_removed(const primary_record& record) const;
    // Whether the record is of a group that exists, is enabled, and can still elect.
    [[nodiscard]] bool is_in_force(const primary_record& record) const;
};

} // namespace weft
