#pragma once
#include "base/format_level.hpp"
#include "replica/state/change.hpp"

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace weft {

// Owns which members the cluster has, linked or not, and which format level each of them reads.
//
//   known members   the members whose changes are here, under the name of their newest incarnation. Also
//                   those that said Hello to this replica, or to another that passes the news on
//   statements      each member states its own level. Statements travel with Hello and Heartbeat, and are
//                   stored with the identity
//   uncounted       a special level, which is stated for a member that an operator took out
class member_formats {
public:
    static constexpr std::uint32_t uncounted = UINT32_MAX;

    // `kept` is what was known in an earlier life of the process.
    void start(std::string self, std::span<const member_format> kept);
    // Makes that member uncounted in what is kept.
    static void uncount(std::span<member_format> kept, const std::string& member);
    // In an area: only this replica's own level is stated, and nothing is learned.
    void leave_to_member() { of_area_ = true; }

    // Notes the member behind a replica id whose changes are here. May be called again for the same id.
    void know(replica_id id, const incarnation& who);
    // What a peer knows; says whether it is news.
    [[nodiscard]] bool learn(std::span<const member_format> stated);
    // An operator took that member out: it becomes uncounted. True if it was counted.
    [[nodiscard]] bool remove(const std::string& member);

    // All known members but this one that are not uncounted, in order.
    [[nodiscard]] std::vector<std::string> counted() const;
    // Those of them for which a lower level is stated, such as one that has been away since an upgrade.
    [[nodiscard]] std::vector<std::string> known_below(std::uint32_t level) const;
    // Whether that member is stated to read the level, or does not count.
    [[nodiscard]] bool reads(const std::string& member, std::uint32_t level) const;
    // All statements, or those that are newer than a revision: to be told and kept.
    [[nodiscard]] std::vector<member_format> stated(std::uint64_t since = 0) const;
    // The statements for a Hello. The peer learns from them what this replica reads. So an uncounted replica
    // states its real level, with so low a version that the statement replaces no other.
    [[nodiscard]] std::vector<member_format> stated_in_hello() const;
    // Grows with each new statement. It tells whether a peer has been told all of them.
    [[nodiscard]] std::uint64_t revision() const { return revision_; }
    // Grows whenever `counted` may have changed.
    [[nodiscard]] std::uint64_t news() const { return revision_ + names_.size(); }

private:
    struct knowledge {
        std::uint32_t level = 1;
        std::uint64_t version = 0;  // 0: nothing is stated
        std::uint64_t revision = 0; // with which this became known
        bool wrote = false;         // changes of the member are here
        std::size_t newest = 0;     // how many of its incarnations have no successor
    };
    void state_own();
    void take(knowledge& member, std::uint32_t level, std::uint64_t version);

    std::string self_;
    std::map<std::string, knowledge> members_;
    std::map<replica_id, std::string> names_;
    std::set<replica_id> replaced_; // ids that another id names as its predecessor
    std::uint64_t revision_ = 1;
    bool own_level_corrected_ = false; // see state_own
    bool of_area_ = false;
};

} // namespace weft
