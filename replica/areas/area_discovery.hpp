#pragma once
#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "replica/areas/area_frame.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>

namespace weft {

// Decides when a new full member has the areas of its cluster. Until then an area of which the member has
// nothing may exist elsewhere, so it must not read as empty. No I/O, no time of its own.
//
// A full peer offers its areas after Hello. The peer is *finished* once it has ended its offers and these
// areas have arrived. A peer is *established* if it is not new itself. The discovery is complete
//
//   - when all established peers that are linked are finished, and there is one; or
//   - if the member never met an established peer, when all linked peers are finished. So members that begin
//     a cluster together do not wait for each other for ever.
//
// A member that has met an established peer ends its own offers only after its discovery. So new members do
// not believe each other, also while the link to that peer is down.
class area_discovery {
public:
    // `stored` is the `note` of the last process.
    void start(const std::optional<bytes>& stored);
    // The member started empty, and has met a full member that may have areas.
    void begin();
    // The member started empty, and has met only partial members. They name only their own areas.
    void begin_among_partial();
    void end();
    [[nodiscard]] bool is_active() const { return is_active_; }
    [[nodiscard]] bool has_areas() const { return has_areas_; }
    // What the next process has to know. Nothing as long as the cluster may have no areas at all.
    [[nodiscard]] std::optional<bytes> note() const;

    // What the Hello of a full peer says.
    struct peer {
        std::string name;
        bool offers = false; // offers of its areas follow
        bool is_new = false;
    };
    void meet(const peer& giver); // also one that is only known by name
    void add_link(session_id id, peer with);
    void remove_link(session_id id) { links_.erase(id); }
    // `lacking` are the areas of that frame which are not here.
    void on_offer(session_id from, offers_end ends, std::set<std::string> lacking);
    void on_arrived(const std::string& area);
    // These members will never give all areas: they were removed, or are partial.
    void forget(const std::set<std::string>& gone);

    [[nodiscard]] bool is_complete() const;
    // Whether a linked peer has offered that area, and it has not arrived.
    [[nodiscard]] bool awaits(const std::string& area) const;
    // Whether the discovery is active, and knows a full member that may have areas.
    [[nodiscard]] bool knows_giver() const {
        return is_active_ && !(met_.empty() && links_.empty());
    }
    // How this member may end its own offers now.
    [[nodiscard]] offers_end own_end() const;

    void check_invariants() const;

private:
    struct link {
        peer with;
        bool has_ended = false; // its offers
        std::set<std::string> lacking = {};
    };
    [[nodiscard]] bool has_met_established() const;

    bool is_active_ = false;
    bool has_areas_ = false; // the cluster is known to use areas
    std::map<session_id, link> links_;
    std::map<std::string, bool> met_; // full members with areas, and whether each is new itself
};

} // namespace weft
