#pragma once
#include "base/random.hpp"
#include "replica/cluster/link_search.hpp"
#include "replica/cluster/map_exchange.hpp"
#include "replica/history/durability.hpp"
#include "replica/links/addresses.hpp"
#include "replica/links/interests.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/removals.hpp"
#include "replica/links/rights_claims.hpp"
#include "replica/links/session_teardown.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/event.hpp"
#include "replica/step/formats.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"
#include "topology/link_survey.hpp"
#include "topology/plan.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Owns the links that the plan and the operator give this replica, and `peer_entry::plan`. Decides whom it
// dials, which links it leaves, and which peers count as members.
//
//   should link   a member that this replica should have a link with; no other listed member has an entry in
//                 the peer table. The side that the plan names dials at once. The other side dials a little
//                 later, in case it alone can reach the first
//   away          a member that should be linked, but whose link is down. The plan is then made again as if
//                 that member relayed nothing, and the links of both plans are wanted. So members that lose
//                 the hub of a star dial the next best hub at once, and all choose the same one without
//                 talking. A member that comes and goes must stay for a while before others depend on it
//                 again, twice as long each time
//   partial       a partial member that lost all its links dials every full member, and no partial one
//   leave         a link that is needed no longer stays a while. It is closed once neither side wants it, and
//                 better links join the two (link_survey::spare). So the only way to a member stays open
//   search        members that the map of links does not reach are dialed in turn, by `link_search`
//   count         until a list of members exists, all known members count, also those that only dial
class neighbours {
public:
    neighbours(const engine_options& options, random_generator& random, step_context& step,
               durability& durability, membership& membership, peers& peers, sessions& sessions,
               detours& detours, interests& interests, const addresses& addresses,
               session_teardown& session_teardown, const rights_claims& claims, removals& removals,
               const member_formats& formats, const map_exchange& map);

    // Follows the list of members, if the list or a link changed.
    void follow_list();
    // Closes the links that the plan does not have, and dials the peers whose time has come.
    void tick();
    [[nodiscard]] instant due() const;
    // Adds a peer while the replica runs; the event `peer_change` is to follow. over_limit: there are too
    // many.
    [[nodiscard]] result<void> give_peer(const std::string& url, instant now) {
        return peers_.give(url, false, now, sessions_.used_entries());
    }
    // An operator pauses or resumes a peer; adds or removes one.
    void on_peer_command(const peer_command& command);
    void on_peer_change(const peer_change& asked);
    // As in replica::network_changed.
    void on_network_change();
    // The members that carry changes for others, by the plan.
    [[nodiscard]] std::set<std::string> relays() const;

private:
    void make_plan();
    void follow_plan(std::vector<member> members);
    void follow_map();
    void find_spare(const link_survey& survey);
    void find_missing(const link_survey& survey);
    [[nodiscard]] change_ways find_ways(const std::vector<member>& members,
                                        const link_survey& survey) const;
    [[nodiscard]] peer_entry* entry_for(const member& listed);
    void enter_neighbours();
    [[nodiscard]] bool joins(const peer_entry& p) const;
    void count_members();
    void count_known(const std::set<std::string>& known, std::set<std::string>& names) const;
    void find_links();
    void keep_voters_in_touch();
    void trust_again();
    [[nodiscard]] bool may_leave(const peer_entry& p, const session& s) const;
    void leave_links();
    void dial_what_is_due();
    void search();

    const engine_options& options_;
    random_generator& random_;
    step_context& step_;
    durability& durability_;
    membership& membership_;
    peers& peers_;
    sessions& sessions_;
    detours& detours_;
    interests& interests_;
    const addresses& addresses_;
    session_teardown& teardown_;
    const rights_claims& claims_;
    removals& removals_;
    const member_formats& formats_;
    const map_exchange& map_;
    link_search search_;
    std::uint64_t counted_news_ = 0; // as in member_formats::news
    struct spare_link {
        instant since;
        std::int64_t wait_ms = 0;
    };
    std::map<std::string, spare_link> spare_; // as in link_survey
    std::map<std::string, detour_lease> voters_without_link_;

    struct {
        std::set<std::string> linked;    // members that this replica should be linked with
        std::set<std::string> dialed;    // those of them that it dials at once
        std::set<std::string> stand_ins; // those that are wanted only because others are away
        link_plan all{0, {}};            // the links of all members; empty for a mesh
        std::string failure;             // why a mesh stands in for the shape
    } planned_;
    // A member that has just joined may lack an address, so only a failure that lasts is reported.
    instant reports_failure_at_ = instant::never();
};

} // namespace weft
