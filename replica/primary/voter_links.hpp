#pragma once
#include "election/raft.hpp"
#include "replica/primary/election_context.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Owns what is known of which member is which voter. Decides on which link a Raft message goes, and when this
// replica announces the id of its voter.
class voter_links {
public:
    voter_links(election_context& context, const cluster_view& cluster, const raft& own_voter)
        : context_(context), cluster_(cluster), raft_(own_voter) {}

    // After the links may have changed: forgets the announcements of lost links, and makes this replica's.
    void refresh();
    // Notes which voter the sender is. False if the session is no member's link: the message is to be
    // ignored.
    [[nodiscard]] bool note_sender(const raft_received& got);
    // Drops the messages to voters without a link. `load` is this replica's, in thousandths.
    void send(std::vector<raft_message> messages, std::uint32_t load);

    // The voters that this replica has a link with.
    [[nodiscard]] std::set<voter_id> linked() const;
    // The linked members that are caught up and have announced a voter.
    [[nodiscard]] std::vector<voter> available() const;

private:
    void announce();
    [[nodiscard]] const linked_member* link_to(voter_id id) const; // or null

    election_context& context_;
    const cluster_view& cluster_;
    const raft& raft_;
    std::map<voter_id, std::string> names_;     // the member that each voter's messages came from
    std::map<std::string, voter_id> announced_; // the voter that each linked member announced
    std::set<session_id> announced_to_;         // the sessions that have the id of this voter
};

} // namespace weft
